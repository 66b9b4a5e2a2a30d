import AgentCore
import Decision
import Domain

@testable import LeaseFixtures

/// A host of the model with its agent: a real ``LeaseHolder``, a disk that survives the process, and a fence.
final class ModelHost {
    let agent: AgentID
    let region: RegionID
    private let clock: ModelClock
    private let fenceBound: Duration
    private unowned let world: LeaseWorld
    private(set) lazy var fence = ModelFence(bound: clock.length(of: .seconds(2)), host: self, world: world)
    private(set) var leaseHolder: LeaseHolder?
    private(set) var process: ProcessNumber = 0
    private var keptEpoch: Epoch = 0
    private var keptLease: InheritedLease?
    private var pausedUntil: TrueTime = 0
    private var wakes: Set<TrueTime> = []

    init(agent: AgentID, region: RegionID, clock: ModelClock, world: LeaseWorld) {
        self.agent = agent
        self.region = region
        self.clock = clock
        self.world = world
        fenceBound = .seconds(2)
    }

    private var instant: Instant { clock.instant(at: world.now) }
    private var isPaused: Bool { pausedUntil > world.now }

    // MARK: The process

    func start() {
        guard leaseHolder == nil else { return }
        process = process.next
        pausedUntil = 0
        wakes = []
        var newcomer = heir()
        let effects = newcomer.start(at: instant)
        if newcomer.fenceState == .opening { world.statistics.inheritedLeases += 1 }
        leaseHolder = newcomer
        world.note("\(agent): process \(process) starts, \(newcomer.fenceState)")
        carryOut(effects)
        report(in: process)
    }

    private func heir() -> LeaseHolder {
        LeaseHolder(
            application: Sample.application,
            region: region,
            fenceBound: fenceBound,
            highestEpoch: keptEpoch,
            inherited: keptLease
        )
    }

    /// The agent's process ends without a word; the host closes its fence.
    func kill() {
        guard leaseHolder != nil else { return }
        world.note("\(agent): agent killed")
        world.statistics.agentCrashes += 1
        leaseHolder = nil
        keptLease = nil
        fence.closeWithoutAgent()
        restartForReaders()
    }

    /// The agent's process ends and leaves its lease: the host closes its fence when that has ended, unless a successor runs.
    func handOver() {
        guard leaseHolder != nil else { return }
        world.note("\(agent): agent stops")
        world.statistics.agentCrashes += 1
        leaseHolder = nil
        guard let end = heir().leaseEnd(at: instant) else {
            keptLease = nil
            fence.closeWithoutAgent()
            return restartForReaders()
        }
        fence.abandon()
        world.at(clock.time(of: end)) { [self, process] in
            guard process == self.process, leaseHolder == nil else { return }
            keptLease = nil
            fence.closeWithoutAgent()
        }
        restartForReaders()
    }

    /// The whole host goes down and boots again.
    func crash() {
        world.note("\(agent): host crashes")
        leaseHolder = nil
        keptLease = nil
        fence.lose()
        restartForReaders()
    }

    private func restartForReaders() {
        world.after(world.random.pick(.seconds(0.01), .seconds(0.5), .seconds(3))) { [self] in start() }
    }

    func pause(for length: TrueTime) {
        guard leaseHolder != nil, !isPaused else { return }
        world.note("\(agent): hangs for \(Double(length) / 1e9) s")
        pausedUntil = world.now + length
    }

    func resume() { pausedUntil = 0 }

    /// The host believes that it stood still.
    func doubtClock() { feed(.hostPaused) }

    // MARK: Reports

    private func report(in process: ProcessNumber) {
        guard process == self.process, leaseHolder != nil else { return }
        guard !isPaused else { return world.at(pausedUntil) { [self] in report(in: process) } }
        guard let leaseHolder else { return }
        let number = leaseHolder.nextReport
        let lease = leaseHolder.report(at: instant)
        feed(.reportSent)
        world.deliver(
            ReportingLeaseHolder(
                process: AgentProcess(agent: agent, process: process),
                region: region,
                report: number,
                lease: lease,
                hasSoundFence: true
            ),
            from: self
        )
        world.after(world.reportPause()) { [self] in report(in: process) }
    }

    /// Rule 1: an answer to another process is ignored.
    func receive(_ answer: LeaseAnswer, for report: ReportNumber, of process: ProcessNumber, from id: ControllerID) {
        whenAwake { [self] in
            guard process == self.process else { return }
            feed(.answered(controller: id, report: report, answer))
        }
    }

    func fenceEnded(_ event: LeaseHolder.Event) {
        let process = process
        world.at(world.now) { [self] in
            whenAwake { [self] in
                if process == self.process { feed(event) }
            }
        }
    }

    private func whenAwake(_ action: @escaping () -> Void) {
        guard isPaused else { return action() }
        world.at(pausedUntil) { [self] in whenAwake(action) }
    }

    // MARK: The lease holder

    private func feed(_ event: LeaseHolder.Event) {
        guard let effects = leaseHolder?.handle(event, at: instant) else { return }
        carryOut(effects)
    }

    private func carryOut(_ effects: [LeaseHolder.Effect]) {
        for effect in effects {
            carryOut(effect)
            if world.faults.crashesAgents, world.isStormy, world.random.chance(0.0005) { return kill() }
        }
    }

    private func carryOut(_ effect: LeaseHolder.Effect) {
        switch effect {
        case .remember(let epoch): keptEpoch = epoch
        case .saveLeaseForSuccessor(let lease): keptLease = lease
        case .close:
            world.note("\(agent): closes")
            fence.close()
        case .open(let deadline):
            world.note("\(agent): opens")
            world.statistics.opens += 1
            fence.open(until: deadline)
        case .extend(let deadline): fence.extend(until: deadline)
        case .release(let permit): feed(.releaseEnded(permit, isConfirmed: true))
        case .wake(let instant): wake(at: clock.time(of: instant))
        }
    }

    private func wake(at time: TrueTime) {
        guard wakes.insert(time).inserted else { return }
        world.at(max(time, world.now)) { [self, process] in
            wakes.remove(time)
            guard process == self.process, let leaseHolder else { return }
            guard isPaused else { return feed(.woken) }
            if leaseHolder.fenceState.allowsWrites, leaseHolder.leaseEnd(at: instant) == nil { kill() }
        }
    }
}
