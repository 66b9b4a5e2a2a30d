import ArgumentParser
import Client
import Domain
import FoundationEssentials
import OperatorAPI

/// `holdfast add-controllers`.
struct AddControllersCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add-controllers",
        abstract: "Expands a single controller to three, without downtime.",
        discussion: """
            It needs passwordless ssh as root to the hosts of all controllers and agents. Install the package \
            holdfast-controller on the two new hosts first. The command sets up etcd, moves the controller's state \
            into it, restarts the controller and then the agents one after another, and makes the new controllers \
            voting members.

            If the command fails, fix the problem that it reports and run it again.
            """
    )

    @Argument(help: ArgumentHelp("The two new hosts, each in another region.", valueName: "region=host"))
    var hosts: [String]
    @Option(help: ArgumentHelp("The directory created by holdfast init.", valueName: "directory")) var dir = "."
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let places = try hosts.map { text throws(CommandFailure) in try RegionHosts(text) }
        guard places.count == 2, places.allSatisfy({ $0.hosts.count == 1 }) else {
            throw CommandFailure(.usage, "name two hosts, such as us-east-1=10.1.0.6 us-west-2=10.2.0.6")
        }
        let expansion = try await ClusterExpansion(to: places, in: ClusterDirectory(path: dir), connection, environment)
        let isText = output.output == .text
        try await expansion.run(reason: reason.reason) { if isText { environment.print(StyledText($0)) } }
        let message =
            "there are three controllers now. The bundles have changed: replace your copies of them. Other operators write this into their config.yaml:\n\(expansion.topology.line)"
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }
}

/// Expands a cluster from one controller to three. No lease expires during it, and every step is idempotent.
struct ClusterExpansion {
    let topology: ControllerTopology
    private let agents: [(id: AgentID, host: String)]
    private let directory: ClusterDirectory
    private let cluster: Cluster
    private let operatorFile: String?
    private let environment: CommandEnvironment

    private var remote: RemoteHosts { RemoteHosts(environment) }
    private var old: ControllerNode { topology.all[0] }
    private var new: [ControllerNode] { Array(topology.all.dropFirst()) }

    /// Rejects an expansion that is known to fail.
    init(
        to places: [RegionHosts],
        in directory: ClusterDirectory,
        _ connection: ConnectionOptions,
        _ environment: CommandEnvironment
    ) async throws(CommandFailure) {
        (self.directory, self.environment) = (directory, environment)
        try directory.requireOwnHosts()
        cluster = try connection.cluster(in: environment)
        operatorFile = connection.file(in: environment)
        let settings = try ConnectionSettings(connection, in: environment)
        try directory.requireTrust(connection, environment)
        let members = try await cluster.ask(.controllers).controllers.filter { $0.role == .member }
        let status = try await cluster.ask(.status)
        guard members.count == 1,
            let region = status.controllers.first(where: { $0.id == members[0].id })?.place?.region
        else {
            throw CommandFailure(.refused, "there are several controllers already: see holdfast controllers --help")
        }
        guard let address = HostAndPort(settings.controllers[0]),
            address.port ?? ControllerTopology.port == ControllerTopology.port
        else {
            throw Self.byHand("the controller does not listen on port \(ControllerTopology.port)")
        }
        guard Set(places.map(\.region) + [region]).count == 3 else {
            throw CommandFailure(
                .usage,
                "name two regions other than \(region): the loss of one region must not stop two controllers"
            )
        }
        let ids = ["c1", "c2", "c3"].map { ControllerID($0) }.filter { $0 != members[0].id }
        topology = ControllerTopology(
            all: [ControllerNode(id: members[0].id, region: region, host: try HostAddress(address.host))]
                + zip(ids, places).map { ControllerNode(id: $0, region: $1.region, host: $1.first) }
        )
        let known = try await cluster.ask(.agents).filter { $0.isConnected || !$0.isDrained }
        if let away = known.first(where: { !$0.isConnected }) {
            let advice = "start it, or: holdfast agents drain \(away.agent) --reason WHY"
            throw CommandFailure(
                .refused,
                "\(away.agent) is not connected, and would not know the new controllers: \(advice)"
            )
        }
        // `holdfast init` names agents after their hosts, but an agent keeps its name when the address changes.
        let bundled: [BundledAgent] = try directory.agents()
        agents = known.map(\.agent).map { id in
            let named: String = InternetAddress(id.rawValue.replacing("-", with: ":"))?.description ?? id.rawValue
            return (id, bundled.first { $0.id == id }?.host ?? named)
        }
    }

