import Domain

/// A server that was restored from a backup, on a socket of its own.
package struct RestoredServer: Sendable {
    /// What was restored from its WAL.
    package struct Replay: Hashable, Sendable {
        /// The time of the last transaction from the WAL; `nil` if there was none.
        package var lastCommit: Timestamp?
        package var end: LogPosition?
    }

    private let place: String
    private let superuser: String

    /// - Parameters:
    ///   - directory: where its socket is.
    ///   - database: the database for the queries.
    ///   - superuser: the superuser's name.
    package init(in directory: String, database: String, superuser: String) {
        place =
            "host=\(ConnectionString.quoted(directory)) port=\(Self.port) dbname=\(ConnectionString.quoted(database))"
        self.superuser = superuser
    }

    /// It only names the socket.
    package static let port: Int = 5432

    /// For the superuser, who needs no password.
    package var connectionString: String { "\(place) user=\(ConnectionString.quoted(superuser))" }

    package func replay() throws(PostgresFailure) -> Replay {
        let row = try connect().ask(
            """
            SELECT extract(epoch FROM pg_last_xact_replay_timestamp()) AS last, pg_last_wal_replay_lsn() AS position
            """
        ).first
        return Replay(
            lastCommit: row?.number("last").map { Timestamp(milliseconds: Int64($0 * 1000)) },
            end: row?.position("position")
        )
    }

    /// Creates the role for the plan's queries: it reads all data, but cannot change the host as a superuser could.
    package func admitReader() throws(PostgresFailure) {
        let connection: PostgresConnection = try connect()
        _ = try connection.ask("CREATE ROLE \(Self.reader) LOGIN BYPASSRLS IN ROLE pg_read_all_data")
        _ = try connection.ask(
            """
            DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO \(Self.reader)', current_database()); END $$
            """
        )
    }

    /// Removes that role again, so that it never reaches production.
    package func dropReader() throws(PostgresFailure) {
        _ = try connect().ask("DROP OWNED BY \(Self.reader); DROP ROLE \(Self.reader)")
    }

    /// Writes out all buffers, so that the shutdown is quick.
    package func checkpoint() throws(PostgresFailure) { _ = try connect().ask("CHECKPOINT") }

    /// Whether the first value of the query's answer is not NULL, false, 0 or nothing.
    package func holds(_ query: String, within limit: Duration) throws(PostgresFailure) -> Bool {
        try ConnectionString(place).using(role: Self.reader).holds(query, within: limit)
    }

    /// The values of a query with one column, except NULL, for a connection string that needs no password.
    package static func values(of query: String, at place: String, within limit: Duration) throws(PostgresFailure)
        -> [String]
    {
        let connection = try PostgresConnection(place, until: .now + limit, isUrgent: true)
        return try connection.ask("SELECT value FROM (\(query)) q (value)").compactMap { $0.text("value") }
    }

    private func connect() throws(PostgresFailure) -> PostgresConnection {
        try PostgresConnection(connectionString, until: .now + Self.timeLimit)
    }

    private static let reader = "holdfast_reader"
    /// The disk may still be busy with the restore.
    private static let timeLimit = Duration.seconds(300)
}

extension ConnectionString {
    /// Whether the first value of the query's answer is not NULL, false, 0 or nothing.
    package func holds(_ query: String, within limit: Duration) throws(PostgresFailure) -> Bool {
        // As a subquery it can be only one query, and no more than one row is read.
        let statement = "SELECT holds FROM (\n\(query.trimmingSemicolon)\n) AS answer (holds) LIMIT 1"
        let timeout: String = "SET LOCAL statement_timeout = \(Int32(clamping: limit.wholeMilliseconds + 1000));"
        let value: String? = try PostgresConnection(text, until: .now + limit).ask(timeout + statement).first?.text(
            "holds"
        )
        guard let value, !value.isEmpty, value != "f" else { return false }
        return Double(value) != 0
    }
}

extension String {
    /// Operators often end a statement this way.
    fileprivate var trimmingSemicolon: Substring {
        self[..<(lastIndex { !$0.isWhitespace && $0 != ";" }.map(index(after:)) ?? startIndex)]
    }
}
