import AgentFile
import Client
import Domain
import FoundationEssentials
import Ports
import YAML

/// This host, as `holdfast recover` finds it and prepares it for a plan whose backups are not of a Compose application.
package struct BlankServer: Sendable {
    /// What a set of backups replaces.
    private enum Subject {
        case directory(String)
        /// The `server` section of a database.
        case postgres(Tree, stanza: String?)
        case engine(String, settings: [String: String], hasLog: Bool)
        /// It is not on this host, so it has probably outlived the old one.
        case elsewhere(BackupName)
    }

    private let files: RecoveredFiles
    private let subjects: [Subject]
    private let host: any StandaloneHost

    package init(for files: RecoveredFiles, on host: any StandaloneHost) {
        (self.files, self.host) = (files, host)
        func absolute(_ path: String) -> String { path.hasPrefix("/") ? path : "\(files.paths.directory)/\(path)" }
        subjects = (files.commands["backups"]?.entries ?? []).filter { $0.value["compose"] == nil }.compactMap { set in
            if let path = set.value["files"]?["path"]?.text { return .directory(absolute(path)) }
            if let name = set.value["restore"]?["replaces"]?.text,
                let server = files.commands["databases"]?[name]?["server"]
            {
                let stanza: String? = set.value["pgbackrest"]?["stanza"]?.text
                let isOwn: Bool = set.value["pgbackrest"]?["config"]?.text == stanza.map(PgBackRestConfiguration.file)
                return .postgres(server, stanza: isOwn ? stanza : nil)
            }
            if let engine = host.engines.keys.sorted().first(where: { set.value[$0] != nil }) {
                var settings: [String: String] = [:]
                for entry in set.value[engine]?.entries ?? [] { settings[entry.key] = entry.value.text }
                return .engine(engine, settings: settings, hasLog: set.value["take"]?["log_every"] != nil)
            }
            return files.plan.scenario("restore")?.runbook.map(\.action.backup).contains(BackupName(set.key)) == true
                ? .elsewhere(BackupName(set.key)) : nil
        }
    }

    /// Whether its plan takes backups with pgBackRest, as `holdfast init` has set it up.
    package var needsArchive: Bool { subjects.contains { if case .postgres(_, _?) = $0 { true } else { false } } }

    /// Names all that are missing at once.
    package func requirePackages() async throws(CommandFailure) {
        var needed: [(program: String, package: String)] = []
        if files.takenSets.contains(where: { $0.value.restic != nil }) { needed.append(("restic", "restic")) }
        for subject in subjects {
            switch subject {
            case .postgres(let server, let stanza):
                let programs: String = server["programs"]?.text ?? ""
                if !programs.isEmpty {
                    needed.append(("\(programs)/postgres", "the PostgreSQL server for \(programs)"))
                }
                if stanza != nil { needed.append(("pgbackrest", "pgbackrest")) }
            case .directory, .engine, .elsewhere: break
            }
        }
        var missing: [String] = []
        for (program, package) in needed
        where await !host.run(["sh", "-c", #"command -v "$0""#, program], input: "").hasSucceeded {
            missing.append(package)
        }
        guard !missing.isEmpty else { return }
        throw CommandFailure(.failed, "install \(missing.joined(separator: ", ")), and repeat this command")
    }

    /// The data that a restore would replace. What cannot be looked into is never taken for empty.
    package func existing() async throws(CommandFailure) -> [String] {
        var found: [String] = []
        for subject in subjects {
            switch subject {
            case .directory(let path): if try Self.hasContent(path) { found.append("data in \(path)") }
            case .postgres(let server, _): found += try await databases(in: server).map { "the database \($0)" }
            case .engine(let engine, let settings, _):
                found += try await find(engine, settings).databases.map { "the database \($0)" }
            case .elsewhere(let name):
                throw CommandFailure(
                    .refused,
                    "the backups \(name) are not of this server's own data, which a recovery would replace elsewhere; use holdfast run"
                )
            }
        }
        return found
    }

    /// Does to an empty database server what `holdfast init` has done to the old one. It can be repeated.
    package func prepare(with archive: RecoveredArchive?) async throws(CommandFailure) {
        for subject in subjects {
            switch subject {
            case .postgres(let server, let stanza?):
                let data: String = server["data"]?.text ?? ""
                guard try Self.hasContent(data) else {
                    if TextFile.exists(PgBackRestConfiguration.file(of: stanza)) { continue }
                    throw CommandFailure(.failed, "create and start an empty PostgreSQL server in \(data)")
                }
                let running: FoundDatabase = try await FoundDatabase.call(["postgres", data], on: host)
                let empty: ArchivingServer = try await ArchivingServer(running, on: host)
                try await archive?.configure(empty, for: files.paths, stanza: stanza)
                // Without a data directory, a switch keeps the backup's own settings, which include WAL archiving.
                try await empty.call("set_aside", more: running["stop"])
            case .postgres(let server, nil):
                let data: String = server["data"]?.text ?? ""
                if try Self.hasContent(data) {
                    _ = try await FoundDatabase.call(["add_monitoring_role", data], on: host)
                }
            case .engine(let engine, let settings, let hasLog):
                var server: FoundServer = try await find(engine, settings)
                server.settings = settings
                do throws(PortError) {
                    _ = try await host.prepareServer(
                        of: engine,
                        server,
                        enablingLog: hasLog && server.log == .needsRestart
                    )
                } catch { throw CommandFailure(.failed, error.message) }
            case .directory, .elsewhere: break
            }
        }
    }

    private func databases(in server: Tree) async throws(CommandFailure) -> [String] {
        guard let data = server["data"]?.text, try Self.hasContent(data) else { return [] }
        let names: [String] = try await FoundDatabase.call(["postgres", data], on: host)["database"]
        guard names == ["postgres"] else { return names.filter { $0 != "postgres" } }
        let query: String = "SELECT 'fact database postgres' FROM pg_class WHERE oid >= 16384 LIMIT 1"
        return try await FoundDatabase.call(["sql", data, query], of: .archiving, on: host)["database"]
    }

    private func find(_ engine: String, _ settings: [String: String]) async throws(CommandFailure) -> FoundServer {
        do throws(PortError) { return try await host.findServer(of: engine, settings: settings) } catch {
            throw CommandFailure(
                .failed,
                "\(error.message)\ninstall and start an empty \(engine) server, and repeat this command"
            )
        }
    }

    private static func hasContent(_ path: String) throws(CommandFailure) -> Bool {
        guard TextFile.exists(path) else { return false }
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else {
            throw CommandFailure(.failed, "\(path) cannot be listed; run this as root")
        }
        return names.contains { $0 != "lost+found" }
    }
}
