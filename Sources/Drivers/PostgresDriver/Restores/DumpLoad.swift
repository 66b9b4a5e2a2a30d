import AgentFile
import Domain
import DumpDriver
import Host
import Ports
import PostgresEngine

/// Loads a dump into a new cluster. Any error fails the restore.
struct DumpLoad: Sendable {
    let backup: Backup
    let dump: Dump
    let file: String
    let copy: CopyDirectory
    /// Whether a materialized view whose query fails is left unpopulated instead.
    let skipsBrokenViews: Bool
    /// `nil` if it is unknown.
    let monetaryLocale: MonetaryLocale?
    /// A ``RoleScript`` that was taken with the dump.
    var roles: String?
    /// What the dump should contain, if Holdfast has taken it.
    var fingerprints: Fingerprints?
    /// Whether `ignore` matches a name.
    var isIgnored: @Sendable (String) -> Bool = { _ in false }
    /// Loads the rows into a ``StagedDatabase`` instead, once the copy has the schema. It returns `false` if it has not.
    var stage: Staging?

    typealias Staging = @Sendable (DumpLoad) async throws(PortError) -> Bool

    func run(then verify: CopyDirectory.Verification) async throws(PortError) -> CopyDirectory.Content {
        // The authentication applies once an empty host has this cluster in production.
        try await copy.owner.run([
            copy.program("initdb"), "--no-sync", "--encoding=UTF8", "--locale=C.UTF-8", "--auth-local=peer",
            "--auth-host=scram-sha-256", "--username=\(copy.definition.superuser)", copy.data,
        ])
        let installed: MonetaryLocale? =
            await monetaryLocale?.isInstalled(for: copy.owner) == true ? monetaryLocale : nil
        try await copy.configure([
            "wal_level": "minimal", "max_wal_senders": "0", "max_locks_per_transaction": "1024",
            "lc_monetary": installed?.name ?? "C",
        ])
        let settings = ["full_page_writes": "off", "synchronous_commit": "off", "maintenance_work_mem": "256MB"]
        return try await copy.temporaryServer(settings).run { () async throws(PortError) in
            var isStaged: Bool = false
            if let stage {
                try await load(omittingRows: true)
                isStaged = try await stage(self)
                // A subscription would keep the second load from replacing it.
                if !isStaged, let database = dump.database, database != "postgres" {
                    try await copy.session.drop(database)
                }
            }
            if !isStaged { try await load(omittingRows: false) }
            if let roles { try await copy.session.run(outputOf: ["cat", roles]) }
            let databases = try await copy.session.restoredDatabases()
            guard let first = databases.first else {
                throw PortError(
                    .rejected,
                    "\(backup.name) contains no database: exclude it with backups.\(copy.backups).names"
                )
            }
            if installed == nil { try await reviewMoney() }
            if !isStaged { await compareContent() }
            let database = copy.definition.database ?? (databases.count == 1 ? first : copy.definition.queried)
            try await verify(database)
            return CopyDirectory.Content(database: database)
        }
    }

    /// How a database that has just been loaded differs from the fingerprints.
    func differences(in session: SuperuserSession) async throws(PortError) -> [RecoveryFinding] {
        guard let fingerprints, let database = dump.database else { return [] }
        copy.print("comparing the copy with the fingerprints of the backup")
        let engine = PostgresEngine(at: try copy.owner.place(named: backup.name).using(copy.definition))
        let connection: String = session.connection(to: session.database)
        return try await engine.compare(connection, named: database, with: fingerprints, ignoring: isIgnored).bounded
    }

    /// Before anything changes the copy.
    private func compareContent() async {
        guard let database = dump.database else { return }
        do throws(PortError) { try await differences(in: copy.session.using(database)).forEach(copy.report) } catch {
            let evidence: String = "the copy cannot be compared with its fingerprints: \(error.message)"
            copy.report(RecoveryFinding(.notChecked, database, evidence, remedy: "correct that"))
        }
    }

    /// For a dump that was loaded without its monetary locale.
    private func reviewMoney() async throws(PortError) {
        for database in try await copy.session.openDatabases()
        where try await copy.session.using(database).hasMoneyColumns {
            guard monetaryLocale == nil else { throw PortError(.rejected, "\(backup.name): \(moneyRemedy)") }
            let evidence: String = "the money values of \(database) may be wrong"
            copy.report(RecoveryFinding(.valuesAltered, database, evidence, remedy: moneyRemedy))
        }
    }

    private var moneyRemedy: String {
        monetaryLocale.map {
            "its money values are read in the locale \($0.name); install that, and check production's lc_monetary"
        }
            ?? "the dump's lc_monetary is unknown; start the server that backups.\(copy.backups).restore.replaces names"
    }

