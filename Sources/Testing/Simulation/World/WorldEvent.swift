import Domain
import OperatorAPI

/// An event of the simulated world, as it really happened.
package enum WorldEvent: Sendable {
    case faultBegan(Fault)
    case faultEnded(Fault)
    /// All faults end now.
    case stormEnded
    case agentStarted(AgentID)
    case agentEnded(AgentID)
    case controllerStarted(ControllerID)
    case controllerEnded(ControllerID)
    /// Writes are possible on the host from now on.
    case fenceOpened(ApplicationID, RegionID, AgentID)
    /// Writes are impossible on the host from now on.
    case fenceClosed(ApplicationID, RegionID, AgentID)
    case journalled(JournalRecord)
    /// An agent reports as up what it had reported as down; so long before its last result the last bad one was there.
    case cameUp(CheckID, of: RegionID, by: AgentID, after: Duration)
    /// An older copy of the store's disk was put back, under everybody who uses it.
    case storeWentBack
    /// All that the store shows of a controller's verdicts from now on.
    case published([VerdictOpinion], by: ControllerID)
    case voted(Vote)
    case votesVoid(ApplicationID, ControllerID)
    case hookStarted(HookRequest, AgentID)
    /// The hook has done its work, whether or not its result arrives.
    case hookSucceeded(HookRequest, AgentID)
    /// The primary name server was asked for its records.
    case dnsRead(by: ControllerID)
    case dnsWritten([DNSChange], by: ControllerID)
    /// A change came too late and was refused: `detail` has the reason.
    case dnsRefused([DNSChange], by: ControllerID, detail: String)
    /// A notification to people, with the time at which the controller began to send it.
    case told(Notification, by: ControllerID, since: Instant)
    /// The service outside hears that the controllers live; the call began then.
    case signOfLife(by: ControllerID, since: Instant)
    /// The service outside has heard nothing for so long, and tells people.
    case alarmRaised(silence: Duration)
    case alarmOver
    /// Only in a run that is traced.
    case logged(String, String)
    case asked(OperatorName, OperatorCommand)
    /// `nil` if the controller went away before it had answered.
    case answered(OperatorName, OperatorAnswer?)
    /// A customer's write was acknowledged in the region.
    case written(ApplicationID, RegionID)
    /// Acknowledged writes of this many and this span of time were not in the region that writes now.
    case writesLost(ApplicationID, RegionID, count: Int, span: Duration)
}
