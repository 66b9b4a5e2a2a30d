import Domain
import Driver
import FoundationEssentials
import Host
import Ports

/// Puts the databases of a restored dump into a running server, whose other databases, roles and standbys stay as they are.
///
/// Each is first loaded under a temporary name. One transaction then renames all of them, so the names show whether an
/// earlier run has switched. Whichever of two databases is not in production accepts no connections.
struct DatabaseSwitch {
    /// The names of one database in production, and outside it.
    private struct Names {
        let live: String
        let restored: String
        let original: String
    }

    let copy: CopyDirectory
    let server: ReplacedServer
    /// Distinguishes the temporary names of this copy from all others.
    let token: String

    private var files: ServerFiles { server.files }
    /// It lists the databases, from before the first is loaded. The copy's `switchMark` says that all are,
    /// and lists the originals.
    private var listFile: String { "\(copy.path)/databases.json" }

    var hasBegun: Bool { get throws(PortError) { try files.exists(listFile) } }

    func run() async throws(PortError) -> [String: String] {
        let production = try await connect()
        if try !files.exists(copy.switchMark) { try await load(into: production) }
        try await copy.stop()
        if try await !isSwitched(production) { try await exchange(in: production, from: \.restored, to: \.original) }
        return try await outputs(keeping: \.original, in: production)
    }

    func undo() async throws(PortError) -> [String: String] {
        let production = try await connect()
        if try await isSwitched(production) {
            try await requireOriginals(in: production)
            try await exchange(in: production, from: \.original, to: \.restored)
        }
        return try await outputs(keeping: \.restored, in: production)
    }

    /// Without its original, an undo would leave no database in production.
    private func requireOriginals(in production: SuperuserSession) async throws(PortError) {
        let present = Set(try await production.databases())
        guard let missing = try names(in: copy.switchMark).first(where: { !present.contains($0) }) else { return }
        throw PortError(
            .rejected,
            "the database \(missing) is gone, so the switch cannot be undone: restore a backup instead"
        )
    }

