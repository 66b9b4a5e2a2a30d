import Domain

/// 3.9: a fail-open fence closes only for a move, a change of mode, or with its host. A fencing hook is journalled first, and runs outside the source.
struct FailOpenRules: Checker {
    let rule: String = "3.9"
    /// The agents whose permits nothing has withdrawn since the release of the one before.
    private var permitted: [ApplicationID: Set<AgentID>] = [:]
    private var unreleased: [ApplicationID: Set<AgentID>] = [:]
    private var announcedHooks: [ApplicationID: Int] = [:]
    private var startedHooks: [HookKey: AgentID] = [:]
    /// Those whose agent has ended since. If it has lost its disk, it runs the same request again.
    private var repeatableHooks: Set<HookKey> = []

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .journalled(let record): note(record.event)
        case .fenceClosed(let application, _, let agent):
            guard permitted[application]?.contains(agent) == true, let host = world.agent(agent), host.isPowered,
                host.devices.contains(where: { $0.application == application && $0.deadline == .never })
            else { return nil }
            return "the fail-open fence of \(agent) for \(application) has closed without a move"
        case .agentEnded(let agent): repeatableHooks.formUnion(startedHooks.filter { $0.value == agent }.keys)
        case .hookStarted(let request, let agent) where request.hook == SimulatedHooks.powerOff:
            startedHooks[request.key] = agent
            if repeatableHooks.remove(request.key) == nil { announcedHooks[request.application, default: 0] -= 1 }
            guard announcedHooks[request.application, default: 0] >= 0 else {
                return "\(agent) runs a fencing hook that no record announced"
            }
            if world.agent(agent)?.region.rawValue == request.parameters["source"] {
                return "\(agent) fences its own region"
            }
        default: break
        }
        return nil
    }

    private mutating func note(_ event: JournalEvent) {
        switch event {
        case .agent(.failOpen(let application, .issued(let agent, _))):
            if unreleased[application, default: []].insert(agent).inserted {
                permitted[application, default: []].insert(agent)
            }
        case .agent(.failOpen(let application, .released(let agent))): unreleased[application]?.remove(agent)
        case .agent(.failOpen(let application, .hookStarted)): announcedHooks[application, default: 0] += 1
        case .agent(.failOpen(let application, .resumed)): permitted[application] = nil
        case .failover(.proposalOpened(let proposal)) where !proposal.isDeclaration:
            permitted[proposal.application] = nil
        case .plan(.applied(_, let plan, _, _, _)) where plan.fencing != .confirmed: permitted[plan.application] = nil
        default: break
        }
    }
}

/// 3.9: the loss of a paused application's region pages, unless another fault may have kept the page from being sent.
struct PausedOutagePages: Checker {
    let rule: String = "3.9"
    private var isPaused: Bool = false
    private var hasHadFault: Bool = false
    private var downSince: Instant?

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if let downSince, world.scheduler.now - downSince > .seconds(45) {
            return "an outage during a pause has paged no one"
        }
        switch event {
        case .faultBegan(.ordered(.pause, _)): isPaused = true
        case .faultBegan(let fault):
            let active: RegionID? = world.setting.applications.first.flatMap(world.activeRegion)
            let isOnlyFault: Bool = !exchange(&hasHadFault, with: true) && world.setting.mode == .automatic
            downSince = isPaused && isOnlyFault && fault == active.map(Fault.powerLoss) ? world.scheduler.now : nil
        case .faultEnded(.powerLoss), .stormEnded: downSince = nil
        case .notified(let notification, _, _) where notification.severity == .page: downSince = nil
        default: break
        }
        return nil
    }
}
