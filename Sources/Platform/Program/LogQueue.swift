import DequeModule
import Dispatch
import Glibc
import Ports
import Synchronization

/// Writes a log on a thread of its own, so that no lease waits for its reader or its disk (safety contract, 3.1).
///
/// O_NONBLOCK would not do: files ignore it, and it would affect every process that shares the pipe.
package final class LogQueue: Sendable {
    private struct Backlog {
        var lines: Deque<[UInt8]> = []
        var size: Int = 0
        /// How many lines were dropped since the last notice.
        var dropped: Int = 0
        /// Everything is written, and the thread waits for `wakeUp`.
        var isIdle: Bool = true
        /// The last write returned an error, as on a full disk or without a reader.
        var isFailing: Bool = false
    }

    private enum Entry {
        case line([UInt8])
        case gap(Int)
    }

    private let descriptor: Int32
    private let capacity: Int
    private let backlog = Mutex<Backlog>(Backlog())
    private let wakeUp = DispatchSemaphore(value: 0)

    /// The thread lasts as long as the process.
    ///
    /// - Parameters:
    ///   - descriptor: where the log goes.
    ///   - capacity: how many bytes may wait; by default several thousand lines.
    ///   - notice: makes the line that takes the place of so many dropped ones.
    package init(to descriptor: Int32, capacity: Int = 1 << 20, notice: @escaping @Sendable (Int) -> String) {
        (self.descriptor, self.capacity) = (descriptor, capacity)
        let work: @Sendable () -> Void = { self.run(notice) }
        if !DedicatedThread.startAtOnce(work) { DedicatedThread.start(work) }
    }

    /// Queues a line, including its line break, and never waits. The oldest lines make room for it.
    ///
    /// - Returns: whether everything before it has been written.
    @discardableResult
    package func add(_ line: [UInt8]) -> Bool {
        let wasIdle: Bool = backlog.withLock { backlog in
            defer { backlog.isIdle = false }
            guard line.count <= capacity else {
                backlog.dropped += 1
                return backlog.isIdle
            }
            backlog.lines.append(line)
            backlog.size += line.count
            while backlog.size > capacity, let oldest = backlog.lines.popFirst() {
                backlog.size -= oldest.count
                backlog.dropped += 1
            }
            return backlog.isIdle
        }
        if wasIdle { wakeUp.signal() }
        return wasIdle
    }

    /// Waits until everything is written, at most for the limit. It gives up sooner if the log accepts nothing.
    package func flush(within limit: Duration) {
        let deadline: ContinuousClock.Instant = .now + limit
        var progress: (size: Int, at: ContinuousClock.Instant) = (0, .now)
        while ContinuousClock.now < deadline, progress.at.duration(to: .now) < Self.maxStall {
            let (isIdle, isFailing, size): (Bool, Bool, Int) = backlog.withLock { ($0.isIdle, $0.isFailing, $0.size) }
            if isIdle { return }
            // While the log has room, the thread only lacks processor time.
            if size != progress.size || !isFailing && hasRoom { progress = (size, .now) }
            usleep(1000)
        }
    }

    /// Short, because an agent's successor has to start before the lease ends.
    private static let maxStall: Duration = .milliseconds(250)
    private static let retryMicroseconds: UInt32 = 100_000

    private var hasRoom: Bool {
        var request = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        return poll(&request, 1, 0) == 1
    }

    private func run(_ notice: (Int) -> String) {
        // A write can raise SIGPIPE, SIGXFSZ or SIGTTOU, which would end or stop the process.
        var signals = sigset_t()
        sigfillset(&signals)
        pthread_sigmask(SIG_BLOCK, &signals, nil)
        while true {
            wakeUp.wait()
            while let entry = takeNext() {
                switch entry {
                case .line(let line): write(line)
                case .gap(let count): write(Array("\(notice(count))\n".utf8))
                }
            }
        }
    }

    private func takeNext() -> Entry? {
        backlog.withLock { backlog in
            guard backlog.dropped == 0 else { return .gap(exchange(&backlog.dropped, with: 0)) }
            guard let line = backlog.lines.popFirst() else {
                backlog.isIdle = true
                return nil
            }
            backlog.size -= line.count
            return .line(line)
        }
    }

    /// Retries after any error: a disk is cleaned up, and a named pipe gets a new reader.
    private func write(_ line: [UInt8]) {
        var rest: ArraySlice<UInt8> = line[...]
        while !rest.isEmpty {
            rest = rest.write(to: descriptor)
            let isFailing: Bool = !rest.isEmpty
            backlog.withLock { $0.isFailing = isFailing }
            if isFailing { usleep(Self.retryMicroseconds) }
        }
    }
}

extension ArraySlice<UInt8> {
    /// Blocks until all is written, or a write fails.
    ///
    /// - Returns: what was not written.
    func write(to descriptor: Int32) -> ArraySlice<UInt8> {
        var rest: ArraySlice<UInt8> = self
        while !rest.isEmpty {
            let count: Int = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            guard count > 0 || count < 0 && errno == EINTR else { break }
            rest = rest.dropFirst(Swift.max(count, 0))
        }
        return rest
    }
}
