import Glibc
import Ports

/// A lock on a file that the kernel releases when its owner dies (flock(2)).
package final class FileLock: Sendable {
    package enum Kind: Sendable {
        /// Many may hold it at the same time.
        case shared
        case exclusive
    }

    private let file: Int32

    private init(file: Int32) { self.file = file }
    deinit { close(file) }

    /// Takes the lock; `nil` if another process holds it, or has just removed the file.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when the file cannot be opened or locked.
    package static func take(_ path: String, _ kind: Kind) throws(PortError) -> FileLock? {
        let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw PortError(.unavailable, "\(path) cannot be opened: \(errorText(errno))") }
        let lock = FileLock(file: file)
        let operation =
            switch kind {
            case .shared: LOCK_SH
            case .exclusive: LOCK_EX
            }
        guard flock(file, operation | LOCK_NB) != 0 else { return lock.stands(at: path) ? lock : nil }
        guard errno == EWOULDBLOCK else {
            throw PortError(.unavailable, "\(path) cannot be locked: \(errorText(errno))")
        }
        return nil
    }

    /// Whether other processes that want the lock find this file.
    private func stands(at path: String) -> Bool {
        var (own, other) = (stat(), stat())
        return fstat(file, &own) == 0 && stat(path, &other) == 0 && own.st_ino == other.st_ino
            && own.st_dev == other.st_dev
    }

    /// Takes the lock, and waits for it up to that long; `nil` if another process still holds it then. It blocks.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when the file cannot be opened or locked.
    package static func take(_ path: String, _ kind: Kind, within limit: Duration) throws(PortError) -> FileLock? {
        let clock = SystemTime()
        let deadline = clock.instant.advanced(by: limit)
        repeat {
            if let lock = try take(path, kind) { return lock }
            usleep(pollMicroseconds)
        } while clock.instant < deadline
        return nil
    }

    private static let pollMicroseconds: UInt32 = 5000

    /// Releases the lock, as the end of its last owner does.
    package func release() { flock(file, LOCK_UN) }
}

/// A lock that lasts exactly as long as the process that took it: a record lock of POSIX (fcntl(2), `F_SETLK`).
///
/// A lock of flock(2) would survive in a child that was just forked and has not run its program yet, and a dead agent
/// would look alive. Within one process, this lock has no effect.
package final class ProcessLock: Sendable {
    private let file: Int32

    private init(file: Int32) { self.file = file }
    deinit { close(file) }

    /// Takes the lock for this process; `nil` if another process holds it.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when the file cannot be opened or locked.
    package static func take(_ path: String) throws(PortError) -> ProcessLock? {
        let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw PortError(.unavailable, "\(path) cannot be opened: \(errorText(errno))") }
        let lock = ProcessLock(file: file)
        var region = wholeFile
        guard fcntl(file, F_SETLK, &region) != 0 else { return lock }
        guard errno == EACCES || errno == EAGAIN else {
            throw PortError(.unavailable, "\(path) cannot be locked: \(errorText(errno))")
        }
        return nil
    }

    /// Whether another living process holds the lock; false for a missing file.
    package static func isHeldByAnother(_ path: String) -> Bool {
        let file = open(path, O_RDWR | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        var region = wholeFile
        return fcntl(file, F_GETLK, &region) == 0 && region.l_type != Int16(F_UNLCK)
    }

    private static var wholeFile: flock {
        flock(l_type: Int16(F_WRLCK), l_whence: Int16(SEEK_SET), l_start: 0, l_len: 0, l_pid: 0)
    }
}
