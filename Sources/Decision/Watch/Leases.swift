import Domain

/// What this controller has granted and promised.
struct Leases: Sendable {
    fileprivate(set) var keepers: SortedDictionary<ApplicationID, LeaseKeeper> = [:]
    /// The state of the last grants that were left to guardians, by earlier processes and by this one.
    fileprivate(set) var handOver: HandOverState
    /// When it last reported to the store that its grants under the outgoing controller set have ended.
    fileprivate var oldGrantsEndAnnouncedAt: Instant?
    /// Since when a majority of the controllers can know of each agent that people have drained, and grant it no lease.
    fileprivate(set) var drainedSince: [AgentID: Instant] = [:]
    /// Since when each controller has had no grant alive, as far as this one knows.
    fileprivate var grantsEnded: [ApplicationID: [ControllerID: Instant]] = [:]

    init(after left: HandOver) { handOver = left.entries.isEmpty ? .nothing : .inherited(left, askedAt: nil) }

    mutating func noteDrains(in cluster: ClusterState, at now: Instant) {
        drainedSince = Dictionary(uniqueKeysWithValues: cluster.drained.map { ($0, drainedSince[$0] ?? now) })
    }
}

// The board, the keepers, and what this controller agrees to.
extension ControllerTurn {
    mutating func learn(_ board: Board) {
        // A controller that comes back learns of the drains only now.
        if !machine.isMajorityThere { machine.leases.drainedSince = [:] }
        // The last answer may be out of date, or belong to another controller set.
        if machine.isStoreSilent(at: now) || board.controllerSet.version != machine.board.controllerSet.version {
            machine.leases.grantsEnded = [:]
        }
        machine.adopt(board)
        machine.leases.noteDrains(in: machine.cluster, at: now.instant)
        for application in board.applications.keys.sorted() {
            guard let newer = board.applications[application] else { continue }
            addKeeperIfMissing(of: application, newer)
            machine.leases.keepers[application]?.adopt(board.controllerSet)
            inform(keeperOf: application, .boardChanged(newer))
        }
        agreeOrNot()
        announceEndOfOldGrants()
        if machine.isLeader { lead() }
    }

    private mutating func addKeeperIfMissing(of application: ApplicationID, _ board: ApplicationBoard) {
        guard machine.leases.keepers[application] == nil else { return }
        machine.leases.keepers[application] = LeaseKeeper(
            application: application,
            registration: machine.registration,
            board: board,
            at: machine.startedAt
        )
        inform(keeperOf: application, .drainsChanged(machine.cluster.drained))
        refreshHold(of: application)
        if let plan = machine.cluster.applications[application]?.plan { refreshGuarding(by: plan) }
    }

    /// A new plan: other lease terms perhaps, and what was seen under the old one proves nothing.
    mutating func takeUp(_ plan: Plan) {
        refreshGuarding(by: plan)
        refreshHold(of: plan.application)
        guard let position = machine.cluster.applications[plan.application]?.planPosition else { return }
        let assignment = machine.cluster.assignmentVersion(at: position)
        machine.agents.forgetChecks(of: plan.application, before: assignment)
        machine.verdicts.loseSight(of: plan.application, at: now.instant)
    }

    private mutating func refreshGuarding(by plan: Plan) {
        let guarding: LeaseKeeper.Guarding =
            switch plan.fencing {
            case .lease: .leases(plan.detection.lease, handOver: plan.detection.handOver)
            case .none: .nothing
            }
        inform(keeperOf: plan.application, .guardingChanged(guarding))
    }

    mutating func inform(keeperOf application: ApplicationID, _ event: LeaseKeeper.Event) {
        let effects = machine.leases.keepers.change(application) { $0.handle(event, at: now.instant) } ?? []
        carryOut(effects, of: application)
    }

    /// The answer of the application's keeper to a guardian; `nil` for an agent that guards nothing of it.
    mutating func answer(
        _ report: AgentReport,
        of agent: AgentView,
        for application: ApplicationID
    ) -> LeaseAnswer? {
        guard let lease = report.leases.first(where: { $0.application == application }),
            let plan = machine.cluster.applications[application]?.plan
        else { return nil }
        let guardian = ReportingGuardian(
            process: AgentProcess(agent: agent.id, process: report.process),
            region: agent.region,
            report: report.number,
            lease: lease,
            hasSoundFence: agent.hasSoundFence(for: plan) && !agent.isDrained
        )
        let answered = machine.leases.keepers.change(application) { $0.answer(to: guardian, at: now.instant) }
        guard let (answer, effects) = answered else { return nil }
        // The others still count on no such grant: the next look corrects that.
        if answer.grant != nil, machine.verdicts.published?.withoutGrant?.contains(application) ?? false {
            machine.endRest()
        }
        carryOut(effects, of: application)
        return answer
    }

