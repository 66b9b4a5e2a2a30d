import Domain

/// What this controller thinks of the regions, and the others with it.
struct Verdicts: Sendable {
    fileprivate(set) var judges: SortedDictionary<JudgedPair, RegionJudge> = [:]
    /// Since when the controllers' verdicts on a region have been split.
    fileprivate(set) var splits: [JudgedPair: Instant] = [:]
    /// Since when too few controllers publish verdicts; `nil` while a majority does.
    fileprivate(set) var judgingNothingSince: Instant?
    /// When regions were last judged, whether or not there was anything new to look at.
    private(set) var judgedAt = Instant.boot
    /// The last publication; `nil` before the first.
    fileprivate(set) var published: Publication?
    fileprivate(set) var publishedAt = Instant.boot

    /// Since when the checks of each application's present plan are awaited.
    private(set) var plansSince: [ApplicationID: Instant] = [:]

    mutating func noteNothingNew(at now: Instant) { judgedAt = now }

    /// What was seen under another plan proves nothing.
    mutating func loseSight(of application: ApplicationID, at now: Instant) {
        plansSince[application] = now
        judges.changeAll { pair, judge in if pair.application == application { judge.loseSight() } }
    }

    mutating func stopLeading() { (splits, judgingNothingSince) = ([:], nil) }
}

/// A region as one application needs it.
struct JudgedPair: Hashable, Comparable {
    var application: ApplicationID
    var region: RegionID

    static func < (left: JudgedPair, right: JudgedPair) -> Bool {
        (left.application, left.region) < (right.application, right.region)
    }
}

// Judging every region of every plan, publishing, and telling people.
extension ControllerTurn {
    mutating func judge() {
        excuseSilence()
        machine.agents.chooseObservers(silentFor: machine.observerPatience, at: now.instant)
        machine.verdicts.noteNothingNew(at: now.instant)
        let agents = machine.agents.values
        for state in machine.cluster.applications.values {
            let picture = Picture(
                of: state.plan.application,
                planVersion: state.planVersion,
                activeRegion: state.assignment.region,
                hasOpenProposal: state.openProposal != nil || state.isHeld,
                detection: state.plan.detection,
                agents: agents,
                at: now.instant
            )
            for region in state.plan.regions { judge(region.id, for: state, by: agents, picture) }
        }
        publish()
        noteEndedGrants()
    }

    /// While this controller hears only its own region, the fault is its own: that silence must not count afterwards.
    private mutating func excuseSilence() {
        guard machine.excusesSilence(at: now.instant) else { return }
        machine.agents.excuseSilence(at: now.instant)
        machine.verdicts.judges.changeAll { _, judge in judge.loseSight() }
    }

    private mutating func judge(
        _ region: RegionID,
        for state: ApplicationState,
        by agents: [AgentView],
        _ picture: Picture
    ) {
        let pair = JudgedPair(application: state.plan.application, region: region)
        let home = machine.settings.region
        machine.verdicts.judges[pair, default: RegionJudge(standing: state.verdicts[region])].judge(
            picture,
            agents: agents,
            at: now.instant,
            JudgedRegion(
                region: region,
                plan: state.plan,
                isActive: state.assignment.region == region,
                hasOpenProposal: state.openProposal != nil || state.isHeld,
                controllerRegion: home
            )
        )
    }

    /// Publishes this controller's verdicts, and for which applications none of its grants is alive. A controller that
    /// hears only agents of its own region, or none, has no verdicts (safety contract, 3.3). What the board does not
    /// show is published again: the store may not have taken it, or may have lost sight of this controller for a while.
    private mutating func publish() {
        var publication = machine.verdicts.published ?? Publication(number: 0, opinions: [])
        publication.opinions = machine.isBlind(at: now.instant) ? [] : machine.standingOpinions
        publication.withoutGrant = machine.applicationsWithoutGrant(at: now.instant)
        publication.shortfalls = machine.readiness.shortfalls
        let acknowledgements = machine.linkAcknowledgements
        publication.acknowledgements = acknowledgements.isEmpty ? nil : acknowledgements
        let isShown = machine.board.publications[machine.settings.id] == publication
        let isAwaited = now.instant - machine.verdicts.publishedAt < Self.boardIsLateBy
        guard publication != machine.verdicts.published || !isShown && !isAwaited else { return }
        publication.number += 1
        machine.verdicts.published = publication
        machine.verdicts.publishedAt = now.instant
        orderNow(.publish(publication))
    }

    /// Until then a board may be older than what was published.
    static let boardIsLateBy = Duration.seconds(1)

