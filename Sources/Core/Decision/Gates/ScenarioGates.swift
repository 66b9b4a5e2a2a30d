import Domain
import OperatorAPI
import Runbook

// Whether a scenario may start, and the gates of those that move nothing (safety contract, 3.2).
extension GateEvaluator {
    func mayStart(_ scenario: Scenario, on verdict: Verdict, _ state: ApplicationState) -> Bool {
        state.mayTry(scenario.id, on: verdict) && missingHook(for: scenario, state) == nil
            && !wasJustRunManually(scenario, state)
    }

    /// A hook that the runbook needs in the active region and no agent there has: it would stop halfway and leave the region worse.
    func missingHook(for scenario: Scenario, _ state: ApplicationState) -> HookName? {
        let agents = monitoring.hookAgents(for: state.plan.application)
        return scenario.requiredHooks.first { hook in
            !agents.contains { $0.has(hook, in: state.assignment.region) != false }
        }
    }

    /// Checks may show a fault minutes after an operator has repaired it. A second rollback would go back one release
    /// too far.
    func wasJustRunManually(_ scenario: Scenario, _ state: ApplicationState) -> Bool {
        guard !scenario.movesRegion else { return false }
        return cluster.executions.values.contains { execution in
            let header = execution.state.header
            return header.kind == .manual && header.scenario == scenario.id && !header.isPartial
                && header.application == state.plan.application
                && header.epoch == state.assignment.epoch
                && now.wall < (execution.state.endedAt ?? now.wall) + state.plan.detection.coolDown
        }
    }

    func inPlaceDenials(_ scenario: Scenario, _ state: ApplicationState) -> [Denial] {
        var denials: [Denial] = []
        if let freeze = cluster.freeze(of: state.plan.application, at: now.wall) {
            denials.append(Denial(.freeze, freeze.summary))
        }
        if mode(of: scenario, state) == .approval, state.approved?.scenario != scenario.id {
            denials.append(Denial(.mode, "the plan asks for approval"))
        }
        if let open = cluster.openRecovery(of: state.plan.application), open.state.header.preparing == nil {
            denials.append(Denial(.otherExecution, "execution \(open.id) is open"))
        }
        return denials
    }

    func denials(ofRunning scenario: Scenario, _ state: ApplicationState) -> [Denial] {
        let (application, region) = (state.plan.application, state.assignment.region)
        let move = state.openProposal.map { _ in "\(application) is being moved" }
        let open = cluster.openRecovery(of: application).map {
            "execution \($0.id) has not ended; finish or abort it first"
        }
        return [
            state.hold.map { Denial(.restored, $0) },
            state.denial(ofRunningInPlace: scenario.id),
            cluster.freeze(of: application, at: now.wall).map { Denial(.freeze, $0.summary) },
            (open ?? move).map { Denial(.otherExecution, $0) }
                ?? unfinished(state).map { Denial(.otherExecution, $0.summary, code: $0.code) },
            missingHook(for: scenario, state).map {
                Denial(.readiness, "no agent in \(region) has the hook \($0)", code: .hookUnavailable)
            },
        ].compactMap { $0 }
    }

    func findings(inRunbookOf scenario: Scenario, _ state: ApplicationState) -> [Finding] {
        var plan = state.plan
        plan.regions.removeAll { $0.id != state.assignment.region }
        for index in plan.regions.indices { plan.regions[index].role = .active }
        (plan.scenarios, plan.checks) = ([scenario], [])
        return Lint.obstacles(to: plan, facts: monitoring.capabilities(for: plan))
    }
}

extension ApplicationState {
    /// No scenario is repeated automatically within one incident.
    func mayTry(_ scenario: ScenarioID, on verdict: Verdict) -> Bool {
        !attempted.contains(scenario) && !(verdict == .unreachable && askedToFence.contains(scenario))
    }
}
