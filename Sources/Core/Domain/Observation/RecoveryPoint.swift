/// One backup, and the range of times to which it can be restored.
package struct RecoveryPoint: Hashable, Codable, Sendable {
    /// Its name in the backup tool.
    package var backup: String
    /// The time of its data: restored by itself, it has every write before then.
    package var time: Timestamp
    /// It may also have writes up to this time, because it took that long or its time is uncertain; `nil` if not known.
    package var ended: Timestamp?
    /// The latest time to which archived WAL rolls it forward without a gap; `nil` if it cannot be rolled forward.
    package var until: Timestamp?
    /// The size of the backup, if known.
    package var bytes: UInt64?
    /// The history that its latest data belongs to, such as a system identifier with a timeline; `nil` if not known.
    package var lineage: String?

    package init(backup: String, time: Timestamp, until: Timestamp? = nil, bytes: UInt64? = nil) {
        self.backup = backup
        self.time = time
        self.until = until
        self.bytes = bytes
    }

    package var latest: Timestamp { max(until ?? time, time) }

    /// Whether it has no write from after that time. Its own time, as a listing prints it, stands for the backup.
    fileprivate func precedes(_ target: Timestamp) -> Bool {
        guard until == nil, let ended, target < ended else { return time <= target }
        // A whole second may be a coincidence.
        return target == time && (ended - time <= .seconds(1) || time.floored(to: .seconds(1)) != time)
    }
}

/// A backup that is no recovery point.
package struct SkippedBackup: Hashable, Codable, Sendable {
    /// Its name in the backup tool.
    package var backup: String
    /// The time of its data.
    package var time: Timestamp
    /// The latest time to which archived WAL would roll it forward.
    package var until: Timestamp?
    /// Why it is skipped.
    package var reason: String
    /// Whether an operator can restore it with the override `suspect-backup`.
    package var isSuspect: Bool
    /// Whether it is suspect only because an earlier restore of it has failed.
    package var hasFailedRestore: Bool

    package init(_ point: RecoveryPoint, reason: String, isSuspect: Bool, hasFailedRestore: Bool = false) {
        (backup, time, until) = (point.backup, point.time, point.until)
        (self.reason, self.isSuspect, self.hasFailedRestore) = (reason, isSuspect, hasFailedRestore)
    }

    package var point: RecoveryPoint { RecoveryPoint(backup: backup, time: time, until: until) }

    package var summary: String { "\(backup) \(isSuspect ? "is suspect" : "cannot be restored"): \(reason)" }
}

/// The recovery points of one set of backups, as far as they fit into a report.
package struct RecoveryPointList: Hashable, Codable, Sendable {
    /// The recovery points, oldest first.
    package var points: [RecoveryPoint]
    /// How many are left out between the oldest and the next.
    package var omitted: Int
    /// The newest backups that are no recovery points, oldest first; `nil` if there are none.
    package var skipped: [SkippedBackup]?

    /// A month of daily backups. Every report repeats them.
    package static let maxCount: Int = 32
    package static let maxSkipped: Int = 8

    /// Keeps the oldest and the newest ones.
    package init(_ all: [RecoveryPoint], omitted: Int = 0, skipped: [SkippedBackup] = []) {
        self.skipped = skipped.isEmpty ? nil : Array(skipped.suffix(Self.maxSkipped))
        let sorted = all.sorted { ($0.time, $0.backup) < ($1.time, $1.backup) }
        points = Array(sorted.prefix(1)) + sorted.dropFirst().suffix(Self.maxCount - 1)
        self.omitted = omitted + all.count - points.count
    }

    /// Whether the target may select a backup that is not listed.
    package func mayOmit(_ target: RecoveryTarget) -> Bool {
        guard omitted > 0, points.count > 1 else { return false }
        return switch target {
        case .latest: false
        case .time(let time): points[0].latest < time && !points[1].precedes(time)
        case .backup(let name): !points.contains { $0.backup == name }
        }
    }
}

/// What an operator chooses to restore.
package enum RecoveryTarget: Hashable, Sendable, CustomStringConvertible {
    case latest
    case time(Timestamp)
    /// That backup by itself, not rolled forward.
    case backup(String)

    /// Reads `latest`, a time with its zone, or else the name of a backup.
    package init(_ text: String) {
        self = text == "latest" ? .latest : Timestamp(written: text).map(Self.time) ?? .backup(text)
    }

    package var description: String {
        switch self {
        case .latest: "latest"
        case .time(let time): time.description
        case .backup(let name): name
        }
    }

    /// The backup that a restore starts from, and the time that it reaches.
    package struct Selection: Hashable, Sendable {
        package var point: RecoveryPoint
        package var reaches: Timestamp
    }

    /// Why no backup matches, and what to choose instead.
    package struct Unavailable: Error, Hashable {
        package var message: String

        package init(message: String) { self.message = message }
    }

    /// Chooses the backup. Controllers and agents both use this, so that the announced restore is the one that runs.
    ///
    /// A time selects the newest backup before it. If that has archived WAL, the WAL must reach the time.
    package func select(from points: [RecoveryPoint]) throws(Unavailable) -> Selection {
        let points = points.sorted { ($0.time, $0.backup) < ($1.time, $1.backup) }
        guard let oldest = points.first, let newest = points.last else {
            throw Unavailable(message: "there is no backup; check the backup job")
        }
        switch self {
        case .latest:
            let point = points.reduce(oldest) { $1.latest >= $0.latest ? $1 : $0 }
            return Selection(point: point, reaches: point.latest)
        case .backup(let name):
            guard let point = points.last(where: { $0.backup == name }) else {
                let choices =
                    "latest, a backup such as \(newest.backup), or a time with its zone, such as \(newest.latest)"
                throw Unavailable(message: "there is no backup \(name); choose \(choices)")
            }
            return Selection(point: point, reaches: point.time)
        case .time(let time):
            if let point = points.last(where: { $0.precedes(time) && time <= $0.latest }) {
                return Selection(point: point, reaches: time)
            }
            guard let point = points.last(where: { $0.precedes(time) }) else {
                let first: Timestamp = oldest.until == nil ? oldest.ended ?? oldest.time : oldest.time
                throw Unavailable(message: "\(time) is before the oldest backup; choose \(first) or later")
            }
            guard point.until == nil else {
                throw Unavailable(
                    message:
                        "the log archived after \(point.backup) does not reach \(time); choose \(point.latest) or earlier"
                )
            }
            return Selection(point: point, reaches: point.time)
        }
    }
}
