import Domain

extension Board {
    /// Whether a majority of the configured controllers now holds one of the verdicts on a region.
    package func isAgreed(
        _ verdicts: [Verdict],
        on region: RegionID,
        of application: ApplicationID,
        under plan: PlanVersion
    ) -> Bool {
        let held = verdictsHeld(on: region, of: application, under: plan)
        return controllerSet.isMajority { member in held[member].map(verdicts.contains) ?? false }
    }

    /// The common verdict of the configured controllers on a region; `nil` while a majority publishes nothing.
    package func commonVerdict(
        on region: RegionID,
        of application: ApplicationID,
        under plan: PlanVersion
    ) -> CommonVerdict? {
        let held = verdictsHeld(on: region, of: application, under: plan)
        let sets = controllerSet.sets.map { set in
            (majority: ControllerSetDescription.majority(of: set), held: set.compactMap { held[$0] })
        }
        func isHeld(where isMeant: (Verdict) -> Bool) -> Bool {
            sets.allSatisfy { $0.held.count(where: isMeant) >= $0.majority }
        }
        guard isHeld(where: { _ in true }), let first = sets.first else { return nil }
        if let verdict = first.held.first(where: { verdict in isHeld { $0 == verdict } }) { return .agreed(verdict) }
        // Both mean that no other region reaches it. Only some controllers also say that its agents cannot report, so that does not
        // count: the weaker verdict moves an epoch on confirmations alone.
        if isHeld(where: { $0 == .failed || $0 == .unreachable }) { return .agreed(.unreachable) }
        return .split(
            controllerSet.everyone.map { "controller \($0) says \(held[$0]?.rawValue ?? "nothing")" }
        )
    }

    /// Controllers learn of a new plan at slightly different times: an opinion under another version does not count.
    private func verdictsHeld(
        on region: RegionID,
        of application: ApplicationID,
        under plan: PlanVersion
    ) -> [ControllerID: Verdict] {
        publications.compactMapValues { publication in
            guard let opinion = publication.opinions.about(region, of: application), opinion.planVersion == plan else {
                return nil
            }
            return opinion.verdict
        }
    }

    /// The configured controllers whose votes stand for the open proposal.
    package func voters(for proposal: Proposal) -> [ControllerID] {
        guard let application = applications[proposal.application], application.openProposal?.number == proposal.number
        else { return [] }
        return controllerSet.everyone.filter { member in
            guard let vote = application.votes[member] else { return false }
            return vote.proposal == proposal.number && vote.epoch == proposal.epoch
        }
    }
}

extension [VerdictOpinion] {
    /// Each controller has one about each region of each application, and publishes them in order. If one does not, all are looked through.
    fileprivate func about(_ region: RegionID, of application: ApplicationID) -> VerdictOpinion? {
        var (low, high) = (startIndex, endIndex)
        while low < high {
            let middle = (low + high) / 2
            if (self[middle].application, self[middle].region) < (application, region) {
                low = middle + 1
            } else {
                high = middle
            }
        }
        func fits(_ opinion: VerdictOpinion) -> Bool { opinion.region == region && opinion.application == application }
        return low < endIndex && fits(self[low]) ? self[low] : first(where: fits)
    }
}
