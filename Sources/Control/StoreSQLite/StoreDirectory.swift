import Domain
import FoundationEssentials
import Glibc
import Ports
import Synchronization

/// Where a controller keeps its state: one directory with the database and the file that is locked.
package struct StoreDirectory: Hashable, Sendable, CustomStringConvertible {
    package var path: String

    package init(_ path: String) { self.path = path }

    package var description: String { path }

    /// The database. Beside it, SQLite keeps `coordination.sqlite-wal`, which belongs to it.
    package var database: String { path + "/coordination.sqlite" }

    /// The file whose lock shows that a process uses the directory.
    package var lock: String { path + "/lock" }

    /// Whether a process uses the directory now. Unlike a controller that starts, this takes no lock (proc_locks(5)).
    package var isInUse: Bool {
        var status = stat()
        guard stat(lock, &status) == 0, let locks = FileManager.default.contents(atPath: "/proc/locks") else {
            return false
        }
        return String(decoding: locks, as: UTF8.self).split(separator: "\n")
            .contains { $0.contains("FLOCK") && $0.contains(":\(status.st_ino) ") }
    }

    /// Distinguishes this directory from any copy of it on the same running host; `nil` if it is missing.
    package var fileNumber: String? {
        var status = stat()
        return stat(path, &status) == 0 ? "\(status.st_dev)-\(status.st_ino)" : nil
    }

    /// Creates the directory and an empty database, readable only for the owner, if they are missing. They survive
    /// a power failure.
    func create() throws(PortError) {
        try createPath()
        let file = open(database, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw Self.systemError("cannot create \(database)") }
        close(file)
        try Self.synchronize(path)
        try Self.synchronize(URL(fileURLWithPath: path).deletingLastPathComponent().path)
    }

    var hasDatabase: Bool { FileManager.default.fileExists(atPath: database) }

    /// Makes the directory alone.
    func createPath() throws(PortError) {
        let attributes: [FileAttributeKey: Any] = [.posixPermissions: 0o700]
        do {
            try FileManager.default.createDirectory(
                atPath: path,
                withIntermediateDirectories: true,
                attributes: attributes
            )
        } catch {
            throw PortError(.unavailable, "cannot create the data directory \(path): \(error.systemReason)")
        }
    }

    /// Changes the owner of files in the directory to the directory's owner.
    func giveToItsOwner(_ files: String...) throws(PortError) {
        var status = stat()
        guard stat(path, &status) == 0 else { throw Self.systemError("cannot access \(path)") }
        for file in files where chown(file, status.st_uid, status.st_gid) != 0 {
            throw Self.systemError("cannot give \(file) to the owner of \(path)")
        }
    }

    /// Refuses a directory in which no controller has ever worked.
    func requireDatabase() throws(PortError) {
        guard !hasDatabase else { return }
        throw PortError(
            .unavailable,
            "there is no journal in \(path) that this user can see: give the controller's data_dir with --data-dir"
        )
    }

    static func synchronize(_ path: String) throws(PortError) {
        let directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard directory >= 0 else { throw systemError("cannot open the directory \(path)") }
        defer { close(directory) }
        guard fsync(directory) == 0 else { throw systemError("cannot write the directory \(path) to disk") }
    }

    static func systemError(_ what: String) -> PortError {
        PortError(.unavailable, "\(what): \(String(cString: strerror(errno)))")
    }
}

/// An exclusive hold on a data directory, for as long as it is referenced (safety contract, 3.1 rule 6).
///
/// The kernel releases it however the process exits.
final class DirectoryLock: Sendable {
    private let file: CInt

    /// Takes the lock, or fails at once if another has it.
    init(_ directory: StoreDirectory) throws(PortError) {
        let opened = open(directory.lock, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard opened >= 0 else { throw StoreDirectory.systemError("cannot open the lock file \(directory.lock)") }
        guard flock(opened, LOCK_EX | LOCK_NB) == 0 else {
            let error = Self.refusal(of: directory, holder: Self.holder(opened))
            close(opened)
            throw error
        }
        file = opened
        // Only for the message to a second process; a full disk must not keep a controller from starting.
        let holder = Array("\(getpid())\n".utf8)
        if ftruncate(opened, 0) == 0 { _ = pwrite(opened, holder, holder.count, 0) }
    }

    deinit {
        // Unlock explicitly: a freshly forked child shares the descriptor until it calls exec.
        flock(file, LOCK_UN)
        close(file)
    }

    private static func refusal(of directory: StoreDirectory, holder: String?) -> PortError {
        guard errno == EWOULDBLOCK else { return StoreDirectory.systemError("cannot lock \(directory.lock)") }
        let holder = holder.map { "the process \($0)" } ?? "another process"
        return PortError(.unavailable, "the data directory \(directory) is in use by \(holder): stop that one first")
    }

    /// The process ID written in the lock file.
    private static func holder(_ file: CInt) -> String? {
        let saved = errno
        defer { errno = saved }
        var bytes = [UInt8](repeating: 0, count: 20)
        let count = pread(file, &bytes, bytes.count, 0)
        let text = String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
        return Int32(text.filter { $0 != "\n" }).map { String($0) }
    }
}

/// Reserved disk space for a store: a full disk must not prevent a failover from being recorded.
final class StoreSpace: Sendable {
    private let directory: StoreDirectory
    private let watch = Mutex(ResourceTracker())
    /// Whether the store is using the reserve, in which case free space does not mean that the disk has recovered.
    private let isInUse = Mutex(false)

    init(in directory: StoreDirectory) {
        self.directory = directory
        keep()
    }

    private var path: String { directory.path + "/reserve" }

    /// Allocates the reserve, unless it already exists or would itself fill the disk.
    func keep() {
        var status = stat()
        guard stat(path, &status) != 0, let free = DiskSpace(at: directory.path)?.free, free >= 2 * Self.size else {
            return
        }
        let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { return }
        defer { close(file) }
        guard posix_fallocate(file, 0, off_t(Self.size)) == 0 else {
            unlink(path)
            return
        }
        isInUse.withLock { $0 = false }
    }

    /// Releases the reserve to the store. Returns whether there was one.
    func use() -> Bool {
        guard unlink(path) == 0 else { return false }
        isInUse.withLock { $0 = true }
        return true
    }

    /// Why operators must free disk space; `nil` while there is enough.
    var shortage: String? {
        let disk = HostResource.disks(of: [(directory.path, "no failover can be recorded, and none begins")])
        if let found = watch.withLock({ $0.shortages(of: disk) }).first { return "\(found.subject): \(found.text)" }
        guard isInUse.withLock({ $0 }) else { return nil }
        return
            "the disk of \(directory) was full, and the store is using its last \(Self.size >> 20) MB of reserved space: free some space"
    }

    /// Enough for the records of hundreds of failovers.
    private static let size: UInt64 = 8 << 20
}
