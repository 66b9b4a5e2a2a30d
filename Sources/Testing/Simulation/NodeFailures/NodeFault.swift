import Domain

/// One way in which one node of the ``SystemMap`` fails. It lasts until an operator repairs it.
enum NodeFault: Hashable, Sendable {
    case regionDown(RegionID)
    case regionCutOff(RegionID)
    case pathCut(from: RegionID, to: RegionID)
    case certificateRevoked(AgentID)
    case diskFull(AgentID)
    /// With the database that runs there.
    case hostDown(AgentID)
    /// Members are named after the controllers whose hosts they share.
    case memberStopped(ControllerID)
    case controllerStopped(ControllerID)
    /// etcd has exceeded its quota, and takes no writes.
    case storeFull
    /// The first two members cannot reach each other's peer port.
    case peerPortClosed
    case agentStopped(AgentID)
    case databaseStopped(RegionID)
    case standbyPromoted(RegionID)
    case fenceBypassed(AgentID)
    case fenceStuck(AgentID)
    case serviceCrashed(RegionID)
    case slotDropped(RegionID)
    case nameServerDown(DNSGroupID)
    case backupsStale(RegionID)
    case secretMissing(ChannelID)

    /// The ways in which a node of a healthy cluster can fail.
    static func all(of node: SystemMap.Node, active: RegionID) -> [NodeFault] {
        let (agent, region): (AgentID, RegionID) = (AgentID(node.name), node.region ?? active)
        return switch node.kind {
        case .region: [.regionDown(region), .regionCutOff(region)]
        case .networkPath: node.from.map { [.pathCut(from: $0, to: region)] } ?? []
        case .host: [.diskFull(agent)] + (PostgresServers.hosts[region] == agent ? [.hostDown(agent)] : [])
        case .etcdMember: [.memberStopped(ControllerID(node.name))]
        case .controller: [.controllerStopped(ControllerID(node.name))]
        case .store: [.storeFull, .peerPortClosed]
        // A certificate is on the map only while it is faulty.
        case .agent: [.agentStopped(agent), .certificateRevoked(agent)]
        case .database: [.databaseStopped(region)] + (region == active ? [] : [.standbyPromoted(region)])
        case .fence: [.fenceBypassed(agent)] + (region == active ? [.fenceStuck(agent)] : [])
        case .service: [.serviceCrashed(region)]
        case .replication: [.slotDropped(region)]
        case .dns: [.nameServerDown(DNSGroupID(node.name))]
        case .backup: [.backupsStale(region)]
        case .channel: [.secretMissing(ChannelID(node.name))]
        case .certificate, .other: []
        }
    }

    var node: SystemMap.NodeID { SystemMap.NodeID(parts.kind, named: parts.names) }

    /// Such as `agent/a1:stopped`.
    var name: String { "\(node):\(parts.mode)" }

    private var parts: (kind: SystemMap.Kind, names: [any CustomStringConvertible], mode: String) {
        switch self {
        case .regionDown(let region): (.region, [region], "down")
        case .regionCutOff(let region): (.region, [region], "cut-off")
        case .pathCut(let from, let to): (.networkPath, [from, to], "cut")
        case .certificateRevoked(let agent): (.certificate, [agent], "revoked")
        case .diskFull(let agent): (.host, [agent], "full")
        case .hostDown(let agent): (.host, [agent], "down")
        case .memberStopped(let name): (.etcdMember, [name], "stopped")
        case .controllerStopped(let id): (.controller, [id], "stopped")
        case .storeFull: (.store, [], "full")
        case .peerPortClosed: (.store, [], "peer-port")
        case .agentStopped(let agent): (.agent, [agent], "stopped")
        case .databaseStopped(let region): (.database, [region, PostgresServers.name], "stopped")
        case .standbyPromoted(let region): (.database, [region, PostgresServers.name], "promoted")
        case .fenceBypassed(let agent): (.fence, [agent], "bypassed")
        case .fenceStuck(let agent): (.fence, [agent], "stuck")
        case .serviceCrashed(let region): (.service, [region], "crashed")
        case .slotDropped(let region): (.replication, [region], "no-slot")
        case .nameServerDown(let group): (.dns, [group], "down")
        case .backupsStale(let region): (.backup, [region, Setting.backup], "stale")
        case .secretMissing(let channel): (.channel, [channel], "no-secret")
        }
    }

    /// Whether one known command repairs it, so that general advice is not accepted as its remedy.
    var needsCommand: Bool {
        switch self {
        case .certificateRevoked, .hostDown, .memberStopped, .controllerStopped, .agentStopped, .databaseStopped,
            .standbyPromoted:
            true
        case .regionDown, .regionCutOff, .pathCut, .diskFull, .storeFull, .peerPortClosed, .fenceBypassed, .fenceStuck,
            .serviceCrashed, .slotDropped, .nameServerDown, .backupsStale, .secretMissing:
            false
        }
    }

    /// Whether naming the node is a correct diagnosis: it is the fault's own, or one whose failure gives the same evidence.
    func isNamed(by named: SystemMap.Node, on map: SystemMap, among faults: [NodeFault]) -> Bool {
        if named.id == node { return true }
        // A host is known only through its agent.
        if case .hostDown(let agent) = self { return named.kind == .agent && named.name == agent.rawValue }
        // etcd reports the quota as an alarm of one member.
        if self == .storeFull { return named.kind == .etcdMember && named.evidence.contains(EtcdMembers.alarm) }
        guard case .pathCut(let from, let to) = self else { return false }
        // A connection needs both directions.
        if named.kind == .networkPath { return named.from == to && named.region == from }
        guard named.kind == .region, let region = named.region, [from, to].contains(region) else { return false }
        // Without the store a controller has only its own view, in which the far end is lost unless a third region sees it up.
        let isSeenUp: Bool = map.nodes.contains {
            $0.kind == .networkPath && $0.region == region && $0.state == .healthy
        }
        if map["store"]?.state == .failed, !isSeenUp { return true }
        // A region that has lost its links to both others is cut off.
        return faults.contains { other in
            guard case .pathCut(let start, let end) = other else { return false }
            return Set([start, end]).intersection([from, to]) == [region]
        }
    }
}
