import AgentFile
import BackupStorage
import CDriverScripts
import Domain
import Driver
import Glibc
import Host
import Ports
import PostgreSQL

/// Reads the dumps that Holdfast takes into restic: one database and, from a self-hosted server, its roles.
struct TakenDumps: BackupSource {
    let name: BackupName
    let restic: Restic

    var description: String { restic.description }
    var archivingDelay: Duration { .zero }

    func scan(within limit: Duration) async throws(BackupFault) -> BackupInventory {
        do throws(PortError) {
            return BackupInventory(backups: try await restic.backups(of: name, within: limit).compactMap(Self.dump))
        } catch {
            throw BackupFault(message: error.message, isOurs: error.code != .damaged)
        }
    }

    func unpack(_ backup: Backup, wal _: [StoredFile], into _: CopyDirectory) throws(PortError) -> String {
        throw PortError(.rejected, "\(backup.name) is a dump, not a base backup")
    }

    /// Downloads the dump, in which parallel jobs must seek, and the script with the roles, if it has one.
    func fetch(_ backup: Backup, into copy: CopyDirectory) async throws(PortError) -> (dump: String, roles: String?) {
        let all: [ResticBackup] = try await restic.backups(of: name, within: CommandLimits.day)
        guard let found = all.first(where: { $0.name == backup.name }) else {
            throw PortError(.rejected, "\(backup.name) is no longer in \(restic): choose another backup")
        }
        try await copy.owner.run(["mkdir", "\(copy.path)/expanded"])
        for file in [Self.dumpFile] + (backup.hasRoles ? [Self.rolesFile] : []) {
            let (reader, environment): (String, [String: String]) = try restic.reader(of: file, in: found)
            do throws(PortError) {
                try await copy.pipe(from: reader, environment: environment, into: "cat >expanded/\(file)")
            } catch {
                throw error.blamingBackup(inDrill: copy.isTest)
            }
        }
        return (
            "\(copy.path)/expanded/\(Self.dumpFile)", backup.hasRoles ? "\(copy.path)/expanded/\(Self.rolesFile)" : nil
        )
    }

    private static func dump(in taken: ResticBackup) -> Backup? {
        guard let point = taken.point, let database = taken["database"] else { return nil }
        let bytes = Int64(min(point.bytes ?? 0, 1 << 60))
        var backup = Backup(name: taken.name, begin: point.time, end: point.ended ?? point.time, bytes: bytes)
        backup.version = taken["pg_dump"].flatMap { Int($0) }
        backup.dump = Dump(format: .custom, database: database, version: backup.version)
        backup.dump?.monetaryLocale = taken["lc_monetary"]
        backup.hasRoles = taken.parts.contains { $0.paths == ["/\(rolesFile)"] }
        (backup.condition, backup.hasExactTimes) = (.intact, true)
        backup.doubt = taken.doubt
        return backup
    }

    fileprivate static let dumpFile: String = "database.dump"
    fileprivate static let rolesFile: String = "roles.sql"
}

/// The database that `restore.replaces` and `restore.database` name, as the source of dumps.
struct DumpSource: ResticSource {
    let backups: PostgresBackups

    var origin: String {
        let database: String = backups.definition?.queried ?? ""
        return "\(database) in \(backups.serverPlace)"
    }

    func isStandby() async throws(PortError) -> Bool {
        let query: Command = try await client("psql", ["-XqAt", "-c", "SELECT pg_is_in_recovery()"])
        let tool = BackupTool(query, named: "psql", within: .seconds(60))
        return try await tool.reduce(into: true) { isStandby, line in
            if line == "f" { isStandby = false }
            return false
        }
    }

