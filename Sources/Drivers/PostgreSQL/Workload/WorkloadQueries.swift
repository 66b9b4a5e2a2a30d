// Each sample has a connection of its own: one that stayed open would block a smart shutdown and DROP DATABASE.
// No query locks a table of the application or calls one of its functions.

extension WorkloadSample {
    /// - Parameters:
    ///   - place: the connection string.
    ///   - previous: the last sample, whose settings are reused unless the server has been reloaded.
    ///   - limit: how long all of it may take.
    /// - Throws: why there is no sample.
    package init(of place: String, after previous: WorkloadSample?, within limit: Duration) throws(PostgresFailure) {
        let connection = try PostgresConnection(place, until: .now + limit)
        let rows: [String?: [PostgresRow]] = Dictionary(grouping: try connection.simpleQuery(Self.query)) {
            $0.text("kind")
        }
        guard let server = rows["server"]?.first else { throw .emptyAnswer }
        self.init()
        start = server.name("start")
        isStandby = server.flag("standby")
        isFenced = server.flag("blocked")
        observer = Client(server)
        configuredAt = server.number("configured") ?? 0
        reloadedAgo = server.duration("reloaded")
        connectionLimit = server.integer("most") ?? .max
        sessions = rows["session", default: []].map(Session.init)
        pools = rows["pool", default: []].map(Pool.init)
        overrides = rows["override", default: []].map(Setting.init)
        prepared = rows["prepared"]?.first.map { ($0.name("name"), $0.duration("age") ?? .zero) }
        for row in rows["role", default: []] {
            roles[row.name("name")] = row.integer("most")
            if row.flag("replicates") { replicationRoles.insert(row.name("name")) }
        }
        for row in rows["database", default: []] {
            transactionIDAge = max(transactionIDAge, row.integer("xid_age") ?? 0)
            databases[row.name("name")] = Database(
                rollbacks: row.integer("rollbacks") ?? 0,
                changedRows: row.integer("changed") ?? 0,
                connectionLimit: row.integer("most")
            )
        }
        if let previous, previous.configuredAt == configuredAt {
            settings = previous.settings
        } else {
            settings = try connection.simpleQuery(Self.settingsQuery).map(Setting.init)
        }
        // Aurora has no WAL to archive or replay.
        if !server.flag("aurora") { try readWAL(over: connection, server) }
        try readLockWaits(over: connection, at: place)
    }

    private mutating func readWAL(over connection: PostgresConnection, _ server: PostgresRow) throws(PostgresFailure) {
        if server.flag("archives") {
            let pending: String =
                server.flag("lists")
                ? "SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ '[.]ready$'" : "NULL"
            // Without a command, it is not meant to archive yet, unless it has done so before.
            let query: String = """
                SELECT archived_count, (\(pending)) AS pending,
                    CASE WHEN last_failed_time > coalesce(last_archived_time, '-infinity') THEN last_failed_wal END AS failed
                FROM pg_stat_archiver
                WHERE archived_count > 0 OR concat(current_setting('archive_command'), current_setting('archive_library', true)) <> ''
                """
            archiver = try connection.simpleQuery(query).first.map {
                Archiver(
                    archived: $0.integer("archived_count") ?? 0,
                    failedSegment: $0.text("failed"),
                    pending: $0.integer("pending")
                )
            }
        }
        guard isStandby, let row = try connection.simpleQuery(Self.replayQuery).first else { return }
        isFenced = row.text("fence") != nil
        guard !isFenced, !row.flag("has_target") else { return }
        replay = Replay(
            isPaused: row.flag("paused"),
            isStreaming: row.flag("streaming"),
            position: row.name("position"),
            backlogBytes: row.integer("backlog") ?? 0,
            wait: row.text("wait")
        )
    }

