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
        /// The `server` section of a database. A dump replaces only one database in it.
        case postgres(Tree, stanza: String?, only: String?)
        case engine(String, settings: [String: String], hasLog: Bool)
        /// It is not known to be on this host, so it may have outlived the old one.
        case elsewhere(String)
    }

    private let files: RecoveredFiles
    private let subjects: [Subject]
    private let host: any StandaloneHost

    package init(for files: RecoveredFiles, on host: any StandaloneHost) {
        (self.files, self.host) = (files, host)
        func absolute(_ path: String) -> String { path.hasPrefix("/") ? path : "\(files.paths.directory)/\(path)" }
        let overrides: Tree? = files.plan.home.flatMap { files.commands["regions"]?[$0.rawValue] }
        subjects = files.restoredNames.compactMap { name in
            let set: Tree? = overrides?["backups"]?[name] ?? files.commands["backups"]?[name]
            guard set?["compose"] == nil else { return nil }
            if let path = set?["files"]?["path"]?.text { return .directory(absolute(path)) }
            if let database = set?["restore"]?["replaces"]?.text,
                let server = (overrides?["databases"]?[database] ?? files.commands["databases"]?[database])?["server"]
            {
                let stanza: String? = set?["pgbackrest"]?["stanza"]?.text
                let isOwn: Bool = set?["pgbackrest"]?["config"]?.text == stanza.map(PgBackRestConfiguration.file)
                let isOwnDump: Bool = set?["restic"] != nil && set?["take"] != nil
                return .postgres(
                    server,
                    stanza: isOwn ? stanza : nil,
                    only: isOwnDump ? set?["restore"]?["database"]?.text : nil
                )
            }
            guard let engine = host.engines.keys.sorted().first(where: { set?[$0] != nil }) else {
                return .elsewhere(name)
            }
            var settings: [String: String] = [:]
            for entry in set?[engine]?.entries ?? [] { settings[entry.key] = entry.value.text }
            return .engine(engine, settings: settings, hasLog: set?["take"]?["log_every"] != nil)
        }
    }

    /// Whether its plan takes backups with pgBackRest, as `holdfast init` has set it up.
    package var needsArchive: Bool { subjects.contains { if case .postgres(_, _?, _) = $0 { true } else { false } } }

    /// Names all that are missing at once.
    package func requirePackages() async throws(CommandFailure) {
        var needed: [(program: String, package: String)] = []
        if files.takenSets.contains(where: { $0.value.restic != nil }) { needed.append(("restic", "restic")) }
        for subject in subjects {
            switch subject {
            case .postgres(let server, let stanza, _):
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
            case .postgres(let server, _, let only):
                found += try await databases(in: server).filter { $0 == only ?? $0 }.map { "the database \($0)" }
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

    /// Gives an empty database server the configuration of the old one. It can be repeated.
    ///
    /// - Returns: a sentence for each change.
    package func restoreConfiguration() async throws(CommandFailure) -> [String] {
        let configuration = RecoveredConfiguration(files.configuration, hasArchive: needsArchive, on: host)
        for subject in subjects {
            switch subject {
            case .postgres(let server, _, let only):
                guard let data = server["data"]?.text, try Self.hasContent(data) else { continue }
                // With the dump of one database, the server may already serve others.
                guard try await databases(in: server).allSatisfy({ $0 == only }) else { continue }
                let running: FoundDatabase = try await FoundDatabase.call(["postgres", data], on: host)
                return try await configuration.apply(
                    by: .init(data: data, stop: running["stop"], start: running["start"]) {
                        (try? await FoundDatabase.call(["postgres", data], on: host)) != nil
                    }
                )
            case .engine(let engine, let settings, _):
                let server: FoundServer = try await find(engine, settings)
                guard let data = server.settings["data"], let stop = server.commands["stop"],
                    let start = server.commands["start"]
                else { continue }
                return try await configuration.apply(
                    by: .init(data: data, stop: stop, start: start) { (try? await find(engine, settings)) != nil }
                )
            case .directory, .elsewhere: break
            }
        }
        return []
    }

    /// Does to an empty database server what `holdfast init` has done to the old one. It can be repeated.
    ///
    /// - Returns: a sentence for each change that the operator should know of.
    package func prepare(with archive: RecoveredArchive?) async throws(CommandFailure) -> [String] {
        var changes: [String] = []
        for subject in subjects {
            switch subject {
            case .postgres(let server, let stanza?, _):
                let data: String = server["data"]?.text ?? ""
                guard try Self.hasContent(data) else {
                    if TextFile.exists(PgBackRestConfiguration.file(of: stanza)) { continue }
                    throw CommandFailure(.failed, "create and start an empty PostgreSQL server in \(data)")
                }
                let running: FoundDatabase = try await FoundDatabase.call(["postgres", data], on: host)
                let empty: ArchivingServer = try await ArchivingServer(running, on: host)
                guard empty["mounted"] == nil else {
                    throw CommandFailure(
                        .refused,
                        "\(data) is a mount point, which a restore cannot replace; mount the disk above it"
                    )
                }
                try await archive?.configure(empty, for: files.paths, stanza: stanza)
                // Without a data directory, a switch keeps the backup's own settings, which include WAL archiving.
                let moved: FoundDatabase = try await empty.call("set_aside", more: running["stop"])
                changes.append("moved the empty PostgreSQL server to \(moved["place"].joined())")
            case .postgres(let server, nil, _):
                let data: String = server["data"]?.text ?? ""
                if try Self.hasContent(data) {
                    _ = try await FoundDatabase.call(["add_monitoring_role", data], on: host)
                }
            case .engine(let engine, let settings, let hasLog):
                var server: FoundServer = try await find(engine, settings)
                server.settings = settings
                do throws(PortError) {
                    changes += try await host.prepareServer(
                        of: engine,
                        server,
                        enablingLog: hasLog && server.log == .needsRestart
                    )
                } catch { throw CommandFailure(.failed, error.message) }
            case .directory, .elsewhere: break
            }
        }
        return changes
    }

    private func databases(in server: Tree) async throws(CommandFailure) -> [String] {
        guard let data = server["data"]?.text, try Self.hasContent(data) else { return [] }
        // An interrupted restore leaves a database with a temporary name.
        let query: String = """
            SELECT 'fact database ' || datname FROM pg_database WHERE datname !~ '^template[01]$|_restored_[0-9a-f]+$'
                AND (datname <> 'postgres' OR EXISTS (SELECT FROM pg_class WHERE oid >= 16384))
            """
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
