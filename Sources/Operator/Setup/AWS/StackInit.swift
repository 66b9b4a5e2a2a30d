import ArgumentParser
import Client
import Domain
import PlanFile
import Ports
import YAML

/// The options of `holdfast init` for AWS.
struct StackOptions: ParsableArguments {
    @Option(help: ArgumentHelp("With --from: generate CloudFormation that creates the hosts.", valueName: "level"))
    var aws: StackLayout.Level?

    @Option(
        help: ArgumentHelp(
            "With --aws: the agent.yaml of a region's hosts; by default it is derived from the plan's commands file.",
            valueName: "region=file"
        )
    )
    var agent: [String] = []

    @Option(
        help: ArgumentHelp(
            "With --aws: an unused /27 range, and optionally an existing VPC, its database's security group and its "
                + "NAT gateway. By default a region gets a new VPC.",
            valueName: "region=range,vpc-id,sg-id,nat-id"
        )
    )
    var network: [String] = []
}

/// `holdfast init --aws`: turns a plan into the directory of a cluster whose hosts CloudFormation creates.
struct StackInit {
    let layout: StackLayout
    let directory: ClusterDirectory
    private(set) var warnings: [String]
    private let plan: MonitoredPlan
    private let paths: StandalonePaths
    private let topology: ControllerTopology
    private let operatorName: OperatorName
    /// Locked until the plan is marked as moved.
    private let history: StandaloneHistory?
    private var agents: [RegionID: Tree] = [:]
    private var carried: [RegionID: CarriedFiles] = [:]

    /// Reads and validates everything, and writes nothing.
    init(_ command: InitCommand, _ level: StackLayout.Level, in environment: CommandEnvironment) throws(CommandFailure)
    {
        let answers: InitOptions = command.answers
        guard let file = command.from else {
            throw CommandFailure(.usage, "--aws derives the regions and IAM roles from a plan: add --from PLAN")
        }
        guard answers.active == nil, answers.standby.isEmpty, answers.witness.isEmpty, answers.controllers == nil else {
            throw CommandFailure(
                .usage,
                "--aws creates the hosts in the plan's regions: remove --active, --standby, --witness and --controllers"
            )
        }
        try MonitoredHosts.refusePlanSettings(in: answers)
        let cluster: String = try InitOptions.name(answers.cluster ?? "", example: "--from \(ShellText.word(file))")
        directory = ClusterDirectory(path: command.dir ?? cluster)
        plan = try MonitoredPlan(file: file, keepsFencing: level == .automatic)
        warnings = plan.changes
        layout = try StackLayout(cluster, level, for: plan.plan, controller: answers.controller, options: command.stack)
        var nodes: [ControllerNode] = []
        for region in layout.regions {
            guard let id = region.controller else { continue }
            let host = try HostAddress(region.hosts[0])
            nodes.append(ControllerNode(id: id, region: region.id, host: host, aliases: [StackLayout.tunnelAddress]))
        }
        topology = ControllerTopology(all: nodes)
        operatorName = try answers.operatorName(in: environment)
        paths = StandalonePaths(plan: file, application: plan.plan.application, stateDirectory: command.stateDir)
        history = try paths.lockHistory(of: file, isRequired: command.stateDir != nil, environment)
        if level == .automatic { try validateAutomatic(file) }
        try readAgents(command.stack.agent, environment)
    }

    /// Only a single controller can start from a standalone journal.
    var carriedHistory: StandaloneHistory? { topology.isSingle ? history : nil }

    private mutating func validateAutomatic(_ file: String) throws(CommandFailure) {
        guard plan.plan.fencing != .none else {
            throw CommandFailure(.usage, "\(file) has fencing: none: set fencing: lease, or use --aws monitored")
        }
        guard let history else { return }
        guard plan.plan.region(history.activeRegion)?.role == .active else {
            throw CommandFailure(
                .refused,
                "a standalone run has moved the application to \(history.activeRegion): give that region role: active in \(file)"
            )
        }
        warnings.append("three controllers start with an empty journal: the history stays in \(paths.journal)")
    }

