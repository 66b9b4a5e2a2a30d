import Domain
import Ports

/// Whether writes to one application get through on one host; it outlives the agent's processes.
final class FenceDevice: @unchecked Sendable {
    let application: ApplicationID
    /// The fence's bound, which agent.yaml states and the fence keeps.
    private(set) var bound: Duration
    private let kind: FenceKind
    private let scheduler: Scheduler
    private let clock: SimulatedClock
    private var random: SeededRandom
    private(set) var isOpen = false
    /// It accepts no opening and no renewal.
    var isStuck: Bool = false
    /// It closes as late as it may.
    var usesWholeBound: Bool = false
    /// While it is open: when the permission ends, on the host's clock.
    private(set) var deadline = Instant.boot
    /// It was open when its host was stopped.
    private var wasOpen = false
    /// Incremented by every command, which voids whatever an earlier one had pending.
    private var generation: UInt64 = 0
    /// Is called whenever writes become possible or impossible.
    var observer: (_ isOpen: Bool) -> Void = { _ in }

    init(
        _ application: ApplicationID,
        kind: FenceKind,
        bound: Duration,
        scheduler: Scheduler,
        clock: SimulatedClock,
        random: SeededRandom
    ) {
        self.application = application
        self.kind = kind
        self.bound = bound
        self.scheduler = scheduler
        self.clock = clock
        self.random = random
    }

    var description: FenceDescription {
        FenceDescription(application: application, kind: kind.rawValue, bound: bound)
    }

    private func set(_ isOpen: Bool) {
        guard self.isOpen != isOpen else { return }
        self.isOpen = isOpen
        observer(isOpen)
    }

    /// Lets writes in until the deadline. Writes may get through from now on.
    func open(until deadline: Instant) -> Bool {
        guard !isStuck, clock.now.instant < deadline else { return false }
        generation += 1
        self.deadline = deadline
        set(true)
        if kind == .kernel, deadline != .never { expire(at: deadline, generation) }
        return true
    }

    private func expire(at deadline: Instant, _ generation: UInt64) {
        scheduler.at(clock.trueTime(of: deadline)) {
            guard self.generation == generation else { return }
            // A paused clock runs late, and so does the kernel's timer.
            guard self.clock.now.instant >= deadline else { return self.expire(at: deadline, generation) }
            self.set(false)
        }
    }

    /// Begins to close; `closed` is called when writes are impossible.
    func close(_ closed: @escaping () -> Void = {}) {
        generation += 1
        let generation = generation
        scheduler.after(closingTime()) {
            if self.generation == generation { self.set(false) }
            closed()
        }
    }

    /// A kernel closes at once; a command may use what its bound leaves beside the supervisor's watchdog.
    private func closingTime() -> Duration {
        switch kind {
        case .kernel: random.duration(in: .microseconds(200)...(.milliseconds(5)))
        case .command: clock.rate.trueTime(bound * random.pick(closingPercents) / 100)
        }
    }

    /// A fence without a watchdog beside it may use its whole bound: that is the worst for the wait of rule 3.
    private var closingPercents: [Int] {
        usesWholeBound ? [99] : [1, 10, 25, 49]
    }

    /// Nothing is written on a host that does not run.
    func stopHost() {
        wasOpen = isOpen
        set(false)
    }

    /// Neither the kernel nor its clock has noticed the pause.
    func resumeHost() {
        if wasOpen { set(true) }
        wasOpen = false
    }

    /// Multiplies the fence's bound; called while the host is powered off.
    func slowDown(times: Int) { bound *= times }
    func speedUp(times: Int) { bound /= times }

    /// The power is gone, and with it every writer here.
    func cutPower() {
        generation += 1
        wasOpen = false
        set(false)
    }

    /// The agent is gone. At the deadline its supervisor closes fences that do not close by themselves, unless a successor has taken over.
    func agentGone() {
        guard kind == .command, isOpen, deadline != .never else { return }
        let generation = generation
        scheduler.at(clock.trueTime(of: deadline)) {
            if self.generation == generation { self.close() }
        }
    }
}

/// A fence as an agent's process commands it.
struct SimulatedFence: Fence {
    let device: FenceDevice
    let scheduler: Scheduler
    let process: SimulatedProcess

    var description: FenceDescription { device.description }

    func close() async {
        await process.wait(orWhenGone: ()) { answer in device.close { answer(()) } }
    }

    var closesAgainEvery: Duration { .seconds(5) }

    func closeAgain() async -> ClosedAgain {
        let wasOpen = device.isOpen
        await close()
        return wasOpen ? .wasOpen : .wasClosed
    }

    func open(until deadline: Instant) async -> Bool { await permit(until: deadline) }
    func extend(until deadline: Instant) async -> Renewal { await permit(until: deadline) ? .inTime : .failed }

    private func permit(until deadline: Instant) async -> Bool {
        await process.wait(orWhenGone: false) { answer in
            let isOpen = device.open(until: deadline)
            scheduler.after(.milliseconds(1)) { answer(isOpen) }
        }
    }
}

/// How a simulated host blocks writes.
package enum FenceKind: String, Hashable, Sendable, CaseIterable {
    /// The permission expires by itself in the kernel, even if the agent is gone.
    case kernel
    /// A command closes it; a supervisor does when the agent hangs or dies.
    case command
}
