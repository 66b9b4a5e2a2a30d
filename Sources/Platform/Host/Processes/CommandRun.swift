import CLinux
import Dispatch
import Domain
import Glibc
import Ports
import Synchronization

/// One run of a command, in its own session and process group, that always returns within its limits.
///
/// Each run has its own threads: a fence must not wait in a pool behind slow checks, and a program that the kernel
/// holds (on a stalled disk) must block only its own thread. For the same reason this is not a library's `run`: those
/// return only when the process has been reaped.
package final class CommandRun: Sendable {
    private let command: Command
    private let limits: CommandLimits
    private let end = OneShot<CommandEnd>()
    private let stopSignal = StopSignal()
    private let gone = Atomic(false)

    package init(_ command: Command, limits: CommandLimits) {
        self.command = command
        self.limits = limits
    }

    /// Runs the command. Call it once. Cancelling the task changes nothing; ``stop()`` does.
    ///
    /// - Parameters:
    ///   - admit: if given, it is called with the id of the process before the command does anything, on a thread that
    ///     may block. If it returns false, or this process exits before it returns, the command does nothing.
    ///   - output: called with pieces of standard output and error as they come, on the same thread.
    /// - Returns: how it ended.
    package func run(
        admit: (@Sendable (pid_t) -> Bool)? = nil,
        output: @escaping @Sendable (ArraySlice<UInt8>) -> Void = { _ in }
    ) async -> CommandEnd {
        let hasStarted = DispatchSemaphore(value: 0)
        let refusal: String? = EpochGuard.refusal
        guard refusal == nil,
            DedicatedThread.startAtOnce({ [self] in work(hasStarted: hasStarted, admit: admit, output: output) })
        else {
            gone.store(true, ordering: .releasing)
            return .notStarted(refusal ?? "the host has no free threads")
        }
        // Without it only the time for starting has no limit.
        _ = DedicatedThread.startAtOnce { [self] in giveUp(waitingFor: hasStarted) }
        return await end.value
    }

    /// Ends the command: SIGTERM to its group, SIGKILL after the grace period. ``run(admit:output:)`` returns when it
    /// has ended.
    package func stop() { stopSignal.raise() }

    /// Ends the command unless it has ended by itself when late output is no longer awaited.
    package func stopAfterLateOutput() {
        DispatchQueue.global().asyncAfter(deadline: .now() + Self.lateOutputTimeout / .seconds(1)) { self.stop() }
    }

    /// How long output is awaited after a hook has exited. A filter such as `exec > >(tee log)` ends a moment later,
    /// but a daemon never does.
    static let lateOutputTimeout: Duration = .seconds(1)

    /// Whether the process is gone, or never was.
    package var isGone: Bool { gone.load(ordering: .acquiring) }

    private func work(
        hasStarted: DispatchSemaphore,
        admit: ((pid_t) -> Bool)?,
        output: (ArraySlice<UInt8>) -> Void
    ) {
        // If that fails, the agent logs it and a command fence guarantees nothing, but closing commands must still run.
        try? HostView.enter()
        let spawned = ChildProcess.spawn(command, isHeld: admit != nil)
        hasStarted.signal()
        switch spawned {
        case .failure(let failure):
            gone.store(true, ordering: .releasing)
            end.fulfil(.notStarted(failure.reason))
        case .success(let child):
            // It was abandoned while starting, and must not act late.
            let isAdmitted = !end.isFulfilled && (admit?(child.pid) ?? true) && (admit == nil || !stopSignal.isRaised)
            if isAdmitted { child.releaseHold() } else { child.signalGroup(SIGKILL) }
            let watched = ChildWatch(
                child: child,
                limits: limits,
                stop: stopSignal,
                awaitsLateOutput: command.sparesBackgroundProcesses
            ).watch(output: output)
            let result = isAdmitted ? watched : .notStarted("it was not admitted")
            if result == .leftBehind { end.fulfil(result) }
            child.reap()
            if command.sparesBackgroundProcesses { child.discardLaterOutput() }
            gone.store(true, ordering: .releasing)
            end.fulfil(result)
        }
    }

    /// Starting a process may hang where its program is on a disk that does not answer, and no signal can interrupt it.
    private func giveUp(waitingFor hasStarted: DispatchSemaphore) {
        guard hasStarted.wait(timeout: .now() + limits.starting / .seconds(1)) == .timedOut else { return }
        end.fulfil(.leftBehind)
    }
}

