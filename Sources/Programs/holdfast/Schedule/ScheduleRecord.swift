import AgentState
import Client
import Domain
import Ports

/// What the schedule remembers between its runs.
struct ScheduleRecord: Equatable, Codable, Sendable {
    struct Backup: Equatable, Codable, Sendable {
        var dueAt: Timestamp
        /// How long the last one took.
        var seconds: Int64 = 0

        func isLate(at now: Timestamp, every: Duration) -> Bool {
            let tolerance: Duration = max(every / 2, Duration.seconds(120))
            return now - dueAt > tolerance + Duration.seconds(seconds * 2)
        }
    }

    struct Check: Equatable, Codable, Sendable {
        let backup: BackupName
        let startedAt: Timestamp
        var hasPassed: Bool = false
    }

    struct Delivery: Equatable, Codable, Sendable {
        let channel: ChannelID
        let notification: Domain.Notification
    }

    /// When the schedule last looked for work.
    var lastRun: Timestamp?
    var backups: [BackupName: Backup] = [:]
    /// The last run of each check, unless a backup was taken since.
    var checks: [CheckID: Check] = [:]
    /// The subjects of unresolved pages.
    var problems: Set<String> = []
    /// The oldest first.
    var undelivered: [Delivery] = []

    /// An unreadable record counts as empty: at worst, a page is repeated.
    static func read(_ paths: StandalonePaths) -> ScheduleRecord {
        (try? SealedFile.read(ScheduleRecord.self, from: file(paths))) ?? ScheduleRecord()
    }

    func write(_ paths: StandalonePaths) throws(PortError) { try SealedFile.write(self, to: Self.file(paths)) }

    private static func file(_ paths: StandalonePaths) -> String { "\(paths.schedule)/record.json" }

    /// A page replaces what still waits about the same subject, which bounds the queue.
    mutating func queue(_ notification: Domain.Notification, for channels: [Domain.Channel]) {
        if notification.severity == .page {
            undelivered.removeAll { $0.notification.deduplicationKey == notification.deduplicationKey }
        }
        undelivered += channels.map { Delivery(channel: $0.id, notification: notification) }
    }
}
