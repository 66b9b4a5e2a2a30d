/// Records about an application's pauses, its permits, and the proof that a region is stopped (safety contract, 3.9).
package enum FailOpenEvent: Hashable, Codable, Sendable {
    /// The application was paused.
    /// - Parameter expectedEnd: until when alerts are muted.
    case paused(by: OperatorName, reason: String, expectedEnd: Timestamp)
    /// Operators were reminded of an overdue pause.
    case reminded
    /// The pause ended.
    case resumed(by: OperatorName, reason: String)
    /// An agent was given a permit.
    case issued(agent: AgentID, permit: Permit)
    /// The agent holds a permit that the journal lacked: from an emergency, or from after the backup.
    case found(agent: AgentID, permit: Permit)
    /// An agent gave up its permit.
    case released(agent: AgentID)
    /// An operator stated that the agent's host is stopped.
    case hostStopped(agent: AgentID, by: OperatorName, reason: String)
    /// An operator stated that the source is stopped. For the open proposal, as are the records of the fencing hook.
    case sourceStopped(region: RegionID, by: OperatorName)
    /// The fencing hook started.
    /// - Parameter hook: its name.
    case hookStarted(hook: HookName, agent: AgentID)
    /// The fencing hook ended.
    /// - Parameter failure: why it failed; `nil` if it succeeded.
    case hookEnded(failure: String?)

    var author: OperatorName? {
        switch self {
        case .paused(let by, _, _), .resumed(let by, _), .hostStopped(_, let by, _), .sourceStopped(_, let by): by
        case .reminded, .issued, .found, .released, .hookStarted, .hookEnded: nil
        }
    }

    var summary: String {
        switch self {
        case .paused(let by, let reason, let end): "paused by \(by), with alerts muted until \(end): \(reason)"
        case .reminded: "operators were reminded of the pause"
        case .resumed(let by, let reason): "resumed by \(by): \(reason)"
        case .issued(let agent, _): "the fence of agent \(agent) may stay open without a lease"
        case .found(let agent, _): "agent \(agent) reports that its fence is open without a lease"
        case .released(let agent): "agent \(agent) confirms that its fence is closed or back on a lease"
        case .hostStopped(let agent, let by, let reason):
            "\(by) states that the host of agent \(agent) is stopped: \(reason)"
        case .sourceStopped(let region, let by): "\(by) states that \(region) is stopped"
        case .hookStarted(let hook, let agent): "the fencing hook \(hook) begins on \(agent)"
        case .hookEnded(let failure): failure.map { "the fencing hook failed: \($0)" } ?? "the fencing hook succeeded"
        }
    }
}
