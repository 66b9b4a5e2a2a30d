import CLinux
import Domain
import Glibc
import NIOCore
import NIOPosix
import Ports

/// A thread for work that must go on while the host is overloaded. It runs at the highest ordinary priority, if the process may set that.
///
/// As a task executor it shares nothing with Swift's cooperative pool, whose few threads may all wait for a disk; its timers are its own too.
package final class PriorityThread: TaskExecutor, TimeSource {
    /// For connections that are to be served by this thread.
    package let loop: any EventLoop
    private let clock = SystemTime()

    /// The thread lasts as long as the process.
    package init(named name: String) {
        loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
        loop.execute {
            holdfast_name_thread(name)
            setpriority(Int32(PRIO_PROCESS.rawValue), id_t(holdfast_thread_id()), Self.highestPriority)
        }
    }

    private static let highestPriority: Int32 = -20

    /// Whether the kernel has given it that priority, which takes CAP_SYS_NICE.
    package var hasPriority: Bool {
        get async {
            await run { getpriority(Int32(PRIO_PROCESS.rawValue), id_t(holdfast_thread_id())) == Self.highestPriority }
        }
    }

    /// Does the work after all that was given before. Cancelling the task changes nothing.
    package func run<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { continuation in loop.execute { continuation.resume(returning: work()) } }
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }

    // MARK: Time

    package var now: Moment { clock.now }
    package var suspended: Duration { clock.suspended }

    /// Cancelling the task changes nothing.
    package func pause(_ duration: Duration) async {
        try? await loop.scheduleTask(in: TimeAmount(duration)) {}.futureResult.get()
    }

    /// The loop's timers stand still while the host is suspended, so a sleeper may be late by that much.
    package func sleep(until instant: Instant) async throws {
        while clock.instant < instant {
            let timer = loop.scheduleTask(in: TimeAmount(clock.instant.duration(to: instant))) {}
            try? await withTaskCancellationHandler {
                try await timer.futureResult.get()
            } onCancel: {
                timer.cancel()
            }
            try Task.checkCancellation()
        }
    }
}
