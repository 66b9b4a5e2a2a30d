import Domain
import OperatorAPI
import Runbook

/// Everything one controller decides: it monitors, grants and votes; as leader it also proposes, commits and recovers.
///
/// Four layers own the state (``Layer``). This type only routes events to them, in the right order.
package struct ControllerMachine: Sendable {
    /// After a review that had no effect, further reviews are skipped for a while.
    struct Idle: Sendable {
        /// Unless an event ends the idle period earlier.
        var until: Instant
        var excusesSilence: Bool
    }

    /// The outermost layer, which owns the others.
    private(set) var layers: AdminRequests
    /// `nil` while the next review may have work.
    private(set) var idle: Idle?

    /// Begins with what the first transaction of this process returned, the fold of the journal, and a moment after that
    /// transaction was answered.
    package init(
        settings: ControllerSettings,
        registration: LeaseRegistration,
        snapshot: CoordinationSnapshot,
        cluster: ClusterState,
        startedAt: Instant
    ) {
        layers = AdminRequests(ControllerContext(settings, registration, snapshot, cluster, startedAt: startedAt))
    }

    /// `arrivedAt` is given for a message that may have waited: its evidence is as old as that.
    package mutating func handle(_ event: Event, at now: Moment, arrivedAt: Instant? = nil) -> Outcome {
        layers.context.beginEvent(at: now, arrivedAt: arrivedAt)
        if !event.isRoutine, !(event.isProbeResult && layers.batchesProbes) { idle = nil }
        route(event)
        layers.recordKeys()
        let outcome = layers.context.outcome
        if let due = layers.context.nextReviewAt, let until = idle?.until { idle?.until = min(until, due) }
        if !outcome.records.isEmpty || idle.map({ $0.until <= now.instant }) == true { idle = nil }
        return outcome
    }

    private mutating func route(_ event: Event) {
        switch event {
        case .snapshotChanged(let snapshot):
            monitoring(.snapshotChanged(snapshot))
            if isLeader { decide() }
        case .electionWon(let term):
            monitoring(.electionWon(term))
            recovery(.electionWon)
            alerting(.electionWon)
        case .leadershipLost(let cluster):
            monitoring(.leadershipLost(cluster))
            recovery(.leadershipLost)
            alerting(.leadershipLost)
        case .turnSeen(let application, let rota, let turn, let failure):
            monitoring(.rotaRead(application, rota, turn, failure: failure))
            alerting(.rotaRead(application, rota, turn, failure: failure))
        case .ticked: tick()

        case .followed(let records): monitoring(.followed(records))
        case .refolded(let cluster): monitoring(.refolded(cluster))
        case .agentConnected(let agent, let region): monitoring(.agentConnected(agent, region))
        case .agentDisconnected(let agent): monitoring(.agentDisconnected(agent))
        case .agentMessageReceived(let agent, let region, let message):
            monitoring(.agentMessageReceived(agent, region, message))
        case .leaseStoreAnswered(let application, let answer): monitoring(.leaseStoreAnswered(application, answer))
        case .leasesRenewed(let renewal): monitoring(.leasesRenewed(renewal))
        case .reportWaits(let agent, let time): monitoring(.reportWaits(agent, since: time))
        case .loadChanged(let load): monitoring(.loadChanged(load))
        case .starvationChanged(let isStarved): monitoring(.starvationChanged(isStarved))
        case .storeAnswered(let age): monitoring(.storeAnswered(ago: age))
        case .storeFailed(let reason): monitoring(.storeFailed(reason))
        case .storeProbed(let probe): monitoring(.storeProbed(probe))
        case .ownCertificatesChecked(let expiring): monitoring(.ownCertificatesChecked(expiring))
        case .stopRequested: monitoring(.stopRequested)
        case .left(let isStored): monitoring(.left(isStored: isStored))
        case .forgotten: monitoring(.forgotten)
        case .dnsClockMeasured(let task, let reading): monitoring(.dnsClockMeasured(task, reading))
        case .dnsNeighboursSeen(let task, let neighbours): monitoring(.dnsNeighboursSeen(task, neighbours))
        case .channelTried(let application, let channel, let failure):
            monitoring(.channelTried(application, channel, failure: failure))

        case .notificationEnded(let pending, let failure): alerting(.notificationEnded(pending, failure: failure))
        case .notifiedWithoutQuorum(let pending, let failure):
            alerting(.notifiedWithoutQuorum(pending, failure: failure))
        case .acknowledgementsSeen(let page, let seen, let failure):
            alerting(.acknowledgementsSeen(page, seen, failure: failure))
        case .acknowledgedByLink(let acknowledgement): alerting(.acknowledgedByLink(acknowledgement))
        case .storeTidied(let failure): alerting(.storeTidied(failure: failure))
        case .certificateShown(let peer, let problem): alerting(.certificateShown(peer, problem))

        case .resumeRequested(let execution): recovery(.resumeRequested(execution))
        case .secretsGiven(let values, let scenario, let application):
            recovery(.secretsGiven(values, scenario, application))
        case .stepEnded(let key, let result): recovery(.stepEnded(key, result))
        case .stepInspected(let key, let inspection): recovery(.stepInspected(key, inspection))
        case .dnsSeen(let task, let observation, let isAfterRepair):
            recovery(.dnsSeen(task, observation, isAfterRepair: isAfterRepair))
        case .dnsAdopted(let request, let name, let adoption, let failure):
            recovery(.dnsAdopted(request, by: name, adoption, failure: failure))

        case .asked(let request, let name, let command, let key):
            layers.handle(.asked(request, by: name, command, key: key))
        case .planOffered(let request, let name, let offer, let key):
            layers.handle(.planOffered(request, by: name, offer, key: key))
        }
    }

    /// Passes Monitoring's findings on to the layers above it.
    private mutating func monitoring(_ event: Monitoring.Event) {
        for finding in layers.dispatch(monitoring: event) {
            alerting(.found(finding))
            recovery(.found(finding))
        }
    }

    private mutating func alerting(_ event: Alerting.Event) {
        if !settings.isStandalone { layers.dispatch(alerting: event) }
    }
    private mutating func recovery(_ event: Recovery.Event) { layers.dispatch(recovery: event) }

    // MARK: Time

    private mutating func tick() {
        let now = layers.now.instant
        if let idle, now < idle.until { return monitoring(.idled(excusesSilence: idle.excusesSilence)) }
        review()
        let outcome = layers.context.outcome
        idle = nil
        let hasActed: Bool = outcome.immediate.contains { !($0.isProbe && layers.batchesProbes) }
        guard outcome.records.isEmpty, !hasActed, outcome.afterCommit.isEmpty else { return }
        // Monitoring's deadlines are computed last, because they cover thousands of agents.
        let due = min(layers.context.nextReviewAt ?? layers.latestDue, layers.recovery.nextDue, layers.alerting.nextDue)
        guard due > now else { return }
        idle = Idle(
            until: min(due, layers.monitoring.nextDue),
            excusesSilence: layers.monitoring.excusesSilence(at: now)
        )
    }

    private mutating func review() {
        alerting(.tickBegan)
        monitoring(.ticked(publishing: layers.alerting.linkAcknowledgements))
        alerting(.ticked)
        guard isLeader else { return }
        decide()
        alerting(.leaderTicked)
        recovery(.leaderTicked)
        monitoring(.tickEnded)
    }

    /// The leader's decisions, made whenever a new snapshot or the passage of time may enable them.
    private mutating func decide() {
        monitoring(.decisionsBegan)
        for pair in layers.monitoring.verdicts.judges.keys { monitoring(.verdictIsDue(pair)) }
        recovery(.verdictsRecorded)
        alerting(.decisionsEnded)
    }
}

