import Domain
import OperatorAPI

/// The faults for a cluster with a planted bug: they repeatedly create the situation that the clause guards against,
/// with small variations. Random faults alone would need thousands of seeds, as they would have for the protocol's
/// model.
final class FaultSchedule {
    private let bug: PlantedBug
    let world: World
    var random: SeededRandom
    var application: ApplicationID { world.setting.applications.first ?? "" }
    private var pausedUntil = Instant.boot
    private var isOver = false

    init(_ bug: PlantedBug, in world: World) {
        self.bug = bug
        self.world = world
        random = SeededRandom(seed: world.setting.seed, stream: .faults)
    }

    func begin() {
        // Startup events must not count as the cause.
        after(bug.rest) { self.strike() }
    }

    func end() { isOver = true }

    private func strike() {
        guard !isOver else { return }
        after(strikeOnce()) { self.strike() }
    }

    func see(_ event: WorldEvent) {
        guard !isOver, world.scheduler.now >= pausedUntil else { return }
        react(to: event)
        disturbPromotion(for: bug, on: event)
    }

    /// Prevents a repetition of the last action for a while.
    private func rest(for duration: Duration) { pausedUntil = world.scheduler.now + duration }

    // MARK: Building blocks

    func after(_ delay: Duration, _ body: @escaping () -> Void) { world.scheduler.after(delay, body) }

    func some(_ range: ClosedRange<Int>) -> Duration { .milliseconds(random.number(in: range)) }

    /// Where the application is active now.
    var source: RegionID { world.store.state.snapshot.applications[application]?.assignment.region ?? "a" }
    var target: RegionID { world.setting.databaseRegions.first { $0 != source } ?? "b" }
    var leaseHolders: [AgentHost] { world.agents.filter { $0.region == source } }
    private var otherRegions: [RegionID] { world.setting.regions.map(\.id).filter { $0 != source } }
    var everywhere: [Site] {
        world.setting.regions.map { .region($0.id) } + controllerSites + [.store, .nameServer, .customers]
    }
    private var controllerSites: [Site] { world.controllers.map(\.site) }

    /// An operator requests a move, and retries while there is no leader.
    func move(in delay: Duration = .zero, tries: Int = 1) {
        after(delay) {
            guard self.world.store.state.snapshot.applications[self.application]?.openProposal == nil else { return }
            let request = MoveRequest(
                kind: .switchover,
                application: self.application,
                target: nil,
                reason: "an ordeal"
            )
            self.world.leader?.ask(.move(request), by: "ada")
            if tries > 1 { self.move(in: .seconds(1), tries: tries - 1) }
        }
    }

    /// Nothing gets from the sites to the region for a while.
    func cutInbound(_ region: RegionID, from sites: [Site], for duration: Duration) {
        for site in sites where site != .region(region) {
            strike(.cut(from: site, to: .region(region)), for: duration)
        }
    }

    /// Nothing gets from the region to the sites for a while.
    func cutOutbound(_ region: RegionID, to sites: [Site], for duration: Duration) {
        for site in sites where site != .region(region) {
            strike(.cut(from: .region(region), to: site), for: duration)
        }
    }

    func slow(_ from: Site, _ to: Site, by delay: Duration, for duration: Duration) {
        world.network.slow(from: from, to: to, by: delay)
        after(duration) { self.world.network.slow(from: from, to: to, by: nil) }
    }

    /// Messages of the controllers reach the region late.
    func slowDown(_ region: RegionID, by delay: Duration, for duration: Duration) {
        for site in controllerSites { slow(site, .region(region), by: delay, for: duration) }
    }

    /// Nothing gets between the two regions for a while.
    private func partition(_ region: RegionID, from other: RegionID) {
        cutOutbound(region, to: [.region(other)], for: .seconds(18))
        cutInbound(region, from: [.region(other)], for: .seconds(18))
    }

    func breakDown(_ region: RegionID, for duration: Duration) {
        strike(.serviceDown(application, region), for: duration)
    }

