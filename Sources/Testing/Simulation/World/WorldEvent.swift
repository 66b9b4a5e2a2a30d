import Domain
import OperatorAPI

/// An event in the simulation, as it really happened.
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
    /// An agent reports a check as up that it had reported as down; `after` is the time from the last bad result to the
    /// latest result.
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
    /// A notification to operators, with the time at which the controller began to send it.
    case notified(Notification, by: ControllerID, since: Instant)
    /// The dead-man's switch receives a heartbeat; `since` is when the call began.
    case signOfLife(by: ControllerID, since: Instant)
    /// The dead-man's switch has received no heartbeat for this long, and alerts operators.
    case alarmRaised(silence: Duration)
    case alarmOver
    /// Only in a run that is traced.
    case logged(String, String)
    case asked(OperatorName, OperatorCommand)
    /// `nil` if the controller went away before it had answered.
    case answered(OperatorName, OperatorAnswer?)
    /// A customer's write was acknowledged in the region.
    case written(ApplicationID, RegionID)
    /// This many acknowledged writes, spanning this time, were missing in the region that writes now.
    case writesLost(ApplicationID, RegionID, count: Int, span: Duration)
}
