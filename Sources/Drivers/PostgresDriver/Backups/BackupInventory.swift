import Driver
import Domain

/// The backups of a region, as one scan finds them.
struct BackupInventory: Sendable {
    /// What a server's archived WAL adds to its backups.
    struct Log: Sendable {
        /// When the last segment that continues a backup was archived; `nil` if there is none yet.
        var reaches: Timestamp?
        /// The oldest backup from which the WAL is complete to its end.
        var oldest: Backup?
        /// The newest segment that is missing although later ones exist.
        var gap: String?
        /// `nil` while no WAL is archived.
        var archive: WALArchive?
        /// When the last segment that continues each backup was archived, by the backup's name.
        var ends: [String: Timestamp] = [:]
        /// The timeline of that segment.
        var timelines: [String: Int] = [:]
        /// The missing segment that was written during a backup, by the backup's name, if later ones exist.
        var earlyGaps: [String: String] = [:]
        /// From when to when each timeline was archived.
        var periods: [Int: ClosedRange<Timestamp>] = [:]
        var wal = ArchivedWAL()

        /// Why restores do not reach further.
        var limitation: String? {
            if let gap { return "the WAL archive lacks \(gap)" }
            return wal.omission ?? (reaches == nil ? "no archived WAL follows the newest backup" : nil)
        }
    }

    /// The oldest first.
    var backups: [Backup]
    /// `nil` if no WAL is archived.
    var wal: ArchivedWAL?
    /// The part of it that each cluster has written, if the archive admits several.
    var ownWAL: [UInt64?: ArchivedWAL] = [:]
    /// By system identifier, once the lineage has been traced.
    var logs: [UInt64?: Log] = [:]
    var notes: [String] = []

    /// The complete base backups of each cluster.
    var clusters: [(system: UInt64?, bases: [Backup])] {
        Dictionary(grouping: backups.filter { $0.log != nil && $0.condition == .intact }, by: \.system)
            .sorted { $0.key ?? 0 < $1.key ?? 0 }.map { ($0.key, $0.value) }
    }

    /// An incremental backup counts only with its whole chain of predecessors. Where its label cannot be read, at least
    /// one older backup must exist. The agent itself restores only full backups.
    mutating func markIncrementals(areRestored: Bool) {
        var starts: Set<Backup.Log> = []
        for index in backups.indices where backups[index].condition == .intact {
            guard let log = backups[index].log else { continue }
            if case .incremental(let since) = backups[index].kind {
                guard since.map(starts.contains) ?? !starts.isEmpty else {
                    backups[index].condition = .unfinished(
                        "it is an incremental backup without its predecessor",
                        settles: nil
                    )
                    continue
                }
                if areRestored { backups[index].condition = .unrecognized("it is incremental: run pg_combinebackup") }
            }
            starts.insert(Backup.Log(timeline: log.timeline, start: log.start))
        }
    }

    /// `delay` is how long a segment takes to reach the archive.
    func facts(of backup: Backup, archivedWithin delay: Duration) -> BackupFacts {
        let bytes = UInt64(clamping: backup.bytes)
        var facts = BackupFacts(file: backup.name, created: backup.begin, modified: backup.end, bytes: bytes)
        facts.file?.header = backup.dump?.created
        if backup.log != nil || backup.hasExactTimes {
            facts = BackupFacts(RecoveryPoint(backup: backup.name, time: backup.begin, bytes: bytes))
            facts.point.ended = max(backup.begin, backup.end)
        }
        if let start = backup.log {
            let log: Log? = logs[backup.system]
            let end: Timestamp = log?.ends[backup.name].map { $0 + (.zero - delay) } ?? backup.begin
            facts.point.until = wal == nil ? nil : max(backup.begin, end)
            let timeline: Int = log?.timelines[backup.name] ?? start.timeline
            facts.point.lineage = (backup.system ?? log?.wal.system).map { "\($0)/\(timeline)" }
            let gap: String? = log?.earlyGaps[backup.name].map {
                "the WAL archive lacks \($0), written during \(backup.name): put it back, or take a new base backup"
            }
            facts.problem = log?.wal.defect ?? gap
            facts.dependencies = backup.dependencies
        }
        (facts.condition, facts.origin, facts.doubt) = (backup.condition, backup.origin, backup.doubt)
        facts.identity = backup.identity
        facts.lacksVerifiedMark = backup.lacksVerifiedMark
        if backup.kind != .full { facts.size = nil }
        return facts
    }

    /// With what the WAL says about retention.
    func listing(of facts: [BackupFacts]) -> BackupListing {
        var listing = BackupListing(facts)
        guard wal != nil else { return listing }
        let own: [Log] = backups.filter { $0.log != nil && $0.isOfProduction }.compactMap { logs[$0.system] }
        listing.retention = .continuous(since: own.compactMap(\.oldest?.end).min())
        listing.limitation = (own.last ?? Log()).limitation
        return listing
    }
}

extension BackupInventory.Log {
    /// What an archive adds to the backups.
    ///
    /// - Parameters:
    ///   - archive: `nil` while there is none.
    ///   - backups: the complete ones, the oldest first.
    ///   - time: when a segment was archived.
    init(
        _ archive: WALArchive?,
        after backups: [Backup],
        time: (WALArchive, WALArchive.Segment) -> Timestamp?
    ) {
        self.archive = archive
        guard let archive else { return }
        let runs = backups.compactMap { backup in backup.log.map { (backup, archive.run(from: $0)) } }
        for (backup, run) in runs {
            ends[backup.name] = run.last.flatMap { time(archive, $0) }
            timelines[backup.name] = run.last?.timeline
            if let missing = run.missing,
                run.last == nil || backup.log?.end.map({ archive.start(of: missing) < $0 }) == true
            {
                earlyGaps[backup.name] = archive.name(of: missing)
            }
        }
        // After a switch, the newest backup may be on an abandoned timeline.
        reaches = ends.values.filter { $0 >= runs.last?.0.begin ?? $0 }.max()
        periods = archive.extents.compactMapValues { extent in
            guard let begin = time(archive, extent.lowerBound), let end = time(archive, extent.upperBound) else {
                return nil
            }
            return min(begin, end)...end
        }
        oldest = runs.first { $0.1.missing == nil && $0.1.last != nil }?.0
        gap = runs.last { $0.1.missing != nil }?.1.missing.map(archive.name)
    }
}
