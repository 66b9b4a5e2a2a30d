import Driver
import AgentFile
import CLinux
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports
import Synchronization

/// Backups in a directory of this host. It remembers those that no longer change.
final class LocalBackups: BackupStore {
    private struct Memory {
        var known: [String: BackupDirectory.Known] = [:]
        /// Since when a scan has been waiting for the disk. A second one would only wait too.
        var waitingSince: Timestamp?
    }

    private let directory: BackupDirectory
    private let memory = Mutex(Memory())

    init(_ directory: BackupDirectory) { self.directory = directory }

    var description: String { directory.directory }
    var archivingDelay: Duration { .milliseconds(250) }

    /// It returns in time even where the disk does not answer.
    func scan(at now: Timestamp, within limit: Duration) async -> Result<BackupInventory, BackupFault> {
        let before = memory.withLock { memory in
            defer { memory.waitingSince = memory.waitingSince ?? now }
            return memory
        }
        let silence = BackupFault(
            message: "\(description) has not answered since \(before.waitingSince ?? now)",
            isOurs: false
        )
        guard before.waitingSince == nil else { return .failure(silence) }
        let answer = OneShot<Result<BackupInventory, BackupFault>>()
        DedicatedThread.start { [self] in
            var known = before.known
            let seen = Result { () throws(BackupFault) in try directory.scan(at: now, &known) }
            memory.withLock { $0 = Memory(known: known) }
            answer.fulfil(seen)
        }
        async let _ = Self.giveUp(answer, silence, after: limit)
        return await answer.value
    }

    /// Cancelled when there is an answer.
    private static func giveUp<Value>(
        _ answer: OneShot<Result<Value, BackupFault>>,
        _ silence: BackupFault,
        after limit: Duration
    ) async {
        try? await Task.sleep(for: limit)
        answer.fulfil(.failure(silence))
    }

    func path(of backup: Backup) -> String? { directory.path(of: backup.name) }

    func files(of backup: Backup, until deadline: Instant) async throws(BackupFault) -> [String: Int64] {
        let path = directory.path(of: backup.name)
        return try await reading(until: deadline) { () throws(BackupFault) in
            try BackupDirectory.names(in: path).reduce(into: [String: Int64]()) {
                $0[$1] = FileTree(at: "\(path)/\($1)", isWhole: false)?.bytes
            }
        }
    }

    func read(_ name: String, _ range: Range<Int64>, until deadline: Instant) async throws(BackupFault) -> [UInt8] {
        let path = directory.path(of: name)
        return try await reading(until: deadline) { () throws(BackupFault) in
            guard let file = OpenFile(at: path), let bytes = file.bytes(at: Int(range.lowerBound), atMost: range.count)
            else {
                throw BackupFault(message: "\(path) cannot be read: \(errorText(errno))", isOurs: errno == EACCES)
            }
            return bytes
        }
    }

    private func reading<Value: Sendable>(
        until deadline: Instant,
        _ work: @escaping @Sendable () throws(BackupFault) -> Value
    ) async throws(BackupFault) -> Value {
        let answer = OneShot<Result<Value, BackupFault>>()
        DedicatedThread.start { answer.fulfil(Result(catching: work)) }
        let silence = BackupFault(message: "\(description) does not answer", isOurs: false)
        async let _ = Self.giveUp(answer, silence, after: deadline - SystemTime().instant)
        return try await answer.value.get()
    }

    func fetch(
        _ backup: Backup,
        _ archive: WALArchive?,
        into scratch: String,
        for user: String,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) -> ReadableBackup {
        ReadableBackup(path: directory.path(of: backup.name), log: directory.log)
    }
}

/// Reads the backups in a directory. It blocks for as long as the disk does.
struct BackupDirectory: Sendable {
    /// A directory that was complete. It is not read again as long as it does not change.
    struct Known: Hashable {
        var top: FileTree
        var backup: Backup
    }

    let definition: BackupDefinition
    let directory: String
    /// Where the WAL is archived; `nil` if it is not.
    let log: String?

    /// - Parameters:
    ///   - now: the time.
    ///   - known: what the last scan found; replaced by what this one finds.
    /// - Returns: the backups.
    /// - Throws: why the backups cannot be judged.
    func scan(at now: Timestamp, _ known: inout [String: Known]) throws(BackupFault) -> BackupInventory {
        let names = try Self.names(in: directory).filter(definition.isMeant)
        var inventory = BackupInventory(whole: [], unfinished: [])
        var standing: [String: Known] = [:]
        for name in names.sorted() {
            // A link leads to a backup that is counted by its own name, or that is gone.
            guard let top = FileTree(at: path(of: name), isWhole: false) else { continue }
            let old = known[name].flatMap { $0.top == top ? $0.backup : nil }
            guard let backup = old ?? FileTree(at: path(of: name)).flatMap({ backup(name, $0, at: now) }) else {
                inventory.unfinished.append(name)
                if !top.isDirectory, top.end <= now {
                    inventory.settlesIn = max(inventory.settlesIn ?? .zero, Backup.settled - (now - top.end))
                }
                continue
            }
            inventory.whole.append(backup)
            if top.isDirectory, now - backup.end >= Backup.unchanging {
                standing[name] = Known(top: top, backup: backup)
            }
        }
        known = standing
        inventory.whole.sort()
        inventory.leaveOutBrokenChains()
        inventory.log = try log(from: inventory.whole)
        return inventory
    }

