/// A search of a server's databases for tables whose rows no standby receives.
package struct UnloggedTables: Sendable {
    /// One of them, as `DATABASE.SCHEMA.TABLE`. The search ends there.
    package private(set) var first: String?
    /// The databases that could not be searched.
    package private(set) var skipped: [(database: String, reason: String)] = []

    package init(at place: String, within limit: Duration) throws(PostgresFailure) {
        let deadline: ContinuousClock.Instant = .now + limit
        let server = try ConnectionString(place)
        for row in try PostgresConnection(place, until: deadline).simpleQuery(Self.databases) where first == nil {
            guard let database = row.text("datname") else { continue }
            guard row.text("may_connect") == "true" else {
                skipped.append((database, "on the primary, GRANT CONNECT on it to the agent's role"))
                continue
            }
            guard ContinuousClock.now < deadline else {
                skipped.append((database, "the search timed out; look for relpersistence = 'u' in pg_class"))
                continue
            }
            do throws(PostgresFailure) {
                let connection = try PostgresConnection(server.using(database: database).text, until: deadline)
                first = try connection.simpleQuery(Self.tables).first?.text("name").map { "\(database).\($0)" }
            } catch {
                skipped.append((database, error.message))
            }
        }
    }

    private static let databases: String = """
        SELECT datname, has_database_privilege(oid, 'CONNECT')::text AS may_connect FROM pg_database
        WHERE datallowconn AND NOT datistemplate ORDER BY 1
        """

    /// The fence has unlogged tables of its own.
    private static let tables: String = """
        SELECT oid::regclass::text AS name FROM pg_class
        WHERE relpersistence = 'u' AND relkind = 'r' AND relnamespace::regnamespace::text <> 'holdfast' ORDER BY 1 LIMIT 1
        """
}
