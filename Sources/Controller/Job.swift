import Decision
import Domain
import OperatorAPI
import Ports
import Runbook

/// Something that a controller's machine ordered and that takes time.
enum Job: Sendable {
    case lease(ApplicationID, LeaseKeeper.Effect)
    case recordOldGrantsEnded(before: ControllerSetVersion)
    case leave(HandOver)
    case forget(HandOver)
    case perform(StepOrder, NamedInPlan)
    case inspect(StepOrder, NamedInPlan)
    case lookAtDNS(DNSTask)
    case repairDNS(DNSTask)
    case adoptDNS(RequestNumber, by: OperatorName, DNSAdoption)
    case measureDNSClock(DNSTask)
    case tryChannel(ApplicationID, Channel)
    case readRota(ApplicationID, Rota, [Contact])
    case readAcknowledgements(SentPage)
    case testChannel(RequestNumber, Channel, by: OperatorName)
    case notify(PendingNotification)
    case notifyWithoutQuorum(PendingNotification)
    case answer(OperatorRequest.ID, OperatorAnswer)
}

/// The part of the present plan that a step names.
struct NamedInPlan: Sendable {
    var group: DNSGroup?
    var channel: Channel?
    /// Whether customers read that channel.
    var isForCustomers = false
    /// The addresses that the plan's records have for the step's target, or the name that has them.
    var targetAddresses: [String] = []

    init(_ order: StepOrder, of plan: Plan?) {
        let name = order.action.with["record"]?.scalarText
        group = plan?.dns.first { $0.id.rawValue == name }
        let channelName = order.action.with["channel"]?.scalarText
        channel = plan?.communications.channels.first { $0.id.rawValue == channelName }
        isForCustomers = channel.map { plan?.communications.isForCustomers($0) ?? false } ?? false
        guard let host = order.action.with["url"]?.scalarText.flatMap({ WebAddress($0) }).flatMap({ DNSName($0.host) })
        else {
            return
        }
        let records = plan?.dns.flatMap(\.records).filter { DNSName($0.name) == host && $0.type != .cname } ?? []
        targetAddresses = records.flatMap { $0.places(in: order.target) }
    }
}
