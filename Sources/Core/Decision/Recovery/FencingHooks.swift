import Domain

/// The leader's timers for fencing hooks. The journal has their progress.
struct FencingHooks: Sendable {
    fileprivate struct Sent: Sendable {
        var key: HookKey
        var agent: AgentID
        var at: Instant
    }

    fileprivate var sent: [ApplicationID: Sent] = [:]
    private var waiting: [ApplicationID: (proposal: ProposalNumber, since: Instant)] = [:]

    /// Whether that much time has passed since the first call for the proposal.
    mutating func hasWaited(_ duration: Duration, for proposal: Proposal, at now: Instant) -> Bool {
        guard let known = waiting[proposal.application], known.proposal == proposal.number else {
            waiting[proposal.application] = (proposal.number, now)
            return false
        }
        return now - known.since >= duration
    }
}

// Runs the plan's hook that stops a lost region from outside (safety contract, 3.9).
extension Recovery {
    func fencingHookAgent(for state: ApplicationState) -> AgentID? {
        guard let hook = state.plan.fencingHook else { return nil }
        return hookAgents(for: state.plan.application).first { agent in
            guard let view = monitoring.agents[agent.id], view.region != state.assignment.region else { return false }
            return agent.awaitedUntil == nil && agent.hooks?.contains(hook) == true
                && view.hello?.hookDefects[hook] == nil
        }?.id
    }

    /// - Returns: whether an agent can run it.
    mutating func startFencingHook(for state: ApplicationState) -> Bool {
        guard let hook = state.plan.fencingHook, let agent = fencingHookAgent(for: state) else { return false }
        record(.agent(.failOpen(application: state.plan.application, .hookStarted(hook: hook, agent: agent))))
        return true
    }

    /// Sends each request until its result is known, also under a new leader: an agent runs one key once. A hook whose proposal has ended is stopped.
    mutating func driveFencingHooks() {
        for (application, sent) in fencingHooks.sent.sorted(by: { $0.key < $1.key })
        where cluster.applications[application]?.openProposal?.fencingKey != sent.key {
            fencingHooks.sent[application] = nil
            emit(.send(.hookStop(sent.key), to: sent.agent))
        }
        for (application, state) in cluster.applications {
            guard case .running(let hook, let agent)? = state.failOpen.stopping, let proposal = state.openProposal,
                let term = context.term,
                fencingHooks.sent[application].map({ now.instant - $0.at >= Self.resendInterval }) ?? true
            else { continue }
            fencingHooks.sent[application] = FencingHooks.Sent(key: proposal.fencingKey, agent: agent, at: now.instant)
            let request = HookRequest(
                key: proposal.fencingKey,
                purpose: .run,
                term: term,
                application: application,
                epoch: proposal.epoch,
                hook: hook,
                parameters: ["source": proposal.source.rawValue, "target": proposal.target.rawValue],
                timeout: max(state.plan.maxFencingHookTime, .seconds(1))
            )
            emit(.send(.hookOrder(request), to: agent))
        }
    }

    private static var resendInterval: Duration { .seconds(2) }

    mutating func hear(ofFencingHook status: HookStatus, from agent: AgentID) {
        guard
            let application = fencingHooks.sent.first(where: { $0.value.key == status.key && $0.value.agent == agent })?
                .key,
            cluster.applications[application]?.openProposal?.fencingKey == status.key
        else { return }
        let failure: String?
        switch status.state {
        case .notStarted, .running: return
        case .succeeded: failure = nil
        case .failed(let code, let summary): failure = "exit code \(code) on \(agent): \(summary)"
        case .timedOut: failure = "killed at its time limit on \(agent)"
        case .refused(let refusal): failure = "\(refusal.message) (agent \(agent))"
        case .interrupted: failure = "\(agent) was restarted before it ended"
        }
        fencingHooks.sent[application] = nil
        record(.agent(.failOpen(application: application, .hookEnded(failure: failure))))
    }
}

extension Proposal {
    /// No execution has such a name: theirs end in a hyphen and a number.
    fileprivate var fencingKey: HookKey {
        HookKey(execution: ExecutionID("\(application)-p\(number)"), step: "fencing", attempt: 1)
    }
}
