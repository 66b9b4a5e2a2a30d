import ArgumentParser
import Client
import Domain
import OperatorAPI
import PlanFile

/// `holdfast add-standby`.
struct AddStandbyCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add-standby",
        abstract: "Gives a monitored PostgreSQL server a standby in another region, and automatic failover.",
        discussion: """
            It needs passwordless ssh to the hosts as root, and the packages holdfast-agent and holdfast-controller on \
            them. The standby's first host also needs PostgreSQL, the application, and the tool and storage of the \
            backups. With two hosts in each region, failovers are automatic. Otherwise they ask first:

            holdfast add-standby --active 10.1.0.6 --standby west=10.2.0.5,10.2.0.6 --witness third=10.3.0.5,10.3.0.6 \
            --reason "automatic failover"

            The backups, scenarios, drills and alerts stay, and work in either region. Directories that are backed up are \
            replicated too. PostgreSQL may be restarted once, and its port is blocked for a few seconds.

            If the command fails, fix the problem that it reports and run it again.
            """
    )

    @Option(help: ArgumentHelp("Further hosts in the server's own region.", valueName: "host,host"))
    var active: String?
    @Option(
        help: ArgumentHelp(
            "The region that takes over. Its first host gets the standby.",
            valueName: "region=host,host"
        )
    )
    var standby: String
    @Option(help: ArgumentHelp("A third region, which only watches and votes.", valueName: "region=host,host"))
    var witness: String
    @OptionGroup var settings: ApplicationOptions
    @OptionGroup var place: DirectoryOptions
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard !settings.watchOnly, !settings.patroni else {
            throw ValidationError("--watch-only and --patroni are for holdfast init and add-application; remove that")
        }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let addition = try await StandbyAddition(self, in: environment)
        if output.output == .text { addition.cautions.forEach(environment.warn) }
        try output.confirm(OperatorAnswer(.done, try await addition.run()), in: environment)
    }
}

/// Adds the hosts, the controllers and then the standby. A repeated run continues where the last one has stopped.
private struct StandbyAddition {
    private let command: AddStandbyCommand
    private let environment: CommandEnvironment
    private let directory: ClusterDirectory
    private let inherited: InheritedSettings
    private let outline: ApplicationOutline
    private let plan: FirstPlan
    /// Whether an earlier run has begun to change the server.
    private let isResumed: Bool

    private var remote: RemoteHosts { RemoteHosts(environment) }
    private var planFile: String { directory.planFile(outline.application) }
    var cautions: [String] { plan.cautions(in: planFile) }

    /// Appended to the name of the copy of the single server's plan.
    private static let suffix: String = ".before-standby"

    /// Reads the cluster and the server, and changes nothing.
    init(_ command: AddStandbyCommand, in environment: CommandEnvironment) async throws(CommandFailure) {
        (self.command, self.environment, directory) = (command, environment, command.place.directory)
        try directory.requireOwnHosts()
        guard let setUp = try directory.setUp(), let server = try directory.agents().first else {
            throw CommandFailure(
                .usage,
                "\(directory.path) is not the directory of a cluster: first run holdfast add-monitoring, or name it with --dir"
            )
        }
        let cluster: Cluster = try ConnectionOptions.only(config: directory.operatorFile).cluster(in: environment)
        let applied: PlanView = try await cluster.ask(.plan(of: setUp.application))
        let file: String = directory.planFile(setUp.application)
        // An interrupted run leaves its provisional plan.
        isResumed = applied.plan.isWatchOnly && applied.plan.checks.isEmpty
        let text: String = try TextFile.read(isResumed ? file + Self.suffix : file)
        guard isResumed || applied.plan.regions.count == 1 else {
            throw CommandFailure(.refused, "\(setUp.application) has several regions already: see holdfast ready")
        }
        guard let single = PlanFile.read(text: text, fileName: file).plan, isResumed || single == applied.plan else {
            throw CommandFailure(.refused, "\(file) is not the plan in effect: apply it, or see holdfast plan diff")
        }
        let remote = RemoteHosts(environment)
        inherited = try await InheritedSettings(single, text, of: try directory.model(of: server.host), remote)
        let settings: ApplicationOptions = try await inherited.completing(command.settings, on: server.host, remote)
        let others: [Substring] = (command.active?.split(separator: "=").last ?? "").split(separator: ",")
        let own: [String] = ([server.host] + others.map(String.init)).unique
        let active = try RegionHosts("\(server.region)=\(own.joined(separator: ","))")
        let standby = try RegionHosts(command.standby, besides: [active])
        let interview = Interview(environment: environment, isAsking: false)
        let placement = Placement(
            active: active,
            standby: standby,
            witness: try RegionHosts(command.witness, besides: [active, standby]),
            fencing: try await settings.fencing(interview, default: .lease),
            hasSingleController: false
        )
        var outline: ApplicationOutline = try await settings.outline(
            of: setUp.application,
            prefix: "",
            placement,
            nil,
            interview
        )
        outline.inherited = inherited
        outline.postgres?.knownAs = inherited.database
        (self.outline, plan) = (outline, try FirstPlan(outline))
    }

