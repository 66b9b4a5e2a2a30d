import Domain
import OperatorAPI

/// The layer that tracks agents, verdicts, grants, votes and the quorum. It runs on every controller, leader or not.
struct Monitoring: Layer {
    enum Event {
        case snapshotChanged(CoordinationSnapshot)
        case electionWon(Term)
        case leadershipLost(ClusterState)
        case followed([JournalRecord])
        case refolded(ClusterState)
        case planApplied(Plan)
        case planRemoved(ApplicationID)
        case drainsChanged
        case agentConnected(AgentID, RegionID)
        case agentDisconnected(AgentID)
        case agentMessageReceived(AgentID, RegionID, AgentMessage)
        case leaseStoreAnswered(ApplicationID, LeaseGrantor.Event)
        case leasesRenewed(LeaseRenewal)
        case reportWaits(AgentID, since: Instant)
        case loadChanged(ControllerLoad)
        case starvationChanged(Bool)
        case storeAnswered(ago: Duration)
        case storeFailed(String)
        case storeProbed(StoreProbe)
        case ownCertificatesChecked([ExpiringCertificate])
        case stopRequested
        case left(isStored: Bool)
        case forgotten
        case dnsClockMeasured(DNSTask, DNSClockReading)
        case dnsNeighboursSeen(DNSTask, [DNSNeighbour])
        case channelTried(ApplicationID, Channel, failure: String?)
        case rotaRead(ApplicationID, Rota, Turn?, failure: DeliveryFailure?)
        /// With the acknowledgements that are published beside the verdicts.
        case ticked(publishing: [LinkAcknowledgement])
        /// A tick whose review is skipped. While this controller is isolated, it excuses the silence of its agents.
        case idled(excusesSilence: Bool)
        /// The leader begins to decide.
        case decisionsBegan
        /// The leader records the verdict on this region, if it has changed.
        case verdictIsDue(JudgedPair)
        /// The leader has finished the rest of its review.
        case tickEnded
    }

    /// A finding that concerns another layer.
    enum Finding {
        case agentGreeted(AgentID)
        /// Two hosts use this agent's certificate.
        case twoHosts(AgentID)
        case firstReport(AgentID)
        case fencesFoundOpen(AgentID, before: AgentReport?)
        case writesWork(ApplicationID, in: RegionID)
        case hookPrinted(HookOutput)
        case hookAnswered(HookStatus, from: AgentID)
        case verdictTaken(TakenVerdict)
        case regionIsHealthy(JudgedPair)
        case recordsStay([DNSNeighbour], of: DNSTask)
        case quorumLost(String)
        case quorumIsBack(after: UndecidedView)
    }

    var context: ControllerContext
    var agents = KnownAgents()
    var assignments = Assignments()
    var verdicts = Verdicts()
    var leases: Leases
    var writtenDatabases = WrittenDatabases()
    var clientHistory = ClientHistory()
    var needs = DependencyProbes()
    var pauses: [ApplicationID: PauseWatch] = [:]
    var disruptions = Disruptions()
    var quorumWatch = QuorumWatch()
    var health = OwnHealth()

    init(_ context: ControllerContext) {
        self.context = context
        leases = Leases(after: context.registration.handOver)
        for (agent, enrolled) in cluster.agents {
            agents.add(newView(of: agent, in: enrolled.region, waitingSince: now.instant))
        }
        agents.chooseObservers(silentFor: observerSilenceTimeout, at: now.instant)
    }

