import Client
import Domain
import FoundationEssentials

/// The deployment steps for the files of `holdfast init`. Stored as set-up.json for `holdfast check`.
struct SetUp: Codable, Hashable, Sendable {
    struct Host: Codable, Hashable, Sendable {
        let address: String
        /// `nil` where it has only a controller.
        var agent: AgentID?
        var controller: ControllerID?
        /// Whether its agent closes a port that customers use now.
        var isServing = false
    }

    /// What a cluster has taken over from a standalone plan.
    struct Standalone: Codable, Hashable, Sendable {
        /// The last version in the standalone journal; `nil` without one.
        let planVersion: PlanVersion?
        let dnsGroups: [DNSGroupID]
    }

    let application: ApplicationID
    var writePorts: [UInt16]
    /// In the order in which to set them up.
    var hosts: [Host]
    /// The host of the PostgreSQL primary; `nil` where the plan has to be completed by hand.
    var primary: String?
    var hasDNS: Bool
    var standalone: Standalone?
    /// Of the first plan. These four are `nil` in directories of earlier releases.
    var fencing: Fencing?
    var isWatchOnly: Bool?
    /// The applications of `holdfast add-application`.
    var added: [ApplicationID]?
    /// Whether the first application has been removed, even if its name is in use again.
    var isRemoved: Bool?
    /// The default for `holdfast add-application`; `nil` means standard.
    var timings: Timings?
    /// Only from `holdfast init --patroni`, where `primary` was the leader.
    var hasPatroni: Bool?
    /// Only from `holdfast init --aws`.
    var aws: StackLayout?
    /// Only from `holdfast init --kubernetes`.
    var kubernetes: KubernetesLayout?

    var hasFences: Bool { standalone == nil && isWatchOnly != true }

    static let fileName = "set-up.json"

    var singleController: String {
        let cost: String =
            hasFences && fencing != .confirmed ? "customers cannot write after 15 s" : "nothing is monitored"
        return "there is one controller: if its host is lost, \(cost), and no one is paged"
    }
}

/// What is known to be done.
struct SetUpProgress {
    /// By address.
    var withAgentPackage: Set<String> = []
    var withControllerPackage: Set<String> = []
    var setUp: Set<String> = []
    var isOperatorSetUp = false
    var isPlanValid = false
    var isPrimaryPrepared = false
    var isHistoryInstalled: Bool = false
    var hasProvisionalPlan: Bool = false
    var isPlanApplied = false
    var isDNSAdopted = false
}

/// One set-up step, with a command to copy.
struct SetUpStep: Encodable, Hashable {
    let title: String
    /// For the hosts that still need it.
    let command: String
    let isDone: Bool
    /// Whether customers wait while it is under way.
    var closesPorts = false
    /// Whether it needs the hosts of the earlier steps to be connected.
    var appliesPlan: Bool = false

    private enum CodingKeys: String, CodingKey { case title, command, isDone, closesPorts }
}

extension SetUp {
    /// The steps that lead to a protected application.
    func steps(in directory: ClusterDirectory, _ done: SetUpProgress, _ environment: CommandEnvironment) -> [SetUpStep]
    {
        if let aws { return steps(of: aws, in: directory, done, environment) }
        if let kubernetes { return steps(of: kubernetes, in: directory, done, environment) }
        let plan = ShellText.word(directory.planFile(application))
        let bundle = { (host: String) in "< \(ShellText.word(directory.path))/hosts/\(host)" }
        let waiting = hosts.filter { !done.setUp.contains($0.address) }
        let (first, last) = (
            waiting.filter { !$0.isServing }.map(\.address), waiting.filter(\.isServing).map(\.address)
        )
        let serving = hosts.filter(\.isServing).map(\.address).joined(separator: " and ")
        let ports = writePorts.map(String.init).joined(separator: " and ")
        let reason = standalone == nil ? #"--reason "first plan""# : #"--reason "now monitored""#
        let applying = done.isPlanApplied ? [] : ["holdfast plan apply \(plan) \(reason)"]
        let adopting: [String] = (standalone?.dnsGroups ?? ["public"]).map {
            "holdfast dns adopt \(application) \($0) \(reason)"
        }
        guard hasPatroni != true else { return installations(done) + [deployment(in: directory, done)] }
        let steps: [SetUpStep?] =
            installations(done) + [
                SetUpStep(
                    title: "let this machine reach the cluster",
                    command: Self.operatorCommand(directory, environment),
                    isDone: done.isOperatorSetUp
                ),
                (primary != nil || !hasFences) && done.isPlanValid
                    ? nil
                    : SetUpStep(
                        title: "read and complete the plan, until this finds no error",
                        command: "holdfast plan lint \(plan)",
                        isDone: done.isPlanValid
                    ),
                primary.map {
                    SetUpStep(
                        title: "prepare PostgreSQL on \($0): roles, rules and settings. This may restart it once; "
                            + "without -s prepare-postgres it only shows the changes",
                        command: "ssh root@\($0) sh -s prepare-postgres \(bundle($0))",
                        isDone: done.isPrimaryPrepared
                    )
                },
                standalone?.planVersion.flatMap { _ in hosts.first }.map {
                    SetUpStep(
                        title: "give the controller the standalone history",
                        command: "ssh root@\($0.address) sh < \(ShellText.word(directory.historyFile))",
                        isDone: done.isHistoryInstalled
                    )
                },
                SetUpStep(
                    title: "set up the hosts" + (hasFences ? " that serve no customers" : "")
                        + (primary == nil ? "" : ", and the standby"),
                    command: Self.loop(first) { "ssh root@\($0) sh \(bundle($0))" },
                    isDone: first.isEmpty
                ),
                SetUpStep(
                    title: !hasFences
                        ? "apply the plan"
                        : "set up \(serving) and apply the plan: in between, port \(ports) is closed there",
                    // Without a leader the plan could not be applied, and the port would stay closed.
                    command: (["holdfast controllers"] + last.map { "ssh root@\($0) sh \(bundle($0))" } + applying)
                        .joined(
                            separator: " && "
                        ),
                    isDone: last.isEmpty && done.isPlanApplied,
                    closesPorts: hasFences,
                    appliesPlan: true
                ),
                !hasDNS
                    ? nil
                    : SetUpStep(
                        title: "let Holdfast change the DNS record",
                        command: adopting.joined(separator: " && "),
                        isDone: done.isDNSAdopted
                    ),
            ]
        return steps.compactMap(\.self)
    }