    /// Reading the lock table briefly stops all locking, so routine contention for rows is not examined.
    private mutating func readLockWaits(over connection: PostgresConnection, at place: String) throws(PostgresFailure) {
        let waiting: [Session] = sessions.filter {
            $0.waitsForLock && ($0.wait == "Lock:relation" || $0.statementAge > .milliseconds(250))
        }
        guard !waiting.isEmpty else { return }
        let ordered: [Session] =
            waiting.filter { $0.wait != "Lock:advisory" } + waiting.filter { $0.wait == "Lock:advisory" }
        let pids: String = ordered.prefix(Self.maxLockWaits).map { "\($0.pid)" }.joined(separator: ",")
        let rows: [PostgresRow] = try connection.simpleQuery(Self.lockQuery(for: pids))
        let lockedTables: [String: [PostgresRow]] = Dictionary(grouping: rows.filter { $0.text("relation") != nil }) {
            $0.name("database")
        }
        var names: [String: [PostgresRow]] = [:]
        for (database, waits) in lockedTables.sorted(by: { $0.key < $1.key }).prefix(2) {
            let oids: String = waits.map { "\($0.integer("relation") ?? 0)" }.joined(separator: ",")
            let address: String = try ConnectionString(place).using(database: database).text
            names[database] = try? PostgresConnection(address, until: min(connection.deadline, .now + .seconds(1)))
                .simpleQuery("SELECT oid, oid::regclass AS name FROM unnest('{\(oids)}'::oid[]) oid")
        }
        lockWaits = rows.map { row in
            LockWait(
                pid: row.integer("pid") ?? 0,
                blockers: row.name("blockers").split(separator: ",").compactMap { Int($0) },
                heldMode: row.text("mode"),
                relation: row.text("relation").map { oid in
                    names[row.name("database")]?.first { $0.text("oid") == oid }?.text("name") ?? "relation \(oid)"
                },
                prepared: row.text("prepared")
            )
        }
    }

    /// For each list. Open transactions and recent statements come first, so a larger server loses only idle sessions.
    private static let maxRows: Int = 500
    /// The oldest waits, which include the head of each queue.
    private static let maxLockWaits: Int = 30

    private static let query: String = """
        SET LOCAL jit = off;
        SELECT 'server' AS kind, extract(epoch FROM pg_postmaster_start_time()) AS start, pg_is_in_recovery() AS standby,
            \(AuroraStatus.isAurora) AS aurora, \(SystemSettings.blockQuery) IS NOT NULL OR \(SystemSettings.fencesClientsQuery) AS blocked,
            session_user AS role, current_database() AS database, extract(epoch FROM pg_conf_load_time()) AS configured,
            CASE WHEN pg_conf_load_time() > pg_postmaster_start_time() THEN extract(epoch FROM now() - pg_conf_load_time()) END AS reloaded,
            current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
                - coalesce(current_setting('reserved_connections', true)::int, 0) AS most,
            current_setting('archive_mode') = 'always' OR current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery() AS archives,
            has_function_privilege('pg_ls_archive_statusdir()', 'EXECUTE') AS lists;
        SELECT 'session' AS kind, pid, usename AS role, datname AS database, host(client_addr) AS address, state,
            CASE backend_type WHEN 'client backend' THEN application_name ELSE backend_type END AS application,
            backend_type = 'client backend' AND application_name <> 'holdfast' AS client, wait_event_type || ':' || wait_event AS wait,
            left(query, \(SQLStatement.maxLength)) AS query, backend_xid IS NOT NULL AS written, extract(epoch FROM state_change) AS changed,
            extract(epoch FROM query_start) AS query_start, extract(epoch FROM now() - query_start) AS query_age,
            extract(epoch FROM xact_start) AS xact_start, extract(epoch FROM now() - xact_start) AS xact_age
        FROM pg_stat_activity a WHERE datname IS NOT NULL AND state IS NOT NULL AND pid <> pg_backend_pid()
        ORDER BY a.xact_start, state_change DESC LIMIT \(maxRows);
        SELECT 'pool' AS kind, usename AS role, datname AS database, application_name AS application, host(client_addr) AS address,
            state, count(*), extract(epoch FROM now() - min(backend_start)) AS oldest, extract(epoch FROM now() - max(backend_start)) AS newest,
            extract(epoch FROM now() - max(state_change)) AS idle
        FROM pg_stat_activity WHERE backend_type = 'client backend' AND application_name <> 'holdfast' AND state IS NOT NULL
        GROUP BY 2, 3, 4, 5, 6 ORDER BY 7 DESC, 2, 3, 4 LIMIT \(maxRows);
        SELECT 'database' AS kind, datname AS name, pg_stat_get_db_xact_rollback(oid) AS rollbacks, age(datfrozenxid) AS xid_age,
            pg_stat_get_db_tuples_inserted(oid) + pg_stat_get_db_tuples_updated(oid) + pg_stat_get_db_tuples_deleted(oid) AS changed,
            CASE WHEN NOT datallowconn THEN 0 WHEN datconnlimit >= 0 THEN datconnlimit END AS most
        FROM pg_database WHERE NOT datistemplate AND datname <> 'rdsadmin' AND current_setting('track_counts')::boolean
        ORDER BY changed DESC LIMIT \(maxRows);
        SELECT 'role' AS kind, rolname AS name, rolreplication AND NOT rolsuper AS replicates,
            CASE WHEN NOT rolcanlogin OR rolvaliduntil < now() THEN 0 WHEN rolsuper THEN -1 ELSE rolconnlimit END AS most
        FROM pg_roles WHERE NOT starts_with(rolname, 'pg_') ORDER BY oid LIMIT \(maxRows);
        SELECT 'override' AS kind, split_part(c, '=', 1) AS name, substr(c, strpos(c, '=') + 1) AS value,
            concat_ws(' in ', 'role ' || pg_get_userbyid(nullif(setrole, 0)), 'database ' || datname) AS origin
        FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) c ORDER BY 4, 2 LIMIT \(maxRows);
        SELECT 'prepared' AS kind, gid AS name, extract(epoch FROM now() - prepared) AS age FROM pg_prepared_xact() ORDER BY prepared LIMIT 1
        """

