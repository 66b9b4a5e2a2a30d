import Domain

/// When whole regions were fenced, and which proposals that justifies (safety contract, 3.3).
struct FenceLog {
    private struct Period {
        var since: Instant
        var until: Instant?
    }

    /// The last time without an open fence; missing for a place that has never had one open.
    private var closed: [Place: Period] = [:]
    private var justified: [ApplicationID: ProposalNumber] = [:]

    mutating func note(_ place: Place, isOpen: Bool, at now: Instant) {
        if !isOpen { return closed[place] = Period(since: now) }
        if closed[place]?.until == nil { closed[place, default: Period(since: now)].until = now }
    }

    /// For how long all its fences have been closed.
    func closed(_ application: ApplicationID, in region: RegionID, at now: Instant) -> Duration {
        closed[Place(application: application, region: region)].flatMap { $0.until == nil ? now - $0.since : nil }
            ?? .zero
    }

    /// Controllers count from the end of the lease, and learn of a fence that has opened only with the next reports.
    mutating func note(opened proposal: Proposal, by detection: Detection, at now: Instant) {
        let period: Period =
            closed[Place(application: proposal.application, region: proposal.source)] ?? Period(since: .boot)
        guard now - (period.until ?? now) < detection.silenceAfter + detection.confirm,
            (period.until ?? now) - period.since >= .milliseconds(7500) - detection.lease.fenceTimeout
        else { return }
        justified[proposal.application] = proposal.number
    }

    func justifies(_ proposal: Proposal) -> Bool { justified[proposal.application] == proposal.number }
}

extension World {
    /// Whether the proposal needs no evidence from other regions (rule S2).
    func needsNoVantage(_ proposal: Proposal) -> Bool {
        hasLostServer(in: proposal.source) || fenceLog.justifies(proposal)
    }
}
