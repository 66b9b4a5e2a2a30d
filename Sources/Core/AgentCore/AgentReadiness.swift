import Domain

/// Decides when a starting agent can stand in for the others of its region, so that a rolling restart may go on.
///
/// It waits only for leases that controllers expect it to hold. Once ready it stays so: a partition must not also block node drains.
package struct AgentReadiness: Sendable {
    /// What it waits for; `nil` once it is ready.
    package private(set) var obstacle: String? = "no majority of the controllers has answered yet"
    private let majority: Int
    /// The leases that each controller expects this agent to hold, by its last answer.
    private var expected: [ControllerID: Set<ApplicationID>] = [:]
    private var lastAnswered: [ControllerID: ReportNumber] = [:]

    /// - Parameter controllerCount: how many controllers the agent connects to.
    package init(controllerCount: Int) { majority = controllerCount / 2 + 1 }

    /// Takes a controller's answer to a report.
    ///
    /// - Parameters:
    ///   - ack: the answer.
    ///   - controller: its sender.
    ///   - isHeld: whether the agent holds an application's lease, and can operate its fence.
    package mutating func take(_ ack: ReportAck, from controller: ControllerID, isHeld: (ApplicationID) -> Bool) {
        // A second answer to a report covers only the applications that have changed.
        guard obstacle != nil, lastAnswered.updateValue(ack.number, forKey: controller) != ack.number else { return }
        expected[controller] = Set(ack.leases.filter { $0.grant != nil || $0.isGrantDenied }.map(\.application))
        guard expected.count >= majority else { return }
        // A single controller may be behind, in either direction.
        let missing: [ApplicationID] = Set(expected.values.joined()).filter { application in
            !isHeld(application) && expected.values.count { !$0.contains(application) } < majority
        }
        obstacle = missing.min().map { "\($0) is active here, but this agent has not opened its fence: see its log" }
    }
}