    func installations(_ done: SetUpProgress) -> [SetUpStep] {
        [
            Self.installing("agent", on: hosts.filter { $0.agent != nil }, but: done.withAgentPackage),
            Self.installing("controller", on: hosts.filter { $0.controller != nil }, but: done.withControllerPackage),
        ]
    }

    /// Patroni's leader may change, and must come first, so its steps are not listed one by one.
    private func deployment(in directory: ClusterDirectory, _ done: SetUpProgress) -> SetUpStep {
        SetUpStep(
            title: "set up the hosts, and apply the plan" + (hasFences ? ": clients must reconnect once" : ""),
            command: "holdfast deploy --dir \(ShellText.word(directory.path))",
            isDone: hosts.allSatisfy { done.setUp.contains($0.address) } && done.isPlanApplied
                && (!hasDNS || done.isDNSAdopted),
            closesPorts: hasFences
        )
    }

    /// The command for Debian. `scp` takes any host in brackets, and needs them around an address of IPv6.
    private static func installing(_ program: String, on hosts: [Host], but done: Set<String>) -> SetUpStep {
        let (package, missing) = ("holdfast-\(program)", hosts.map(\.address).filter { !done.contains($0) })
        let command = loop(missing) { host in
            let place = missing.contains { $0.contains(":") } ? "\"root@[\(host)]:\"" : "root@\(host):"
            return "scp \(package)_*.deb \(place) && ssh root@\(host) apt-get install -y ./\(package)_*.deb"
        }
        return SetUpStep(
            title: "install \(package) from this directory (an RPM with dnf install)",
            command: command,
            isDone: missing.isEmpty
        )
    }

    /// It stops at the first host that fails, so that its message is the last one on the screen.
    private static func loop(_ hosts: [String], _ command: (String) -> String) -> String {
        guard hosts.count > 1 else { return hosts.first.map(command) ?? "" }
        return "for host in \(hosts.joined(separator: " ")); do \(command("$host")) || break; done"
    }

    /// Never overwrites another cluster's configuration.
    static func operatorCommand(_ directory: ClusterDirectory, _ environment: CommandEnvironment) -> String {
        let files = ShellText.word(directory.operatorFolder)
        guard ConnectionSettings.defaultFile(in: environment).map(TextFile.exists) ?? false else {
            return "install -D -m 600 -t ~/.config/holdfast \(files)/*"
        }
        return "export HOLDFAST_CONFIG=$(realpath \(files)/config.yaml)"
    }
}

extension ClusterDirectory {
    /// `nil` for a directory of an older version.
    func setUp() throws(CommandFailure) -> SetUp? {
        guard TextFile.exists(setUpFile) else { return nil }
        let text = try TextFile.read(setUpFile)
        do { return try JSONDecoder().decode(SetUp.self, from: Data(text.utf8)) } catch {
            throw CommandFailure(.failed, "\(setUpFile) is damaged: remove it, and ask holdfast ready instead")
        }
    }

    func save(_ setUp: SetUp) throws(CommandFailure) {
        try TextFile.replace(setUpFile, with: try JSONText.text(of: setUp) + "\n", .everyone)
    }

    var setUpFile: String { "\(path)/\(SetUp.fileName)" }
}
