/// The server on an agent's host, as one of several that hold a region's copy of a database (safety contract, 3.21).
package struct DatabaseMember: Hashable, Codable, Sendable {
    /// What the cluster manager, such as Patroni, says about a member.
    package enum Role: String, Hashable, Codable, Sendable, CaseIterable {
        /// The primary, or in a standby region the server that would be promoted.
        case leader
        /// It follows the leader, and could be elected in its place.
        case candidate
        /// It could not be elected now.
        case ineligible
        /// The agent knows of no cluster manager.
        case undeclared
    }

    /// Its name in the cluster manager; `nil` without one.
    package var name: String?
    /// Its part in the cluster.
    package var role: Role
    /// Whether its server answers.
    package var isUp: Bool
    /// How long the cluster manager may need to restore writes with this member; `nil` if it would not try.
    package var repairTime: Duration?
    /// The names of the other members that could be elected, sorted.
    package var peers: [String]

    package init(name: String? = nil, role: Role, isUp: Bool, repairTime: Duration? = nil, peers: [String] = []) {
        (self.name, self.role, self.isUp, self.repairTime, self.peers) = (name, role, isUp, repairTime, peers)
    }

    /// Whether a cluster manager chooses the server that takes writes.
    package var isManaged: Bool { role != .undeclared }

    /// The parameters of a promotion that say how much WAL the leader had when the gates judged it.
    package static let judgedPosition: String = "judged_position"
    package static let judgedTimeline: String = "judged_timeline"

    /// Far more than a cluster has.
    package static let maxPeers: Int = 32
}
