import Dispatch
import Synchronization

/// Runs the tasks of one test one after the other, and knows when none has anything left to do. Time may pass only then: how
/// long a busy machine takes for their work changes nothing.
final class TestTurns: TaskExecutor {
    private struct State {
        /// Those that wait for their turn, and the one that has it.
        var jobs = 0
        var settling: CheckedContinuation<Void, Never>?
    }

    private let queue = DispatchQueue(label: "test")
    private let state = Mutex(State())

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        state.withLock { $0.jobs += 1 }
        queue.async {
            job.runSynchronously(on: self.asUnownedTaskExecutor())
            self.endJob()
        }
    }

    private func endJob() {
        let settled = state.withLock { state in
            state.jobs -= 1
            return state.jobs == 0 ? state.settling.take() : nil
        }
        settled?.resume()
    }

    /// Returns when every other task waits for time to pass, or for the test. To be called by a task that runs here.
    func settle() async {
        await withCheckedContinuation { continuation in state.withLock { $0.settling = continuation } }
    }
}
