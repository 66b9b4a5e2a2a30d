import AgentFile
import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import Glibc
import Host
import Ports
import PostgreSQL
import PostgresEngine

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

    /// The paths of the dump and of the script with the roles, and what the dump should contain.
    typealias Download = (dump: String, roles: String?, fingerprints: Fingerprints?)

    /// The dump goes to the disk, because parallel jobs must seek in it.
    func fetch(_ backup: Backup, into copy: CopyDirectory) async throws(PortError) -> Download {
        let all: [ResticBackup] = try await restic.backups(of: name, within: CommandLimits.day)
        guard let found = all.first(where: { $0.name == backup.name }) else {
            throw PortError(.rejected, "\(backup.name) is no longer in \(restic): choose another backup")
        }
        try await copy.owner.run(["mkdir", "\(copy.path)/expanded"])
        async let recorded: Fingerprints? =
            backup.dump?.hasFingerprints == true ? fingerprints(in: found, for: copy) : nil
        let roles: String? = backup.hasRoles ? try await download(Self.rolesFile, of: found, into: copy) : nil
        return (try await download(Self.dumpFile, of: found, into: copy), roles, await recorded)
    }

    /// restic writes into the file itself, which takes half as long as a pipe to a program of its owner.
    private func download(_ file: String, of backup: ResticBackup, into copy: CopyDirectory)
        async throws(PortError) -> String
    {
        let (reader, environment): (String, [String: String]) = try restic.reader(of: file, in: backup)
        let path: String = "\(copy.path)/expanded/\(file)"
        let descriptor: Int32 = try await copy.owner.createFile(path)
        defer { close(descriptor) }
        let output: String = "\(Directory(resolving: "/proc/self"))/fd/\(descriptor)"
        let command = Command(["sh", "-c", "exec \(reader) >\(output)"], environment: environment)
        do throws(PortError) {
            _ = try await rejecting { try await BackupTool(command, named: "reading the backup").output(atMost: 0) }
        } catch {
            throw error.blamingBackup(inDrill: copy.isTest)
        }
        if file == Self.dumpFile { await DedicatedThread.run { CustomArchive.recordOffsets(in: descriptor) } }
        return path
    }

    /// Without them, a recovery can still use the dump.
    private func fingerprints(in backup: ResticBackup, for copy: CopyDirectory) async -> Fingerprints? {
        var problem: String = "they are incomplete"
        do throws(PortError) {
            let lines: [String] = try await BackupStream(Self.fingerprintFile, of: backup, in: restic)
                .tool(
                    into: "head -c \(Self.maxFingerprintBytes) | sed 's/^/=\t/'",
                    named: "restic",
                    rejection: .damaged
                )
                .rows().map { $0[0] }
            if let fingerprints = Fingerprints(lines: lines) { return fingerprints }
        } catch {
            guard !Task.isCancelled else { return nil }
            problem = error.message
        }
        let evidence: String = "the fingerprints of \(backup.name) cannot be read: \(problem)"
        copy.report(RecoveryFinding(.notChecked, "\(name).fingerprints", evidence, remedy: "take a new backup"))
        return nil
    }

    private static func dump(in taken: ResticBackup) -> Backup? {
        guard let point = taken.point, let database = taken["database"] else { return nil }
        let bytes = Int64(min(point.bytes ?? 0, 1 << 60))
        var backup = Backup(name: taken.name, begin: point.time, end: point.ended ?? point.time, bytes: bytes)
        backup.version = taken["pg_dump"].flatMap { Int($0) }
        backup.dump = Dump(format: .custom, database: database, version: backup.version)
        backup.dump?.monetaryLocale = taken["lc_monetary"]
        backup.dump?.hasFingerprints = taken.parts.contains { $0.paths == ["/\(fingerprintFile)"] }
        backup.hasRoles = taken.parts.contains { $0.paths == ["/\(rolesFile)"] }
        (backup.condition, backup.hasExactTimes) = (.intact, true)
        (backup.doubt, backup.identity) = (taken.doubt, taken.identity)
        return backup
    }

    fileprivate static let dumpFile: String = "database.dump"
    fileprivate static let rolesFile: String = "roles.sql"
    fileprivate static let fingerprintFile: String = "fingerprints"
    /// Those of a million tables.
    private static let maxFingerprintBytes: Int = 256 << 20
}

/// The database that `restore.replaces` and `restore.database` name, as the source of dumps.
struct DumpSource: ResticSource {
    let backups: PostgresBackups

    var origin: String {
        let database: String = backups.definition?.queried ?? ""
        return "\(database) in \(backups.serverPlace)"
    }

    func isStandby() async throws(PortError) -> Bool {
        try await ask("pg_catalog.pg_is_in_recovery()", of: login()) != ["f"]
    }

