import Domain

/// A PostgreSQL server's replication role and state, from one probe on its own host.
package enum ReplicationState: Hashable, Sendable {
    case primary(Primary)
    case standby(Standby)
    /// It is kept from taking writes, and follows no server.
    case fenced(Fenced)

    package struct Primary: Hashable, Sendable {
        package var end: LogPosition
        package var timeline: Int?
        /// Where it left its source's timeline; `nil` if it was restarted since, or was never a standby.
        package var fork: LogPosition?
        /// What it had received by then, which may end inside a record.
        package var received: LogPosition?
        /// How many standbys stream from it.
        package var standbys: Int
        /// How many transactions have ever written to it.
        package var transactions: Double?
        /// Whether commits wait for standbys, by `synchronous_standby_names`.
        package var isSynchronous: Bool
        package var archive: ArchiveSettings
        package var slots: [Slot]
        /// The identifier that all copies of one cluster share.
        package var system: String?
        /// Its data directory; `nil` if the role may not read that setting.
        package var directory: String?
    }

    /// The WAL that a server retains for a consumer: a standby, or a logical decoding client.
    package struct Slot: Hashable, Sendable {
        package var name: String
        /// It is for a reader of changes.
        package var isLogical: Bool
        package var isActive: Bool
        /// Whether standbys have a copy of it, or this is one (PostgreSQL 17, 49.2.3).
        package var isCopied: Bool
        /// Its WAL was removed: its reader has missed changes.
        package var isLost: Bool
        package var retainedBytes: UInt64
        /// How much more WAL may be written before it is removed under the reader; `nil` without such a limit.
        package var bytesLeft: UInt64?
    }

    package struct Standby: Hashable, Sendable {
        /// Everything up to here was received, and survives a crash.
        package var received: LogPosition?
        /// Whether it has asked its source for WAL since its start; before that it applies what it has.
        package var hasAsked: Bool
        package var replayed: LogPosition?
        /// The time since the source committed the last replayed transaction, by the clocks of both.
        package var replayedAgo: Duration?
        /// The newest timeline that it has certainly reached.
        package var timeline: Int?
        /// The identifier that all copies of one cluster share.
        package var system: String?
        /// Its data directory; `nil` if the role may not read that setting.
        package var directory: String?
        /// `nil` if nothing is received, or the role may not read statistics.
        package var receiver: Receiver?
        /// Whether it is connected to its source.
        package var isReceiving: Bool
        /// The slot that its source must have for it; without that it receives nothing.
        package var neededSlot: String?
        /// It applies nothing that it receives.
        package var isPaused: Bool
        /// A session blocks what it must apply, and `max_standby_streaming_delay` lets the session stay for ever.
        package var isHeldUp: Bool
        /// Its replay waits for a session, or for `recovery_min_apply_delay`.
        package var isDelayed: Bool = false
        /// Whether the role that asks may promote it.
        package var mayBePromoted: Bool
        /// Whether its commits would wait for a standby once it is promoted.
        package var needsStandby: Bool
        package var archive: ArchiveSettings
        package var slots: [Slot]
    }

    package struct Fenced: Hashable, Sendable {
        /// When, and on whose behalf.
        package var reason: String
        /// Whether it was a standby then, and so has no writes of its own.
        package var wasStandby: Bool
        package var end: LogPosition?
        package var timeline: Int?
        package var slots: [Slot]
    }

    /// The standby's connection to its source.
    package struct Receiver: Hashable, Sendable {
        /// The process of this connection; another process makes the next one.
        package var process: Double?
        package var status: String
        package var source: String
        package var slot: String?
        package var timeline: Int?
        /// Where the source's WAL ended, by the source's last message.
        package var sourceEnd: LogPosition?
        /// The time since that message.
        package var heardAgo: Duration?
    }

    /// Whether everything that it has came from another server.
    package var hasNothingOfItsOwn: Bool {
        switch self {
        case .primary: false
        case .standby: true
        case .fenced(let fenced): fenced.wasStandby
        }
    }

    /// The newest timeline that it has reached.
    package var timeline: Int? {
        switch self {
        case .primary(let primary): primary.timeline
        case .standby(let standby): standby.timeline
        case .fenced(let fenced): fenced.timeline
        }
    }

    package var slots: [Slot] {
        switch self {
        case .primary(let primary): primary.slots
        case .standby(let standby): standby.slots
        case .fenced(let fenced): fenced.slots
        }
    }

    /// Its current role, for display.
    package var role: String {
        switch self {
        case .primary: "it takes writes, and follows no other server"
        case .fenced(let fenced): "it is fenced (\(fenced.reason)), and follows no other server"
        case .standby(let standby):
            standby.receiver.map { "it follows \($0.source)" }
                ?? (standby.isReceiving ? "it follows another server" : "it is a standby, and receives nothing")
        }
    }

    /// - Parameters:
    ///   - place: the connection string.
    ///   - limit: how long the whole probe may take.
    /// - Throws: why its state is unknown.
    package init(of place: String, within limit: Duration) throws(PostgresFailure) {
        let connection = try PostgresConnection(place, until: .now + limit)
        // One round trip: a planned promotion probes its source in another region while clients wait.
        let rows: [PostgresRow] = try connection.simpleQuery("\(Self.query); \(Self.slotsQuery)")
        guard let row = rows.first else { throw .emptyAnswer }
        let slots = rows.dropFirst().compactMap { Slot($0) }
        if row.flag("standby") {
            let standby = Standby(row, slots)
            self = Fenced(row, standby).map { .fenced($0) } ?? .standby(standby)
        } else {
            self = .primary(try Primary(row, slots))
        }
    }

    private static let query = """
        SELECT pg_is_in_recovery() AS standby,
            CASE WHEN NOT pg_is_in_recovery() THEN pg_current_wal_flush_lsn() END AS position,
            CASE WHEN NOT pg_is_in_recovery() THEN pg_walfile_name(pg_current_wal_flush_lsn()) END AS segment,
            -- Replaying after a crash would move it, but a server that was restarted has received nothing.
            CASE WHEN NOT pg_is_in_recovery() AND pg_last_wal_receive_lsn() IS NOT NULL THEN pg_last_wal_replay_lsn() END AS fork,
            (SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming') AS standbys,
            CASE WHEN NOT pg_is_in_recovery() THEN txid_snapshot_xmax(txid_current_snapshot()) END AS transactions,
            greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) AS received,
            current_setting('synchronous_standby_names') <> '' AND NOT \(SystemSettings.fencesClientsQuery) AS synchronous, \(ArchiveSettings.query),
            pg_last_wal_receive_lsn() IS NOT NULL AS asked,
            pg_last_wal_replay_lsn() AS replayed, \(SystemSettings.query),
            CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END AS paused,
            current_setting('max_standby_streaming_delay') = '-1' AND EXISTS (SELECT FROM pg_stat_activity
                WHERE backend_type = 'startup' AND (wait_event_type = 'Lock' OR wait_event LIKE 'RecoveryConflict%')) AS held_up,
            current_setting('recovery_min_apply_delay') <> '0' OR EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
                AND (wait_event_type IN ('Lock', 'BufferPin') OR wait_event LIKE 'RecoveryConflict%')) AS delayed,
            (SELECT greatest(timeline_id, min_recovery_end_timeline) FROM pg_control_checkpoint(), pg_control_recovery())
                AS reached,
            (SELECT system_identifier FROM pg_control_system()) AS system,
            CASE WHEN pg_has_role('pg_read_all_settings', 'USAGE') THEN current_setting('data_directory') END AS directory,
            has_function_privilege('pg_promote(boolean, integer)', 'EXECUTE') AS promotes,
            extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp()) AS replayed_ago,
            nullif(current_setting('primary_slot_name'), '') AS needed_slot, pid, pid IS NOT NULL AS receives, status, sender_host, sender_port, slot_name, received_tli, latest_end_lsn,
            extract(epoch FROM clock_timestamp() - least(last_msg_send_time, last_msg_receipt_time)) AS heard_ago
        FROM (SELECT) AS once LEFT JOIN pg_stat_wal_receiver ON true
        """

    private static let slotsQuery = """
        SELECT slot_name, slot_type = 'logical' AS logical, active, wal_status = 'lost' AS lost,
            -- Earlier versions have no such columns.
            'true' IN (to_jsonb(slot) ->> 'failover', to_jsonb(slot) ->> 'synced') AS copied, safe_wal_size,
            pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
                ELSE pg_current_wal_flush_lsn() END, restart_lsn) AS retained
        FROM pg_replication_slots AS slot ORDER BY slot_name LIMIT 100
        """
}