    /// The leader writes the verdicts of the cluster into the journal, and opens or resolves incidents.
    mutating func recordVerdicts() {
        for pair in machine.verdicts.judges.keys {
            guard let state = machine.cluster.applications[pair.application] else { continue }
            let common = machine.commonVerdict(on: pair.region, of: state)
            if case .split = common {
                machine.verdicts.splits[pair] = machine.verdicts.splits[pair] ?? now.instant
            } else {
                machine.verdicts.splits[pair] = nil
            }
            switch common {
            case .agreed(let verdict):
                if state.verdicts[pair.region] != verdict { record(verdict, on: pair, []) }
                if verdict == .healthy { settle(pair) }
            case .split(let lines): recordSplit(lines, on: pair, state)
            case nil: break
            }
        }
    }

    /// Controllers that disagree leave the region in doubt (rule S2). They do not reach a new verdict in the same
    /// instant, so a split counts only when it has stood for `confirm`; until then the last verdict stands.
    private mutating func recordSplit(
        _ lines: [String],
        on pair: JudgedPair,
        _ state: ApplicationState
    ) {
        guard state.verdicts[pair.region] != .unknown, let since = machine.verdicts.splits[pair],
            since + state.plan.detection.confirm <= now.instant
        else { return }
        record(.unknown, on: pair, ["the controllers do not agree"] + lines)
    }

    private mutating func record(_ verdict: Verdict, on pair: JudgedPair, _ reasons: [String]) {
        let before = machine.cluster.applications[pair.application]?.verdicts[pair.region]
        let judge = machine.verdicts.judges[pair]
        let evidence = reasons + (judge?.assessment?.evidence(at: machine.verdicts.judgedAt) ?? [])
        let since = verdict == .healthy ? nil : judge?.troubledSince.map { now.wall + (.zero - (now.instant - $0)) }
        record(
            .failover(
                .verdictTaken(
                    application: pair.application,
                    region: pair.region,
                    verdict: verdict,
                    evidence: evidence,
                    since: since
                )
            )
        )
        guard let state = machine.cluster.applications[pair.application], state.assignment.region == pair.region,
            verdict != .healthy
        else { return }
        if let before, verdict.isNoWorse(than: before),
            let open = machine.cluster.openIncident(about: .region(pair.region, pair.application))
        {
            // People know that it is no better.
            let news = "\(pair.application): \(verdict.words(onActive: pair.region))"
            return record(.incident(.noted(id: open.id, text: ([news] + evidence).joined(separator: "; "), by: nil)))
        }
        raise(
            about: pair.region,
            of: pair.application,
            verdict.words(onActive: pair.region),
            details: evidence + advice(on: verdict, failing: judge?.assessment?.failingChecks ?? [], state)
                + (judge?.assessment?.needsAPerson == true ? [Self.advice(toMove: pair.application)] : []),
            verdict: verdict
        )
    }

    /// What others saw under the old plan does not count (safety contract, 3.3).
    static func advice(toMove application: ApplicationID) -> String {
        "other regions have not seen it up since the plan was applied, so nothing moves by itself: if it stays down, run holdfast failover \(application) --reason …"
    }

    /// What to do where nothing happens by itself. Nothing moves away from a region that others see up.
    private func advice(on verdict: Verdict, failing: [CheckID], _ state: ApplicationState) -> [String] {
        switch verdict {
        case .healthy, .unknown: []
        case .isolated: ["its agents are silent, so its leases end; to move it: \(state.failoverByHand)"]
        case .degraded, .failed, .unreachable:
            state.plan.scenarios.contains { $0.when.isMet(by: verdict, failing: failing) }
                ? [] : [state.adviceWithoutScenario(on: verdict)]
        }
    }

    /// A region that is healthy again ends its incident, once nothing is under way for the application.
    private mutating func settle(_ pair: JudgedPair) {
        let subject = IncidentSubject.region(pair.region, pair.application)
        guard machine.cluster.openIncident(about: subject) != nil,
            machine.cluster.applications[pair.application]?.openProposal == nil,
            !machine.cluster.isBeingRecovered(pair.application),
            machine.leases.keepers[pair.application]?.guardiansAhead.isEmpty ?? true
        else { return }
        settle(subject, "\(pair.region) is healthy again")
    }
}

extension ControllerMachine {
    func standingVerdict(on region: RegionID, of application: ApplicationID) -> Verdict? {
        verdicts.judges[JudgedPair(application: application, region: region)]?.proven
    }

