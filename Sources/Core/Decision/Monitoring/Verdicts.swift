import Domain

/// This controller's verdicts on regions, and their agreement with those of its peers.
struct Verdicts: Sendable {
    fileprivate(set) var judges: SortedDictionary<JudgedPair, RegionJudge> = [:]
    /// Since when the controllers' verdicts on a region have been split.
    fileprivate(set) var splits: [JudgedPair: Instant] = [:]
    /// While only this controller finds a region isolated, its own link is at fault.
    fileprivate(set) var outvoted: [JudgedPair: Run] = [:]
    var faults: [ApplicationID: RecentFaults] = [:]
    /// The active regions whose fences are closed, and when a proposal last explained that.
    var fenced: [ApplicationID: FencedPrimary] = [:]
    var lastMoving: [ApplicationID: Instant] = [:]
    var repairs: [ApplicationID: RepairWatch] = [:]
    /// When regions were last judged, whether or not the evidence had changed.
    private(set) var judgedAt = Instant.boot
    private(set) var stall = LastStall()
    /// The last publication; `nil` before the first.
    fileprivate(set) var published: Publication?
    fileprivate(set) var publishedAt = Instant.boot

    /// After this much silence an agent may count as missing, so its next report triggers a review.
    fileprivate(set) var minSilence = Duration.zero
    /// Since when the checks of each application's current plan are awaited.
    private(set) var plansSince: [ApplicationID: Instant] = [:]

    mutating func noteJudged(at now: Instant) {
        stall.note(gapFrom: judgedAt, to: now, longerThan: minSilence)
        judgedAt = now
    }

    /// What was seen under another plan proves nothing.
    mutating func invalidateEvidence(of application: ApplicationID, at now: Instant) {
        plansSince[application] = now
        judges.changeAll { pair, judge in if pair.application == application { judge.invalidateEvidence() } }
    }

    mutating func forget(_ application: ApplicationID) {
        (faults[application], fenced[application], lastMoving[application]) = (nil, nil, nil)
        repairs[application] = nil
        for pair in judges.keys where pair.application == application {
            (judges[pair], splits[pair], outvoted[pair]) = (nil, nil, nil)
        }
    }

    mutating func stopLeading() { (splits, outvoted) = ([:], [:]) }
}

/// A region, judged for one application.
struct JudgedPair: Hashable, Comparable {
    var application: ApplicationID
    var region: RegionID

    static func < (left: JudgedPair, right: JudgedPair) -> Bool {
        (left.application, left.region) < (right.application, right.region)
    }
}

/// A verdict that has just been recorded.
struct TakenVerdict {
    var pair: JudgedPair
    var verdict: Verdict
    var before: Verdict?
    var evidence: [String]
}

// Judging every region of every plan, and publishing that.
extension Monitoring {
    mutating func judge(publishing acknowledgements: [LinkAcknowledgement]) {
        guard !settings.isStandalone else { return publish([]) }
        verdicts.minSilence = minSilence
        excuseSilence()
        self.agents.chooseObservers(silentFor: observerSilenceTimeout, at: now.instant)
        verdicts.noteJudged(at: now.instant)
        var known: [Witnesses: [AgentView]] = [:]
        for state in cluster.applications.values {
            let witnesses = Witnesses(of: state.plan)
            let agents = known[witnesses] ?? self.agents(witnesses)
            known[witnesses] = agents
            var evidenceSummary = EvidenceSummary(of: state, in: cluster, agents: agents, at: now.instant)
            evidenceSummary.fencedPrimary = reviewFencedPrimary(of: state)
            evidenceSummary.localRepair = reviewLocalRepair(of: state)
            evidenceSummary.isOnPromises = isOnPromises(state)
            for region in state.plan.regions { judge(region.id, for: state, by: agents, evidenceSummary) }
            noteFaults(of: state)
            noteEndedPermits(of: state)
        }
        publish(acknowledgements)
        noteEndedGrants()
    }

    /// Selects the agents whose reports decide a plan's verdicts; many plans share one.
    private struct Witnesses: Hashable {
        var regions: [RegionID]
        var silence: Duration

        init(of plan: Plan) { (regions, silence) = (plan.regions.map(\.id), plan.detection.silenceAfter) }
    }

    func agents(judging plan: Plan) -> [AgentView] { agents(Witnesses(of: plan)) }

    /// Outside the plan's regions, one reporting agent is enough: it shows that reports cross regions.
    private func agents(_ witnesses: Witnesses) -> [AgentView] {
        let outsider = agents.first(outside: witnesses.regions) {
            $0.isHeard(within: witnesses.silence, at: now.instant)
        }
        let own = agents.all(in: witnesses.regions)
        return outsider.map { own + [$0] } ?? own
    }

    /// While this controller hears only its own region, the fault is its own: that silence must not count afterwards.
    private mutating func excuseSilence() {
        guard excusesSilence(at: now.instant) else { return }
        agents.excuseSilence(at: now.instant)
        verdicts.judges.changeAll { _, judge in judge.invalidateEvidence() }
    }

