import Domain
import Driver
import Host
import Ports

/// Copies the databases of a restored dump into a server, under temporary names. A switch loads them into production, and
/// a drill into the copy's own server.
struct DatabaseLoad: Sendable {
    /// The names of one database in production, and outside it.
    struct Names: Sendable {
        let live: String
        let restored: String
        let original: String

        /// A regular expression for the names outside production.
        static let pattern: String = "_(restored|before)_[0-9a-z]{9,}$"

        static func all(of databases: [String], token: String) -> [Names] {
            databases.enumerated().map { index, name in
                // A name has at most 63 bytes.
                let stem = String(decoding: name.utf8.filter { $0 < 0x80 }.prefix(32), as: UTF8.self)
                return Names(
                    live: name,
                    restored: "\(stem)_restored_\(token)\(index)",
                    original: "\(stem)_before_\(token)\(index)"
                )
            }
        }
    }

    let copy: CopyDirectory
    /// It is only read; `nil` in a drill while production is stopped.
    let production: SuperuserSession?
    let target: SuperuserSession
    /// Whether it leaves out the application's rows, and only tests the privileges in a hosted server.
    var isTrial: Bool = false

    /// For the databases, and for the intermediate dump and the WAL.
    static func space(for copy: CopyDirectory) async -> Int64 { Int64(clamping: await copy.size) * 2 }

    func run(_ databases: [Names]) async throws(PortError) {
        let present: [String] = try await production?.databases() ?? []
        try await createRoles()
        for database in databases {
            let replaced: SuperuserSession? = present.contains(database.live) ? production : nil
            try await create(database, replacing: replaced) { () async throws(PortError) in try await transfer(database)
            }
            try await complete(database, replacing: replaced)
        }
    }

    /// Loads a ``StagedDatabase`` from its archive. Nothing else in the server changes.
    func stage(_ archive: String, bytes: Int64, as database: Names) async throws(PortError) {
        try await create(database, replacing: replaced(by: database)) { () async throws(PortError) in
            async let _ = copy.reportProgress("loading \(database.live) into the server", of: UInt64(clamping: bytes)) {
                await Self.size(of: database.restored, in: target)
            }
            try await restore(archive, as: database, options: ["--no-tablespaces"])
        }
    }

    /// Makes a ``StagedDatabase`` what ``run(_:)`` would have left. It can be repeated.
    func adopt(_ database: Names) async throws(PortError) {
        let change: String = "ALTER DATABASE \(database.restored.sqlIdentifier)"
        try await target.run(
            "\(change) ALLOW_CONNECTIONS true CONNECTION LIMIT 0; \(change) RESET default_transaction_read_only"
        )
        try await createRoles()
        try await complete(database, replacing: replaced(by: database))
    }

    private func replaced(by database: Names) async throws(PortError) -> SuperuserSession? {
        try await production?.databases().contains(database.live) == true ? production : nil
    }

    /// The roles of a hosted server are its operator's to create.
    private func createRoles() async throws(PortError) {
        guard !target.isHosted else { return }
        if let production {
            try await warnOfNewRoles(in: production)
            if copy.isTest { try await target.run(generatedBy: Self.roleNames, on: production) }
        }
        try await target.run(generatedBy: RoleScript.missingRoles, on: copy.session)
    }

    private func create(
        _ database: Names,
        replacing production: SuperuserSession?,
        fill: () async throws(PortError) -> Void
    )
        async throws(PortError)
    {
        // Most dumps lack the owner, locale, privileges and settings of the database itself.
        let model: SuperuserSession = production ?? copy.session
        // It may be too damaged to answer.
        let live: SuperuserSession? = production?.using(database.live)
        let hasTables: Bool? = try? await live?.hasTables
        let tablespace: String? = await tablespace(of: target.isHosted ? nil : live)
        try await target.run(generatedBy: creation(of: database, in: tablespace, isNew: production == nil), on: model)
        try await target.run(
            generatedBy: Self.querySettings(for: database),
            on: hasTables == false ? copy.session : model
        )
        let source: SuperuserSession = copy.session.using(database.live)
        guard try await source.hasMoneyColumns else { return try await fill() }
        try await MonetaryLocale(of: source).apply(to: database.restored, by: target, during: fill)
    }

    private func complete(_ database: Names, replacing production: SuperuserSession?) async throws(PortError) {
        let live: SuperuserSession? = production?.using(database.live)
        let hasTables: Bool? = try? await live?.hasTables
        let properties: String = Self.properties(of: database, isHosted: target.isHosted)
        if let live, hasTables != nil {
            try await RestoredFence.transfer(from: live, to: target.using(database.restored))
        }
        try await target.run(generatedBy: closing(of: database) + properties, on: production ?? copy.session)
        if hasTables == false {
            // Provisioning has created it after the loss, so the dump knows better.
            try await target.run(generatedBy: Self.owner(of: database) + properties, on: copy.session)
        }
    }