extension CommandRun {
    /// Runs a command of whose output only the end matters.
    ///
    /// - Returns: how it ended, and the end of what it printed, on one line.
    package func runQuietly() async -> (end: CommandEnd, lastOutput: String) {
        let tail = OutputTail()
        let end = await run(output: { tail.append($0) })
        return (end, tail.text)
    }
}

extension Command {
    /// The lines in the last 256 KiB of its output; `nil` unless it succeeds in time.
    package func outputLines(within limit: Duration) async -> [String]? {
        let tail: OutputTail = OutputTail(size: 256 << 10)
        let limits: CommandLimits = CommandLimits(timeout: limit, starting: limit)
        let end: CommandEnd = await CommandRun(self, limits: limits).run(output: { tail.append($0) })
        return end == .exited(0) ? tail.written.fields(separatedBy: "\n") : nil
    }

    /// How it ends, and its last line. Each line is passed on as it comes.
    package func run(
        within limit: Duration,
        onOutput: @escaping @Sendable (String) -> Void
    ) async -> (CommandEnd, lastOutput: String) {
        let printed = Mutex((lines: LineCutter(), last: ""))
        @Sendable func take(_ lines: [String]) {
            for line in lines.map(\.trimmed) where !line.isEmpty {
                printed.withLock { $0.last = line }
                onOutput(line)
            }
        }
        let limits = CommandLimits(timeout: limit, starting: min(limit, CommandLimits.slowStartTimeout))
        let end = await CommandRun(self, limits: limits).run(output: { piece in
            take(printed.withLock { $0.lines.cut(piece) })
        })
        take(printed.withLock { $0.lines.rest() }.map { [$0] } ?? [])
        return (end, printed.withLock { $0.last })
    }
}

/// Follows one process to its end on the calling thread: reads its output, enforces its limits, and ends it on request.
struct ChildWatch {
    /// How far the process has been ended.
    private enum Phase {
        case running
        case terminating(CommandEnd)
        case killed(CommandEnd)

        var isRunning: Bool {
            switch self {
            case .running: true
            case .terminating, .killed: false
            }
        }

        var isKilled: Bool {
            switch self {
            case .killed: true
            case .running, .terminating: false
            }
        }
    }

    let child: ChildProcess
    let limits: CommandLimits
    let stop: StopSignal
    let awaitsLateOutput: Bool

    /// Returns when the process has ended, or has survived being killed for ``CommandLimits/reaping``.
    func watch(output: (ArraySlice<UInt8>) -> Void) -> CommandEnd {
        let clock = SystemTime()
        var phase = Phase.running
        var deadline = clock.instant.advanced(by: limits.timeout)
        var isOutputOpen = true
        while true {
            let ready = wait(until: deadline, now: clock.instant, output: isOutputOpen, stop: phase.isRunning)
            if ready.output { isOutputOpen = readOnce(output) }
            if ready.ended {
                if isOutputOpen, awaitsLateOutput, phase.isRunning { readLateOutput(output) }
                if isOutputOpen { drain(output) }
                return finish(phase)
            }
            let isOverdue = clock.instant >= deadline
            switch phase {
            case .running where ready.stop || isOverdue:
                phase = begin(ready.stop ? .stopped : .timedOut)
                deadline = clock.instant.advanced(by: phase.isKilled ? CommandLimits.reaping : limits.grace)
            case .terminating(let reason) where isOverdue:
                child.signalGroup(SIGKILL)
                phase = .killed(reason)
                deadline = clock.instant.advanced(by: CommandLimits.reaping)
            case .killed where isOverdue:
                return .leftBehind
            case .running, .terminating, .killed:
                break
            }
        }
    }

