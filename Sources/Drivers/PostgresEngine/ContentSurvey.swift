import Domain
import DumpDriver
import Ports

/// Takes the ``Fingerprints`` of one database, in production and in a restored copy alike.
///
/// Stored backups depend on these queries: one that changes its result needs a new dialect. They read each table once, in
/// constant memory, and hold the locks of only one batch of indexes or sequences at a time.
struct ContentSurvey {
    private let session: ClientSession
    /// The server's major version.
    private let version: Int

    /// `nil` before PostgreSQL 12, which prints floating-point numbers differently, and has other catalogs.
    init?(in session: ClientSession) async throws(PortError) {
        let rows: [[String]] = try await session.rows("SELECT '=', pg_catalog.current_setting('server_version_num');")
        guard let number = rows.first?.first.flatMap({ Int($0) }), number >= 120_000 else { return nil }
        (self.session, version) = (session, number / 10_000)
    }

    /// Of a database that nobody changes.
    func all() async throws(PortError) -> Fingerprints {
        try await session.rows("\(Self.begin) SET LOCAL max_parallel_workers_per_gather = 2; \(Self.newerSettings)")
        let entries: [Fingerprints.Entry] = try await schema() + sequences() + rows()
        try await session.rows("COMMIT;")
        return Fingerprints(entries)
    }

    func schema() async throws(PortError) -> [Fingerprints.Entry] {
        try await entries(
            """
            SELECT '=', 'schema', \(Self.hex("left(name, 400)")), count(*), \(Self.sum("detail")), '\(version)'
            FROM (\(Self.definitions(version: version))) d (name, detail) GROUP BY 3;
            """
        )
    }

    // MARK: Sequences

    /// In a transaction of its own.
    func sequencesNow() async throws(PortError) -> [Fingerprints.Entry] {
        try await session.rows("\(Self.begin) SET LOCAL lock_timeout = '5min'; \(Self.newerSettings)")
        let found: [Fingerprints.Entry] = try await sequences()
        try await session.rows("COMMIT;")
        return found
    }

    /// Their positions grow, also if they count down. No dump has those of extensions.
    func sequences() async throws(PortError) -> [Fingerprints.Entry] {
        try await inBatches(
            """
            SELECT format($$SELECT '=', 'counter', %L, last_value::numeric * %s - (NOT is_called)::int, '-', %L FROM %I.%I$$,
                \(Self.hex(Self.name)), sign(seqincrement::numeric), CASE WHEN seqcycle THEN '\(Self.cyclic)' ELSE '-' END, nspname, relname)
            FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid JOIN pg_namespace n ON n.oid = relnamespace
            WHERE \(Self.isOwnSchema) AND (c.tableoid, c.oid) NOT IN (\(Self.members))
                AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
            """
        )
    }

    /// A dump has read each sequence at some time between two readings. Nothing is known of one that went back meanwhile.
    static func sequences(between before: [Fingerprints.Entry], and after: [Fingerprints.Entry]) -> [Fingerprints.Entry]
    {
        let starts: [String: Int128] = Dictionary(before.map { ($0.name, $0.amount.lowerBound) }) { $1 }
        return after.compactMap { entry in
            let end: Int128 = entry.amount.upperBound
            guard let start = starts[entry.name], start == end || start < end && entry.dialect != cyclic else {
                return nil
            }
            var bounded: Fingerprints.Entry = entry
            bounded.amount = start...end
            return bounded
        }
    }

    private static let cyclic: String = "cyclic"

    // MARK: Rows

    /// Of the tables and large objects. A dump does not have the rows of a materialized view, but computes them again.
    func rows() async throws(PortError) -> [Fingerprints.Entry] {
        let query: String = """
            SELECT format($$SELECT '=', %L, %L, count(*), coalesce(sum(hashint4extended(0, %s)), 0), %L FROM ONLY %s$$,
                kind, name, \(Self.rowHash), dialect, path)
            FROM (\(Self.storedTables)) t WHERE oid NOT IN (\(Self.tablesWithCode))
            """
        return try await inBatches(query) + copiedRows() + entries(Self.largeObjects)
    }

