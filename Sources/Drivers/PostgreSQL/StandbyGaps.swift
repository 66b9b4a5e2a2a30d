/// A search of a server's databases for what replication does not bring to a standby.
package struct StandbyGaps: Sendable {
    /// As `DATABASE.SCHEMA.TABLE`.
    package private(set) var unloggedTables: [String] = []
    /// The extensions that need a library, and are not installed on its host.
    package private(set) var missingExtensions: [(name: String, database: String)] = []
    /// The files that functions need, as their definitions name them.
    package private(set) var libraries: [(path: String, database: String)] = []
    /// Why a text search dictionary cannot be loaded on its host.
    package private(set) var brokenDictionaries: [(reason: String, database: String)] = []
    /// The indexes that were built with another version of a collation than its host has.
    package private(set) var changedCollations: [(database: String, indexes: [String])] = []
    /// The databases that could not be searched.
    package private(set) var skipped: [(database: String, reason: String)] = []

    package init(at place: String, within limit: Duration) throws(PostgresFailure) {
        let deadline: ContinuousClock.Instant = .now + limit
        let server = try ConnectionString(place)
        for row in try PostgresConnection(place, until: deadline).simpleQuery(Self.databases) {
            guard let database = row.text("datname") else { continue }
            guard row.text("may_connect") == "true" else {
                skipped.append((database, "the agent's role needs GRANT CONNECT on it"))
                continue
            }
            guard ContinuousClock.now < deadline else {
                skipped.append((database, "the search timed out"))
                continue
            }
            do throws(PostgresFailure) {
                let connection = try PostgresConnection(server.using(database: database).text, until: deadline)
                let found: [PostgresRow] = try connection.simpleQuery(Self.contents(row.flag("has_versions")))
                unloggedTables += found.compactMap { $0.text("unlogged") }.map { "\(database).\($0)" }
                missingExtensions += found.compactMap { $0.text("missing") }.map { ($0, database) }
                let indexes: [String] = found.compactMap { $0.text("index") }
                if !indexes.isEmpty { changedCollations.append((database, indexes)) }
                libraries += found.compactMap { $0.text("library") }.map { ($0, database) }
                do throws(PostgresFailure) { _ = try connection.simpleQuery(Self.dictionaries) } catch {
                    if error.kind == .refused(state: Self.fileError) {
                        brokenDictionaries.append((error.message, database))
                    }
                }
            } catch {
                skipped.append((database, error.message))
            }
        }
    }

    /// The databases whose text indexes were built with other locales than this host's. It needs PostgreSQL 15.
    package static let databasesOfOtherCollation: String = """
        SELECT datname FROM pg_database WHERE NOT datistemplate AND (datname <> 'postgres' OR datname = current_database())
            AND datcollversion <> coalesce(pg_database_collation_actual_version(oid), '')
        """

    private static let databases: String = """
        SELECT datname, has_database_privilege(oid, 'CONNECT')::text AS may_connect,
            current_setting('server_version_num')::int >= 150000 AS has_versions
        FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY 1
        """

    /// The fence has unlogged tables of its own. Only PostgreSQL 15 and later record the version of the default collation.
    private static func contents(_ hasVersions: Bool) -> String {
        let defaultChanged: String = hasVersions ? "current_database() IN (\(databasesOfOtherCollation))" : "false"
        return """
            SELECT nspname || '.' || relname AS unlogged FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relpersistence = 'u' AND relkind = 'r' AND nspname <> 'holdfast' ORDER BY 1 LIMIT \(maxRows);
            SELECT extname AS missing FROM pg_extension e WHERE extname NOT IN (SELECT name FROM pg_available_extensions) AND EXISTS (
                SELECT FROM pg_depend JOIN pg_proc p ON classid = 'pg_proc'::regclass AND objid = p.oid
                WHERE refclassid = 'pg_extension'::regclass AND refobjid = e.oid AND probin IS NOT NULL) ORDER BY 1 LIMIT \(maxRows);
            SELECT DISTINCT probin AS library FROM pg_proc WHERE oid >= 16384 AND probin IS NOT NULL LIMIT \(maxRows);
            WITH used AS MATERIALIZED (SELECT DISTINCT unnest(indcollation::oid[]) AS id FROM pg_index WHERE indexrelid >= 16384),
                changed AS MATERIALIZED (SELECT id FROM used WHERE (SELECT CASE WHEN collprovider = 'd' THEN \(defaultChanged)
                    ELSE collversion <> pg_collation_actual_version(oid) END FROM pg_collation WHERE oid = id))
            SELECT indexrelid::regclass::text AS index FROM pg_index
            WHERE indexrelid >= 16384 AND indcollation::oid[] && ARRAY(TABLE changed) ORDER BY 1 LIMIT \(maxRows)
            """
    }

    /// Using a dictionary loads its files. A thesaurus cannot be used this way.
    private static let dictionaries: String = """
        SELECT count(ts_lexize(d.oid, 'a')) FROM pg_ts_dict d JOIN pg_ts_template t ON t.oid = dicttemplate
        WHERE d.oid >= 16384 AND tmplname <> 'thesaurus'
        """
    private static let fileError: String = "F0000"
    /// More than any report names.
    private static let maxRows: Int = 1000
}
