import Domain
import OperatorAPI

// Operators' commands about fail-open fences (safety contract, 3.9).
extension AdminRequests {
    /// Pausing again moves the expected end.
    mutating func pause(
        _ application: ApplicationID?,
        reason: String,
        duration: Duration?,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        let states: [ApplicationState] = states(of: application)
        guard !states.isEmpty else { return answer(request, .usage, "there is no plan to pause") }
        if let refusal = states.firstNonNil(refusalOfPause) {
            return answer(request, .refused, refusal)
        }
        let end: Timestamp = now.wall + (duration ?? FailOpenState.usualPause)
        for state in states {
            record(
                .agent(
                    .failOpen(application: state.plan.application, .paused(by: name, reason: reason, expectedEnd: end))
                )
            )
        }
        answer(
            request,
            .done,
            "paused \(states.map(\.plan.application).names): nothing moves until holdfast resume, and expected alerts are muted until \(end)"
        )
    }

    private func refusalOfPause(_ state: ApplicationState) -> String? {
        let application: ApplicationID = state.plan.application
        if let hold = state.hold { return hold }
        guard state.openProposal == nil, state.assignment.isActivated, cluster.openRecovery(of: application) == nil
        else {
            return "a move or recovery of \(application) is not finished: see holdfast status"
        }
        let older: [AgentView] = recovery.activeLeaseHolders(of: state).filter {
            $0.lease(of: application)?.failOpen == nil
        }
        return older.isEmpty ? nil : "upgrade these agents first, or their fences would close: \(older.map(\.id).names)"
    }

    /// It may be repeated, to wait for the fences again.
    mutating func resume(
        _ application: ApplicationID?,
        reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        let paused: [ApplicationID] = states(of: application).filter { $0.failOpen.pause != nil }.map(
            \.plan.application
        )
        for id in paused { record(.agent(.failOpen(application: id, .resumed(by: name, reason: reason)))) }
        answer(
            request,
            .done,
            paused.isEmpty
                ? application.map { "\($0) is not paused" } ?? "nothing is paused" : "resumed \(paused.names)"
        )
    }

    private func states(of application: ApplicationID?) -> [ApplicationState] {
        cluster.applications.values.filter { application == nil || $0.plan.application == application }
    }

    mutating func confirmStopped(_ agent: AgentID, reason: String, for request: RequestNumber, by name: OperatorName) {
        let plans: [Plan] = cluster.applications.values.filter { $0.failOpen.outstanding.contains(agent) }.map(\.plan)
        guard !plans.isEmpty else { return answer(request, .done, "no move waits for a fence of agent \(agent)") }
        let silent: [ApplicationID] = plans.filter { !monitoring.canRelease(agent, $0) }.map(\.application)
        guard !silent.isEmpty else {
            return answer(
                request,
                .refused,
                "agent \(agent) is reporting, so its host runs: if it does not confirm its fence, its log says why"
            )
        }
        for id in silent {
            record(.agent(.failOpen(application: id, .hostStopped(agent: agent, by: name, reason: reason))))
        }
        answer(request, .done, "moves of \(silent.names) no longer wait for agent \(agent)")
    }

    func failOpenView(of state: ApplicationState) -> FailOpenView? {
        let failOpen: FailOpenState = state.failOpen
        guard state.failsOpen || failOpen.pause != nil || !failOpen.outstanding.isEmpty else { return nil }
        return FailOpenView(
            isWanted: state.failsOpen,
            pause: failOpen.pause.map { FreezeView(by: $0.by, reason: $0.reason, until: failOpen.mutedUntil) },
            pending: state.failsOpen ? monitoring.fencesNotFailingOpen(of: state) : failOpen.outstanding
        )
    }
}