    /// `COPY` plans no query, so it runs none of a table's code. It leaves the checksum to this process.
    private func copiedRows() async throws(PortError) -> [Fingerprints.Entry] {
        let list: String =
            "SELECT '=', oid, kind, name, dialect FROM (\(Self.storedTables)) t WHERE oid IN (\(Self.tablesWithCode));"
        var found: [Fingerprints.Entry] = []
        for row in try await session.rows(list) where row.count == 4 {
            guard let table = UInt32(row[0]) else { continue }
            let rows: RowChecksum = try await session.copy(
                """
                SELECT format('COPY %s %s TO STDOUT', oid::regclass, '(' || \(Self.copiedColumns) || ')')
                FROM pg_class t WHERE oid = \(table) \\gexec
                """
            )
            let fields: [String] = [row[1], row[2], "\(rows.count)", "\(rows.sum)", "copy/\(row[3])"]
            if let entry = Fingerprints.Entry(fields: fields) { found.append(entry) }
        }
        return found
    }

    /// By name, because a table that inherits columns may get them in another order.
    private static let copiedColumns: String = """
        (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attname) FROM pg_attribute
            WHERE attrelid = t.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '')
        """

    /// The expression that hashes a row of the table `t`, with its columns in the order of their names.
    ///
    /// Printing a row takes three times as long as hashing its values, but the hash of most types ignores differences, such
    /// as that between 1.0 and 1.00. So only the types listed here are hashed, each column with a seed of its own, and only
    /// as many as cannot exhaust the server's stack. `hashint8extended` folds the two halves of its argument.
    private static let rowHash: String = """
        (SELECT concat_ws(' # ', '0', string_agg(format('coalesce(' || hash || ', 0)', name, seed), ' # ') FILTER (WHERE hash <> ''),
                'hashtextextended(ROW(' || string_agg(name, ', ' ORDER BY seed) FILTER (WHERE hash IS NULL) || ')::text COLLATE "C", 0)')
            FROM (SELECT quote_ident(attname), row_number() OVER names, CASE WHEN row_number() OVER names > 100 THEN NULL
                    WHEN atttypid = ANY ('{int2, int4}'::regtype[]) THEN 'hashint4extended(%s::int4, %s)'
                    WHEN atttypid = 'int8'::regtype THEN 'hashint8extended(%s, %s) # hashint8extended(%1$s >> 32, -%2$s)'
                    WHEN atttypid = ANY ('{text, varchar}'::regtype[]) THEN 'hashtextextended(%s COLLATE "C", %s)'
                    WHEN atttypid = 'bpchar'::regtype THEN 'hashtextextended(textin(bpcharout(%s)) COLLATE "C", %s)'
                    WHEN atttypid = ANY ('{bool, bytea, date, timestamp, timestamptz, uuid}'::regtype[])
                        THEN 'hash_array_extended(ARRAY[%s], %s)' END
                FROM pg_attribute WHERE attrelid = t.oid AND attnum > 0 AND NOT attisdropped AND attgenerated <> 'v'
                WINDOW names AS (ORDER BY attname)) c (name, seed, hash))
        """

    /// Another version of an extension may install other rows.
    private static let storedTables: String = """
        SELECT t.oid, path, \(hex(name)) AS name, CASE WHEN e.oid IS NULL THEN 'rows' ELSE 'installed' END AS kind,
            coalesce(\(hex("extversion")), '-') AS dialect
        FROM (\(tables)) t LEFT JOIN (pg_depend JOIN pg_extension e ON (e.tableoid, e.oid) = (refclassid, refobjid))
            ON (classid, objid, deptype) = ('pg_class'::regclass, t.oid, 'e')
        WHERE relkind = 'r' AND NOT row_security_active(t.oid) AND (e.oid IS NULL OR relpersistence = 'p')
        """

