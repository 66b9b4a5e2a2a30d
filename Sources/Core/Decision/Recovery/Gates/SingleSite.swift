import Domain
import OperatorAPI
import Runbook

// With a single site nothing fails over. It is ready when its backups, runbooks and drills are.
extension Recovery {
    func obstacles(toRecoveryInPlaceOf state: ApplicationState) -> [FoundObstacle] {
        let repairs: [Scenario] = state.plan.scenarios.filter {
            !$0.movesRegion && state.denial(ofRunningInPlace: $0.id) == nil
        }
        let runbooks = repairs.flatMap { findings(inRunbookOf: $0, state) }.map(\.message).unique
        return silentSite(state) + unusableBackups(state) + failedDrills(state)
            + runbooks.map {
                FoundObstacle(.runbook, .init($0, code: .runbookWouldFail), regions: [state.assignment.region])
            }
    }

    private func silentSite(_ state: ApplicationState) -> [FoundObstacle] {
        let (region, silence) = (state.assignment.region, state.plan.detection.silenceAfter)
        guard monitoring.agents.all(in: region, where: { $0.isHeard(within: silence, at: now.instant) }).isEmpty else {
            return []
        }
        return [
            FoundObstacle(
                .runbook,
                .init("no agent in \(region) reports", code: .notConnected, remedy: .inspect("holdfast agents")),
                regions: [region]
            )
        ]
    }

    private func unusableBackups(_ state: ApplicationState) -> [FoundObstacle] {
        state.plan.checkedBackups.compactMap { name in
            let latest = monitoring.result(of: name, in: state.assignment.region, state.plan)?.report.latest
            guard latest?.outcome != .passed, latest != nil || state.plan.isSingleSite else { return nil }
            let remedy = Remedy.inspect("holdfast recovery-points \(state.plan.application)")
            return FoundObstacle(
                .gate(.dataLoss),
                .init(
                    "backups \(name): \(latest?.summary ?? "no agent reports on them")",
                    code: .backupUnusable,
                    remedy: remedy
                )
            )
        }
    }

    private func failedDrills(_ state: ApplicationState) -> [FoundObstacle] {
        state.plan.drills.compactMap { drill in
            guard let last = state.drills[drill.id]?.last,
                last.end?.outcome == .failed || last.end?.outcome == .compensated
            else { return nil }
            return FoundObstacle(
                .shortfall,
                .init(
                    "the last drill \(drill.id) failed",
                    code: .drillFailed,
                    remedy: .inspect("holdfast executions show \(last.execution)")
                )
            )
        }
    }
}