    func strike(_ fault: Fault, for duration: Duration? = nil) {
        world.strike(TimedFault(at: .zero, lasting: duration, fault))
    }

    /// A wall-clock jump makes the lease holder fence, and unfence on fresh grants.
    private func makeFence(_ agents: [AgentHost]) {
        for agent in agents { strike(.hostClockStepped(agent.id, by: .seconds(1))) }
    }

    private func killControllers() {
        for controller in world.controllers { strike(.controllerKilled(controller.id)) }
    }

    /// It continues with its last action long after another leader was elected.
    private func freezeLeader(for duration: Duration) {
        if let leader = world.leader { strike(.controllerFrozen(leader.id), for: duration) }
    }
}

// Faults at intervals.
extension FaultSchedule {
    /// - Returns: when to do it again.
    private func strikeOnce() -> Duration {
        let (region, other) = (source, target)
        switch bug {
        case .waitsWithoutDrift, .effectsBeforeRecords, .leaseFromReceipt:
            if bug == .leaseFromReceipt { slowDown(region, by: .milliseconds(2500), for: .seconds(14)) }
            let wait = world.setting.detection.lease.maxHold
            after(.seconds(4)) {
                self.cutOutbound(region, to: self.everywhere, for: wait + .seconds(6))
                self.move(in: self.some(0...300))
            }
            return wait + .seconds(18)
        case .grantsCountWhileClosing:
            makeFence(leaseHolders)
            after(some(300...2000)) {
                self.cutInbound(region, from: self.controllerSites, for: .seconds(6))
                self.move()
            }
            return .seconds(16)
        case .confirmsByTheLatestReport:
            slowDown(region, by: some(800...1800), for: .seconds(7))
            after(.seconds(2)) { self.makeFence(self.leaseHolders) }
            move(in: .seconds(2) + some(100...1600))
            return .seconds(14)
        case .commitsOnVotesItSaw, .grantsBeforeItIsWithdrawn, .lateVotesCount:
            move(tries: 3)
            return .seconds(9)
        case .strangersAreNotWaitedFor:
            cutOutbound(region, to: everywhere, for: .seconds(14))
            killControllers()
            move(in: .seconds(1), tries: 8)
            return .seconds(28)
        case .handsOverBeforeItIsStored: return stopWhileStoreIsUnreachable()
        case .lastGrantsAreForgottenEarly: return stopFollowers()
        case .oldGrantsEndAtOnce: return changeControllers()
        case .laterEpochsAreIgnored: return rollBackStore()
        case .restoreAsksNobody:
            move(tries: 3)
            after(.seconds(12) + some(0...3000)) {
                self.strike(.controlPlaneLost(backupAge: .seconds(20)), for: self.some(500...3000))
            }
            return .seconds(45)
        case .oneVerdictIsEnough:
            // All regions see the region down, and the followers receive reports from too few of them.
            for place in otherRegions { partition(region, from: place) }
            for site in controllerSites where site != world.leader?.site {
                cutOutbound("c", to: [site], for: .seconds(18))
            }
            return .seconds(45)
        case .isolatedIsFailed:
            // One region still sees it up.
            cutOutbound(region, to: controllerSites, for: .seconds(18))
            cutInbound(region, from: controllerSites, for: .seconds(18))
            for place in otherRegions.dropLast() { partition(region, from: place) }
            return .seconds(45)
        case .neverSeenUpCounts:
            for place in otherRegions { partition(region, from: place) }
            after(.milliseconds(200)) {
                self.world.leader?.ask(self.world.applyPlan(of: self.application, draft: 0), by: "ada")
            }
            return .seconds(45)
        case .verdictBeforeConfirm:
            breakDown(region, for: some(800...1800))
            return .seconds(30)
        case .recoversAtOnce:
            breakDown(region, for: .seconds(12))
            return .seconds(45)
        case .ownSilenceCounts:
            for site in controllerSites {
                for region in world.setting.regions.map(\.id) where site != .region(region) {
                    strike(.cut(from: site, to: .region(region)), for: .seconds(12))
                    strike(.cut(from: .region(region), to: site), for: .seconds(12))
                }
            }
            return .seconds(90)
        case .healedRegionsAreMoved:
            strike(.ordered(.freeze(.seconds(20)), application))
            after(.seconds(1)) { self.breakDown(region, for: .seconds(12)) }
            return .seconds(60)
        case .anybodyWritesTheJournal:
            guard let leader = world.leader else { return .seconds(1) }
            move()
            after(some(0...1000)) { self.strike(.controllerFrozen(leader.id), for: .seconds(8)) }
            return .seconds(12)
        case .effectWindowIsIgnored:
            breakDown(region, for: .seconds(14))
            return .seconds(60)
        case .coolDownIsIgnored:
            breakDown(region, for: .seconds(14))
            return .seconds(25)
        case .gatesAreNotSeenAgain:
            strike(.powerLoss(region), for: .seconds(55))
            return .seconds(60)
        case .coldHooksAreNotChecked, .failedRehearsalIsIgnored, .builtRegionIsNotChecked:
            let ofTarget: Fault =
                bug == .failedRehearsalIsIgnored ? .notReady(application, other) : .serviceDown(application, other)
            strike(bug == .coldHooksAreNotChecked ? .powerLoss("c") : ofTarget)
            after(.seconds(35)) { self.strike(.powerLoss(region)) }
            return .seconds(200)
        case .unfencedRegionIsLeft, .activeRegionIsRehearsed:
            move(in: .seconds(5))
            return .seconds(60)
        case .lossIsIgnored, .newestBackupCounts:
            strike(.replicationStalled(application, other), for: .seconds(55))
            after(.seconds(30)) { self.breakDown(region, for: .seconds(25)) }
            return .seconds(60)
        case .sourceHealthIsIgnored:
            // All regions see the region down, and the leader receives reports from too few of them.
            for place in otherRegions { partition(region, from: place) }
            let leader = world.leader.map { [$0.site] } ?? []
            for place in otherRegions.suffix(2) { cutOutbound(place, to: leader, for: .seconds(18)) }
            return .seconds(45)
        case .placesAreNotKept:
            strike(.powerLoss(region), for: .seconds(60))
            return .seconds(200)
        case .proposalsAreNeverClosed:
            cutOutbound(region, to: everywhere, for: .seconds(20))
            move(in: .milliseconds(200))
            after(.milliseconds(400)) { self.breakDown(other, for: .seconds(58)) }
            return .seconds(100)
        case .takeOverWaitsForNobody:
            move()
            after(.seconds(1)) { self.breakDown(other, for: .seconds(25)) }
            return .seconds(50)
        case .foreignTokensAreReplaced:
            move()
            let text = random.pick(["v=1;app=other;epoch=7;region=z", "v=spf1 -all"])
            strike(.tokenReplaced(application, by: text))
            return .seconds(20)
        case .staleTermsAreObeyed, .acknowledgedRecordsAreLost, .interruptedStepsAreNotInspected,
            .dnsChangesAreUnconditional, .dnsIsDoneUnasked, .dnsIsRepairedBeforeActivation:
            move()
            return .seconds(20)
        case .executionsAreNotResumed:
            move()
            return .seconds(200)
        case .permitsTimeOut, .failedFencingHookCounts, .resumeForgetsPermits, .permitsAreSentUnstored,
            .releasedPermitsAreTaken, .anyProcessTakesPermits, .pausesMuteOutages:
            return hidePermit(for: bug)
        case .everyServerFaultIsALoss, .lostServersAreIgnored, .freezesAllowRestarts, .haltsNeverEnd,
            .sampledLagIsProof, .downtimeIsUnlimited, .silentTargetsAreRolledBack, .anyLineageCounts,
            .worstMemberDecides, .localRepairIsNotAwaited, .localRepairNeverEnds:
            return disturbDatabase(for: bug)
        case .promisesAreNeverRequested, .onePromiseIsEnough, .promisesAreNotAwaited, .promisesOutlastAttestations,
            .newGuarantorsAttestAtOnce, .fencedPrimariesStay, .promisedLeasesAreFailed:
            return testPromises(for: bug)
        case .unobservedStartsCount:
            for host in world.controllers { strike(.controllerFrozen(host.id), for: .seconds(40)) }
            after(.seconds(37)) { self.strike(.powerLoss(region), for: .seconds(60)) }
            return .seconds(120)
        case .grantsWaitInLine:
            after(.seconds(3)) {
                for host in self.world.controllers { self.strike(.controllerOverloaded(host.id), for: .seconds(60)) }
            }
            return .seconds(200)
        case .renewalsAreNotRecorded:
            // The followers' renewals make a lease, and their votes a majority.
            for host in world.controllers where host.id != world.leader?.id {
                strike(.controllerOverloaded(host.id), for: .seconds(7))
            }
            move(in: .milliseconds(500))
            after(.milliseconds(6900)) { self.cutOutbound(region, to: self.everywhere, for: .seconds(8)) }
            return .seconds(35)
        case .nobodyIsToldWithoutQuorum:
            strike(.storeDown, for: .seconds(80))
            return .seconds(200)
        }
    }