    func path(of name: String) -> String { "\(directory)/\(name)" }

    // MARK: Backups

    /// `nil` for an incomplete backup.
    private func backup(_ name: String, _ tree: FileTree, at now: Timestamp) -> Backup? {
        guard now - tree.end >= Backup.settled else { return nil }
        var backup = Backup(
            name: name,
            begin: tree.begin,
            end: tree.end,
            bytes: tree.bytes,
            isDirectory: tree.isDirectory
        )
        guard tree.isDirectory, let files = try? Self.names(in: path(of: name)) else { return backup }
        if let manifest = BackupManifest(at: "\(path(of: name))/\(BackupManifest.name)") {
            (backup.begin, backup.log) = (manifest.begin, manifest.log)
            backup.version = TextFile.value("\(path(of: name))/PG_VERSION").flatMap { Int($0) }
            if manifest.isIncremental {
                let label: String? = Backup.Log.labels.firstNonNil { TextFile.read("\(path(of: name))/\($0)") }
                backup.kind = .incremental(since: label.flatMap { Backup.Log(before: $0) })
            }
            return backup
        }
        backup.hasSums = files.contains(Backup.sums)
        // The manifest is written last: without it, the backup was interrupted.
        return files.contains(where: Backup.isOfDatabase) ? nil : backup
    }

    // MARK: The WAL

    private func log(from backups: [Backup]) throws(BackupFault) -> BackupInventory.Log? {
        guard let directory = self.log else { return nil }
        return BackupInventory.Log(try archive(in: directory), after: backups) { archive, segment in
            FileTree(at: "\(directory)/\(archive.name(of: segment))")?.end
        }
    }

    /// The archived WAL; `nil` while there is none.
    private func archive(in directory: String) throws(BackupFault) -> WALArchive? {
        var names = try Self.names(in: directory)
        let segments = names.filter(WALArchive.isSegment).sorted()
        func bytes(_ name: String) -> Int64 { FileTree(at: "\(directory)/\(name)")?.bytes ?? 0 }
        guard let first = segments.first, let newest = segments.last else { return nil }
        let size = bytes(first)
        guard WALArchive.segmentSizes.contains(size) else { return nil }
        // It may still be on its way into the archive.
        if bytes(newest) < size { names.removeAll { $0 == newest } }
        return WALArchive(names, segmentBytes: UInt64(size)) { timeline in
            TextFile.read("\(directory)/\(WALArchive.history(of: timeline))")
        }
    }

    fileprivate static func names(in directory: String) throws(BackupFault) -> [String] {
        guard access(directory, R_OK | X_OK) == 0 else {
            let isMissing = errno == ENOENT || errno == ENOTDIR
            let hint = isMissing ? " (is it mounted?)" : ""
            throw BackupFault(
                message: "\(directory) cannot be read: \(errorText(errno))\(hint)",
                isOurs: errno == EACCES
            )
        }
        do { return try FileManager.default.contentsOfDirectory(atPath: directory) } catch {
            throw BackupFault(message: "\(directory) cannot be read: \(error.systemReason)", isOurs: false)
        }
    }
}

/// A file, or a directory with all below it. Links are not followed.
struct FileTree: Hashable {
    var isDirectory: Bool
    var bytes: Int64
    /// When it was made, or last changed itself, whichever is earlier: a copy is newer than its original.
    var begin: Timestamp
    /// When anything in it last changed.
    var end: Timestamp

    /// `nil` for anything else than a file or directory, and for one that cannot be read or has gone meanwhile.
    ///
    /// - Parameters:
    ///   - path: the file or directory.
    ///   - isWhole: whether the contents of a directory are read too.
    init?(at path: String, isWhole: Bool = true) {
        var status = statx()
        let mask = UInt32(STATX_BASIC_STATS) | UInt32(STATX_BTIME)
        guard statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, mask, &status) == 0 else { return nil }
        let kind = mode_t(status.stx_mode) & S_IFMT
        guard kind == S_IFREG || kind == S_IFDIR else { return nil }
        let changed = Timestamp(status.stx_mtime)
        // Not every file system stores when a file was made.
        let hasBirthTime = status.stx_mask & UInt32(STATX_BTIME) != 0
        begin = hasBirthTime ? min(changed, Timestamp(status.stx_btime)) : changed
        end = changed
        isDirectory = kind == S_IFDIR
        bytes = isDirectory ? 0 : Int64(clamping: status.stx_size)
        guard isDirectory, isWhole else { return }
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else { return nil }
        for name in names {
            guard let part = FileTree(at: "\(path)/\(name)") else { continue }
            bytes += part.bytes
            end = max(end, part.end)
        }
    }
}

extension Timestamp {
    fileprivate init(_ time: statx_timestamp) {
        self.init(milliseconds: time.tv_sec * 1000 + Int64(time.tv_nsec) / 1_000_000)
    }
}
