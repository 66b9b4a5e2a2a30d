import Domain

// What the guarantors' reports prove about leases that rest on promises (safety contract, 3.18).
extension Monitoring {
    /// What the agent lacks of the stored state of the applications that it guards or guarantees.
    func guaranteeOrders(for agent: AgentView) -> [GuaranteeOrder] {
        let reported: [ApplicationID] = agent.report?.guarantees.map(\.application) ?? []
        return cluster.guaranteed[agent.id, default: []].union(reported).sorted().compactMap {
            guaranteeOrder(for: agent, of: $0)
        }
    }

    func guaranteeOrder(for agent: AgentView, of application: ApplicationID) -> GuaranteeOrder? {
        guard let stored = snapshot.applications[application], !agent.knowsNoPromises else { return nil }
        let known: GuaranteeReport? = agent.guarantee(of: application)
        let set: GuarantorSet? = storedGuarantors(of: application).flatMap { set in
            let isNewer: Bool = known.map { $0.version < set.version } ?? true
            let isConcerned: Bool = known != nil || cluster.guaranteed[agent.id]?.contains(application) == true
            return isNewer && isConcerned && set.version.epoch == stored.assignment.epoch ? set : nil
        }
        let isBehind: Bool =
            known.map { $0.version.epoch < stored.assignment.epoch || $0.stoppedFor != stored.openProposal?.number }
            ?? false
        guard set != nil || isBehind else { return nil }
        return GuaranteeOrder(
            application: application,
            epoch: stored.assignment.epoch,
            lastProposal: stored.lastProposal,
            proposalsOver: stored.proposalsOver,
            set: set
        )
    }

    /// A leader's state is ahead of the store, and may never get there.
    private func storedGuarantors(of application: ApplicationID) -> GuarantorSet? {
        let index: Int? = cluster.applications.index(of: application)
        // Most reports end here, without a copy of the state.
        let known: GuarantorState? =
            index.map { cluster.applications.values[$0].lastGuarantors } ?? cluster.removed[application]?.lastGuarantors
        guard let known, !isLeader || snapshot.term == context.term && known.position <= snapshot.position else {
            return nil
        }
        return known.set
    }

    /// The attesters that report, each with the time of its last possible promise.
    func attesters(of state: ApplicationState) -> [(agent: AgentView, lastPromise: Instant)] {
        attesters(in: state.guarantors, of: state)
    }

    private func attesters(in known: GuarantorState?, of state: ApplicationState) -> [(
        agent: AgentView, lastPromise: Instant
    )] {
        let application: ApplicationID = state.plan.application
        return (known?.attesters ?? [:]).sorted { $0.key < $1.key }.compactMap { id, processes in
            guard let agent = agents[id], let process = agent.report?.process, process >= processes.upperBound,
                agent.isHeard(within: state.plan.detection.silenceAfter, at: now.instant),
                !hasClone(id, guarding: application)
            else { return nil }
            let own: Instant = agent.lastPromise(for: application) ?? .boot
            // An earlier process of the agent may have promised until this one began.
            return (agent, process == processes.lowerBound ? own : max(own, agent.processSince))
        }
    }

    /// When the last possible write on promises ends, if no more are given; `nil` if no attester reports.
    ///
    /// Once an attester has stopped for the open proposal, the others do not count: their reports may be outdated.
    func promisesEnd(of state: ApplicationState) -> Instant? {
        // Promises under a set that was withdrawn have allowed writes too.
        guard let known = state.lastGuarantors, known.set.version.epoch == state.assignment.epoch else { return .boot }
        return attestedEnd(of: state) ?? end(after: attesters(in: known, of: state).map(\.lastPromise), state)
    }

    /// The same, by the attesters that have stopped for the open proposal. Only this lets it be committed.
    func attestedEnd(of state: ApplicationState) -> Instant? {
        guard let proposal = state.openProposal else { return nil }
        let stopped: [Instant] = attesters(of: state).compactMap { agent, lastPromise in
            agent.knowsNoPromises || agent.guarantee(of: proposal.application)?.stoppedFor == proposal.number
                ? lastPromise : nil
        }
        return end(after: stopped, state)
    }

    private func end(after lastPromises: [Instant], _ state: ApplicationState) -> Instant? {
        guard let first = lastPromises.min(), let terms = state.lastGuarantors?.terms else { return nil }
        return first == .boot ? .boot : first + terms.maxHold
    }

    /// Whether the open proposal has to wait for an attester that reports.
    func awaitsPromises(of state: ApplicationState) -> Bool {
        guard !isPlanted(.promisesAreNotAwaited) else { return false }
        return !attesters(of: state).isEmpty && attestedEnd(of: state) ?? .never > now.instant
    }

    /// After a restore the journal may lack the guarantors, so every agent that reports a valid promise is waited for.
    func awaitsUnknownPromises(of state: ApplicationState) -> Bool {
        let hold: Duration = context.registration.longestTerms.union(state.plan.detection.lease).maxHold
        return agents.values.contains { agent in
            agent.lastPromise(for: state.plan.application).map { now.instant < $0 + hold } ?? false
        }
    }

    /// Whether the attesters report that no guardian has had promises for that long.
    func hasNoPromises(_ state: ApplicationState, for duration: Duration) -> Bool {
        attesters(of: state).contains { $0.lastPromise + duration <= now.instant }
    }

    /// Whether all guarantors report that they are giving promises.
    func isOnPromises(_ state: ApplicationState) -> Bool {
        guard let set = state.guarantors?.set else { return false }
        return set.members.allSatisfy { member in
            agents[member.agent]?.lastPromise(for: state.plan.application).map { now.instant < $0 + set.terms.ttl }
                ?? false
        }
    }

    /// Why writes would stop without a majority of the controllers, with the fix; `nil` if they would not.
    func missingGuarantee(of state: ApplicationState) -> String? {
        guard let set = state.guarantors?.set, !set.guardians.isEmpty else {
            return
                "it has no guarantor: that takes a current agent outside \(state.assignment.region), and current controllers"
        }
        let unreachable: Set<AgentID> = Set(
            set.guardians.flatMap { agents[$0.agent]?.guarantee(of: state.plan.application)?.unreachable ?? [] }
        )
        return set.members.firstNonNil { member in
            guard agents[member.agent]?.isHeard(within: state.plan.detection.silenceAfter, at: now.instant) == true
            else { return "its guarantor, agent \(member.agent), is silent: start it" }
            guard unreachable.contains(member.agent) else { return nil }
            return """
                \(state.assignment.region) cannot reach its guarantor, agent \(member.agent), at \(member.address): open that port, \
                or set guarantor_advertise in that agent's agent.yaml
                """
        }
    }

    func guaranteeNotes(of state: ApplicationState) -> [String] {
        guard state.failsClosed, !state.plan.isWatchOnly, !settings.isStandalone, state.assignment.isActivated,
            !agents.all(in: state.assignment.region, where: { $0.hello?.guarantorAddress != nil }).isEmpty,
            let reason = missingGuarantee(of: state)
        else { return [] }
        return ["writes would stop without the controllers, because \(reason)"]
    }
}

extension AgentView {
    /// Its current process neither gives nor takes promises, as after a downgrade.
    var knowsNoPromises: Bool { hello.map { $0.guarantorAddress == nil && $0.process == report?.process } ?? false }

    /// On this controller's clock, and never too early; `nil` if its process has given none.
    fileprivate func lastPromise(for application: ApplicationID) -> Instant? {
        guarantee(of: application)?.lastPromise.map { heardAt - LeaseTerms.shortestOnAnyClock($0) }
    }
}
