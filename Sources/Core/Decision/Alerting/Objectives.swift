import Domain
import OperatorAPI
import Runbook

// The possible data loss of each active region, now and in recent days, compared with the objectives of the plans.
extension Alerting {
    func objectives(at now: Instant) -> [ObjectivesView] {
        cluster.applications.values.map { state in
            ObjectivesView(
                application: state.plan.application,
                active: state.assignment.region,
                objectives: state.plan.failoverObjectives,
                isLossMeasured: state.plan.measuresLoss,
                targets: monitoring.losses(of: state, at: now),
                recovery: recovery(of: state.plan),
                divergences: monitoring.divergences(of: state, at: now)
            )
        }
    }

    // MARK: Recovery

    private func recovery(of plan: Plan) -> RecoveryView? {
        for scenario in plan.scenarios where scenario.movesRegion {
            guard let bound = RecoveryBound(plan: plan, scenario: scenario, roundTrip: LintFacts().roundTrip) else {
                continue
            }
            let past = cluster.executions.values.lazy.map(\.state).filter { $0.header.application == plan.application }
            return RecoveryView(
                RecoveryForecast(of: scenario.runbook.untilServed, bound, by: StepTimes(of: past)),
                bound
            )
        }
        return nil
    }

    /// From the beginning of a failover until customers are served; `nil` until all its steps have run once.
    func measuredRunbook(of plan: Plan) -> Duration? {
        recovery(of: plan).flatMap { $0.steps.allSatisfy(\.isMeasured) ? $0.expected - $0.detection : nil }
    }

    // MARK: History

    func objectivesHistory(of application: ApplicationID) -> ObjectivesHistoryView? {
        guard let state = cluster.lastState(of: application) else { return nil }
        var exposure = state.exposure
        // This controller has seen these hours itself; the journal does not have them yet.
        for hour in lossWatch.hours.hours where hour.start > cluster.exposedHour {
            if let seen = hour.exposures[application] { exposure.note(seen, inHourFrom: hour.start) }
        }
        return ObjectivesHistoryView(
            application: application,
            objectives: state.plan.failoverObjectives,
            days: exposure.days.reversed(),
            recoveries: recoveries(of: state),
            lastHour: lossWatch.lastHour.samples(of: application, at: now.wall)
        )
    }

    private func recoveries(of state: ApplicationState) -> [ObjectivesHistoryView.Recovery] {
        let all = cluster.executions.values.compactMap { execution -> ObjectivesHistoryView.Recovery? in
            let header: ExecutionHeader = execution.state.header
            guard header.application == state.plan.application, let basis = execution.basis,
                header.isMove || basis.healthyAt != nil, let began = basis.outage?.firstSymptom ?? basis.requestedAt,
                let rto = execution.judgement?.rto, let took = rto.measured ?? rto.atLeast
            else { return nil }
            return ObjectivesHistoryView.Recovery(
                execution: header.id,
                kind: header.kind,
                drill: header.drill,
                source: header.source,
                target: header.target,
                began: began,
                took: took,
                atLeast: rto.atLeast,
                rto: rto.objective == state.plan.failoverObjectives.rto ? nil : rto.objective,
                claim: rto.claim
            )
        }
        return Array(all.sorted { ($0.began, $0.execution) > ($1.began, $1.execution) }.prefix(Self.maxRecoveries))
    }

    private static var maxRecoveries: Int { 20 }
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
