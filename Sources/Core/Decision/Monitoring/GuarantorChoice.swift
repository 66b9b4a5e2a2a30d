import Domain

// The leader keeps each application's set of guarantors in step with its agents (safety contract, 3.18).
extension Monitoring {
    mutating func reviewGuarantors() {
        // Other decisions get their transaction to themselves.
        guard context.outcome.records.isEmpty, context.mayRecordNewestKinds else { return }
        let states: [ApplicationState] =
            cluster.applications.values
            + cluster.removed.keys.sorted().compactMap {
                cluster.removed[$0]
            }
        for state in states where context.outcome.records.count < Self.maxChangesAtOnce {
            guard state.openProposal == nil, state.assignment.isActivated, !state.isHeld else { continue }
            let event: GuarantorEvent? = maySettle(state) ? .settled : nextSet(for: state).map { .named(set: $0) }
            if let event { record(.agent(.guarantors(application: state.plan.application, event))) }
        }
    }

    /// Small enough that other decisions are not delayed for long.
    private static var maxChangesAtOnce: Int { 50 }
    /// A restart or a reboot of a guarantor takes less.
    private static var replacedAfter: Duration { .seconds(30) }

    /// Whether no guardian can use an earlier set. For one that the newest set drops, an attester's word is enough: it gets no promise.
    private func maySettle(_ state: ApplicationState) -> Bool {
        guard let known = state.guarantors, !known.isSettled else { return false }
        func confirms(_ agent: AgentID) -> Bool {
            if let view = agents[agent], view.knowsNoPromises {
                return view.processSince + max(LeaseTerms.maxPromise, known.terms.maxHold) <= now.instant
            }
            let report: GuaranteeReport? = agents[agent]?.guarantee(of: state.plan.application)
            return report?.version == known.set.version && report?.isSettled == true
        }
        let isAttested: Bool = attesters(of: state).contains { confirms($0.agent.id) }
        return known.holders.allSatisfy { confirms($0) || isAttested && !known.set.serves($0) }
    }

    /// `nil` if the current set should stay.
    private func nextSet(for state: ApplicationState) -> GuarantorSet? {
        let epoch: Epoch = state.assignment.epoch
        let last: GuarantorSet? = state.lastGuarantors.flatMap { $0.set.version.epoch == epoch ? $0.set : nil }
        let guardians: [AgentProcess] = guardians(of: state, after: last)
        // A change would reach none of them, and could only cost a failover its attesters.
        guard guardians.isEmpty || guardians.contains(where: { isHeard($0.agent, state) }) else { return nil }
        guard last?.guardians.isEmpty == false || !guardians.isEmpty else { return nil }
        var members: [Guarantor] = guardians.isEmpty ? [] : members(for: state, after: last)
        if members.isEmpty { members = last?.members ?? [] }
        if let known = state.guarantors, !members.contains(where: { known.attesters[$0.agent] != nil }) {
            let old: [Guarantor] = known.set.members.filter { known.attesters[$0.agent] != nil }
            let kept: Guarantor? = old.first { isHeard($0.agent, state) } ?? old.first
            members += kept.map { [agents[$0.agent].flatMap(Guarantor.init) ?? $0] } ?? []
        }
        members.sort { $0.agent < $1.agent }
        let terms: LeaseTerms = state.plan.detection.lease
        guard !members.isEmpty, last?.guardians != guardians || last?.members != members || last?.terms != terms else {
            return nil
        }
        let version = GuarantorSetVersion(epoch: epoch, number: (last?.version.number ?? 0) + 1)
        return GuarantorSet(version: version, guardians: guardians, members: members, terms: terms)
    }

    private func isHeard(_ agent: AgentID, _ state: ApplicationState) -> Bool {
        agents[agent]?.isHeard(within: state.plan.detection.silenceAfter, at: now.instant) == true
    }

    /// The agents that get grants and can ask for promises. A silent one stays while it may be writing on promises,
    /// or the whole region is silent. Otherwise it would keep later sets from settling.
    private func guardians(of state: ApplicationState, after last: GuarantorSet?) -> [AgentProcess] {
        let plan: Plan = state.plan
        guard plan.fencing != .none, cluster.applications.index(of: plan.application) != nil else { return [] }
        var expected: [AgentView] = agents.all(in: state.assignment.region) { $0.isExpected(at: now.instant) }
        if last?.guardians.contains(where: { isHeard($0.agent, state) }) == true {
            let mayDrop: Bool = hasNoPromises(state, for: Self.replacedAfter)
            expected.removeAll {
                $0.heardAt + Self.replacedAfter <= now.instant && (mayDrop || last?.serves($0.id) == false)
            }
        }
        let all: [AgentProcess] = expected.compactMap { agent in
            let named: AgentProcess? = last?.guardians.first { $0.agent == agent.id }
            guard let hello = agent.hello else { return named }
            guard hello.guarantorAddress != nil, agent.hasSoundFence(for: plan) else { return nil }
            return AgentProcess(agent: agent.id, process: max(hello.process, named?.process ?? 0))
        }
        return Array(all.prefix(GuarantorSet.maxGuardians))
    }

    /// The guardians of the regions that could take over, since a failover needs those anyway. Without any, other agents
    /// outside the active region serve as well.
    private func members(for state: ApplicationState, after last: GuarantorSet?) -> [Guarantor] {
        let (plan, active): (Plan, RegionID) = (state.plan, state.assignment.region)
        let targets: [RegionID] = plan.targets(from: active)
        let regions: [RegionID] = plan.regions.map(\.id).filter { $0 != active }
        var best: [(place: Int, member: Guarantor)] = []
        var bestRank: Int = .max
        for region in regions {
            let candidates: [(rank: Int, isNew: Bool, member: Guarantor)] = agents.all(in: region) {
                $0.isEnrolled && !$0.isDrained
            }
            .compactMap { agent in
                let named: Guarantor? = last?.members.first { $0.agent == agent.id }
                let silence: Duration = named == nil ? plan.detection.silenceAfter : Self.replacedAfter
                guard now.instant < agent.heardAt + silence, let member = agent.hello == nil ? named : Guarantor(agent)
                else { return nil }
                let isGuardian: Bool = agent.hello == nil || agent.fence(of: plan.application) != nil
                return (targets.contains(region) ? (isGuardian ? 0 : 1) : 2, named == nil, member)
            }
            guard let rank = candidates.map(\.rank).min(), rank <= bestRank else { continue }
            if rank < bestRank { (best, bestRank) = ([], rank) }
            let fit: [(rank: Int, isNew: Bool, member: Guarantor)] = candidates.filter { $0.rank == rank }
            let ordered: [Guarantor] = (fit.filter { !$0.isNew } + fit.filter(\.isNew)).map(\.member)
            best += ordered.prefix(GuarantorSet.usualMaxMembers).enumerated().map { ($0.offset, $0.element) }
        }
        // One of each region comes before a second of any.
        return best.sorted { ($0.place, $0.member.agent) < ($1.place, $1.member.agent) }
            .prefix(GuarantorSet.usualMaxMembers).map(\.member)
    }
}

extension Guarantor {
    /// `nil` if the agent takes no requests.
    fileprivate init?(_ agent: AgentView) {
        guard let hello = agent.hello, let address = hello.guarantorAddress else { return nil }
        self.init(agent: agent.id, process: hello.process, address: address)
    }
}
