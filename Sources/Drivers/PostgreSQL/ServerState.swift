/// The state of a PostgreSQL server, from one probe on its own host.
package struct ServerState: Hashable, Sendable {
    /// It follows another server.
    package var isStandby: Bool
    /// It is an instance of Amazon Aurora, which has an ``AuroraStatus`` instead of a ``ReplicationState``.
    package var isAurora: Bool
    /// It accepts no writes although it is not a standby. A closed fence does not count: the server is healthy behind it.
    package var isReadOnly: Bool
    /// New sessions of the database that was asked are read-only, unless their role has another setting.
    package var isDatabaseReadOnly: Bool
    /// The server that it follows; `nil` if it receives nothing, or the role may not read statistics.
    package var source: String?
    /// Its data directory, on its own host; `nil` if the role may not read it.
    package var data: String?
    /// Why it is kept from taking writes, where it was fenced.
    package var fence: String?
    package var connections: Int?
    /// The limit of connections, without those that are reserved for superusers and others (PostgreSQL 16, 20.3.1).
    package var maxConnections: Int
    /// How long the oldest open transaction has been open; `nil` if there is none.
    package var oldestTransaction: Duration?
    /// From the first packet to a working connection.
    package var connecting: Duration
    /// How long a write took until it was safe on this server, where one was made.
    package var writing: Duration?
    /// Whether its files can grow; `nil` if that was not tried (``growsFiles(at:within:)``).
    package var hasDiskSpace: Bool?
    /// How many commits wait for a synchronous standby.
    package var waitingCommits: Int?
    /// How long the first of them has waited.
    package var longestWait: Duration?
    /// Whether the commits of a connected role need more synchronous standbys than are connected.
    package var lacksSynchronousStandby: Bool
    /// How many sessions wait for a table lock, or for a row lock in a statement that is over a second old. Waiting for an advisory
    /// lock is routine, and does not count.
    package var blockedSessions: Int

    /// Probes the server, with a test write if that is requested and possible.
    ///
    /// The write is a message in the write-ahead log that nothing reads (PostgreSQL 15, 9.27.6). It needs no table and
    /// no privileges, and shows standbys where the WAL of an idle server ends. It does not wait for synchronous
    /// standbys: no timeout of the server ends such a wait, and repeated probes would use up all connections. The
    /// waiting commits are counted instead.
    ///
    /// - Parameters:
    ///   - place: the connection string.
    ///   - writes: whether a server that should take a write gets one.
    ///   - limit: how long all of it may take.
    /// - Throws: why its state is unknown, or that it took no write.
    package init(of place: String, writes: Bool, within limit: Duration) throws(PostgresFailure) {
        let start = ContinuousClock.now
        let connection = try PostgresConnection(place, until: start + limit)
        connecting = .now - start
        guard let row = try connection.simpleQuery(Self.query).first else { throw .emptyAnswer }
        isStandby = row.flag("standby")
        isAurora = row.flag("aurora")
        let stream: PostgresRow? = isStandby && !isAurora ? try connection.simpleQuery(Self.streamQuery).first : nil
        fence = stream?.text("fence")
        let readOnlyBy = isStandby ? nil : row.text("read_only_by")
        isReadOnly = readOnlyBy.map { !Self.sourcesOfOneSession.contains($0) } ?? false
        isDatabaseReadOnly = readOnlyBy == "database"
        source = stream?.text("source")
        data = row.text("data")
        maxConnections = row.integer("most") ?? 0
        connections = row.integer("connections")
        oldestTransaction = row.duration("oldest")
        waitingCommits = row.integer("waiting")
        longestWait = row.duration("longest_wait")
        lacksSynchronousStandby =
            !isStandby && !isAurora && row.flag("synchronous")
            ? try connection.simpleQuery(Self.synchronousStandbysQuery).first?.flag("lacks") == true : false
        blockedSessions = row.integer("blocked") ?? 0
        guard writes, !isStandby, !isReadOnly else { return }
        let began = ContinuousClock.now
        let write = isAurora ? AuroraStatus.testWrite : "SELECT pg_logical_emit_message(true, 'holdfast', '')"
        _ = try connection.simpleQuery("SET LOCAL synchronous_commit = local; \(write)", writes: true)
        writing = .now - began
    }

    /// The server's data directory, on its own host; `nil` if the role may not read it (PostgreSQL 15, `pg_read_all_settings`).
    package static func dataDirectory(of place: String, within limit: Duration) throws(PostgresFailure) -> String? {
        try answer(to: dataQuery, by: place, within: limit)
    }

    /// The identifier in the server's files, by which a host knows whether they are its own.
    package static func system(of place: String, within limit: Duration) throws(PostgresFailure) -> String? {
        try answer(to: "SELECT system_identifier FROM pg_control_system()", by: place, within: limit)
    }

    /// Whether its files can grow, as a customer's write needs. A probe's message fits into a WAL segment that already exists.
    ///
    /// A sort that is larger than its memory goes into a file, which vanishes with it. It needs no table and no rights.
    ///
    /// - Throws: where that cannot be tried.
    package static func growsFiles(at place: String, within limit: Duration) throws(PostgresFailure) -> Bool {
        let connection = try PostgresConnection(place, until: .now + limit)
        do throws(PostgresFailure) {
            _ = try connection.simpleQuery(
                """
                SET LOCAL work_mem = '64kB'; SET LOCAL temp_tablespaces = '';
                SELECT count(*) FROM generate_series(1, 4000)
                """
            )
            return true
        } catch {
            guard error.kind == .refused(state: diskFull) else { throw error }
            return false
        }
    }

    private static let diskFull = "53100"

    /// The moment when the server started, which no two servers share.
    package static func start(of place: String, within limit: Duration) throws(PostgresFailure) -> String? {
        try answer(to: "SELECT extract(epoch FROM pg_postmaster_start_time())", by: place, within: limit)
    }

    /// Whether it is currently receiving WAL from another server.
    package static func isFollowing(at place: String, within limit: Duration) throws(PostgresFailure) -> Bool {
        try answer(to: "SELECT pid FROM pg_stat_wal_receiver", by: place, within: limit) != nil
    }

    /// It has every write from before that long ago. A standby's last checkpoint is one that its source has made.
    package static func checkpointAge(of place: String, within limit: Duration) throws(PostgresFailure) -> Duration? {
        let query: String = "SELECT extract(epoch FROM now() - checkpoint_time) FROM pg_control_checkpoint()"
        return try answer(to: query, by: place, within: limit).flatMap { Double($0) }.map { Duration.seconds($0) }
    }

    /// The single value that a query selects.
    package static func answer(to query: String, by place: String, within limit: Duration) throws(PostgresFailure)
        -> String?
    {
        let connection = try PostgresConnection(place, until: .now + limit)
        return try connection.simpleQuery("SELECT (\(query)) AS answer").first?.text("answer")
    }

    /// Where a setting comes from that says nothing about the sessions of others (`pg_settings.source`).
    static let sourcesOfOneSession = [
        "database", "user", "database user", "client", "override", "interactive", "session",
    ]

    private static let dataQuery = "SELECT setting FROM pg_settings WHERE name = 'data_directory'"

    /// Aurora refuses to read `pg_stat_wal_receiver`.
    private static let streamQuery: String =
        "SELECT \(SystemSettings.query), (SELECT sender_host FROM pg_stat_wal_receiver) AS source"

    /// The state is null if the role may not read it.
    private static let synchronousStandbysQuery: String = """
        SELECT count(*) < coalesce(substring(current_setting('synchronous_standby_names') FROM '^[A-Za-z ]*([0-9]+) *[(]')::int, 1)
            AND (current_setting('synchronous_commit') NOT IN ('local', 'off') OR EXISTS (
                SELECT FROM pg_db_role_setting, unnest(setconfig) c WHERE c ~* '^synchronous_commit=(on|true|yes|1|remote_.*)$'
                    AND EXISTS (SELECT FROM pg_stat_activity WHERE setrole IN (0, usesysid) AND setdatabase IN (0, datid)))) AS lacks
        FROM pg_stat_replication WHERE coalesce(sync_state, 'sync') IN ('sync', 'quorum')
        """

    /// Only members of `pg_read_all_stats` see the connections of others.
    private static let query = """
        SELECT pg_is_in_recovery() AS standby, \(AuroraStatus.isAurora) AS aurora,
            (SELECT source FROM pg_settings WHERE name = 'default_transaction_read_only' AND setting = 'on'
                AND NOT \(SystemSettings.fencesClientsQuery)) AS read_only_by,
            (\(dataQuery)) AS data,
            current_setting('synchronous_standby_names') <> '' AND NOT \(SystemSettings.fencesClientsQuery) AS synchronous,
            (SELECT sum(CASE name WHEN 'max_connections' THEN setting::int ELSE -setting::int END) FROM pg_settings
                WHERE name IN ('max_connections', 'superuser_reserved_connections', 'reserved_connections')) AS most,
            CASE WHEN pg_has_role('pg_read_all_stats', 'USAGE') THEN count(*) END AS connections,
            CASE WHEN pg_has_role('pg_read_all_stats', 'USAGE') THEN count(*) FILTER (WHERE wait_event = 'SyncRep') END AS waiting,
            extract(epoch FROM clock_timestamp() - min(query_start) FILTER (WHERE wait_event = 'SyncRep')) AS longest_wait,
            count(*) FILTER (WHERE wait_event_type = 'Lock' AND (wait_event = 'relation'
                OR wait_event IN ('transactionid', 'tuple') AND query_start < clock_timestamp() - interval '1s')) AS blocked,
            extract(epoch FROM clock_timestamp() - min(xact_start) FILTER (WHERE pid <> pg_backend_pid())) AS oldest
        FROM pg_stat_activity WHERE backend_type = 'client backend'
        """
}