    /// The tick comes often enough to wake everybody, so that an order to be woken needs no timer; it ends a rest.
    mutating func carryOut(_ effects: [LeaseKeeper.Effect], of application: ApplicationID) {
        for effect in effects {
            switch effect {
            case .cast, .withdraw, .raiseTerms: orderNow(.lease(application, effect))
            case .wake(let instant):
                keepersWakeAt = min(keepersWakeAt ?? instant, instant)
                machine.endRest(at: instant)
            }
        }
    }

    /// Says to the store, again until the board shows it, that nothing is alive that was granted under the outgoing set alone.
    mutating func announceEndOfOldGrants() {
        let set = machine.board.controllerSet
        guard let outgoing = set.outgoing, outgoing.contains(machine.settings.id),
            !machine.board.oldGrantsEnded.contains(machine.settings.id),
            machine.grantsNothing(before: set.version, at: now.instant),
            machine.leases.oldGrantsEndAnnouncedAt.map({ now.instant >= $0 + Self.announcementPause }) ?? true
        else { return }
        machine.leases.oldGrantsEndAnnouncedAt = now.instant
        orderNow(.recordOldGrantsEnded(before: set.version))
    }

    /// Long enough for the store to answer and the board to show it.
    private static var announcementPause: Duration { .seconds(1) }

    /// Says to every keeper whether this controller wants the epoch to end, by its own evidence or on a person's word.
    mutating func agreeOrNot() {
        for application in machine.leases.keepers.keys {
            guard let proposal = machine.board.applications[application]?.openProposal else { continue }
            inform(keeperOf: application, .agreed(proposal.number, agrees(to: proposal)))
        }
    }

    mutating func noteEndedGrants() {
        for application in machine.cluster.applications.keys {
            let without = machine.board.controllerSet.everyone.filter { controller in
                let said =
                    controller == machine.settings.id
                    ? machine.verdicts.published : machine.board.publications[controller]
                return said?.withoutGrant?.contains(application) ?? false
            }
            let known = machine.leases.grantsEnded[application] ?? [:]
            machine.leases.grantsEnded[application] = Dictionary(
                uniqueKeysWithValues: without.map { ($0, known[$0] ?? now.instant) }
            )
        }
    }

    private func agrees(to proposal: Proposal) -> Bool {
        guard proposal.deadline > now.wall else { return false }
        switch proposal.cause {
        case .failover, .switchover, .failback, .declaration: return true
        case .scenario(let id, _):
            guard let scenario = machine.cluster.applications[proposal.application]?.plan.scenario(id),
                let verdict = machine.standingVerdict(on: proposal.source, of: proposal.application)
            else { return false }
            return scenario.when.verdicts.contains(verdict)
        }
    }
}

// A planned stop, and what the next process does with the grants that were left
// (safety contract, 3.1 "Availability of leases").
extension ControllerTurn {
    /// From now on this process grants nothing but its last grants, and those when they are stored.
    mutating func beginToStop() {
        var entries = leftOfOthers
        for application in machine.leases.keepers.keys {
            entries += machine.leases.keepers[application]?.beginHandOver(at: now.instant) ?? []
        }
        machine.leases.handOver = .stopping
        if isPlanted(.handsOverBeforeItIsStored) { giveHandOver() }
        orderNow(.leave(HandOver(entries)))
    }

    /// Last grants of earlier processes for applications that have no keeper yet.
    private var leftOfOthers: [HandOver.Entry] {
        guard case .inherited(let left, _) = machine.leases.handOver else { return [] }
        return left.entries.filter { machine.leases.keepers[$0.application] == nil }
    }

    mutating func noteLeft(isStored: Bool) {
        guard machine.leases.handOver == .stopping else { return }
        guard isStored else { return machine.leases.handOver = .given([], at: now.instant) }
        giveHandOver()
    }

    private mutating func giveHandOver() {
        var agents: Set<AgentID> = []
        for application in machine.leases.keepers.keys {
            for (entry, answer) in machine.leases.keepers[application]?.giveHandOver(at: now.instant) ?? [] {
                agents.insert(entry.guardian.agent)
                let ack = ReportAck(
                    process: entry.guardian.process,
                    number: entry.report,
                    reportEvery: machine.reportEvery,
                    leases: [answer],
                    outsideTurns: machine.agents[entry.guardian.agent].map(machine.agents.outsideTurns) ?? 1
                )
                orderNow(.send(.ack(ack), to: entry.guardian.agent))
            }
        }
        machine.leases.handOver = .given(agents, at: now.instant)
    }

    /// Removes the last grants from the store when all of them have expired; repeated until the store confirms it.
    mutating func forgetWhatWasLeft() {
        guard case .inherited(let left, let askedAt) = machine.leases.handOver,
            askedAt.map({ now.instant >= $0 + Self.reaskPause }) ?? true,
            machine.leases.keepers.values.allSatisfy({ $0.leftAlive(at: now.instant).isEmpty }),
            machine.board.applications.keys.allSatisfy({ machine.leases.keepers[$0] != nil })
        else { return }
        machine.leases.handOver = .inherited(left, askedAt: now.instant)
        orderNow(.forget(left))
    }

