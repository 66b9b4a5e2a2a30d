import Domain
import Runbook

// A server and the one that takes its place in the same region are under the same lease. Only the fence of the old
// server keeps both from taking writes at once, now or when its host is back. Where a person skips that fence, the old
// server's agent must get no lease any more (rule S1).
extension ControllerTurn {
    /// Why a step may not be skipped yet, if it is such a fence.
    func danger(ofSkipping step: StepID, of state: ExecutionState) -> String? {
        let header = state.header
        guard state.phase == .forward, let hook = state.hookThatFencesForSuccessor(step),
            let plan = machine.cluster.applications[header.application]?.plan, plan.fencing == .lease
        else { return nil }
        guard !machine.hasNewcomers(in: header.source) else {
            return
                "an agent in \(header.source) has just connected, and may guard the old server: try again in a moment"
        }
        let guardians = machine.cluster.agents.filter { agent, enrolled in
            enrolled.region == header.source && machine.agents[agent]?.hello.map { $0.hooks.contains(hook) } ?? true
        }
        let undrained = guardians.filter { !$0.value.isDrained }.keys.sorted().map {
            "holdfast agents drain \($0) --reason …"
        }
        guard undrained.isEmpty else {
            return """
                the old server may take writes beside its replacement, now or when its host is back: run \
                \(undrained.joined(separator: ", ")) first, so that it gets no lease until the server has rejoined
                """
        }
        guard machine.isMajorityThere else {
            return "too few controllers are connected: the others may not know that its agent is drained"
        }
        // The others hear of the drain when it is committed.
        let rest =
            guardians.keys.compactMap { machine.leases.drainedSince[$0] }
            .map { now.instant.duration(to: $0 + QuorumWatch.doubt + machine.longestHold(of: plan)) }.max() ?? .zero
        return rest > .zero
            ? "the last lease of its drained agent may last for \(rest.text) more: skip the step after that" : nil
    }

    /// Why an agent may not get leases again yet.
    func danger(ofUndraining agent: AgentID) -> String? {
        guard machine.cluster.agents[agent]?.mayHaveUnfencedServer == true else { return nil }
        return """
            a database on its host may take writes beside its replacement: run holdfast-agent database rejoin … there first, \
            then holdfast agents undrain \(agent) --rejoined --reason …
            """
    }
}

extension ExecutionState {
    /// The hook that fences a server which another one of its region replaces, if the step does that.
    func hookThatFencesForSuccessor(_ step: StepID) -> HookName? {
        guard header.source == header.target, let action = progress(of: step)?.step.action,
            action.agentStep == .postgres(.fence)
        else { return nil }
        return action.hook
    }
}

extension ControllerMachine {
    /// Controllers that do not reach the store may still grant.
    var isMajorityThere: Bool { board.controllerSet.isMajority(where: isThere) }

    /// A lease takes a majority: who stopped by plan may have left the guardian a longer grant.
    fileprivate func longestHold(of plan: Plan) -> Duration {
        let isLeftNothing = board.controllerSet.isMajority { isThere($0) && board.handOvers[$0] == nil }
        return isLeftNothing
            ? plan.longestHold : max(plan.longestHold, board.longestWaitForHandOver(of: plan.application))
    }

    private func isThere(_ controller: ControllerID) -> Bool {
        controller == settings.id || board.publications[controller] != nil
    }
}
