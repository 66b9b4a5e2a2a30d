import Domain

/// S2, first half: an epoch moves only on the valid votes of a majority of the controllers.
struct EnoughVotes: Checker {
    let rule = "S2"
    private var validVotes: [ApplicationID: [ControllerID: Vote]] = [:]

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .voted(let vote): validVotes[vote.application, default: [:]][vote.controller] = vote
        case .votesVoid(let application, let controller): validVotes[application]?[controller] = nil
        case .journalled(let record):
            if case .failover(.epochCommitted(let proposal, _, _)) = record.event { return judge(proposal, world) }
        default: break
        }
        return nil
    }

    private func judge(_ proposal: Proposal, _ world: World) -> String? {
        let votes = (validVotes[proposal.application] ?? [:]).values.filter {
            $0.proposal == proposal.number && $0.epoch == proposal.epoch
        }
        let set = world.store.state.snapshot.controllerSet
        let voters = Set(votes.map(\.controller))
        guard !set.isMajority(where: voters.contains) else { return nil }
        return "epoch \(proposal.epoch.next) of \(proposal.application) has \(votes.count) votes of \(set.majority)"
    }
}

/// S2: a proposal is based on the verdicts that a majority of the configured controllers has published under the
/// current plan.
struct AgreedByMajority: Checker {
    let rule = "S2"
    private var published: [ControllerID: [Shown]] = [:]

    private struct Shown {
        var opinions: [VerdictOpinion]
        /// `nil` while it is published.
        var until: Instant?
    }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if case .published(let opinions, let controller) = event {
            note(opinions, by: controller, at: world.scheduler.now)
        }
        guard case .journalled(let record) = event,
            case .failover(.proposalOpened(let proposal)) = record.event,
            case .scenario(let id, _) = proposal.cause,
            let verdicts = world.setting.plan(of: proposal.application).scenario(id)?.when.verdicts
        else { return nil }
        let set = world.store.state.snapshot.controllerSet
        let agreeing = set.members.count { holds($0, verdicts, on: proposal, world) }
        guard agreeing < set.majority else { return nil }
        return "\(proposal.source) is given up, but only \(agreeing) of \(set.members.count) controllers agree"
    }

    private mutating func note(_ opinions: [VerdictOpinion], by controller: ControllerID, at now: Instant) {
        var shown = published[controller, default: []]
        if let last = shown.indices.last { shown[last].until = now }
        shown.removeAll { $0.until.map { now - $0 >= Self.memory } ?? false }
        published[controller] = shown + [Shown(opinions: opinions)]
    }

    /// Whether the controller publishes such a verdict now, or did so recently enough that the leader may not have seen
    /// it change.
    private func holds(_ controller: ControllerID, _ verdicts: [Verdict], on proposal: Proposal, _ world: World) -> Bool
    {
        let plan = world.store.state.planVersions[proposal.application]
        let shown = published[controller, default: []].filter { shown in
            shown.until.map { world.scheduler.now - $0 < Self.memory } ?? true
        }
        return shown.flatMap(\.opinions).contains {
            $0.application == proposal.application && $0.region == proposal.source && verdicts.contains($0.verdict)
                && $0.planVersion == plan
        }
    }

    private static var memory: Duration { .seconds(10) }
}

/// S2, second half: no region is failed over automatically unless a majority of the vantage regions really had problems
/// reaching it.
struct SeenFromOutside: Checker {
    let rule = "S2"
    private let regions: [RegionID]
    /// When a vantage region was last really unable to reach the application.
    private var lastFault: [Viewpoint: Instant] = [:]

    private var edges = FaultEdges()

    init(_ setting: Setting) { regions = setting.regions.map(\.id) }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if edges.isNews(event) { sample(world) }
        guard case .journalled(let record) = event,
            case .failover(.epochCommitted(let proposal, _, _)) = record.event
        else { return nil }
        sample(world)
        return judge(proposal, world)
    }

    private mutating func sample(_ world: World) {
        for application in world.setting.applications {
            for to in regions {
                let serves = world.services.serves(application, in: to)
                for from in regions where from != to {
                    guard !serves || !world.network.isGood(.region(from), .region(to)) else { continue }
                    lastFault[Viewpoint(from: from, to: to, application: application)] = world.scheduler.now
                }
            }
        }
    }

    private func judge(_ proposal: Proposal, _ world: World) -> String? {
        guard proposal.cause.operatorRequest == nil, !world.needsNoVantage(proposal) else { return nil }
        let vantage = regions.filter { $0 != proposal.source }
        let blind = vantage.filter { from in
            let viewpoint = Viewpoint(from: from, to: proposal.source, application: proposal.application)
            return lastFault[viewpoint].map { world.scheduler.now - $0 < Self.memory } ?? false
        }
        guard blind.count < vantage.count / 2 + 1 else { return nil }
        return "\(proposal.source) was failed over, but of \(vantage) only \(blind) had trouble to reach it"
    }

    /// Older observations may still be the evidence: reports are late, and proposals wait for votes.
    private static var memory: Duration { .seconds(45) }
}

