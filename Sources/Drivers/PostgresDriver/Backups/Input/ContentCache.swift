import AgentFile
import BackupStorage
import Domain
import Driver
import Host
import Synchronization

/// Decides which stored backups are read, and reads each only once.
final class ContentCache: Sendable {
    private let definition: BackupDefinition
    private let scanner: any BackupScanner
    private let contents: Mutex<[StoredFile: BackupContent]> = Mutex([:])
    private let clock = SystemTime()

    init(_ definition: BackupDefinition, scanner: any BackupScanner) {
        (self.definition, self.scanner) = (definition, scanner)
    }

    /// Files that the agent does not restore may have any format.
    private var isOpaque: Bool { definition.restore == nil }

    /// Reads the backups that a report announces, as far as the time allows. They must be sorted.
    func survey(_ backups: inout [Backup], with reader: ContentReader) async {
        let files: [StoredFile] = backups.map(reader.store.file)
        let listed: Set<StoredFile> = Set(files)
        let known: [StoredFile: BackupContent] = contents.withLock { contents in
            contents = contents.filter { listed.contains($0.key) }
            return contents
        }
        let pending: [Int] = backups.indices.reversed().filter { backups[$0].condition == .unread }
        let jobs: [[Int]] = Dictionary(grouping: pending) { BackupLayout.job(of: backups[$0].name) }.values
            .sorted { $0[0] > $1[0] }
        let samples: [Int] = jobs.prefix(Self.maxJobs).flatMap { [$0[0], $0[$0.count - 1]] }
        let bases: [Int] = pending.filter { backups[$0].log != nil }
        var order: [Int] = Array(pending.prefix(3))
        for more in [samples, Array(pending.suffix(1)), bases, Array(pending.prefix(Self.maxRead))] { order += more }
        for index in pending { if let content = known[files[index]] { apply(content, to: &backups[index]) } }
        let end: Instant = min(reader.deadline, clock.instant + Self.maxSurvey)
        var read: Set<Int> = []
        for index in order where known[files[index]] == nil && clock.instant < end && read.insert(index).inserted {
            let isThorough: Bool = backups[index].settles != nil && files[index].bytes <= ContentInspection.maxExpanded
            let result: Backup = await inspect(backups[index], with: reader, isThorough: isThorough)
            if clock.instant < reader.deadline { backups[index] = result }
        }
        for index in pending where backups[index].condition == .unread {
            if backups[index].log != nil { backups[index].condition = .intact }
            backups[index].awaitSettling()
        }
        if !isOpaque { Self.dismissOtherJobs(jobs, in: &backups, expectsArchives: definition.member != nil) }
    }

    func inspect(_ listed: Backup, with reader: ContentReader, isThorough: Bool = true) async -> Backup {
        var backup: Backup = listed
        let file: StoredFile = reader.store.file(of: backup)
        if let known = contents.withLock({ $0[file] }) {
            apply(known, to: &backup)
            if backup.condition != .unread { return backup }
        }
        let inspection = ContentInspection(
            scanner: scanner,
            reader: reader,
            definition: definition,
            isThorough: isThorough
        )
        do throws(BackupFault) {
            let content: BackupContent = try await inspection.content(of: backup)
            contents.withLock { $0[file] = content }
            apply(content, to: &backup)
        } catch {
            // Files that the agent can only list are still judged by their age and size.
            backup.condition = isOpaque ? .intact : .unreadable(error.message)
            backup.awaitSettling()
        }
        return backup
    }

    private func apply(_ content: BackupContent, to backup: inout Backup) {
        switch content {
        case .dump(let dump, let isProven):
            (backup.dump, backup.version, backup.condition) = (dump, dump.version, .intact)
            if isProven { return }
        case .base(let system): (backup.system, backup.condition) = (system, .intact)
        case .partlyRead(let dump): (backup.dump, backup.version, backup.condition) = (dump, dump?.version, .unread)
        case .damaged(let reason, let dump): (backup.dump, backup.condition) = (dump, .damaged(reason))
        case .other(let reason): backup.condition = isOpaque ? .intact : .unrecognized(reason)
        case .empty:
            // Any other empty file may be a marker or a lock.
            let isBackup: Bool = isOpaque || backup.bytes > 0 || BackupLayout.hasBackupSuffix(backup.name)
            let reason: String = "it is empty: check the backup job"
            backup.condition = isBackup ? .damaged(reason) : .unrecognized(reason)
        }
        backup.awaitSettling()
    }

    /// Beside the dumps there may be a series of uploads or of roles. Its unread files are no backups either.
    private static func dismissOtherJobs(_ jobs: [[Int]], in backups: inout [Backup], expectsArchives: Bool) {
        let recognized: [[Int]] = jobs.map { $0.filter { backups[$0].dump != nil || backups[$0].log != nil } }
        let newest: Timestamp? = recognized.filter { $0.count > 1 }.map { backups[$0[0]].end }.max()
        for (job, own) in zip(jobs, recognized).prefix(maxJobs) where own.isEmpty {
            let isOther: Bool = [job[0], job[job.count - 1]].allSatisfy {
                if case .unrecognized = backups[$0].condition { true } else { false }
            }
            let last: Backup = backups[job[0]]
            let isBeside: Bool = newest.map { last.end - $0 < CommandLimits.day } ?? false
            let isArchive: Bool = [".tar", ".tgz", ".zip"].contains { last.name.contains($0) }
            guard isOther || isBeside && isArchive && !expectsArchives else { continue }
            for index in job {
                switch backups[index].condition {
                case .unread, .unreadable:
                    backups[index].condition = .unrecognized("no dump was found in files with such names")
                case .intact, .unfinished, .damaged, .unrecognized: break
                }
            }
        }
    }

    /// More than a report lists.
    private static let maxRead: Int = RecoveryPointList.maxCount + 8
    private static let maxJobs: Int = 16
    /// A restore waits for the survey, and reads the selected backup in any case.
    private static let maxSurvey: Duration = .seconds(10)
}

extension Backup {
    /// Nothing that was read of a file that may still grow is final.
    fileprivate mutating func awaitSettling() {
        if let settles { condition = .unfinished("it may still be growing", settles: settles) }
    }
}
