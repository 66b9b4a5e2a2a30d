import Domain

/// What this controller has granted and promised.
struct Leases: Sendable {
    fileprivate(set) var grantors: SortedDictionary<ApplicationID, LeaseGrantor> = [:]
    /// The state of the hand-over grants of this process and its predecessors.
    fileprivate(set) var handOver: HandOverState
    /// When it last reported to the store that its grants under the outgoing controller set have ended.
    fileprivate var oldGrantsEndAnnouncedAt: Instant?
    /// For each drained agent, since when a majority of the controllers can know of the drain and refuse it leases.
    fileprivate(set) var drainedSince: [AgentID: Instant] = [:]
    var endedGrants = EndedGrants()
    var retractions = ExpiryRetractions()
    /// When other controllers' hand-over grants expire, and when their deletion may next be requested.
    fileprivate var expiry = LastGrantExpiry()
    fileprivate var forgetAgainAt = Instant.boot

    var dues: [Instant] { grantors.values.compactMap(\.grantsEnd) + expiry.dues + [forgetAgainAt] }

    init(after left: HandOver) { handOver = left.entries.isEmpty ? .nothing : .inherited(left, askedAt: nil) }

    mutating func noteDrains(in cluster: ClusterState, at now: Instant) {
        drainedSince = Dictionary(uniqueKeysWithValues: cluster.drained.map { ($0, drainedSince[$0] ?? now) })
    }
}

// Feeds snapshots to the grantors, and decides which proposals this controller agrees to.
extension Monitoring {
    /// The claims of epochs that the journal does not have (safety contract, 3.1 rule 8).
    ///
    /// An agent can learn of a commit from another controller before this one's snapshot has it. That only delays this
    /// controller's grants, and is no sign of a rollback.
    func unknownEpochs(of application: ApplicationID) -> [EpochClaim] {
        let claims: [EpochClaim] = leases.grantors[application]?.leaseHoldersAhead ?? []
        return claims.filter { $0.epoch > cluster.applications[application]?.assignment.epoch ?? 0 }
    }

    mutating func learn(_ snapshot: CoordinationSnapshot) {
        // A controller that comes back learns of the drains only now.
        if !context.isMajorityOnline { leases.drainedSince = [:] }
        if snapshot.controllerSet.version != self.snapshot.controllerSet.version { leases.endedGrants = EndedGrants() }
        context.adopt(snapshot)
        noteEndedGrants()
        if let own = snapshot.publications[settings.id] { leases.retractions.note(stored: own) }
        leases.expiry.observe(snapshot.handOvers, at: now.instant)
        leases.noteDrains(in: cluster, at: now.instant)
        var changed: Set<ApplicationID> = []
        for application in snapshot.applications.keys.sorted() {
            guard let newer = snapshot.applications[application] else { continue }
            addGrantorIfMissing(of: application, newer)
            leases.grantors[application]?.adopt(snapshot.controllerSet)
            let before: LeasePhase? = leases.grantors[application].map(LeasePhase.init)
            inform(grantorOf: application, .snapshotChanged(newer))
            if before != leases.grantors[application].map(LeasePhase.init) { changed.insert(application) }
        }
        updateAgreement()
        notifyGuardians(of: changed)
        announceEndOfOldGrants()
    }

    private mutating func addGrantorIfMissing(of application: ApplicationID, _ snapshot: ApplicationSnapshot) {
        guard leases.grantors[application] == nil else { return }
        leases.grantors[application] = LeaseGrantor(
            application: application,
            registration: context.registration,
            snapshot: snapshot,
            at: context.startedAt
        )
        inform(grantorOf: application, .drainsChanged(cluster.drained))
        refreshHold(of: application)
        if let plan = cluster.applications[application]?.plan { refreshGuarding(by: plan) }
    }

    /// A new plan may change the lease terms, and invalidates the evidence gathered under the old one.
    mutating func adoptPlan(_ plan: Plan) {
        refreshGuarding(by: plan)
        refreshHold(of: plan.application)
        guard let position = cluster.applications[plan.application]?.planPosition else { return }
        let assignment = cluster.assignmentVersion(at: position)
        agents.forgetChecks(of: plan, before: assignment)
        verdicts.invalidateEvidence(of: plan.application, at: now.instant)
    }

    /// No grantor grants anything up to the held epoch.
    private mutating func refreshHold(of application: ApplicationID) {
        inform(grantorOf: application, .holdChanged(cluster.applications[application]?.heldEpoch ?? 0))
    }

