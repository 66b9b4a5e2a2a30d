import Domain
import OperatorAPI

extension Monitoring {
    /// What the open proposal waits for, and until when at the latest; `nil` without one.
    func wait(of state: ApplicationState) -> MoveWaitView? {
        guard let proposal = state.openProposal else { return nil }
        func wait(for reason: String, until end: Instant? = nil) -> MoveWaitView {
            let time: Timestamp? = end.map { now.wall + ($0 - now.instant) }
            return MoveWaitView(reason: reason, until: min(time ?? proposal.deadline, proposal.deadline))
        }
        let voters: [ControllerID] = snapshot.voters(for: proposal)
        guard snapshot.controllerSet.isMajority(where: voters.contains) else {
            let missing: [ControllerID] = snapshot.controllerSet.everyone.filter { !voters.contains($0) }
            let ownEnd: Instant? = leases.grantors[proposal.application]?.grantsEnd
            if let holder = handOverHolder(among: missing, proposal) {
                let end: Instant = now.instant + (proposal.deadline - now.wall) - state.plan.detection.proposalDeadline
                let isOwn: Bool = missing.filter(context.isOnline) == [settings.id]
                return wait(
                    for:
                        "the extended lease that agent \(holder) got when a controller was stopped, or that agent's report",
                    until: isOwn ? ownEnd : end > now.instant ? end : nil
                )
            }
            if let ownEnd, ownEnd > now.instant, missing.contains(settings.id) {
                return wait(for: "the leases of \(proposal.source) to end", until: ownEnd)
            }
            return wait(
                for:
                    "the votes of a majority of the controllers; missing: \(missing.map(\.rawValue).joined(separator: ", "))"
            )
        }
        if awaitsPromises(of: state) {
            let names: String = attesters(of: state).map(\.agent.id).names
            return wait(for: "the promises of \(names) to \(proposal.source) to end", until: attestedEnd(of: state))
        }
        if case .running(let hook, let agent)? = state.failOpen.stopping {
            return wait(for: "the fencing hook \(hook) on \(agent)")
        }
        let open: [AgentID] = state.failOpen.outstanding
        return wait(for: open.isEmpty ? "current reports on the databases" : "\(open.names) to confirm a closed fence")
    }

    private func handOverHolder(among controllers: [ControllerID], _ proposal: Proposal) -> AgentID? {
        controllers.flatMap { snapshot.handOvers[$0]?.entries ?? [] }
            .first { $0.application == proposal.application && $0.epoch == proposal.epoch }?.guardian.agent
    }
}
