import Domain

/// A second member beside each of the ``PostgresServers``, and a cluster manager that elects it (safety contract, 3.21).
struct ManagedMembers {
    static let replicas: [RegionID: AgentID] = ["a": "a2", "b": "b2"]
    /// How long an election takes, and what the manager announces for one.
    static let electionTime: Duration = .seconds(25)
    static let repairTime: Duration = .seconds(35)

    private(set) var leaders: [RegionID: AgentID] = PostgresServers.hosts
    /// The members whose servers an administrator has stopped.
    var stopped: Set<AgentID> = []
    /// Whether the manager lets its members stand, but elects none.
    var isStuck: Bool = false
    /// Since when each region's leader has been without power.
    private(set) var leaderlessSince: [RegionID: Instant] = [:]

    /// - Returns: whether a region has another leader now.
    mutating func elect(among powered: Set<AgentID>, at now: Instant) -> Bool {
        var hasElected: Bool = false
        for (region, leader) in leaders {
            leaderlessSince[region] = powered.contains(leader) ? nil : leaderlessSince[region] ?? now
            guard let since = leaderlessSince[region], now - since >= Self.electionTime, !isStuck,
                let replica = Self.replicas[region], powered.contains(replica), !stopped.contains(replica)
            else { continue }
            (leaders[region], leaderlessSince[region], hasElected) = (replica, nil, true)
        }
        return hasElected
    }

    /// `leader` is how the region's leader describes the database.
    func description(of agent: AgentID, in region: RegionID, leader: DatabaseDescription) -> DatabaseDescription {
        var own: DatabaseDescription = leader
        let isUp: Bool = !stopped.contains(agent)
        let role: DatabaseMember.Role = leaders[region] == agent ? .leader : isUp ? .candidate : .ineligible
        own.member = DatabaseMember(
            name: agent.rawValue,
            role: role,
            isUp: isUp,
            repairTime: isUp ? Self.repairTime : nil
        )
        own.startCommand = nil
        if role != .leader { (own.takesWrites, own.reason) = (false, isUp ? "it is a standby" : "connection refused") }
        return own
    }

    /// A check of a member that does not lead.
    func observe(_ check: AssignedCheck, by agent: AgentID, behind servers: PostgresServers) -> Observation {
        guard !stopped.contains(agent) else { return Observation(.failed, "connection refused") }
        guard check.uses.kind == .postgresReplication else { return Observation(.passed, "standby") }
        return Observation(.passed, "standby", servers.figuresOfReplica(in: check.subject))
    }
}