    /// - Returns: its last words.
    func run() async throws(CommandFailure) -> String {
        let note: String? = try directory.admitOperator(environment, report: report)
        let connection: ConnectionOptions = try .only(config: note == nil ? nil : directory.operatorFile)
        report("checking the hosts")
        try await requirePackages()
        if !isResumed {
            try await requireEmptyDirectories()
            try await inherited.requireBackups(
                of: outline.active.first.description,
                on: outline.standby.first.description,
                remote
            )
        }
        try await addHosts(to: try connection.cluster(in: environment))
        if try await connection.cluster(in: environment).ask(.controllers).controllers.count(where: {
            $0.role == .member
        }) < 3 {
            try await ClusterExpansion(to: try controllerHosts(), in: directory, connection, environment)
                .run(reason: command.reason.reason, report: report)
        }
        let job = try Maintenance("add-standby", directory, connection, command.reason, command.output, environment)
        let addition = try await ApplicationAddition(outline, plan, try grownDirectory(), job)
        try TextFile.replace(planFile + Self.suffix, with: inherited.planText, .everyone)
        do throws(CommandFailure) { try await addition.run(reason: command.reason.reason, report: report) } catch {
            guard (try? await job.cluster.ask(.plan(of: outline.application)))?.plan.checks.isEmpty != false else {
                throw error
            }
            throw CommandFailure(
                error.outcome,
                "\(error.message)\n\(outline.application) may not be monitored until this command succeeds"
            )
        }
        report("waiting until a failover would succeed")
        try await remote.awaitReadiness(of: outline.application, on: job.cluster, for: "failover")
        let result: String =
            "\(outline.application) has a standby in \(outline.standby.region), and a failover would succeed now. The bundles have changed: replace your copies of them"
        return [result, note].compactMap(\.self).joined(separator: "\n")
    }

    private func report(_ step: String) { if command.output.output == .text { environment.print(StyledText(step)) } }

    /// The standby's is not on the host of its database, if it has another.
    private func controllerHosts() throws(CommandFailure) -> [RegionHosts] {
        try outline.placement.regions.dropFirst().map { region throws(CommandFailure) in
            try RegionHosts(
                "\(region.region)=\(region == outline.standby ? region.hosts.last ?? region.first : region.first)"
            )
        }
    }

    private func requirePackages() async throws(CommandFailure) {
        let controllers: [HostAddress] = try controllerHosts().map(\.first)
        for host in outline.placement.regions.flatMap(\.hosts) {
            let programs: [HostProgram] = controllers.contains(host) ? HostProgram.allCases : [.agent]
            let script: String = ApplicationAddition.script(
                programs.map { "need holdfast-\($0)" },
                on: host.description
            )
            try await remote.run(script, on: host.description)
        }
    }

    /// Replication replaces what the standby has there, so only an operator may choose a directory that has files.
    private func requireEmptyDirectories() async throws(CommandFailure) {
        let host: String = outline.standby.first.description
        for path in outline.directories.map(\.path) where !command.settings.files.contains(path) {
            guard try await remote.read(HostScript.applications.calling("has_files", path), on: host).contains("yes")
            else { continue }
            throw CommandFailure(
                .refused,
                "\(path) on \(host) has files: to replace them with this server's, add --files \(ShellText.word(path))"
            )
        }
    }

    private func addHosts(to cluster: Cluster) async throws(CommandFailure) {
        let connected: [AgentID] = try await cluster.ask(.agents).filter(\.isConnected).map(\.agent)
        for region in outline.placement.regions {
            let file: String = directory.agentFile(region.region)
            if !TextFile.exists(file) {
                try directory.write(try TextFile.read(directory.agentFile(outline.active.region)), to: file, .everyone)
            }
            for host in region.hosts where host != outline.active.first && !connected.contains(host.agent) {
                if !TextFile.exists(directory.bundleFile(host)) {
                    try directory.add(try RegionHosts("\(region.region)=\(host)"), now: environment.now)
                }
                report("setting up the agent on \(host)")
                try await remote.run(try TextFile.read(directory.bundleFile(host)), on: host.description)
            }
        }
        let new: [AgentID] = outline.placement.regions.flatMap(\.hosts).dropFirst().map(\.agent)
        try await remote.wait(for: "the new agents: holdfast-agent --check on their hosts says why", .seconds(30)) {
            () async throws(CommandFailure) in
            Set(try await cluster.ask(.agents).filter(\.isConnected).map(\.agent)).isSuperset(of: new)
        }
    }

    /// It then describes a cluster as `holdfast init` would have set it up.
    private func grownDirectory() throws(CommandFailure) -> DirectoryEdit {
        var edit = try DirectoryEdit(directory)
        let known: [SetUp.Host] = edit.setUp.hosts
        edit.setUp.hosts = edit.agents.map { agent in
            SetUp.Host(
                address: agent.host,
                agent: agent.id,
                controller: known.first { $0.address == agent.host }?.controller,
                isServing: outline.serving.map(\.description).contains(agent.host)
            )
        }
        edit.setUp.hosts += known.filter { host in !edit.agents.contains { $0.host == host.address } }
        (edit.setUp.writePorts, edit.setUp.primary) = (outline.writePorts, outline.primary?.description)
        (edit.setUp.standalone, edit.setUp.fencing) = (nil, outline.placement.fencing)
        edit.setUp.hasDNS = edit.setUp.hasDNS || outline.dns != nil
        return edit
    }
}
