/// The figures that a replication-lag check reports. A hook prints them as performance data.
package enum ReplicationFigure: String, Sendable {
    /// The largest possible lag of a standby, by its own knowledge, in seconds.
    case lag = "replication_lag_seconds"
    /// The least that a standby had not received, by its own knowledge, in bytes.
    case gap = "replication_gap_bytes"
    /// 1 if a standby's last attempt to copy a directory failed.
    case passFailed = "replication_pass_failed"
    /// The WAL end position of a primary: the number of bytes ever written to it.
    case end = "log_end_bytes"
    /// 1 if that server is fenced: another server may have replaced it and continued the WAL.
    case fenced = "log_fenced"
    /// The WAL position at which a promoted server forked from the previous timeline.
    case fork = "log_fork_bytes"
    /// The position up to which a standby has received its source's WAL.
    case received = "log_received_bytes"
    /// The position up to which it has applied that WAL; absent while replay waits for something that a promotion ends.
    case replayed = "log_replayed_bytes"
    /// The data loss of restoring the newest backup, in seconds. It counts if no standby has the data.
    case restorable = "backup_loss_seconds"
    /// The timeline of a WAL position; positions on different timelines cannot be compared.
    case timeline = "log_timeline"
    /// A fingerprint of the system identifier, which all copies of one cluster share.
    case system = "log_system"
    /// A fingerprint of the timeline's history: two servers may reach the same timeline by different promotions.
    case history = "log_history"
    /// 1 if a standby gets nothing from its source.
    case stopped = "replication_stopped"
    /// The total number of write transactions on a primary.
    case transactions = "transactions"
    /// How many of them this agent has made as a test, since it started.
    case testWrites = "test_writes"
    /// 1 if commits on a primary wait for standbys.
    case synchronous = "replication_synchronous"
    /// The ``WALArchiving`` of a server, by its number.
    case archiving = "wal_archiving"
    /// Present while a primary provably takes no writes. The value changes if it may have taken some since the last sample.
    case halted = "server_halted"
    /// The end of a halted primary's WAL, read from its files.
    case finalEnd = "log_final_bytes"
    /// 1 if the files of a server that does not answer show that it has not been promoted.
    case standby = "server_standby"
}

/// Whether a server archives its WAL; for a standby, whether it would after a promotion.
package enum WALArchiving: Int, Hashable, Sendable {
    /// `archive_mode` is off.
    case off = 0
    case on = 1
    /// Neither `archive_command` nor `archive_library` stores anything.
    case noCommand = 2
    /// The last attempt has failed.
    case failing = 3
    /// The program that `archive_command` starts is not installed.
    case missingProgram = 4

    /// Why nothing is archived, and the fix; `nil` where it works.
    package var defect: String? {
        switch self {
        case .on: nil
        case .off: "archive_mode is off; set it and archive_command there, and restart the server"
        case .noCommand: "neither archive_command nor archive_library stores anything; set one there, and reload"
        case .failing: "its last attempt to archive failed; see pg_stat_archiver and the server's log there"
        case .missingProgram: "the program that archive_command starts is not installed there"
        }
    }
}

extension Observation {
    /// The check's figure about replication, if it is a possible number.
    package func figure(_ name: ReplicationFigure) -> Double? {
        // Beyond this a `Double` loses integer precision, and adjacent WAL positions compare equal.
        figures[name.rawValue].flatMap { (0...0x1p53).contains($0) ? $0 : nil }
    }

    /// What the check has found out about the archiving of WAL.
    package var archiving: WALArchiving? { figure(.archiving).flatMap { WALArchiving(rawValue: Int($0)) } }

    package func logPosition(_ name: ReplicationFigure) -> LogPosition? {
        figure(name).map { LogPosition(bytes: UInt64($0)) }
    }
}

/// A WAL position (LSN): the number of bytes before it (PostgreSQL 15, 8.20, `pg_lsn`).
package struct LogPosition: Hashable, Comparable, Sendable, CustomStringConvertible {
    package var bytes: UInt64

    package init(bytes: UInt64) { self.bytes = bytes }

    /// Reads `16/B374D848`.
    package init?(_ text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let high = UInt32(parts[0], radix: 16), let low = UInt32(parts[1], radix: 16) else {
            return nil
        }
        bytes = UInt64(high) << 32 | UInt64(low)
    }

    package static func < (left: LogPosition, right: LogPosition) -> Bool { left.bytes < right.bytes }

    /// How many bytes come after this one up to the other; 0 if it is not behind.
    package func gap(to other: LogPosition) -> UInt64 { other.bytes > bytes ? other.bytes - bytes : 0 }

    package var description: String {
        let (high, low) = (bytes >> 32, bytes & 0xFFFF_FFFF)
        return String(high, radix: 16, uppercase: true) + "/" + String(low, radix: 16, uppercase: true)
    }
}

/// Timestamped samples of the WAL end position of a standby's source.
///
/// A standby cannot measure its own lag. But once it has received WAL up to a sampled position, it has every write made
/// before that sample was taken (safety contract, 3.2, data-loss gate).
package struct SourceSamples: Hashable, Sendable {
    package struct Sample: Hashable, Sendable {
        package var end: LogPosition
        package var at: Instant
        var counts: Counts?
    }

    /// Transactions up to some moment, or between two.
    package struct Counts: Hashable, Sendable {
        package var all: Int
        /// The test writes of the sampling agent.
        package var testWrites: Int

        package init?(_ observation: Observation) {
            guard let all = observation.figure(.transactions) else { return nil }
            (self.all, testWrites) = (Int(all), Int(observation.figure(.testWrites) ?? 0))
        }
    }

    /// Ascending in both position and time.
    private var samples: [Sample] = []
    /// The timeline that the samples are of, if known.
    package private(set) var timeline: Int?

    package init() {}

    /// Records the source's WAL end position at that moment. A new timeline discards earlier samples, which are not
    /// comparable.
    package mutating func note(end: LogPosition, at moment: Instant, timeline: Int?, counts: Counts? = nil) {
        if let timeline, timeline != self.timeline {
            samples = []
            self.timeline = timeline
        }
        if let last = samples.last, last.at >= moment || last.end > end { return }
        samples.append(Sample(end: end, at: moment, counts: counts))
        guard samples.count > Self.maxCount else { return }
        // Dropping every other sample never underestimates a standby's lag.
        samples = samples.enumerated().filter { $0.offset.isMultiple(of: 2) }.map(\.element)
    }

    /// The last moment up to which a standby at this position has every write.
    package func complete(with received: LogPosition) -> Instant? { samples.last { $0.end <= received }?.at }

    /// The transactions, up to the newest sample, that a standby at this position lacks; `nil` if they are not counted.
    package func counts(after received: LogPosition) -> Counts? {
        guard let before = samples.last(where: { $0.end <= received })?.counts, var counts = newest?.counts else {
            return nil
        }
        // An agent that is restarted counts its tests from zero.
        (counts.all, counts.testWrites) = (counts.all - before.all, max(counts.testWrites - before.testWrites, 0))
        return counts
    }

    package var newest: Sample? { samples.last }

    private static let maxCount = 256
}
