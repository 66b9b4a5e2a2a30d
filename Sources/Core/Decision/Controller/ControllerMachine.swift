import Domain
import OperatorAPI
import Runbook

/// Everything one controller decides: it watches, grants and votes; as leader it also proposes, commits and recovers.
///
/// The decisions are taken in four rooms (``Room``). This type only knows which event goes to which room, and in which order.
package struct ControllerMachine: Sendable {
    /// After a look that came to nothing, the next ones would find nothing either.
    struct Idle: Sendable {
        /// Unless something happens before.
        var until: Instant
        var excusesSilence: Bool
    }

    /// The outermost room, which holds the others.
    private(set) var rooms: Operators
    /// `nil` while something may come of the next look.
    private(set) var idle: Idle?

    /// Begins with what the first transaction of this process returned, the fold of the journal, and a moment after that
    /// transaction was answered.
    package init(
        settings: ControllerSettings,
        registration: LeaseRegistration,
        board: Board,
        cluster: ClusterState,
        startedAt: Instant
    ) {
        rooms = Operators(Member(settings, registration, board, cluster, startedAt: startedAt))
    }

    package mutating func handle(_ event: Event, at now: Moment) -> Outcome {
        rooms.member.beginEvent(at: now)
        if !event.isRoutine { idle = nil }
        route(event)
        rooms.recordKeys()
        let outcome = rooms.member.outcome
        if let due = rooms.member.looksAgainAt, let until = idle?.until { idle?.until = min(until, due) }
        if !outcome.records.isEmpty || idle.map({ $0.until <= now.instant }) == true { idle = nil }
        return outcome
    }

    private mutating func route(_ event: Event) {
        switch event {
        case .boardChanged(let board):
            watch(.boardChanged(board))
            if isLeader { decide() }
        case .electionWon(let term):
            watch(.electionWon(term))
            recovery(.electionWon)
            people(.electionWon)
        case .leadershipLost(let cluster):
            watch(.leadershipLost(cluster))
            recovery(.leadershipLost)
            people(.leadershipLost)
        case .turnSeen(let application, let rota, let turn, let failure):
            watch(.rotaRead(application, rota, turn, failure: failure))
            people(.rotaRead(application, rota, turn, failure: failure))
        case .ticked: look()

        case .followed(let records): watch(.followed(records))
        case .refolded(let cluster): watch(.refolded(cluster))
        case .agentConnected(let agent, let region): watch(.agentConnected(agent, region))
        case .agentDisconnected(let agent): watch(.agentDisconnected(agent))
        case .agentSaid(let agent, let region, let message): watch(.agentSaid(agent, region, message))
        case .leaseStoreAnswered(let application, let answer): watch(.leaseStoreAnswered(application, answer))
        case .storeAnswered(let age): watch(.storeAnswered(ago: age))
        case .storeFailed(let reason): watch(.storeFailed(reason))
        case .storeProbed(let probe): watch(.storeProbed(probe))
        case .stopOrdered: watch(.stopOrdered)
        case .left(let isStored): watch(.left(isStored: isStored))
        case .forgotten: watch(.forgotten)
        case .dnsClockMeasured(let task, let reading): watch(.dnsClockMeasured(task, reading))
        case .dnsNeighboursSeen(let task, let neighbours): watch(.dnsNeighboursSeen(task, neighbours))
        case .channelTried(let application, let channel, let failure):
            watch(.channelTried(application, channel, failure: failure))

        case .notificationEnded(let pending, let failure): people(.notificationEnded(pending, failure: failure))
        case .notifiedWithoutQuorum(let pending, let failure): people(.notifiedWithoutQuorum(pending, failure: failure))
        case .acknowledgementsSeen(let page, let seen, let failure):
            people(.acknowledgementsSeen(page, seen, failure: failure))
        case .acknowledgedByLink(let acknowledgement): people(.acknowledgedByLink(acknowledgement))
        case .storeTidied(let failure): people(.storeTidied(failure: failure))
        case .certificateShown(let peer, let trouble): people(.certificateShown(peer, trouble))

        case .stepEnded(let key, let result): recovery(.stepEnded(key, result))
        case .stepInspected(let key, let inspection): recovery(.stepInspected(key, inspection))
        case .dnsSeen(let task, let sight, let isAfterRepair):
            recovery(.dnsSeen(task, sight, isAfterRepair: isAfterRepair))
        case .dnsAdopted(let request, let name, let adoption, let failure):
            recovery(.dnsAdopted(request, by: name, adoption, failure: failure))

        case .asked(let request, let name, let command, let key):
            rooms.handle(.asked(request, by: name, command, key: key))
        case .planOffered(let request, let name, let offer, let key):
            rooms.handle(.planOffered(request, by: name, offer, key: key))
        }
    }

    /// What it finds is handed on to the rooms above it.
    private mutating func watch(_ event: Watch.Event) {
        for finding in rooms.tell(watch: event) {
            people(.found(finding))
            recovery(.found(finding))
        }
    }

    private mutating func people(_ event: People.Event) { rooms.tell(people: event) }
    private mutating func recovery(_ event: Recovery.Event) { rooms.tell(recovery: event) }

    // MARK: Time

    private mutating func look() {
        let now = rooms.now.instant
        if let idle, now < idle.until { return watch(.idled(excusesSilence: idle.excusesSilence)) }
        review()
        let outcome = rooms.member.outcome
        idle = nil
        guard outcome.records.isEmpty, outcome.immediate.isEmpty, outcome.afterCommit.isEmpty else { return }
        // The deadlines of thousands of agents are asked for last.
        let due = min(rooms.member.looksAgainAt ?? rooms.latestDue, rooms.recovery.nextDue, rooms.people.nextDue)
        guard due > now else { return }
        idle = Idle(until: min(due, rooms.watch.nextDue), excusesSilence: rooms.watch.excusesSilence(at: now))
    }

    private mutating func review() {
        people(.lookBegan)
        watch(.ticked(publishing: rooms.people.linkAcknowledgements))
        people(.ticked)
        guard isLeader else { return }
        decide()
        people(.leaderTicked)
        recovery(.leaderTicked)
        watch(.lookEnded)
    }

    /// What a leader decides as soon as the board or the time may allow it.
    private mutating func decide() {
        watch(.decisionsBegan)
        for pair in rooms.watch.verdicts.judges.keys { watch(.verdictIsDue(pair)) }
        recovery(.verdictsRecorded)
        people(.decisionsEnded)
    }
}

