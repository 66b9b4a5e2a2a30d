import Domain
import OperatorAPI
import Runbook

// In-place scenarios that an operator runs: customers may see a problem before any check does. They pass the same gates
// as those that a verdict starts, except for approval (safety contract, 3.2).
extension Recovery {
    mutating func run(
        _ id: ScenarioID,
        of application: ApplicationID,
        order: Attribution,
        dryRun: Bool,
        for request: RequestNumber
    ) {
        guard let state = cluster.applications[application], let scenario = state.plan.scenario(id) else {
            return answer(request, .usage, "there is no scenario \(id) of \(application)")
        }
        guard !scenario.movesRegion else {
            let message = """
                \(id) moves \(application) to another region: while everything is healthy, run holdfast switchover \(application) --reason …; \
                in an outage, \(state.manualFailoverCommand)
                """
            return answer(request, .usage, message)
        }
        let region = state.assignment.region
        let view = RunView(
            application: application,
            scenario: id,
            region: region,
            steps: scenario.runbook.map(\.id),
            changes: scenario.changes.map(\.text),
            denials: denials(ofRunning: scenario, state),
            obstacles: findings(inRunbookOf: scenario, state).map(\.message)
        )
        guard view.denials.isEmpty else {
            let reasons = view.denials.map(\.description).joined(separator: "; ")
            return answer(request, .refused, "denied: \(reasons)", body: .run(view))
        }
        guard !dryRun else { return answer(request, .done, "would run \(id) in \(region)", body: .run(view)) }
        for asked in cluster.questions.values.map(\.question).sorted(by: { $0.id < $1.id })
        where asked.application == application && asked.subject == .scenario(id, target: region) {
            record(.question(.withdrawn(question: asked.id, reason: "\(order.by) has started it")))
        }
        let begun = start(
            scenario,
            for: application,
            from: region,
            to: region,
            epoch: state.assignment.epoch,
            kind: .manual,
            order: order
        )
        guard let execution = begun.flatMap({ cluster.executions[$0] }) else {
            return answer(request, .refused, "\(id) has not begun")
        }
        let body = OperatorView.execution(execution.view(at: now), output: [], nextOutput: 0)
        answer(request, .done, "\(id) runs in \(region) as \(execution.id)", body: body)
    }

    /// Checks may show a fault minutes after an operator has repaired it. A second rollback would go back one release
    /// too far.
    func wasJustRunManually(_ scenario: Scenario, _ state: ApplicationState) -> Bool {
        guard !scenario.movesRegion else { return false }
        return cluster.executions.values.contains { execution in
            let header = execution.state.header
            return header.kind == .manual && header.scenario == scenario.id
                && header.application == state.plan.application
                && header.epoch == state.assignment.epoch
                && now.wall < (execution.state.endedAt ?? now.wall) + state.plan.detection.coolDown
        }
    }

    private func denials(ofRunning scenario: Scenario, _ state: ApplicationState) -> [Denial] {
        let (application, region) = (state.plan.application, state.assignment.region)
        let move = state.openProposal.map { _ in "\(application) is being moved" } ?? unfinished(state)?.summary
        let open = cluster.openRecovery(of: application).map {
            "execution \($0.id) has not ended; finish or abort it first"
        }
        return [
            state.hold.map { Denial(.restored, $0) },
            state.denial(ofRunningInPlace: scenario.id),
            cluster.freeze(of: application, at: now.wall).map { Denial(.freeze, "frozen by \($0.by): \($0.reason)") },
            (open ?? move).map { Denial(.otherExecution, $0) },
            missingHook(for: scenario, state).map { Denial(.readiness, "no agent in \(region) has the hook \($0)") },
        ].compactMap { $0 }
    }

    private func findings(inRunbookOf scenario: Scenario, _ state: ApplicationState) -> [Finding] {
        var plan = state.plan
        plan.regions.removeAll { $0.id != state.assignment.region }
        for index in plan.regions.indices { plan.regions[index].role = .active }
        (plan.scenarios, plan.checks) = ([scenario], [])
        return Lint.obstacles(to: plan, facts: monitoring.capabilities(for: plan))
    }
}