    private mutating func judge(
        _ region: RegionID,
        for state: ApplicationState,
        by agents: [AgentView],
        _ evidenceSummary: EvidenceSummary
    ) {
        let pair = JudgedPair(application: state.plan.application, region: region)
        let (home, now) = (settings.region, now)
        verdicts.judges[pair, default: RegionJudge(standing: state.verdicts[region])].judge(
            evidenceSummary,
            agents: agents,
            at: now.instant,
            JudgedRegion(region, of: state, controllerRegion: home)
        )
    }

    /// Publishes this controller's verdicts, and for which applications none of its grants is valid. A controller that
    /// hears only agents of its own region, or none, has no verdicts (safety contract, 3.3). What the snapshot does not
    /// show is published again: the store may not have taken it, or may have lost contact with this controller for a
    /// while.
    private mutating func publish(_ acknowledgements: [LinkAcknowledgement]) {
        var publication = verdicts.published ?? Publication(number: 0, opinions: [], instance: settings.instance)
        publication.opinions = isBlind(at: now.instant) ? [] : standingOpinions
        let expired: [ApplicationID: Instant] = expiredGrants(at: now.instant)
        publication.withoutGrant = expired.keys.sorted()
        publication.grantExpiries =
            expired.isEmpty ? nil : GrantExpiries(times: expired, publishedAt: verdicts.publishedAt)
        publication.shortfalls = needs.shortfalls
        publication.health = healthToPublish
        publication.acknowledgements = acknowledgements.isEmpty ? nil : acknowledgements
        let isAwaited = now.instant - verdicts.publishedAt < maxSnapshotLag
        guard publication != verdicts.published || !isAwaited && !isPublicationShown else { return }
        publication.number += 1
        publication.grantExpiries?.publishedAt = now.instant
        leases.retractions.note(replacing: verdicts.published, with: publication)
        verdicts.published = publication
        verdicts.publishedAt = now.instant
        emitNow(.publish(publication))
    }

    /// Until then a snapshot may be older than what was published.
    private var maxSnapshotLag: Duration { .seconds(health.load == .normal ? 1 : 10) }

    /// An earlier copy counts too: if the store is always a repetition behind, the repetitions would never end. But a
    /// retraction ends only with its own publication, or a later one.
    private var isPublicationShown: Bool {
        guard leases.retractions.isEmpty else { return false }
        var shown: Publication? = snapshot.publications[settings.id]
        shown?.number = verdicts.published?.number ?? 0
        shown?.grantExpiries?.publishedAt = verdicts.publishedAt
        return shown == verdicts.published
    }

    /// The leader writes the verdict of the cluster into the journal.
    mutating func recordVerdict(on pair: JudgedPair) -> [Finding] {
        guard let state = cluster.applications[pair.application] else { return [] }
        let common: CommonVerdict? = commonVerdict(on: pair.region, of: state)
        noteIfOutvoted(on: pair, by: common, after: state.plan.detection.silenceAfter)
        switch common {
        case .agreed(let verdict):
            verdicts.splits[pair] = nil
            let taken = state.verdicts[pair.region] == verdict ? [] : [record(verdict, on: pair, [])]
            return verdict == .healthy ? [.regionIsHealthy(pair)] : taken
        case .split(let lines):
            // Controllers that disagree leave the region in doubt (rule S2). They do not reach a new verdict in the same
            // instant, so a split counts only when it has stood for `confirm`; until then the last verdict stands.
            let since = verdicts.splits[pair] ?? now.instant
            verdicts.splits[pair] = since
            guard state.verdicts[pair.region] != .unknown, since + state.plan.detection.confirm <= now.instant else {
                return []
            }
            return [record(.unknown, on: pair, ["the controllers do not agree"] + lines)]
        case nil:
            verdicts.splits[pair] = nil
            return []
        }
    }

    /// Controllers do not reach a verdict in the same instant, so being the first is not being outvoted.
    private mutating func noteIfOutvoted(on pair: JudgedPair, by common: CommonVerdict?, after delay: Duration) {
        let time: Instant = now.instant
        if verdicts.judges[pair]?.isIsolated(since: time - delay) == true, common == .agreed(.healthy) {
            verdicts.outvoted[pair, default: Run()].observe(firstBad: time, at: time)
        } else {
            verdicts.outvoted[pair]?.observe(firstBad: nil, at: time)
        }
    }

