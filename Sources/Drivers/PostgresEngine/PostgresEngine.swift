import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// A whole PostgreSQL server, dumped with `pg_dumpall`.
package struct PostgresEngine: DumpEngine {
    package static let name: String = "postgres"
    package static let title: String = "PostgreSQL"
    package static let serverPrograms: [String] = ["postgres", "postmaster"]

    private var place: Place

    package static func linkedFiles(of server: ServerProcess) -> [String] {
        let data: Directory = server.entry.appending("cwd")
        return data.appending("pg_tblspc").targets + [data.appending("pg_wal").target].compactMap(\.self)
    }

    package static func replaces(_ entry: Directory) -> Bool {
        let name: String = entry.path.lastPathPart
        return ["base", "global", "PG_VERSION"].contains(name) || name.hasPrefix("postmaster.")
            || name.hasPrefix("pg_") && entry.isDirectory
    }

    package init(in container: Place) {
        place = container.preparing(
            """
            unset PGHOST PGHOSTADDR PGSERVICE PGCLIENTENCODING
            [ -z "$POSTGRES_USER_FILE" ] || POSTGRES_USER=$(cat "$POSTGRES_USER_FILE")
            [ -z "$POSTGRES_PASSWORD_FILE" ] || POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
            export PGUSER="${POSTGRES_USER:-postgres}" PGPASSWORD="$POSTGRES_PASSWORD" PGDATABASE=postgres PGCONNECT_TIMEOUT=10
            export PGOPTIONS='-c statement_timeout=0 -c default_transaction_read_only=off -c role=none -c array_nulls=on'
            """
        )
    }

    package func probe(data: String) async throws(PortError) -> DumpProbe {
        if let program = try await place.missing(["initdb", "pg_ctl", "pg_dumpall"]).first {
            return .obstacle("the image has no \(program)")
        }
        let layout: String = """
            grep -q "^[^:]*:[^:]*:$(stat -c %u "$1"):" /etc/passwd && ! grep -q ' /etc/passwd ' /proc/mounts ||
                exec echo its user is not in the image
            [ ! -L "$1/pg_wal" ] || echo its WAL is in another directory
            """
        let defect: String = try await place.script(layout, data)
        guard defect.isEmpty else { return .obstacle(defect) }
        let queries: String = Self.serverObstacles + inEach(try await databases(), Self.databaseObstacles)
        if let obstacle = try await rows(queries).first?.first { return .obstacle(obstacle) }
        return .exact(settings: try await rows(Self.settings).first ?? [])
    }

    /// A table or column that is replaced between pg_dump's snapshot and its lock is dumped empty, without an error.
    package func dump(_ save: DumpSaver) async throws(PortError) -> DumpRecord {
        let before: [String: [String]] = try await tableFiles()
        try await save(place.command(["pg_dumpall", "--no-password", "--lock-wait-timeout=60000"]))
        guard try await tableFiles().allSatisfy({ before[$0] ?? $1 == $1 }) else {
            throw place.refusal(
                "a table was altered, rewritten or truncated during the dump, which may lack its data; take the backup again"
            )
        }
        return DumpRecord()
    }

    package func count() async throws(PortError) -> [String: UInt64] {
        let query: String = """
            SELECT format('SELECT %L, count(*) FROM (SELECT FROM ONLY %s LIMIT \(Self.maxCountedRows)) r',
                concat_ws('.', current_database(), nspname, relname), c.oid::regclass) FROM pg_class c
            JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind = 'r' AND relpersistence = 'p' AND c.oid >= 16384
            ORDER BY 1 LIMIT 5000 \\gexec
            """
        return try await rows(inEach(try await databases(), query)).reduce(into: [:]) { counts, row in
            if row.count == 2 { counts[row[0]] = UInt64(row[1]) }
        }
    }

    /// The settings are the superuser, and the options of `initdb`.
    package static func load(_ dump: BackupStream, into data: String, settings: [String], in container: Place)
        async throws(PortError) -> [String: UInt64]
    {
        var copy = PostgresEngine(in: container.patient)
        let superuser: String = settings.first ?? "postgres"
        copy.place = copy.place.preparing(
            "export PGHOST=/tmp " + ShellText.line(["PGDATA=\(data)", "PGUSER=\(superuser)"])
        )
        let creation: [String] =
            ["initdb", "--no-sync", "--auth=trust", "--username=\(superuser)"] + settings.dropFirst()
        try await copy.place.run(creation)
        let start: String =
            #"pg_ctl start -s -w -t 600 -l /tmp/log -o "$1" >/dev/null || { cat /tmp/log >&2; exit 1; }"#
        try await copy.place.script(start, loadOptions)
        let existing: String = try await copy.rows("SELECT format('CREATE ROLE %I;', current_user);").first?.first ?? ""
        let filter: String =
            #"while IFS= read -r line && [ "$line" != \#(ShellText.word(existing)) ]; do printf '%s\n' "$line"; done; cat"#
        let sink: String = ShellText.line(copy.place.command(client + ["-v", "VERBOSITY=terse"]).arguments)
        try await dump.filtered(by: [filter]).run("\(sink) >/dev/null", named: "loading the dump of \(container.name)")
        try await copy.place.run(
            client,
            input: copy.inEach(try await copy.databases(), "ANALYZE;")
        )
        let counts: [String: UInt64] = try await copy.count()
        try await copy.place.script("pg_ctl stop --silent --wait --timeout=3600")
        return counts
    }

    private func rows(_ sql: String) async throws(PortError) -> [[String]] {
        let text: String = try await place.run(Self.client, input: sql)
        return text.isEmpty ? [] : text.fields(separatedBy: "\n").map { $0.fields(separatedBy: "\t") }
    }

    private func tableFiles() async throws(PortError) -> [String: [String]] {
        var server: PostgresEngine = self
        server.place = place.patient
        return Dictionary(try await server.rows(inEach(databases(), Self.fileQuery)).map { ($0[0], $0) }) { $1 }
    }

    private func databases() async throws(PortError) -> [String] {
        try await rows("SELECT datname FROM pg_database WHERE datallowconn;").map { $0.joined(separator: "\t") }
    }

    /// A script of psql that runs the statements in each of these databases.
    private func inEach(_ databases: [String], _ sql: String) -> String {
        databases.map { database in
            let quoted: String = database.escaping(["\\": "\\\\", "'": "\\'", "\"": "\"\""])
            return
                "\n\\connect -reuse-previous=on \"dbname='\(quoted)'\"\nSET search_path = pg_catalog; SET lock_timeout = '5s';\n\(sql)\n"
        }.joined()
    }

    private static let client: [String] = ["psql", "-XAtqw", "-F", "\t", "-v", "ON_ERROR_STOP=1"]
    private static let loadOptions: String = """
        -k /tmp -c listen_addresses= -c fsync=off -c autovacuum=off -c full_page_writes=off -c wal_level=minimal \
        -c max_wal_senders=0 -c max_wal_size=128MB -c maintenance_work_mem=256MB -c max_locks_per_transaction=1024
        """
}

