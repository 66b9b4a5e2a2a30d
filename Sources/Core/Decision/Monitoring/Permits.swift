import Domain

// Issues and revokes the permits of fail-open fences, and journals their release (safety contract, 3.9).
extension Monitoring {
    /// What the agent is to do with its permit, as far as that is stored.
    func permitOrder(for agent: AgentView, of application: ApplicationID) -> PermitOrder? {
        guard let entry = cluster.applications[application]?.failOpen.permits[agent.id],
            let stored = snapshot.applications[application],
            stored.assignment.epoch == cluster.applications[application]?.assignment.epoch
        else { return nil }
        // A leader's state is ahead of the store, and may never get there.
        let isStored: Bool = !isLeader || snapshot.term == context.term && entry.position <= snapshot.position
        guard isStored || isPlanted(.permitsAreSentUnstored) else { return nil }
        let staysActive: Bool = (stored.openProposal?.target ?? stored.assignment.region) == agent.region
        guard staysActive, !agent.isDrained, entry.status != .stopped else { return PermitOrder(.revoke, entry.permit) }
        return PermitOrder(entry.status == .granted ? .hold : .returnToLease, entry.permit)
    }

    /// To be called with each report.
    mutating func reviewPermits(of agent: AgentView, by report: AgentReport) {
        guard isLeader, agent.isEnrolled else { return }
        for lease in report.leases {
            let next = Permit(process: report.process, report: report.number)
            guard let event = permitEvent(for: agent, lease, next: next) else { continue }
            record(.agent(.failOpen(application: lease.application, event)))
        }
    }

    private func permitEvent(for agent: AgentView, _ lease: LeaseReport, next: Permit) -> FailOpenEvent? {
        guard let reported = lease.failOpen, let index = cluster.applications.index(of: lease.application) else {
            return nil
        }
        // Most reports end here, without a copy of the state.
        let entry: FailOpenState.Entry? = cluster.applications.values[index].failOpen.permits[agent.id]
        guard entry != nil || reported.held != nil || cluster.applications.values[index].failsOpen else { return nil }
        let state: ApplicationState = cluster.applications.values[index]
        if let held = reported.held, entry.map({ $0.permit < held }) ?? true {
            return .found(agent: agent.id, permit: held)
        }
        let isWanted: Bool =
            state.failsOpen && state.openProposal == nil && state.assignment.region == agent.region
            && state.assignment.isActivated && !agent.isDrained
        guard let entry else { return isWanted ? .issued(agent: agent.id, permit: next) : nil }
        guard entry.permit < next else { return nil }
        if reported.held == nil, let released = reported.released, entry.permit <= released,
            !hasClone(agent.id, guarding: lease.application)
        {
            return .released(agent: agent.id)
        }
        let isUsable: Bool =
            entry.status == .granted
            && (reported.held == entry.permit
                || entry.permit.process == next.process && reported.released != entry.permit)
        return isWanted && !isUsable && entry.status != .stopped ? .issued(agent: agent.id, permit: next) : nil
    }

    func hasClone(_ agent: AgentID, guarding application: ApplicationID) -> Bool {
        cluster.hasReported(.duplicateAgent(agent), about: .fence(agent, application))
    }

    /// Whether the agent can be expected to release its permit when it is asked to.
    func canRelease(_ id: AgentID, _ plan: Plan) -> Bool {
        guard let agent = agents[id], agent.isHeard(within: plan.detection.silenceAfter, at: now.instant) else {
            return false
        }
        return agent.lease(of: plan.application)?.failOpen != nil && !hasClone(id, guarding: plan.application)
    }

    /// The agents of the active region whose fences would close without Holdfast. One that has not reported may have a fence.
    func fencesNotFailingOpen(of state: ApplicationState) -> [AgentID] {
        agents.all(in: state.assignment.region) { agent in
            guard agent.isExpected(at: now.instant) else { return false }
            guard let lease = agent.lease(of: state.plan.application) else { return agent.report == nil }
            let entry: FailOpenState.Entry? = state.failOpen.permits[agent.id]
            return !(lease.failsOpen && entry?.status == .granted && entry?.permit == lease.failOpen?.held)
        }.map(\.id)
    }
}
