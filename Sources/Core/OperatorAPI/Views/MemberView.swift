import Domain

/// One of the servers that hold a region's copy of a database.
package struct MemberView: Hashable, Codable, Sendable {
    /// What a member does, as far as its agent reports.
    package enum State: String, Hashable, Codable, Sendable, CaseIterable {
        case primary
        /// It leads a standby cluster, and would be promoted.
        case standbyLeader
        case replica
        /// It is a replica that receives no WAL.
        case stalled
        /// Its server does not answer.
        case down
        /// Its agent does not report.
        case unknown

        /// A state that only a later release knows is unknown.
        package init(from decoder: any Decoder) throws { self = State(rawValue: try String(from: decoder)) ?? .unknown }
    }

    /// The database, by its name in the plan.
    package var database: DatabaseName
    /// Its name in the cluster manager, or else that of its agent.
    package var name: String
    /// The agent on its host.
    package var agent: AgentID
    /// What it does now.
    package var state: State

    package init(database: DatabaseName, name: String, agent: AgentID, state: State) {
        (self.database, self.name, self.agent, self.state) = (database, name, agent, state)
    }

    /// Whether nothing is known to be wrong with it.
    package var isWorking: Bool { [.primary, .standbyLeader, .replica].contains(state) }

    /// Its name and state, for operators.
    package var summary: String {
        let text: String =
            switch state {
            case .primary, .replica, .down: state.rawValue
            case .standbyLeader: "standby leader"
            case .stalled: "not replicating"
            case .unknown: "agent silent"
            }
        return "\(name) (\(text))"
    }
}
