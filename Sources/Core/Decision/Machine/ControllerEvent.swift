import Domain
import OperatorAPI
import Runbook

extension ControllerMachine {
    package typealias Effect = ControllerEffect
    package typealias Outcome = ControllerOutcome

    /// The events of a controller.
    package enum Event: Sendable {
        case boardChanged(CoordinationSnapshot)
        case electionWon(Term)
        /// Leadership is gone, or a commit failed. What was decided but not committed is forgotten: the state is this.
        case leadershipLost(ClusterState)
        /// Records of another leader, in order.
        case followed([JournalRecord])
        /// The answer to ``ControllerEffect/refold``: the whole journal.
        case refolded(ClusterState)
        case agentConnected(AgentID, RegionID)
        case agentDisconnected(AgentID)
        case agentSaid(AgentID, RegionID, AgentMessage)
        case asked(RequestNumber, by: OperatorName, OperatorCommand, key: IdempotencyKey? = nil)
        /// An operator's plan, as it was read.
        case planOffered(RequestNumber, by: OperatorName, PlanOffer, key: IdempotencyKey? = nil)
        case leaseStoreAnswered(ApplicationID, LeaseGrantor.Event)
        case stepEnded(HookKey, Execution.TryResult)
        case stepInspected(HookKey, Execution.Inspection)
        case dnsSeen(DNSTask, DNSObservation, isAfterRepair: Bool)
        case dnsAdopted(RequestNumber, by: OperatorName, DNSAdoption, failure: String?)
        case dnsClockMeasured(DNSTask, DNSClockReading)
        /// What stands beside the records of the group.
        case dnsNeighboursSeen(DNSTask, [DNSNeighbour])
        /// The coordination store has answered this process, with any result.
        case storeAnswered(ago: Duration)
        /// The coordination store has refused to work, or could not be reached, for this reason.
        case storeFailed(String)
        /// The members of the coordination store were probed, with another result than before.
        case storeProbed(StoreProbe)
        /// The process is to stop by plan, and gives up its leadership.
        case stopOrdered
        /// The answer to ``ControllerEffect/leave(_:)``.
        case left(isStored: Bool)
        /// The store has done ``ControllerEffect/forget(_:of:)`` for this controller.
        case forgotten
        /// The answer to ``ControllerEffect/notifyWithoutQuorum(_:)``.
        case notifiedWithoutQuorum(PendingNotification, failure: DeliveryFailure?)
        case notificationEnded(PendingNotification, failure: DeliveryFailure?)
        /// The answer to ``ControllerEffect/tryChannel(_:_:)``: the reason if the channel cannot be used.
        case channelTried(ApplicationID, Channel, failure: String?)
        /// The answer to ``ControllerEffect/readRota(_:_:_:)``.
        case turnSeen(ApplicationID, Rota, Turn?, failure: DeliveryFailure?)
        /// The answer to ``ControllerEffect/readAcknowledgements(_:)``, the first one first.
        case acknowledgementsSeen(SentPage, [Acknowledgement], failure: DeliveryFailure?)
        /// Someone has opened the link in a page, and acknowledges it.
        case acknowledgedByLink(LinkAcknowledgement)
        /// The store has tried to stay small: why it cannot, if so.
        case storeTidied(failure: String?)
        /// A peer has shown a certificate that people have to see to.
        case certificateShown(PeerIdentity, CertificateFault)
        /// Time has gone on; comes several times a second.
        case ticked
    }
}

extension ControllerMachine.Event {
    /// Whether the next look has the same result as the last one, unless a room finds news in it.
    var isRoutine: Bool {
        switch self {
        case .ticked, .storeAnswered, .storeFailed, .agentSaid(_, _, .report): true
        case .boardChanged, .electionWon, .leadershipLost, .followed, .refolded, .agentConnected, .agentDisconnected,
            .agentSaid, .asked, .planOffered, .leaseStoreAnswered, .stepEnded, .stepInspected, .dnsSeen, .dnsAdopted,
            .dnsClockMeasured, .dnsNeighboursSeen, .channelTried, .turnSeen, .acknowledgementsSeen, .acknowledgedByLink,
            .storeProbed, .storeTidied, .certificateShown,
            .notifiedWithoutQuorum, .notificationEnded, .stopOrdered, .left, .forgotten:
            false
        }
    }
}
