import Domain
import OperatorAPI
import Runbook

// With a single site nothing fails over. It is ready when its backups, runbooks and drills are.
extension GateEvaluator {
    func obstacles(toRecoveryInPlaceOf state: ApplicationState) -> [FoundObstacle] {
        let repairs: [Scenario] = state.plan.scenarios.filter {
            !$0.movesRegion && state.denial(ofRunningInPlace: $0.id) == nil
        }
        let runbooks = repairs.flatMap { findings(inRunbookOf: $0, state) }.map(\.message).unique
        let data: [FoundObstacle] = unmeasuredRPO(state.plan) + unusableBackups(state) + skewObstacles(state)
        return silentSite(state) + data + knownFailures(state)
            + runbooks.map {
                FoundObstacle(.runbook, .init($0, code: .runbookWouldFail), regions: [state.assignment.region])
            }
    }

    /// It closes no gate, and pages no one: a recovery with an unknown loss is better than none.
    func unmeasuredRPO(_ plan: Plan) -> [FoundObstacle] {
        guard !plan.isWatchOnly, plan.gauges(of: .replicationLag).isEmpty,
            !plan.checks.contains(where: \.isAboutBackups)
        else { return [] }
        // A drill's report judges the drill's own RPO. One of zero in place means that no data is replaced.
        let recoveries: [Scenario] = plan.scenarios.filter { scenario in
            scenario.movesRegion || !plan.drills.contains { $0.scenario == scenario.id }
        }
        let objectives: [Duration?] = [plan.objectives.rpo] + recoveries.map { $0.objectives?.rpo }
        guard let rpo = objectives.compactMap(\.self).first(where: { $0 > .zero }) else { return [] }
        let obstacle = ReadinessView.Obstacle(
            "no check measures the RPO of \(rpo.text), so a recovery may lose any amount of data",
            code: .rpoUnmeasured,
            remedy: .manual("add \(missingGauge(plan)); without data, remove rpo")
        )
        return [FoundObstacle(.shortfall, obstacle)]
    }

    /// The lines that would measure the loss, and where they go.
    private func missingGauge(_ plan: Plan) -> String {
        let restored: BackupName? = plan.scenarios.flatMap(\.runbook).compactMap(\.action.backup).first
        if let database = plan.scenarios.flatMap(\.promotedDatabases).first {
            return "`checks: {lag: {uses: postgres.replication, with: {database: \(database)}}}` to the plan"
        }
        let file: String = settings.isStandalone ? "its commands file" : "agent.yaml"
        guard plan.isSingleSite || restored != nil else {
            return """
                `checks: {lag: {uses: hook, with: {hook: lag}, measures: replication-lag}}` to the plan, and a hook \
                that prints `OK | \(ReplicationFigure.lag.rawValue)=SECONDS` to \(file)
                """
        }
        let check: String = "`checks: {backups: {uses: backup, with: {backup: \(restored ?? "main")}}}` to the plan"
        return restored == nil ? "\(check), and `backups: {main: {directory: PATH}}` to \(file)" : check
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
}
