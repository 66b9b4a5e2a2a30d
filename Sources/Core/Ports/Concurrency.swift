import Glibc
import Synchronization

/// Blocking work on a thread of its own, so that it holds up no other task.
package enum DedicatedThread {
    /// Does the work and returns its result. Cancelling the task changes nothing. While the host has no free threads, it waits for one.
    ///
    /// - Throws: what the work throws.
    package static func run<Value: Sendable, Failure: Error>(
        _ work: @escaping @Sendable () throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let result = OneShot<Result<Value, Failure>>()
        while !startAtOnce({ result.fulfil(Result(catching: work)) }) { await pause(.milliseconds(100)) }
        return try await result.value.get()
    }

    /// The same without waiting for its end.
    package static func start(_ work: @escaping @Sendable () -> Void) {
        Task.detached { [work = EpochGuard.inherited(by: work)] in await run(work) }
    }

    /// Returns `false` if the host has no free threads; the work is then not done.
    package static func startAtOnce(_ work: @escaping @Sendable () -> Void) -> Bool {
        let box = Unmanaged.passRetained(Box(EpochGuard.inherited(by: work)))
        var (thread, attributes) = (pthread_t(), pthread_attr_t())
        pthread_attr_init(&attributes)
        defer { pthread_attr_destroy(&attributes) }
        // Never by `pthread_detach` afterwards: in glibc that reads freed memory if the thread ends during the call.
        pthread_attr_setdetachstate(&attributes, Int32(PTHREAD_CREATE_DETACHED))
        let failure = pthread_create(
            &thread,
            &attributes,
            { box in
                box.map { Unmanaged<Box>.fromOpaque($0).takeRetainedValue().work() }
                return nil
            },
            box.toOpaque()
        )
        if failure != 0 { box.release() }
        return failure == 0
    }

    private final class Box: Sendable {
        let work: @Sendable () -> Void

        init(_ work: @escaping @Sendable () -> Void) { self.work = work }
    }

    /// Waits, even in a cancelled task: work that must be repeated until it succeeds must not run in a tight loop.
    package static func pause(_ duration: Duration) async {
        await Task.detached { try? await Task.sleep(for: duration) }.value
    }
}

/// A value that is set once, and that any number of tasks may await. Later values are ignored.
package final class OneShot<Value: Sendable>: Sendable {
    private enum State {
        case awaited([CheckedContinuation<Value, Never>])
        case fulfilled(Value)
    }

    private let state = Mutex(State.awaited([]))

    package init() {}

    /// The value, as soon as it is set.
    package var value: Value {
        get async {
            await withCheckedContinuation { continuation in
                let present: Value? = state.withLock { state in
                    switch state {
                    case .fulfilled(let value): return value
                    case .awaited(let others):
                        state = .awaited(others + [continuation])
                        return nil
                    }
                }
                if let present { continuation.resume(returning: present) }
            }
        }
    }

    package var isFulfilled: Bool {
        state.withLock { state in
            switch state {
            case .fulfilled: true
            case .awaited: false
            }
        }
    }

    package func fulfil(_ value: Value) {
        let waiting: [CheckedContinuation<Value, Never>] = state.withLock { state in
            guard case .awaited(let waiting) = state else { return [] }
            state = .fulfilled(value)
            return waiting
        }
        for continuation in waiting { continuation.resume(returning: value) }
    }
}

/// Limits concurrency; waiters are served in FIFO order.
package final class Semaphore: Sendable {
    private let state: Mutex<(free: Int, waiting: [CheckedContinuation<Void, Never>])>

    package init(of count: Int) { state = Mutex((count, [])) }

    /// Waits for a permit; return it when the work is done.
    package func take() async {
        await withCheckedContinuation { turn in
            let isFree = state.withLock { state in
                guard state.free == 0 else {
                    state.free -= 1
                    return true
                }
                state.waiting.append(turn)
                return false
            }
            if isFree { turn.resume() }
        }
    }

    /// Returns the permit; the longest-waiting task gets it.
    package func giveBack() {
        let next = state.withLock { state -> CheckedContinuation<Void, Never>? in
            guard state.waiting.isEmpty else { return state.waiting.removeFirst() }
            state.free += 1
            return nil
        }
        next?.resume()
    }
}

/// A queue that one task works through in order. It grows only by the state machine's decisions, one event at a time.
package struct WorkQueue<Item: Sendable>: Sendable {
    /// One reader only.
    package let items: AsyncStream<Item>
    private let input: AsyncStream<Item>.Continuation

    package init() { (items, input) = AsyncStream.makeStream(of: Item.self) }

    package func add(_ item: Item) { input.yield(item) }

    /// Closes the queue; the reader ends after draining it.
    package func finish() { input.finish() }
}