extension ReplicationState.Primary {
    fileprivate init(_ row: PostgresRow, _ slots: [ReplicationState.Slot]) throws(PostgresFailure) {
        guard let position = row.position("position") else {
            throw PostgresFailure(.unreachable, "the response does not include the WAL position")
        }
        self.slots = slots
        end = position
        // The first eight digits of a segment's name (PostgreSQL 15, 70.2.4).
        timeline = row.text("segment").flatMap { Int($0.prefix(8), radix: 16) }
        fork = row.position("fork")
        received = fork == nil ? nil : row.position("received")
        standbys = row.integer("standbys") ?? 0
        transactions = row.number("transactions")
        isSynchronous = row.flag("synchronous")
        (system, directory) = (row.text("system"), row.text("directory"))
        archive = ArchiveSettings(row)
    }
}

extension ReplicationState.Standby {
    fileprivate init(_ row: PostgresRow, _ slots: [ReplicationState.Slot]) {
        self.slots = slots
        isPaused = row.flag("paused")
        isHeldUp = row.flag("held_up")
        isDelayed = row.flag("delayed")
        mayBePromoted = row.flag("promotes")
        needsStandby = row.flag("synchronous")
        archive = ArchiveSettings(row)
        received = row.position("received")
        hasAsked = row.flag("asked")
        replayed = row.position("replayed")
        replayedAgo = row.duration("replayed_ago")
        (system, directory) = (row.text("system"), row.text("directory"))
        isReceiving = row.flag("receives")
        neededSlot = row.text("needed_slot")
        receiver = row.text("status").map { ReplicationState.Receiver(status: $0, row) }
        timeline = [row.integer("reached"), receiver?.timeline].compactMap { $0 }.max()
    }

