import Domain

/// What an agent needs to know of a server to keep the fence inside it complete.
package struct ServerSurvey: Hashable, Sendable {
    package struct Database: Hashable, Sendable {
        package let name: String
        /// Another database may take the name.
        let oid: String
    }

    /// Where the agent logs in, and as whom.
    package let database: String
    package let role: String
    package let isStandby: Bool
    /// Whether ``ServerFenceScript/watchdog`` runs in ``database``.
    package let hasWatchdog: Bool
    /// Whether ``SystemSettings/fenceClients()`` is in effect.
    package let fencesClients: Bool
    /// Those that clients can use, without templates and those that a restore is loading.
    package let databases: [Database]
}

extension ActivityProbe {
    package func survey(within limit: Duration) throws(PostgresFailure) -> ServerSurvey {
        let query: String = """
            SELECT current_database() AS database, current_user AS role, \(Self.state);
            SELECT datname AS name, oid FROM pg_database
            WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2 AND datname !~ '_restored_[0-9a-z]{9,}$' ORDER BY 1
            """
        let rows: [PostgresRow] = try ask(query, within: limit)
        guard let server = rows.first else { throw .emptyAnswer }
        return ServerSurvey(
            database: server.text("database") ?? "",
            role: server.text("role") ?? "",
            isStandby: server.flag("standby"),
            hasWatchdog: server.flag("watched"),
            fencesClients: server.flag("fenced"),
            databases: rows.dropFirst().map {
                ServerSurvey.Database(name: $0.text("name") ?? "", oid: $0.text("oid") ?? "")
            }
        )
    }

    /// What shows, from another host, whether a primary follows a lease.
    package enum LeaseSign: Sendable {
        case open
        /// Its watchdog has made it read-only.
        case ended
        /// No agent with a lease has started a watchdog in it.
        case unwatched
    }

    /// `nil` for a standby.
    package func leaseSign(within limit: Duration) throws(PostgresFailure) -> LeaseSign? {
        let query: String = """
            SELECT pg_is_in_recovery() AS standby, \(SystemSettings.fencesClientsQuery) AS fenced, EXISTS (SELECT FROM pg_locks
                WHERE locktype = 'advisory' AND (classid, objid) = (\(ServerFenceScript.watchdogLock)) AND mode = 'ExclusiveLock') AS watched
            """
        guard let row = try ask(query, within: limit).first, !row.flag("standby") else { return nil }
        return row.flag("fenced") ? .ended : row.flag("watched") ? .open : .unwatched
    }

    /// After the permission has ended: whether the last permitted commits have too, and the watchdog has acted.
    package func hasStoppedWriting(within limit: Duration) -> Bool {
        let query: String = """
            SELECT \(Self.state), EXISTS (SELECT FROM pg_locks
                WHERE locktype = 'advisory' AND (classid, objid, objsubid) = (\(TableFenceScript.lock), 2) AND pid IS NOT NULL) AS commits
            """
        do throws(PostgresFailure) {
            guard let row = try ask(query, within: limit).first else { return false }
            return row.flag("standby") || !row.flag("commits") && (row.flag("fenced") || !row.flag("watched"))
        } catch {
            // A closed port refuses the agent too.
            return error.kind == .unreachable && usesSocket
        }
    }

    private static let state: String = """
        pg_is_in_recovery() AS standby, NOT pg_try_advisory_xact_lock_shared(\(ServerFenceScript.watchdogLock)) AS watched,
        \(SystemSettings.fencesClientsQuery) AS fenced
        """
}