    /// That of the replaced database, unless it is the default one, or its disk is lost or full.
    private func tablespace(of live: SuperuserSession?) async -> String? {
        let own: String = "pg_tablespace t JOIN pg_database ON t.oid = dattablespace WHERE datname = current_database()"
        guard let live, let path = try? await live.texts("SELECT pg_tablespace_location(t.oid) FROM \(own)").first,
            path.hasPrefix("/")
        else { return nil }
        let size: UInt64 = await Self.size(of: live.database, in: copy.session)
        do throws(PortError) {
            try FreeSpace(path: path).require(Int64(clamping: size))
            return copy.isTest ? nil : try await live.texts("SELECT spcname FROM \(own)").first
        } catch {
            copy.print("warning: a switch moves \(live.database) to the default tablespace: \(error.message)")
            return nil
        }
    }

    /// Only the proven server has a database with the temporary name, so these programs cannot change another.
    private func transfer(_ database: Names) async throws(PortError) {
        let directory: String = "\(copy.path)/transfer"
        let source: String = "--dbname=\(copy.session.connection(to: database.live))"
        let total: UInt64 = await Self.size(of: database.live, in: copy.session)
        let action: String =
            copy.isTest ? "rehearsing the switch of \(database.live)" : "loading \(database.live) into the server"
        let phase: String = isTrial ? "testing the schema of \(database.live) in \(database.restored)" : action
        async let _ = copy.reportProgress(phase, of: total) { await Self.size(of: database.restored, in: target) }
        try await copy.owner.run(["rm", "-rf", directory])
        let dump: [String] = ["--format=directory", "--compress=1", "--no-sync", jobs, "--file=\(directory)", source]
        let omitted: [String] = try await omissions(from: database.live)
        // A conversion to the database's `client_encoding` may lose characters.
        let encoding: [String] = try await copy.session.using(database.live).texts(
            "SELECT '--encoding=' || current_setting('server_encoding')"
        )
        try await call("pg_dump", omitted + encoding + dump)
        try await restore(directory, as: database)
        try await copy.owner.run(["rm", "-rf", directory])
    }

    /// For a hosted server, the archive must be a directory.
    private func restore(_ archive: String, as database: Names, options: [String] = []) async throws(PortError) {
        let destination: String = "--dbname=\(target.connection(to: database.restored))"
        let restore: [String] =
            options + [
                "-w", "--exit-on-error", DumpLoad.needsTableOrder(copy) ? "--jobs=1" : jobs, destination, archive,
            ]
        if target.isHosted {
            try await copy.owner.shell(Self.listing, copy.program("pg_restore"), archive)
            for list in ["first", "rest"] {
                try await call("pg_restore", ["--use-list=\(archive)/\(list)"] + restore)
            }
        } else {
            try await call("pg_restore", restore)
        }
        try await target.using(database.restored).run(MissingData.extensionSequenceRepair)
        if !target.isHosted {
            try await call("vacuumdb", ["-wq", "--analyze-only", jobs, destination])
        } else if !isTrial {
            // The role's statement_timeout could apply to vacuumdb.
            try await target.using(database.restored).run("ANALYZE")
        }
    }

    private var jobs: String {
        "--jobs=\(target.isHosted ? min(CopyDirectory.jobs, Self.maxHostedJobs) : CopyDirectory.jobs)"
    }

    /// Small plans allow few connections.
    private static let maxHostedJobs: Int = 4

