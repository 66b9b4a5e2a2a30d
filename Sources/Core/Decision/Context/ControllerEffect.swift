import Domain
import OperatorAPI
import Runbook

/// The effects of a controller.
package enum ControllerEffect: Sendable {
    case send(ControllerMessage, to: AgentID)
    case answer(RequestNumber, OperatorAnswer)
    case lease(ApplicationID, LeaseGrantor.Effect)
    case publish(Publication)
    /// Take down in the store that nothing granted before this version of the controller set is alive.
    case recordOldGrantsEnded(before: ControllerSetVersion)
    /// Store what is left to guardians when this process stops; answered by the event `left`.
    case leave(HandOver)
    /// Let the store forget what earlier processes of a controller have left.
    case forget(HandOver, of: ControllerID)
    /// Any step but those that agents or this machine carry out.
    case perform(StepRequest)
    case inspect(StepRequest)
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
package struct ControllerOutcome: Sendable {
    /// To be committed together, in this order.
    package internal(set) var records: [JournalEvent] = []
    /// Carried out at once: grants, votes, answers that rest on no record.
    package internal(set) var immediate: [ControllerEffect] = []
    /// Carried out when the records are committed.
    package internal(set) var afterCommit: [ControllerEffect] = []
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

extension ApplicationState {
    /// The records of a group as the committed epoch requires them.
    func dnsTask(for group: DNSGroup) -> DNSTask {
        let token = DNSToken(application: plan.application, epoch: assignment.epoch, region: assignment.region)
        return DNSTask(application: plan.application, group: group, token: token)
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

/// A page that a channel shows.
package struct SentPage: Hashable, Sendable {
    package var incident: IncidentID
    package var deduplicationKey: String
    package var channel: Channel
}
