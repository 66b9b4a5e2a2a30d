import Domain

/// An active region that takes no writes because its own fences are closed (safety contract, 3.3).
package struct FencedPrimary: Hashable, Sendable {
    let epoch: Epoch
    /// When its last lease ended.
    let since: Instant
    let agents: [AgentID]

    /// A restart or an upgrade of an agent takes less, and a failover after it still restores writes within 15 s.
    package static let tolerated: Duration = .seconds(8)

    /// From then on it counts as a failure, which takes effect after `confirm`.
    func failsAt(by detection: Detection) -> Instant { since + max(Self.tolerated - detection.confirm, .zero) }
}

extension Monitoring {
    /// Follows whether the active region is fenced.
    ///
    /// - Returns: that, once it counts as a failure.
    mutating func reviewFencedPrimary(of state: ApplicationState) -> FencedPrimary? {
        let application: ApplicationID = state.plan.application
        let known: FencedPrimary? = verdicts.fenced[application]
        var found: FencedPrimary? = fencedPrimary(of: state)
        // A proposal closes fences on purpose, until the votes for it are withdrawn.
        let isMoving: Bool = state.openProposal != nil || leases.grantors[application]?.isGranting != true
        if let known, known.epoch == found?.epoch, let agents = found?.agents {
            found = FencedPrimary(epoch: known.epoch, since: known.since, agents: agents)
        } else if isMoving {
            found = nil
        }
        verdicts.fenced[application] = found
        if isMoving { verdicts.lastMoving[application] = now.instant }
        guard let found, found.failsAt(by: state.plan.detection) <= now.instant else { return nil }
        return isPlanted(.fencedPrimariesStay) ? nil : found
    }

    private func fencedPrimary(of state: ApplicationState) -> FencedPrimary? {
        let application: ApplicationID = state.plan.application
        guard state.failsClosed, state.assignment.isActivated, !state.isHeld else { return nil }
        let guardians: [AgentView] = agents.all(in: state.assignment.region) { agent in
            guard agent.isExpected(at: now.instant) else { return false }
            guard agent.hello == nil else { return agent.fence(of: application)?.isStateless == false }
            return state.guarantors?.set.serves(agent.id) == true
                && state.plan.objectionToStatelessFence(among: []) != nil
        }
        let ends: [Instant?] = guardians.map { endOfWrites(on: $0, state) }
        guard ends.contains(where: { $0 != nil }), unknownEpochs(of: application).isEmpty else { return nil }
        var closed: [(agent: AgentView, end: Instant)] = zip(guardians, ends).compactMap { agent, end in
            end.map { (agent, $0) }
        }
        if closed.count < guardians.count {
            // Other fences of the region are of no use without its primary.
            let open: [AgentView] = zip(guardians, ends).filter { $0.1 == nil }.map(\.0)
            let written: Set<String> = Set(open.flatMap { $0.ownPrimaries(of: state.plan) })
            closed.removeAll { written.isSuperset(of: $0.agent.ownPrimaries(of: state.plan)) }
        }
        let isUnheard: Bool = !guardians.contains {
            $0.isHeard(within: state.plan.detection.silenceAfter, at: now.instant)
        }
        guard !isUnheard || !areOthersGranting(application) else { return nil }
        guard let last = closed.map(\.end).max() else { return nil }
        return FencedPrimary(
            epoch: state.assignment.epoch,
            since: max(last, verdicts.lastMoving[application] ?? .boot),
            agents: closed.map(\.agent.id)
        )
    }

    /// Whether a majority publishes valid grants, so that only this controller misses the guardians.
    private func areOthersGranting(_ application: ApplicationID) -> Bool {
        snapshot.controllerSet.isMajority {
            $0 != settings.id
                && snapshot.publications[$0].map { $0.withoutGrant?.contains(application) != true } == true
        }
    }

    /// Since when a guardian lets no write through, as far as this controller's grants go; `nil` if it may.
    private func endOfWrites(on guardian: AgentView, _ state: ApplicationState) -> Instant? {
        let (application, detection): (ApplicationID, Detection) = (state.plan.application, state.plan.detection)
        if guardian.isHeard(within: detection.silenceAfter, at: now.instant) {
            // A slow fence may be reopening.
            return guardian.isFenced(for: application)
                ? now.instant + (guardian.fence(of: application)?.bound ?? .zero) : nil
        }
        // An announced absence extends no lease.
        let lastSign: Instant = max(
            guardian.heardAt,
            guardian.liveness.unreadAt,
            guardian.blindUntil,
            guardian.returnsBy
        )
        var end: Instant = lastSign + detection.lease.ttl
        if let guarantors = state.guarantors, !isPlanted(.promisedLeasesAreFailed) {
            guard let lastPromise = attesters(of: state).map(\.lastPromise).min() else { return nil }
            end = max(end, lastPromise + guarantors.terms.ttl)
        }
        return end <= now.instant && leases.grantors[application]?.awaitedGrant(at: now.instant) == nil ? end : nil
    }
}

extension AgentView {
    /// The primaries that only this agent's fence opens, by its last report.
    fileprivate func ownPrimaries(of plan: Plan) -> [String] {
        guard fence(of: plan.application)?.ports != nil else { return [] }
        return plan.promotedDatabases.filter { database in
            hello?.hooks.contains(.fence, for: database) == true
                && plan.gauges(of: database).contains { replication.primaries[$0]?.isFenced == false }
        }
    }
}
