import Domain
import Driver
import PostgreSQL

/// Which timelines of one cluster have been in production.
///
/// After a failover or a restore the old timeline stops growing. If it goes on, two servers are archiving: production
/// and a test server, or a deposed primary and production. The archive alone does not show which.
struct TimelineSuccession {
    /// Those of servers that were never in production.
    private(set) var strays: Set<Int> = []
    /// Why it is unknown which timeline is production's.
    private(set) var doubt: String?
    private var current: Int = 0
    /// When each timeline of production is first known to have existed.
    private var starts: [Int: Timestamp] = [:]
    private let wal: ArchivedWAL
    private let bases: [Backup]
    private let known: Lineage?

    init(in wal: ArchivedWAL, of bases: [Backup], known: Lineage?) {
        (self.wal, self.bases, self.known) = (wal, bases, known)
        var times: [Int: [Timestamp]] = wal.histories.mapValues { [$0.file.modified] }
        for (segment, file) in wal.segments { times[segment.timeline, default: []].append(file.modified) }
        if let own = known?.timeline, times[own] == nil { times[own] = backupTimes(on: own) }
        for (timeline, times) in times.sorted(by: { $0.key < $1.key }) {
            let isAncestor: Bool = known.flatMap { wal.histories[$0.timeline]?.content.end(of: timeline) } != nil
            if current > 0, timeline != known?.timeline, !isAncestor, let first = times.min(), let last = times.max(),
                !succeeds(timeline, archived: first...last)
            {
                strays.insert(timeline)
            } else {
                current = timeline
                starts[timeline] = times.min()
            }
        }
    }

    /// Why a backup is not of production.
    func objection(to backup: Backup) -> String? {
        guard let log = backup.log else { return nil }
        if strays.contains(log.timeline) { return "it is of timeline \(log.timeline), and production is on \(current)" }
        guard let next = starts.keys.filter({ $0 > log.timeline }).min(), let start = starts[next], backup.begin > start
        else { return nil }
        // A standby may lag behind the promotion.
        if let fork = wal.histories[next]?.content.end(of: log.timeline), log.start <= fork { return nil }
        return "it was taken on timeline \(log.timeline) after production had moved to \(next)"
    }

    /// Whether the timeline has replaced the current one.
    private mutating func succeeds(_ timeline: Int, archived period: ClosedRange<Timestamp>) -> Bool {
        let old: Int = current
        let fork: UInt64 = (wal.histories[timeline]?.content.end(of: old)?.bytes ?? 0) / wal.segmentBytes
        let late: [Timestamp] = wal.segments.compactMap { segment, file in
            segment.timeline == old && segment.number >= fork && file.modified > period.lowerBound ? file.modified : nil
        }
        let end: Timestamp = late.max() ?? period.lowerBound
        let isOutlived: Bool = end > period.upperBound
        // A deposed primary archives one more segment when it is stopped.
        let isConcurrent: Bool = isOutlived || late.count > 1
        if let known, timeline < known.timeline { return !isConcurrent }
        let witness: Lineage.Witness? = known?.timeline == old ? known?.witness : nil
        let isDeposed: Bool = hasLaterAuthor(timeline)
        // A running primary may be active again, and not have taken its first backup yet.
        if isDeposed, witness != .runningPrimary {
            doubt = nil
            return true
        }
        if isOutlived {
            let isLongOver: Bool = backupTimes(on: old).contains { $0 - period.upperBound > Self.maxSilence }
            if !isDeposed, witness == .runningPrimary || witness == .formerPrimary || isLongOver { return false }
        } else if backupTimes(on: timeline).contains(where: { late.isEmpty || $0 > end }) {
            doubt = nil
            return true
        }
        // Another host has restored to an earlier time, which a test does too.
        let isRewound: Bool = wal.segments.contains { segment, file in
            segment.timeline == old && segment.number > fork && file.modified <= period.lowerBound
        }
        if witness == .runningPrimary {
            doubt =
                "this host's primary is on timeline \(old), but another server archives timeline \(timeline); "
                + "stop the one that is not production, and run SELECT pg_switch_wal() on the other"
        } else if isConcurrent || witness == .formerPrimary && isRewound {
            doubt =
                "timelines \(old) and \(timeline) were archived by two servers, and have diverged; "
                + "move the files of the one that was not production out of the WAL archive"
        }
        return !isOutlived
    }

    /// Whether Holdfast has backed it up in a later epoch than every earlier timeline. A test server gets no epoch.
    private func hasLaterAuthor(_ timeline: Int) -> Bool {
        let earlier: [BackupAuthor] = bases.filter { ($0.log?.timeline ?? 0) < timeline }.compactMap { $0.author }
        guard let last = earlier.max(by: { $0.rank < $1.rank }) else { return false }
        let own: [BackupAuthor] = bases.filter { $0.log?.timeline == timeline }.compactMap { $0.author }
        return own.contains { last.rank < $0.rank }
    }

    private func backupTimes(on timeline: Int) -> [Timestamp] {
        bases.filter { $0.log?.timeline == timeline }.map(\.begin)
    }

    /// A timeline that has not grown for so long, while backups of another were taken, has been given up.
    private static let maxSilence: Duration = .seconds(6 * 3600)
}
