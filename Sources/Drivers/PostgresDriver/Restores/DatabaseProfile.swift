import Cryptography
import Domain
import Driver
import Host
import Ports
import Synchronization

/// Summarizes the databases of a running server: what a faulty `pg_dump` job may omit.
///
/// Roles and the properties of a database are left out, because a switch takes them from production.
struct DatabaseProfile: Sendable {
    let session: SuperuserSession
    /// Production's data directory; `nil` for a copy or a hosted server.
    var data: String?

    /// If so, it gives way to the application, and leaves tables uncounted that would take too long.
    private var isProduction: Bool { data != nil || session.isHosted }

    func take(of databases: [String]) async throws(PortError) -> DataProfile {
        let clock = SystemTime()
        let start: Timestamp = clock.wall
        var items: [String: DataProfile.Item] = [:]
        for database in databases where items.count < Self.maxItems {
            if isProduction, clock.wall - start > Self.maxCounting * 1.5 { break }
            let own: [String: DataProfile.Item] = try await self.items(
                of: database,
                countingUntil: start + Self.maxCounting
            )
            // A dump has all owners and grants, or none. Single ones differ whenever production has changed.
            let dumped: [String] = Set(own.values.flatMap(\.properties)).sorted()
            for (name, item) in own {
                items["\(database).\(name)"] =
                    isProduction ? item : DataProfile.Item(count: item.count, properties: dumped)
            }
        }
        guard items.count < Self.maxItems else {
            throw PortError(.rejected, "the databases have more than \(Self.maxItems) tables and other objects")
        }
        return DataProfile(at: start, counting: "rows", items)
    }

    private func items(of database: String, countingUntil deadline: Timestamp) async throws(PortError) -> [String:
        DataProfile.Item]
    {
        let items: Mutex<[String: DataProfile.Item]> = Mutex([:])
        let tables: Mutex<[String: String]> = Mutex([:])
        try await session.owner.run(session.using(database).client, input: script(countingUntil: deadline)) { line in
            let fields: [String] = line.fields(separatedBy: "|")
            guard fields.count > 1, let bytes = Hex.decode(fields[0]) else { return }
            let name = String(decoding: bytes, as: UTF8.self)
            items.withLock { items in
                if let count = UInt64(fields[1]) {
                    items[name]?.count = count
                } else {
                    items[name] = DataProfile.Item(count: nil, properties: fields.dropFirst(2).filter { !$0.isEmpty })
                    if !fields[1].isEmpty { tables.withLock { $0[fields[1]] = name } }
                }
            }
        }
        var result: [String: DataProfile.Item] = items.withLock { $0 }
        for (name, time) in await ages(of: tables.withLock { $0 }) { result[name]?.existed = time }
        return result
    }

    /// When the tables existed already, given their names by file. PostgreSQL records no such time, but the file system does.
    private func ages(of tables: [String: String]) async -> [(String, Timestamp)] {
        guard let data, (1...Self.maxDated).contains(tables.count) else { return [] }
        let command: [String] = ["env", "--chdir=\(data)", "stat", "-c", "%.3W %.3Y %s %n"] + tables.keys
        return ((try? await session.owner.lines(of: command)) ?? []).compactMap { line in
            let fields: [String] = line.fields(separatedBy: " ")
            let numbers: [Int64] = fields.prefix(3).compactMap { Int64($0.filter { $0 != "." }) }
            guard fields.count == 4, numbers.count == 3, let name = tables[fields[3]] else { return nil }
            // No dump sees it until the transaction that fills it commits: allow a minute for each MiB.
            let filling: Duration = .seconds(60 * (numbers[2] >> 20))
            return (name, Timestamp(milliseconds: numbers[0] > 0 ? numbers[0] : numbers[1]) + filling)
        }
    }

