import Domain

/// Judges one region for one application at one controller: which row of the table of verdicts applies, and how long it
/// has stood (safety contract, 3.3).
package struct RegionJudge: Sendable {
    /// The verdict in effect; `nil` until there was evidence for one.
    package private(set) var standing: Verdict?
    /// When it took effect, or when this process first had the evidence for what the journal remembers.
    package private(set) var standingSince: Instant?
    /// The standing verdict rests on evidence that this process has seen itself. One that only the journal remembers is shown,
    /// but nothing is decided on it.
    private var isOwn = false
    /// The result of the current evidence, in effect or not yet.
    package private(set) var assessment: Assessment?
    private var silence = Run()
    /// After the start of a controller the region's agents may still be connecting: until then silence alone proves nothing.
    private var agentsReturnBy = Instant.boot
    private var critical = Run()
    private var fenced = Run()
    private var serverLost = Run()
    private var down: [RegionID: Run] = [:]
    private var notUp: [RegionID: Run] = [:]
    private var seenUp = Run()
    private var problem = Run()
    private var well = Run()
    private var allowance = LingeringAllowance()
    private var reconnection = ReconnectionGrace()
    /// The evidence of the last judgement.
    private var evidenceSummary: EvidenceSummary?

    /// - Parameter standing: the verdict that the journal remembers, after a restart.
    package init(standing: Verdict? = nil) { self.standing = standing }

    /// The verdict in effect, if this process has the evidence for it.
    package var proven: Verdict? { isOwn ? standing : nil }

    /// When the region itself showed the first symptom, or else when other regions saw it.
    package var faultSince: Instant? {
        [silence.since, critical.since].compactMap { $0 }.min() ?? assessment?.since
    }

    /// When the last other region stopped seeing it up.
    var seenUpUntil: Instant { seenUp.brokenAt }

    /// When this process last knew the region to be healthy; `nil` if it never has.
    func lastHealthy(at now: Instant) -> Instant? {
        well.since != nil ? now : well.brokenAt == .boot ? nil : well.brokenAt
    }

    /// Whether `isolated` took effect by then, and the evidence still says so. Silence alone also makes a region count as fenced.
    func isIsolated(since time: Instant) -> Bool {
        if assessment?.isFencedOut == true, silence.since != nil, seenUp.since != nil { return true }
        return standing == .isolated && assessment?.verdict == .isolated && standingSince ?? .never <= time
    }

    /// Marks the evidence as lost. The verdict is still shown, and counts again once there is new evidence.
    package mutating func invalidateEvidence() { isOwn = false }

    /// The verdict that would replace the standing one if nothing changed, and when.
    package func suspected(by detection: Detection) -> (verdict: Verdict, at: Instant)? {
        guard let assessment, assessment.verdict != standing, standing != nil || assessment.verdict != .healthy else {
            return nil
        }
        switch assessment.verdict {
        case .healthy:
            return well.since.map { (.healthy, $0 + (isPlanted(.recoversAtOnce) ? .zero : detection.recover)) }
        case .degraded, .unreachable, .isolated, .failed, .unknown:
            return assessment.since.map {
                (assessment.verdict, $0 + (isPlanted(.verdictBeforeConfirm) ? .zero : detection.confirm))
            }
        }
    }

    /// Re-evaluates the evidence if it may have changed since the last call; otherwise only advances time.
    package mutating func judge(
        _ evidenceSummary: EvidenceSummary,
        agents: [AgentView],
        at now: Instant,
        _ subject: @autoclosure () -> JudgedRegion
    ) {
        let hasExpired: Bool = min(allowance.endsAt ?? .never, reconnection.endsAt ?? .never) <= now
        if evidenceSummary != self.evidenceSummary || assessment == nil || hasExpired {
            self.evidenceSummary = evidenceSummary
            var subject = subject()
            if subject.isActive {
                (subject.fencedPrimary, subject.isOnPromises) = (
                    evidenceSummary.fencedPrimary, evidenceSummary.isOnPromises
                )
                subject.localRepair = evidenceSummary.localRepair
            }
            // Failures that a move caused in the region that it left count as a standby's faults.
            if !subject.isActive { allowance = LingeringAllowance() }
            allowance.follow(subject.isActive ? evidenceSummary.allowance : .none, of: subject.plan, at: now)
            assessment = assess(subject, agents: agents, at: now)
        }
        conclude(by: evidenceSummary.detection, at: now)
    }

    /// Re-evaluates the evidence.
    ///
    /// - Returns: whether another verdict took effect.
    @discardableResult
    package mutating func judge(_ subject: JudgedRegion, agents: [AgentView], at now: Instant) -> Bool {
        assessment = assess(subject, agents: agents, at: now)
        return conclude(by: subject.plan.detection, at: now)
    }

    /// When the passage of time alone may change the verdict on the same evidence.
    func dues(by detection: Detection) -> [Instant] {
        [
            suspected(by: detection)?.at, problem.since.map { $0 + detection.recover },
            assessment?.since.map { $0 + detection.confirm }, standingSince.map { $0 + detection.confirm },
            allowance.endsAt, reconnection.endsAt, evidenceSummary?.localRepair?.endsAt,
        ].compactMap { $0 }
    }

    @discardableResult
    private mutating func conclude(by detection: Detection, at now: Instant) -> Bool {
        guard let newer = assessment else { return false }
        well.observe(firstBad: newer.isKnownHealthy ? now : nil, at: now)
        problem.observe(firstBad: newer.hasFault ? now : nil, at: now)
        if !isOwn, confirmsStanding(newer, by: detection, at: now) {
            isOwn = true
            standingSince = standingSince ?? now
        }
        if newer.verdict != standing, isDue(newer, by: detection, at: now) { return adopt(newer.verdict, at: now) }
        if let verdict = verdictOnFlapping(newer, by: detection, at: now) { return adopt(verdict, at: now) }
        return false
    }

    private mutating func adopt(_ verdict: Verdict, at now: Instant) -> Bool {
        standing = verdict
        standingSince = now
        isOwn = true
        // The evidence may say something else now.
        evidenceSummary = nil
        return true
    }

    /// Flapping resets every streak, so no row lasts for `confirm`; but the region must not count as healthy either. If
    /// it has not been up for the recovery period, operators are paged, and nothing is moved on such evidence (rule
    /// S2).
    private func verdictOnFlapping(_ newer: Assessment, by detection: Detection, at now: Instant) -> Verdict? {
        guard standing == .healthy || standing == nil, let since = problem.since, since + detection.recover <= now
        else {
            return nil
        }
        switch newer.verdict {
        case .healthy: return nil
        case .degraded, .isolated, .unknown: return newer.verdict
        case .failed, .unreachable: return .unknown
        }
    }

    private func confirmsStanding(_ newer: Assessment, by detection: Detection, at now: Instant) -> Bool {
        guard newer.verdict == standing else { return false }
        return newer.isKnownHealthy || newer.since.map { $0 + detection.confirm <= now } ?? false
    }

    /// A region that was never judged before is healthy at once when its agents say so.
    private func isDue(_ newer: Assessment, by detection: Detection, at now: Instant) -> Bool {
        if standing == nil, newer.isKnownHealthy { return true }
        return suspected(by: detection).map { $0.at <= now } ?? false
    }

    private mutating func assess(_ subject: JudgedRegion, agents: [AgentView], at now: Instant) -> Assessment {
        var subject = subject.considering(standing)
        subject.allowance = allowance.value
        var local = LocalView(of: subject, agents: agents, at: now)
        // No runbook makes agents fall silent.
        if subject.allowance == .allChecks, !local.hasReported {
            subject.allowance = .onlyActiveChecks
            local = LocalView(of: subject, agents: agents, at: now)
        }
        let vantage = subject.vantageRegions(among: agents).map { region in
            (region, VantageView(of: subject, from: region, agents: agents, at: now))
        }
        let quorum = VerdictRow.Vantage.quorum(of: vantage.count)
        let seen = VerdictRow.Vantage(vantage.map(\.1.vote))
        // A built region without agents is judged from outside alone (safety contract, 3.6).
        let isJudgedFromOutside: Bool =
            local.expected == 0 && subject.isActive && seen != .undecided
            && subject.isEmpty(subject.region, among: agents)
        silence.observe(firstBad: local.expected == 0 && !isJudgedFromOutside ? now : local.silentSince, at: now)
        observe(local, vantage, at: now)
        let own: VerdictRow.Agents = isJudgedFromOutside ? .reporting : VerdictRow.Agents(local)
        let tableRow = VerdictRow(own, seen)
        var row: VerdictRow = reconnection.row(for: tableRow, given: local, at: now)
        var start: Instant? = since(row, vantage: vantage.map(\.0), quorum: quorum, at: now)
        var evidence: [LocalEvidence] = local.evidence
        // A region that has failed anyway is not said to have failed by its fences.
        if let fenced = subject.fencedPrimary, row.verdict != .failed, row != .unreachable {
            (row, start) = (.fencedFailed, fenced.failsAt(by: subject.plan.detection))
            evidence.append(.fenced(fenced.agents))
        }
        if let repair = subject.localRepair, row.verdict == .failed || row.verdict == .unreachable {
            (row, start) = (.serverDown, max(start ?? now, repair.since))
            evidence.append(.repairing(repair.database, until: repair.endsAt))
        }
        return Assessment(
            verdict: row.verdict,
            since: start,
            local: evidence,
            votes: vantage.map { Assessment.VantageRegion(region: $0.0, vote: $0.1.vote, reason: $0.1.reason) },
            failingChecks: local.failingChecks,
            hasHealthEvidence: local.hasHealthEvidence
                || (local.hasReported || isJudgedFromOutside) && seen == .up && !subject.isLeftAsDegraded,
            isOnlyFenced: row == .fencedDegraded,
            isFenced: local.fencedSeen,
            serverFault: local.serverFault,
            hasFault: row.verdict != .healthy || local.hasFault
                || vantage.count { $0.1.hasFault } >= quorum && !vantage.isEmpty
        )
    }

    private mutating func observe(_ local: LocalView, _ vantage: [(RegionID, VantageView)], at now: Instant) {
        agentsReturnBy = local.returnsBy
        critical.observe(firstBad: local.criticalSince, at: now)
        serverLost.observe(firstBad: local.serverFault == .lost ? now : nil, at: now)
        fenced.observe(firstBad: local.fencedSeen ? now : nil, at: now)
        // An up vote carries no start time, so it counts from when it was first seen.
        let isUpSomewhere = vantage.contains { $0.1.vote == .up }
        seenUp.observe(firstBad: isUpSomewhere ? now : nil, at: now)
        for (region, view) in vantage {
            down[region, default: Run()].observe(firstBad: view.downSince, at: now)
            notUp[region, default: Run()].observe(firstBad: view.vote == .up ? nil : view.downSince ?? now, at: now)
        }
    }

    /// The latest start among the conditions that the row depends on.
    private func since(_ row: VerdictRow, vantage: [RegionID], quorum: Int, at now: Instant) -> Instant? {
        let downSince = vantage.compactMap { down[$0]?.since }.sorted()
        let noneUpSince = vantage.map { notUp[$0]?.since ?? now }.max() ?? now
        let vantageSince = downSince.count >= quorum ? max(downSince[quorum - 1], noneUpSince) : now
        switch row {
        case .isolated: return max(silence.since ?? now, seenUp.since ?? now, agentsReturnBy)
        // It rests on silence alone, so that losing any other evidence holds at once.
        case .silentUnknown: return silence.since.map { max($0, agentsReturnBy) }
        case .silentFailed: return max(silence.since ?? now, vantageSince)
        case .criticalFailed: return max(critical.since ?? now, vantageSince)
        case .criticalDegraded: return critical.since
        case .unreachable, .serverDown: return vantageSince
        case .serverLost: return serverLost.since
        case .fencedDegraded, .fencedFailed: return fenced.since
        case .healthy: return nil
        }
    }
}

