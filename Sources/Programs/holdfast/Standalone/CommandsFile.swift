import AgentCommands
import AgentFile
import Client
import ConfigurationFile
import Domain
import DriverFactory
import FoundationEssentials
import Hooks
import Host
import Ports

/// The file beside a standalone plan that defines its hooks and resources, with the sections of agent.yaml.
struct CommandsFile {
    private typealias Sections = SideBySide<HookSection, ConfiguredResources>

    private struct PlanSection: Codable {
        var regions: [RegionID: Sections]?
        var heartbeat: Heartbeat?
    }

    /// The URL is a credential at most services, so it is in a file.
    private struct Heartbeat: Codable {
        var urlFile: ConfiguredPath

        private enum CodingKeys: String, CodingKey { case urlFile = "url_file" }
    }

    private struct HookSection: Codable { var hooks: [HookName: SideBySide<HookDefinition, Remote>]? }

    /// The commands are read again as written, because a relative path is then one on the remote host.
    private struct Remote: Codable {
        var ssh: SSHDestination?
        var command: [String]?
        var inspect: [String]?
    }

    private let paths: StandalonePaths
    private let files: StandaloneFiles
    private let fingerprint: String?
    private let plan: Plan
    private let contents: SideBySide<Sections, PlanSection>

    init(_ paths: StandalonePaths, of plan: Plan) throws(PortError) {
        (self.paths, self.plan) = (paths, plan)
        if let conflict = paths.commandsConflict { throw PortError(.rejected, conflict) }
        let urls: [String] = ["alerts", "heartbeat"].map { "\(paths.permanent)/\(plan.application).\($0).url" }
        files = StandaloneFiles(
            plan: paths.plan,
            commands: paths.commands,
            state: paths.state,
            urls: urls.filter(Client.TextFile.exists),
            sheet: plan.isSingleSite && plan.scenario("restore") != nil ? paths.sheet : nil
        )
        let empty = SideBySide(Sections(HookSection(), ConfiguredResources()), PlanSection())
        contents =
            Client.TextFile.exists(paths.commands)
            ? try ConfigurationFile.read(SideBySide<Sections, PlanSection>.self, from: paths.commands, ifEmpty: empty)
            : empty
        fingerprint = files.commandsFingerprint
        if let unknown = contents.shared.regions?.keys.sorted().first(where: { plan.region($0) == nil }) {
            let remedy: String = unknown.rawValue.remedy(among: plan.regions.map(\.id.rawValue))
            throw located("regions.\(unknown): the plan has no such region; \(remedy)")
        }
        _ = try hooks(of: contents.own, at: "")
        for region in plan.regions.map(\.id) {
            _ = try hooks(of: contents.shared.regions?[region], at: "regions.\(region).")
        }
    }

    /// The file with the URL that the schedule requests while all is well.
    var heartbeatFile: String? { contents.shared.heartbeat?.urlFile.path }

    func resources(in region: RegionID) -> ConfiguredResources {
        contents.own.shared.overridden(by: contents.shared.regions?[region]?.shared)
    }

    /// What the region's agent can do. This also writes the file from which its built-in steps read their settings.
    func capabilities(in region: RegionID) throws(PortError) -> AgentCapabilities {
        let own: Sections? = contents.shared.regions?[region]
        let resources: ConfiguredResources = resources(in: region)
        var configuration = AgentConfiguration(resources, stateDirectory: paths.agent(of: region))
        try DurableFile.createDirectory(paths.agent(of: region))
        try write(files, to: StandaloneFiles.path(beside: paths.agentFile(of: region)))
        let withoutHooks: AgentConfiguration = configuration
        configuration.own.hooks = try hooks(of: contents.own, at: "")
            .merging(try hooks(of: own, at: "regions.\(region).")) { $1 }
        let capabilities: AgentCapabilities
        do throws(PortError) {
            capabilities = try AgentCapabilities(
                configuration,
                in: paths.agentFile(of: region),
                subcommand: [EmbeddedAgentCommand.name]
            )
        } catch {
            throw located(own == nil ? error.message : "regions.\(region): \(error.message)")
        }
        // Only valid settings: the schedule gets here while the steps of a recovery read that file.
        try write(withoutHooks, to: paths.agentFile(of: region))
        // A full disk must not prevent a recovery.
        try? DurableFile.update(
            StandaloneFiles.fingerprintPath(beside: paths.agentFile(of: region)),
            to: fingerprint ?? ""
        )
        try? storePlan(in: region, with: resources)
        return capabilities
    }