    /// Each table is counted in its own transaction, so only one is locked at a time, and a busy one is skipped.
    private func script(countingUntil deadline: Timestamp) -> String {
        let isInTime: String = isProduction ? "now() < to_timestamp(\(deadline.milliseconds / 1000))" : "true"
        // Only a superuser may silence the log. Any other role must not count just the rows that a policy shows it.
        let settings: String =
            session.isHosted
            ? "SET row_security = off;" : "SET log_min_error_statement = panic; SET log_statement = none;"
        // On a hosted server, an ordinary role may have the name of the copy's superuser.
        let roles: String =
            "SELECT oid FROM pg_roles WHERE oid >= 16384 AND NOT rolsuper AND rolname <> \(session.superuser.sqlLiteral)"
        return #"""
            SET search_path = pg_catalog, pg_temp; SET default_transaction_read_only = on; SET jit = off;
            SET default_transaction_isolation = 'read committed'; SET max_parallel_workers_per_gather = 0;
            SET constraint_exclusion = off; \#(settings)
            \#(isProduction ? "SET lock_timeout = '1s'; SET statement_timeout = '20s';" : "")
            \#(Self.objects)
            SELECT encode(convert_to(name, 'UTF8'), 'hex'), CASE WHEN counted >= 16384 THEN pg_relation_filepath(counted) END,
                CASE WHEN owner IN (\#(roles)) THEN 'its owner (pg_dump --no-owner)' END,
                CASE WHEN EXISTS (SELECT FROM aclexplode(nullif(acl, '{}')) WHERE grantee <> owner
                    AND (grantee = 0 AND is_private OR grantee IN (\#(roles))))
                    THEN 'its grants (pg_dump --no-acl)' END,
                CASE WHEN name = '(large objects)' THEN 'their data (pg_dump --blobs)' END
            FROM objects LIMIT \#(Self.maxItems);
            \set ON_ERROR_STOP off
            \#(isProduction ? "" : Self.danglingLargeObjects)
            \#(Self.objects)
            SELECT statement FROM (
                SELECT 0, $$SET lock_timeout = '2ms'; SET statement_timeout = '1s'$$ WHERE \#(isProduction)
                UNION ALL SELECT 1, format('SELECT %L, (SELECT count(*) FROM (SELECT FROM ONLY %s LIMIT \#(Self.maxRows)) r) WHERE \#(isInTime)',
                    encode(convert_to(name, 'UTF8'), 'hex'), counted::regclass)
                FROM objects WHERE counted IS NOT NULL \#(isProduction ? "AND counted NOT IN (\(Self.tablesWithCode))" : "")
            ) s (step, statement) ORDER BY step LIMIT \#(Self.maxItems) \gexec
            """#
    }

    /// A copy that refers to large objects, and has none, gets their item without its data.
    private static let danglingLargeObjects: String = #"""
        SELECT format($$SELECT encode('(large objects)', 'hex'), '' FROM ONLY %s WHERE %I <> 0 LIMIT 1$$, attrelid::regclass, attname)
        FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_type t ON t.oid = atttypid
        WHERE c.oid >= 16384 AND relkind = 'r' AND attnum > 0 AND 'oid'::regtype IN (t.oid, typbasetype)
            AND NOT EXISTS (TABLE pg_largeobject_metadata) \gexec
        """#

    /// Those of the application. The sequence of a column is part of its table, so that one pattern ignores both.
    private static let objects: String = """
        WITH members AS (SELECT classid, objid FROM pg_depend WHERE deptype = 'e'),
        schemas AS (
            SELECT * FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$|holdfast$)' AND (tableoid, oid) NOT IN (TABLE members)
        ), relations AS (
            SELECT c.*, nspname FROM pg_class c JOIN schemas n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S') AND (c.tableoid, c.oid) NOT IN (TABLE members)
                AND (relkind <> 'S' OR NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (c.tableoid, c.oid) AND deptype IN ('a', 'i')))
        ), objects (name, owner, acl, is_private, counted) AS (
            SELECT nspname || '.' || relname, relowner, relacl || ARRAY(SELECT unnest(attacl) FROM pg_attribute WHERE attrelid = r.oid AND NOT attisdropped),
                true, CASE WHEN relkind = 'r' AND relpersistence = 'p' THEN oid END FROM relations r
            UNION ALL SELECT nspname || '.(schema)', nspowner, nspacl, true, NULL FROM schemas WHERE nspname <> 'public'
            UNION ALL SELECT format('%s.%s(%s)', nspname, proname, oidvectortypes(proargtypes)), proowner, proacl, false, NULL
                FROM pg_proc p JOIN schemas n ON n.oid = pronamespace
                WHERE NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (p.tableoid, p.oid) AND deptype IN ('e', 'i'))
            UNION ALL SELECT nspname || part, NULL, NULL, NULL, NULL FROM relations r JOIN (
                SELECT indrelid, '.(indexes)' FROM pg_index WHERE indisvalid
                UNION SELECT conrelid, '.(foreign keys)' FROM pg_constraint WHERE contype = 'f'
                UNION SELECT tgrelid, '.(triggers)' FROM pg_trigger WHERE NOT tgisinternal AND tgname <> 'holdfast_lease'
                UNION SELECT polrelid, '.(policies)' FROM pg_policy
            ) parts (relation, part) ON relation = r.oid GROUP BY 1
            UNION ALL SELECT part, NULL, NULL, NULL, NULL FROM (
                SELECT '(publications)' FROM pg_publication
                UNION SELECT '(event triggers)' FROM pg_event_trigger WHERE evtname !~ '^holdfast_' AND (tableoid, oid) NOT IN (TABLE members)
                UNION SELECT '(default privileges)' FROM pg_default_acl WHERE defaclnamespace = 0
            ) parts (part)
            UNION ALL SELECT '(large objects)', NULL, NULL, NULL, 'pg_largeobject_metadata'::regclass WHERE EXISTS (TABLE pg_largeobject_metadata)
        )
        """

    /// Planning a query may evaluate the expressions of indexes and statistics, and so run users' functions as the superuser.
    static let tablesWithCode: String = """
        SELECT relation FROM (SELECT indexrelid, indrelid FROM pg_index UNION ALL SELECT oid, stxrelid FROM pg_statistic_ext) e (objid, relation)
            JOIN pg_depend USING (objid)
        WHERE refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass) AND (refclassid, refobjid) NOT IN (TABLE members)
        """

    /// So many paths fit on a command line.
    private static let maxDated: Int = 20_000
    private static let maxRows: Int = 10_000
    /// Every stored profile has all of their names.
    private static let maxItems: Int = 100_000
    private static let maxCounting: Duration = .seconds(20)
}