    /// Planning a query may evaluate the expressions of indexes and statistics, and so run users' functions as the superuser.
    private static let tablesWithCode: String = """
        SELECT relation FROM (SELECT indexrelid, indrelid FROM pg_index UNION ALL SELECT oid, stxrelid FROM pg_statistic_ext) e (objid, relation)
            JOIN pg_depend USING (objid)
        WHERE refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass) AND refobjid >= 16384 AND (refclassid, refobjid) NOT IN (\(members))
        """

    /// A megabyte at a time, with the privileges that `pg_dump` needs too.
    private static let largeObjects: String = """
        WITH RECURSIVE pieces (oid, number, size, hash) AS (
            SELECT oid, -1::int8, 1048576, 0::int8 FROM pg_largeobject_metadata
            UNION ALL SELECT oid, number + 1, length(bytes), hashtextextended(encode(bytes, 'hex') COLLATE "C", 0)
            FROM pieces, lo_get(oid, (number + 1) * 1048576, 1048576) bytes WHERE size = 1048576)
        SELECT '=', 'rows', \(hex("'(large objects)'")), count(*) FILTER (WHERE number = 0), \(sum("concat_ws(' ', oid, number, hash)")), '-'
        FROM pieces HAVING count(*) > 0;
        """

    // MARK: Running queries

    private func entries(_ script: String) async throws(PortError) -> [Fingerprints.Entry] {
        try await session.rows(script).compactMap { Fingerprints.Entry(fields: $0) }
    }

    /// Runs the queries that a query prints. Rolling back releases their locks, for which the server has limited room.
    private func inBatches(_ queries: String) async throws(PortError) -> [Fingerprints.Entry] {
        try await entries(
            """
            SAVEPOINT batch;
            SELECT string_agg(query, ' UNION ALL '), 'ROLLBACK TO batch'
            FROM (SELECT query, row_number() OVER () / 20 AS batch FROM (\(queries)) q (query)) q GROUP BY batch \\gexec
            RELEASE batch;
            """
        )
    }
}

extension ContentSurvey {
    /// Starts a transaction without taking its snapshot. The text of a value then depends on no setting of the server.
    static let begin: String =
        "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;"
        + [
            "search_path = pg_catalog, pg_temp", "standard_conforming_strings = on", "client_min_messages = error",
            "statement_timeout = 0", "lock_timeout = 0", "idle_in_transaction_session_timeout = 0",
            "row_security = off",
            "constraint_exclusion = off", "max_parallel_workers_per_gather = 0", "quote_all_identifiers = off",
            "datestyle = 'ISO, YMD'", "intervalstyle = postgres", "timezone = 0", "extra_float_digits = 3",
            "bytea_output = hex", "lc_monetary = 'C'",
        ].map { " SET LOCAL \($0);" }.joined()

    /// Those that not every version has. The last ends a long query once `psql` is gone.
    static let newerSettings: String = """
        SELECT count(set_config(name, value, true)) FROM pg_settings JOIN (VALUES ('jit', 'off'), ('transaction_timeout', '0'),
            ('client_connection_check_interval', CASE WHEN version() ~* 'linux' THEN '1000' ELSE '0' END)) s (name, value) USING (name);
        """

    /// Those that the role can read.
    static let tables: String = """
        SELECT c.oid, format('%I.%I', nspname, relname) AS path, nspname, relname, relkind, relpersistence
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE relkind IN ('r', 'p') AND \(isOwnSchema) AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
        """

    static let isOwnSchema: String = "nspname !~ '^pg_' AND nspname <> 'information_schema'"
    static let members: String = "SELECT classid, objid FROM pg_depend WHERE deptype = 'e'"
    /// Of a relation. Two of them never have the same.
    static let name: String = #"replace(nspname, '.', '\.') || '.' || relname"#

    private static func hex(_ text: String) -> String {
        "encode(convert_to(\(text), CASE getdatabaseencoding() WHEN 'SQL_ASCII' THEN 'SQL_ASCII' ELSE 'UTF8' END), 'hex')"
    }

    /// Hash partitioning keeps this function the same in all versions. `md5` is slower, and refused in FIPS mode.
    private static func sum(_ text: String) -> String {
        #"coalesce(sum(hashtextextended(\#(text) COLLATE "C", 0)), 0)"#
    }
}
