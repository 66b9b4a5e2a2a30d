import Domain

/// The last period in which this process did not run, beginning with the time before its start.
struct LastStall: Sendable {
    private var period: Range<Instant> = .boot ..< .boot

    /// Stalls in quick succession count as one.
    mutating func note(gapFrom start: Instant, to end: Instant, longerThan silence: Duration) {
        guard end - start > silence else { return }
        period = (isInDoubt(start, silence: silence) ? period.lowerBound : start)..<end
    }

    /// The latest time that evidence which was current at `time` can vouch for; `nil` if it vouches for none.
    func discounting(_ time: Instant, silence: Duration) -> Instant? {
        guard isInDoubt(time, silence: silence) else { return time }
        return period.lowerBound == .boot ? nil : period.lowerBound
    }

    /// Reports that were queued during a stall are read afterwards, and then look current for `silence`.
    private func isInDoubt(_ time: Instant, silence: Duration) -> Bool {
        period.lowerBound <= time && time < period.upperBound + silence * 2
    }
}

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

    /// Since when a database has failed, according to the agents that still reported at `time`. Its region counts as
    /// healthy meanwhile, unless a critical check fails too.
    private func databaseFailure(of state: ApplicationState, reportedAt time: Instant) -> Timestamp? {
        let plan: Plan = state.plan
        let own: [AgentView] = agents.all(in: state.assignment.region) {
            !$0.isDrained && $0.isHeard(within: plan.detection.silenceAfter, at: time)
        }
        let symptoms: [Instant] = own.flatMap { agent in
            watchedDatabases(of: plan, on: agent).compactMap { agent.failures.databases[$0.name] }
        }
        let probes: [Instant] = plan.checks.filter { $0.database != nil && $0.measures == nil }.compactMap {
            failingSince($0.id, of: plan.application, seenBy: own)
        }
        return ((symptoms + probes).map(timestamp) + [writtenDatabases.stop(of: state)].compactMap(\.self)).min()
    }

    /// `nil` if the check keeps passing for one of the agents.
    private func failingSince(_ check: CheckID, of application: ApplicationID, seenBy agents: [AgentView]) -> Instant? {
        let starts: [Instant?] = agents.map { $0.failures.start(of: check, for: application) }
        let passes: Bool = zip(agents, starts).contains { agent, start in
            start == nil
                && agent.reports(on: application, subject: agent.region).contains {
                    $0.check == check && $0.latest.outcome == .passed
                }
        }
        return passes ? nil : starts.compactMap(\.self).min()
    }
}