    func content() async throws(PortError) -> ResticContent {
        let definition: RestoreDefinition = try backups.requireDefinition()
        let login: Login = try await login()
        let formats: [String] = try await ask(
            "pg_catalog.getdatabaseencoding(), pg_catalog.current_setting('lc_monetary')",
            of: login
        )
        guard formats.count == 2 else { throw PortError(.unavailable, "psql did not print the encoding of \(origin)") }
        var facts: [String: String] = ["database": definition.queried, "lc_monetary": formats[1]]
        facts["pg_dump"] = await OwnerPrograms(user: definition.owner).version(in: definition.programsPath)?.description
        let hasRoles: Bool = try backups.production() != nil || backups.replaced?.definition.patroni != nil
        return ResticContent { [facts] (writer, _) async throws(PortError) in
            let fingerprints: Fingerprints? = try await PostgresEngine(at: login.place).archive(login.connection) {
                program async throws(PortError) in
                try await writer.save(.output(of: program, named: TakenDumps.dumpFile))
            }
            if hasRoles {
                try await writer.save(.output(of: roles(login, in: formats[0]), named: TakenDumps.rolesFile))
            }
            guard let text = fingerprints?.text else { return facts }
            let save: DumpSaver = { program async throws(PortError) in
                try await writer.save(.output(of: program, named: TakenDumps.fingerprintFile), isData: false)
            }
            try await DumpOutput.save(by: save) { output async throws(PortError) in try await output.print(text) }
            return facts
        }
    }

    /// Where the programs run, and how they reach the database.
    private typealias Login = (place: Place, connection: String)

    private func roles(_ login: Login, in encoding: String) -> Command {
        let script: String =
            "SELECT \(RoleScript.beginning(overPlaceholders: true).sqlLiteral); \(RoleScript.rolesAndLogins)"
        var roles: Command = login.place.command([
            "psql", "-XqAtw", "-v", "ON_ERROR_STOP=1", "--dbname=\(login.connection)",
        ])
        roles.environment["PGCLIENTENCODING"] = encoding
        roles.arguments =
            ["bash", "-c", #""$@" <<<"$0""#, "SET search_path = pg_catalog, pg_temp; \(script)"] + roles.arguments
        return roles
    }

    private func ask(_ values: String, of login: Login) async throws(PortError) -> [String] {
        let words: [String] = [
            "psql", "-XqAtw", "-F", "\t", "-c", "SELECT '=', \(values)", "--dbname=\(login.connection)",
        ]
        return try await BackupTool(login.place.command(words), named: "psql", within: .seconds(60)).rows().first ?? []
    }

    /// As the superuser if the server is on this host, and otherwise with the connection string.
    private func login() async throws(PortError) -> Login {
        let definition: RestoreDefinition = try backups.requireDefinition()
        guard let replaced = backups.replaced, let database = definition.database else {
            throw PortError(
                .rejected,
                "backups.\(backups.name).restore: set replaces and database to the source of the dumps"
            )
        }
        let key: String = "databases.\(replaced.name)"
        if let session = try await backups.production()?.session() {
            // This proves that the socket leads to the configured server.
            try await session.run("")
            return (try session.owner.place(named: key).using(definition), session.connection(to: database))
        }
        if let patroni = replaced.definition.patroni, let login = try replaced.definition.superuserLogin() {
            let owner = OwnerPrograms(user: patroni.owner, variables: login.environment)
            return (
                try owner.place(named: key).using(definition), login.using(database: database).asAgent.withoutPassword
            )
        }
        let text: String = try replaced.place()
        do throws(PostgresFailure) {
            let (place, connection): Login = try ConnectionString(text).using(database: database).client(named: key)
            return (place.using(definition), connection)
        } catch {
            throw PortError(.rejected, "\(key): \(error.message)")
        }
    }
}

extension ConnectionString {
    /// A place that has the secrets in its environment, and the rest of the connection string.
    func client(named name: String) throws(PostgresFailure) -> (place: Place, connection: String) {
        var login: ConnectionString = asAgent
        var (launcher, environment): ([String], [String: String]) = (Command.withoutSecrets, [:])
        environment["PGPASSWORD"] = password
        if let passphrase = login.remove("sslpassword") {
            guard login.remove("service") == nil, getenv("PGSERVICE") == nil else {
                throw PostgresFailure(
                    .unusable,
                    "the connection uses a service: move sslpassword into its service file"
                )
            }
            // libpq has no variable for it, but reads it from a service file.
            environment["HOLDFAST_PG_SERVICE"] = "[holdfast]\nsslpassword=\(passphrase)"
            let script: String = #"PGSERVICE=holdfast PGSERVICEFILE=/dev/fd/3 exec "$@" 3<<<"$HOLDFAST_PG_SERVICE""#
            launcher += ["bash", "-c", script, "bash"]
        }
        var place = Place(named: name, launcher: launcher + ["env", "--chdir=/"])
        place.environment = environment
        return (place, login.withoutPassword)
    }
}

extension OwnerPrograms {
    /// Where programs run as the owner.
    func place(named name: String) throws(PortError) -> Place {
        guard let account = Account(name: user) else { throw PortError(.rejected, "there is no user \(user)") }
        var place = Place(
            named: name,
            launcher: Command.withoutSecrets + ["--chdir=/"] + account.launcher + Command.endingWithThis
        )
        place.environment = variables.merging(Command.plainLocale) { own, _ in own }
        return place
    }
}

extension Place {
    /// The same place, in which the configured programs of PostgreSQL come first.
    func using(_ definition: RestoreDefinition) -> Place {
        preparing("PATH=\(ShellText.word(definition.programsPath)):$PATH")
    }
}
