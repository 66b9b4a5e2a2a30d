import Dispatch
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
    ///   - admit: if given, it is asked with the id of the process before the command does anything, on a thread that
    ///     may block. If it says no, or this process ends before it has answered, the command does nothing.
    ///   - output: called with pieces of standard output and error as they come, on the same thread.
    /// - Returns: how it ended.
    package func run(
        admit: (@Sendable (pid_t) -> Bool)? = nil,
        output: @escaping @Sendable (ArraySlice<UInt8>) -> Void = { _ in }
    ) async -> CommandEnd {
        let hasStarted = DispatchSemaphore(value: 0)
        guard OwnThread.startAtOnce({ [self] in work(hasStarted: hasStarted, admit: admit, output: output) }) else {
            gone.store(true, ordering: .releasing)
            return .notStarted("the host has no free threads")
        }
        // Without it only the time for starting has no limit.
        _ = OwnThread.startAtOnce { [self] in giveUp(waitingFor: hasStarted) }
        return await end.value
    }

    /// Ends the command: SIGTERM to its group, SIGKILL after the grace period. ``run(admit:output:)`` returns when it
    /// has ended.
    package func stop() { stopSignal.raise() }

    /// Whether the process is gone, or never was.
    package var isGone: Bool { gone.load(ordering: .acquiring) }

    private func work(
        hasStarted: DispatchSemaphore,
        admit: ((pid_t) -> Bool)?,
        output: (ArraySlice<UInt8>) -> Void
    ) {
        // Where that cannot be, the agent's log says so and a command fence promises nothing; what closes must run all the same.
        try? HostView.enter()
        let spawned = ChildProcess.spawn(command, isHeld: admit != nil)
        hasStarted.signal()
        switch spawned {
        case .failure(let failure):
            gone.store(true, ordering: .releasing)
            end.fulfil(.notStarted(failure.reason))
        case .success(let child):
            // It was given up while it started, and must not act late.
            let isAdmitted = !end.isFulfilled && (admit?(child.pid) ?? true) && (admit == nil || !stopSignal.isRaised)
            if isAdmitted { child.letGo() } else { child.signalGroup(SIGKILL) }
            let watched = ChildWatch(child: child, limits: limits, stop: stopSignal).watch(output: output)
            let result = isAdmitted ? watched : .notStarted("it was not admitted")
            if result == .leftBehind { end.fulfil(result) }
            child.reap()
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
    package func runQuietly() async -> (end: CommandEnd, lastWords: String) {
        let tail = OutputTail()
        let end = await run(output: { tail.append($0) })
        return (end, tail.text)
    }
}

extension Command {
    /// How it ends, and its last line. Each line is passed on as it comes.
    package func run(
        within limit: Duration,
        tell: @escaping @Sendable (String) -> Void
    ) async -> (CommandEnd, lastWords: String) {
        let printed = Mutex((lines: LineCutter(), last: ""))
        @Sendable func take(_ lines: [String]) {
            for line in lines.map(\.trimmed) where !line.isEmpty {
                printed.withLock { $0.last = line }
                tell(line)
            }
        }
        let limits = CommandLimits(timeout: limit, starting: min(limit, CommandLimits.patientStart))
        let end = await CommandRun(self, limits: limits).run(output: { piece in
            take(printed.withLock { $0.lines.cut(piece) })
        })
        take(printed.withLock { $0.lines.rest() }.map { [$0] } ?? [])
        return (end, printed.withLock { $0.last })
    }
}