/// S2: no region is failed over automatically while a vantage region without any fault sees it up.
struct NobodyElseSeesItUp: Checker {
    let rule = "S2"
    private let setting: Setting
    /// The last fault that affected a region's probes or reports.
    private var lastFault: [RegionID: Instant] = [:]
    private var edges = FaultEdges()

    init(_ setting: Setting) { self.setting = setting }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if edges.isNews(event) { sample(world) }
        switch event {
        case .agentEnded(let agent), .agentStarted(let agent):
            world.agent(agent).map { lastFault[$0.region] = world.scheduler.now }
        case .journalled(let record):
            guard case .failover(.epochCommitted(let proposal, _, _)) = record.event,
                proposal.cause.operatorRequest == nil, !world.needsNoVantage(proposal)
            else { return nil }
            sample(world)
            return judge(proposal, at: world.scheduler.now)
        default: break
        }
        return nil
    }

    /// A region is impaired when it cannot reach some other relevant site, or another region does not serve.
    private mutating func sample(_ world: World) {
        let others = setting.databaseRegions.map(Site.region) + world.controllers.map(\.site)
        for region in setting.regions.map(\.id) {
            let reachesAll = others.allSatisfy { $0 == .region(region) || world.network.isGood(.region(region), $0) }
            let serve = setting.databaseRegions.allSatisfy { place in
                setting.applications.allSatisfy { world.services.serves($0, in: place) }
            }
            if !reachesAll || !serve { lastFault[region] = world.scheduler.now }
        }
    }

    private func judge(_ proposal: Proposal, at now: Instant) -> String? {
        // On a lossy or slow network a region may be silent, or its checks fail, without a fault.
        guard setting.network.loss == 0, setting.network.longDelays == 0 else { return nil }
        let clear = setting.regions.map(\.id).filter { region in
            region != proposal.source && lastFault[region].map { now - $0 > Self.memory } ?? true
        }
        guard let witness = clear.first else { return nil }
        return "\(proposal.source) was failed over while \(witness) saw it up all the time"
    }

    /// A verdict that was right is replaced, and its proposal closed, within this time.
    private static var memory: Duration { .seconds(20) }
}

/// 3.3: a region whose view of another has never been good since the plan was applied has no vote on it.
struct SeenUpBefore: Checker {
    let rule = "S2"
    private let regions: [RegionID]
    private var applied: [ApplicationID: Instant] = [:]
    /// When one region was last really able to reach the application in the other.
    private var lastGood: [Viewpoint: Instant] = [:]
    private var edges = FaultEdges()

    init(_ setting: Setting) { regions = setting.regions.map(\.id) }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if edges.isNews(event) { sample(world) }
        guard case .journalled(let record) = event else { return nil }
        switch record.event {
        case .plan(.applied(_, let plan, _, _, _)):
            sample(world)
            applied[plan.application] = world.scheduler.now
        case .failover(.proposalOpened(let proposal)):
            sample(world)
            return world.fenceLog.justifies(proposal) ? nil : judge(proposal)
        default: break
        }
        return nil
    }

    private mutating func sample(_ world: World) {
        for application in world.setting.applications {
            for to in regions where world.services.serves(application, in: to) {
                for from in regions where from != to && world.network.canTalk(.region(from), .region(to)) {
                    lastGood[Viewpoint(from: from, to: to, application: application)] = world.scheduler.now
                }
            }
        }
    }

    private func judge(_ proposal: Proposal) -> String? {
        guard proposal.cause.operatorRequest == nil, let since = applied[proposal.application] else { return nil }
        let vantage = regions.filter { $0 != proposal.source }
        let eligible = vantage.filter { from in
            let viewpoint = Viewpoint(from: from, to: proposal.source, application: proposal.application)
            return lastGood[viewpoint].map { $0 > since } ?? false
        }
        guard eligible.count < vantage.count / 2 + 1 else { return nil }
        return "\(proposal.source) is given up, but of \(vantage) only \(eligible) had reached it under this plan"
    }
}

/// 3.3: if the controllers receive no reports from any agent, that is no evidence against a region.
struct OwnSilence: Checker {
    let rule = "S2"
    private let setting: Setting
    private var lastFault: [RegionID: Instant] = [:]
    /// Several faults may begin in one instant: the intermediate states do not count.
    private var changedAt: Instant?

