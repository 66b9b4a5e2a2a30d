import Domain

/// The databases that have taken the writes of each application's active region, by what agents said of them.
struct WrittenDatabases: Sendable {
    private var names: [ApplicationID: Set<DatabaseName>] = [:]

    mutating func note(_ databases: [DatabaseDescription], of application: ApplicationID) {
        names[application, default: []].formUnion(databases.filter { $0.takesWrites == true }.map(\.name))
    }

    /// The databases of one region of which one each has to take writes, when the application is active there. A spare has to take none.
    fileprivate func needed(of application: ApplicationID, among databases: [DatabaseDescription])
        -> [[DatabaseDescription]]
    {
        let known = names[application, default: []]
        let groups = Dictionary(grouping: databases.filter { known.contains($0.name) }, by: \.name)
        return groups.isEmpty ? [databases] : groups.sorted { $0.key < $1.key }.map(\.value)
    }
}

extension Watch {
    /// To be called with each hello: it has what the agent has seen since the last one.
    mutating func noteWrittenDatabases(of agent: AgentID) -> [Finding] {
        guard let view = agents[agent], view.hello?.databases.isEmpty == false else { return [] }
        var found: [Finding] = []
        for (application, state) in cluster.applications
        where state.assignment.region == view.region && state.assignment.isActivated {
            writtenDatabases.note(view.databases(of: application), of: application)
            if refusedWrites(to: application, in: view.region, at: now.instant) == nil {
                found.append(.writesWork(application, in: view.region))
            }
        }
        return found
    }

    /// Why customers' writes fail where an application is active or is to be; `nil` where nothing is known to refuse them.
    func refusedWrites(to application: ApplicationID, in region: RegionID, at now: Instant) -> String? {
        // After a start of this controller, its agents have yet to say it.
        if let absent = agents.all(in: region, where: { $0.hello == nil && now < $0.returnsBy }).first {
            return "agent \(absent.id) is not back yet"
        }
        return refusalOfDatabases(to: application, in: region)
    }

    /// The same, by those agents that are there.
    func refusalOfDatabases(to application: ApplicationID, in region: RegionID) -> String? {
        let present = agents.all(in: region) { $0.hello?.databases.isEmpty == false && $0.isConnected }
        let databases = present.flatMap { agent in agent.databases(of: application).map { (agent.id, $0) } }
        for group in writtenDatabases.needed(of: application, among: databases.map(\.1)) {
            // One that cannot be asked may take them.
            guard let first = group.first, group.allSatisfy({ $0.takesWrites == false }) else { continue }
            let agent = databases.first { $0.1 == first }?.0
            let reason = first.reason.map { ": \($0)" } ?? ""
            return "the database \(first.name) of agent \(agent?.rawValue ?? "") takes no writes\(reason)"
        }
        return nil
    }
}

extension AgentView {
    /// The databases of its host that have the application's data. Where its file does not say whose they are, they are those of the only
    /// application that it guards, if it guards any.
    func databases(of application: ApplicationID) -> [DatabaseDescription] {
        guard let hello else { return [] }
        let guardsOnlyThis = hello.fences.map(\.application) == [application]
        return hello.databases.filter { $0.application == application || $0.application == nil && guardsOnlyThis }
    }
}
