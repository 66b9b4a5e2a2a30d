import Domain
import OperatorAPI

/// A member of a region's database, as its agent last described it.
struct ObservedMember {
    let agent: AgentView
    let member: DatabaseMember
    let takesWrites: Bool
    let isHeard: Bool

    var name: String { member.name ?? agent.id.rawValue }
}

// A region's database has members, and the one that would be promoted decides (safety contract, 3.21).
extension Monitoring {
    /// Empty for a lone server without a cluster manager.
    func members(of database: DatabaseName, in region: RegionID, _ plan: Plan) -> [ObservedMember] {
        let hosts: [AgentView] = agents.all(in: region) {
            $0.isExpected(at: now.instant) && $0.hosted(database, of: plan.application) != nil
        }
        let members: [ObservedMember] = hosts.compactMap { agent in
            guard let hosted = agent.hosted(database, of: plan.application), let member = hosted.member else {
                return nil
            }
            let isHeard: Bool = agent.isHeard(within: plan.detection.silenceAfter, at: now.instant)
            return ObservedMember(
                agent: agent,
                member: member,
                takesWrites: hosted.takesWrites == true,
                isHeard: isHeard
            )
        }
        return members.count > 1 || members.first?.member.isManaged == true ? members : []
    }

    /// The agents of the members whose state decides nothing, because another member leads or would lead.
    func bystanders(of database: DatabaseName?, in region: RegionID, _ plan: Plan) -> Set<AgentID> {
        guard let database, !isPlanted(.worstMemberDecides) else { return [] }
        let all: [ObservedMember] = members(of: database, in: region, plan)
        let leaders: [ObservedMember] = all.filter { $0.isHeard && $0.member.role == .leader }
        // Without a known leader, any of these may be chosen.
        let eligible: [ObservedMember] = all.filter { $0.isHeard && $0.member.isUp && $0.member.role != .ineligible }
        let deciding: [AgentView] = (leaders.isEmpty ? eligible : leaders).map(\.agent)
        guard !deciding.isEmpty else { return [] }
        let hooks: Set<HookName> = Set(deciding.flatMap { $0.hello?.hooks ?? [] })
        let others: [ObservedMember] = all.filter { other in
            // A hook that only one host has may promote that host's server.
            !deciding.contains { $0.id == other.agent.id }
                && (other.member.isManaged || hooks.isSuperset(of: other.agent.hello?.hooks ?? []))
        }
        return Set(others.map(\.agent.id))
    }

    /// The same for each of the plan's checks that probes a database.
    func bystanders(in region: RegionID, _ plan: Plan) -> Bystanders {
        var found = Bystanders()
        for database in plan.checkedDatabases {
            let agents: Set<AgentID> = bystanders(of: database, in: region, plan)
            guard !agents.isEmpty else { continue }
            for check in plan.checks where check.database == database { found.byCheck[check.id] = agents }
        }
        return found
    }

    /// Whether the agent's server has stopped, and another member has replaced it. It may last have been seen as a primary.
    func isFormerLeader(_ agent: AgentView, of database: DatabaseName?, _ plan: Plan) -> Bool {
        database.flatMap { agent.hosted($0, of: plan.application) }?.member?.isUp == false
            && bystanders(of: database, in: agent.region, plan).contains(agent.id)
    }

    /// Whether a cluster manager runs the database there.
    func isManaged(_ database: DatabaseName, in region: RegionID, _ plan: Plan) -> Bool {
        members(of: database, in: region, plan).contains(where: \.member.isManaged)
    }

    /// Members that could be elected, and that no agent would fence.
    func unguardedMembers(in region: RegionID, _ plan: Plan) -> [RecoveryFinding] {
        plan.checkedDatabases.flatMap { database -> [RecoveryFinding] in
            let all: [ObservedMember] = members(of: database, in: region, plan)
            let named: Set<String> = Set(all.filter(\.isHeard).flatMap(\.member.peers))
            return named.subtracting(all.map(\.name)).sorted().map { name in
                RecoveryFinding(
                    .serverMisconfigured,
                    name,
                    "member \(name) of database \(database) in \(region) could be elected, but no agent reports from its host",
                    remedy: "set up or start an agent there, or tag the member with nofailover"
                )
            }
        }
    }

    func memberViews(in region: RegionID, _ plan: Plan) -> [MemberView] {
        plan.checkedDatabases.flatMap { database in
            members(of: database, in: region, plan).map {
                MemberView(database: database, name: $0.name, agent: $0.agent.id, state: $0.state(of: database, plan))
            }
        }
    }

    /// What `holdfast ready` notes about members that hold no move.
    func memberNotes(of plan: Plan) -> [String] {
        plan.regions.flatMap { region in
            memberViews(in: region.id, plan).filter { !$0.isWorking }.map {
                "database \($0.database) in \(region.id) lacks its member \($0.summary)"
            }
        }
    }

    /// The most WAL that a member of the target is known to have of the source's lineage. The gates may have judged the
    /// move by that member, so one with less must not be promoted in its place.
    func judgedLog(of database: DatabaseName, for move: ExecutionHeader, _ state: ApplicationState) -> ReceivedLog? {
        let all: [ObservedMember] = members(of: database, in: move.target, state.plan)
        let managed: [AgentView] = all.filter(\.member.isManaged).map(\.agent)
        return state.plan.gauges(of: database.rawValue).flatMap { gauge -> [ReceivedLog] in
            guard let source = state.lineages[move.source]?[gauge.check] else { return [] }
            return managed.filter { $0.replication.followed[gauge].map { $0.difference(from: source) == nil } == true }
                .compactMap { $0.replication.received[gauge] }
        }.max { $0.position < $1.position }
    }
}

/// The agents of one region whose results of a check decide nothing.
struct Bystanders {
    fileprivate var byCheck: [CheckID: Set<AgentID>] = [:]

    func contains(_ agent: AgentID, for check: CheckID) -> Bool { byCheck[check]?.contains(agent) == true }
    func contains(_ agent: AgentID) -> Bool { byCheck.values.contains { $0.contains(agent) } }
}

extension ObservedMember {
    fileprivate func state(of database: DatabaseName, _ plan: Plan) -> MemberView.State {
        guard isHeard else { return .unknown }
        guard member.isUp else { return .down }
        let samples: [Observation] = plan.gauges(of: database.rawValue).compactMap { agent.report(of: $0)?.latest }
        if takesWrites || samples.contains(where: { $0.figure(.end) != nil }) { return .primary }
        if samples.contains(where: { $0.figure(.stopped) == 1 }) { return .stalled }
        return member.role == .leader ? .standbyLeader : .replica
    }
}

extension AgentView {
    /// The database, if its server runs on this agent's host.
    func hosted(_ name: DatabaseName, of application: ApplicationID) -> DatabaseDescription? {
        hello?.databases.first { $0.member != nil && $0.name == name && $0.application ?? application == application }
    }
}

extension Plan {
    /// The databases that its checks probe.
    var checkedDatabases: [DatabaseName] { checks.compactMap(\.database).unique }
}
