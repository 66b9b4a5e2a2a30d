import Decision
import Domain
import Logging
import Ports

/// One agent process. It feeds the state machine with events of the host and messages of controllers, and carries out
/// the machine's orders. It decides nothing.
package actor Agent {
    private var ports: AgentPorts
    private let logger: Logger
    private var machine: AgentMachine
    /// Orders for each application's fence and memory, in order. Those for applications that are not guarded here come
    /// last.
    private var guarded: [ApplicationID: WorkQueue<AgentMachine.Effect>]
    /// Fences that have come since the start.
    private let newFences = WorkQueue<any Fence>()
    private let unguarded = WorkQueue<AgentMachine.Effect>()
    private let running = WorkQueue<Work>()
    private var wallOffset: Duration?
    private var suspendedBefore: Duration?
    /// Since when fences are being closed. If one takes longer than it promised, the supervisor's watchdog is no longer
    /// fed.
    private var closingSince: [ApplicationID: Instant] = [:]
    /// Since when closed fences that were found open cannot be closed again.
    private var doubtfulSince: [ApplicationID: Instant] = [:]

    private enum Work: Sendable {
        case check(AgentMachine.CheckKey, AssignedCheck)
        case hook(HookOrder)
    }

    /// The recollection is what the memory held at the start, with the number of this process.
    package init(
        id: AgentID,
        region: RegionID,
        recollection: GuardianRecollection,
        ports: AgentPorts,
        logger: Logger
    ) {
        self.ports = ports
        self.logger = logger
        let settings = AgentSettings(
            id: id,
            region: region,
            fences: ports.fences.map(\.description),
            recollection: recollection,
            closingsAgain: Dictionary(
                ports.fences.map { ($0.description.application, $0.closesAgainEvery) },
                uniquingKeysWith: { first, _ in first }
            )
        )
        machine = AgentMachine(settings)
        guarded = Dictionary(
            ports.fences.map { ($0.description.application, WorkQueue()) },
            uniquingKeysWith: { first, _ in first }
        )
    }

    /// Runs until it is cancelled. Leases are left to a successor. If none comes, the supervisor or the kernel closes
    /// the fences when they end.
    package func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for fence in ports.fences {
                group.addTask { try await self.workAt(fence) }
            }
            group.addTask { try await self.workUnguarded() }
            group.addTask { await self.hearControllers() }
            group.addTask { await self.carryOutWork() }
            group.addTask { try await self.keepTime() }
            group.addTask { try await self.workAtNewFences() }
            _ = try await group.next()
            group.cancelAll()
        }
    }

    /// Announces a planned stop, after which this process comes back.
    package func sayBye(backWithin bound: Duration) {
        ports.link.send(.bye(AgentFarewell(process: machine.settings.recollection.process, backWithin: bound)), to: nil)
    }

    /// Takes up a changed configuration: other checks, and further fences, which begin closed. A fence that it has already stays
    /// as it is.
    package func adopt(checks: any CheckRunner, fences: [any Fence]) {
        ports.checks = checks
        for fence in fences where guarded[fence.description.application] == nil {
            ports.fences.append(fence)
            guarded[fence.description.application] = WorkQueue()
            newFences.add(fence)
            handle(.fenceAdded(fence.description, closedAgainEvery: fence.closesAgainEvery))
        }
    }

    // MARK: Feeding the machine

    /// The only way into the machine.
    private func handle(_ event: AgentMachine.Event) {
        let now = ports.time.now.instant
        feed(event, at: now)
        ports.status.show(status(at: now))
    }

    private func feed(_ event: AgentMachine.Event, at now: Instant) {
        for effect in machine.handle(event, at: now) { dispatch(effect) }
    }

    private func status(at now: Instant) -> AgentStatus {
        AgentStatus(
            agent: machine.settings.id,
            region: machine.settings.region,
            guardians: machine.guardians.values.map { GuardianStatus($0, at: now) }
        )
    }

    private func hearControllers() async {
        for await event in ports.link.events {
            switch event {
            case .connected(let controller):
                logger.info("connected", metadata: ["controller": "\(controller)"])
                handle(.connected(controller))
            case .disconnected(let controller, let reason):
                logger.warning("disconnected", metadata: ["controller": "\(controller)", "reason": "\(reason)"])
            case .received(let controller, let message):
                if case .refusal(let refusal) = message {
                    logger.warning(
                        "refused",
                        metadata: ["controller": "\(controller)", "reason": "\(refusal.message)"]
                    )
                }
                handle(.received(controller, message))
            }
        }
    }

    private func keepTime() async throws {
        // Systemd must know that the agent is ready before the first lease is written: until then, no watchdog watches
        // it.
        ports.supervisor.ready()
        handle(.started)
        var wanted = ports.time.now.instant
        while true {
            let now = ports.time.now
            feed(.hostMeasured(measure(now, wanted: wanted)), at: now.instant)
            if wasSuspended() { feed(.hostResumed, at: now.instant) }
            handle(.ticked)
            if !isClosingOverdue(at: now.instant) { ports.supervisor.loopRan() }
            wanted = min(machine.nextWake(after: now.instant), now.instant + Self.longestWait)
            wanted = max(wanted, now.instant + Self.shortestWait)
            try await ports.time.sleep(until: wanted)
        }
    }

    private func isClosingOverdue(at now: Instant) -> Bool {
        guard !closingSince.isEmpty || !doubtfulSince.isEmpty else { return false }
        return ports.fences.filter { !$0.closesByDeadline }.map(\.description).contains { fence in
            let isOverdue = closingSince[fence.application].map { $0 + fence.bound < now } ?? false
            let isInDoubt = doubtfulSince[fence.application].map { $0 + Self.longestDoubt < now } ?? false
            return isOverdue || isInDoubt
        }
    }

    /// On a busy host, closing a fence again may fail for a moment. If it fails for longer than this, the supervisor
    /// ends this process and closes the fence in its place.
    private static var longestDoubt: Duration { .seconds(10) }

    private static var shortestWait: Duration { .milliseconds(5) }
    /// A jump of the wall clock is noticed within this time.
    private static var longestWait: Duration { .milliseconds(250) }

    private func measure(_ now: Moment, wanted: Instant) -> HostReport {
        let offset = .milliseconds(now.wall.milliseconds) - now.instant.sinceBoot
        let step = wallOffset.map { (offset - $0).wholeMilliseconds } ?? 0
        wallOffset = offset
        return HostReport(loopLag: max(.zero, now.instant - wanted), clockStepMilliseconds: step)
    }

    private func wasSuspended() -> Bool {
        let suspended = ports.time.suspended
        let before = suspendedBefore ?? suspended
        // The value only grows: a reading that was delayed is too small, and the next one must not look like a
        // suspension.
        suspendedBefore = max(before, suspended)
        return suspended - before > Self.shortestSuspension
    }

    /// The two clocks are read one after the other, and the agent may be delayed in between.
    private static var shortestSuspension: Duration { .milliseconds(250) }

    // MARK: Orders

    private func dispatch(_ effect: AgentMachine.Effect) {
        switch effect {
        case .run(let key, let check): running.add(.check(key, check))
        case .send(let message, let controller): ports.link.send(message, to: controller)
        case .saveLeaseForSuccessor(_, let application): queue(of: application).add(effect)
        case .remember(let seen): queue(of: seen.application).add(effect)
        case .close(let application):
            closingSince[application] = closingSince[application] ?? ports.time.now.instant
            doubtfulSince[application] = nil
            queue(of: application).add(effect)
        case .closeAgain(let application), .open(let application, _), .extend(let application, _):
            queue(of: application).add(effect)
        case .carryOut(let order): queue(of: order.application).add(effect)
        case .stopHook: unguarded.add(effect)
        }
    }

    private func queue(of application: ApplicationID) -> WorkQueue<AgentMachine.Effect> {
        guarded[application] ?? unguarded
    }

    private func carryOutWork() async {
        await withDiscardingTaskGroup { group in
            for await work in running.items {
                group.addTask { await self.carryOut(work) }
            }
        }
    }

    private func carryOut(_ work: Work) async {
        switch work {
        case .check(let key, let check):
            let result = await ports.checks.run(check)
            // This changes no lease, so the status stays as it is.
            feed(.checkEnded(key, result), at: ports.time.now.instant)
        case .hook(let order):
            // Another epoch may have begun while it waited.
            if let refusal = machine.refusal(of: order) {
                return handle(.hookEnded(HookStatus(key: order.key, state: .refused(refusal))))
            }
            let printed = WorkQueue<HookOutput>()
            async let printing: Void = passOn(printed)
            let status = await ports.hooks.carryOut(order) { printed.add($0) }
            printed.finish()
            await printing
            handle(.hookEnded(status))
        }
    }

    private func passOn(_ printed: WorkQueue<HookOutput>) async {
        for await output in printed.items { handle(.hookPrinted(output)) }
    }

    // MARK: Fences and memory

    private func workAtNewFences() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for await fence in newFences.items { group.addTask { try await self.workAt(fence) } }
        }
    }

    private func workAt(_ fence: any Fence) async throws {
        let application = fence.description.application
        guard let queue = guarded[application] else { return }
        var writes = PendingWrites(memory: ports.memory)
        for await order in queue.items {
            try await carryOut(order, at: fence, writes: &writes)
        }
    }

    private func carryOut(
        _ order: AgentMachine.Effect,
        at fence: any Fence,
        writes: inout PendingWrites
    ) async throws {
        let application = fence.description.application
        switch order {
        case .remember: await writes.add(order)
        case .saveLeaseForSuccessor:
            await writes.add(order)
            try await reportIfClosed(application, writes: &writes)
        case .close:
            await fence.close()
            writes.isFenceClosed = true
        case .closeAgain: await closeAgain(fence)
        case .open(_, let end):
            let isOpen = await mayLift(application, &writes) ? await fence.open(until: end) : false
            logger.notice("fence lifted", metadata: ["application": "\(application)", "open": "\(isOpen)"])
            handle(.guardianTold(application, .fenceOpened(isOpen)))
        case .extend(_, let end):
            // Orders from before the fence had to close are obsolete.
            guard closingSince[application] == nil else { break }
            let isOpen = await mayExtend(application, &writes) ? await fence.extend(until: end) : false
            handle(.guardianTold(application, .fenceOpened(isOpen)))
        case .carryOut(let hook): await start(hook, writes: &writes)
        case .run, .send, .stopHook: break
        }
    }

    /// Opening waits until this has ended; closing is allowed meanwhile.
    private func closeAgain(_ fence: any Fence) async {
        let application = fence.description.application
        let found = closingSince[application] == nil ? await fence.closeAgain() : .wasClosed
        switch found {
        case .wasClosed: doubtfulSince[application] = nil
        case .wasOpen:
            doubtfulSince[application] = nil
            logger.critical(
                "the closed fence was found open and is closed again: find out who opened it, writes were possible",
                metadata: ["application": "\(application)"]
            )
        case .failed: doubtfulSince[application] = doubtfulSince[application] ?? ports.time.now.instant
        }
        handle(.fenceClosedAgain(application, found))
    }

    private func mayLift(_ application: ApplicationID, _ writes: inout PendingWrites) async -> Bool {
        guard closingSince[application] == nil else { return false }
        return await writes.areDone() || complain(of: writes, application)
    }

    /// Where the stored lease cannot be renewed, the fence stays open all the same: a successor of this process then only finds one that
    /// ends earlier.
    private func mayExtend(_ application: ApplicationID, _ writes: inout PendingWrites) async -> Bool {
        await writes.areEpochsRemembered() || complain(of: writes, application)
    }

    private func complain(of writes: PendingWrites, _ application: ApplicationID) -> Bool {
        logger.error(
            "the fence closes, or stays closed: this agent cannot write its state",
            metadata: ["application": "\(application)", "reason": "\(writes.failure)"]
        )
        return false
    }

    /// The fence counts as closed once no successor of this process can find a lease to open it with: controllers then let another
    /// region write (safety contract, 3.1 rule 3). Epochs that are not on disk yet change nothing about that.
    private func reportIfClosed(_ application: ApplicationID, writes: inout PendingWrites) async throws {
        guard writes.isFenceClosed else { return }
        var toldAt: Instant?
        while await !writes.areLeasesLeft() {
            let now = ports.time.now.instant
            if toldAt.map({ $0 + Self.betweenComplaints <= now }) ?? true {
                toldAt = now
                logger.error(
                    "the fence is closed, but controllers must not be told: the old lease cannot be removed",
                    metadata: ["application": "\(application)", "reason": "\(writes.failure)"]
                )
            }
            try await ports.time.sleep(until: now + .milliseconds(100))
        }
        writes.isFenceClosed = false
        closingSince[application] = nil
        logger.notice("fenced", metadata: ["application": "\(application)"])
        handle(.guardianTold(application, .fenceClosed))
    }

    private func workUnguarded() async throws {
        var writes = PendingWrites(memory: ports.memory)
        for await order in unguarded.items {
            switch order {
            case .remember: await writes.add(order)
            case .carryOut(let hook): await start(hook, writes: &writes)
            case .stopHook(let key): await ports.hooks.stop(key)
            case .saveLeaseForSuccessor, .close, .closeAgain, .open, .extend, .run, .send: break
            }
        }
    }

    /// The highest term and epoch that an order has shown are on disk before the order runs.
    private func start(_ hook: HookOrder, writes: inout PendingWrites) async {
        guard await writes.areDone() else {
            let refusal = Refusal(.unavailable, "this agent cannot write its state to disk")
            return handle(.hookEnded(HookStatus(key: hook.key, state: .refused(refusal))))
        }
        running.add(.hook(hook))
    }

    private static var betweenComplaints: Duration { .seconds(10) }
}

extension GuardianStatus {
    fileprivate init(_ guardian: Guardian, at now: Instant) {
        let leaseEnd = guardian.leaseEnd(at: now)
        self.init(
            application: guardian.application,
            epoch: guardian.highestEpoch,
            isFenced: !guardian.fenceState.allowsWrites,
            leaseEnd: leaseEnd,
            activeUntil: leaseEnd != nil && guardian.isActive(at: now) ? leaseEnd : nil,
            margin: guardian.margin(at: now),
            timesFoundOpen: guardian.timesFoundOpen
        )
    }
}
