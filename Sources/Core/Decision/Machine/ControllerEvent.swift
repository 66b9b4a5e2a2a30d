import Domain
import OperatorAPI
import Runbook

extension ControllerMachine {
    package typealias Effect = ControllerEffect
    package typealias Outcome = ControllerOutcome

    /// The events of a controller.
    package enum Event: Sendable {
        case snapshotChanged(CoordinationSnapshot)
        case electionWon(Term)
        /// Leadership was lost, or a commit failed. Uncommitted decisions are discarded in favour of this state.
        case leadershipLost(ClusterState)
        /// Records of another leader, in order.
        case followed([JournalRecord])
        /// The answer to ``ControllerEffect/refold``: the whole journal.
        case refolded(ClusterState)
        case agentConnected(AgentID, RegionID)
        case agentDisconnected(AgentID)
        case agentMessageReceived(AgentID, RegionID, AgentMessage)
        case leasesRenewed(LeaseRenewal)
        /// A report has arrived while an earlier one was still waiting.
        case reportWaits(AgentID, since: Instant)
        case loadChanged(ControllerLoad)
        /// Whether this process is so short of CPU time that its own requests may time out.
        case starvationChanged(Bool)
        indirect case asked(RequestNumber, by: OperatorName, OperatorCommand, key: IdempotencyKey? = nil)
        /// An operator's plan, already parsed.
        indirect case planOffered(RequestNumber, by: OperatorName, PlanOffer, key: IdempotencyKey? = nil)
        case leaseStoreAnswered(ApplicationID, LeaseGrantor.Event)
        /// A standalone controller continues an open execution only on request.
        case resumeRequested(ExecutionID)
        /// A standalone run has read the secret inputs of the scenario that it resumes or undoes.
        case secretsGiven(SecretValues, ScenarioID, ApplicationID)
        case stepEnded(HookKey, Execution.TryResult)
        case stepInspected(HookKey, Execution.Inspection)
        case dnsSeen(DNSTask, DNSObservation, isAfterRepair: Bool)
        case dnsAdopted(RequestNumber, by: OperatorName, DNSAdoption, failure: String?)
        case dnsClockMeasured(DNSTask, DNSClockReading)
        /// Other records at the group's names.
        case dnsNeighboursSeen(DNSTask, [DNSNeighbour])
        /// The coordination store has answered this process, with any result.
        case storeAnswered(ago: Duration)
        /// The coordination store has refused to work, or could not be reached, for this reason.
        case storeFailed(String)
        /// A probe of the coordination store's members returned a changed result.
        case storeProbed(StoreProbe)
        /// Graceful shutdown has begun; the process gives up its leadership.
        case stopRequested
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
        /// The answer to ``ControllerEffect/readAcknowledgements(_:)``, oldest first.
        case acknowledgementsSeen(SentPage, [Acknowledgement], failure: DeliveryFailure?)
        /// Someone has opened the link in a page, and acknowledges it.
        case acknowledgedByLink(LinkAcknowledgement)
        /// Store maintenance has run; `failure` says why it could not keep the store small.
        case storeTidied(failure: String?)
        /// A peer presented a certificate that needs an operator's attention.
        case certificateShown(PeerIdentity, CertificateFault)
        /// The set of this controller's own certificates that need an operator has changed.
        case ownCertificatesChecked([ExpiringCertificate])
        /// A timer tick; arrives several times a second.
        case ticked
    }
}

extension ControllerMachine.Event {
    /// Whether the event leaves the next review's result unchanged, unless a layer schedules a review.
    var isRoutine: Bool {
        switch self {
        case .ticked, .storeAnswered, .storeFailed, .leasesRenewed, .reportWaits, .agentMessageReceived(_, _, .report):
            true
        case .snapshotChanged, .electionWon, .leadershipLost, .followed, .refolded, .agentConnected, .agentDisconnected,
            .agentMessageReceived, .asked, .planOffered, .leaseStoreAnswered, .stepEnded, .stepInspected, .dnsSeen,
            .dnsAdopted, .resumeRequested, .secretsGiven,
            .dnsClockMeasured, .dnsNeighboursSeen, .channelTried, .turnSeen, .acknowledgementsSeen, .acknowledgedByLink,
            .storeProbed, .storeTidied, .certificateShown, .ownCertificatesChecked, .loadChanged, .starvationChanged,
            .notifiedWithoutQuorum, .notificationEnded, .stopRequested, .left, .forgotten:
            false
        }
    }

    /// Whether it is the result of a periodic probe, which no move waits for.
    var isProbeResult: Bool {
        switch self {
        case .dnsSeen(_, _, isAfterRepair: false), .dnsNeighboursSeen, .channelTried: true
        case .dnsClockMeasured(let task, _): !task.isBeforeMove
        default: false
        }
    }
}

extension ControllerEffect {
    var isProbe: Bool {
        switch self {
        case .observeDNS, .tryChannel: true
        case .measureDNSClock(let task): !task.isBeforeMove
        default: false
        }
    }
}
