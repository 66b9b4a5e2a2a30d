import Domain

/// The databases that have taken the writes of each application's active region, as reported by agents.
struct WrittenDatabases: Sendable {
    /// For each of an application's databases, the names under which it has taken writes: its own, and that of a spare after it.
    private var names: [ApplicationID: [Set<DatabaseName>]] = [:]
    /// The last epoch in which writes were seen to work, and when they stopped.
    private var writes: [ApplicationID: (epoch: Epoch, stoppedAt: Timestamp?)] = [:]

    /// Records all databases that now take writes in the active region.
    fileprivate mutating func note(writers: Set<DatabaseName>, of application: ApplicationID) {
        var known = names[application, default: []]
        for name in writers.sorted() where !known.contains(where: { $0.contains(name) }) {
            let replaced = known.indices.filter { known[$0].isDisjoint(with: writers) }
            if replaced.isEmpty { known.append([name]) }
            for index in replaced { known[index].insert(name) }
        }
        names[application] = known
    }

    fileprivate mutating func noteWrites(of state: ApplicationState) {
        writes[state.plan.application] = (state.assignment.epoch, nil)
    }

    fileprivate mutating func noteRefusal(of state: ApplicationState, at now: Timestamp) {
        if writes[state.plan.application]?.stoppedAt == nil { writes[state.plan.application]?.stoppedAt = now }
    }

    /// When this controller has seen writes stop that had worked in the current epoch.
    func stop(of state: ApplicationState) -> Timestamp? {
        writes[state.plan.application].flatMap { $0.epoch == state.assignment.epoch ? $0.stoppedAt : nil }
    }

    /// Groups a region's databases: one of each group must take writes while the application is active there. A spare
    /// need not.
    fileprivate func needed(of application: ApplicationID, among databases: [DatabaseDescription])
        -> [[DatabaseDescription]]
    {
        let groups = names[application, default: []].map { known in databases.filter { known.contains($0.name) } }
        return groups.allSatisfy(\.isEmpty) ? [databases] : groups
    }
}

extension Monitoring {
    /// Call both before and after recording each hello: the previous one may predate the plan or the epoch.
    ///
    /// - Returns: where writes work.
    mutating func noteWrittenDatabases(of agent: AgentID) -> [Finding] {
        guard let view = agents[agent], view.hello?.databases.isEmpty == false else { return [] }
        var found: [Finding] = []
        for (application, state) in cluster.applications
        where state.assignment.region == view.region && state.assignment.isActivated {
            let writers = databases(of: application, in: view.region).map(\.database).filter { $0.takesWrites == true }
            writtenDatabases.note(writers: Set(writers.map(\.name)), of: application)
            if refusalOfDatabases(to: application, in: view.region) != nil {
                writtenDatabases.noteRefusal(of: state, at: now.wall)
            } else if !writers.isEmpty {
                writtenDatabases.noteWrites(of: state)
            }
            if refusedWrites(to: application, in: view.region, at: now.instant) == nil {
                found.append(.writesWork(application, in: view.region))
            }
        }
        return found
    }

    /// Since when the active region refuses writes; `nil` if it does not, or this controller has not seen them work there before.
    func writesStopped(of state: ApplicationState) -> Timestamp? {
        writtenDatabases.stop(of: state).flatMap {
            refusalOfDatabases(to: state.plan.application, in: state.assignment.region) == nil ? nil : $0
        }
    }

    /// Why customers' writes fail where an application is active or is to be; `nil` where nothing is known to refuse them.
    func refusedWrites(to application: ApplicationID, in region: RegionID, at now: Instant) -> String? {
        // After a controller restart, its agents have yet to report their databases.
        if let absent = agents.all(in: region, where: { $0.hello == nil && now < $0.returnsBy }).first {
            return "agent \(absent.id) is not back yet"
        }
        return refusalOfDatabases(to: application, in: region)
    }

    /// The same, from the connected agents only.
    func refusalOfDatabases(to application: ApplicationID, in region: RegionID) -> String? {
        refusingDatabase(of: application, in: region).map { agent, database in
            "the database \(database.name) of agent \(agent) takes no writes\(database.reason.map { ": \($0)" } ?? "")"
        }
    }

    func refusingDatabase(of application: ApplicationID, in region: RegionID) -> (
        agent: AgentID, database: DatabaseDescription
    )? {
        let databases = databases(of: application, in: region)
        for group in writtenDatabases.needed(of: application, among: databases.map(\.database)) {
            // A database that cannot be queried may be taking writes.
            guard let first = group.first, group.allSatisfy({ $0.takesWrites == false }) else { continue }
            return databases.first { $0.database == first }
        }
        return nil
    }

    /// Includes, with unknown state, a primary whose agent has disconnected. Otherwise a spare would seem to be the
    /// only database.
    private func databases(of application: ApplicationID, in region: RegionID)
        -> [(agent: AgentID, database: DatabaseDescription)]
    {
        agents.all(in: region) { $0.hello?.databases.isEmpty == false }.flatMap { agent in
            databases(of: application, on: agent).compactMap { database in
                if agent.isConnected { return (agent.id, database) }
                guard database.takesWrites == true, agent.isExpected(at: now.instant) else { return nil }
                return (agent.id, DatabaseDescription(name: database.name, application: database.application))
            }
        }
    }
}