    /// This session's own settings hide the source of three of the server's, but not their values.
    private static let settingsQuery: String = """
        SELECT name, reset_val || coalesce(CASE WHEN unit ~ '^[0-9]' THEN ' * ' ELSE '' END || unit, '') AS value,
            sourcefile || ':' || sourceline AS origin
        FROM pg_settings WHERE source NOT IN ('default', 'client') AND reset_val IS DISTINCT FROM boot_val ORDER BY name
        """

    private static let replayQuery: String = """
        SELECT \(SystemSettings.query), CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END AS paused,
            EXISTS (SELECT FROM pg_stat_wal_receiver WHERE coalesce(status, 'streaming') = 'streaming') AS streaming,
            pg_last_wal_replay_lsn() AS position, pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() AS backlog,
            (SELECT coalesce(wait_event, 'CPU') FROM pg_stat_activity WHERE backend_type = 'startup') AS wait,
            EXISTS (SELECT FROM unnest('{"",_lsn,_name,_time,_xid}'::text[]) t WHERE current_setting('recovery_target' || t) <> '') AS has_target
        """

    /// A session that waits for a transaction holds a tuple lock, which names the table.
    private static func lockQuery(for pids: String) -> String {
        """
        SET LOCAL jit = off;
        WITH l AS MATERIALIZED (
            SELECT *, (locktype, database, relation, page, tuple, virtualxid, transactionid, classid, objid, objsubid)::text AS tag
            FROM pg_locks WHERE NOT fastpath)
        SELECT w.pid, array_to_string(b.pids, ',') AS blockers, a.datname AS database,
            CASE WHEN w.locktype = 'relation' THEN h.mode END AS mode,
            coalesce(w.relation, (SELECT relation FROM l WHERE pid = w.pid AND locktype = 'tuple' LIMIT 1)) AS relation,
            (SELECT gid FROM pg_prepared_xact() p JOIN l ON l.transactionid = p.transaction
                WHERE l.virtualtransaction = h.virtualtransaction AND l.granted LIMIT 1) AS prepared
        FROM l w JOIN pg_stat_activity a USING (pid), pg_blocking_pids(w.pid) b (pids)
            LEFT JOIN LATERAL (SELECT mode, virtualtransaction FROM l WHERE granted AND tag = w.tag AND coalesce(pid, 0) = ANY (b.pids)
                ORDER BY pid IS NULL DESC, mode = 'AccessExclusiveLock' DESC, mode DESC LIMIT 1) h ON true
        WHERE NOT w.granted AND w.pid IN (\(pids))
        """
    }
}