    func discard() async throws(PortError) {
        let production = try await connect()
        // Without it, an undo after an interrupted discard renames nothing.
        try await copy.owner.shell(#"rm -f "$1"; sync "${1%/*}""#, copy.switchMark)
        for name in try databases().flatMap({ [$0.restored, $0.original] }) { try await drop(name, in: production) }
        try await copy.remove()
    }

    /// Also opens the databases that an interrupted exchange has closed.
    private func connect() async throws(PortError) -> SuperuserSession {
        try server.operation.requireOwnData()
        try server.requireMayBecomePrimary()
        guard try !files.exists(files.signal) else {
            throw PortError(
                .rejected,
                "a dump cannot be loaded into a fenced server or a standby: unfence or promote it first"
            )
        }
        try await server.start()
        let production = try SuperuserSession(files)
        if try files.exists(copy.switchMark) { try await allowConnections(true, in: production) }
        return production
    }

    private func write(_ names: [String], to file: String) async throws(PortError) {
        try await files.replace(
            file,
            with: String(decoding: (try? JSONEncoder().encode(names)) ?? Data(), as: UTF8.self)
        )
    }

    private func names(in file: String) throws(PortError) -> [String] {
        guard let text = TextFile.read(file),
            let names = try? JSONDecoder().decode([String].self, from: Data(text.utf8))
        else { throw PortError(.rejected, "\(file) cannot be read: restore again") }
        return names
    }

    private func databases() throws(PortError) -> [Names] {
        try names(in: listFile).enumerated().map { index, name in
            // A name has at most 63 bytes.
            let stem = String(decoding: name.utf8.filter { $0 < 0x80 }.prefix(32), as: UTF8.self)
            return Names(
                live: name,
                restored: "\(stem)_restored_\(token)\(index)",
                original: "\(stem)_before_\(token)\(index)"
            )
        }
    }

    private func isSwitched(_ production: SuperuserSession) async throws(PortError) -> Bool {
        guard try files.exists(copy.switchMark) else { return false }
        let present = Set(try await production.databases())
        return present.isDisjoint(with: try databases().map(\.restored))
    }

    private func outputs(keeping name: (Names) -> String, in production: SuperuserSession) async throws(PortError)
        -> [String: String]
    {
        let present = Set(try await production.databases())
        let kept = try databases().map(name).filter(present.contains)
        return kept.isEmpty ? [:] : ["kept": kept.joined(separator: ", ")]
    }

    // MARK: Loading

    private func load(into production: SuperuserSession) async throws(PortError) {
        try await copy.start()
        let restored = try await copy.session.restoredDatabases()
        let present = try await production.databases()
        try await write(restored, to: listFile)
        for database in try databases() { try await drop(database.restored, in: production) }
        // For the databases, and for the intermediate dump and the WAL.
        try FreeSpace(path: files.data).require(Int64(clamping: await copy.size) * 2)
        try await production.run(generatedBy: Self.missingRoles, on: copy.session)
        for database in try databases() {
            // Most dumps lack the owner, locale, privileges and settings of the database itself.
            let model = present.contains(database.live) ? production : copy.session
            try await production.run(generatedBy: Self.creation(of: database), on: model)
            try await transfer(database, to: production)
            try await production.run(generatedBy: Self.properties(of: database), on: model)
        }
        try await write(try databases().filter { present.contains($0.live) }.map(\.original), to: copy.switchMark)
    }

    private func transfer(_ database: Names, to production: SuperuserSession) async throws(PortError) {
        let (directory, jobs) = ("\(copy.path)/transfer", "--jobs=\(CopyDirectory.jobs)")
        let (copy, target) = (copy, production.connection(to: database.restored))
        let total = await Self.size(of: database.live, in: copy.session)
        async let _ = copy.reportProgress("loading \(database.live) into the server", of: total) {
            await Self.size(of: database.restored, in: production)
        }
        try await copy.owner.run(["rm", "-rf", directory])
        try await copy.owner.run([
            copy.program("pg_dump"), "--format=directory", "--compress=1", "--no-sync", jobs, "--file=\(directory)",
            "--dbname=\(copy.session.connection(to: database.live))",
        ])
        try await copy.owner.run([
            copy.program("pg_restore"), "-w", "--exit-on-error", jobs, "--dbname=\(target)", directory,
        ])
        try await copy.owner.run([copy.program("vacuumdb"), "-wq", "--analyze-only", jobs, "--dbname=\(target)"])
        try await copy.owner.run(["rm", "-rf", directory])
    }

    private static func size(of database: String, in session: SuperuserSession) async -> UInt64 {
        (try? await session.run("SELECT pg_database_size(\(database.sqlLiteral))"))?.first.flatMap { UInt64($0) } ?? 0
    }

    private func drop(_ name: String, in production: SuperuserSession) async throws(PortError) {
        try await production.run("DROP DATABASE IF EXISTS \(name.sqlIdentifier) WITH (FORCE)")
    }

    // MARK: Renaming

    private func exchange(
        in production: SuperuserSession,
        from incoming: (Names) -> String,
        to outgoing: (Names) -> String
    ) async throws(PortError) {
        try server.requireMayBecomePrimary()
        let (databases, present) = (try databases(), Set(try await production.databases()))
        let renames = databases.flatMap { [($0.live, outgoing($0)), (incoming($0), $0.live)] }.filter {
            present.contains($0.0)
        }
        let names = renames.map(\.0.sqlLiteral).joined(separator: ", ")
        let statements = renames.map { "ALTER DATABASE \($0.sqlIdentifier) RENAME TO \($1.sqlIdentifier);" }
        try await allowConnections(false, in: production)
        do throws(PortError) {
            try await production.run(
                """
                SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname IN (\(names));
                BEGIN; \(statements.joined(separator: "\n")) COMMIT;
                """
            )
        } catch {
            try await allowConnections(true, in: production)
            throw error
        }
        try await allowConnections(true, in: production)
    }

    private func allowConnections(_ isAllowed: Bool, in production: SuperuserSession) async throws(PortError) {
        let names = try databases().map(\.live.sqlLiteral).joined(separator: ", ")
        try await production.run(
            #"""
            SELECT format('ALTER DATABASE %I ALLOW_CONNECTIONS \#(isAllowed)', datname) FROM pg_database
                WHERE datname IN (\#(names)) AND datallowconn <> \#(isAllowed) \gexec
            """#
        )
    }

    // MARK: Queries that print statements

    /// Existing roles keep their passwords and memberships.
    private static let missingRoles: String = #"""
        SELECT 'BEGIN; CREATE TEMP TABLE known AS SELECT rolname FROM pg_roles;';
        SELECT format('SELECT %L WHERE %L NOT IN (TABLE known) \gexec', statement, rolname) FROM (
            SELECT 1, rolname, concat_ws(' ', format('CREATE ROLE %I PASSWORD %L CONNECTION LIMIT %s', rolname, rolpassword, rolconnlimit),
                CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END,
                CASE WHEN rolcreaterole THEN 'CREATEROLE' END, CASE WHEN rolcreatedb THEN 'CREATEDB' END,
                CASE WHEN rolcanlogin THEN 'LOGIN' END, CASE WHEN rolreplication THEN 'REPLICATION' END,
                CASE WHEN rolbypassrls THEN 'BYPASSRLS' END, 'VALID UNTIL ' || quote_literal(rolvaliduntil)) FROM pg_authid
            UNION ALL SELECT 2, rolname, format('GRANT %s TO %s %s', roleid::regrole, member::regrole,
                CASE WHEN admin_option THEN 'WITH ADMIN OPTION' END) FROM pg_auth_members JOIN pg_authid a ON a.oid IN (member, roleid)
            UNION ALL SELECT 3, rolname, format('INSERT INTO pg_db_role_setting VALUES (0, %L::regrole, %L)', setrole::regrole, setconfig)
                FROM pg_db_role_setting JOIN pg_authid a ON a.oid = setrole WHERE setdatabase = 0
        ) AS statements (step, rolname, statement) ORDER BY step;
        SELECT 'COMMIT;';
        """#

    /// Only superusers can connect to it. The column of the locale was renamed in PostgreSQL 17.
    private static func creation(of database: Names) -> String {
        """
        SELECT format('CREATE DATABASE %I TEMPLATE template0 CONNECTION LIMIT 0 OWNER %s ENCODING %s LC_COLLATE %L LC_CTYPE %L %s;',
            \(database.restored.sqlLiteral), datdba::regrole, encoding, datcollate, datctype,
            'LOCALE_PROVIDER ' || CASE datlocprovider WHEN 'i' THEN 'icu ICU_LOCALE ' WHEN 'b' THEN 'builtin BUILTIN_LOCALE ' ELSE 'libc' END
                || coalesce(quote_literal(coalesce(to_jsonb(d) ->> 'daticulocale', to_jsonb(d) ->> 'datlocale')), ''))
        FROM pg_database d WHERE datname = \(database.live.sqlLiteral)
        """
    }

    /// Settings are copied as rows, because `ALTER DATABASE … SET` quotes lists differently for each of them.
    private static func properties(of database: Names) -> String {
        let (name, model) = (database.restored.sqlLiteral, "datname = \(database.live.sqlLiteral)")
        return """
            SELECT format('ALTER DATABASE %I ALLOW_CONNECTIONS false CONNECTION LIMIT %s;', \(name), datconnlimit) FROM pg_database WHERE \(model);
            SELECT format('REVOKE ALL ON DATABASE %I FROM PUBLIC;', \(name)) FROM pg_database WHERE \(model) AND datacl IS NOT NULL;
            SELECT format('GRANT %s ON DATABASE %I TO %s %s;', privilege_type, \(name),
                CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
                FROM pg_database, aclexplode(datacl) WHERE \(model);
            SELECT format('INSERT INTO pg_db_role_setting SELECT oid, %L::regrole, %L FROM pg_database WHERE datname = %L;',
                setrole::regrole, setconfig, \(name)) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase WHERE \(model);
            """
    }
}
