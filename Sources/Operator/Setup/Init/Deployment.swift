import Client
import Domain
import FoundationEssentials
import OperatorAPI

/// Takes the steps that `holdfast init` lists. No port closes until the active region's lease is waiting for it.
struct Deployment {
    private let directory: ClusterDirectory
    private let setUp: SetUp
    private let environment: CommandEnvironment
    private let cluster: Cluster
    private let remote: RemoteHosts
    private let report: (String) -> Void

    private var application: ApplicationID { setUp.application }
    private var planFile: String { directory.planFile(application) }

    init(of directory: ClusterDirectory, in environment: CommandEnvironment, report: @escaping (String) -> Void)
        throws(CommandFailure)
    {
        try directory.requireOwnHosts()
        guard let setUp = try directory.setUp() else {
            throw CommandFailure(
                .usage,
                "there is no \(directory.setUpFile): name the directory of holdfast init with --dir"
            )
        }
        guard setUp.isRemoved != true else {
            throw CommandFailure(
                .usage,
                "deploy is for the first set-up of a new plan: holdfast check says what comes next"
            )
        }
        (self.directory, self.setUp, self.environment, self.report) = (directory, setUp, environment, report)
        cluster = try ConnectionOptions.only(config: directory.operatorFile).cluster(in: environment)
        remote = RemoteHosts(environment)
    }

    /// - Returns: its last words.
    func run() async throws(CommandFailure) -> String {
        let plan: String = try TextFile.read(planFile)
        let survey = try await SetUpSurvey(of: setUp, in: directory, environment)
        let done: SetUpProgress = survey.progress
        try requirePrerequisites(survey)
        let waiting: [SetUp.Host] = setUp.hosts.filter { !done.setUp.contains($0.address) }
        for host in waiting where host.controller != nil {
            if setUp.standalone?.planVersion != nil, !done.isHistoryInstalled {
                try await remote.run(try TextFile.read(directory.historyFile), on: host.address)
            }
            try await runBundle("controller", on: host.address)
        }
        try await remote.wait(for: "the controllers: journalctl -u holdfast-controller on their hosts says why") {
            () async throws(CommandFailure) in
            _ = try await cluster.ask(.status)
            return true
        }
        let primary: String? = try await primary()
        if let primary, !done.isPrimaryPrepared { try await runBundle("prepare-postgres", on: primary) }
        try await startAgents(on: waiting.filter { !$0.isServing })
        if !done.isPlanApplied, setUp.hasFences { try await apply(try FirstPlan.provisional(plan, in: planFile)) }
        // Patroni's replicas would take over from a leader that has no agent.
        let serving: [SetUp.Host] = waiting.filter(\.isServing)
        try await startAgents(on: serving.filter { $0.address == primary })
        try await startAgents(on: serving.filter { $0.address != primary })
        let note: String? = try directory.admitOperator(environment, report: report)
        if !done.isPlanApplied {
            report("applying \(planFile)")
            try await apply(plan)
        }
        return ([try await finish(adoptingDNS: setUp.hasDNS && !done.isDNSAdopted)] + [note].compactMap(\.self)).joined(
            separator: "\n"
        )
    }

    private func requirePrerequisites(_ survey: SetUpSurvey) throws(CommandFailure) {
        if let problem = survey.unreachable.first { throw CommandFailure(.failed, "\(problem)\nnothing was changed") }
        if let step = setUp.installations(survey.progress).first(where: { !$0.isDone }) {
            throw CommandFailure(.refused, "nothing was changed: first \(step.title)\n\(step.command)")
        }
        guard survey.progress.isPlanValid else {
            throw CommandFailure(.refused, "nothing was changed: see holdfast plan lint \(ShellText.word(planFile))")
        }
    }

    /// Patroni may have elected another leader since `holdfast init`.
    private func primary() async throws(CommandFailure) -> String? {
        guard setUp.hasPatroni == true, let port = setUp.writePorts.first else { return setUp.primary }
        for host in setUp.hosts where host.isServing {
            if try await PatroniCluster.Member(on: try HostAddress(host.address), port: port, remote)?.isLeader == true
            {
                return host.address
            }
        }
        return setUp.primary
    }