    mutating func takeOverDrains() {
        agents.note(cluster.agents)
        leases.noteDrains(in: cluster, at: now.instant)
        let drained = cluster.drained
        for application in leases.grantors.keys { inform(grantorOf: application, .drainsChanged(drained)) }
    }

    private mutating func refreshGuarding(by plan: Plan) {
        let guarding: LeaseGrantor.Guarding =
            switch plan.fencing {
            case .lease, .confirmed: .leases(plan.detection.lease, handOver: plan.detection.handOver)
            case .none: .nothing
            }
        inform(grantorOf: plan.application, .guardingChanged(guarding))
    }

    mutating func inform(grantorOf application: ApplicationID, _ event: LeaseGrantor.Event) {
        let effects = leases.grantors.change(application) { $0.handle(event, at: context.now.instant) } ?? []
        carryOut(effects, of: application)
    }

    /// The answer of the application's grantor to a lease holder; `nil` for an agent that guards nothing of it.
    /// Without `mayGrant` it only states the assignment and the open proposal.
    mutating func answer(
        _ report: AgentReport,
        of agent: AgentView,
        for application: ApplicationID,
        mayGrant: Bool = true
    ) -> LeaseAnswer? {
        guard let lease = agent.lease(of: application),
            let plan = cluster.applications[application]?.plan
        else { return nil }
        let leaseHolder = ReportingLeaseHolder(
            process: AgentProcess(agent: agent.id, process: report.process),
            region: agent.region,
            report: report.number,
            lease: lease,
            hasSoundFence: agent.hasSoundFence(for: plan) && !agent.isDrained
        )
        let answered = leases.grantors.change(application) { grantor -> (LeaseAnswer, [LeaseGrantor.Effect]) in
            mayGrant ? grantor.answer(to: leaseHolder, at: context.now.instant) : (grantor.answerWithoutGrant, [])
        }
        guard case (var answer, let effects)? = answered else { return nil }
        if !answer.assignment.isActivated, answer.assignment.region == agent.region,
            let state = cluster.applications[application]
        {
            answer.awaitedPromotions = cluster.awaitedPromotions(of: state, under: answer.assignment)
        }
        answer.permit = permitOrder(for: agent, of: application)
        answer.isGrantDenied =
            answer.grant == nil && answer.assignment.region == agent.region && !agent.isDrained
            && plan.fencing != .none && !plan.isWatchOnly && cluster.applications[application]?.isHeld == false
        // Other controllers still assume that no such grant exists; the next review publishes the correction.
        if answer.grant != nil, verdicts.published?.withoutGrant?.contains(application) ?? false {
            scheduleReview()
        }
        carryOut(effects, of: application)
        return answer
    }

    mutating func note(_ renewal: LeaseRenewal) {
        let holder = AgentProcess(agent: renewal.agent, process: renewal.ack.process)
        for answer in renewal.ack.leases where !isPlanted(.renewalsAreNotRecorded) {
            guard let terms = answer.grant?.terms else { continue }
            leases.grantors.change(answer.application) {
                $0.enterGrant(to: holder, for: renewal.ack.number, terms: terms, at: renewal.time)
            }
        }
    }

    /// A `wake` effect needs no timer: it only brings the next review forward.
    private mutating func carryOut(_ effects: [LeaseGrantor.Effect], of application: ApplicationID) {
        for effect in effects {
            switch effect {
            case .cast, .withdraw, .raiseTerms: emitNow(.lease(application, effect))
            case .wake(let instant): context.scheduleReview(at: instant)
            }
        }
    }

    /// Drops the outgoing set when a majority of it has recorded that its old grants have ended. The snapshot may be
    /// older than the journal; a change that is journalled is not repeated.
    mutating func completeSetChange() {
        guard let outgoing = snapshot.controllerSet.outgoing,
            context.journalledSetVersion <= snapshot.controllerSet.version,
            outgoing.count(where: snapshot.oldGrantsEnded.contains) >= ControllerSetDescription.majority(of: outgoing)
        else { return }
        let set = ControllerSetDescription(
            version: snapshot.controllerSet.version.next,
            members: snapshot.controllerSet.members
        )
        let reason = "all grants by \(outgoing.map(\.rawValue).joined(separator: ", ")) alone have ended"
        record(.controllers(.setChanged(set, by: nil, reason: reason)))
    }

