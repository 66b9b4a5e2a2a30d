/// The settings of a server that decide how it treats the application, as its configuration gives them.
package struct ServerSettings: Sendable {
    /// By name, with their units. Those that the login's own role, database or connection string sets are unknown.
    package let values: [String: String]
    /// The address at which the server was reached; `nil` on the Unix socket.
    package let serverAddress: String?
    /// The address of this host, as the server sees it; `nil` on the Unix socket.
    package let clientAddress: String?
    /// The logical slots that are meant to survive a promotion (PostgreSQL 17, 47.2.3).
    package let failoverSlots: Set<String>
    /// Those of which it has a copy that would survive its own.
    package let synchronizedSlots: Set<String>

    package init(at place: String, within limit: Duration) throws(PostgresFailure) {
        let rows: [PostgresRow] = try PostgresConnection(place, until: .now + limit).simpleQuery(Self.query)
        let pairs: [(String, String)] = rows.compactMap { row in row.text("name").map { ($0, row.text("value") ?? "") }
        }
        values = Dictionary(pairs) { first, _ in first }
        (serverAddress, clientAddress) = (rows.first?.text("server"), rows.first?.text("client"))
        failoverSlots = Set(rows.compactMap { $0.text("slot") })
        synchronizedSlots = Set(rows.filter { $0.flag("synchronized") }.compactMap { $0.text("slot") })
    }

    /// The names of the settings that both know, and that differ.
    package func differences(from other: ServerSettings) -> [String] {
        values.filter { name, value in other.values[name].map { $0 != value } ?? false }.keys.sorted()
    }

    /// PostgreSQL's own categories say which settings concern clients, so those of later releases are covered too.
    /// Their names are translated, so each is found by one of its settings.
    /// The state of a transaction is no configuration, a read-only default is audited separately, and the rest of the
    /// exceptions only tune a host.
    private static let query: String = """
        SELECT host(inet_server_addr()) AS server, host(inet_client_addr()) AS client;
        SELECT slot_name AS slot, later ->> 'synced' = 'true' AND NOT temporary AND later ->> 'invalidation_reason' IS NULL AS synchronized
        FROM (SELECT *, to_jsonb(s) AS later FROM pg_replication_slots s) slots WHERE later ->> 'failover' = 'true';
        SELECT name, CASE WHEN source = 'session' THEN concat(reset_val, unit)
            WHEN name = 'TimeZone' THEN regexp_replace(setting, '^Etc/', '') ELSE current_setting(name) END AS value
        FROM pg_settings
        WHERE source IN ('default', 'configuration file', 'command line', 'environment variable', 'session')
            AND name NOT IN (SELECT split_part(unnest(setconfig), '=', 1) FROM pg_db_role_setting
                WHERE setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = session_user))
                    AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())))
            AND (category IN (SELECT category FROM pg_settings WHERE name IN ('search_path', 'DateStyle', 'local_preload_libraries',
                    'gin_fuzzy_search_limit', 'array_nulls', 'transform_null_equals', 'ignore_checksum_failure'))
                OR name IN ('fsync', 'full_page_writes', 'wal_level', 'ssl', 'exit_on_error', 'temp_file_limit',
                    'track_commit_timestamp', 'track_counts'))
            AND name !~ '^(transaction_(read_only|isolation|deferrable)$|default_transaction_read_only$|vacuum_|gin_pending|jit_|dynamic_library_path$|client_encoding$)'
        """
}