    private func begin(_ reason: CommandEnd) -> Phase {
        let isGraceful = limits.grace > .zero
        child.signalGroup(isGraceful ? SIGTERM : SIGKILL)
        return isGraceful ? .terminating(reason) : .killed(reason)
    }

    /// The group leader has exited. If it was asked to stop, the rest of its group is killed too.
    private func finish(_ phase: Phase) -> CommandEnd {
        switch phase {
        case .running: return child.status()
        case .terminating(let reason), .killed(let reason):
            child.signalGroup(SIGKILL)
            return reason
        }
    }

    private func wait(
        until deadline: Instant,
        now: Instant,
        output: Bool,
        stop isStoppable: Bool
    ) -> (output: Bool, ended: Bool, stop: Bool) {
        // poll(2) ignores negative descriptors.
        var descriptors = [
            pollfd(fd: output ? child.output : -1, events: Int16(POLLIN), revents: 0),
            pollfd(fd: child.ended, events: Int16(POLLIN), revents: 0),
            pollfd(fd: isStoppable ? stop.descriptor : -1, events: Int16(POLLIN), revents: 0),
        ]
        // poll(2) does not advance while the host sleeps, so it is called in slices.
        let rest = min(max(now.duration(to: deadline), .zero), .seconds(1))
        poll(&descriptors, nfds_t(descriptors.count), Int32(rest.wholeMilliseconds) + 1)
        return (descriptors[0].revents != 0, descriptors[1].revents != 0, descriptors[2].revents != 0)
    }

    /// Passes on one piece of output. Returns false when there will be no more.
    private func readOnce(_ output: (ArraySlice<UInt8>) -> Void) -> Bool {
        var bytes = [UInt8](repeating: 0, count: Self.pieceSize)
        let count = read(child.output, &bytes, bytes.count)
        guard count > 0 else { return count < 0 && (errno == EAGAIN || errno == EINTR) }
        output(bytes[..<count])
        return true
    }

    private func readLateOutput(_ output: (ArraySlice<UInt8>) -> Void) {
        let clock = SystemTime()
        let deadline: Instant = clock.instant + CommandRun.lateOutputTimeout
        var pipe = pollfd(fd: child.output, events: Int16(POLLIN), revents: 0)
        while clock.instant < deadline, readOnce(output) { poll(&pipe, 1, 50) }
    }

    /// Passes on what is in the pipe, but does not wait for its end: a process that the command left running may keep
    /// it open forever.
    private func drain(_ output: (ArraySlice<UInt8>) -> Void) {
        var bytes = [UInt8](repeating: 0, count: Self.pieceSize)
        for _ in 0..<Self.maxPiecesAtEnd {
            let count = read(child.output, &bytes, bytes.count)
            guard count > 0 else { return }
            output(bytes[..<count])
        }
    }

    private static let pieceSize = 16_384
    /// What a pipe of the usual size can hold, in pieces.
    private static let maxPiecesAtEnd = 64
}

/// A flag that wakes a thread waiting in poll(2).
final class StopSignal: Sendable {
    /// Readable once the flag is raised. It is -1 if the kernel had no descriptor left; then the flag cannot be raised.
    let descriptor: Int32

    init() { descriptor = eventfd(0, Int32(EFD_CLOEXEC | EFD_NONBLOCK)) }
    deinit { close(descriptor) }

    var isRaised: Bool {
        var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&waiting, 1, 0) > 0
    }

    func raise() {
        var one: UInt64 = 1
        _ = write(descriptor, &one, MemoryLayout<UInt64>.size)
    }
}