extension PostgresEngine {
    fileprivate static let settings: String = """
        SELECT rolname, '--encoding=' || pg_encoding_to_char(encoding), '--lc-collate=' || datcollate,
            '--lc-ctype=' || datctype, CASE WHEN current_setting('data_checksums') = 'on' THEN '--data-checksums'
                WHEN current_setting('server_version_num')::int >= 180000 THEN '--no-data-checksums' ELSE '--no-sync' END
        FROM pg_authid a, pg_database WHERE a.oid = 10 AND datname = 'postgres';
        """

    fileprivate static let fileQuery: String = """
        SELECT encode(textsend(current_database() || '.' || oid::regclass), 'hex'), relfilenode,
            md5(ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = pg_class.oid ORDER BY attnum)::text)
        FROM pg_class WHERE relkind = 'r' AND relpersistence <> 't' AND oid >= 16384;
        """

    /// What a dump would not bring back.
    fileprivate static let serverObstacles: String = """
        SELECT reason FROM (VALUES
            ('it uses replication', pg_is_in_recovery() OR EXISTS (TABLE pg_replication_slots)
                OR EXISTS (TABLE pg_subscription) OR EXISTS (TABLE pg_stat_replication)),
            ('it allows prepared transactions', current_setting('max_prepared_transactions') <> '0'),
            ('it archives WAL', current_setting('archive_mode') <> 'off'),
            ('it has tablespaces', (SELECT count(*) > 2 FROM pg_tablespace)),
            ('it has a database that allows no connections', (SELECT count(*) > 1 FROM pg_database WHERE NOT datallowconn)),
            ('it has settings for all roles or a system database', EXISTS (SELECT FROM pg_db_role_setting LEFT JOIN pg_database d
                ON d.oid = setdatabase WHERE setrole = 0 AND setdatabase = 0 OR datname IN ('postgres', 'template1'))),
            ('its locale provider is not libc', EXISTS (SELECT FROM pg_database d WHERE to_jsonb(d) ->> 'datlocprovider' <> 'c')),
            ('it preloads an extension', current_setting('shared_preload_libraries') !~ '^([ ,"]|pg_stat_statements|auto_explain)*$')
        ) o (reason, holds) WHERE holds;
        """

    fileprivate static let databaseObstacles: String = """
        SELECT 'the extension ' || extname || ' has tables of its own' FROM pg_extension e
        JOIN pg_depend ON refobjid = e.oid AND deptype = 'e' JOIN pg_class c ON (c.tableoid, c.oid) = (classid, objid)
        WHERE relkind = 'r' LIMIT 1;
        SELECT 'client_encoding would convert the text in a dump' WHERE pg_client_encoding() <> getdatabaseencoding();
        SELECT 'a dump of its money columns would depend on lc_monetary' FROM pg_attribute
        JOIN pg_type t ON t.oid = atttypid WHERE 'money'::regtype IN (t.oid, typelem, typbasetype) LIMIT 1;
        -- A dump is loaded with an empty search_path, and in its own order of tables.
        SELECT 'loading a dump would call the function ' || proname FROM pg_proc p
        JOIN pg_language l ON l.oid = prolang JOIN pg_depend ON (refclassid, refobjid) = (p.tableoid, p.oid)
        WHERE p.oid >= 16384 AND lanname NOT IN ('c', 'internal')
            AND classid IN ('pg_class'::regclass, 'pg_constraint'::regclass, 'pg_attrdef'::regclass) LIMIT 1;
        SELECT 'loading a dump would recompute its materialized views' FROM pg_matviews LIMIT 1;
        """
}
