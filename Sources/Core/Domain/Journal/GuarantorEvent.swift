/// Records about the second quorum of an application (safety contract, 3.18).
package enum GuarantorEvent: Hashable, Codable, Sendable {
    /// The leader chose the agents whose promises may keep the leases without the controllers.
    /// - Parameter set: it replaces the one before.
    case named(set: GuarantorSet)
    /// No guardian can use an earlier set of guarantors any more.
    case settled

    var summary: String {
        func names(_ agents: [AgentID]) -> String { agents.map(\.rawValue).joined(separator: ", ") }
        return switch self {
        case .named(let set) where set.guardians.isEmpty: "no lease may rest on promises"
        case .named(let set):
            "without the controllers, \(names(set.guardians.map(\.agent))) may write on promises of \(names(set.members.map(\.agent)))"
        case .settled: "only the newest set of guarantors is in use"
        }
    }
}
