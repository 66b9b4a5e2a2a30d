import Domain
import OperatorAPI
import Runbook

/// The effects of a controller.
package enum ControllerEffect: Sendable {
    case send(ControllerMessage, to: AgentID)
    indirect case answer(RequestNumber, OperatorAnswer)
    case lease(ApplicationID, LeaseGrantor.Effect)
    case publish(Publication)
    /// Record in the store that all grants from before this version of the controller set have expired.
    case recordOldGrantsEnded(before: ControllerSetVersion)
    /// Store the hand-over grants at shutdown; answered by the event `left`.
    case leave(HandOver)
    /// Delete the hand-over grants of a controller's earlier processes from the store.
    case forget(HandOver, of: ControllerID)
    /// Any step but those that agents or this machine carry out.
    indirect case perform(StepRequest)
    indirect case inspect(StepRequest)
    case stop(HookKey)
    case observeDNS(DNSTask)
    /// Repairs drifted records; answered by a new DNS observation.
    case repairDNS(DNSTask)
    case adoptDNS(RequestNumber, by: OperatorName, DNSAdoption)
    indirect case notify(PendingNotification)
    /// Notifies the on-call although this process is not known to lead: the message is about exactly that.
    indirect case notifyWithoutQuorum(PendingNotification)
    /// There is a gap before the followed records: replay the journal from the start.
    case refold
    /// Measures the clock skew of the group's name server, and lists other records at the managed names.
    case measureDNSClock(DNSTask)
    /// Checks that this controller has what a channel needs; nothing is sent.
    case tryChannel(ApplicationID, Channel)
    /// Reads which of the contacts are on call now.
    case readRota(ApplicationID, Rota, [Contact])
    /// Asks the channel who has acknowledged a page.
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

/// The desired records of one group under an epoch.
package struct DNSTask: Hashable, Sendable {
    package var application: ApplicationID
    package var group: DNSGroup
    package var token: DNSToken
    /// Whether a planned move waits for this preflight, which then includes a test write.
    package var isBeforeMove: Bool = false

    package init(application: ApplicationID, group: DNSGroup, token: DNSToken) {
        self.application = application
        self.group = group
        self.token = token
    }
}

extension ApplicationState {
    /// The records of a group as the committed epoch requires them.
    package func dnsTask(for group: DNSGroup) -> DNSTask {
        let token = DNSToken(application: plan.application, epoch: assignment.epoch, region: assignment.region)
        return DNSTask(application: plan.application, group: builtPlan.dnsGroup(group.id) ?? group, token: token)
    }
}

/// An operator's request that Holdfast manage a group's records from now on.
package struct DNSAdoption: Hashable, Sendable {
    package var task: DNSTask
    package var override: String?
    package var reason: String
    /// Whether plain records are to replace steered ones.
    package var isFallback: Bool = false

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
    /// An earlier attempt got no response.
    package var mayHaveArrived = false

    package init(notification: Notification, channel: Channel, attempt: Int = 1) {
        self.notification = notification
        self.channel = channel
        self.attempt = attempt
    }
}

/// Why a notification was not delivered, and whether to retry.
package struct DeliveryFailure: Hashable, Sendable {
    package var reason: String
    package var mayRetry: Bool
    /// It was sent, but got no response.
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

/// A page that is open on a channel.
package struct SentPage: Hashable, Sendable {
    package var incident: IncidentID
    package var deduplicationKey: String
    package var channel: Channel
}
