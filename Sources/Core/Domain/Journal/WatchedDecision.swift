/// What a watch-only plan would have done about a verdict on its active region.
package struct WatchedDecision: Hashable, Codable, Sendable {
    package var scenario: ScenarioID
    package var source: RegionID
    package var verdict: Verdict
    /// `nil` if it would have moved nothing.
    package var target: RegionID?
    /// An upper bound on the writes that the move would have lost; `nil` if unknown.
    package var loss: Duration?
    /// The gates that would have held it, other than the approval.
    package var heldBy: [Denial]
    /// Whether it would have asked an operator first.
    package var needsApproval: Bool

    package init(_ scenario: Scenario, source: RegionID, verdict: Verdict, denials: [Denial]) {
        (self.scenario, self.source, self.verdict) = (scenario.id, source, verdict)
        heldBy = denials.filter { $0.gate != .mode }
        needsApproval = scenario.mode == .approval
    }

    /// A clause without figures, for the title of a page.
    package var title: String {
        let verb: String = !heldBy.isEmpty ? "held" : needsApproval ? "asked to approve" : "started"
        return "would have \(verb) \(target.map { "a failover to \($0)" } ?? "a repair in place")"
    }

    /// One line with the cause, and the loss or the gates.
    package var summary: String {
        let cost: String = loss.map { "losing at most \($0.roundedText) of writes" } ?? "with an unknown loss"
        let gates: String = heldBy.map(\.description).joined(separator: "; ")
        let rest: String = !heldBy.isEmpty ? ": \(gates)" : target == nil ? "" : ", \(cost)"
        return "\(title) (scenario \(scenario), verdict \(verdict.rawValue) on \(source))\(rest)"
    }
}