    func content() async throws(PortError) -> ResticContent {
        let definition: RestoreDefinition = try backups.requireDefinition()
        let (encoding, monetaryLocale): (String, String) = try await formats()
        // Uncompressed, so that restic stores only what has changed.
        var dump: Command = try await client(
            "pg_dump",
            ["--format=custom", "--compress=0", "--lock-wait-timeout=5min", "--encoding=\(encoding)"]
        )
        let psql: Command = try await client("psql", ["-XqAt", "-v", "ON_ERROR_STOP=1"])
        let line: String = ShellText.line(psql.arguments)
        let wrapper: [String] = ["bash", "-c", String(cString: script_take_dump), "bash", line]
        dump.arguments = Command.withoutSecrets + Command.endingWithThis + wrapper + dump.arguments
        dump.environment["PGCLIENTENCODING"] = encoding
        var parts: [ResticContent.Part] = [.output(of: dump, named: TakenDumps.dumpFile)]
        if try backups.production() != nil {
            let script: String =
                "SELECT \(RoleScript.beginning(overPlaceholders: true).sqlLiteral); \(RoleScript.rolesAndLogins)"
            var roles: Command = psql
            roles.environment["PGCLIENTENCODING"] = encoding
            roles.arguments =
                ["bash", "-c", #""$@" <<<"$0""#, "SET search_path = pg_catalog, pg_temp; \(script)"] + roles.arguments
            parts.append(.output(of: roles, named: TakenDumps.rolesFile))
        }
        var facts: [String: String] = ["database": definition.queried, "lc_monetary": monetaryLocale]
        facts["pg_dump"] = await OwnerPrograms(user: definition.owner).version(in: definition.programsPath)?.description
        return ResticContent(parts, facts: facts)
    }

    /// By default, `pg_dump` converts text to the `client_encoding` of the database or role, which may lose characters.
    private func formats() async throws(PortError) -> (encoding: String, monetaryLocale: String) {
        let query: Command = try await client(
            "psql",
            [
                "-XqAt", "-F", "\t", "-c",
                "SELECT '=', pg_catalog.getdatabaseencoding(), pg_catalog.current_setting('lc_monetary')",
            ]
        )
        let rows: [[String]] = try await BackupTool(query, named: "psql", within: .seconds(60)).rows()
        guard let row = rows.first, row.count == 2 else {
            throw PortError(.unavailable, "psql did not print the encoding of \(origin)")
        }
        return (row[0], row[1])
    }

    /// Logs in as the superuser if the server is on this host, and otherwise with the connection string.
    private func client(_ program: String, _ arguments: [String]) async throws(PortError) -> Command {
        let definition: RestoreDefinition = try backups.requireDefinition()
        guard let replaced = backups.replaced, let database = definition.database else {
            throw PortError(
                .rejected,
                "backups.\(backups.name).restore: set replaces and database to the source of the dumps"
            )
        }
        let words: [String] = ["\(definition.programsPath)/\(program)", "--no-password"] + arguments
        if let session = try await backups.production()?.session() {
            // This proves that the socket leads to the configured server.
            try await session.run("")
            return session.owner.command(words + ["--dbname=\(session.connection(to: database))"])
        }
        let text: String = try replaced.place()
        do throws(PostgresFailure) {
            return try ConnectionString(text).using(database: database).clientCommand(words)
        } catch {
            throw PortError(.rejected, "databases.\(replaced.name): \(error.message)")
        }
    }
}

extension ConnectionString {
    /// Runs a client that connects once, without a secret among its arguments.
    func clientCommand(_ words: [String]) throws(PostgresFailure) -> Command {
        var place: ConnectionString = asAgent
        let passphrase: String? = place.remove("sslpassword")
        var command = Command(words + ["--dbname=\(place.withoutPassword)"])
        command.environment["PGPASSWORD"] = password
        guard let passphrase else { return command }
        guard place.remove("service") == nil, getenv("PGSERVICE") == nil else {
            throw PostgresFailure(.unusable, "the connection uses a service: move sslpassword into its service file")
        }
        // libpq has no variable for it, but reads it from a service file.
        command.environment["HOLDFAST_PG_SERVICE"] = "[holdfast]\nsslpassword=\(passphrase)"
        let script: String = #"PGSERVICE=holdfast PGSERVICEFILE=/dev/fd/3 exec "$@" 3<<<"$HOLDFAST_PG_SERVICE""#
        command.arguments = ["bash", "-c", script, "bash"] + command.arguments
        return command
    }
}
