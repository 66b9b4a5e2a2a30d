import Domain

/// An earlier answer that was repeated for a report which the state machine has not read yet (safety contract, 3.15).
package struct LeaseRenewal: Hashable, Sendable {
    package let agent: AgentID
    package let ack: ReportAck
    /// When the report arrived.
    package let time: Instant

    package init(agent: AgentID, ack: ReportAck, at time: Instant) {
        self.agent = agent
        self.ack = ack
        self.time = time
    }

    /// How long an answer may be repeated. The service manager's watchdog ends a controller that hangs for as long.
    package static let maxAge: Duration = .seconds(20)
}

/// Whether an agent's timers keep running late. Its lease renewals are then late too.
struct AgentLag: Hashable, Sendable {
    private(set) var isHigh: Bool = false
    /// A moving average over about ten reports.
    private var average: Duration = .zero

    /// Each sample is capped, so that one long stall is no overload.
    mutating func note(_ lag: Duration) {
        average += (min(lag, .seconds(1)) - average) / 10
        isHigh = average >= .milliseconds(isHigh ? 150 : 250)
    }
}

extension Monitoring {
    var overloadDefect: ControllerDefect? {
        guard health.load == .overloaded else { return nil }
        return ControllerDefect(
            part: Self.loadPart,
            reason: "it is overloaded, so a failover would be late: \(Self.relief)"
        )
    }

    /// Overloaded controllers would probably abandon that attempt too, and the cool-down would outlast the overload.
    func reservesLastAttempt(of state: ApplicationState) -> Bool {
        state.attempts.hasOneLeft(at: now.wall, state.plan.detection)
            && (health.isStarved && health.load != .normal || needsOverloadedVoter)
    }

    private var needsOverloadedVoter: Bool {
        let set: ControllerSetDescription = snapshot.controllerSet
        let overloaded: [ControllerID] = set.everyone.filter { controller in
            health(of: controller)?.defects.contains { $0.part == Self.loadPart } == true
        }
        return !overloaded.isEmpty && !set.isMajority { context.isOnline($0) && !overloaded.contains($0) }
    }

    func loadWarnings(for plan: Plan) -> [String] {
        [controllerLoadWarning, guardianLoadWarning(for: plan)].compactMap(\.self)
    }

    func isOverloaded(_ agent: AgentView) -> Bool {
        agent.lag.isHigh && agent.isConnected && agent.isExpected(at: now.instant)
    }

    private func guardianLoadWarning(for plan: Plan) -> String? {
        let late: [AgentView] = agents(of: plan).filter { isOverloaded($0) && $0.fence(of: plan.application) != nil }
        guard let first = late.first else { return nil }
        let subject: String = "agent \(first.id) " + (late.count == 1 ? "is" : "and \(late.count - 1) more are")
        return "\(subject) overloaded, and a late lease renewal would block writes: add CPU, or reduce the host's load"
    }

    /// Names the controllers that may lack the capacity for a regional failure; `nil` if there are none.
    private var controllerLoadWarning: String? {
        let busy: [String] = snapshot.controllerSet.everyone.filter { health(of: $0)?.isBusy == true }.map(\.rawValue)
        guard !busy.isEmpty else { return nil }
        let subject: String =
            busy.count == 1 ? "controller \(busy.joined()) is" : "controllers \(busy.joined(separator: ", ")) are"
        return "\(subject) busy for about half of the time, or falling behind: \(Self.relief)"
    }

    private static var loadPart: String { "its load" }
    private static var relief: String { "add CPU, or move some applications to another cluster" }
}

extension ContextReader {
    /// A review visits every application. With many, the periodic probes of each must not cause a review of their own,
    /// so they wait for the one that runs every second.
    var batchesProbes: Bool { cluster.applications.count > 30 }
}
