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

// Obtains the proof that a source has stopped, if necessary with the plan's hook that stops it from outside (safety contract, 3.9).
extension Recovery {
    enum Proof: Hashable {
        case given
        case pending
        case failed(String)
    }

    /// Advances the proof for a proposal that has its votes.
    mutating func proof(for proposal: Proposal, _ state: ApplicationState) -> Proof {
        if monitoring.awaitsPromises(of: state) { return .pending }
        if case .declaration = proposal.cause {
            let awaited: Bool = state.failOpen.outstanding.contains {
                cluster.agents[$0]?.region != proposal.target && monitoring.canRelease($0, state.plan)
            }
            return awaited || monitoring.awaitsUnknownPromises(of: state) ? .pending : .given
        }
        switch state.failOpen.stopping {
        case .done: return .given
        case .failed(let reason): return .failed("the fencing hook failed: \(reason); \(state.adviceToStop)")
        case .running: return .pending
        case nil: break
        }
        let isSilent: Bool = gates.missingConfirmation(of: state) != nil
        if !isSilent && state.failOpen.outstanding.isEmpty || isPlanted(.permitsTimeOut) { return .given }
        if let request = proposal.cause.operatorRequest, request.stoppedRegion == proposal.source {
            record(
                .agent(
                    .failOpen(
                        application: proposal.application,
                        .sourceStopped(region: proposal.source, by: request.by)
                    )
                )
            )
            return .given
        }
        // An agent that reports may be unable to reach its database.
        guard
            isSilent
                || fencingHooks.hasWaited(
                    state.plan.maxHold - state.plan.maxFencingHookTime,
                    for: proposal,
                    at: now.instant
                )
        else { return .pending }
        if !proposal.cause.isPlanned, startFencingHook(for: state) { return .pending }
        // A new leader has yet to hear the attesters. The gate closes if it does not.
        guard !state.failOpen.outstanding.isEmpty || state.plan.fencing == .confirmed else { return .pending }
        return .failed("\(state.failOpen.outstanding.names) did not confirm a closed fence; \(state.adviceToStop)")
    }

    /// - Returns: whether an agent can run it.
    private mutating func startFencingHook(for state: ApplicationState) -> Bool {
        guard let hook = state.plan.fencingHook, let agent = gates.fencingHookAgent(for: state) else { return false }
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