extension TableCounters {
    /// Connects to one database of the server that the connection string leads to.
    package init(of database: String, at place: String, within limit: Duration) throws(PostgresFailure) {
        let address: String = try ConnectionString(place).using(database: database).text
        let rows: [PostgresRow] = try PostgresConnection(address, until: .now + limit).simpleQuery(Self.query)
        self.init(tables: [:], isFenced: rows.first?.flag("fenced") == true)
        for row in rows.dropFirst() {
            var table = Table(attempted: [:], committed: row.integer("committed") ?? 0)
            for verb in SQLStatement.Verb.allCases { table.attempted[verb] = row.integer(verb.rawValue) }
            tables[row.name("name")] = table
        }
    }

    /// The most written ones.
    private static let maxTables: Int = 2000

    /// The fence is read from its sequences, because the owner of a database can replace its functions.
    private static let query: String = """
        SET LOCAL jit = off;
        SELECT bool_or(relname = 'lease_holder' AND v <> \(TableFenceScript.nobody))
            AND bool_or(relname = 'lease_end' AND v <= date_part('epoch', now()) * 1000) AS fenced
        FROM (SELECT relname, pg_sequence_last_value(oid) AS v FROM pg_class WHERE relname IN ('lease_holder', 'lease_end')
            AND relnamespace = to_regnamespace('holdfast') AND relkind = 'S' AND has_table_privilege(oid, 'SELECT')) s;
        SELECT name, sum(i) AS insert, sum(u) AS update, sum(d) AS delete, sum(m) AS committed
        FROM (SELECT CASE WHEN relispartition THEN (SELECT relname FROM pg_class WHERE oid = pg_partition_root(c.oid)) ELSE relname END AS name,
                pg_stat_get_tuples_inserted(oid) AS i, pg_stat_get_tuples_updated(oid) AS u, pg_stat_get_tuples_deleted(oid) AS d,
                pg_stat_get_mod_since_analyze(oid) AS m
            FROM pg_class c WHERE oid >= 16384 AND relkind = 'r' AND relpersistence <> 't'
                AND relnamespace IS DISTINCT FROM to_regnamespace('holdfast')) t
        WHERE i + u + d > 0 GROUP BY name ORDER BY sum(i + u + d) DESC LIMIT \(maxTables)
        """
}

extension WorkloadSample.Client {
    fileprivate init(_ row: PostgresRow) {
        self.init(
            role: row.name("role"),
            database: row.name("database"),
            application: row.name("application"),
            address: row.text("address") ?? "local"
        )
    }
}

extension WorkloadSample.Session {
    fileprivate init(_ row: PostgresRow) {
        self.init(
            pid: row.integer("pid") ?? 0,
            client: WorkloadSample.Client(row),
            isClient: row.flag("client"),
            state: row.name("state"),
            wait: row.text("wait"),
            statement: SQLStatement(row.name("query")),
            statementStart: row.number("query_start") ?? 0,
            stateChange: row.number("changed") ?? 0,
            statementAge: max(row.duration("query_age") ?? .zero, .zero),
            transactionStart: row.number("xact_start"),
            transactionAge: row.duration("xact_age"),
            hasWritten: row.flag("written")
        )
    }
}

extension WorkloadSample.Pool {
    fileprivate init(_ row: PostgresRow) {
        self.init(
            client: WorkloadSample.Client(row),
            state: row.name("state"),
            count: row.integer("count") ?? 0,
            oldestAge: row.duration("oldest") ?? .zero,
            idleFor: row.duration("idle") ?? .zero,
            newestAge: row.duration("newest") ?? .zero
        )
    }
}

extension WorkloadSample.Setting {
    fileprivate init(_ row: PostgresRow) {
        self.init(name: row.name("name"), value: row.name("value"), origin: row.name("origin"))
    }
}

extension PostgresRow {
    fileprivate func name(_ column: String) -> String { text(column) ?? "" }
}
