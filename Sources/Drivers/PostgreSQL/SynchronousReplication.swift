import Domain

/// The synchronous replication of a primary, as the host of one of its standbys sees and sets it.
package struct SynchronousReplication {
    package static let setting: String = "synchronous_standby_names"

    /// Whether its lease has ended, which hides the setting.
    package let isFenced: Bool
    package let isOn: Bool
    /// Whether the connecting role may turn it on.
    package let mayChange: Bool
    /// The name of this host's standby; `nil` until that has caught up.
    package let standby: String?
    /// The name that the primary had as a standby.
    private let formerName: String
    private let connection: PostgresConnection

    /// The limit covers ``turnOn(for:)`` too.
    package init(at place: String, within limit: Duration) throws(PostgresFailure) {
        connection = try PostgresConnection(place, until: .now + limit)
        guard let row = try connection.simpleQuery(Self.query).first else { throw .emptyAnswer }
        (isFenced, isOn, mayChange) = (row.flag("fenced"), row.flag("is_on"), row.flag("allowed"))
        standby = row.text("standby")
        var source: ConnectionString? = try? ConnectionString(row.text("source") ?? "")
        formerName = source?.remove("application_name") ?? row.text("cluster") ?? "walreceiver"
    }

    /// Whether commits waited for this server under that value of the setting, while it was a standby.
    package func wasListed(in names: String) -> Bool {
        names.lowercased().split { "\",() ".contains($0) }.contains { $0 == "*" || $0 == formerName.lowercased() }
    }

    package func turnOn(for standby: String) throws(PostgresFailure) {
        let name: String = standby.escaping(["\\": "\\\\", "'": "''", "\"": "\"\""])
        // No transaction may contain it.
        _ = try connection.ask("ALTER SYSTEM SET \(Self.setting) = E'\"\(name)\"'")
        _ = try connection.simpleQuery("SELECT pg_reload_conf()")
    }

    private static let query: String = """
        SELECT \(SystemSettings.fencesClientsQuery) AS fenced, current_setting('\(setting)') <> '' AS is_on,
            has_parameter_privilege('\(setting)', 'ALTER SYSTEM') AND has_function_privilege('pg_reload_conf()', 'EXECUTE')
                AND pg_has_role('pg_read_all_stats', 'USAGE') AS allowed,
            (SELECT setting FROM pg_settings WHERE name = 'primary_conninfo') AS source,
            nullif(current_setting('cluster_name'), '') AS cluster,
            (SELECT application_name FROM pg_stat_replication WHERE state = 'streaming' AND usename = session_user
                AND client_addr IS NOT DISTINCT FROM inet_client_addr() ORDER BY backend_start DESC LIMIT 1) AS standby
        """
}