    private static func byHand(_ reason: String) -> CommandFailure {
        CommandFailure(
            .refused,
            "\(reason): go from one controller to three by hand, as operate/maintenance.md in the guide says"
        )
    }

    func run(reason: String, report: (String) -> Void) async throws(CommandFailure) {
        report("checking the hosts")
        let own = try await ownSettings()
        let files = try await sharedFiles()
        try await tryHosts()
        report("starting etcd")
        let models: [HostModel] = try await startEtcd()
        report("moving the store of \(old.id) into etcd")
        try await moveStore(own)
        for (node, var model) in zip(topology.all, models) {
            let settings: String =
                "region: \(node.region)\n" + own.filter { !$0.isAbout(Self.ownKeys) }.map { "\($0)\n" }.joined()
                + topology.etcdSettings(of: node, initial: [])
            model.add([files] + (try directory.files(ofController: node, settings, environment.now)), for: .controller)
            try directory.save(controller: model)
            guard node != old else { continue }
            report("starting \(node.id) on \(node.host)")
            try await remote.run(model.bundle, on: node.host.description)
        }
        try await remote.wait(for: "the new controllers: journalctl -u holdfast-controller on their hosts says why") {
            () async throws(CommandFailure) in
            let there = try await cluster.ask(.controllers).controllers.filter(\.isThere).map(\.id)
            return new.allSatisfy { there.contains($0.id) }
        }
        try directory.write(topology, alsoIn: operatorFile)
        for agent in agents {
            report("restarting the agent on \(agent.host)")
            try await restart(agent.id, on: agent.host)
        }
        report("giving \(new[0].id) and \(new[1].id) their votes")
        _ = try await cluster.send(.changeControllers(.add(new.map(\.id)), reason: reason))
        try await remote.wait(for: "the old leases to end: holdfast controllers shows how far that is", .seconds(600)) {
            () async throws(CommandFailure) in
            try await cluster.ask(.controllers).controllers.count { $0.role == .member } == 3
        }
    }

    // MARK: Before anything is changed

    /// The keys of controller.yaml that other controllers do not share.
    private static let ownKeys = ["region", "id", "listen", "status_listen"]
    private static let added = "# Added by holdfast add-controllers"

    /// The lines of the first controller's file, as they were before this command.
    private func ownSettings() async throws(CommandFailure) -> [String] {
        let file: [String] = try await remote.read("cat /etc/holdfast/controller.yaml; echo", on: old.host.description)
        var lines = Array(file.prefix { $0 != Self.added })
        while lines.last == "" { lines.removeLast() }
        if let line = lines.first(where: { $0.isAbout(["etcd", "tls", "data_dir"]) || $0.hasPrefix("{") }) {
            throw Self.byHand("controller.yaml on \(old.host) has the line \"\(line)\"")
        }
        let hasBackups = lines.contains { $0.isAbout(["backup_dir"]) }
        return lines.filter { !$0.isAbout(["advertise"]) }
            + (hasBackups ? [] : [String(ControllerTopology.backups.dropLast())])
    }

    /// The files in /etc/holdfast that plans reference and the controller can read, such as the DNS key.
    private func sharedFiles() async throws(CommandFailure) -> HostFile {
        let script: String = HostScript.addControllers.calling("pack_shared_files")
        let text: String = try await remote.read(script, on: old.host.description).joined()
        guard text.utf8.count < HostAnswer.maxScriptSize / 2, let archive = Data(base64Encoded: text) else {
            throw Self.byHand("/etc/holdfast on \(old.host) has too much to be copied")
        }
        return HostFile(HostFile.sharedArchive, copying: archive, mode: "600")
    }

