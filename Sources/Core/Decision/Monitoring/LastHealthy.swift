import Domain

// How much earlier than its first symptom an outage may have begun (safety contract, 3.13). Controllers that are down or
// stalled see no symptom, and are themselves a reason for fences to close.
extension Monitoring {
    /// When the active region was last known to serve; `nil` if that was just before the symptom, or never.
    func lastHealthy(_ pair: JudgedPair, longBefore symptom: Timestamp) -> Timestamp? {
        guard let state = cluster.applications[pair.application], state.assignment.region == pair.region,
            let recorded = state.recoveries.lastOutageEndedAt, !isPlanted(.unobservedStartsCount)
        else { return nil }
        guard let seen = lastSeenHealthy(pair, state.plan) else { return bound(recorded, longBefore: symptom, state) }
        let known: Timestamp = min(timestamp(of: seen), databaseFailure(of: state, reportedAt: seen) ?? now.wall)
        return bound(known, longBefore: symptom, state)
    }

    /// The same for a move from a region that counts as healthy, as when one of two sites is lost; otherwise `nil`.
    func lastHealthy(before proposal: Proposal, _ state: ApplicationState) -> Timestamp? {
        guard state.recoveries.outage == nil, proposal.source != proposal.target else { return nil }
        let request: Timestamp = state.recoveries.requestedAt ?? now.wall
        guard proposal.cause.isPlanned else {
            return lastHealthy(
                JudgedPair(application: proposal.application, region: proposal.source),
                longBefore: request
            )
        }
        // A planned move closes the fence itself, and suggests no outage unless there is evidence of one.
        return databaseFailure(of: state, reportedAt: now.instant).flatMap { bound($0, longBefore: request, state) }
    }

    private func bound(_ time: Timestamp, longBefore symptom: Timestamp, _ state: ApplicationState) -> Timestamp? {
        let known: Timestamp = max(time, state.recoveries.lastOutageEndedAt ?? time)
        let detection: Detection = state.plan.detection
        // A report dates an open fence by the report before it.
        return known + detection.silenceAfter + detection.reportEvery * 2 < symptom ? known : nil
    }

    private func lastSeenHealthy(_ pair: JudgedPair, _ plan: Plan) -> Instant? {
        guard var seen = verdicts.judges[pair]?.lastHealthy(at: now.instant) else { return nil }
        let own: [AgentView] = agents.all(in: pair.region) { $0.hasReported && $0.isExpected(at: now.instant) }
        seen = min(seen, own.map(\.heardAt).max() ?? seen)
        let guardians: [AgentView] = own.filter { $0.lease(of: pair.application) != nil }
        if plan.fencing != .none, !plan.isWatchOnly, !guardians.isEmpty {
            guard let open = guardians.compactMap({ $0.lastKnownOpen(pair.application) }).max() else { return nil }
            seen = min(seen, open)
        }
        return verdicts.stall.discounting(seen, silence: plan.detection.silenceAfter)
    }
}
