import Client
import Domain

/// What one agent's host needs for one application. It contains only settings that have no suitable default.
struct HostSettings {
    private(set) var entries: [YAMLEntry] = []
    /// Those that its agent.yaml may have already.
    private var inherited: [YAMLEntry] = []
    private(set) var files: [HostFile] = []
    /// For the PostgreSQL server on this host.
    private(set) var server: ServerSetUp?
    /// The connection string of a host that only monitors the server.
    private(set) var login: String?

    /// `host` is `nil` for the hosts that are added to the region later. With `isPrepared`, the primary has its roles
    /// already, so a server that needs setting up is always a standby.
    init(_ outline: ApplicationOutline, in region: RegionHosts, on host: HostAddress?, isPrepared: Bool = false) {
        guard region != outline.placement.witness, !outline.isWatchOnly else { return }
        let name: String = outline.application.rawValue
        var exemptions: String = ""
        if let patroni = outline.patroni, let member = patroni.cluster(in: region).member(on: host) {
            (server, exemptions) = (patroni.server(on: member, in: region, outline.application), patroni.exemptions)
            entries = [patroni.entry(of: member, in: region, outline.application)]
        } else if let postgres = outline.postgres, host == region.first {
            server = postgres.server(in: region, of: outline, isPrimary: region == outline.active && !isPrepared)
            exemptions = ", standbys: [\(postgres.placeholder("STANDBYS"))]"
            entries = [postgres.serving(outline.application, on: region.first)]
            files = postgres.logins(following: (region == outline.active ? outline.standby : outline.active).first)
        } else if let postgres = outline.postgres {
            let text: String = postgres.login(to: region.first.description)
            entries = [postgres.monitoring]
            (login, files) = (text, [HostFile(outline.prefix + PostgresSetUp.loginFile, text)])
        }
        let ports: String = "[\(outline.writePorts.map(String.init).joined(separator: ", "))]"
        entries.insert(YAMLEntry("fences", name, " {ports: \(ports)\(exemptions)}"), at: 0)
        if host == region.first { addApplication(outline) }
        if let backups = outline.backups, var own = server {
            backups.add(to: &own, isPrimary: region == outline.active)
            server = own
            entries.append(backups.entry(in: region, of: outline))
            files += backups.files
        }
        if host == region.first { addHooks(outline) }
    }

    private mutating func addApplication(_ outline: ApplicationOutline) {
        let name: String = outline.application.rawValue
        for directory in outline.directories { entries.append(Self.entry(directory, outline)) }
        inherited = outline.inherited?.entries ?? []
        files += outline.inherited?.files ?? []
        if !outline.jobs.isEmpty { entries.append(YAMLEntry("jobs", name, " \(FlowYAML.list(outline.jobs))")) }
    }

    private mutating func addHooks(_ outline: ApplicationOutline) {
        if outline.backups != nil { entries += ClusterBackups.hooks(of: outline) }
        guard !outline.takeOver.isEmpty else { return }
        let command: String = FlowYAML.list(outline.takeOver)
        entries.append(YAMLEntry("hooks", outline.hook, " {command: \(command), timeout: 5m}"))
    }

    func add(to document: inout YAMLDocument) throws(CommandFailure) {
        for entry in entries { try document.add(entry) }
        for entry in inherited where document.tree[entry.section]?[entry.key] == nil { try document.add(entry) }
    }

    /// The whole agent.yaml of a new host.
    func configuration(_ controllers: ControllerTopology) -> String {
        entries.indices.reduce(controllers.line + "\n") { text, index in
            let entry: YAMLEntry = entries[index]
            let isNewSection: Bool = index == 0 || entries[index - 1].section != entry.section
            return text + (isNewSection ? "\(entry.section):\n" : "") + entry.lines.map { "  \($0)\n" }.joined()
        }
    }

    private static func entry(_ directory: ReplicatedDirectory, _ outline: ApplicationOutline) -> YAMLEntry {
        let hosts: [String] = [outline.active, outline.standby].map { "\($0.region): \"\($0.first)\"" }
        let lines: [String] =
            [
                "application: \(outline.application)", "path: \(FlowYAML.quoted(directory.path))",
                "hosts: {\(hosts.joined(separator: ", "))}",
            ] + (directory.exclude.isEmpty ? [] : ["exclude: \(FlowYAML.list(directory.exclude))"])
        return YAMLEntry("directories", directory.name, lines.map { "\n  \($0)" }.joined())
    }
}

extension ApplicationOutline {
    /// Its secrets on a controller's host.
    var controllerFiles: [HostFile] {
        let key: [HostFile] = dns.map { [HostFile(dnsKeyFile, $0.key, owner: HostFile.controllerUser)] } ?? []
        return (isWatchOnly ? [] : key) + (alerts.map { AlertWebhook(url: $0, prefix: prefix).files } ?? [])
    }
}

extension ApplicationID {
    /// What the files of an added application begin with.
    var filePrefix: String { "\(self)." }
}