    private func tryHosts() async throws(CommandFailure) {
        for node in topology.all {
            try await remote.run(HostScript.addControllers.calling("check_controller_host"), on: node.host.description)
        }
        for agent in agents {
            try await remote.run(HostScript.addControllers.calling("check_agent_host"), on: agent.host)
        }
    }

    // MARK: The steps

    /// - Returns: the three hosts, so far only with their members.
    private func startEtcd() async throws(CommandFailure) -> [HostModel] {
        var models: [HostModel] = []
        for node in topology.all {
            var model: HostModel = try directory.emptyModel(of: node.host)
            model.add(try directory.files(ofEtcdMember: node, among: topology, environment.now), for: .controller)
            try await remote.run(model.bundle, on: node.host.description)
            models.append(model)
        }
        try await remote.wait(for: "etcd: the three hosts have to reach each other on the ports 7424 and 7425") {
            await environment.onHost(old.host.description, topology.etcdHealth).hasSucceeded
        }
        return models
    }

    /// The controller issues extended leases when it stops, and migrates its store when it starts.
    private func moveStore(_ own: [String]) async throws(CommandFailure) {
        let settings = (own + [Self.added, topology.etcdSettings(of: old, initial: [old.id])]).joined(separator: "\n")
        let command: String = HostScript.command(["move_store", Self.added], reading: settings, of: "controller.yaml")
        try await remote.run(HostScript.addControllers.running([command]), on: old.host.description)
    }

    private func restart(_ agent: AgentID, on host: String) async throws(CommandFailure) {
        try await remote.run(HostScript.addControllers.calling("set_controllers", topology.line), on: host)
        try await remote.wait(
            for: "\(agent) to get grants of all controllers: journalctl -u holdfast-agent there says why"
        ) {
            () async throws(CommandFailure) in
            guard let view = try await cluster.ask(.agents).first(where: { $0.agent == agent }) else { return false }
            return view.isConnected && view.leases.allSatisfy { $0.remaining == nil || $0.held.count == 3 }
        }
    }
}

extension String {
    /// Whether this YAML line starts one of these top-level keys.
    fileprivate func isAbout(_ keys: [String]) -> Bool { keys.contains { hasPrefix("\($0):") } }
}

// After `holdfast add-controllers`, so that a host that is set up again knows all of them.
extension ClusterDirectory {
    /// Adds its files to those that its host has already.
    func save(controller new: HostModel) throws(CommandFailure) {
        guard TextFile.exists(bundleFile(new.host)) else { return try save(new) }
        var model: HostModel = try model(of: new.host)
        for file in new.files { model.add([file], for: file.program) }
        try save(model)
    }

    /// Updates every controller list in the directory, and optionally in an operator's configuration file.
    func write(_ topology: ControllerTopology, alsoIn own: String?) throws(CommandFailure) {
        func updated(_ text: String) -> String { text.replacing(/(?m)^controllers: *\[.*\]/, with: topology.line) }
        for file in (files(in: "agents") + [operatorFile] + (own.map { [$0] } ?? [])).filter(TextFile.exists) {
            try TextFile.replace(file, with: updated(try TextFile.read(file)), .ownerOnly)
        }
        for var model in try hosts() {
            model.replace("agent.yaml", with: updated(model.file("agent.yaml") ?? ""))
            try save(model)
        }
        guard var setUp = try setUp() else { return }
        for node in topology.all {
            let place = setUp.hosts.firstIndex { $0.address == node.host.description } ?? setUp.hosts.count
            if place == setUp.hosts.count { setUp.hosts.append(SetUp.Host(address: node.host.description)) }
            setUp.hosts[place].controller = node.id
        }
        try save(setUp)
    }
}
