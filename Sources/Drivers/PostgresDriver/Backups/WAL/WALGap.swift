import Domain
import Host
import Ports
import Synchronization

// pgBackRest drops WAL when too much of it is waiting. The segments before such a gap may have been archived long after
// they were written, so the times of their files say nothing about how far a restore reaches.

extension PgBackRestRepository {
    /// Dates the last segment before each gap by its last commit, where that can be read.
    func dateGaps(in inventory: inout BackupInventory, by programs: String, until deadline: Instant) async {
        guard let archive = inventory.wal?.archive() else { return }
        let runs: [WALArchive.Run] = inventory.backups.compactMap { $0.log.map { archive.run(from: $0) } }
        for last in Set(runs.filter { $0.missing != nil }.compactMap(\.last)).sorted(by: >) {
            guard let file = inventory.wal?.segments[last] else { continue }
            let key: String = "\(definition.config?.path ?? "") \(number) \(file.key) \(file.modified)"
            var commit: Timestamp? = Self.lastCommits.withLock { $0[key] }
            let rest: Duration = deadline - SystemTime().instant
            if commit == nil, rest > .zero {
                let names: [String] = (0..<min(Self.maxRead, last.number)).map {
                    archive.name(of: WALArchive.Segment(timeline: last.timeline, number: last.number - $0))
                }
                commit = await lastCommit(in: names, by: programs, within: rest / 2)
            }
            guard let commit else { continue }
            Self.lastCommits.withLock { known in
                if known.count >= Self.maxRemembered { known = [:] }
                known[key] = commit
            }
            inventory.wal?.segments[last]?.modified = min(file.modified, commit + archivingDelay)
        }
    }

    /// An agent lists often, and must not download the same segments each time.
    private static let lastCommits: Mutex<[String: Timestamp]> = Mutex([:])
    /// Each backup has at most one gap that matters.
    private static let maxRemembered: Int = 1000
    /// A bulk load may fill many segments without a commit.
    private static let maxRead: UInt64 = 8
}

extension WALArchive.Run {
    /// Refuses a restore that has run out of WAL at a gap before its target, which a listing may have failed to date.
    func requireReaching(_ target: RecoveryTarget, with content: CopyDirectory.Content, in archive: WALArchive)
        throws(PortError)
    {
        let end: Timestamp? = content.lastCommit.map { $0 + .milliseconds(1) }
        guard case .time(let time) = target, let missing, content.exhaustedAt != nil, end.map({ $0 < time }) ?? true
        else { return }
        let choice: String = end.map { "\($0) or earlier" } ?? "the backup by name"
        throw PortError(
            .rejected,
            "the WAL archive lacks \(archive.name(of: missing)), which may have commits before \(time): choose \(choice)"
        )
    }
}
