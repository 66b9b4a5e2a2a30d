import CDriverScripts
import Domain
import Driver
import Host
import Ports

/// A dump of Holdfast's own that is loaded once: into the running server, under the temporary name of a
/// ``DatabaseSwitch``, where only superusers can connect. It is verified there, and the switch only renames it.
///
/// The copy's own cluster then has the roles and the schema, which the preflight needs, but no rows. If anything stands in
/// the way or fails, the database is dropped, and the dump is loaded into that cluster like any other.
struct StagedDatabase: Sendable {
    let copy: CopyDirectory
    let server: ReplacedServer

    /// It has the name of the database, from before that is created until it is dropped or a switch has listed it. It
    /// stands beside the copy's directory, which a failed restore removes.
    private var record: String { "\(copy.path)@staged" }

    /// `nil` if this copy has none.
    var name: String? {
        TextFile.read(record).flatMap { $0.contains(#/_restored_[0-9a-f]+$/#) ? $0 : nil }
    }

    /// Whether it is worth trying, given a copy with the schema.
    func isPossible(for database: String, hasQueries: Bool) async throws(PortError) -> Bool {
        guard let production = await server.production.workingSession else { return false }
        // A crash of the server before the switch would empty unlogged tables.
        let facts: [String] = try await copy.session.using(database).texts(
            """
            SELECT 'false' FROM pg_class WHERE relpersistence = 'u'
            UNION SELECT format('to_regrole(%L) IS NOT NULL', refobjid::regrole) FROM pg_shdepend
                WHERE dbid <> 0 AND refclassid = 'pg_authid'::regclass
            UNION SELECT format('NOT EXISTS (SELECT FROM pg_database WHERE datname = %L AND (encoding <> %s OR dattablespace <> 1663))',
                datname, encoding) FROM pg_database WHERE datname = current_database()
            UNION SELECT format($$%s < current_setting('max_locks_per_transaction')::int * current_setting('max_connections')::int / 2$$, count(*))
                FROM pg_class WHERE oid >= 16384 AND relnamespace <> 'pg_toast'::regnamespace HAVING \(hasQueries)
            """
        )
        let commits: String = """
            (current_setting('synchronous_standby_names') = '' OR EXISTS (SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')))
            """
        // The application is still running, and needs its connections.
        let connections: String = """
            (SELECT current_setting('max_connections')::int - count(*) FROM pg_stat_activity WHERE backend_type = 'client backend') > \(2 * CopyDirectory.jobs + 10)
            """
        return try await production.holds((facts + [commits, connections]).joined(separator: " AND "))
    }

    /// - Returns: a session in the loaded database.
    func load(_ archive: String, bytes: Int64, as names: DatabaseLoad.Names) async throws(PortError) -> SuperuserSession
    {
        let production: SuperuserSession = try await server.production.session()
        let space = FreeSpace(path: server.files.data)
        // For the tables, and for their indexes and the WAL.
        try space.require(bytes * 2)
        // It may be on another volume, and the server stops when that is full.
        let wal = FreeSpace(path: "\(server.files.data)/pg_wal/")
        try wal.require()
        try await copy.owner.run(["sh", "-c", String(cString: script_replace), "sh", record], input: names.restored)
        let load = DatabaseLoad(copy: copy, production: production, target: production)
        try await space.bound { () async throws(PortError) in
            try await wal.bound { () async throws(PortError) in try await load.stage(archive, bytes: bytes, as: names) }
        }
        return production.using(names.restored)
    }

    /// Runs the plan's queries with the rights that they have in any copy: they read all data, and can change nothing.
    ///
    /// Their role exists only in a transaction that is rolled back. No function that runs as its owner can leave that role.
    func verify(_ loaded: SuperuserSession, of database: String, by queries: [String]) async throws(PortError) {
        let path: [String] = try await copy.session.using(database).texts("SELECT current_setting('search_path')")
        let reader: String = "holdfast_reader_\(loaded.database.suffix(9))"
        for query in queries {
            let statement: Substring = query.prefix(
                query.count - query.reversed().prefix { $0.isWhitespace || $0 == ";" }.count
            )
            let body: String = "SELECT pg_catalog.format('%s', holds) FROM (\n\(statement)\n) AS answer (holds) LIMIT 1"
            let answer: [String] = try await loaded.run(
                """
                BEGIN READ WRITE; SET LOCAL session_replication_role = replica; SET LOCAL check_function_bodies = off;
                CREATE ROLE \(reader) BYPASSRLS IN ROLE pg_read_all_data;
                CREATE FUNCTION pg_temp.holds() RETURNS pg_catalog.text SECURITY DEFINER LANGUAGE sql AS \(body.sqlLiteral);
                ALTER FUNCTION pg_temp.holds() OWNER TO \(reader);
                SET TRANSACTION READ ONLY;
                SELECT pg_catalog.set_config('search_path', \((path.first ?? "").sqlLiteral), true) \\gset
                SELECT pg_temp.holds();
                ROLLBACK;
                """
            )
            guard let value = answer.first, value != "f", Double(value) != 0 else {
                throw PortError(.rejected, "the restored data fail a query of the plan")
            }
        }
    }

    /// Drops it, unless it has gone with the server's data.
    func drop() async throws(PortError) {
        guard let name else { return }
        if try server.production.hasData {
            let session: SuperuserSession = try await server.production.session()
            if try await session.holds("pg_is_in_recovery()") {
                copy.print("this server is a standby now; on the primary, run DROP DATABASE \(name.sqlIdentifier)")
            } else {
                try await session.drop(name)
            }
        }
        try await forget()
    }

    func forget() async throws(PortError) { try await copy.owner.shell(#"rm -f "$1"; sync "${1%/*}""#, record) }

    static func loss(of copy: CopyDirectory) -> PortError {
        let problem: String =
            "the restore has loaded the dump of \(copy.backups) into the server, which no longer has it"
        return PortError(.rejected, "\(problem): undo this switch, and restore again")
    }
}

extension ReplacedServer {
    /// Whether it is a running primary that a switch could change now.
    var mayStage: Bool { production.isPrimary && (try? requireMayBecomePrimary()) != nil }
}

extension PostgresBackups {
    /// Loads the dump as a ``StagedDatabase``, and does there what a restore otherwise does in its copy.
    ///
    /// - Returns: the warnings; `nil` if it is not staged, and nothing of it remains.
    func stage(
        _ dump: DumpLoad,
        as staged: StagedDatabase,
        token: String,
        _ request: RestoreRequest,
        _ context: StepContext
    )
        async throws(PortError) -> [String]?
    {
        guard let database = dump.dump.database, let names = DatabaseLoad.Names.all(of: [database], token: token).first
        else { return nil }
        do throws(PortError) {
            guard try await staged.isPossible(for: database, hasQueries: !request.queries.isEmpty) else { return nil }
            let loaded: SuperuserSession = try await staged.load(dump.file, bytes: dump.backup.bytes, as: names)
            let findings: [RecoveryFinding] = try await dump.differences(in: loaded)
            let warnings: [String] = try await MissingData.review(dump: loaded, of: database)
            try await RestoredFence.adapt(loaded, replacing: database, to: self, context)
            try await staged.verify(loaded, of: database, by: request.queries)
            var profile: DataProfile = try await DatabaseProfile(session: loaded).take(of: [names.restored])
            profile.items = Dictionary(profile.items.map { (database + $0.dropFirst(names.restored.count), $1) }) { $1 }
            profile.scope = ["\(database)."]
            try await staged.copy.store(profile)
            findings.forEach(context.report)
            return warnings
        } catch {
            try await StepContext.cleanUp { () async throws(PortError) in try await staged.drop() }
            guard !Task.isCancelled, context.interruption == nil else { throw error }
            context.print(
                "the dump cannot be restored directly in the server, so it is loaded into a copy: \(error.message)"
            )
            return nil
        }
    }
}
