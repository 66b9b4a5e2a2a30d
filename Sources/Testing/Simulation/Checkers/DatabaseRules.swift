import Domain

/// 3.11: a lost primary is failed over, no server is restarted during a freeze, and a move that announces no loss has none.
struct SupervisionRules: Checker {
    let rule: String = "3.11"
    private var lostSince: Instant?
    private var frozenSince: Instant?

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard world.setting.supervisesDatabase, let infrastructure = world.infrastructure,
            let active = world.setting.applications.first.flatMap(world.activeRegion)
        else { return nil }
        let now: Instant = world.scheduler.now
        if case .journalled(let record) = event {
            switch record.event {
            case .freeze(.frozen): frozenSince = now
            case .freeze(.unfrozen): frozenSince = nil
            case .execution(.started(let header))
            where header.lossBound == .zero && infrastructure.servers.isAhead(header.source, of: header.target):
                return "\(header.id) announces no loss, but \(header.target) lacks WAL of \(header.source)"
            default: break
            }
        }
        if let frozenSince, infrastructure.supervisedAt > frozenSince + .seconds(10) {
            return "an agent may restart its server during a freeze"
        }
        lostSince = world.hasLostServer(in: active) ? lostSince ?? now : nil
        return lostSince.flatMap { now - $0 > .seconds(40) ? "the lost primary in \(active) is not failed over" : nil }
    }
}

/// 3.12: a planned move fences nothing unless its target replicates, and is rolled back if, and only if, its target is not promoted.
struct PlannedMoveRules: Checker {
    let rule: String = "3.12"
    private var unfinished: (target: RegionID, since: Instant)?

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard world.setting.supervisesDatabase, let servers = world.infrastructure?.servers else { return nil }
        if case .journalled(let record) = event, case .failover(let event) = record.event {
            switch event {
            case .proposalOpened(let proposal):
                guard case .switchover = proposal.cause else { break }
                unfinished = (proposal.target, world.scheduler.now)
                if servers.withoutSlot.contains(proposal.target) {
                    return "\(proposal.source) is fenced, although \(proposal.target) receives no WAL"
                }
            case .epochCommitted(let proposal, _, _)
            where proposal.cause.operatorRequest?.undoes != nil && servers.isPrimary(proposal.source):
                return "the move to \(proposal.source) is rolled back after its promotion"
            case .epochActivated: unfinished = nil
            default: break
            }
        }
        guard let unfinished, !servers.isPrimary(unfinished.target),
            world.scheduler.now - unfinished.since > Setting.maxDowntime + .seconds(20)
        else { return nil }
        return "\(unfinished.target) is not promoted, and the move is not rolled back"
    }
}

/// 3.21: a region is not given up for a lost leader that is replaced in time, and otherwise it is, whatever has happened to
/// a replica of the target.
struct MemberRules: Checker {
    let rule: String = "3.21"

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard let members = world.infrastructure?.members,
            let active = world.setting.applications.first.flatMap(world.activeRegion),
            let since = members.leaderlessSince[active]
        else { return nil }
        let hasPower: Bool = world.services.hasPower(active)
        if case .journalled(let record) = event, case .failover(.proposalOpened) = record.event, hasPower,
            !members.isStuck
        {
            return "\(active) is given up while it elects another member"
        }
        let limit: Duration = .seconds(45) + (hasPower ? ManagedMembers.repairTime : .zero)
        return world.scheduler.now - since > limit ? "\(active) has no leader, and is not failed over" : nil
    }
}

extension World {
    /// Its failover needs no evidence from other regions (rule S2).
    func hasLostServer(in region: RegionID) -> Bool { infrastructure?.servers.outages[region] == .lost }
}
