import Domain

/// What one controller knows about an outage of a paused application (safety contract, 3.9).
///
/// Verdicts do not tell maintenance from an outage: stopped agents make a region `degraded` or `isolated`, and it stays
/// so when its database dies.
struct PauseWatch: Sendable {
    /// The present evidence of an outage; `nil` without any.
    fileprivate(set) var symptom: OutageSymptom?
    /// Since when there has been evidence without a break.
    fileprivate(set) var since: Instant?
    /// When the active region was last seen to be interrupted, however briefly.
    fileprivate var interruptedAt: Instant?
}

/// Evidence against a paused application that stopping Holdfast does not produce.
enum OutageSymptom: Hashable, Sendable {
    case fenceClosed(AgentID)
    case checkDown(CheckID)
    case writesRefused(String)
    case unreachable
    /// The region was interrupted after this guardian's last report. A reboot closes its fence, which no check may notice.
    case mayHaveRebooted(AgentID)
}

// Every controller watches, because the maintenance may leave the cluster without a leader.
extension Monitoring {
    mutating func watchPauses() {
        let before: [ApplicationID: PauseWatch] = exchange(&pauses, with: [:])
        for (application, state) in cluster.applications {
            // An outage does not end with the pause.
            guard
                state.failOpen.pause != nil || state.failOpen.isMuted(at: now.wall)
                    || before[application]?.since != nil,
                state.openProposal == nil, state.assignment.isActivated, !cluster.isBeingRecovered(application)
            else { continue }
            var watch: PauseWatch = before[application] ?? PauseWatch()
            let seen: OutageSymptom? = symptomInside(state) ?? (isUnreachable(state) ? .unreachable : nil)
            let interruptions: [Instant] = seen == nil ? streamLosses(of: state) + refusals(of: state) : [now.instant]
            watch.interruptedAt = (interruptions + [watch.interruptedAt].compactMap(\.self)).max()
            let doubted: AgentView? = watch.interruptedAt.flatMap { time in
                silentGuardians(of: state).first { $0.heardAt < time }
            }
            watch.symptom = closedFence(of: state) ?? seen ?? doubted.map { .mayHaveRebooted($0.id) }
            watch.since = watch.symptom == nil ? nil : watch.since ?? now.instant
            pauses[application] = watch
            if watch.symptom != nil { scheduleReview() }
        }
    }

    /// The evidence of an outage, once it has lasted for as long as any verdict takes.
    func outageInPause(of state: ApplicationState) -> OutageSymptom? {
        guard let watch = pauses[state.plan.application], let since = watch.since,
            since + state.plan.detection.silenceAfter + state.plan.detection.confirm <= now.instant
        else { return nil }
        return watch.symptom
    }

    /// Whether all applications are paused, and none has an outage.
    var isInQuietMaintenance: Bool {
        cluster.areMuted([], at: now.wall) && cluster.applications.values.allSatisfy { outageInPause(of: $0) == nil }
    }

    /// The agents of the active region that have a permit, and do not report whether their fences are still open.
    func silentGuardians(of state: ApplicationState) -> [AgentView] {
        state.failOpen.outstanding.compactMap { agents[$0] }.filter {
            $0.region == state.assignment.region && !$0.isDrained && !reports($0, for: state)
        }
    }

    private func reports(_ agent: AgentView, for state: ApplicationState) -> Bool {
        !agent.isDrained && agent.isHeard(within: state.plan.detection.silenceAfter, at: now.instant)
    }

    private func closedFence(of state: ApplicationState) -> OutageSymptom? {
        guard state.plan.fencing != .none, !state.plan.isWatchOnly else { return nil }
        let fenced: [AgentView] = agents.all(in: state.assignment.region) {
            $0.isFenced(for: state.plan.application) && reports($0, for: state)
        }
        return fenced.first.map { .fenceClosed($0.id) }
    }

    /// Only reporting agents count, however few they are.
    private func symptomInside(_ state: ApplicationState) -> OutageSymptom? {
        let (application, region): (ApplicationID, RegionID) = (state.plan.application, state.assignment.region)
        let heard: [AgentView] = agents.all(in: region) { reports($0, for: state) }
        let results: [CheckReport] = heard.flatMap { $0.reports(on: application, subject: region) }
        let isDegraded: Bool = assessment(of: region, for: application)?.verdict == .degraded
        for check in state.plan.checks where check.showsService {
            let down: Int = results.count { $0.check == check.id && $0.status == .down }
            let up: Int = results.count { $0.check == check.id && $0.status == .up }
            if down > (isDegraded ? 0 : up) { return .checkDown(check.id) }
        }
        // Until the primary's agent has connected, a spare would seem to be the only database.
        guard silentGuardians(of: state).allSatisfy({ $0.hello != nil }) else { return nil }
        return refusalOfDatabases(to: application, in: region).map { .writesRefused($0) }
    }

    /// It takes no quorum, because the agents of other vantage regions may be stopped.
    private func isUnreachable(_ state: ApplicationState) -> Bool {
        let (application, region): (ApplicationID, RegionID) = (state.plan.application, state.assignment.region)
        let votes: [VantageVote] = assessment(of: region, for: application)?.votes.map(\.vote) ?? []
        guard !votes.contains(.up) else { return false }
        guard state.plan.regions.count == 2 else { return votes.contains(.down) }
        // One of two sites abstains, because it cannot tell the other's failure from its own isolation.
        return agents(of: state.plan).contains { agent in
            agent.region != region && agent.liveness.isObserver && reports(agent, for: state)
                && agent.reports(on: application, subject: region).contains {
                    $0.status == .down && agent.hasSeenUp($0) && state.plan.check($0.check)?.isVantageCritical == true
                }
        }
    }

    /// When a standby database lost its primary. Files do not count: agents serve them, so maintenance interrupts that.
    private func streamLosses(of state: ApplicationState) -> [Instant] {
        stoppedStandbys(of: state, at: now.instant).filter { state.plan.check($0.check)?.with["database"] != nil }
            .map(\.since)
    }

    /// When critical checks that are still up began to fail: a quick reboot is over before they go down. Timeouts do not
    /// count, because load causes them too.
    private func refusals(of state: ApplicationState) -> [Instant] {
        agents(of: state.plan).filter { reports($0, for: state) }.flatMap { agent -> [Instant] in
            agent.reports(on: state.plan.application, subject: state.assignment.region).compactMap {
                report -> Instant? in
                guard report.status == .up, let since = agent.badSince(report),
                    let check = state.plan.check(report.check),
                    check.showsService, report.latest.took < check.timeout * 0.9
                else { return nil }
                return since
            }
        }
    }
}

extension CheckDefinition {
    /// Whether its failure affects customers, and not only the means of recovery.
    fileprivate var showsService: Bool { isCritical && measures == nil && !isAboutBackups }
}