    init(_ setting: Setting) { self.setting = setting }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if let at = changedAt, at < world.scheduler.now {
            changedAt = nil
            sample(world)
        }
        switch event {
        case .faultBegan(let fault), .faultEnded(let fault):
            // The fault is reported before it takes effect: this is the last sample of the old state.
            if changedAt == nil { sample(world) }
            note(fault, at: world.scheduler.now)
            changedAt = world.scheduler.now
        case .agentEnded(let agent), .agentStarted(let agent):
            world.agent(agent).map { lastFault[$0.region] = world.scheduler.now }
        // Not every node failure is reported as a fault, and a region whose fences were closed has really failed.
        case .fenceOpened(_, let region, _), .fenceClosed(_, let region, _):
            if setting.hasInfrastructure { lastFault[region] = world.scheduler.now }
        case .journalled(let record):
            guard case .failover(.verdictTaken(_, let region, .unknown, _, _, _)) = record.event else { return nil }
            sample(world)
            return judge(region, at: world.scheduler.now)
        default: break
        }
        return nil
    }

    /// A fault other than on a controller's own links may affect any region.
    private mutating func note(_ fault: Fault, at now: Instant) {
        switch fault {
        case .cut, .controllerKilled, .controllerStopped, .ordered, .controllersOrdered, .nameServerDown,
            .nameServerThrottles,
            .recordChanged, .tokenReplaced,
            .gaugeStopped:
            break
        case .powerLoss, .slowPath, .serviceDown, .notReady, .replicationStalled, .agentKilled, .agentFrozen,
            .agentDiskFull, .agentTearsRecord, .agentRecordDamaged, .agentFenceUnsound, .agentDiskLost, .hostStopped,
            .hostClockStepped, .controllerFrozen, .controllerOverloaded, .controllerClockStepped, .storeDown,
            .storeSlow, .storeDiskFull, .leadershipTaken, .controlPlaneLost, .glassBroken:
            for region in setting.regions { lastFault[region.id] = now }
        }
    }

    /// A region has a fault of its own when it has no power, another region cannot reach it, or a controller can reach other regions but
    /// not this one.
    private mutating func sample(_ world: World) {
        let regions = setting.regions.map(\.id)
        for region in regions {
            let others = regions.filter { $0 != region }
            let isCutOff = others.contains { !world.network.isGood(.region(region), .region($0)) }
            let isSingledOut = world.controllers.map(\.site).contains { site in
                guard site != .region(region), !world.network.isGood(.region(region), site) else { return false }
                return others.contains { site != .region($0) && world.network.isGood(.region($0), site) }
            }
            if isCutOff || isSingledOut || !world.services.hasPower(region) { lastFault[region] = world.scheduler.now }
        }
    }

    private func judge(_ region: RegionID, at now: Instant) -> String? {
        guard setting.agents.contains(where: { $0.region == region }) else { return nil }
        guard setting.network.loss == 0, setting.network.longDelays == 0,
            lastFault[region].map({ now - $0 > Self.memory }) ?? true
        else { return nil }
        return "\(region) is called unknown, though nothing but the controllers' own links failed"
    }

    private static var memory: Duration { .seconds(30) }
}

/// S2: no region is failed over automatically on a fault that has only just begun.
struct StoodLongEnough: Checker {
    let rule = "S2"
    private let setting: Setting
    /// When a vantage region was really unable to reach a region.
    private var faultTimes: [Viewpoint: [Instant]] = [:]

    /// A fault has just begun.
    private var faultAt: Instant?

    private struct Viewpoint: Hashable {
        var from: RegionID
        var to: RegionID
    }

    init(_ setting: Setting) { self.setting = setting }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if let begin = faultAt {
            faultAt = nil
            sample(world, as: begin)
        }
        switch event {
        // It is reported before it takes effect.
        case .faultBegan: faultAt = world.scheduler.now
        case .faultEnded, .stormEnded: sample(world, as: world.scheduler.now)
        case .journalled(let record):
            guard case .failover(.proposalOpened(let proposal)) = record.event, proposal.cause.operatorRequest == nil,
                !world.needsNoVantage(proposal)
            else {
                return nil
            }
            sample(world, as: world.scheduler.now)
            return judge(proposal, at: world.scheduler.now)
        default: break
        }
        return nil
    }

    private mutating func sample(_ world: World, as now: Instant) {
        for to in setting.databaseRegions {
            let serves = setting.applications.allSatisfy { world.services.serves($0, in: to) }
            for from in setting.regions.map(\.id) where from != to {
                guard !serves || !world.network.isGood(.region(from), .region(to)) else { continue }
                faultTimes[Viewpoint(from: from, to: to), default: []].append(now)
            }
        }
    }

    private func judge(_ proposal: Proposal, at now: Instant) -> String? {
        let vantage = setting.regions.map(\.id).filter { $0 != proposal.source }
        let latest = now - setting.detection.confirm * 97 / 100
        let old = vantage.filter { from in
            let viewpoint = Viewpoint(from: from, to: proposal.source)
            return faultTimes[viewpoint]?.contains { $0 <= latest && $0 > now - Self.memory } ?? false
        }
        guard old.count < vantage.count / 2 + 1 else { return nil }
        return "\(proposal.source) is to be failed over after less than \(setting.detection.confirm.text) of trouble"
    }

    /// Observations of this age may still be the evidence.
    private static var memory: Duration { .seconds(120) }
}

