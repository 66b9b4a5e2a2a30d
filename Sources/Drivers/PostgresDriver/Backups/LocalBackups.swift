import BackupStorage
import Driver
import CLinux
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports
import Synchronization

/// Backups in a directory of this host. It remembers those that no longer change.
final class LocalBackups: BackupScanner {
    private struct Memory {
        var known = BackupDirectory.Known()
        /// Since when a scan has been waiting for the disk. A second one would only wait too.
        var waitingSince: Timestamp?
    }

    private let directory: BackupDirectory
    private let memory = Mutex(Memory())

    init(_ directory: BackupDirectory) { self.directory = directory }

    var store: any BackupStore { disk }
    private var disk: DirectoryStore { DirectoryStore(directory.directory) }

    /// It returns in time even where the disk does not answer.
    func scan(at now: Timestamp, within limit: Duration) async throws(BackupFault) -> StoreListing {
        func claim() -> Memory {
            memory.withLock { memory in
                defer { memory.waitingSince = memory.waitingSince ?? now }
                return memory
            }
        }
        // The check and the preflight may scan at the same time.
        let deadline: Instant = SystemTime().instant + limit
        var before: Memory = claim()
        while before.waitingSince != nil, SystemTime().instant < deadline,
            (try? await Task.sleep(for: .milliseconds(10))) != nil
        {
            before = claim()
        }
        let silence = BackupFault(
            message: "\(disk) has not answered since \(before.waitingSince ?? now)",
            isOurs: false
        )
        guard before.waitingSince == nil else { throw silence }
        return try await disk.reading(until: deadline, or: silence) { [self, before] () throws(BackupFault) in
            var known = before.known
            defer { memory.withLock { $0 = Memory(known: known) } }
            return try directory.scan(at: now, &known)
        }
    }

    func files(of backup: Backup, until deadline: Instant) async throws(BackupFault) -> [String: StoredFile] {
        let path = directory.path(of: backup.name)
        return try await disk.reading(until: deadline) { () throws(BackupFault) in
            try BackupDirectory.names(in: path).reduce(into: [String: StoredFile]()) {
                $0[$1] = StoredFile(at: "\(path)/\($1)", named: "\(backup.name)/\($1)")
            }
        }
    }

    func fetch(_ backup: Backup, wal _: [StoredFile], into _: CopyDirectory) async throws(PortError) -> ReadableBackup {
        ReadableBackup(path: directory.path(of: backup.name), log: directory.log)
    }
}

/// Reads the backups in a directory. It blocks for as long as the disk does.
struct BackupDirectory: Sendable {
    /// What has not changed for long, and is not read again.
    struct Known {
        var directories: [String: (top: FileTree, backup: Backup)] = [:]
        var wal: [String: StoredFile] = [:]
    }

    let layout: BackupLayout
    let directory: String
    /// Where the WAL is archived; `nil` if it is not.
    let log: String?

    /// - Parameters:
    ///   - now: the time.
    ///   - known: what the last scan found; replaced by what this one finds.
    /// - Returns: the backups.
    /// - Throws: why the backups cannot be judged.
    func scan(at now: Timestamp, _ known: inout Known) throws(BackupFault) -> StoreListing {
        var (listing, standing): (StoreListing, Known) = (StoreListing(backups: []), Known())
        var pending: [String] = try Self.names(in: directory)
        let archive: DirectoryIdentity? = log.flatMap { DirectoryIdentity($0) }
        while let name = pending.popLast() {
            guard listing.backups.count <= BackupFacts.maxListed else {
                let problem: String = "\(directory) has more than \(BackupFacts.maxListed) backups"
                throw BackupFault(message: "\(problem): remove old ones, or set names", isOurs: true)
            }
            // A link leads to a backup that is counted by its own name, or that is gone.
            guard let top = FileTree(at: path(of: name), isWhole: false) else { continue }
            guard top.isDirectory else {
                if layout.admits(file: name) { listing.backups.append(Backup(name, top, at: now)) }
                continue
            }
            guard layout.enters(name), archive == nil || DirectoryIdentity(path(of: name)) != archive else { continue }
            var found: Backup? = known.directories[name].flatMap { $0.top == top ? $0.backup : nil }
            if found == nil {
                let files: [String]? = try? Self.names(in: path(of: name))
                if let files, !layout.isOneBackup(files) {
                    pending += files.map { "\(name)/\($0)" }
                } else if layout.matches(name) {
                    found = backup(name, top, with: files, at: now)
                }
            }
            guard let found else { continue }
            listing.backups.append(found)
            if found.condition == .unread, now - found.end >= Backup.unchanging {
                standing.directories[name] = (top, found)
            }
        }
        if let log {
            let files: [StoredFile] = try Self.names(in: log).compactMap {
                known.wal[$0] ?? StoredFile(at: "\(log)/\($0)", named: $0)
            }
            for file in files where file.isFullSize && now - file.modified >= Backup.unchanging {
                standing.wal[file.name] = file
            }
            listing.wal = files
        }
        known = standing
        return listing
    }

    func path(of name: String) -> String { "\(directory)/\(name)" }

    /// A backup that is a directory. `files` is `nil` if it cannot be listed.
    private func backup(_ name: String, _ top: FileTree, with files: [String]?, at now: Timestamp) -> Backup {
        let path: String = path(of: name)
        var backup = Backup(name, FileTree(at: path) ?? top, at: now)
        guard let files else {
            backup.condition = .unfinished("the agent cannot read this directory", settles: nil)
            return backup
        }
        guard let manifest = BackupManifest(at: "\(path)/\(BackupManifest.name)") else {
            backup.hasSums = files.contains(Backup.sums)
            if files.contains(where: Backup.isOfDatabase) { backup.condition = Backup.lackOfManifest(among: files) }
            return backup
        }
        (backup.begin, backup.log) = (manifest.begin, manifest.log)
        backup.version = TextFile.value("\(path)/PG_VERSION").flatMap { Int($0) }
        if manifest.isIncremental {
            let label: String? = Backup.Log.labels.firstNonNil { TextFile.read("\(path)/\($0)") }
            backup.kind = .incremental(since: label.flatMap { Backup.Log(before: $0) })
        }
        // The last act of pg_basebackup is to rename the manifest. A copy may begin with it.
        var status = statx()
        if statx(AT_FDCWD, "\(path)/\(BackupManifest.name)", 0, UInt32(STATX_BASIC_STATS), &status) == 0,
            Timestamp(status.stx_ctime) + .milliseconds(1) >= backup.end,
            files.contains("global") || files.contains(where: { $0.hasPrefix("base.tar") })
        {
            backup.settles = nil
        }
        return backup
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

extension Backup {
    fileprivate init(_ name: String, _ tree: FileTree, at now: Timestamp) {
        self.init(name: name, begin: tree.begin, end: tree.end, bytes: tree.bytes, isDirectory: tree.isDirectory)
        // A time far in the future is for the catalog to judge.
        if now - end < BackupFacts.settling, end - now < .seconds(300) { settles = end + BackupFacts.settling }
    }
}

extension StoredFile {
    /// It follows links.
    fileprivate init?(at path: String, named name: String) {
        var status = statx()
        guard statx(AT_FDCWD, path, 0, UInt32(STATX_BASIC_STATS), &status) == 0 else { return nil }
        self.init(key: path, name: name, bytes: Int64(clamping: status.stx_size), modified: Timestamp(status.stx_mtime))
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