    private func runBundle(_ part: String, on host: String) async throws(CommandFailure) {
        report(part == "prepare-postgres" ? "preparing PostgreSQL on \(host)" : "setting up the \(part) on \(host)")
        let lines: [String] = try await remote.run(
            "set -- \(part)\n" + (try TextFile.read(directory.bundleFile(host))),
            on: host
        )
        for line in lines where !line.hasPrefix("\(host) is set up") && !line.isEmpty { report("  \(line)") }
    }

    private func startAgents(on hosts: [SetUp.Host]) async throws(CommandFailure) {
        for host in hosts where host.agent != nil { try await runBundle("agent", on: host.address) }
        for host in hosts {
            guard let agent = host.agent else { continue }
            try await remote.wait(
                for: "the agent on \(host.address): holdfast-agent --check there says why",
                .seconds(30)
            ) {
                () async throws(CommandFailure) in
                try await cluster.ask(.agents).contains { $0.agent == agent && $0.isConnected }
            }
        }
    }

    private func apply(_ text: String) async throws(CommandFailure) {
        _ = try await cluster.send(.applyPlan(source: text, fileName: planFile, reason: Self.reason, dryRun: false))
    }

    private func finish(adoptingDNS: Bool) async throws(CommandFailure) -> String {
        for group in adoptingDNS ? setUp.standalone?.dnsGroups ?? ["public"] : [] {
            report("adopting the DNS record")
            _ = try await cluster.send(
                .adoptDNS(application: application, group: group, override: nil, reason: Self.reason)
            )
        }
        guard setUp.isWatchOnly != true else { return "\(application) is watched, but not guarded" }
        let goal: String = setUp.hasFences ? "failover" : "recovery"
        report("waiting until a \(goal) would succeed")
        try await remote.awaitReadiness(of: application, on: cluster, for: goal)
        return "\(application) is guarded, and a \(goal) would succeed now"
    }

    private static let reason: String = "first plan"
}

extension RemoteHosts {
    func awaitReadiness(of application: ApplicationID, on cluster: Cluster, for goal: String)
        async throws(CommandFailure)
    {
        var obstacles: [String] = ["the controllers do not answer"]
        try? await wait(for: "readiness", .seconds(120)) { () async throws(CommandFailure) in
            guard let view = try await cluster.ask(.ready).first(where: { $0.application == application }) else {
                return false
            }
            obstacles = view.obstacles.map(\.reason) + [view.doubt].compactMap(\.self)
            return obstacles.isEmpty
        }
        guard obstacles.isEmpty else {
            throw CommandFailure(
                .failed,
                "the hosts are set up, but a \(goal) would not succeed: \(obstacles.joined(separator: "; "))\nholdfast ready says what to do"
            )
        }
    }
}

extension ClusterDirectory {
    /// Never overwrites another cluster's configuration.
    ///
    /// - Returns: what the operator must do instead.
    func admitOperator(_ environment: CommandEnvironment, report: (String) -> Void) throws(CommandFailure) -> String? {
        if (try? ConnectionSettings(.only(config: nil), in: environment)).map(isTrusted) == true {
            return nil
        }
        guard let file = ConnectionSettings.defaultFile(in: environment), !TextFile.exists(file) else {
            return "to reach this cluster: \(SetUp.operatorCommand(self, environment))"
        }
        let folder: String = URL(filePath: file).deletingLastPathComponent().path
        do { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) } catch {
            throw CommandFailure(.failed, "cannot create \(folder): \(error.systemReason)")
        }
        // config.yaml comes last, so that an interrupted copy is repeated.
        for name in ["ca.crt", "operator.crt", "operator.key", "config.yaml"] {
            try TextFile.replace(
                "\(folder)/\(name)",
                with: try TextFile.read("\(operatorFolder)/\(name)"),
                .ownerOnly
            )
        }
        report("copied the operator's certificate to \(folder)")
        return nil
    }
}