/// 3.2: no region is failed over automatically that has served again for so long that every controller must know it.
struct NotHealed: Checker {
    let rule = "S2"
    private let setting: Setting
    /// Since when nothing has been wrong anywhere.
    private var healthySince: Instant?
    private var activeFaults = 0

    init(_ setting: Setting) { self.setting = setting }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .faultBegan(let fault):
            healthySince = world.scheduler.now
            if fault.lastsUntilItEnds { activeFaults += 1 }
        case .faultEnded(let fault):
            healthySince = world.scheduler.now
            if fault.lastsUntilItEnds { activeFaults -= 1 }
        case .agentStarted, .agentEnded, .controllerStarted, .controllerEnded: healthySince = world.scheduler.now
        case .journalled(let record):
            guard case .failover(.proposalOpened(let proposal)) = record.event, proposal.cause.operatorRequest == nil,
                !world.needsNoVantage(proposal)
            else {
                return nil
            }
            return judge(proposal, world)
        default: break
        }
        return nil
    }

    private func judge(_ proposal: Proposal, _ world: World) -> String? {
        guard activeFaults <= 0, let healthySince, setting.network.loss == 0, setting.network.longDelays == 0,
            world.services.serves(proposal.application, in: proposal.source)
        else { return nil }
        let well = world.scheduler.now - healthySince
        guard well > setting.detection.reportEvery * 3 + .seconds(3) else { return nil }
        return "\(proposal.application) is moved from \(proposal.source), which had been well for \(well.text)"
    }
}

extension Fault {
    /// An operator's command has no end, and is not a fault.
    fileprivate var lastsUntilItEnds: Bool {
        switch self {
        case .agentKilled, .glassBroken, .controllerKilled, .controllerStopped, .leadershipTaken, .ordered,
            .controllersOrdered,
            .recordChanged,
            .tokenReplaced, .gaugeStopped,
            .hostClockStepped,
            .controllerClockStepped:
            false
        case .powerLoss, .cut, .slowPath, .serviceDown, .notReady, .replicationStalled, .agentFrozen, .agentDiskFull,
            .agentTearsRecord, .agentRecordDamaged,
            .agentDiskLost, .agentFenceUnsound, .hostStopped, .controllerFrozen, .controllerOverloaded, .storeDown,
            .storeSlow, .storeDiskFull,
            .controlPlaneLost, .nameServerDown,
            .nameServerThrottles:
            true
        }
    }
}

/// 3.2: no epoch moves while the journal has a freeze.
struct NotFrozen: Checker {
    let rule = "S2"
    /// `nil` means every application, or an end that only an operator sets.
    private var freezes: [ApplicationID?: Timestamp?] = [:]

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard case .journalled(let record) = event else { return nil }
        if case .controllers(.restored) = record.event {
            freezes = [:]
            for earlier in world.store.journal { _ = note(earlier) }
        }
        return note(record)
    }

    private mutating func note(_ record: JournalRecord) -> String? {
        switch record.event {
        case .freeze(.frozen(let application, _, _, let until)): freezes[application] = .some(until)
        case .freeze(.unfrozen(let application, _, _)): freezes[application] = nil
        case .failover(.epochCommitted(let proposal, _, _)):
            let stands = [nil, proposal.application].contains { isInForce($0, at: record.at) }
            return stands ? "\(proposal.application) moved to \(proposal.target) while it was frozen" : nil
        default: break
        }
        return nil
    }

    private func isInForce(_ scope: ApplicationID?, at time: Timestamp) -> Bool {
        guard let until = freezes[scope] else { return false }
        return until.map { $0 > time } ?? true
    }
}

/// The path from a vantage region to an application in another region.
struct Viewpoint: Hashable {
    var from: RegionID
    var to: RegionID
    var application: ApplicationID
}
