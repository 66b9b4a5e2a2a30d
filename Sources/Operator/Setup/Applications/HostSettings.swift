import Client
import Domain

/// What one agent's host needs for one application. It contains only settings that have no suitable default.
struct HostSettings {
    private(set) var entries: [AgentEntry] = []
    /// The commands that install or demand other programs.
    private(set) var requirements: [String] = []
    /// The commands that write its files.
    private(set) var files: [String] = []
    /// The PostgreSQL server on this host.
    private(set) var server: PostgresSetUp?
    /// The connection string of a host that only monitors the server.
    private(set) var login: String?

    /// `isFirst` is whether it is the region's host with the application and its database.
    init(_ outline: ApplicationOutline, in region: RegionHosts, isFirst: Bool) throws(CommandFailure) {
        guard region != outline.placement.witness, !outline.isWatchOnly else { return }
        let name: String = outline.application.rawValue
        server = isFirst ? outline.postgres : nil
        let standbys: String = server.map { ", standbys: [\($0.placeholder("STANDBYS"))]" } ?? ""
        entries = [AgentEntry("fences", name, " {ports: \(try JSONText.line(of: outline.writePorts))\(standbys)}")]
        if let server {
            entries.append(server.serving(outline.application, on: region.first))
            files = server.logins(following: (region == outline.active ? outline.standby : outline.active).first)
        } else if let postgres = outline.postgres {
            let text: String = postgres.login(to: region.first.description)
            entries.append(postgres.monitoring)
            (login, files) = (text, [HostBundle.put(outline.prefix + PostgresSetUp.loginFile, text)])
        }
        guard isFirst else { return }
        for directory in outline.directories { entries.append(try Self.entry(directory, outline)) }
        if !outline.directories.isEmpty { requirements = [HostScript.needRsync.inlined] }
        if !outline.jobs.isEmpty { entries.append(AgentEntry("jobs", name, " \(try JSONText.line(of: outline.jobs))")) }
        if let backups = outline.backups {
            entries += backups.entries(in: region, of: outline)
            files += backups.files
        }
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
