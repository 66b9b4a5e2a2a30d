import Decision
import Domain

/// 3.2: a leader starts no automatic move away from a region that it judges healthy itself.
struct HealthierTarget: Checker {
    let rule = "3.2"
    /// Since when each controller has judged a region healthy, as far as the snapshot shows.
    private var healthySince: [ControllerID: [Place: Instant]] = [:]
    /// Proposals of leaders that judge the source healthy, as far as the snapshot shows.
    private var doubtful: [Doubt] = []

    fileprivate struct Doubt {
        var leader: ControllerID
        var proposal: Proposal
        var since: Instant
    }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if case .published(let opinions, let controller) = event {
            note(opinions, by: controller, at: world.scheduler.now)
        }
        if case .journalled(let record) = event, case .failover(.proposalOpened(let proposal)) = record.event,
            proposal.cause.operatorRequest == nil, hadDecided(record.controller, proposal, by: world.scheduler.now)
        {
            doubtful.append(Doubt(leader: record.controller, proposal: proposal, since: world.scheduler.now))
        }
        guard !doubtful.isEmpty else { return nil }
        doubtful.removeAll { !$0.holdsSourceForHealthy(in: world) }
        // A leader's publication may come later than its proposal.
        guard let doubt = doubtful.first(where: { world.scheduler.now - $0.since > Self.latestPublication }) else {
            return nil
        }
        let proposal = doubt.proposal
        return "\(doubt.leader) gave up \(proposal.source) for \(proposal.application), but judged it healthy"
    }

    private mutating func note(_ opinions: [VerdictOpinion], by controller: ControllerID, at now: Instant) {
        let before = healthySince[controller] ?? [:]
        var since: [Place: Instant] = [:]
        for opinion in opinions where opinion.verdict == .healthy {
            let place = Place(application: opinion.application, region: opinion.region)
            since[place] = before[place] ?? now
        }
        healthySince[controller] = since
    }

    /// Whether it already judged the source healthy when it decided: its write may have been in flight for seconds.
    private func hadDecided(_ leader: ControllerID, _ proposal: Proposal, by now: Instant) -> Bool {
        let place = Place(application: proposal.application, region: proposal.source)
        return healthySince[leader]?[place].map { now - $0 > Self.latestWrite } ?? false
    }

    private static var latestPublication: Duration { .seconds(12) }
    private static var latestWrite: Duration { .seconds(8) }
}

extension HealthierTarget.Doubt {
    func holdsSourceForHealthy(in world: World) -> Bool {
        (world.store.state.snapshot.opinions(of: leader) ?? []).contains {
            $0.application == proposal.application && $0.region == proposal.source && $0.verdict == .healthy
        }
    }
}

/// 3.2: no more applications are moved at once than the cap allows, and of those that one failure hits, the ones with the highest
/// priority go first.
struct InTurn: Checker {
    let rule = "3.2"
    private let cap = ControllerSettings(id: "", region: "").mostSimultaneousFailovers
    private var priorities: [ApplicationID: Int] = [:]
    /// Those whose last move is part of a drill, which does not count towards the cap.
    private var drilled: Set<ApplicationID> = []
    private var active: [ApplicationID: RegionID] = [:]
    private var proposals: Set<ApplicationID> = []
    private var executions: [ExecutionID: ApplicationID] = [:]
    /// The applications with an automatic attempt: a cool-down may hold them.
    private var attempted: Set<ApplicationID> = []
    /// A region without power, and since when; nothing else has gone wrong.
    private var outage: (region: RegionID, since: Instant)?
    private var hasOtherFault = false

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .faultBegan(.powerLoss(let region)): outage = outage ?? (region, world.scheduler.now)
        case .faultBegan: hasOtherFault = true
        case .journalled(let record): return judge(record.event, world)
        default: break
        }
        return nil
    }

    private mutating func judge(_ event: JournalEvent, _ world: World) -> String? {
        switch event {
        // Everything that was open has ended.
        case .controllers(.restored): (proposals, executions) = ([], [:])
        case .plan(.applied(_, let plan, _, _, _)): priorities[plan.application] = plan.priority
        case .failover(.epochCreated(let application, _, let region)): active[application] = region
        case .failover(.proposalOpened(let proposal)): return open(proposal, world)
        case .failover(.proposalClosed(let application, _, _)): proposals.remove(application)
        case .failover(.epochCommitted(let proposal, _, _)):
            proposals.remove(proposal.application)
            active[proposal.application] = proposal.target
        case .execution(.started(let header)):
            if header.isMove { executions[header.id] = header.application }
        case .execution(.ended(let id, _, _, _)): executions[id] = nil
        default: break
        }
        return nil
    }

    private mutating func open(_ proposal: Proposal, _ world: World) -> String? {
        let application = proposal.application
        defer { proposals.insert(application) }
        if proposal.cause.drill == nil { drilled.remove(application) } else { drilled.insert(application) }
        guard proposal.cause.operatorRequest == nil else { return nil }
        attempted.insert(application)
        let moving = proposals.union(executions.values).subtracting([application])
        let places = moving.subtracting(drilled).count
        if places >= cap { return "\(application) is moved while \(places + 1) moves run at once" }
        let before = goBefore(application, world).subtracting(moving)
        guard places + before.count >= cap else { return nil }
        return "\(application) takes the place of \(before.sorted().map(\.rawValue).joined(separator: ", "))"
    }

    /// Applications with a higher priority and the same failure, while it is so recent that slots are reserved.
    private func goBefore(_ application: ApplicationID, _ world: World) -> Set<ApplicationID> {
        let detection = world.setting.detection
        guard let outage, !hasOtherFault, active[application] == outage.region, world.setting.network.loss == 0,
            world.setting.network.longDelays == 0,
            world.scheduler.now - outage.since < detection.silenceAfter + detection.confirm + .seconds(1)
        else { return [] }
        func place(_ name: ApplicationID) -> (Int, ApplicationID) { (priorities[name] ?? 0, name) }
        return Set(
            priorities.keys.filter {
                place($0) < place(application) && active[$0] == outage.region && !attempted.contains($0)
            }
        )
    }
}