    /// The controller issues handover grants and restarts, the store records none of them, and its lease holders go
    /// silent.
    private func stopWhileStoreIsUnreachable() -> Duration {
        let region = source
        for controller in world.controllers { strike(.controllerStopped(controller.id, away: .seconds(1))) }
        for site in controllerSites {
            strike(.cut(from: site, to: .store), for: .seconds(11))
            strike(.cut(from: .store, to: site), for: .seconds(11))
        }
        after(.milliseconds(5600)) { self.cutOutbound(region, to: self.everywhere, for: .seconds(34)) }
        move(in: .seconds(5), tries: 14)
        return .seconds(70)
    }

    /// The followers issue handover grants, which together form a lease, and return after their lease holders have gone
    /// silent.
    private func stopFollowers() -> Duration {
        guard let leader = world.leader else { return .seconds(1) }
        let region = source
        for (index, follower) in world.controllers.filter({ $0.id != leader.id }).enumerated() {
            after(.seconds(2 * index)) { self.strike(.controllerStopped(follower.id, away: .seconds(14))) }
        }
        after(.seconds(6)) { self.cutOutbound(region, to: self.everywhere, for: .seconds(50)) }
        move(in: .seconds(7), tries: 20)
        return .seconds(80)
    }

    /// The other controllers' grants have expired by the time the original controller records that its own have.
    private func changeControllers() -> Duration {
        let founders = world.setting.founders
        let joiners = world.controllers.filter { !founders.contains($0.id) }
        cutOutbound(source, to: joiners.map(\.site), for: .seconds(40))
        after(.seconds(7) + some(0...2000)) {
            self.strike(.controllersOrdered(.exactly(.add(joiners.map(\.id)))))
        }
        return .seconds(95)
    }