// What the shell may ask between events. The rooms say what each means.
extension ControllerMachine {
    package var settings: ControllerSettings { rooms.settings }
    package var board: Board { rooms.board }
    package var cluster: ClusterState { rooms.cluster }
    package var term: Term? { rooms.member.term }
    package var isLeader: Bool { rooms.isLeader }
    package var isHandedOver: Bool { rooms.watch.isHandedOver }
    package var needed: [String] { rooms.watch.needed }
    package var measures: Metrics { rooms.measures }
    package static var measuresBeforeStart: Metrics { Metrics(isConfirmed: false, isLeader: false) }
    package var leadsForCertain: Bool { rooms.isLeader && rooms.isConfirmed }

    package func admission(
        of command: OperatorCommand,
        by name: OperatorName,
        may role: OperatorRole,
        showing digest: String?,
        at now: Moment
    ) -> Access.Admission {
        rooms.admission(of: command, by: name, may: role, showing: digest, at: now)
    }
    package func missingToBeReady(at now: Moment) -> [String] { rooms.watch.missingToBeReady(at: now) }
    package func lintFacts(for application: ApplicationID?) -> LintFacts { rooms.watch.lintFacts(for: application) }
    package func briefed(_ pending: PendingNotification) -> Notification { rooms.briefed(pending) }
    package func briefingBehindLink(to id: IncidentID, on channel: ChannelID) -> [String] {
        rooms.briefingBehindLink(to: id, on: channel)
    }
    package func reader(of channel: ChannelID) -> OperatorName? { rooms.people.reader(of: channel) }
    package func linkedIncident(_ id: IncidentID, on channel: ChannelID, at now: Timestamp) -> LinkedIncident? {
        rooms.people.linkedIncident(id, on: channel, at: now)
    }
}