    private mutating func readAgents(_ options: [String], _ environment: CommandEnvironment) throws(CommandFailure) {
        let regions: [StackRegion] = layout.regions.filter(\.hasAgents)
        let files: [RegionID: String] = try RegionOption.values(of: "--agent", options, among: regions.map(\.id))
        if TextFile.exists(paths.commands) {
            do throws(PortError) { try environment.validateCommands?(paths, plan.plan) } catch {
                throw CommandFailure(error)
            }
        }
        let places: [RegionHosts] = try regions.filter { files[$0.id] == nil }.map { region throws(CommandFailure) in
            try RegionHosts("\(region.id)=\(region.hosts[0])")
        }
        let settings = try AgentSettings(paths, of: plan.plan, on: places)
        warnings += settings.warnings
        for place in places {
            agents[place.region] = settings.hosts[place.first]?.sections
            carried[place.region] = settings.hosts[place.first]?.files
        }
        for region in regions {
            if let file = files[region.id] { agents[region.id] = try StackAgent(file).tree }
            guard plan.plan.region(region.id)?.role != .witness else {
                // The commands file's shared sections would give a mere witness the permissions of a serving region.
                let isIdle: Bool = files[region.id] == nil && !plan.plan.regions.contains { $0.runFrom == region.id }
                if isIdle { (agents[region.id], carried[region.id]) = (nil, nil) }
                continue
            }
            if agents[region.id]?["databases"] != nil, region.databaseGroup == nil {
                warnings.append(
                    "nothing admits the hosts in \(region.id) to the database: allow them yourself, or start over with "
                        + "--network \(region.id)=RANGE,vpc-ID,sg-ID"
                )
            }
        }
    }

    func run(now: Timestamp) throws(CommandFailure) -> SetUp {
        defer { withExtendedLifetime(history) {} }
        return try directory.create(layout.cluster, for: operatorName, topology, now: now) {
            () throws(CommandFailure) in
            try directory.write(plan.text, to: directory.planFile(plan.plan.application), .everyone)
            try carriedHistory?.write(for: topology.all[0], into: directory)
            let tunnels: [String] = layout.tunnelPorts.map { "\"\(StackLayout.tunnelAddress):\($0)\"" }
            let config: String =
                "# The tunnels of aws/stack connect.\ncontrollers: [\(tunnels.joined(separator: ", "))]\n"
            try TextFile.replace(directory.operatorFile, with: config, .everyone)
            for folder in ["aws", "aws/packages", "files", "files/controllers"] { try directory.makeFolder(folder) }
            var models: [HostModel] = []
            for region in layout.regions { models += try makeHosts(in: region, now) }
            let setUp = SetUp(
                application: plan.plan.application,
                writePorts: [],
                hosts: try directory.save(models, topology, serving: []),
                primary: nil,
                hasDNS: !plan.plan.dns.isEmpty,
                standalone: .init(planVersion: carriedHistory?.planVersion, dnsGroups: plan.plan.dns.map(\.id)),
                fencing: plan.plan.fencing,
                aws: layout
            )
            try directory.save(setUp)
            try StackFiles(layout, StackInputs(layout, in: directory)).write()
            try paths.markAsMoved(to: directory)
            return setUp
        }
    }

    private func makeHosts(in region: StackRegion, _ now: Timestamp) throws(CommandFailure) -> [HostModel] {
        if region.hasAgents {
            var agent: Tree = agents[region.id] ?? .table
            agent["controllers"] = nil
            if plan.plan.fencing == .none { agent["fences"] = nil }
            let sections: String = agent.entries?.isEmpty == false ? agent.yaml : ""
            try directory.write("\(topology.line)\n\(sections)", to: directory.agentFile(region.id), .everyone)
            try directory.makeFolder("files/\(region.id)")
            try carried[region.id]?.copy(to: "\(directory.path)/files/\(region.id)")
        }
        return try region.hosts.map { address throws(CommandFailure) in
            let host = try HostAddress(address)
            var model: HostModel = try directory.emptyModel(of: host)
            if let node = topology.all.first(where: { $0.host == host }) {
                model.add(try directory.files(ofController: node, among: topology, now), for: .controller)
                model.needsJournal = carriedHistory != nil
            }
            if region.hasAgents { model.add(try directory.files(ofAgent: host, in: region.id, now), for: .agent) }
            return model
        }
    }
}
