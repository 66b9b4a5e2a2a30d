import Driver
import Domain

/// The backups of a region, as one scan finds them.
struct BackupInventory: Hashable, Sendable {
    /// What a server's archived WAL adds to its backups.
    struct Log: Hashable, Sendable {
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
        /// From when to when each timeline was archived.
        var periods: [Int: ClosedRange<Timestamp>] = [:]
    }

    /// The complete ones, the oldest first.
    var whole: [Backup]
    /// Those that are being written, or were interrupted.
    var unfinished: [String]
    /// `nil` if no WAL is archived.
    var log: Log?
    /// Why backups that are newer than all in ``whole`` cannot be restored.
    var defects: [String] = []
    /// How long until a file that has just been written counts as complete.
    var settlesIn: Duration?
    /// If so, a newer file that is no backup of PostgreSQL does not reduce the loss.
    var isRestoredByAgent: Bool = false

    /// The backups that a restore can start from. `delay` is how long a segment takes to reach the archive.
    func points(archivedWithin delay: Duration) -> [RecoveryPoint] {
        whole.filter { $0.dump != nil || $0.log != nil && $0.kind == .full }.map { backup in
            let time = backup.time
            let end = log?.ends[backup.name].map { $0 + (.zero - delay) }
            let until: Timestamp? = log == nil || backup.log == nil ? nil : max(time, end ?? time)
            return RecoveryPoint(backup: backup.name, time: time, until: until, bytes: UInt64(clamping: backup.bytes))
        }
    }

    /// An incremental backup counts only with its whole chain of predecessors. Where its label cannot be read, at least
    /// one older backup must exist.
    mutating func leaveOutBrokenChains() {
        var complete: [Backup] = []
        for backup in whole {
            if case .incremental(let since) = backup.kind {
                let isThere =
                    since.map { start in
                        complete.contains { $0.log?.start == start.start && $0.log?.timeline == start.timeline }
                    } ?? !complete.isEmpty
                guard isThere else {
                    unfinished.append("\(backup.name), an incremental backup without its predecessor,")
                    continue
                }
            }
            complete.append(backup)
        }
        whole = complete
    }

    /// How much would be lost if the newest backup were restored now.
    func loss(at now: Timestamp) -> Duration? {
        let restorable: [Backup] = isRestoredByAgent ? whole.filter { $0.dump != nil || $0.log != nil } : []
        return (restorable.map(\.time).max() ?? whole.last?.begin).map { newest in
            let reaches = max(newest, log?.reaches ?? newest)
            return max(now - reaches, .zero)
        }
    }

    /// How far back a restore is possible.
    func depth(at now: Timestamp) -> Duration? {
        let oldest = log == nil ? whole.first : log?.oldest
        return oldest.map { now - $0.end }
    }

    /// What would have been lost just before a backup was complete, at the better of the last two times: a single late
    /// backup is over, but two in a row show how they are made. Where the WAL is archived, this does not matter.
    var typicalLoss: Duration? {
        guard log == nil, whole.count > 2 else { return nil }
        return zip(whole, whole.dropFirst()).suffix(2).map { $1.end - $0.begin }.min()
    }

    /// The expected size of the newest backup: the median of those before it. An incremental one may have any size.
    var typicalBytes: Int64? {
        guard whole.last?.kind == .full else { return nil }
        let sizes = whole.dropLast().filter { $0.kind == .full }.suffix(Self.compared).map(\.bytes).sorted()
        return sizes.isEmpty ? nil : sizes[sizes.count / 2]
    }

    private static let compared = 7

    /// Everything that is wrong with them.
    func problems(by limits: BackupLimits, at now: Timestamp) -> [String] {
        guard let newest = whole.last else {
            let begun = unfinished.last.map { "; \($0) is incomplete" } ?? ""
            let hint: String = settlesIn == nil ? "" : ", or less than a minute old"
            return defects + ["there is no backup\(begun)\(hint)"]
        }
        return defects
            + [problem(about: newest, limits.size), lossProblem(limits, at: now), depthProblem(limits, at: now)]
            .compactMap { $0 }
    }

    private func problem(about newest: Backup, _ share: Int) -> String? {
        guard newest.bytes > 0 else { return "the newest backup, \(newest.name), is empty" }
        guard let usual = typicalBytes, newest.bytes * 100 < usual * Int64(share) else { return nil }
        return "the newest backup, \(newest.name), has \(newest.bytes.asSize), those before it \(usual.asSize)"
    }

    private func lossProblem(_ limits: BackupLimits, at now: Timestamp) -> String? {
        guard let limit = limits.age, let loss = loss(at: now) else { return nil }
        guard loss <= limit else { return "a restore would lose \(loss.rough), the limit is \(limit.text)\(hint)" }
        guard let usual = typicalLoss, usual > limit else { return nil }
        return "just before the next backup is complete a restore would lose \(usual.rough), the limit is \(limit.text)"
    }

    private var hint: String {
        guard let log else { return "" }
        if let gap = log.gap { return "; the WAL archive lacks \(gap)" }
        return log.reaches == nil ? "; no archived WAL follows the newest backup" : ""
    }

    private func depthProblem(_ limits: BackupLimits, at now: Timestamp) -> String? {
        guard let limit = limits.depth else { return nil }
        let gap = log?.gap.map { ": the WAL archive lacks \($0)" } ?? ""
        guard let depth = depth(at: now) else { return "no restore to an earlier time is possible\(gap)" }
        return depth < limit ? "restores reach back only \(depth.rough), not \(limit.text)\(gap)" : nil
    }

    func summary(at now: Timestamp) -> String {
        guard let newest = whole.last, let loss = loss(at: now) else { return "no backup" }
        let depth = depth(at: now).map { ", restores reach back \($0.rough)" } ?? ""
        let size = newest.bytes.asSize
        return "\(whole.count) backups, the newest with \(size); a restore would lose \(loss.rough)\(depth)"
    }

    func figures(at now: Timestamp) -> [String: Double] {
        var figures = ["backups": Double(whole.count), "unfinished_backups": Double(unfinished.count)]
        figures["newest_bytes"] = whole.last.map { Double($0.bytes) }
        figures["newest_age_seconds"] = whole.last.map { (now - $0.begin).inSeconds }
        figures["depth_seconds"] = depth(at: now)?.inSeconds
        figures[ReplicationFigure.restorable.rawValue] = loss(at: now)?.inSeconds
        return figures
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
        for (backup, run) in runs { ends[backup.name] = run.last.flatMap { time(archive, $0) } }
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

extension Duration {
    fileprivate var inSeconds: Double { Double(wholeMilliseconds) / 1000 }
}