extension Assessment {
    /// Healthy on positive evidence, not merely because nothing has been reported yet.
    var isKnownHealthy: Bool { verdict == .healthy && hasHealthEvidence }
}

/// The table of verdicts. That of the safety contract, 3.3, is printed from it.
enum VerdictRow {
    /// The state of the region's own agents; the first case that applies.
    enum Agents: CaseIterable {
        case noneExpected, silent, critical, fenced, reporting

        init(_ local: LocalView) {
            self =
                if local.expected == 0 { .noneExpected } else if local.silentSince != nil {
                    .silent
                } else if local.criticalSince != nil { .critical } else { local.fencedSeen ? .fenced : .reporting }
        }
    }

    /// How other regions see it: one up, a quorum down and none up, or neither.
    enum Vantage: CaseIterable {
        case up, down, undecided

        init(_ votes: [VantageVote]) {
            let isDown: Bool = votes.count { $0 == .down } >= Self.quorum(of: votes.count)
            self = votes.contains(.up) ? .up : isDown ? .down : .undecided
        }

        static func quorum(of regions: Int) -> Int { regions / 2 + 1 }
    }

    case isolated
    case silentFailed
    case silentUnknown
    case criticalFailed
    case criticalDegraded
    case unreachable
    case fencedDegraded
    case healthy
    /// The fences of the active region have stayed closed.
    case fencedFailed
    /// A supervised primary could not be restarted.
    case serverLost
    /// The application is seen down while its supervised primary recovers or is shut down, or another member takes over.
    case serverDown

