import Domain

/// What one look finds of the backups of a region.
struct BackupSight: Hashable, Sendable {
    /// What a server's archived log adds to its backups.
    struct Log: Hashable, Sendable {
        /// When the last segment that continues the newest backup was archived; `nil` if there is none yet.
        var reaches: Timestamp?
        /// The oldest backup from which the log is complete to its end.
        var oldest: Backup?
        /// The newest segment that is missing although later ones exist.
        var gap: String?
        /// `nil` while no log is archived.
        var archive: LogArchive?
    }

    /// The complete ones, the oldest first.
    var whole: [Backup]
    /// Those that are being written, or were interrupted.
    var unfinished: [String]
    /// `nil` where no log is archived.
    var log: Log?

    /// An incremental backup counts only with its whole chain of predecessors. Where its label cannot be read, at least
    /// one older backup must exist.
    mutating func leaveOutBrokenChains() {
        var complete: [Backup] = []
        for backup in whole {
            if case .incremental(let since) = backup.kind {
                let isThere = since.map { start in complete.contains { $0.log == start } } ?? !complete.isEmpty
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
        whole.last.map { newest in
            let reaches = max(newest.begin, log?.reaches ?? newest.begin)
            return max(now - reaches, .zero)
        }
    }

    /// How far back a restore is possible.
    func depth(at now: Timestamp) -> Duration? {
        let oldest = log == nil ? whole.first : log?.oldest
        return oldest.map { now - $0.end }
    }

    /// What would have been lost just before a backup was complete, at the better of the last two times: a single late
    /// backup is over, but two in a row show how they are made. Where the log is archived, this does not matter.
    var usualLoss: Duration? {
        guard log == nil, whole.count > 2 else { return nil }
        return zip(whole, whole.dropFirst()).suffix(2).map { $1.end - $0.begin }.min()
    }

    /// The expected size of the newest backup: the median of those before it. An incremental one may have any size.
    var usualBytes: Int64? {
        guard whole.last?.kind == .full else { return nil }
        let sizes = whole.dropLast().filter { $0.kind == .full }.suffix(Self.compared).map(\.bytes).sorted()
        return sizes.isEmpty ? nil : sizes[sizes.count / 2]
    }

    private static let compared = 7
}

extension BackupSight.Log {
    /// What an archive adds to the backups.
    ///
    /// - Parameters:
    ///   - archive: `nil` while there is none.
    ///   - backups: the complete ones, the oldest first.
    ///   - time: when a segment was archived.
    init(
        _ archive: LogArchive?,
        after backups: [Backup],
        time: (LogArchive, LogArchive.Segment) -> Timestamp?
    ) {
        self.archive = archive
        guard let archive else { return }
        let runs = backups.compactMap { backup in backup.log.map { (backup, archive.run(from: $0)) } }
        reaches = runs.last?.1.last.flatMap { time(archive, $0) }
        oldest = runs.first { $0.1.missing == nil && $0.1.last != nil }?.0
        gap = runs.last { $0.1.missing != nil }?.1.missing.map(archive.name)
    }
}
