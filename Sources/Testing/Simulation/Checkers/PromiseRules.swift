import Domain

/// 3.18: once an application has guarantors, the loss of controllers or of the store alone closes no fence.
struct LeasesOutliveControllers: Checker {
    let rule: String = "3.18"
    private var hasOtherCause: Bool
    private var namedAt: Instant?

    init(_ setting: Setting) {
        hasOtherCause = !setting.hasGuarantors || setting.network.loss > 0 || setting.network.longDelays > 0
    }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .faultBegan(.controllerKilled), .faultBegan(.controllerStopped), .faultBegan(.controllerFrozen),
            .faultBegan(.storeDown), .faultBegan(.storeDiskFull):
            // The agents must have had the time to learn of the set.
            if namedAt.map({ world.scheduler.now - $0 < .seconds(3) }) ?? true { hasOtherCause = true }
        case .faultBegan, .stormEnded: hasOtherCause = true
        case .journalled(let record):
            if case .agent(.guarantors(_, .named)) = record.event { namedAt = world.scheduler.now }
            if case .failover(.proposalOpened) = record.event { hasOtherCause = true }
        case .fenceClosed(let application, _, let agent) where !hasOtherCause && !world.setting.hasInfrastructure:
            return "the fence of \(agent) for \(application) has closed, although only controllers had failed"
        default: break
        }
        return nil
    }
}

/// 3.3: an active region that stays fenced while its agents alone have failed is failed over.
struct FencedRegionsFail: Checker {
    let rule: String = "L1"
    private var hasOtherCause: Bool

    init(_ setting: Setting) {
        hasOtherCause =
            setting.network.loss > 0 || setting.network.longDelays > 0 || setting.fencing != .lease
            || setting.mode != .automatic || setting.hasInfrastructure
    }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard !hasOtherCause, let application = world.setting.applications.first,
            let active = world.activeRegion(of: application)
        else { return nil }
        switch event {
        case .faultBegan(.agentFenceUnsound(let agent)) where world.agent(agent)?.region == active: break
        case .faultBegan, .stormEnded: hasOtherCause = true
        case .journalled(let record):
            if case .failover(.proposalOpened) = record.event { hasOtherCause = true }
            if case .failover(.held) = record.event { hasOtherCause = true }
        default: break
        }
        let limit: Duration = world.setting.detection.lease.maxHold + world.setting.detection.confirm + .seconds(15)
        guard !hasOtherCause, world.fenceLog.closed(application, in: active, at: world.scheduler.now) > limit else {
            return nil
        }
        return "\(active) has been fenced for \(limit.text), and \(application) is not failed over"
    }
}

/// S6: no move states a loss for a standby that follows another primary.
struct ProvenLineage: Checker {
    let rule: String = "S6"

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard case .journalled(let record) = event, case .execution(.started(let header)) = record.event,
            header.isMove, header.lossBound != nil,
            world.infrastructure?.servers.diverged.contains(header.target) == true
        else { return nil }
        return "\(header.id) states its loss, but \(header.target) follows another primary"
    }
}