    init(_ agents: Agents, _ vantage: Vantage) {
        self =
            switch (agents, vantage) {
            case (.noneExpected, _), (.silent, .undecided): .silentUnknown
            case (.silent, .up): .isolated
            case (.silent, .down): .silentFailed
            case (.critical, .down): .criticalFailed
            case (.critical, _): .criticalDegraded
            case (.fenced, .down), (.reporting, .down): .unreachable
            case (.fenced, _): .fencedDegraded
            case (.reporting, _): .healthy
            }
    }

    /// What the agent on a supervised primary's host has found takes precedence over the table (safety contract, 3.11).
    func considering(_ fault: ServerFault?) -> VerdictRow {
        switch fault {
        case .lost: isPlanted(.lostServersAreIgnored) ? self : .serverLost
        case .blocked, .recovering, .stopped: self == .criticalFailed || self == .unreachable ? .serverDown : self
        case nil: self
        }
    }

    var verdict: Verdict {
        switch self {
        case .isolated: isPlanted(.isolatedIsFailed) ? .failed : .isolated
        case .silentFailed, .criticalFailed, .fencedFailed, .serverLost: .failed
        case .silentUnknown: .unknown
        case .criticalDegraded, .fencedDegraded, .serverDown: .degraded
        case .unreachable: .unreachable
        case .healthy: .healthy
        }
    }
}

