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
        let seen: Timestamp = lastSeenServing(pair, state.plan).map(timestamp) ?? recorded
        let known: Timestamp = max(recorded, min(seen, writtenDatabases.stop(of: state) ?? seen))
        let detection: Detection = state.plan.detection
        // A report dates an open fence by the report before it.
        return known + detection.silenceAfter + detection.reportEvery * 2 < symptom ? known : nil
    }

    /// The same for a manual failover without a verdict, as when one of two sites is lost; `nil` for other moves.
    func lastHealthy(before proposal: Proposal, _ state: ApplicationState) -> Timestamp? {
        guard case .failover = proposal.cause, state.recoveries.outage == nil else { return nil }
        let pair = JudgedPair(application: proposal.application, region: proposal.source)
        return lastHealthy(pair, longBefore: state.recoveries.requestedAt ?? now.wall)
    }

    private func lastSeenServing(_ pair: JudgedPair, _ plan: Plan) -> Instant? {
        guard var seen = verdicts.judges[pair]?.lastHealthy(at: now.instant) else { return nil }
        let own: [AgentView] = agents.all(in: pair.region) { $0.hasReported && $0.isExpected(at: now.instant) }
        seen = min(seen, own.map(\.heardAt).max() ?? seen)
        let guardians: [AgentView] = own.filter { $0.lease(of: pair.application) != nil }
        if plan.fencing != .none, !plan.isWatchOnly, !guardians.isEmpty {
            guard let open = guardians.compactMap({ $0.lastKnownOpen(pair.application) }).max() else { return nil }
            seen = min(seen, open)
        }
        let silence: Duration = plan.detection.silenceAfter
        let failures: [Instant] = databaseFailures(
            of: plan,
            seenBy: own.filter { $0.isHeard(within: silence, at: seen) }
        )
        return verdicts.stall.discounting(failures.reduce(seen, min), silence: silence)
    }

    /// A region counts as healthy while its database is down, unless a critical check notices that.
    private func databaseFailures(of plan: Plan, seenBy agents: [AgentView]) -> [Instant] {
        let symptoms: [Instant] = agents.flatMap { agent in
            watchedDatabases(of: plan, on: agent).compactMap { agent.failures.databases[$0.name] }
        }
        let probes: [CheckDefinition] = plan.checks.filter { $0.database != nil && $0.measures == nil }
        return symptoms + probes.compactMap { failingSince($0.id, of: plan.application, seenBy: agents) }
    }

    /// `nil` while the check passes for one of the agents.
    private func failingSince(_ check: CheckID, of application: ApplicationID, seenBy agents: [AgentView]) -> Instant? {
        var streaks: [Instant] = []
        for agent in agents {
            for report in agent.reports(on: application, subject: agent.region) where report.check == check {
                if report.latest.outcome == .passed { return nil }
                if let since = agent.failures.checks[AgentView.SeenCheck(report)] { streaks.append(since) }
            }
        }
        return streaks.min()
    }
}
