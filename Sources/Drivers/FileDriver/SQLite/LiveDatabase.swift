import Domain
import Glibc
import Host
import Ports
import SQLite

/// Copies one committed state of a database that an application may be writing to. Calls block.
///
/// - While nothing writes to it, its files are copied as they are, without a lock. If they have not changed meanwhile,
///   the copy is what a crash would have left (sqlite.org, "How To Corrupt An SQLite Database File", 1.2).
/// - In WAL mode, SQLite's backup API reads a snapshot, which blocks no writer. If SQLite cannot open it, the
///   database is copied and then its WAL, as in a base backup. That is valid unless the WAL has started again.
/// - With a rollback journal, every reader blocks the writers, and the backup API either does so for the whole copy or
///   starts again after each write. So the file is copied without a lock, and then corrected under SQLite's shared
///   lock, which a timer releases in time.
struct LiveDatabase {
    /// Why there is no consistent copy.
    struct Unavailable: Error, CustomStringConvertible {
        let description: String
    }

    private let source: SQLiteFile
    private let target: SQLiteFile
    private let work: FileWork

    /// The target is in a private directory.
    init(_ source: SQLiteFile, to target: SQLiteFile, _ work: FileWork) {
        (self.source, self.target, self.work) = (source, target, work)
    }

    /// The copy needs no journal, and has the time of the last write.
    func copy() throws {
        var reason: String = "it is written without SQLite's locks"
        for attempt in 1...Self.maxAttempts {
            let state: State = try State(of: source)
            do {
                if try copy(from: state, isRetry: attempt > 1) {
                    return try target.parent.file(target.name).setModified(state.modified)
                }
            } catch let error as Unavailable {
                reason = error.description
            }
            // Writers catch up.
            try pause(for: .milliseconds(500 * attempt))
        }
        throw Unavailable(description: reason)
    }

    private func copy(from state: State, isRetry: Bool) throws -> Bool {
        // A write within the same tick of the file system's clock would leave no trace.
        try pause(for: state.unsettled)
        let file: OpenEntry = try source.parent.file(source.name)
        if state.usesWAL {
            // Without a WAL nobody has it open, and a connection would create one.
            if !source.needsRecovery, try copyIfUnchanged(state) { return true }
            guard source.status(of: "-wal") != nil || isRetry else { return false }
            do { try copySnapshot() } catch let error as Unavailable {
                guard try copyWithinOneWAL() else { throw error }
            }
            return true
        }
        // With a journal in memory, only the lock shows that a transaction is half written.
        let isExplained: Bool = !SharedLock.isExcluded(from: file) || isRetry && source.status(of: "-journal") != nil
        if isExplained, try copyIfUnchanged(state) { return true }
        return try copyUnderLock(of: file)
    }

    private func copyIfUnchanged(_ state: State) throws -> Bool {
        try copyFiles { try State(of: source) == state }
    }

    /// Each try has less to correct than the one before.
    private func copyWithinOneWAL() throws -> Bool {
        func generation() -> [UInt8] { (try? source.parent.file(source.name + "-wal").head(Self.walHeaderSize)) ?? [] }
        for _ in 1...Self.maxAttempts {
            let before: [UInt8] = generation()
            guard before.count == Self.walHeaderSize else { return false }
            if try copyFiles(while: { generation() == before }) { return true }
        }
        return false
    }

    private func copyUnderLock(of file: OpenEntry) throws -> Bool {
        try target.parent.file(target.name, flags: O_RDWR | O_CREAT).assimilate(to: file, proceeds: work.proceed)
        let lock: SharedLock = try SharedLock(on: file, patience: Self.lockPatience, work)
        defer { lock.release() }
        let state: State = try State(of: source)
        guard !state.usesWAL, state.isOf(try file.status()) else { return false }
        // A writer may begin its journal meanwhile. That holds only what the database still has.
        let isCopied: Bool = try copyFiles(then: lock.release) { try State(of: source).hasDatabase(of: state) }
        guard isCopied || lock.isHeld else {
            throw Unavailable(description: "copying it would block its writers for too long; use journal_mode = WAL")
        }
        return isCopied
    }

    private func copyFiles(then unlock: () -> Void = {}, while isUnchanged: () throws -> Bool) throws -> Bool {
        struct Changed: Error {}
        guard let author = source.author else { throw SystemFailure(ENOENT) }
        var pieces: Int = 0
        do {
            try target.assimilate(to: source) {
                try work.proceed()
                if pieces.isMultiple(of: Self.piecesPerCheck), try !isUnchanged() { throw Changed() }
                pieces += 1
            }
            guard try isUnchanged() else { return false }
        } catch is Changed {
            return false
        } catch let failure as SystemFailure where failure.number == ENOENT {
            // Its journal has been deleted.
            return false
        }
        unlock()
        try explainingFailure { try target.recover(as: author, work) }
        return true
    }

    /// As its owner, so that the application can use a `-wal` or `-shm` file that this creates.
    private func copySnapshot() throws {
        guard let owner = source.status() else { throw SystemFailure(ENOENT) }
        guard [0, owner.st_uid].contains(geteuid()) || source.status(of: "-shm") != nil else {
            throw Unavailable(description: "it belongs to another user; run Holdfast as root")
        }
        try target.removeCompanions()
        _ = try target.parent.file(target.name, flags: O_RDWR | O_CREAT | O_TRUNC)
        try target.lend(to: owner, work) {
            try explainingFailure { try source.open(.shared).copy(to: target.open(.owned), proceeds: work.proceed) }
        }
        try target.removeCompanions()
    }