    /// Records in the store that all grants under the outgoing set alone have expired, retrying until the snapshot
    /// shows it.
    mutating func announceEndOfOldGrants() {
        let set = snapshot.controllerSet
        guard let outgoing = set.outgoing, outgoing.contains(settings.id),
            !snapshot.oldGrantsEnded.contains(settings.id),
            grantsNothing(before: set.version, at: now.instant),
            leases.oldGrantsEndAnnouncedAt.map({ now.instant >= $0 + Self.announcementPause }) ?? true
        else { return }
        leases.oldGrantsEndAnnouncedAt = now.instant
        emitNow(.recordOldGrantsEnded(before: set.version))
    }

    /// Whether all grants under earlier controller sets have expired, including those of this controller's earlier
    /// processes.
    private func grantsNothing(before version: ControllerSetVersion, at now: Instant) -> Bool {
        if isPlanted(.oldGrantsEndAtOnce) { return true }
        let start = context.startedAt + context.registration.longestTerms.maxHold
        return start <= now && leases.grantors.values.allSatisfy { $0.grantsNothing(before: version, at: now) }
    }

    /// Long enough for the store to answer and the snapshot to show it.
    private static var announcementPause: Duration { .seconds(1) }

    /// Tells every grantor whether this controller agrees to end the epoch, on its own evidence or at an operator's
    /// request.
    mutating func updateAgreement() {
        for application in leases.grantors.keys {
            guard let proposal = snapshot.applications[application]?.openProposal else { continue }
            inform(grantorOf: application, .agreed(proposal.number, agrees(to: proposal)))
        }
    }

    private func agrees(to proposal: Proposal) -> Bool {
        guard proposal.deadline > now.wall, !mayShowStaleExpiry(of: proposal.application) else { return false }
        switch proposal.cause {
        case .failover, .switchover, .failback, .declaration: return true
        case .scenario(let id, _):
            guard let scenario = cluster.applications[proposal.application]?.plan.scenario(id),
                let verdict = standingVerdict(on: proposal.source, of: proposal.application)
            else { return false }
            return scenario.when.verdicts.contains(verdict)
        }
    }
}

// Graceful shutdown, and how the next process handles the hand-over grants (safety contract, 3.1 "Availability of
// leases").
extension Monitoring {
    /// From now on this process issues only its hand-over grants, and only once they are stored.
    mutating func beginToStop() {
        var entries = inheritedGrantsWithoutGrantor
        let guardians: [AgentView] = agents.all { $0.report?.leases.isEmpty == false }
        for application in leases.grantors.keys {
            // A fail-open fence needs no handover grant, which could only delay a move.
            let connected = Set(
                guardians.filter { $0.lease(of: application)?.failsOpen != true }.compactMap(\.connectedProcess)
            )
            entries += leases.grantors[application]?.beginHandOver(to: connected, at: context.now.instant) ?? []
        }
        leases.handOver = .stopping
        if isPlanted(.handsOverBeforeItIsStored) { giveHandOver() }
        emitNow(.leave(HandOver(entries)))
    }

    /// Hand-over grants of earlier processes for applications that have no grantor yet.
    private var inheritedGrantsWithoutGrantor: [HandOver.Entry] {
        guard case .inherited(let left, _) = leases.handOver else { return [] }
        return left.entries.filter { leases.grantors[$0.application] == nil }
    }

    mutating func noteHandOverStored(isStored: Bool) {
        guard leases.handOver == .stopping else { return }
        guard isStored else { return leases.handOver = .given([], at: now.instant) }
        giveHandOver()
    }

    private mutating func giveHandOver() {
        var leaseHolders: Set<AgentID> = []
        for application in leases.grantors.keys {
            for (entry, answer) in leases.grantors[application]?.giveHandOver(at: context.now.instant) ?? [] {
                leaseHolders.insert(entry.guardian.agent)
                let ack = ReportAck(
                    process: entry.guardian.process,
                    number: entry.report,
                    reportEvery: reportEvery,
                    leases: [answer],
                    outsideTurns: agents[entry.guardian.agent].map(agents.outsideTurns) ?? 1
                )
                emitNow(.send(.ack(ack), to: entry.guardian.agent))
            }
        }
        leases.handOver = .given(leaseHolders, at: now.instant)
    }

    /// Removes the hand-over grants from the store when all of them have expired; repeated until the store confirms it.
    mutating func forgetInheritedGrants() {
        guard case .inherited(let left, let askedAt) = leases.handOver,
            askedAt.map({ now.instant >= $0 + Self.reaskPause }) ?? true,
            leases.grantors.values.allSatisfy({ $0.validInheritedGrants(at: now.instant).isEmpty }),
            snapshot.applications.keys.allSatisfy({ leases.grantors[$0] != nil })
        else { return }
        leases.handOver = .inherited(left, askedAt: now.instant)
        emitNow(.forget(left, of: settings.id))
    }

