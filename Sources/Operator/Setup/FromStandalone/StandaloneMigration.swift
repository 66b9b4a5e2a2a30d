import Client
import Domain
import FoundationEssentials
import OperatorAPI
import Ports

/// `holdfast init --from`: turns a standalone plan, its commands and its journal into the directory of a cluster.
///
/// The journal stays locked until the plan is marked as moved, so the controller's copy misses no run.
struct StandaloneMigration {
    let cluster: String
    let directory: ClusterDirectory
    let plan: MonitoredPlan
    let paths: StandalonePaths
    /// The cluster's plan.
    var planText: String
    /// For the controller's host.
    var controllerFiles: [HostFile] = []
    /// Further lines of controller.yaml.
    var controllerSettings: String = ""
    private let hosts: MonitoredHosts
    let agents: AgentSettings
    private let operatorName: OperatorName
    private let history: StandaloneHistory?

    /// Reads and validates everything, and writes nothing.
    init(_ command: InitCommand, from file: String, in environment: CommandEnvironment) throws(CommandFailure) {
        cluster = try InitOptions.name(command.answers.cluster ?? "", example: "--from \(ShellText.word(file))")
        directory = ClusterDirectory(path: command.dir ?? cluster)
        plan = try MonitoredPlan(file: file)
        planText = plan.text
        paths = StandalonePaths(plan: file, application: plan.plan.application, stateDirectory: command.stateDir)
        hosts = try MonitoredHosts(command.answers, for: plan.plan)
        do throws(PortError) { try environment.validateCommands?(paths, plan.plan) } catch {
            throw CommandFailure(error)
        }
        agents = try AgentSettings(paths, of: plan.plan, on: hosts.regions)
        try plan.requireHooks(of: agents)
        operatorName = try command.answers.operatorName(in: environment)
        history = try paths.lockHistory(of: file, isRequired: command.stateDir != nil, environment)
    }

    /// What the cluster takes over.
    var carriedOver: [String] { (history.map { [$0.summary] } ?? []) + agents.carriedOver }

    /// What changes, and what the operator has to bring to the hosts.
    var warnings: [String] {
        let noHistory: String = "there is no journal in \(paths.journal), so the cluster starts without a history"
        let restores: [String] = plan.plan.regions.map { "\(paths.agent(of: $0.id))/restores" }
            .filter {
                (try? FileManager.default.contentsOfDirectory(atPath: $0))?.contains { $0.hasSuffix(".json") } == true
            }
            .map { "the agents cannot undo or discard the standalone restores that are recorded in \($0)" }
        return (history == nil ? [noHistory] : []) + plan.warnings + agents.warnings + restores + missingChecks
    }

    /// Without them, the cluster would not notice that the application or its database is down.
    private var missingChecks: [String] {
        let defined: [DatabaseName?] = plan.plan.checks.contains(where: \.observesDatabase) ? [] : agents.databases
        let lines: [String] = SuggestedEdit(checksFor: plan.plan, databases: defined)?.additions.flatMap(\.lines) ?? []
        let file: String = directory.planFile(plan.plan.application)
        return lines.map { "an outage could go unnoticed: add under checks in \(file): \($0)" }
    }

    func run(now: Timestamp) throws(CommandFailure) -> SetUp {
        defer { withExtendedLifetime(history) {} }
        return try directory.create(cluster, for: operatorName, hosts.topology, now: now) {
            () throws(CommandFailure) in
            try directory.write(planText, to: directory.planFile(plan.plan.application), .everyone)
            try history?.write(for: hosts.controller, into: directory)
            let setUp = SetUp(
                application: plan.plan.application,
                writePorts: [],
                hosts: try makeHosts(now),
                primary: nil,
                hasDNS: !plan.plan.dns.isEmpty,
                standalone: SetUp.Standalone(planVersion: history?.planVersion, dnsGroups: plan.plan.dns.map(\.id))
            )
            try directory.save(setUp)
            try paths.markAsMoved(to: directory)
            return setUp
        }
    }

    /// - Returns: the hosts, the controller's first.
    private func makeHosts(_ now: Timestamp) throws(CommandFailure) -> [SetUp.Host] {
        let node: ControllerNode = hosts.controller
        let controllers: String = hosts.topology.line + "\n"
        let configuration: String = hosts.topology.configuration(of: node) + controllerSettings
        var models: [HostModel] = [try directory.emptyModel(of: node.host)]
        models[0].add(controllerFiles + (try directory.files(ofController: node, configuration, now)), for: .controller)
        models[0].needsJournal = history != nil
        for region in hosts.regions {
            try directory.write(controllers, to: directory.agentFile(region.region), .everyone)
            for host in region.hosts {
                if host != node.host { models.append(try directory.emptyModel(of: host)) }
                let settings: AgentSettings.Host? = agents.hosts[host]
                let own: [HostFile] = try directory.files(
                    ofAgent: host,
                    in: region.region,
                    controllers + (settings?.text ?? ""),
                    now
                )
                models[host == node.host ? 0 : models.count - 1].add(
                    (settings?.files.hostFiles ?? []) + own,
                    for: .agent
                )
            }
        }
        return try directory.save(models, hosts.topology, serving: [])
    }
}

extension StandalonePaths {
    /// Locks the journal of a plan that has not moved to a cluster yet; `nil` if it has never run.
    func lockHistory(of file: String, isRequired: Bool, _ environment: CommandEnvironment) throws(CommandFailure)
        -> StandaloneHistory?
    {
        let history: StandaloneHistory? = try StandaloneHistory(in: journal, of: file, environment)
        if history == nil, isRequired {
            throw CommandFailure(.usage, "--state-dir: there is no journal in \(journal); correct the path")
        }
        guard TextFile.exists(moved) else { return history }
        let other: String = try TextFile.read(moved).trimming(while: \.isNewline)
        throw CommandFailure(
            .refused,
            "\(file) has already moved to \(other): continue with holdfast check --dir \(ShellText.word(other)). "
                + "To start over, stop its controller, and remove that directory and \(moved)"
        )
    }

    func markAsMoved(to directory: ClusterDirectory) throws(CommandFailure) {
        // If this fails, so does the write, which reports why.
        try? FileManager.default.createDirectory(atPath: state, withIntermediateDirectories: true)
        try directory.write(
            URL(fileURLWithPath: directory.path).absoluteURL.standardized.path + "\n",
            to: moved,
            .everyone
        )
    }
}