/// An unbroken streak of a condition, and when it began.
///
/// The results carry the time of the first failure. After an interruption the streak restarts, however old those times
/// are.
struct Run: Hashable, Sendable {
    private(set) var since: Instant?
    private(set) var brokenAt = Instant.boot

    /// - Parameters:
    ///   - firstBad: the first failure of the current streak; `nil` while the condition does not hold.
    ///   - now: the time of the observation.
    mutating func observe(firstBad: Instant?, at now: Instant) {
        guard let firstBad else {
            if since != nil { brokenAt = now }
            since = nil
            return
        }
        since = since ?? max(firstBad, brokenAt)
    }
}

/// A cheap summary of a judgement's inputs. While it is unchanged, only time can change the verdict.
package struct EvidenceSummary: Hashable, Sendable {
    private var planVersion: PlanVersion
    private var activeRegion: RegionID
    private var hasOpenProposal: Bool
    private(set) var allowance: MoveAllowance
    private(set) var detection: Detection
    private var agents: [AgentSummary]
    var fencedPrimary: FencedPrimary?
    var localRepair: LocalRepair?
    var isOnPromises: Bool = false

    /// The changeable part of one agent's evidence.
    private struct AgentSummary: Hashable {
        var changeCount: UInt64
        var isExpected: Bool
        var isMissing: Bool
        var isHeard: Bool
        var isObserver: Bool

        init(_ liveness: AgentLiveness, changeCount: UInt64, silence: Duration, at now: Instant) {
            (self.changeCount, isObserver) = (changeCount, liveness.isObserver)
            (isExpected, isHeard) = (liveness.isExpected(at: now), liveness.isHeard(within: silence, at: now))
            isMissing = !isHeard && liveness.isMissing(after: silence, at: now)
        }
    }

    package init(
        of application: ApplicationID,
        planVersion: PlanVersion,
        activeRegion: RegionID,
        hasOpenProposal: Bool,
        allowance: MoveAllowance = .none,
        detection: Detection,
        agents: [AgentView],
        at now: Instant
    ) {
        self.planVersion = planVersion
        self.activeRegion = activeRegion
        self.hasOpenProposal = hasOpenProposal
        self.allowance = allowance
        self.detection = detection
        let silence = detection.silenceAfter
        self.agents = agents.indices.map {
            AgentSummary(
                agents[$0].liveness,
                changeCount: agents[$0].changeCount(for: application),
                silence: silence,
                at: now
            )
        }
    }
}
