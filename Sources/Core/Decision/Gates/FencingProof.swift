import Domain
import OperatorAPI

// The proof that a source with fail-open fences or promises has stopped: from agents, a hook or an operator (safety contract, 3.9 and 3.18).
extension GateEvaluator {
    /// Why the agents alone cannot prove it; `nil` if they can, or if leases do.
    func missingConfirmation(of state: ApplicationState) -> String? {
        guard !isPlanted(.permitsTimeOut) else { return nil }
        let silent: [AgentID] = state.failOpen.outstanding.filter { !monitoring.canRelease($0, state.plan) }
        guard silent.isEmpty else {
            return
                "\(silent.names) cannot confirm that \(silent.count == 1 ? "its fence is" : "their fences are") closed"
        }
        if let attesters = state.guarantors?.attesters.keys.sorted(), monitoring.attesters(of: state).isEmpty {
            return
                "it may be writing on promises of \(attesters.names), which \(attesters.count == 1 ? "does" : "do") not report"
        }
        guard state.plan.fencing == .confirmed else { return nil }
        let guardians: [AgentView] = monitoring.agents.all(in: state.assignment.region) {
            ($0.lease(of: state.plan.application) != nil || state.plan.isWatchOnly)
                && $0.isHeard(within: state.plan.detection.silenceAfter, at: now.instant)
        }
        return guardians.isEmpty ? "no agent with a fence reports from there" : nil
    }

    /// Why the `fencing` gate is closed; `nil` if a proof can be expected.
    func fencingDenial(of cause: FailoverCause, _ state: ApplicationState) -> Denial? {
        let source: RegionID = state.assignment.region
        if let stated = cause.operatorRequest?.stoppedRegion {
            return stated == source
                ? nil
                : Denial(
                    .fencing,
                    "--source-stopped names \(stated), but \(state.plan.application) is active in \(source)",
                    code: .wrongStoppedRegion
                )
        }
        guard let missing = missingConfirmation(of: state), state.failOpen.stopping == nil,
            cause.isPlanned || fencingHookAgent(for: state) == nil
        else { return nil }
        return Denial(.fencing, "\(source) may still take writes: \(missing); \(state.adviceToStop)")
    }

    /// Whether an operator's failover would need `--source-stopped`, as far as that can be foreseen.
    func needsStatement(_ state: ApplicationState) -> Bool {
        fencingDenial(of: .failover(Attribution(by: "", reason: "")), state) != nil || state.failOpen.hasFailedProof
            || state.plan.fencing == .confirmed && isSoleSurvivor(settings.region, state)
    }

    func fencingHookAgent(for state: ApplicationState) -> AgentID? {
        guard let hook = state.plan.fencingHook else { return nil }
        return monitoring.hookAgents(for: state.plan.application).first { agent in
            guard let view = monitoring.agents[agent.id], view.region != state.assignment.region else { return false }
            return agent.awaitedUntil == nil && agent.hooks?.contains(hook) == true
                && view.hello?.hookDefects[hook] == nil
        }?.id
    }

    func fencingObstacles(_ state: ApplicationState) -> [FoundObstacle] {
        guard let hook = state.plan.fencingHook, fencingHookAgent(for: state) == nil else { return [] }
        let reason: String = "no agent outside \(state.assignment.region) can run the fencing hook \(hook)"
        return [
            FoundObstacle(.fence, .init(reason, code: .fencingHookUnavailable, remedy: .inspect("holdfast agents")))
        ]
    }

    func fencingNotes(_ state: ApplicationState) -> [String] {
        guard state.plan.fencing == .confirmed else { return [] }
        let leased: [AgentID] = monitoring.fencesNotFailingOpen(of: state)
        let manual: String =
            "if \(state.assignment.region) is lost, an operator must state that it is stopped (--source-stopped)"
        return (state.plan.fencingHook == nil && !state.plan.isSingleSite ? [manual] : [])
            + (leased.isEmpty
                ? [] : ["not failing open yet: \(leased.names); if that lasts, start or upgrade those agents"])
    }
}

extension ApplicationState {
    var adviceToStop: String {
        "make sure that the hosts and any managed database in \(assignment.region) are stopped, then fail over with --source-stopped \(assignment.region)"
    }
}