    /// The leader does the same for offline controllers, which at startup could not tell how long they were down.
    mutating func forgetExpiredLastGrants() {
        guard isLeader, now.instant >= leases.forgetAgainAt else { return }
        // An online controller waits for the time that it learned at startup, and proposals allow for that from the
        // snapshot.
        for (controller, handOver) in leases.expiry.expired(at: now.instant) where !context.isOnline(controller) {
            leases.forgetAgainAt = now.instant + Self.reaskPause
            emitNow(.forget(handOver, of: controller))
        }
    }

    mutating func noteForgotten() {
        if case .inherited = leases.handOver { leases.handOver = .nothing }
    }

    /// Long enough for the store to answer.
    private static var reaskPause: Duration { .seconds(5) }

    /// Whether this process may exit: each lease holder is disconnected, or has reported since it was sent its
    /// hand-over grant, which shows that its connection was alive.
    var isHandedOver: Bool {
        guard case .given(let leaseHolders, let at) = leases.handOver else { return false }
        return leaseHolders.allSatisfy { leaseHolder in
            guard let agent = agents[leaseHolder], agent.isConnected else { return true }
            return agent.heardAt > at
        }
    }

    /// The lease holders that would lose their lease if this process exited without hand-over grants, one line each.
    var needed: [String] {
        guard snapshot.controllerSet.everyone != [settings.id] else { return [] }
        return holders.compactMap { agent, lease in
            let others = snapshot.controllerSet.isMajority { $0 != settings.id && lease.held[$0] != nil }
            return others || lease.failsOpen
                ? nil : "\(agent.id) holds the lease of \(lease.application) with the grant of this controller only"
        }
    }

    /// The reasons why no other controller may be restarted yet: one line each, empty when this one is ready.
    func missingToBeReady(at now: Moment) -> [String] {
        guard snapshot.controllerSet.includes(settings.id) else { return [] }
        if isStoreSilent(at: now) { return ["the coordination store does not answer"] }
        return absentLeaseHolders(at: now.instant)
            + holders.compactMap { agent, lease in
                if let grantor = leases.grantors[lease.application], let process = agent.connectedProcess,
                    grantor.holdsOwnGrant(process, lease)
                {
                    return nil
                }
                return "\(agent.id) does not hold the grant of this controller for \(lease.application) yet"
            }
    }

    /// Agents of an active region that have not connected yet; after a while they no longer count.
    private func absentLeaseHolders(at now: Instant) -> [String] {
        guard now < context.startedAt + Self.maxArrivalTime else { return [] }
        let active = Set(cluster.applications.values.map(\.assignment.region))
        return agents.values.filter { active.contains($0.region) && !$0.isDrained && !$0.hasReported }
            .map { "\($0.id) has not reported yet" }
    }

    /// A live agent reconnects within its maximum backoff.
    private static var maxArrivalTime: Duration { .seconds(10) }

    /// The connected lease holders of the active regions that may write, with their leases.
    private var holders: [(AgentView, LeaseReport)] {
        agents.values.filter(\.isConnected).flatMap { agent in
            (agent.report?.leases ?? []).compactMap { lease in
                guard snapshot.applications[lease.application]?.assignment.region == agent.region,
                    lease.fencedSince == nil, lease.remaining != nil, !agent.isDrained
                else { return nil }
                return (agent, lease)
            }
        }
    }
}

/// The state of a controller process's hand-over grants, the extended grants issued at graceful shutdown.
enum HandOverState: Hashable, Sendable {
    /// Nothing is stored. Goes to `stopping`.
    case nothing
    /// Earlier processes left these grants, and they may be valid or are not yet deleted from the store. `askedAt` is
    /// the last deletion request. Goes to `nothing` or `stopping`.
    case inherited(HandOver, askedAt: Instant?)
    /// This process grants no more; its hand-over grants are on their way to the store. Goes to `given`.
    case stopping
    /// Its hand-over grants were given to these lease holders at that time. The set is empty if they could not be
    /// stored.
    case given(Set<AgentID>, at: Instant)
}

extension AgentView {
    fileprivate var connectedProcess: AgentProcess? {
        isConnected ? hello.map { AgentProcess(agent: id, process: $0.process) } : nil
    }
}
