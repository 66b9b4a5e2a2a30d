import Domain
import OperatorAPI
import Runbook

// The possible data loss of each active region, now and on the last days, compared with the objectives of the plans.
extension ControllerMachine {
    func objectives(at now: Instant) -> [ObjectivesView] {
        cluster.applications.values.map { state in
            ObjectivesView(
                application: state.plan.application,
                active: state.assignment.region,
                objectives: state.plan.objectives,
                isLossMeasured: state.plan.measuresLoss,
                targets: losses(of: state, at: now),
                recovery: recovery(of: state.plan),
                divergences: divergences(of: state, at: now)
            )
        }
    }

    // MARK: Loss

    /// The data loss of a failover to each possible target.
    func losses(of state: ApplicationState, at now: Instant) -> [ObjectivesView.Target] {
        state.plan.targets(from: state.assignment.region).map { target in
            // A region that dies now writes nothing more.
            let loss = loss(in: target, of: state, mayWriteFor: .zero, at: now)
            return ObjectivesView.Target(region: target, loss: loss)
        }
    }

    /// The data loss of a move to a region, if the source can still write for the given time.
    func loss(
        in target: RegionID,
        of state: ApplicationState,
        mayWriteFor: Duration,
        at now: Instant
    ) -> LossEstimate? {
        LossEstimate(
            of: state.plan.application,
            by: state.plan.gauges(of: .replicationLag).map(\.id),
            from: state.assignment.region,
            in: target,
            agents: agents.values,
            silence: state.plan.detection.silenceAfter,
            mayWriteFor: mayWriteFor,
            writesEnded: writesEnded(of: state.plan.application),
            at: now
        )
    }

    // MARK: Recovery

    private func recovery(of plan: Plan) -> RecoveryView? {
        for scenario in plan.scenarios where scenario.movesRegion {
            guard let bound = RecoveryBound(plan: plan, scenario: scenario, roundTrip: LintFacts().roundTrip) else {
                continue
            }
            let past = cluster.executions.values.lazy.map(\.state).filter { $0.header.application == plan.application }
            return RecoveryView(RecoveryForecast(of: scenario.runbook, bound, by: StepTimes(of: past)), bound)
        }
        return nil
    }

    // MARK: History

    func objectivesHistory(of application: ApplicationID) -> ObjectivesHistoryView? {
        guard let state = cluster.applications[application] else { return nil }
        var exposure = state.exposure
        // This controller has seen these hours itself; the journal does not have them yet.
        for hour in lossWatch.hours.hours where hour.start > cluster.exposedHour {
            if let seen = hour.exposures[application] { exposure.note(seen, inHourFrom: hour.start) }
        }
        return ObjectivesHistoryView(
            application: application,
            objectives: state.plan.objectives,
            days: exposure.days.reversed(),
            recoveries: recoveries(of: state)
        )
    }

    private func recoveries(of state: ApplicationState) -> [ObjectivesHistoryView.Recovery] {
        let done = cluster.executions.values.map(\.state).filter {
            $0.header.application == state.plan.application && $0.hasSucceeded
        }
        let all = done.compactMap { execution -> ObjectivesHistoryView.Recovery? in
            guard let end = execution.endedAt, let span = state.recoveries.span(of: execution.header, endedAt: end)
            else {
                return nil
            }
            return ObjectivesHistoryView.Recovery(
                execution: execution.header.id,
                kind: execution.header.kind,
                drill: execution.header.drill,
                source: execution.header.source,
                target: execution.header.target,
                began: span.began,
                took: span.took
            )
        }
        return Array(all.sorted { ($0.began, $0.execution) > ($1.began, $1.execution) }.prefix(Self.mostRecoveries))
    }

    private static var mostRecoveries: Int { 20 }
}

extension RecoveryView {
    fileprivate init(_ forecast: RecoveryForecast, _ bound: RecoveryBound) {
        self.init(
            expected: forecast.total,
            detection: forecast.detection,
            steps: forecast.steps.map { Step(step: $0.step, takes: $0.takes, isMeasured: $0.isMeasured) },
            cached: forecast.cached,
            longest: bound.longest,
            waitsForPeople: bound.waitsForPeople
        )
    }
}

extension ExecutionState {
    fileprivate var hasSucceeded: Bool {
        switch phase {
        case .ended(.succeeded, _), .ended(.succeededWithFailures, _): true
        case .forward, .compensating, .aborting, .ended: false
        }
    }
}

extension ControllerMachine {
    /// Databases of regions that were replaced, and that came back with a history the active database does not have
    /// (failure F13).
    func divergences(of state: ApplicationState, at now: Instant) -> [DivergenceView] {
        let silence = state.plan.detection.silenceAfter
        let heard = agents.values.filter { $0.isHeard(within: silence, at: now) }
        return state.plan.gauges(of: .replicationLag).flatMap { check in
            let gauge = ReplicationView.Gauge(application: state.plan.application, check: check.id)
            let primaries = heard.compactMap { agent in agent.replication.primaries[gauge].map { (agent, $0) } }
            let inCharge = primaries.first { $0.0.region == state.assignment.region && !$0.1.isFenced }
            guard let active = inCharge?.1 else { return [DivergenceView]() }
            let database = check.with["database"]?.scalarText
            let others = Dictionary(grouping: primaries) { $0.0.region }.filter { $0.key != state.assignment.region }
            return others.sorted { $0.key < $1.key }.compactMap { _, seen in
                // Several agents may look at one server; people are sent to the host that can repair it.
                let rejoin = database.map { DatabaseAction.rejoin.hook(for: DatabaseName($0)) }
                let own = seen.first { agent, _ in rejoin.map { agent.hello?.hooks.contains($0) == true } ?? false }
                let promotion = database.map { DatabaseAction.promote.hook(for: DatabaseName($0)) }
                let region = seen.first?.0.region
                // The agent that could repair it may be away with its host.
                let absent = agents.values.first { agent in
                    agent.region == region && agent.isExpected(at: now) && !agent.isHeard(within: silence, at: now)
                        && rejoin.map { agent.hello?.hooks.contains($0) != false } ?? false
                }
                let isManaged =
                    own == nil && absent == nil
                    && seen.contains { agent, _ in promotion.map { agent.hello?.hooks.contains($0) == true } ?? false }
                return (own ?? seen.first).flatMap { agent, log in
                    DivergenceView(
                        of: log,
                        beside: active,
                        on: own == nil ? absent ?? agent : agent,
                        database: database,
                        isManaged: isManaged ? true : nil
                    )
                }
            }
        }
    }
}

extension DivergenceView {
    /// `nil` where the active one has not left that history.
    fileprivate init?(
        of log: PrimaryLog,
        beside active: PrimaryLog,
        on agent: AgentView,
        database: String?,
        isManaged: Bool?
    ) {
        guard let timeline = log.timeline, let activeTimeline = active.timeline, timeline < activeTimeline else {
            return nil
        }
        // Where others came in between, the histories parted earlier than at the last fork.
        let fork = activeTimeline == timeline + 1 ? active.fork : nil
        self.init(
            region: agent.region,
            agent: agent.id,
            database: database,
            end: log.end.description,
            activeEnd: active.end.description,
            timeline: timeline,
            activeTimeline: activeTimeline,
            fork: fork?.description,
            loneBytes: fork?.gap(to: log.end),
            isManaged: isManaged
        )
    }
}
