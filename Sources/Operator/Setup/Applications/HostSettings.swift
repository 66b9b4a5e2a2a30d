import Client
import Domain

/// What one agent's host needs for one application. It contains only settings that have no suitable default.
struct HostSettings {
    private(set) var entries: [AgentEntry] = []
    /// The commands that install or demand other programs.
    private(set) var requirements: [String] = []
    /// The commands that write its files.
    private(set) var files: [String] = []
    /// For the PostgreSQL server on this host.
    private(set) var server: ServerSteps?
    /// The connection string of a host that only monitors the server.
    private(set) var login: String?

    /// `host` is `nil` for the hosts that are added to the region later. With `isPrepared`, the primary has its roles
    /// already, so a server that needs setting up is always a standby.
    init(_ outline: ApplicationOutline, in region: RegionHosts, on host: HostAddress?, isPrepared: Bool = false)
        throws(CommandFailure)
    {
        guard region != outline.placement.witness, !outline.isWatchOnly else { return }
        let name: String = outline.application.rawValue
        var exemptions: String = ""
        if let patroni = outline.patroni, let member = patroni.cluster(in: region).member(on: host) {
            (server, exemptions) = (patroni.steps(on: member, in: region, outline.application), patroni.exemptions)
            entries = [patroni.entry(of: member, in: region, outline.application)]
        } else if let postgres = outline.postgres, host == region.first {
            server = postgres.steps(in: region, of: outline, isPrimary: region == outline.active && !isPrepared)
            exemptions = ", standbys: [\(postgres.placeholder("STANDBYS"))]"
            entries = [postgres.serving(outline.application, on: region.first)]
            files = postgres.logins(following: (region == outline.active ? outline.standby : outline.active).first)
        } else if let postgres = outline.postgres {
            let text: String = postgres.login(to: region.first.description)
            entries = [postgres.monitoring]
            (login, files) = (text, [HostBundle.put(outline.prefix + PostgresSetUp.loginFile, text)])
        }
        let ports: String = try JSONText.line(of: outline.writePorts)
        entries.insert(AgentEntry("fences", name, " {ports: \(ports)\(exemptions)}"), at: 0)
        if host == region.first { try addApplication(outline) }
        if let backups = outline.backups, server != nil {
            entries.append(backups.entry(in: region, of: outline))
            files += backups.files
        }
        if host == region.first { try addHooks(outline) }
    }

    private mutating func addApplication(_ outline: ApplicationOutline) throws(CommandFailure) {
        let name: String = outline.application.rawValue
        for directory in outline.directories { entries.append(try Self.entry(directory, outline)) }
        if !outline.directories.isEmpty { requirements = [HostScript.needRsync.inlined] }
        if !outline.jobs.isEmpty { entries.append(AgentEntry("jobs", name, " \(try JSONText.line(of: outline.jobs))")) }
    }

    private mutating func addHooks(_ outline: ApplicationOutline) throws(CommandFailure) {
        if outline.backups != nil { entries += ClusterBackups.hooks(of: outline) }
        guard !outline.takeOver.isEmpty else { return }
        let command: String = try JSONText.line(of: outline.takeOver)
        entries.append(AgentEntry("hooks", outline.hook, " {command: \(command), timeout: 5m}"))
    }

    /// The whole agent.yaml of a new host.
    func configuration(_ controllers: ControllerTopology) -> String {
        entries.indices.reduce(controllers.line + "\n") { text, index in
            let entry: AgentEntry = entries[index]
            let isNewSection: Bool = index == 0 || entries[index - 1].section != entry.section
            return text + (isNewSection ? "\(entry.section):\n" : "") + entry.lines.map { "  \($0)\n" }.joined()
        }
    }

    private static func entry(_ directory: ReplicatedDirectory, _ outline: ApplicationOutline) throws(CommandFailure)
        -> AgentEntry
    {
        let hosts: [String] = [outline.active, outline.standby].map { "\($0.region): \"\($0.first)\"" }
        let lines: [String] =
            [
                "application: \(outline.application)", "path: \(try JSONText.line(of: directory.path))",
                "hosts: {\(hosts.joined(separator: ", "))}",
            ] + (directory.exclude.isEmpty ? [] : ["exclude: \(try JSONText.line(of: directory.exclude))"])
        return AgentEntry("directories", directory.name, lines.map { "\n  \($0)" }.joined())
    }
}

extension ApplicationOutline {
    /// The commands that write its secrets on a controller's host.
    var controllerFiles: [String] {
        let key: [String] = dns.map { [HostBundle.put(dnsKeyFile, $0.key, owner: "holdfast")] } ?? []
        return (isWatchOnly ? [] : key) + (alerts.map { AlertWebhook(url: $0, prefix: prefix).commands } ?? [])
    }
}

extension ApplicationID {
    /// What the files of an added application begin with.
    var filePrefix: String { "\(self)." }
}
