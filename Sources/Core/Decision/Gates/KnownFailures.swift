import Domain
import OperatorAPI
import Runbook

// Evidence that a recovery would go wrong. It fails `holdfast ready` at every level, but holds no failover: in an outage, a
// doubtful recovery is better than none.
extension GateEvaluator {
    func knownFailures(_ state: ApplicationState) -> [FoundObstacle] {
        failedDrills(state) + findingObstacles(state) + inaccessibleStandbys(state) + stoppedReplication(state)
    }

    private func failedDrills(_ state: ApplicationState) -> [FoundObstacle] {
        state.plan.drills.compactMap { drill in
            guard let last = state.drills[drill.id]?.lastJudged, let verdict = last.end?.verdict,
                verdict.status == .refuted
            else { return nil }
            // The only target has obstacles of its own for a failed or slow build, and a failed teardown is none.
            if let region = drill.rehearses, !settings.isStandalone, state.isDormant(region),
                state.plan.targets(from: state.assignment.region) == [region],
                state.missedRTO(in: region) != nil || state.lastRehearsal(of: region)?.hasPassed == false
                    || last.end?.outcome != .succeeded
            {
                return nil
            }
            let obstacle = ReadinessView.Obstacle(
                "the last drill \(drill.id) failed: \(verdict.evidence)",
                code: .drillFailed,
                remedy: .inspect("holdfast executions show \(last.execution)")
            )
            return FoundObstacle(.shortfall, obstacle)
        }
    }

    /// The agent on a standby's host promotes it over the connection that its checks use.
    private func inaccessibleStandbys(_ state: ApplicationState) -> [FoundObstacle] {
        let checks: [CheckDefinition] = state.plan.checks.filter { $0.uses.kind?.readsReplication == true }
        return state.plan.targets(from: state.assignment.region).flatMap { region -> [FoundObstacle] in
            checks.compactMap { (check: CheckDefinition) -> FoundObstacle? in
                guard let database = check.with["database"]?.scalarText else { return nil }
                let own: [Observation] = monitoring.results(about: region, of: state.plan) { $0.id == check.id }
                    .filter {
                        $0.isLocal
                            && monitoring.agents[$0.agent]?.hello?.hooks.contains(.unfence, for: database) == true
                    }
                    .map(\.report.latest)
                guard let first = own.first, own.allSatisfy({ $0.outcome == .notRun && $0.figures.isEmpty }) else {
                    return nil
                }
                let reason: String =
                    "database \(database) in \(region) could not be promoted, because its agent cannot query it: \(first.summary)"
                let remedy: Remedy = .inspect("holdfast explain \(region)")
                return FoundObstacle(
                    .shortfall,
                    .init(reason, code: .serverMisconfigured, remedy: remedy),
                    regions: [region]
                )
            }
        }
    }

    /// A planned move would be refused, and a failover would lose more with every second. A standby needs a moment to
    /// reconnect after a restart or a move.
    private func stoppedReplication(_ state: ApplicationState) -> [FoundObstacle] {
        guard monitoring.isKnownHealthy(state) else { return [] }
        let stops: [StoppedStandby] = monitoring.stoppedStandbys(of: state, at: now.instant)
        return stops.filter { now.instant - $0.since >= .seconds(10) }.map(\.region).unique.map { region in
            let reason: String = "\(region) receives no writes from \(state.assignment.region)"
            let remedy: Remedy = .inspect("holdfast status \(state.plan.application)")
            return FoundObstacle(
                .shortfall,
                .init(reason, code: .targetNotCatchingUp, remedy: remedy),
                regions: [region]
            )
        }
    }
}