    mutating func noteForgotten() {
        if case .inherited = machine.leases.handOver { machine.leases.handOver = .nothing }
    }

    /// Long enough for the store to answer.
    private static var reaskPause: Duration { .seconds(5) }
}

extension ControllerMachine {
    /// Whether this process may end, as far as its guardians are concerned: each has sent a report since it was given its last
    /// grant, so that its connection was alive, or is not connected.
    package var isHandedOver: Bool {
        guard case .given(let guardians, let at) = leases.handOver else { return false }
        return guardians.allSatisfy { guardian in
            guard let agent = agents[guardian], agent.isConnected else { return true }
            return agent.heardAt > at
        }
    }

    /// The guardians that would lose their lease at the end of this process, if it left no last grants: one line each.
    package var needed: [String] {
        guard board.controllerSet.everyone != [settings.id] else { return [] }
        return holders.compactMap { agent, lease in
            let others = board.controllerSet.isMajority { $0 != settings.id && lease.held[$0] != nil }
            return others
                ? nil : "\(agent.id) holds the lease of \(lease.application) with the grant of this controller only"
        }
    }

    /// The reasons why no other controller may be restarted yet: one line each, empty when this one is ready.
    package func missingToBeReady(at now: Moment) -> [String] {
        guard board.controllerSet.includes(settings.id) else { return [] }
        if isStoreSilent(at: now) { return ["the coordination store does not answer"] }
        return absentGuardians(at: now.instant)
            + holders.compactMap { agent, lease in
                guard lease.held[settings.id] == nil else { return nil }
                return "\(agent.id) does not hold the grant of this controller for \(lease.application) yet"
            }
    }

    /// Agents of an active region that have not connected yet; after a while they no longer count.
    private func absentGuardians(at now: Instant) -> [String] {
        guard now < startedAt + Self.longestArrival else { return [] }
        let active = Set(cluster.applications.values.map(\.assignment.region))
        return agents.values.filter { active.contains($0.region) && !$0.isDrained && !$0.hasReported }
            .map { "\($0.id) has not reported yet" }
    }

    /// An agent that lives connects again within its longest pause.
    private static var longestArrival: Duration { .seconds(10) }

    /// The connected guardians of the active regions that may write, with their leases.
    private var holders: [(AgentView, LeaseReport)] {
        agents.values.filter(\.isConnected).flatMap { agent in
            (agent.report?.leases ?? []).compactMap { lease in
                guard board.applications[lease.application]?.assignment.region == agent.region,
                    lease.fencedSince == nil, lease.remaining != nil, !agent.isDrained
                else { return nil }
                return (agent, lease)
            }
        }
    }
}

/// How far a controller process is with the last grants that controllers leave to guardians at a planned stop.
enum HandOverState: Hashable, Sendable {
    /// Nothing is stored. Goes to `stopping`.
    case nothing
    /// Processes before have left this, and it is not known to have ended, or the store has not forgotten it yet: when it was
    /// last asked to. Goes to `nothing` or `stopping`.
    case inherited(HandOver, askedAt: Instant?)
    /// This process grants no more; its last grants are on their way to the store. Goes to `given`.
    case stopping
    /// Its last grants were given to these guardians at that time. The set is empty if they could not be stored.
    case given(Set<AgentID>, at: Instant)
}

// When an application's writes have ended: they need leases, those need grants of a majority, and each controller publishes which
// applications have no valid grant of its own. If log positions are known, the possible loss stops growing then.
extension ControllerMachine {
    /// The applications for which no guardian can write by leave of this controller.
    func applicationsWithoutGrant(at now: Instant) -> [ApplicationID] {
        leases.keepers.compactMap { application, keeper in
            keeper.grantsEnd.map { $0 <= now } ?? false ? application : nil
        }
    }

    /// Whether nothing is alive that this controller, or a process of it before, granted under an earlier controller set.
    fileprivate func grantsNothing(before version: ControllerSetVersion, at now: Instant) -> Bool {
        if isPlanted(.oldGrantsEndAtOnce) { return true }
        let start = startedAt + registration.longestTerms.longestHold
        return start <= now && leases.keepers.values.allSatisfy { $0.grantsNothing(before: version, at: now) }
    }

    /// The time after which no write was possible, fences included; `nil` while writes may still be possible.
    func writesEnded(of application: ApplicationID) -> Instant? {
        board.controllerSet.writesEnded(after: leases.grantsEnded[application] ?? [:])
    }
}

extension ControllerSetDescription {
    /// When writes ended, if these controllers have had no grant alive since then; `nil` while the others may still grant a lease.
    func writesEnded(after grantsEnded: [ControllerID: Instant]) -> Instant? {
        // While the set changes, a guardian may still count by the old set alone (safety contract, 3.1 rule 7).
        guard outgoing == nil else { return nil }
        let ended = grantsEnded.values.sorted()
        let enough = members.count - majority + 1
        return ended.count >= enough ? ended[enough - 1] : nil
    }
}