    /// Only a superuser can give an object to a role that may not yet create it, so the grants on schemas come first. An
    /// extension may belong to the provider, and brings its own comment.
    private static let listing: String = #"""
        cd "$2"; "$1" --list . >all; first='/^[0-9; ]* (SCHEMA|EXTENSION|ACL - SCHEMA) /'
        sed -En "${first}p" all >first; sed -E "${first}d; /^[0-9; ]* COMMENT - EXTENSION /d" all >rest
        """#

    /// Options of `pg_dump`. A trial keeps the rows of extensions, whose tables the role may be unable to write.
    private func omissions(from database: String) async throws(PortError) -> [String] {
        let options: [String] = target.isHosted ? ["--no-subscriptions"] : []
        guard isTrial else { return options }
        let tables: [String] = try await copy.session.using(database).texts(
            """
            SELECT format('--exclude-table-data=%s.%I', relnamespace::regnamespace, relname) FROM pg_class
            WHERE oid >= 16384 AND (relkind = 'm' OR relkind = 'r' AND pg_relation_size(oid) > 0)
                AND (tableoid, oid) NOT IN (SELECT classid, objid FROM pg_depend WHERE deptype = 'e')
            """
        )
        return options + ["--no-blobs"] + tables
    }

    private func call(_ program: String, _ options: [String]) async throws(PortError) {
        let arguments: [String] = [copy.program(program)] + options
        if target.isHosted { return try await target.owner.run(arguments) }
        guard copy.isTest else { return try await copy.owner.run(arguments) }
        let command: Command = try copy.enclosed.command(arguments)
        _ = try await BackupTool(command, named: program, errorCodes: [1: .rejected]).output(atMost: 0)
    }

    private static func size(of database: String, in session: SuperuserSession) async -> UInt64 {
        (try? await session.run("SELECT pg_database_size(\(database.sqlLiteral))"))?.first.flatMap { UInt64($0) } ?? 0
    }

    private func warnOfNewRoles(in production: SuperuserSession) async throws(PortError) {
        let roles: String = "SELECT rolname FROM pg_roles"
        let known: [String] = try await production.texts(roles)
        let kinds: [(condition: String, rights: String)] = [
            ("NOT rolcanlogin", "without the right to log in"),
            ("rolcanlogin", "with the logins and passwords that they have in the backup"),
        ]
        for (condition, rights) in kinds {
            let restored: [String] = try await copy.session.texts("\(roles) WHERE \(condition)")
            let new: [String] = Set(restored).subtracting(known).sorted()
            guard !new.isEmpty else { continue }
            copy.print("warning: a switch creates these roles \(rights): \(new.joined(separator: ", "))")
        }
    }

    // MARK: Queries that print statements

    /// Production's properties and fence refer to its roles. Their passwords stay there.
    private static let roleNames: String = #"""
        SELECT format('SELECT %L WHERE to_regrole(%L) IS NULL \gexec', format('CREATE ROLE %I', rolname), oid::regrole) FROM pg_roles
        """#

    /// Only superusers can connect to it, or its owner in a hosted server, which lacks the copy's superuser. The column of
    /// the locale was renamed in PostgreSQL 17.
    private func creation(of database: Names, in tablespace: String?, isNew: Bool) -> String {
        let (limit, revocation): (Int, String) =
            target.isHosted ? (-1, "REVOKE ALL ON DATABASE %1$I FROM PUBLIC;") : (0, "")
        return """
            SELECT format('CREATE DATABASE %I TEMPLATE template0 CONNECTION LIMIT \(limit) OWNER %s ENCODING %s LC_COLLATE %L LC_CTYPE %L %s %s %s;\(revocation)',
                \(database.restored.sqlLiteral), CASE WHEN \(target.isHosted && isNew) AND datdba < 16384 THEN 'DEFAULT' ELSE datdba::regrole::text END,
                encoding, datcollate, datctype,
                'LOCALE_PROVIDER ' || CASE datlocprovider WHEN 'i' THEN 'icu ICU_LOCALE ' WHEN 'b' THEN 'builtin BUILTIN_LOCALE ' ELSE 'libc' END
                    || coalesce(quote_literal(coalesce(to_jsonb(d) ->> 'daticulocale', to_jsonb(d) ->> 'datlocale')), ''),
                'ICU_RULES ' || quote_literal(to_jsonb(d) ->> 'daticurules'), 'TABLESPACE ' || quote_ident(\(tablespace?.sqlLiteral ?? "NULL")))
            FROM pg_database d WHERE datname = \(database.live.sqlLiteral)
            """
    }

    private func closing(of database: Names) -> String {
        let grant: String = target.isHosted ? "GRANT CONNECT, TEMPORARY ON DATABASE %1$I TO PUBLIC;" : ""
        return
            "SELECT format('ALTER DATABASE %I ALLOW_CONNECTIONS false CONNECTION LIMIT -1;\(grant)', \(database.restored.sqlLiteral));"
    }

    /// For a database of the same name in another server.
    static func ownerAndProperties(of database: String) -> String {
        let names = Names(live: database, restored: database, original: database)
        return owner(of: names) + properties(of: names, isHosted: false)
    }

    /// A dump that names no owner leaves its database to the bootstrap superuser.
    private static func owner(of database: Names) -> String {
        """
        SELECT format('ALTER DATABASE %I OWNER TO %s;', \(database.restored.sqlLiteral), datdba::regrole)
            FROM pg_database WHERE datname = \(database.live.sqlLiteral) AND datdba >= 16384;
        """
    }

    private static func properties(of database: Names, isHosted: Bool) -> String {
        let (name, model): (String, String) = (database.restored.sqlLiteral, "datname = \(database.live.sqlLiteral)")
        // A limit of -2 marks a database whose DROP was interrupted.
        return """
            SELECT format(statement, \(name), datconnlimit, comment) FROM pg_database, shobj_description(oid, 'pg_database') comment, LATERAL (VALUES
                ('ALTER DATABASE %I CONNECTION LIMIT %s;', datconnlimit >= 0), ('ALTER DATABASE %I IS_TEMPLATE true;', datistemplate),
                ('REVOKE ALL ON DATABASE %I FROM PUBLIC;', datacl IS NOT NULL), ('COMMENT ON DATABASE %I IS %3$L;', comment IS NOT NULL)
            ) s (statement, applies) WHERE \(model) AND applies;
            SELECT format('GRANT %s ON DATABASE %I TO %s %s;', privilege_type, \(name),
                CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
                FROM pg_database, aclexplode(datacl) WHERE \(model);
            \(isHosted ? settingStatements(for: database) : settingRows(for: database))
            """
    }

    /// The load refreshes materialized views, whose results depend on these. Other settings could hinder it.
    private static func querySettings(for database: Names) -> String {
        """
        SELECT format('ALTER DATABASE %I SET %I = %L;', \(database.restored.sqlLiteral), name, substr(setting, length(name) + 2))
            FROM (SELECT setting, split_part(setting, '=', 1) AS name FROM \(settings(of: database.live)) AND setrole = 0) s
            WHERE name IN ('TimeZone', 'default_text_search_config', 'lc_time', 'lc_numeric')
        """
    }

    /// For a role that cannot write to catalogs. `SET` would quote a list of names as one name.
    private static func settingStatements(for database: Names) -> String {
        """
        SELECT format('SECURITY LABEL FOR %I ON DATABASE %I IS %L;', provider, \(database.restored.sqlLiteral), label)
            FROM pg_shseclabel JOIN pg_database d ON (d.oid, d.tableoid) = (objoid, classoid) WHERE datname = \(database.live.sqlLiteral);
        SELECT format(CASE WHEN name ~ '^(search_path|temp_tablespaces|.*_preload_libraries)$'
                THEN 'BEGIN; SELECT set_config(%3$L, %4$L, true); ALTER %1$s %2$I SET %3$I FROM CURRENT; COMMIT;' ELSE 'ALTER %s %I SET %I = %L;' END,
            CASE setrole WHEN 0 THEN 'DATABASE' ELSE format('ROLE %s IN DATABASE', setrole::regrole) END,
            \(database.restored.sqlLiteral), name, substr(setting, length(name) + 2))
            FROM (SELECT setrole, setting, split_part(setting, '=', 1) AS name FROM \(settings(of: database.live))) s;
        """
    }

    /// Rows need neither validation nor the library of a label's provider. An extension may have set some already, and
    /// catalogs have no `ON CONFLICT`.
    private static func settingRows(for database: Names) -> String {
        let (name, model): (String, String) = (database.restored.sqlLiteral, "datname = \(database.live.sqlLiteral)")
        return """
            SELECT format($$INSERT INTO pg_shseclabel SELECT oid, tableoid, %2$L, %3$L FROM pg_database WHERE datname = %1$L
                    AND oid NOT IN (SELECT objoid FROM pg_shseclabel WHERE provider = %2$L);$$, \(name), provider, label)
                FROM pg_shseclabel JOIN pg_database d ON (d.oid, d.tableoid) = (objoid, classoid) WHERE \(model);
            SELECT format($$WITH loaded AS (SELECT oid FROM pg_database WHERE datname = %1$L), changed AS (
                    UPDATE pg_db_role_setting SET setconfig = ARRAY(SELECT s FROM unnest(setconfig) s WHERE split_part(s, '=', 1) <> %4$L) || ARRAY[%3$L]
                    WHERE setdatabase = (TABLE loaded) AND setrole = %2$L::regrole RETURNING 1)
                INSERT INTO pg_db_role_setting SELECT oid, %2$L::regrole, ARRAY[%3$L] FROM loaded WHERE NOT EXISTS (TABLE changed);$$,
                \(name), setrole::regrole, setting, split_part(setting, '=', 1)) FROM \(settings(of: database.live));
            """
    }

    static func settings(of database: String) -> String {
        "pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting WHERE datname = \(database.sqlLiteral)"
    }
}
