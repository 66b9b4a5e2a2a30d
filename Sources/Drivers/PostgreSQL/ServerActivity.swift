import Domain

/// One session of a client, as `pg_stat_activity` shows it.
package struct ClientSession: Hashable, Sendable {
    /// Where a TCP connection comes from.
    package struct Endpoint: Hashable, Sendable {
        package var address: InternetAddress
        package var port: UInt16

        package init(_ address: InternetAddress, port: UInt16) { (self.address, self.port) = (address, port) }
    }

    package var role: String
    package var database: String
    /// Its `application_name`.
    package var program: String
    /// `nil` on the Unix socket.
    package var endpoint: Endpoint?
    package var isSuperuser: Bool
    /// The transaction in which it has written, if that is still open.
    package var transaction: UInt32?
    package var usesTLS: Bool = false

    /// Whether it is a superuser's with one of PostgreSQL's own programs, or a backup tool's.
    package var isAdministration: Bool { isSuperuser && Self.tools.contains { program.hasPrefix($0) } }

    private static let tools = [
        "psql", "pg_", "vacuumdb", "reindexdb", "clusterdb", "createdb", "createuser", "pgBackRest", "barman",
    ]
}

/// Who is connected to a server, and what else the agent needs to verify its fence.
package struct ServerActivity: Hashable, Sendable {
    /// Without those of agents; `nil` if the role may not see other roles' sessions.
    package var sessions: [ClientSession]?
    /// How far its WAL is on disk; `nil` on a standby.
    package var flushed: LogPosition?
    /// The databases that have a ``TableFenceScript/marker``, with its value.
    package var tableFences: [String: ApplicationID]
    /// Since when an agent keeps it read-only (``SystemSettings/blockWrites(since:)``).
    package var blockedSince: Timestamp?
}

/// Samples a server's activity, several times a second if need be.
package final class ActivityProbe: Sendable {
    private let connection: KeptConnection

    /// - Parameter place: gives the connection string.
    package init(at place: @escaping @Sendable () throws(PostgresFailure) -> String) {
        connection = KeptConnection(at: place)
    }

    package func sample(within limit: Duration) throws(PostgresFailure) -> ServerActivity {
        let rows = try ask(Self.query, within: limit)
        guard let server = rows.first else { throw .emptyAnswer }
        let fences = rows.compactMap { row in
            row.text("fenced").flatMap { database in row.text("application").map { (database, ApplicationID($0)) } }
        }
        return ServerActivity(
            sessions: server.flag("sees_others") ? rows.compactMap(ClientSession.init) : nil,
            flushed: server.position("flushed"),
            tableFences: Dictionary(fences) { first, _ in first },
            blockedSince: server.text("blocked").flatMap { Int64($0) }.map(Timestamp.init(milliseconds:))
        )
    }

    func ask(_ query: String, within limit: Duration) throws(PostgresFailure) -> [PostgresRow] {
        try connection.use(within: limit) { connection throws(PostgresFailure) in try connection.simpleQuery(query) }
    }

    /// The process ID of its own session, and the server's port; `nil` without an answer.
    package func session(within limit: Duration) -> (process: Int32, port: String)? {
        guard
            let row = try? ask("SELECT pg_backend_pid() AS pid, current_setting('port') AS port", within: limit).first,
            let process = row.text("pid").flatMap({ Int32($0) }), let port = row.text("port")
        else { return nil }
        return (process, port)
    }

    var usesSocket: Bool { (try? ConnectionString(try connection.place()))?.usesSocket == true }

    /// The connection string for one of the server's databases.
    package func place(of database: String) throws(PostgresFailure) -> String {
        try ConnectionString(try connection.place()).using(database: database).text
    }

    /// Whether a role has the right to change any table of a database, also by way of `SET ROLE`.
    package func mayWrite(_ role: String, in database: String, within limit: Duration) throws(PostgresFailure) -> Bool {
        let query = """
            SELECT EXISTS (SELECT FROM pg_roles r, pg_class c
                WHERE pg_has_role(\(role.sqlLiteral), r.oid, 'MEMBER') AND c.oid >= 16384 AND c.relkind IN ('r', 'p', 'v')
                    AND c.relpersistence <> 't' AND has_table_privilege(r.oid, c.oid, 'INSERT, UPDATE, DELETE, TRUNCATE')
                    AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e')
            ) AS writes
            """
        let connection = try PostgresConnection(try place(of: database), until: .now + limit)
        return try connection.simpleQuery("SET LOCAL standard_conforming_strings = on; \(query)").first?.flag(
            "writes"
        ) ?? true
    }

    /// The server's row comes first. A session that is still logging in has no role or database yet.
    private static let query = """
        SELECT pg_has_role('pg_read_all_stats', 'USAGE') AS sees_others, \(SystemSettings.blockQuery) AS blocked,
            CASE WHEN NOT pg_is_in_recovery() THEN pg_current_wal_flush_lsn() END AS flushed;
        SELECT d.datname AS fenced, substr(c, length('\(TableFenceScript.marker)=') + 1) AS application
        FROM pg_db_role_setting s JOIN pg_database d ON d.oid = s.setdatabase, unnest(s.setconfig) c
        WHERE s.setrole = 0 AND d.datallowconn AND starts_with(c, '\(TableFenceScript.marker)=');
        SELECT a.usename AS role, a.datname AS database,
            a.application_name AS program, host(a.client_addr) AS address, a.client_port AS port, r.rolsuper AS superuser,
            a.backend_xid AS transaction, t.ssl
        FROM pg_stat_activity a JOIN pg_roles r ON r.oid = a.usesysid LEFT JOIN pg_stat_ssl t USING (pid)
        WHERE a.backend_type = 'client backend' AND a.application_name <> 'holdfast' AND a.client_port IS NOT NULL AND a.state IS NOT NULL
        LIMIT \(maxSessions)
        """

    /// Far above any `max_connections` that works.
    private static let maxSessions = 50_000
}

extension ClientSession {
    fileprivate init?(_ row: PostgresRow) {
        guard let role = row.text("role"), let database = row.text("database") else {
            return nil
        }
        let address = row.text("address").flatMap { InternetAddress($0) }
        self.init(
            role: role,
            database: database,
            program: row.text("program") ?? "",
            endpoint: address.map { Endpoint($0, port: row.text("port").flatMap { UInt16($0) } ?? 0) },
            isSuperuser: row.flag("superuser"),
            transaction: row.text("transaction").flatMap { UInt32($0) },
            usesTLS: row.flag("ssl")
        )
    }
}