    /// The store is rolled back to before a move that the source has not learned of. The target's lease holders know of
    /// it, and report it.
    ///
    /// No store may go back (rule 8): the event is reported, so that the effect of the missing clause can be seen.
    private func rollBackStore() -> Duration {
        let (older, records) = (world.store.state, world.store.journal.count)
        let source = source
        cutOutbound(source, to: controllerSites, for: .seconds(29))
        cutInbound(source, from: controllerSites, for: .seconds(29))
        move(in: .seconds(1), tries: 15)
        after(.seconds(22)) {
            guard self.source != source else { return }
            self.world.store.restore(older, records: records)
            self.world.happen(.storeWentBack)
            for controller in self.world.controllers { controller.killController() }
        }
        return .seconds(200)
    }
}

// Faults in the middle of an operation: a process dies, or a message is late.
extension FaultSchedule {
    private func react(to event: WorldEvent) {
        switch event {
        case .journalled(let record): react(to: record)
        case .hookSucceeded where bug == .interruptedStepsAreNotInspected: killLeader()
        case .voted where bug == .commitsOnVotesItSaw || bug == .grantsBeforeItIsWithdrawn: delayCommit()
        case .fenceClosed where bug == .lateVotesCount: delayVotes()
        default: break
        }
    }

    private func react(to record: JournalRecord) {
        switch record.event {
        case .failover(.proposalOpened(let proposal)) where bug == .gatesAreNotSeenAgain:
            rest(for: .seconds(12))
            breakDown(proposal.target, for: .seconds(60))
        case .controllers(.setChanged(let set, _, _)) where bug == .oldGrantsEndAtOnce && set.outgoing != nil:
            cutInbound(source, from: controllerSites, for: .seconds(40))
            cutOutbound(source, to: controllerSites, for: .seconds(40))
            move(in: some(500...1500), tries: 12)
        case .incident(.opened) where bug == .effectWindowIsIgnored:
            rest(for: .seconds(35))
            freezeLeader(for: .seconds(25))
        case .execution(.stepStarted(let execution, "deploy", _, _, _, _)): reactToHook(of: execution)
        case .execution(.stepStarted(_, "dns", _, _, _, _)) where bug == .dnsChangesAreUnconditional: delayDNS()
        default: break
        }
    }

