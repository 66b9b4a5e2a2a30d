import Domain

// When a region's fault began, which is where the RTO starts (safety contract, 3.13). A controller that was down, cut
// off or overloaded notices a fault late, but the agents keep counting how long their checks have failed.
extension Monitoring {
    /// `nil` if this controller sees no fault there.
    func firstSymptom(in pair: JudgedPair) -> Timestamp? {
        let noticed: Timestamp? = verdicts.judges[pair]?.faultSince.map(timestamp)
        guard let state = cluster.applications[pair.application], state.assignment.region == pair.region else {
            return noticed
        }
        let bounded: Timestamp? = noticed.map { max($0, lastOutvoted(on: state) ?? $0) }
        return earlierSymptom(of: state, than: bounded ?? now.wall) ?? bounded
    }

    /// Repeats the verdict on the active region if its fault began earlier than the journal says. An overloaded leader
    /// may have dated it by reports that had been queued for long.
    func backdatedVerdict(on state: ApplicationState) -> FailoverEvent? {
        let region: RegionID = state.assignment.region
        guard let recorded = state.recoveries.outage?.firstSymptom, let verdict = state.verdicts[region],
            verdict != .unknown,
            let since = earlierSymptom(of: state, than: recorded)
        else { return nil }
        return .verdictTaken(
            application: state.plan.application,
            region: region,
            verdict: verdict,
            evidence: ["its checks have failed since \(since.toTheSecond), earlier than first recorded"],
            since: since
        )
    }

    /// `nil` within `silence_after`: by that much, a controller's and an agent's times differ anyway.
    private func earlierSymptom(of state: ApplicationState, than known: Timestamp) -> Timestamp? {
        guard let failing = checksFailingSince(of: state).map(timestamp) else { return nil }
        // A region that has just become active may have failed its checks as a standby.
        let since: Timestamp = max(
            failing,
            state.recoveries.lastOutageEndedAt ?? failing,
            lastOutvoted(on: state) ?? failing
        )
        return since + state.plan.detection.silenceAfter < known ? since : nil
    }

    /// Until then, a majority heard the active region's agents, so their silence here was no symptom.
    private func lastOutvoted(on state: ApplicationState) -> Timestamp? {
        let pair = JudgedPair(application: state.plan.application, region: state.assignment.region)
        return verdicts.outvoted[pair].map { timestamp(of: $0.brokenAt) }
    }

    /// Since when the active region's own agents, or those of other regions, have seen it down.
    private func checksFailingSince(of state: ApplicationState) -> Instant? {
        let region: RegionID = state.assignment.region
        let subject: JudgedRegion = JudgedRegion(region, of: state, controllerRegion: settings.region)
            .considering(state.verdicts[region])
        let witnesses: [AgentView] = agents(judging: state.plan)
        let local: Instant? = LocalView(of: subject, agents: witnesses, at: now.instant).criticalSince
        return [local, unreachableSince(subject, accordingTo: witnesses)].compactMap(\.self).min()
    }

    /// Since when no other region has reached it; `nil` unless a quorum sees it down and none sees it up.
    private func unreachableSince(_ subject: JudgedRegion, accordingTo witnesses: [AgentView]) -> Instant? {
        let views: [VantageView] = subject.vantageRegions(among: witnesses).map {
            VantageView(of: subject, from: $0, agents: witnesses, at: now.instant)
        }
        let failing: [Instant] = views.compactMap(\.failingSince)
        guard let since = failing.max(), VerdictRow.Vantage(views.map(\.vote)) == .down else { return nil }
        guard failing.count < views.count else { return since }
        // A region that abstains now may have reached it long after the others lost their routes.
        let pair = JudgedPair(application: subject.plan.application, region: subject.region)
        return max(since, verdicts.judges[pair]?.seenUpUntil ?? since)
    }

    func timestamp(of instant: Instant) -> Timestamp { now.wall + (instant - now.instant) }
}