    /// One of its sets in each restic repository that Holdfast takes backups into.
    var repositories: [(set: BackupName, restic: ResticDefinition)] {
        var seen: Set<String> = []
        return (contents.own.shared.backups ?? [:]).compactMap { name, backup in
            let definition: BackupDefinition = backup.definition
            guard definition.take != nil, let restic = definition.ownRepository ?? definition.files?.restic,
                seen.insert(restic.repository).inserted
            else { return nil }
            return (name, restic)
        }
    }

    /// Leaves the plan where its backups find it. Those of a Compose application read the files themselves.
    private func storePlan(in region: RegionID, with resources: ConfiguredResources) throws(PortError) {
        let backups: [BackupDefinition] = (resources.backups ?? [:]).values.map(\.definition)
        let hasCompose: Bool = backups.contains { $0.compose != nil }
        let file: String = "\(paths.agent(of: region))/\(StoredPlan.file)"
        guard plan.isSingleSite, !hasCompose else { return _ = try? FileManager.default.removeItem(atPath: file) }
        let named: [String] = [paths.directory, paths.permanent].flatMap { directory in
            ["dsn", "alerts.url", "heartbeat.url"].map { "\(directory)/\(plan.application).\($0)" }
        }
        var texts: [String: String] = StoredConfiguration.files(
            ofPostgresIn: (resources.databases ?? [:]).values.compactMap(\.server?.data.path),
            hasMySQL: backups.contains { $0.engine.map { type(of: $0).key } == "mysql" }
        )
        for path in [paths.plan, paths.commands] + named where Client.TextFile.exists(path) {
            guard let text = try? Client.TextFile.read(path) else { return }
            texts[path] = text
        }
        try write(texts, to: file)
    }

    private func hooks(of sections: Sections?, at key: String) throws(PortError) -> [HookName: HookDefinition] {
        var hooks: [HookName: HookDefinition] = [:]
        for (name, written) in sections?.own.hooks ?? [:] {
            var hook: HookDefinition = written.own
            guard hook.directory == nil else {
                throw located("\(key)hooks.\(name).directory: is for agent.yaml; use cd in a run: script")
            }
            // The same people write the plan, so its step's timeout is the only limit by default.
            hook.timeout = hook.timeout ?? ConfiguredDuration(CommandLimits.day)
            hook.location = written.shared.ssh.map(HookLocation.remote) ?? .local(directory: paths.directory)
            if written.shared.ssh != nil {
                guard hook.user == nil else {
                    throw located("\(key)hooks.\(name).user: is for local commands; write ssh: USER@HOST, or use sudo")
                }
                hook.command = written.shared.command.map { ConfiguredCommand($0) } ?? hook.command
                hook.inspect = written.shared.inspect.map { ConfiguredCommand($0) }
            }
            hooks[name] = hook
        }
        return hooks
    }

    private func write(_ value: some Encodable, to path: String) throws(PortError) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        let text: Data
        do { text = try encoder.encode(value) } catch {
            throw PortError(.rejected, "\(paths.commands) cannot be converted to JSON: \(error)")
        }
        try DurableFile.update(path, to: String(decoding: text, as: UTF8.self))
    }

    private func located(_ message: String) -> PortError {
        ConfigurationFile.located(PortError(.rejected, message), in: paths.commands)
    }
}

extension DurableFile {
    /// Writes only what has changed, so that a full disk does not prevent a later run.
    static func update(_ path: String, to text: String) throws(PortError) {
        guard FileManager.default.contents(atPath: path) != Data(text.utf8) else { return }
        try replace(path, with: Array(text.utf8))
    }
}