// Queries that the `Controller` actor may make between events. They are documented in the layers.
extension ControllerMachine {
    package var settings: ControllerSettings { layers.settings }
    package var snapshot: CoordinationSnapshot { layers.snapshot }
    package var cluster: ClusterState { layers.cluster }
    /// Whether a member that is online reads fewer kinds of records.
    package var hasOlderMemberOnline: Bool { layers.context.outdatedMembers.contains(where: layers.context.isOnline) }
    package var term: Term? { layers.context.term }
    package var isLeader: Bool { layers.isLeader }
    package var isHandedOver: Bool { layers.monitoring.isHandedOver }
    package var needed: [String] { layers.monitoring.needed }
    package var measures: Metrics { layers.measures }
    package var roleMeasures: Metrics { Metrics(isConfirmed: layers.isConfirmed, isLeader: isLeader) }
    package static var measuresBeforeStart: Metrics { Metrics(isConfirmed: false, isLeader: false) }
    package var leadsForCertain: Bool { layers.isLeader && layers.isConfirmed }

    package func admission(
        of command: OperatorCommand,
        by name: OperatorName,
        may role: OperatorRole,
        showing digest: String?,
        at now: Moment
    ) -> Access.Admission {
        layers.admission(of: command, by: name, may: role, showing: digest, at: now)
    }
    /// The last instant between the latest event and `end` at which grants expire that an open proposal waits for.
    package func lastVoteDue(before end: Instant) -> Instant? {
        // It is never idle while a proposal is open.
        guard idle == nil else { return nil }
        let expiries: [Instant] = layers.monitoring.leases.grantors.values.compactMap {
            $0.snapshot.openProposal == nil ? nil : $0.grantsEnd
        }
        return expiries.filter { layers.now.instant < $0 && $0 < end }.max()
    }

    package func missingToBeReady(at now: Moment) -> [String] { layers.monitoring.missingToBeReady(at: now) }
    package func lintFacts(for application: ApplicationID?) -> LintFacts {
        layers.monitoring.lintFacts(for: application)
    }
    package func briefed(_ pending: PendingNotification) -> Notification { layers.briefed(pending) }
    package func briefingBehindLink(to id: IncidentID, on channel: ChannelID) -> [LinkedIncident.Line] {
        layers.briefingBehindLink(to: id, on: channel)
    }
    package func reader(of channel: ChannelID) -> OperatorName? { layers.alerting.reader(of: channel) }
    package func linkedIncident(_ id: IncidentID, on channel: ChannelID, at now: Timestamp) -> LinkedIncident? {
        layers.alerting.linkedIncident(id, on: channel, at: now)
    }
}
