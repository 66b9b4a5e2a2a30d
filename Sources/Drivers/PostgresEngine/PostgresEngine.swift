import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// A PostgreSQL server, on a host or in a container.
package struct PostgresEngine: FingerprintingEngine {
    package static let name: String = "postgres"
    package static let title: String = "PostgreSQL"
    package static let serverPrograms: [String] = ["postgres", "postmaster"]

    var place: Place

    package static func linkedFiles(of server: ServerProcess) -> [String] {
        let data: Directory = server.entry.appending("cwd")
        return data.appending("pg_tblspc").targets + [data.appending("pg_wal").target].compactMap(\.self)
    }

    package static func replaces(_ entry: Directory) -> Bool {
        let name: String = entry.path.lastPathPart
        return ["base", "global", "PG_VERSION"].contains(name) || name.hasPrefix("postmaster.")
            || name.hasPrefix("pg_") && entry.isDirectory
    }

    /// The place has PostgreSQL's programs in its `PATH`.
    package init(at place: Place) { self.place = place }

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
        if let program = try await place.missing(["initdb", "pg_ctl", "pg_dumpall", "pg_dump"]).first {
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

    /// Prints what `pg_dumpall` would, which cannot adopt a snapshot. Each database is followed by its fingerprints, which
    /// `psql` skips unless it is asked for them.
    package func dump(_ save: DumpSaver) async throws(PortError) -> DumpRecord {
        let names: [String] = try await databases()
        try await DumpOutput.save(by: save, environment: place.environment) { [place] output async throws(PortError) in
            try await output.run(place.command(["pg_dumpall", "--no-password", "--globals-only"]))
            for (index, database) in names.enumerated() {
                let exists: Bool = ["template1", "postgres"].contains(database)
                if exists { try await output.print("\\connect \(database)\n") }
                let dump = DatabaseDump(
                    place: place,
                    connection: Self.connection(to: database),
                    options: exists ? [] : ["--create"]
                )
                guard let fingerprints = try await dump.print(to: output) else { continue }
                let lines: [String] = fingerprints.lines.map { "\\echo \(Self.mark) \(index) \($0)\n" }
                let name: String = "\\echo \(Self.mark) \(index) :DBNAME\n"
                try await output.print("\\if :{?\(Self.mark)}\n\(name)\(lines.joined())\\endif\n")
            }
        }
        return DumpRecord()
    }

    /// Passes `save` a program that prints one database in the custom format. That is uncompressed, so that restic stores
    /// only what has changed.
    ///
    /// - Returns: what it contains; `nil` before PostgreSQL 12.
    package func archive(_ connection: String, _ save: DumpSaver) async throws(PortError) -> Fingerprints? {
        let dump = DatabaseDump(place: place, connection: connection, options: ["--format=custom", "--compress=0"])
        return try await DumpOutput.save(by: save, environment: place.environment) { output async throws(PortError) in
            try await dump.print(to: output)
        }
    }

    /// How a database that has just been loaded differs from the fingerprints of its dump. `name` begins the subjects.
    package func compare(
        _ connection: String,
        named name: String,
        with expected: Fingerprints,
        ignoring isIgnored: (String) -> Bool
    ) async throws(PortError) -> [RecoveryFinding] {
        let found: Fingerprints? = try await ClientSession.open(to: connection, at: place) {
            session async throws(PortError) in try await ContentSurvey(in: session)?.all()
        }
        guard let found else { throw place.refusal("its PostgreSQL is older than that of the dump") }
        return expected.ignoring(prefix: "\(name).", isIgnored).findings(about: found, prefix: "\(name).")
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

    package static func load(_ dump: BackupStream, into data: String, settings: [String], in container: Place)
        async throws(PortError) -> [String: UInt64]
    {
        let loaded = try await loadAndCompare(dump, into: data, settings: settings, in: container) { _ in false }
        if let finding = loaded.findings.first { throw container.refusal(finding.text) }
        return loaded.counts
    }

    /// The settings are the superuser, and the options of `initdb`.
    package static func loadAndCompare(
        _ dump: BackupStream,
        into data: String,
        settings: [String],
        in container: Place,
        ignoring isIgnored: (String) -> Bool
    ) async throws(PortError) -> (counts: [String: UInt64], findings: [RecoveryFinding]) {
        var copy = PostgresEngine(in: container.patient)
        let superuser: String = settings.first ?? "postgres"
        copy.place = copy.place.preparing(
            "export " + ShellText.line(["PGHOST=\(container.scratch)", "PGDATA=\(data)", "PGUSER=\(superuser)"])
        )
        let creation: [String] =
            ["initdb", "--no-sync", "--auth=trust", "--username=\(superuser)"] + settings.dropFirst()
        try await copy.place.run(creation)
        let start: String =
            #"pg_ctl start -s -w -t 600 -l "$PGHOST/log" -o "-k '$PGHOST' $1" >/dev/null || { cat "$PGHOST/log" >&2; exit 1; }"#
        try await copy.place.script(start, loadOptions)
        let existing: String = try await copy.rows("SELECT format('CREATE ROLE %I;', current_user);").first?.first ?? ""
        let filter: String =
            #"while IFS= read -r line && [ "$line" != \#(ShellText.word(existing)) ]; do printf '%s\n' "$line"; done; cat"#
        let program: Command = copy.place.command(
            client + ["-v", "VERBOSITY=terse", "-v", "\(mark)=", "-o", "/dev/null"]
        )
        let recorded: [Int: [String]] = try await dump.filtered(by: [filter])
            .tool(
                into: ShellText.line(program.arguments),
                named: "loading the dump of \(container.name)",
                rejection: .rejected
            )
            .reduce(into: [:]) { recorded, line in
                let fields: [String] = line.fields(separatedBy: " ", maxSplits: 2)
                guard fields.count == 3, fields[0] == mark, let index = Int(fields[1]) else { return false }
                recorded[index, default: []].append(fields[2])
                return true
            }
        var findings: [RecoveryFinding] = []
        for (_, lines) in recorded.sorted(by: { $0.key < $1.key }) {
            guard let name = lines.first, let expected = Fingerprints(lines: Array(lines.dropFirst())) else {
                throw PortError(.damaged, "the fingerprints in the dump of \(container.name) are incomplete")
            }
            findings += try await copy.compare(connection(to: name), named: name, with: expected, ignoring: isIgnored)
        }
        try await copy.place.run(
            client,
            input: copy.inEach(try await copy.databases(), "ANALYZE;")
        )
        let counts: [String: UInt64] = try await copy.count()
        try await copy.place.script("pg_ctl stop --silent --wait --timeout=3600")
        return (counts, findings)
    }

    func rows(_ sql: String) async throws(PortError) -> [[String]] {
        let text: String = try await place.run(Self.client, input: sql)
        return text.isEmpty ? [] : text.fields(separatedBy: "\n").map { $0.fields(separatedBy: "\t") }
    }

    func databases() async throws(PortError) -> [String] {
        let query: String = """
            SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND datname <> 'template0'
            ORDER BY datname <> 'template1', datname;
            """
        return try await rows(query).map { $0.joined(separator: "\t") }
    }

    private static func connection(to database: String) -> String {
        "dbname='\(database.backslashing("'\\"))'"
    }

    /// A script of psql that runs the statements in each of these databases.
    func inEach(_ databases: [String], _ sql: String) -> String {
        databases.map { database in
            let quoted: String = database.escaping(["\\": "\\\\", "'": "\\'", "\"": "\"\""])
            return
                "\n\\connect -reuse-previous=on \"dbname='\(quoted)'\"\nSET search_path = pg_catalog; SET lock_timeout = '5s';\n\(sql)\n"
        }.joined()
    }

    /// The variable of `psql` that makes a dump print its fingerprints, and the first word of those lines.
    private static let mark: String = "holdfast_fingerprints"
    static let client: [String] = ["psql", "-XAtqw", "-F", "\t", "-v", "ON_ERROR_STOP=1"]
    private static let loadOptions: String = """
        -c listen_addresses= -c fsync=off -c autovacuum=off -c full_page_writes=off -c wal_level=minimal \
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

    /// What a dump would not bring back.
    fileprivate static let serverObstacles: String = """
        SELECT reason FROM (VALUES
            ('it is older than PostgreSQL 12', current_setting('server_version_num')::int < 120000),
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