/// 3.2: a region that is lost for many applications is one incident: its page does not come once for each of them.
struct OnePage: Checker {
    let rule = "3.2"
    private var titles: [RegionID: [String: Instant]] = [:]

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard case .notified(let notification, _, _) = event, notification.severity == .page else { return nil }
        let now = world.scheduler.now
        for region in world.setting.regions.map(\.id)
        where notification.title.hasSuffix("active region \(region) has failed") {
            var recent = titles[region, default: [:]].filter { now - $0.value < Self.span }
            recent[notification.title] = recent[notification.title] ?? now
            titles[region] = recent
            if recent.count > Self.maxCount {
                return "people are paged \(recent.count) times that \(region) has failed"
            }
        }
        return nil
    }

    private static var span: Duration { .seconds(5) }
    /// Late applications may get pages of their own.
    private static var maxCount: Int { 5 }
}

/// Safety contract, 3.2, and failure F14: no drill continues during a fault or a move, and no drill delays the move of
/// an application.
struct DrillsGiveWay: Checker {
    let rule = "3.2"
    private var open: [ApplicationID: ExecutionID] = [:]
    private var active: [ApplicationID: RegionID] = [:]
    private var verdicts: [ApplicationID: [RegionID: Verdict]] = [:]
    private var moving: Set<ApplicationID> = []

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard case .journalled(let record) = event else { return nil }
        if case .controllers(.restored) = record.event { goBack(to: record.position, world) }
        if let message = note(record.event) { return message }
        // A decision is one transaction: when its first record is reported, the store has all of it.
        guard record.position == world.store.journal.last?.position else { return nil }
        return open.sorted { $0.key < $1.key }.compactMap { judge($0.value, of: $0.key) }.first
    }

    /// Verdicts and moves after the backup are lost; the next leader ends the executions that were open in it.
    private mutating func goBack(to position: JournalPosition, _ world: World) {
        self = DrillsGiveWay()
        for record in world.store.journal where record.position < position { _ = note(record.event) }
        (open, moving) = ([:], [])
    }

    private func judge(_ drill: ExecutionID, of application: ApplicationID) -> String? {
        if moving.contains(application) { return "\(drill) goes on while \(application) is being moved" }
        guard let region = active[application], let verdict = verdicts[application]?[region], verdict != .healthy else {
            return nil
        }
        return "\(drill) goes on though \(region) \(verdict.predicate)"
    }

    private mutating func note(_ event: JournalEvent) -> String? {
        switch event {
        case .controllers(.restored): (open, moving) = ([:], [])
        case .execution(.started(let header)):
            if header.kind == .drill { open[header.application] = header.id }
        case .execution(.ended(let id, _, _, _)): open = open.filter { $0.value != id }
        case .failover(let event): return note(event)
        default: break
        }
        return nil
    }

    private mutating func note(_ event: FailoverEvent) -> String? {
        switch event {
        case .epochCreated(let application, _, let region): active[application] = region
        case .verdictTaken(let application, let region, let verdict, _, _, _):
            verdicts[application, default: [:]][region] = verdict
        case .proposalOpened(let proposal): moving.insert(proposal.application)
        case .proposalClosed(let application, _, _): moving.remove(application)
        case .epochCommitted(let proposal, _, _):
            moving.remove(proposal.application)
            active[proposal.application] = proposal.target
        case .held(let application, _, let denials):
            guard let drill = open[application], denials.contains(where: { $0.gate == .otherExecution }) else {
                return nil
            }
            return "a failover of \(application) waits for the drill \(drill)"
        case .epochActivated: break
        }
        return nil
    }
}