    /// The verdict that would take effect next, and when.
    func suspected(_ region: RegionID, of state: ApplicationState) -> (verdict: Verdict, at: Instant)? {
        let pair = JudgedPair(application: state.plan.application, region: region)
        return verdicts.judges[pair]?.suspected(by: state.plan.detection)
    }

    func assessment(of region: RegionID, for application: ApplicationID) -> Assessment? {
        verdicts.judges[JudgedPair(application: application, region: region)]?.assessment
    }

    func commonVerdict(on region: RegionID, of state: ApplicationState) -> CommonVerdict? {
        let application = state.plan.application
        if isPlanted(.oneVerdictIsEnough) {
            return verdicts.judges[JudgedPair(application: application, region: region)]?.proven.map { .agreed($0) }
        }
        return board.commonVerdict(on: region, of: application, under: state.planVersion)
    }

    fileprivate var standingOpinions: [VerdictOpinion] {
        verdicts.judges.compactMap { pair, judge in
            guard let verdict = judge.proven, let state = cluster.applications[pair.application] else { return nil }
            return VerdictOpinion(
                application: pair.application,
                planVersion: state.planVersion,
                region: pair.region,
                verdict: verdict
            )
        }
    }

    /// Whether it hears agents of its own region only, or none: then it cannot tell its own trouble from that of others.
    func isBlind(at now: Instant) -> Bool {
        let silence = cluster.applications.values.map(\.plan.detection.silenceAfter).min() ?? Detection().silenceAfter
        return !agents.values.contains {
            $0.region != settings.region && $0.hasReported && !$0.isUnheard(for: silence, at: now)
        }
    }

    /// While it is blind, the silence of its agents is its own fault.
    func excusesSilence(at now: Instant) -> Bool { isBlind(at: now) && !isPlanted(.ownSilenceCounts) }
}

// Blindness: a controller that hears too little publishes no verdict, so that nothing happens automatically
// (safety contract, 3.3). The loss of every other region looks the same, so people are told (safety contract, 3.5;
// failure F5).
extension ControllerTurn {
    mutating func pageAboutBlindness() {
        let set = machine.board.controllerSet
        let blind = set.everyone.filter { machine.board.opinions(of: $0)?.isEmpty != false }
        guard !machine.cluster.applications.isEmpty, !set.isMajority(where: { !blind.contains($0) }) else {
            machine.verdicts.judgingNothingSince = nil
            return settle(.verdicts, "a majority of the controllers gives verdicts again")
        }
        let since = machine.verdicts.judgingNothingSince ?? now.instant
        machine.verdicts.judgingNothingSince = since
        guard now.instant - since >= machine.longestDetection, machine.cluster.openIncident(about: .verdicts) == nil
        else { return }
        raise(
            .verdicts,
            "no verdicts: the controllers hear too few agents",
            details: [
                "\(set.everyone.count - blind.count) of \(set.everyone.count) controllers hear agents outside their own region; "
                    + "\(set.majority) are needed",
                "blind: \(blind.map(\.rawValue).joined(separator: ", ")); the cause is probably their own uplink, resolver or clock, "
                    + "so no region counts as failed",
                "no automatic failover until then; holdfast agents shows which agents are heard",
            ]
        )
    }
}

extension ControllerMachine {
    /// In this time every plan's verdicts take effect.
    var longestDetection: Duration {
        cluster.applications.values.map { $0.plan.detection.silenceAfter + $0.plan.detection.confirm }.max() ?? .zero
    }
}

extension Verdict {
    /// Whether people who were paged about the other one need not be woken again. Silence is always worse: leases end.
    fileprivate func isNoWorse(than other: Verdict) -> Bool {
        switch self {
        case .failed: other == .unreachable
        case .unreachable: other == .failed
        case .degraded: [.failed, .unreachable, .isolated, .unknown].contains(other)
        case .healthy, .isolated, .unknown: false
        }
    }
}

extension ApplicationState {
    var failoverByHand: String { "holdfast failover \(plan.application) --reason …" }

    /// For a verdict on the active region that starts no scenario.
    func adviceWithoutScenario(on verdict: Verdict) -> String {
        let wait =
            "nothing happens by itself while \(assignment.region) is \(verdict.rawValue), since no scenario is for that"
        return plan.scenarios.contains(where: \.movesRegion)
            ? "\(wait): repair it, or move the application: \(failoverByHand)" : wait
    }
}

extension Trigger {
    func isMet(by verdict: Verdict, failing: [CheckID]) -> Bool {
        verdicts.contains(verdict) && (checks.isEmpty || checks.contains(where: failing.contains))
    }
}