    private func reactToHook(of execution: ExecutionID) {
        guard let leader = world.leader else { return }
        if bug == .executionsAreNotResumed { killLeader() }
        if bug == .dnsIsRepairedBeforeActivation {
            leader.ask(.abort(execution, reason: "it takes too long"), by: "ada")
        }
        if bug == .staleTermsAreObeyed {
            rest(for: .seconds(12))
            slow(leader.site, .region(source), by: .seconds(7), for: .seconds(8))
            strike(.leadershipTaken)
        }
    }

    private func killLeader() {
        rest(for: .seconds(12))
        if let leader = world.leader { strike(.controllerKilled(leader.id)) }
    }

    /// The commit is in flight when the voter withdraws. The withdrawal is delayed too only for the bug in which grants
    /// do not wait for it.
    private func delayCommit() {
        rest(for: .seconds(5))
        after(.microseconds(500)) { self.world.store.slowness = .seconds(1) }
        after(bug == .commitsOnVotesItSaw ? .milliseconds(12) : .seconds(3)) { self.world.store.slowness = .zero }
        after(some(50...500)) { self.passDeadline(for: self.world.controllers) }
    }

    /// The votes are in flight for longer than the followers' request timeout, and then the followers withdraw.
    private func delayVotes() {
        rest(for: .seconds(5))
        world.store.slowness = .milliseconds(2600)
        after(.milliseconds(900)) { self.world.store.slowness = .zero }
        let followers = world.controllers.filter { $0.id != world.leader?.id }
        after(.milliseconds(2150) + some(0...400)) { self.passDeadline(for: followers) }
    }

    /// Steps these controllers' clocks past the proposal's deadline, so they withdraw.
    private func passDeadline(for controllers: [ControllerHost]) {
        for controller in controllers {
            strike(.controllerClockStepped(controller.id, by: .seconds(45)))
            after(.seconds(5)) { self.strike(.controllerClockStepped(controller.id, by: .seconds(-45))) }
        }
    }

    /// An old leader's change is in flight while the application is moved on.
    private func delayDNS() {
        guard let leader = world.leader else { return }
        rest(for: .seconds(12))
        after(some(6...16)) { self.slow(leader.site, .nameServer, by: .seconds(24), for: .seconds(23)) }
        after(.milliseconds(100)) { self.strike(.leadershipTaken) }
        move(in: .seconds(6), tries: 12)
    }
}
