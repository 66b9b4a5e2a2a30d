import Client
import Domain
import FoundationEssentials
import PlanFile
import YAML

/// What a single server has, and its standby gets too.
struct InheritedSettings: Hashable, Sendable {
    /// The plan of the single server.
    let plan: Plan
    let planText: String
    /// The server's name in agent.yaml and in the plan.
    let database: String
    /// The backups that replace it.
    let databaseBackups: [BackupName]
    /// Its backups, hooks and other resources.
    let entries: [YAMLEntry]
    /// The files that those need.
    private(set) var files: [HostFile] = []
    private let agent: Tree

    /// `model` is that of the server's host.
    init(_ plan: Plan, _ planText: String, of model: HostModel, _ remote: RemoteHosts) async throws(CommandFailure) {
        let document = try await YAMLDocument(on: model.host, remote)
        let servers: [Tree.Entry] = document.entries("databases").filter { $0.value["server"] != nil }
        guard let database = servers.first?.key, servers.count == 1 else {
            throw CommandFailure(
                .refused,
                "\(document.place) has \(servers.count) PostgreSQL servers, and a standby needs one. For a Compose project, see restore/compose-standby.md in the guide"
            )
        }
        (self.plan, self.planText, self.database, agent) = (plan, planText, database, document.tree)
        databaseBackups = document.entries("backups").filter { $0.value["restore"]?["replaces"]?.text == database }
            .map { BackupName($0.key) }
        var (entries, paths): ([YAMLEntry], [String]) = ([], [])
        for section in ["backups", "hooks", "databases", "parameters", "services"] {
            for entry in document.entries(section) where section != "databases" || entry.key != database {
                entries.append(YAMLEntry(section, entry.key, holding: entry.value))
                _ = try entry.value.replacingFiles {
                    paths.append($0)
                    return $0
                }
            }
        }
        self.entries = entries
        paths += model.files.map(\.name).filter { $0.hasPrefix("\(CarriedFiles.folder)/") }
        for path in paths.map({ String($0.trimmingPrefix("/etc/holdfast/")) }).unique {
            let lines: [String] = try await remote.read(HostScript.growth.calling("show_file", path), on: model.host)
            guard let access = lines.first?.fields(separatedBy: " "), let mode = access.first else { continue }
            guard let contents = Data(base64Encoded: lines.dropFirst().joined()) else {
                throw CommandFailure(
                    .failed,
                    "\(path) on \(model.host) is too large to be copied: keep it below 128 KiB"
                )
            }
            files.append(HostFile(path, copying: contents, mode: mode, owner: access.last))
        }
    }

    /// The options that describe what the server has. Those that are given stay.
    func completing(_ given: ApplicationOptions, on host: String, _ remote: RemoteHosts) async throws(CommandFailure)
        -> ApplicationOptions
    {
        var options: ApplicationOptions = given
        let data: String = agent["databases"]?[database]?["server"]?["data"]?.text ?? ""
        let facts: [String] = try await remote.read(HostScript.growth.calling("describe_server", data), on: host)
            .flatMap { $0.split(separator: " ").map(String.init) }
        guard facts.count == 3 else {
            throw CommandFailure(.refused, "PostgreSQL does not run in \(data) on \(host): start it")
        }
        (options.postgres, options.writes) = (given.postgres ?? "\(facts[0])/\(facts[1])", given.writes ?? facts[2])
        // A failover must bring along all that a restore would.
        let directories: [String] = agent["backups"]?.entries?.compactMap { $0.value["files"]?["path"]?.text } ?? []
        let stop: [String] = agent["hooks"]?["stop"]?["command"]?.items?.compactMap(\.text) ?? []
        options.files = (directories + given.files).unique
        options.job = ((stop.starts(with: ["systemctl", "stop"]) ? stop.dropFirst(2) : []) + given.job).unique
        options.needsDatabase = given.needsDatabase || !options.job.isEmpty
        options.web = given.web ?? page
        guard options.web != nil else {
            throw CommandFailure(
                .usage,
                "--web is missing: name the port and path of a page that shows that the application works, such as 80/"
            )
        }
        return options
    }

    /// That of the plan's check `web`, as `--web` names it.
    private var page: String? {
        guard let url = plan.check("web")?.with["url"]?.scalarText,
            let (_, secure, port, path) = url.wholeMatch(of: #/http(s?)://(?:\[.*\]|[^:/]*)(?::(\d+))?(.*)/#)?.output
        else { return nil }
        return "\(port ?? (secure.isEmpty ? "80" : "443"))\(path)"
    }

    /// Copies the files there. After a failover, that host has to restore the backups, and to continue them.
    func requireBackups(of primary: String, on standby: String, _ remote: RemoteHosts) async throws(CommandFailure) {
        let commands: [String] = [#"mkdir -p "$folder/\#(CarriedFiles.folder)""#] + files.map(\.command)
        try await remote.run(ApplicationAddition.script(commands, on: standby), on: standby)
        for name in agent["backups"]?.entries?.map(\.key) ?? [] {
            let listing: String = HostScript.growth.running([
                HostScript.command(["list_backups", name], reading: agent.yaml, of: "agent.yaml")
            ])
            guard let newest = Self.backups(in: try await remote.read(listing, on: primary)).last else {
                throw CommandFailure(.refused, "there are no backups \(name) yet: first run holdfast backup")
            }
            let answer: HostAnswer = await remote.attempt(listing, on: standby)
            if answer.hasSucceeded, Self.backups(in: answer.lines).contains(newest) { continue }
            throw CommandFailure(
                .refused,
                "\(standby) cannot read the backups \(name): \(answer.lastLine)\n"
                    + "install their tool there, and give it access to their storage; then run this command again"
            )
        }
    }

    /// The names in the last table of `holdfast-agent backup list`.
    private static func backups(in lines: [String]) -> [Substring] {
        lines.drop { !$0.hasPrefix("BACKUP ") }.dropFirst().filter { !$0.hasPrefix("skipped ") }.map {
            $0.prefix { $0 != " " }
        }
    }
}
