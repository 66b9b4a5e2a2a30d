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

extension Monitoring {
    var overloadDefect: ControllerDefect? {
        guard health.load == .overloaded else { return nil }
        return ControllerDefect(
            part: "its load",
            reason: "it is overloaded, so a failover would be late: \(Self.relief)"
        )
    }

    /// Names the controllers that may lack the capacity for a regional failure; `nil` if there are none.
    var loadWarning: String? {
        let busy: [String] = snapshot.controllerSet.everyone.filter { health(of: $0)?.isBusy == true }.map(\.rawValue)
        guard !busy.isEmpty else { return nil }
        let subject: String =
            busy.count == 1 ? "controller \(busy.joined()) is" : "controllers \(busy.joined(separator: ", ")) are"
        return "\(subject) busy for about half of the time or more: \(Self.relief)"
    }

    private static var relief: String { "add CPU, or move some applications to another cluster" }
}

extension ContextReader {
    /// A review visits every application. With many, the periodic probes of each must not cause a review of their own,
    /// so they wait for the one that runs every second.
    var batchesProbes: Bool { cluster.applications.count > 30 }
}