    private mutating func record(_ verdict: Verdict, on pair: JudgedPair, _ reasons: [String]) -> Finding {
        let before = cluster.applications[pair.application]?.verdicts[pair.region]
        let judge = verdicts.judges[pair]
        let evidence = reasons + (judge?.assessment?.evidence(at: verdicts.judgedAt) ?? [])
        let since = verdict == .healthy ? nil : firstSymptom(in: pair)
        record(
            .failover(
                .verdictTaken(
                    application: pair.application,
                    region: pair.region,
                    verdict: verdict,
                    evidence: evidence,
                    since: since,
                    lastHealthy: verdict == .healthy ? nil : lastHealthy(pair, longBefore: since ?? now.wall)
                )
            )
        )
        return .verdictTaken(TakenVerdict(pair: pair, verdict: verdict, before: before, evidence: evidence))
    }

    func standingVerdict(on region: RegionID, of application: ApplicationID) -> Verdict? {
        verdicts.judges[JudgedPair(application: application, region: region)]?.proven
    }

    /// The verdict of the cluster; this controller's own while the journal may be out of date.
    func presentVerdict(on region: RegionID, of state: ApplicationState) -> Verdict? {
        undecided(at: now) == nil
            ? state.verdicts[region] : standingVerdict(on: region, of: state.plan.application)
    }

    /// The verdict that would take effect next, and when.
    func suspected(_ region: RegionID, of state: ApplicationState) -> (verdict: Verdict, at: Instant)? {
        let pair = JudgedPair(application: state.plan.application, region: region)
        let (judge, detection): (RegionJudge?, Detection) = (verdicts.judges[pair], state.plan.detection)
        let next: (verdict: Verdict, at: Instant)? = judge?.suspected(by: detection)
        guard next == nil, region == state.assignment.region, let fenced = verdicts.fenced[pair.application],
            judge?.standing == .degraded || judge?.standing == .isolated || judge?.standing == .unknown
        else { return next }
        return (.failed, fenced.failsAt(by: detection) + detection.confirm)
    }

    func assessment(of region: RegionID, for application: ApplicationID) -> Assessment? {
        verdicts.judges[JudgedPair(application: application, region: region)]?.assessment
    }

    func commonVerdict(on region: RegionID, of state: ApplicationState) -> CommonVerdict? {
        let application = state.plan.application
        if isPlanted(.oneVerdictIsEnough) { return standingVerdict(on: region, of: application).map { .agreed($0) } }
        return snapshot.commonVerdict(on: region, of: application, under: state.planVersion)
    }

    /// Whether its exposure is meaningful: a region's fault is reported separately, and standbys fall behind during
    /// one.
    func isKnownHealthy(_ state: ApplicationState) -> Bool {
        standingVerdict(on: state.assignment.region, of: state.plan.application) == .healthy
            && !cluster.isBeingRecovered(state.plan.application)
    }

    /// The silence thresholds of all plans.
    var silences: Set<Duration> {
        let detections = cluster.applications.values.map(\.plan.detection)
        return Set(
            detections.flatMap { [$0.silenceAfter, $0.toleratedLeaseHolderSilence] } + [
                Detection().silenceAfter, unheardAfter,
            ]
        )
    }

    var minSilence: Duration { silences.min() ?? .zero }

    /// When time alone may make a verdict take effect, or the publication count as lost.
    var verdictDues: [Instant] {
        var dues: [Instant] = isPublicationShown ? [] : [verdicts.publishedAt + maxSnapshotLag]
        for (pair, judge) in verdicts.judges {
            guard let detection = cluster.applications[pair.application]?.plan.detection else { continue }
            dues += judge.dues(by: detection)
            if let fenced = verdicts.fenced[pair.application] { dues.append(fenced.failsAt(by: detection)) }
            if let split = verdicts.splits[pair] { dues.append(split + detection.confirm) }
        }
        return dues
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

    /// Whether it hears only agents of its own region, or none. It then cannot tell its own isolation from a remote
    /// failure.
    func isBlind(at now: Instant) -> Bool {
        let states = cluster.applications.values
        let silence = states.indices.map { states[$0].plan.detection.silenceAfter }.min() ?? Detection().silenceAfter
        // If all plans are confined to its own region, there is nothing remote to misjudge.
        let isAllLocal =
            !states.isEmpty
            && states.indices.allSatisfy { states[$0].plan.regions.allSatisfy { $0.id == settings.region } }
        return agents.first(outside: isAllLocal ? [] : [settings.region]) {
            $0.hasReported && !$0.isUnheard(for: silence, at: now)
        }
            == nil
    }

    /// While it is blind, the silence of its agents is its own fault.
    func excusesSilence(at now: Instant) -> Bool { isBlind(at: now) && !isPlanted(.ownSilenceCounts) }
}

extension Trigger {
    func isMet(by verdict: Verdict, failing: [CheckID]) -> Bool {
        verdicts.contains(verdict) && (checks.isEmpty || checks.contains(where: failing.contains))
    }
}

extension Detection {
    /// By then the fence has closed, an agent that was restarted is back, and a region that has died is no longer healthy.
    var toleratedLeaseHolderSilence: Duration { max(lease.maxHold, silenceAfter + confirm) + Self.gracePeriod }
    static let gracePeriod = Duration.seconds(15)
}