    mutating func handle(_ event: Event) -> [Finding] {
        switch event {
        case .snapshotChanged(let snapshot):
            learn(snapshot)
            health.note(snapshot)
        case .electionWon(let term): beginLeading(term)
        case .leadershipLost(let cluster): stopLeading(with: cluster)
        case .followed(let records): follow(records)
        // While the journal was read, more records may have come, or this controller may have become leader.
        case .refolded(let newer): if !isLeader, newer.position > cluster.position { adopt(newer) }
        case .planApplied(let plan): adoptPlan(plan)
        case .planRemoved(let application): forgetPlan(of: application)
        case .drainsChanged: takeOverDrains()
        case .agentConnected(let agent, let region): connect(agent, of: region)
        case .agentDisconnected(let agent): agents.disconnect(agent)
        case .agentMessageReceived(let agent, let region, let message): return hear(message, from: agent, of: region)
        case .leaseStoreAnswered(let application, let answer): inform(grantorOf: application, answer)
        case .leasesRenewed(let renewal): note(renewal)
        case .reportWaits(let agent, let time): agents.noteUnreadReport(of: agent, at: time)
        case .loadChanged(let load): health.load = load
        case .starvationChanged(let isStarved): health.isStarved = isStarved
        case .storeAnswered(let age): quorumWatch.noteAnswer(at: now.instant - age)
        case .storeFailed(let reason): quorumWatch.noteFailure(reason)
        case .storeProbed(let probe): health.note(probe)
        case .ownCertificatesChecked(let expiring): health.note(expiring: expiring)
        case .stopRequested: beginToStop()
        case .left(let isStored): noteHandOverStored(isStored: isStored)
        case .forgotten: noteForgotten()
        case .dnsClockMeasured(let task, let reading): noteClock(reading, of: task)
        case .dnsNeighboursSeen(let task, let neighbours): return noteNeighbours(neighbours, of: task)
        case .channelTried(let application, let channel, let failure):
            noteTried(channel, of: application, failure: failure)
        case .rotaRead(let application, let rota, let turn, let failure):
            noteRead(turn, by: rota, of: application, failure: failure)
        case .ticked(let acknowledgements): return review(publishing: acknowledgements)
        case .idled(let excusesSilence):
            if excusesSilence { agents.excuseSilence(at: now.instant) }
            verdicts.noteJudged(at: now.instant)
        case .decisionsBegan: completeSetChange()
        case .verdictIsDue(let pair): return recordVerdict(on: pair)
        case .tickEnded:
            guard !settings.isStandalone else { break }
            enrolNewAgents()
            reviewGuarantors()
            recordLineages()
        }
        return []
    }

    private mutating func review(publishing acknowledgements: [LinkAcknowledgement]) -> [Finding] {
        if !settings.isStandalone { probeDependencies() }
        noteProgressOfJournal()
        judge(publishing: acknowledgements)
        for application in leases.grantors.keys { inform(grantorOf: application, .woken) }
        updateAgreement()
        announceEndOfOldGrants()
        forgetInheritedGrants()
        forgetExpiredLastGrants()
        watchPauses()
        watchDisruptions()
        return watchQuorum()
    }

    /// When the next review is due without any event; now, while waiting for other controllers or the store.
    var nextDue: Instant {
        let isChanging =
            snapshot.controllerSet.outgoing != nil || snapshot.applications.values.contains { $0.openProposal != nil }
        guard !isChanging, quorumWatch.problem == nil, leases.handOver == .nothing else { return now.instant }
        let livenessDues = agents.dues(after: silences, from: now.instant, until: latestDue)
        let probeDues: [Instant] = batchesProbes ? [] : needs.dues
        let due: Instant = first(of: livenessDues + verdictDues + quorumDues + healthDues + probeDues + leases.dues)
        return min(due, first(of: disruptions.dues))
    }

    // MARK: The journal

    private mutating func beginLeading(_ term: Term) {
        context.lead(in: term)
        agents.note(cluster.agents)
        record(.controllers(.leaderElected(controller: settings.id)))
    }

    private mutating func stopLeading(with cluster: ClusterState) {
        context.lead(in: nil)
        verdicts.stopLeading()
        // A plan whose commit failed was never applied.
        adopt(cluster)
    }

    private mutating func adopt(_ cluster: ClusterState) {
        context.adopt(cluster)
        assignments.forget()
        takeOverDrains()
        for application in cluster.applicationsByPriority {
            if let plan = cluster.applications[application]?.plan { adoptPlan(plan) }
        }
        for application in cluster.removed.keys.sorted() { forgetPlan(of: application) }
    }

    /// The grantor stays, because its ledger counts if the name is applied again.
    private mutating func forgetPlan(of application: ApplicationID) {
        inform(grantorOf: application, .guardingChanged(.nothing))
        verdicts.forget(application)
        if let plan = cluster.removed[application]?.plan { agents.forgetChecks(of: plan, before: assignmentVersion) }
    }

    private mutating func follow(_ records: [JournalRecord]) {
        for record in records where record.position > cluster.position {
            // The missed records are in the journal; without them the state would differ from the leader's.
            guard record.position == cluster.position.next else { return emitNow(.refold) }
            context.follow(record)
            if case .plan(.applied(_, let plan, _, _, _)) = record.event { adoptPlan(plan) }
            if case .plan(.removed(let application, _, _)) = record.event { forgetPlan(of: application) }
        }
        takeOverDrains()
    }
}
