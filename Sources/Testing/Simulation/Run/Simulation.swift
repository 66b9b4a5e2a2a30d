import Domain
import Logging
import Runbook

/// One run: a cluster is set up, faults are injected and then healed, and then the active region dies permanently.
package final class Simulation {
    package let setting: Setting
    package let faults: [TimedFault]
    private let span: Duration
    private let world: World
    private let operators: SimulatedOperators
    private var checkers: Checkers
    private var broken: Violation?
    private var report: RunReport
    private let start: Instant
    /// When the last proposal was opened: a cool-down may be counted from then.
    private var lastProposal: Instant?
    /// The faults for a planted bug.
    private var faultSchedule: FaultSchedule?
    private let onEvent: ((Duration, WorldEvent) -> Void)?

    /// - Parameters:
    ///   - setting: the cluster.
    ///   - faults: the faults and their times.
    ///   - span: how long faults may occur.
    ///   - onEvent: receives every event.
    package init(
        _ setting: Setting,
        faults: [TimedFault],
        span: Duration,
        onEvent: ((Duration, WorldEvent) -> Void)? = nil
    ) {
        self.setting = setting
        self.faults = faults
        self.span = span
        self.onEvent = onEvent
        world = World(setting, isTraced: onEvent != nil)
        operators = SimulatedOperators(world)
        checkers = Checkers(setting)
        start = world.scheduler.now
        report = RunReport(seed: setting.seed)
    }

    private var time: Duration { world.scheduler.now - start }

    /// Runs to the end, or to the first violation.
    package func run() -> RunReport {
        world.observer = { [unowned self] in see($0) }
        setUp()
        strike()
        faultSchedule?.end()
        if setting.exposedBug?.breaksLiveness ?? true { recover() }
        if setting.exposedBug == nil { loseTheActiveRegion() }
        report.violation = broken
        report.simulated = time
        report.writes = world.customers.map(\.acknowledged).reduce(0, +)
        world.end()
        return report
    }

    private func see(_ event: WorldEvent) {
        report.take(event, in: world, at: time)
        onEvent?(time, event)
        checkers.see(event, in: world, at: time)
        note(event)
        faultSchedule?.see(event)
        if broken == nil { broken = checkers.violation }
    }

    private func note(_ event: WorldEvent) {
        guard case .journalled(let record) = event else { return }
        switch record.event {
        case .failover(.proposalOpened), .controllers(.restored): lastProposal = world.scheduler.now
        default: break
        }
    }

    /// The leader, if there is one, explains why something did not happen.
    private func fail(_ rule: String, _ message: String) {
        guard broken == nil else { return }
        broken = Violation(rule: rule, message: message, at: time)
        for region in setting.regions { world.leader?.ask(.explain(region: region.id), by: "grace") }
        world.leader?.ask(.status, by: "grace")
        world.scheduler.run(until: world.scheduler.now + .seconds(1))
    }

    private func run(for duration: Duration) {
        world.scheduler.run(until: world.scheduler.now + duration) { broken == nil }
    }

    /// - Returns: how long it took; `nil` if it did not come in time, or a rule was broken meanwhile.
    private func run(atMost limit: Duration, until condition: () -> Bool) -> Duration? {
        let begin = time
        while broken == nil, time - begin < limit {
            if condition() { return time - begin }
            run(for: Self.step)
        }
        return broken == nil && condition() ? time - begin : nil
    }

    private static var step: Duration { .milliseconds(200) }

    // MARK: Phases

    private func setUp() {
        world.calmDown()
        world.begin()
        operators.setUp()
        if run(atMost: .seconds(180), until: { world.isWell }) == nil {
            fail("L1", "did not come up: \(world.problemSummary)")
        }
    }

    /// Safety: the rules hold under all faults.
    private func strike() {
        world.store.firstBackup = world.store.journal.count
        world.stormUp()
        faultSchedule = setting.exposedBug.map { FaultSchedule($0, in: world) }
        faultSchedule?.begin()
        for timed in faults {
            world.scheduler.after(timed.at) { self.world.strike(timed) }
        }
        run(for: span + .seconds(1))
    }

    /// Liveness: after the faults, everything recovers.
    private func recover() {
        guard broken == nil else { return }
        world.happen(.stormEnded)
        world.calmDown()
        operators.resolveBlockers()
        if run(atMost: .seconds(240), until: { world.isWell }) == nil {
            fail("L1", "does not recover: \(world.problemSummary)")
        }
    }

    /// Liveness: a region that dies and stays dead is failed over within the bound that `plan lint` prints.
    private func loseTheActiveRegion() {
        guard broken == nil, setting.mode == .automatic, let application = setting.applications.first,
            let source = world.activeRegion(of: application), let bound = bound(of: application),
            !world.isDecidedAlone(in: source),
            !setting.changesFencing || setting.hasFencingHook && setting.hookFailures == 0
        else { return }
        // No cool-down is running, no lost lease holder has a handover grant, and every controller has reached its
        // verdict.
        run(for: max(coolDownLeft, maxHandOver) + .seconds(10))
        guard broken == nil else { return }
        world.strike(TimedFault(at: .zero, .powerLoss(source)))
        let leaderChange: Duration = world.store.state.snapshot.controllerSet.members.count > 1 ? .seconds(4) : .zero
        guard let took = run(atMost: bound + leaderChange, until: { world.activeRegion(of: application) != source })
        else {
            return fail(
                "L1",
                "\(application) is not failed over within \((bound + leaderChange).text): \(world.problemSummary)"
            )
        }
        report.failoverTook = took
        if run(atMost: .seconds(60), until: { world.problem(with: application) == nil }) == nil {
            fail("L1", "\(application) is not served after its failover: \(world.problemSummary)")
        }
    }

    private var coolDownLeft: Duration {
        guard let lastProposal else { return .zero }
        return max(.zero, lastProposal + setting.detection.coolDown + Self.maxClockError - world.scheduler.now)
    }

    private var maxHandOver: Duration {
        let hasStops = faults.contains { if case .controllerStopped = $0.fault { true } else { false } }
        return hasStops ? setting.detection.handOver.maxHold : .zero
    }

    /// Cool-downs are counted by wall clocks, which faults step.
    private static var maxClockError: Duration { .seconds(11) }

    private func bound(of application: ApplicationID) -> Duration? {
        let plan = setting.plan(of: application, fencing: setting.changesFencing ? .confirmed : nil)
        return plan.scenarios.first.flatMap { FailoverBound(plan: plan, scenario: $0, roundTrip: .milliseconds(200)) }?
            .commit
    }
}

/// Adds the agents' and controllers' logs to the trace of a run.
struct TracedLog: LogHandler {
    let name: String
    let onEvent: @Sendable (String) -> Void
    var metadata: Logger.Metadata = [:]
    var logLevel: Logger.Level = .info

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let details = (event.metadata ?? [:]).sorted { $0.key < $1.key }.map { "\($0)=\($1)" }
        onEvent(([event.message.description] + details).joined(separator: " "))
    }
}
