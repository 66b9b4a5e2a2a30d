import Domain
import OperatorAPI
import Runbook

extension ControllerMachine {
    /// The events of a controller.
    package enum Event: Sendable {
        case boardChanged(Board)
        case electionWon(Term)
        /// Leadership is gone, or a commit failed. What was decided but not committed is forgotten: the state is this.
        case leadershipLost(ClusterState)
        /// Records of another leader, in order.
        case followed([JournalRecord])
        /// The answer to ``Effect/refold``: the whole journal.
        case refolded(ClusterState)
        case agentConnected(AgentID, RegionID)
        case agentDisconnected(AgentID)
        case agentSaid(AgentID, RegionID, AgentMessage)
        case asked(RequestNumber, by: OperatorName, OperatorCommand)
        /// An operator's plan, as it was read.
        case planOffered(RequestNumber, by: OperatorName, PlanOffer)
        case leaseStoreAnswered(ApplicationID, LeaseKeeper.Event)
        case stepEnded(HookKey, Execution.TryResult)
        case stepInspected(HookKey, Execution.Inspection)
        case dnsSeen(DNSTask, DNSSight, isAfterRepair: Bool)
        case dnsAdopted(RequestNumber, by: OperatorName, DNSAdoption, failure: String?)
        case dnsClockMeasured(DNSTask, DNSClockReading)
        /// What stands beside the records of the group.
        case dnsNeighboursSeen(DNSTask, [DNSNeighbour])
        /// The coordination store has answered this process, with any result.
        case storeAnswered
        /// The coordination store has refused to work, or could not be reached, for this reason.
        case storeFailed(String)
        /// The process is to stop by plan, and gives up its leadership.
        case stopOrdered
        /// The answer to ``Effect/leave(_:)``.
        case left(isStored: Bool)
        /// The store has done ``Effect/forget(_:)``.
        case forgotten
        /// The answer to ``Effect/notifyWithoutQuorum(_:)``.
        case notifiedWithoutQuorum(PendingNotification, failure: DeliveryFailure?)
        case notificationEnded(PendingNotification, failure: DeliveryFailure?)
        /// The answer to ``Effect/tryChannel(_:_:)``: the reason if the channel cannot be used.
        case channelTried(ApplicationID, Channel, failure: String?)
        /// The answer to ``Effect/readRota(_:_:_:)``.
        case turnSeen(ApplicationID, Rota, Turn?, failure: DeliveryFailure?)
        /// The answer to ``Effect/readAcknowledgements(_:)``, the first one first.
        case acknowledgementsSeen(SentPage, [Acknowledgement], failure: DeliveryFailure?)
        /// Someone has opened the link in a page, and acknowledges it.
        case acknowledgedByLink(LinkAcknowledgement)
        /// The store has tried to stay small: why it cannot, if so.
        case storeTidied(failure: String?)
        /// A peer has shown a certificate that people have to see to.
        case certificateShown(PeerIdentity, CertificateTrouble)
        /// Time has gone on; comes several times a second.
        case ticked
    }

    /// The effects of a controller.
    package enum Effect: Sendable {
        case send(ControllerMessage, to: AgentID)
        case answer(RequestNumber, OperatorAnswer)
        case lease(ApplicationID, LeaseKeeper.Effect)
        case publish(Publication)
        /// Take down in the store that nothing granted before this version of the controller set is alive.
        case recordOldGrantsEnded(before: ControllerSetVersion)
        /// Store what is left to guardians when this process stops; answered by ``Event/left(isStored:)``.
        case leave(HandOver)
        /// Let the store forget what processes before have left.
        case forget(HandOver)
        /// Any step but those that agents or this machine carry out.
        case perform(StepOrder)
        case inspect(StepOrder)
        case stop(HookKey)
        case lookAtDNS(DNSTask)
        /// Sets right what has drifted; answered by another look.
        case repairDNS(DNSTask)
        case adoptDNS(RequestNumber, by: OperatorName, DNSAdoption)
        case notify(PendingNotification)
        /// Notifies people although this process is not known to lead: the message is about exactly that.
        case notifyWithoutQuorum(PendingNotification)
        /// Records are missing between what is known and what was followed: fold the journal from its beginning.
        case refold
        /// How far the clock of the group's name server is from this one's, and what stands beside the records.
        case measureDNSClock(DNSTask)
        /// Whether this controller has what a channel needs; nothing is sent.
        case tryChannel(ApplicationID, Channel)
        /// Who of the contacts is on call now.
        case readRota(ApplicationID, Rota, [Contact])
        /// Who has acknowledged a page where it was sent.
        case readAcknowledgements(SentPage)
    }