    /// Why it cannot take over, and how to fix that; `nil` if no reason is known.
    package var blocker: String? {
        if isPaused {
            return """
                its replay is paused: if its log says "insufficient parameter settings", \
                raise max_connections, or what the log names, to the source's value and restart it; otherwise run \
                SELECT pg_wal_replay_resume()
                """
        }
        guard isHeldUp else { return nil }
        return """
            a session there reads what its source has removed, and holds up its replay: end that session, and set \
            max_standby_streaming_delay to more than -1
            """
    }
}

extension ReplicationState.Fenced {
    fileprivate init?(_ row: PostgresRow, _ standby: ReplicationState.Standby) {
        guard let fence = row.text("fence") else { return nil }
        reason = fence
        wasStandby = row.text("was_standby") != nil
        end = standby.received
        timeline = standby.timeline
        slots = standby.slots
    }
}

extension ReplicationState.Receiver {
    fileprivate init(status: String, _ row: PostgresRow) {
        self.status = status
        process = row.number("pid")
        source = "\(row.text("sender_host") ?? "?"):\(row.text("sender_port") ?? "?")"
        slot = row.text("slot_name")
        timeline = row.integer("received_tli")
        sourceEnd = row.position("latest_end_lsn")
        heardAgo = row.duration("heard_ago")
    }
}

extension ReplicationState.Slot {
    fileprivate init?(_ row: PostgresRow) {
        guard let name = row.text("slot_name") else { return nil }
        self.name = name
        isLogical = row.flag("logical")
        isActive = row.flag("active")
        isCopied = row.flag("copied")
        isLost = row.flag("lost")
        retainedBytes = row.number("retained").flatMap { UInt64(exactly: max($0, 0)) } ?? 0
        bytesLeft = row.number("safe_wal_size").flatMap { UInt64(exactly: max($0, 0)) }
    }
}