    private func load(omittingRows: Bool) async throws(PortError) {
        // A dump applies the settings of its database before it creates the tables.
        let writable: String = " -c default_transaction_read_only=off"
        let enclosed: Command = try copy.enclosed.command([])
        var place: Place = Place(named: backup.name, launcher: enclosed.arguments).using(copy.definition)
        place.environment = enclosed.environment
        var loader = DumpLoader(
            file: file,
            form: dump.isSQL
                ? .script(reader: dump.layers.pipeline(), trailer: dump.trailer)
                : .archive(jobs: dump.format == .tar ? 1 : CopyDirectory.jobs),
            superuser: copy.definition.superuser,
            admin: copy.session.connection(to: "template1", adding: writable),
            target: copy.session.connection(to: copy.definition.queried, adding: writable),
            at: place
        ) { await ScratchPrograms.end(of: $0) }
        (loader.needsLocale, loader.skipsBrokenViews) = (copy.definition.replaces != nil, skipsBrokenViews)
        loader.omitsRows = omittingRows
        do throws(PortError) {
            let survey: DumpLoader.Survey = try await loader.survey()
            if survey.needsDatabase {
                // An SQL file without CREATE DATABASE does not say which database a switch is to replace.
                guard copy.definition.database != nil || copy.definition.replaces == nil else {
                    throw PortError(
                        .rejected,
                        "it does not name its database: set backups.\(copy.backups).restore.database"
                    )
                }
                try await loader.createDatabase(copy.definition.queried)
            }
            if survey.lacksLocale {
                copy.print("the locale of the dump is not installed: text in the copy sorts as in the C locale")
            }
            // Some of them exist, or are reserved. A cluster's dump creates its own.
            if dump.format != .cluster {
                _ = await copy.owner.end(
                    of: copy.session.client + ["-v", "ON_ERROR_STOP=0", "-f", "\(copy.path)/roles"]
                )
            }
            let total = FileTree(at: file)?.bytes ?? backup.bytes
            let phase: String = omittingRows ? "loading the schema of the dump" : "loading the dump"
            async let _ = copy.reportProgress(phase, of: UInt64(clamping: total)) { bytesRead }
            try await loader.load(after: survey)
            if dump.format != .cluster { try await copy.session.run(Self.unusedRoles) }
        } catch {
            if error.message.contains("for type money") {
                throw PortError(error.code, "\(backup.name): \(moneyRemedy): \(error.message)")
            }
            let isDamaged: Bool = error.code == .damaged || Self.blamesDump(error.message)
            let isView: Bool = isDamaged && error.message.contains("Command was: REFRESH MATERIALIZED VIEW")
            let remedy: String = isView ? " (a restore that chooses it by name skips the view that fails)" : ""
            throw PortError(isDamaged ? .damaged : error.code, "\(backup.name)\(remedy): \(error.message)")
        }
    }

    /// Whether the survey of the dump has found something that parallel jobs would load too late.
    static func needsTableOrder(_ copy: CopyDirectory) -> Bool { FileTree(at: "\(copy.path)/serial") != nil }

    /// Whether the dump contradicts itself. Missing extensions, locales, roles and resources are faults of the host.
    /// pg_restore prints no SQLSTATE, and the server runs in the C locale.
    static func blamesDump(_ message: String) -> Bool {
        guard let error = message.firstMatch(of: #/ERROR: +([^|]*)/#)?.1 else { return false }
        let signs: [String] = [
            "could not create unique index", "could not create exclusion constraint", " violates ", " is violated by ",
            "invalid input ", "invalid byte sequence", "missing data for column", "extra data after", "syntax error",
            "value too long", "division by zero", "multiple primary keys",
        ]
        return signs.contains { error.contains($0) }
            || error.contains(
                #/^(?:relation|column|function|operator|type|schema) .*(?:does not exist|already exists)/#
            )
    }

    /// How much the programs that read the dump have read (proc(5), `rchar`).
    private var bytesRead: UInt64 {
        let (reader, directory) = (
            dump.isSQL ? String(dump.layers.pipeline().prefix { $0 != " " }) : "pg_restore",
            DirectoryIdentity(copy.path)
        )
        return ProcessEntry.all().map { "/proc/\($0.pid)" }
            .filter { TextFile.value("\($0)/comm") == reader && DirectoryIdentity("\($0)/cwd") == directory }
            .compactMap { TextFile.read("\($0)/io")?.firstMatch(of: /rchar: (\d+)/).flatMap { UInt64($0.1) } }
            .reduce(0, +)
    }

    /// The survey also finds names in the bodies of functions.
    private static let unusedRoles: String = #"""
        SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid >= 16384
            AND oid NOT IN (SELECT refobjid FROM pg_shdepend UNION SELECT setrole FROM pg_db_role_setting) \gexec
        """#
}