    /// The result of one event.
    package struct Outcome: Sendable {
        /// To be committed together, in this order.
        package internal(set) var records: [JournalEvent] = []
        /// Carried out at once: grants, votes, answers that rest on no record.
        package internal(set) var immediate: [Effect] = []
        /// Carried out when the records are committed.
        package internal(set) var afterCommit: [Effect] = []
    }
}

/// A plan that an operator wants to apply.
package struct PlanOffer: Hashable, Sendable {
    /// `nil` if it has errors.
    package var plan: Plan?
    /// One line each, with file, line and fix.
    package var findings: [String]
    package var source: String
    package var reason: String
    package var dryRun: Bool

    package init(plan: Plan?, findings: [String], source: String, reason: String, dryRun: Bool) {
        self.plan = plan
        self.findings = findings
        self.source = source
        self.reason = reason
        self.dryRun = dryRun
    }
}

/// The wanted records of one group under an epoch.
package struct DNSTask: Hashable, Sendable {
    package var application: ApplicationID
    package var group: DNSGroup
    package var token: DNSToken

    package init(application: ApplicationID, group: DNSGroup, token: DNSToken) {
        self.application = application
        self.group = group
        self.token = token
    }
}

/// An operator's word that a group's records are from now on managed here.
package struct DNSAdoption: Hashable, Sendable {
    package var task: DNSTask
    package var override: String?
    package var reason: String

    package init(task: DNSTask, override: String?, reason: String) {
        self.task = task
        self.override = override
        self.reason = reason
    }
}

/// How a group of records stands against the committed epoch.
package enum DNSSight: Hashable, Sendable {
    case asWanted
    /// They differ, and may be repaired under the committed epoch.
    case drifted([String])
    /// They are correct except for the TTL.
    case otherTTL([String])
    /// It may not be touched: a token is missing, foreign or not older.
    case untouchable([String], mayBeAdopted: Bool)
    /// The primary could not be asked.
    case unseen(String)
}

/// The clock of a group's name server, as this controller measured it.
package enum DNSClockReading: Hashable, Sendable {
    /// How far it is ahead of this machine's.
    case ahead(Duration)
    /// The server does not accept the key at all.
    case refused(String)
    /// It could not be asked.
    case unseen
}

/// A notification for one channel, until it is delivered or given up.
package struct PendingNotification: Hashable, Sendable {
    package var notification: Notification
    package var channel: Channel
    /// Counted from 1.
    package var attempt: Int
    /// An earlier try got no answer.
    package var mayHaveArrived = false

    package init(notification: Notification, channel: Channel, attempt: Int = 1) {
        self.notification = notification
        self.channel = channel
        self.attempt = attempt
    }
}

/// Why a notification was not delivered, and whether another try makes sense.
package struct DeliveryFailure: Hashable, Sendable {
    package var reason: String
    package var mayRetry: Bool
    /// It went out, and there was no answer.
    package var mayHaveArrived: Bool
    /// The pause that the receiver asked for.
    package var retryAfter: Duration?

    package init(reason: String, mayRetry: Bool, mayHaveArrived: Bool = false, retryAfter: Duration? = nil) {
        self.reason = reason
        self.mayRetry = mayRetry
        self.mayHaveArrived = mayHaveArrived
        self.retryAfter = retryAfter
    }
}
