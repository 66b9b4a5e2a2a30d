import Domain
import OperatorAPI

/// The layer that notifies: incidents, pages, on-call, customer announcements, follow-ups and objectives.
struct Alerting: Layer {
    enum Event {
        case electionWon
        case leadershipLost
        case planApplied(channelsBefore: [ChannelID])
        /// An operator's command on an incident.
        case ordered(OperatorCommand, RequestNumber, by: OperatorName)
        case found(Monitoring.Finding)
        case notificationEnded(PendingNotification, failure: DeliveryFailure?)
        case notifiedWithoutQuorum(PendingNotification, failure: DeliveryFailure?)
        case rotaRead(ApplicationID, Rota, Turn?, failure: DeliveryFailure?)
        case acknowledgementsSeen(SentPage, [Acknowledgement], failure: DeliveryFailure?)
        case acknowledgedByLink(LinkAcknowledgement)
        case storeTidied(failure: String?)
        case certificateShown(PeerIdentity, CertificateFault)
        /// A tick begins; nothing is published yet.
        case tickBegan
        case ticked
        /// The leader has decided what can be decided now.
        case decisionsEnded
        case leaderTicked
    }

    @Shared private(set) var monitoring: Monitoring
    var gathering = PageGathering()
    var notifications = NotificationQueue()
    var onCall = OnCallWatch()
    var acknowledgements = AcknowledgementWatch()
    /// Acknowledgements received through links, until the journal has them.
    var linkAcknowledgements: [LinkAcknowledgement] = []
    var controllers = ControllerPages()
    var store = StoreWatch()
    var leaseHolders = LeaseHolderWatch()
    var lapses = LapseWatch()
    var hostWatch = HostWatch()
    var symptomWatch = SymptomWatch()
    var lossWatch = LossWatch()
    var correlated = CorrelatedAlerts()
    /// The incidents whose pages a pause has held back.
    var mutedIncidents: Set<IncidentID> = []
    /// The start of each paused application's outage that this leader has paged about.
    var pagedOutages: [ApplicationID: Instant] = [:]
    /// When this leader last checked the resources on the agents' hosts.
    var infrastructureSeenAt: Instant?

    var context: ControllerContext {
        _read { yield monitoring.context }
        _modify { yield &monitoring.context }
    }

    /// For read-only layers, which take the box to avoid copying its contents.
    var sharedMonitoring: Shared<Monitoring> { _monitoring }
    /// Never store it: see ``ContextReader``.
    var diagnosis: Diagnosis { Diagnosis(shared: _monitoring, refused: hostWatch.refused) }

    init(_ context: ControllerContext) { monitoring = Monitoring(context) }

    mutating func dispatch(monitoring event: Monitoring.Event) -> [Monitoring.Finding] { monitoring.handle(event) }

    mutating func handle(_ event: Event) {
        switch event {
        case .electionWon:
            notifyAgain()
            resendAnnouncements()
        case .leadershipLost: stopLeading()
        case .planApplied(let channels):
            notifications.tryNow(at: now.instant)
            pageChannels(besides: channels)
        case .ordered(let command, let request, let name): changeIncident(command, for: request, by: name)
        case .found(let finding): handleFinding(finding)
        case .notificationEnded(let pending, let failure): finish(pending, failure: failure)
        case .notifiedWithoutQuorum(let pending, let failure): finishWithoutQuorum(pending, failure: failure)
        case .rotaRead(let application, let rota, let turn, let failure):
            note(turn, by: rota, of: application, failure: failure)
        case .acknowledgementsSeen(let page, let seen, let failure): note(seen, of: page, failure: failure)
        case .acknowledgedByLink(let acknowledgement): take(acknowledgement)
        case .storeTidied(let failure): store.noteTidied(failure: failure)
        case .certificateShown(let peer, let problem): note(problem, of: peer)
        case .tickBegan: passOnLinkAcknowledgements()
        case .ticked: review()
        case .decisionsEnded: sendGathered()
        case .leaderTicked: reviewAsLeader()
        }
    }

    private mutating func handleFinding(_ finding: Monitoring.Finding) {
        switch finding {
        case .twoHosts(let agent): pageAboutDuplicate(of: agent)
        case .firstReport(let agent): noteFirstReport(of: agent)
        case .fencesFoundOpen(let agent, let older): pageAboutOpenFences(of: agent, before: older)
        case .verdictTaken(let verdict): page(about: verdict)
        case .regionIsHealthy(let pair): settle(pair)
        case .recordsStay(let records, let task): page(about: records, of: task)
        case .quorumLost(let reason): pageWithoutQuorum(reason)
        case .quorumIsBack(let problem): noteQuorumIsBack(after: problem)
        case .agentGreeted, .writesWork, .hookPrinted, .hookAnswered: break
        }
    }

    private mutating func review() {
        pageOnBehalfOfLeader()
        sendWithoutQuorum()
        watchExposure()
        noteLapsedLeases()
    }

    private mutating func reviewAsLeader() {
        pageAboutLaterEpochs()
        pageAboutBlindness()
        pageAboutSymptoms()
        pageAboutChecks()
        pageAboutUnderreplicatedLeases()
        pageAboutLostLeaseHolders()
        reviewFences()
        pageAboutConfigurations()
        pageAboutStore()
        pageAboutReadiness()
        pageAboutHosts()
        reviewPauses()
        sendProgressUpdates()
        watchAcknowledgements()
        escalate()
        announceToCustomers()
        watchInfrastructure()
        remindOfFollowUps()
        sendNotifications()
    }

    /// When the next review is due without any event; now, while a page is briefly delayed.
    var nextDue: Instant {
        let lapse = lapses.isDecided ? nil : lapses.dueAt(after: context.startedAt)
        let due = first(of: checkDues + controllers.notifications.dues + [lapse, lossWatch.hours.dueAt])
        guard isLeader else { return due }
        guard leaseHolders.underreplicatedSince == nil, gathering.pages.isEmpty,
            monitoring.agents.all(where: \.hasFault).allSatisfy(\.notRunSince.isEmpty)
        else { return now.instant }
        let wallClockDues: [Timestamp] =
            pauseDues + progressNotes.map(\.due) + escalations.map(\.due) + announcementDues + reminders.map(\.due)
        let pages = wallClockDues.map { now.instant + ($0 - now.wall) } + notifications.dues + hostDues + fenceDues
        return min(
            due,
            first(of: correlated.dues),
            first(of: symptomWatch.resolvesAt.values.map { $0 }),
            first(of: pages + storeDues + [blindnessDueAt, infrastructureDueAt, acknowledgements.dueAt])
        )
    }

    /// The next leader starts to watch these from the beginning.
    private mutating func stopLeading() {
        controllers.stopLeading()
        hostWatch.stopLeading()
        lossWatch.stopLeading()
        symptomWatch = SymptomWatch()
        (mutedIncidents, pagedOutages, correlated) = ([], [:], CorrelatedAlerts())
        (gathering, notifications, acknowledgements) = (PageGathering(), NotificationQueue(), AcknowledgementWatch())
        (store, leaseHolders, infrastructureSeenAt) = (StoreWatch(), LeaseHolderWatch(), nil)
    }
}
