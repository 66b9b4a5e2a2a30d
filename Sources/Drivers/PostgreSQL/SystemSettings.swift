import Domain

/// The settings that `ALTER SYSTEM` writes into `postgresql.auto.conf`. They override all other files, and the
/// last line of a setting counts (PostgreSQL 15, 20.1.2).
package struct SystemSettings: Hashable, Sendable {
    private var lines: [String]

    package init(_ text: String) { lines = text.split(separator: "\n").map(String.init) }

    package var text: String { lines.map { $0 + "\n" }.joined() }

    /// Why the server accepts no writes; `nil` if it was not fenced.
    package var fence: String? { value(of: Self.mark) }

    /// `nil` if no line sets it.
    package func value(of name: String) -> String? {
        lines.last { Self.name(of: $0) == name }.map { Self.value(of: $0) }
    }

    /// Whether it was a standby when it was fenced, and so has no writes of its own.
    package var wasFencedAsStandby: Bool { lines.contains(Self.standbyMark) }

    /// Fences the server. When it then starts as a standby, it follows no server: neither an earlier source, nor an
    /// archive to which others have written since. It would lose what only it has.
    package mutating func fence(because reason: String) {
        unfence()
        lines += Self.isolation + [Self.line(Self.mark, reason)]
    }

    /// Stores that a fenced server was a standby before.
    package mutating func noteStandby() { lines.append(Self.standbyMark) }

    package mutating func unfence() {
        unblockWrites()
        unfenceClients()
        lines.removeAll { Self.isolation.contains($0) || Self.name(of: $0) == Self.mark || $0 == Self.standbyMark }
    }

    /// Makes transactions read-only from the next reload on, unless their client says otherwise. Fencing or following ends that too.
    package mutating func blockWrites(since time: Timestamp) {
        set(Self.readOnly, to: "on")
        set(Self.blockMark, to: "\(time.milliseconds)")
    }

    package mutating func unblockWrites() {
        guard lines.contains(where: { Self.name(of: $0) == Self.blockMark }) else { return }
        lines.removeAll { Self.name(of: $0) == Self.readOnly || Self.name(of: $0) == Self.blockMark }
    }

    private static let readOnly = "default_transaction_read_only"
    private static let blockMark = "holdfast.blocked_since"
    /// For a query: since when writes are blocked, in milliseconds since 1970; NULL where they are not.
    static let blockQuery = "nullif(current_setting('\(blockMark)', true), '')"

    /// Stops the writes of a primary whose lease has ended, from the next reload on. Transactions are read-only by
    /// default. The commit of one that overrides this waits for a standby that does not exist, so it is not acknowledged.
    package mutating func fenceClients() { if !fencesClients { lines += Self.clientFence } }

    /// The operator's own values of these settings apply again.
    package mutating func unfenceClients() { lines.removeAll(where: Self.clientFence.contains) }

    package var fencesClients: Bool { lines.contains(where: Self.clientFence.contains) }

    /// The odd spelling of "on" tells these lines from an operator's. PostgreSQL keeps it when it rewrites the file.
    static let clientFence: [String] = [
        line(readOnly, "yeS"), line("synchronous_commit", "yeS"), line("synchronous_standby_names", absentStandby),
    ]
    static let absentStandby: String = "holdfast_lease_ended"
    /// For a query: whether ``fenceClients()`` is in effect.
    package static let fencesClientsQuery: String = "current_setting('synchronous_standby_names') = '\(absentStandby)'"

    /// Makes the server follow another one when it is a standby.
    package mutating func follow(_ source: ConnectionString) {
        unfence()
        set(Self.source, to: source.text)
    }

    /// Takes from the server's earlier settings those that belong to its host, where these have come from another server.
    package mutating func keepHost(of earlier: SystemSettings) {
        func isOfHost(_ line: String) -> Bool { Self.ofHost.contains(String(Self.name(of: line))) }
        lines = lines.filter { !isOfHost($0) } + earlier.lines.filter(isOfHost)
    }

    private static let ofHost: Set = [
        "listen_addresses", "port", "unix_socket_directories", "cluster_name", "ssl_cert_file", "ssl_key_file",
    ]

    /// What a restore to a point in time leaves behind. A standby would stop there, or promote itself.
    package static let recoveryTargets = [
        "recovery_target", "recovery_target_lsn", "recovery_target_name", "recovery_target_time", "recovery_target_xid",
    ]

    /// Removes the source of a standby, the target of an earlier recovery, and the effects of an earlier lease's end.
    package mutating func endRecovery() {
        unfenceClients()
        let names: [String] =
            Self.recoveryTargets + [Self.source, "recovery_target_timeline", "recovery_target_action"]
        lines.removeAll { names.contains(String(Self.name(of: $0))) }
    }

    /// Gives a setting one value, whether it had any or not.
    package mutating func set(_ name: String, to value: String) {
        lines.removeAll { Self.name(of: $0) == name }
        lines.append(Self.line(name, value))
    }

    private static let source = "primary_conninfo"
    private static let isolation =
        [
            line(source, ""), line("restore_command", ""), line("recovery_target_timeline", "current"),
        ] + recoveryTargets.map { line($0, "") }
    /// Names with a dot are free for others (20.16), and every client can read the value.
    static let mark = "holdfast.fenced"
    private static let standbyName = "holdfast.was_standby"
    private static let standbyMark = line(standbyName, "on")

    /// Columns for a query: why the server accepts no writes, NULL where it may or follows another; and whether it was a
    /// standby before, or NULL.
    static let query = """
        CASE WHEN pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver)
            THEN nullif(current_setting('\(mark)', true), '') END AS fence,
            nullif(current_setting('\(standbyName)', true), '') AS was_standby
        """

    // MARK: Lines

    /// As `ALTER SYSTEM` writes it.
    private static func line(_ name: String, _ value: String) -> String {
        "\(name) = '\(value.escaping(["\\": "\\\\", "'": "''", "\n": "\\n"]))'"
    }

    private static func name(of line: String) -> Substring { line.prefix { $0 != " " && $0 != "=" } }

    private static func value(of line: String) -> String {
        line.fields(separatedBy: "'").dropFirst().dropLast().joined(separator: "'")
    }
}