    private func explainingFailure(_ body: () throws -> Void) throws {
        do { try body() } catch let error as DatabaseError {
            switch error.kind {
            case .diskFull: throw SystemFailure(ENOSPC)
            case .locked: throw SharedLock.refusal
            case .damaged, .constraintViolated, .other: throw Unavailable(description: error.message)
            }
        }
    }

    private func pause(for duration: Duration) throws {
        let end: Instant = SystemTime().instant + duration
        while SystemTime().instant < end {
            try work.proceed()
            usleep(5000)
        }
    }

    private static let maxAttempts: Int = 4
    private static let lockPatience: Duration = .seconds(3)
    /// Its salt changes whenever the WAL starts again.
    private static let walHeaderSize: Int = 32
    private static let piecesPerCheck: Int = 64
}

/// What every write to a database or its journals changes.
private struct State: Equatable {
    private let header: [UInt8]
    private let inode: ino_t
    /// Of the database, its WAL and its journal.
    private let versions: [[Int]]
    private let times: [Int]

    init(of file: SQLiteFile) throws {
        let database: OpenEntry = try file.parent.file(file.name)
        let own: stat = try database.status()
        // A reader creates and removes an empty WAL, and as root, it changes the owner of one.
        let journals: [stat?] = SQLiteFile.journals.map { file.status(of: $0).flatMap { $0.st_size > 0 ? $0 : nil } }
        (header, inode) = (try database.head(SQLiteFile.headerSize), own.st_ino)
        versions = ([own] + journals).map { $0.map { [$0.st_size, Self.nanoseconds($0.st_mtim)] } ?? [] }
        times = versions.compactMap(\.last)
    }

    var usesWAL: Bool { SQLiteFile.declaresWAL(header) || !versions[1].isEmpty }

    var modified: timespec {
        let time: Int = max(times.max() ?? 0, 0)
        return timespec(tv_sec: time / Self.second, tv_nsec: time % Self.second)
    }

    /// How long a write could still get the same time as the last one. Some file systems store whole seconds.
    var unsettled: Duration {
        let last: timespec = modified
        let tick: Duration = last.tv_nsec == 0 ? .seconds(2) : .milliseconds(30)
        let age: Duration =
            SystemTime().wall - Timestamp(milliseconds: Int64(last.tv_sec * 1000 + last.tv_nsec / 1_000_000))
        return min(tick, tick - age)
    }

    func isOf(_ file: stat) -> Bool { file.st_ino == inode }

    func hasDatabase(of other: State) -> Bool {
        header == other.header && inode == other.inode && versions.prefix(2) == other.versions.prefix(2)
    }

    private static func nanoseconds(_ time: timespec) -> Int { time.tv_sec &* second &+ time.tv_nsec }

    private static let second: Int = 1_000_000_000
}

/// SQLite's shared lock on a database with a rollback journal (sqlite.org, "File Locking And Concurrency"). It expires,
/// even if the thread that has taken it hangs on a disk.
final class SharedLock: Sendable {
    private let file: OpenEntry
    private let expiry: Instant

    /// The lock belongs to the open file, which must serve no other lock.
    init(on file: OpenEntry, patience: Duration, _ work: FileWork) throws {
        let deadline: Instant = SystemTime().instant + patience
        // A writer that waits for readers holds the pending byte. A busy one leaves only short gaps.
        while !Self.set(F_RDLCK, Self.pending, file) || !Self.set(F_RDLCK, Self.shared, file) {
            _ = Self.set(F_UNLCK, Self.pending, file)
            try work.proceed()
            guard SystemTime().instant < deadline else { throw Self.refusal }
            usleep(100)
        }
        _ = Self.set(F_UNLCK, Self.pending, file)
        (self.file, expiry) = (file, SystemTime().instant + Self.lifetime)
        let hasTimer: Bool = DedicatedThread.startAtOnce { [self] in
            while isHeld { usleep(10_000) }
            release()
        }
        guard hasTimer else {
            release()
            throw SystemFailure(EAGAIN)
        }
    }

    var isHeld: Bool { SystemTime().instant < expiry }

    func release() { _ = Self.set(F_UNLCK, Self.shared, file) }

    /// Whether a writer has the exclusive lock.
    static func isExcluded(from file: OpenEntry) -> Bool {
        var region: flock = region(F_RDLCK, shared)
        return fcntl(file.descriptor, getLock, &region) == 0 && region.l_type != Int16(F_UNLCK)
    }

    static let refusal = LiveDatabase.Unavailable(
        description: "the application keeps it locked while it writes; turn off locking_mode = EXCLUSIVE"
    )

    private static func set(_ type: Int32, _ bytes: Range<Int>, _ file: OpenEntry) -> Bool {
        var region: flock = region(type, bytes)
        return fcntl(file.descriptor, setLock, &region) == 0
    }

    private static func region(_ type: Int32, _ bytes: Range<Int>) -> flock {
        flock(l_type: Int16(type), l_whence: Int16(SEEK_SET), l_start: bytes.lowerBound, l_len: bytes.count, l_pid: 0)
    }

    /// A waiting writer tries again every 100 ms, so it is delayed by less than a second.
    private static let lifetime: Duration = .milliseconds(700)
    private static let pending: Range<Int> = 0x4000_0000..<0x4000_0001
    private static let shared: Range<Int> = 0x4000_0002..<0x4000_0200
    /// `F_OFD_GETLK` and `F_OFD_SETLK` (fcntl(2)). Closing any descriptor of the file would release a lock of the process.
    private static let getLock: Int32 = 36
    private static let setLock: Int32 = 37
}
