import AgentCore
import Domain
import Logging
import Ports

/// One agent process. It feeds the state machine with events of the host and messages of controllers, and executes the
/// machine's effects. It makes no decisions itself.
package actor Agent {
    private var ports: AgentPorts
    private let workExecutor: (any TaskExecutor)?
    private let logger: Logger
    private var machine: AgentMachine
    private var readiness: AgentReadiness
    private var statuses: [LeaseHolderStatus] = []
    private var guarded: [ApplicationID: FenceLanes]
    /// Fences added since start-up.
    private let newFences = WorkQueue<any Fence>()
    /// Effects for applications that have no fence here.
    private let unguarded = WorkQueue<AgentMachine.Effect>()
    private let running = WorkQueue<Work>()
    private let requests = GuarantorRequests()
    private var wallOffset: Duration?
    private var suspendedBefore: Duration?
    /// When each in-progress close began. If one takes longer than it promised, the supervisor's watchdog is no longer
    /// fed.
    private var closingSince: [ApplicationID: Instant] = [:]
    /// Since when re-closing has been failing, for closed fences that were found open.
    private var recloseFailingSince: [ApplicationID: Instant] = [:]

    private enum Work: Sendable {
        case check(AgentMachine.CheckKey, AssignedCheck)
        case hook(HookRequest)
        case promise(PromiseOutcome)
    }

    /// `recollection` is the state persisted before start-up, with the number of this process.
    package init(
        id: AgentID,
        region: RegionID,
        savedState: SavedLeaseState,
        ports: AgentPorts,
        controllerCount: Int = 1,
        staggersChecks: Bool = true,
        logger: Logger
    ) {
        self.ports = ports
        workExecutor = ports.workExecutor
        self.logger = logger
        var settings = AgentSettings(
            id: id,
            region: region,
            fences: ports.fences.map(\.description),
            savedState: savedState,
            closingsAgain: Dictionary(
                ports.fences.map { ($0.description.application, $0.closesAgainEvery) },
                uniquingKeysWith: { first, _ in first }
            )
        )
        settings.staggersChecks = staggersChecks
        machine = AgentMachine(settings)
        readiness = AgentReadiness(controllerCount: controllerCount)
        _ = machine.handle(.promotionsChanged(ports.promotions), at: .boot)
        guarded = Dictionary(
            ports.fences.map { ($0.description.application, FenceLanes()) },
            uniquingKeysWith: { first, _ in first }
        )
    }

    /// Runs until it is cancelled. Leases are left to a successor. If none comes, the supervisor or the kernel closes
    /// the fences when the leases expire.
    package func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for fence in ports.fences {
                group.addTask { try await self.workAt(fence) }
            }
            group.addTask { try await self.workUnguarded() }
            group.addTask { await self.receiveControllerEvents() }
            group.addTask { await self.runWork() }
            group.addTask { try await self.runTicks() }
            group.addTask { try await self.workAtNewFences() }
            _ = try await group.next()
            group.cancelAll()
        }
    }

    /// Announces a planned stop, after which this process comes back.
    package func sendBye(backWithin bound: Duration) {
        ports.link.send(.bye(AgentFarewell(process: machine.settings.savedState.process, backWithin: bound)), to: nil)
    }

    /// Applies a changed configuration: new checks, and additional fences, which start closed. Existing fences are
    /// unchanged.
    package func adopt(checks: any CheckRunner, fences: [any Fence], promotions: [ApplicationID: Set<HookName>]) {
        ports.checks = checks
        handle(.promotionsChanged(promotions))
        for fence in fences where guarded[fence.description.application] == nil {
            ports.fences.append(fence)
            guarded[fence.description.application] = FenceLanes()
            newFences.add(fence)
            handle(.fenceAdded(fence.description, closedAgainEvery: fence.closesAgainEvery))
        }
    }

    /// Opens a fence without the controllers, on an operator's order.
    package func forceOpen(_ application: ApplicationID) { handle(.forcedOpen(application)) }

    /// Answers a guardian's request for promises.
    package func answer(_ request: PromiseRequest, of guardian: AgentID) -> PromiseAnswer {
        machine.answer(request, of: guardian, at: ports.time.now.instant)
    }

    // MARK: Feeding the machine

    /// The only entry point into the state machine.
    private func handle(_ event: AgentMachine.Event) {
        let now = ports.time.now.instant
        feed(event, at: now)
        updateStatuses(after: event, at: now)
        ports.status.show(status)
    }

    private func feed(_ event: AgentMachine.Event, at now: Instant) {
        for effect in machine.handle(event, at: now) { dispatch(effect) }
    }

    /// Each of hundreds of fences has events of its own, which must not cost a pass over all the others.
    private func updateStatuses(after event: AgentMachine.Event, at now: Instant) {
        switch event {
        case .leaseHolderEvent(let application, _), .fenceClosedAgain(let application, _):
            guard let holder = machine.leaseHolders[application],
                let index = statuses.firstIndex(where: { $0.application == application })
            else { fallthrough }
            statuses[index] = LeaseHolderStatus(holder, at: now)
        default: statuses = machine.leaseHolders.values.map { LeaseHolderStatus($0, at: now) }
        }
    }

    private var status: AgentStatus {
        AgentStatus(
            agent: machine.settings.id,
            region: machine.settings.region,
            leaseHolders: statuses,
            readinessObstacle: readiness.obstacle
        )
    }

    private func holdsLease(of application: ApplicationID) -> Bool {
        guard let holder = machine.leaseHolders[application] else { return false }
        // The promotion that a withheld fence waits for may need this very rollout.
        return holder.fenceState == .withheld
            || holder.fenceState == .open
                && ports.fences.contains { $0.description.application == application && $0.isReachable }
    }

    private func receiveControllerEvents() async {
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
                if case .ack(let ack) = message { readiness.take(ack, from: controller, isHeld: holdsLease) }
                handle(.received(controller, message))
            }
        }
    }

    private func runTicks() async throws {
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
            wanted = max(wanted, now.instant + Self.minWait)
            try await ports.time.sleep(until: wanted)
        }
    }

    private func isClosingOverdue(at now: Instant) -> Bool {
        guard !closingSince.isEmpty || !recloseFailingSince.isEmpty else { return false }
        return ports.fences.filter { !$0.closesByDeadline }.map(\.description).contains { fence in
            let isOverdue = closingSince[fence.application].map { $0 + fence.bound < now } ?? false
            let isInDoubt = recloseFailingSince[fence.application].map { $0 + Self.recloseTimeout < now } ?? false
            return isOverdue || isInDoubt
        }
    }

    /// On a busy host, closing a fence again may fail for a moment. If it fails for longer than this, the supervisor
    /// ends this process and closes the fence in its place.
    private static var recloseTimeout: Duration { .seconds(10) }

    private static var minWait: Duration { .milliseconds(5) }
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
        // The value is monotonic: a reading that was delayed is too small, and the next one must not look like a
        // suspension.
        suspendedBefore = max(before, suspended)
        return suspended - before > Self.minSuspension
    }

    /// The two clocks are read one after the other, and the agent may be delayed in between.
    private static var minSuspension: Duration { .milliseconds(250) }

    // MARK: Effects

    private func dispatch(_ effect: AgentMachine.Effect) {
        switch effect {
        case .run(let key, let check): running.add(.check(key, check))
        case .ask(let outcome): running.add(.promise(outcome))
        case .send(let message, let controller): ports.link.send(message, to: controller)
        case .remember(let seen): memoryQueue(of: seen.application).add(effect)
        case .saveLeaseForSuccessor(.some, let application):
            guarded[application]?.unstoredLeases += 1
            memoryQueue(of: application).add(effect)
        case .open(let application, _), .sendAfterFence(let application, _, _):
            memoryQueue(of: application).add(effect)
        case .carryOut(let command): memoryQueue(of: command.application).add(effect)
        case .close(let application):
            closingSince[application] = closingSince[application] ?? ports.time.now.instant
            recloseFailingSince[application] = nil
            guarded[application]?.renewal = nil
            guarded[application]?.fence.add(effect)
        case .release(let application, _), .closeAgain(let application), .saveLeaseForSuccessor(nil, let application):
            guarded[application]?.fence.add(effect)
        case .extend(let application, let end):
            guard guarded[application]?.storedEpoch == machine.leaseHolders[application]?.highestEpoch else {
                return memoryQueue(of: application).add(effect)
            }
            renew(application, until: end)
        case .stopHook: unguarded.add(effect)
        }
    }

    private func memoryQueue(of application: ApplicationID) -> WorkQueue<AgentMachine.Effect> {
        guarded[application]?.memory ?? unguarded
    }

    private func renew(_ application: ApplicationID, until end: Instant) {
        let waiting = guarded[application]?.renewal
        guarded[application]?.renewal = max(waiting ?? end, end)
        if waiting == nil { guarded[application]?.fence.add(.extend(application, until: end)) }
    }

    private func runWork() async {
        await withDiscardingTaskGroup { group in
            for await work in running.items {
                group.addTask { await self.carryOut(work) }
            }
        }
    }

    private func carryOut(_ work: Work) async {
        switch work {
        case .check(let key, let check):
            let result = await aside { [checks = ports.checks] in await checks.run(check) }
            // This changes no lease, so the status stays as it is.
            feed(.checkEnded(key, result), at: ports.time.now.instant)
        case .promise(var outcome):
            outcome.answer = await requests.answer(to: outcome, by: ports.guarantors, log: logger)
            handle(.guarantorAnswered(outcome))
        case .hook(let command):
            // Another epoch may have begun while it waited.
            if let refusal = machine.refusal(of: command) {
                return handle(.hookEnded(HookStatus(key: command.key, state: .refused(refusal))))
            }
            let printed = WorkQueue<HookOutput>()
            async let printing: Void = passOn(printed)
            let status = await aside { [hooks = ports.hooks] in await hooks.carryOut(command) { printed.add($0) } }
            printed.finish()
            await printing
            handle(.hookEnded(status))
        }
    }

    /// Checks and hooks may block a thread, which must not be the one that renews leases.
    private nonisolated func aside<Value: Sendable>(_ work: @Sendable () async -> Value) async -> Value {
        await withTaskExecutorPreference(workExecutor, operation: work)
    }

    private func passOn(_ printed: WorkQueue<HookOutput>) async {
        for await output in printed.items { handle(.hookPrinted(output)) }
    }

    // MARK: Fences and persisted state

    private func workAtNewFences() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for await fence in newFences.items { group.addTask { try await self.workAt(fence) } }
        }
    }

    private func workAt(_ fence: any Fence) async throws {
        let application = fence.description.application
        guard let lanes = guarded[application] else { return }
        async let storing: Void = store(lanes.memory, for: application)
        for await command in lanes.fence.items { await carryOut(command, at: fence, of: application) }
        try await storing
    }

    private func carryOut(_ command: AgentMachine.Effect, at fence: any Fence, of application: ApplicationID) async {
        switch command {
        case .close: await fence.close()
        case .saveLeaseForSuccessor: memoryQueue(of: application).add(command)
        case .closeAgain: await closeAgain(fence)
        case .release(_, let permit):
            let isConfirmed: Bool = await fence.endFailOpen()
            handle(.leaseHolderEvent(application, .releaseEnded(permit, isConfirmed: isConfirmed)))
        case .open(_, let end):
            // An open that was queued before the fence had to close is obsolete.
            guard closingSince[application] == nil else { break }
            let isOpen = await fence.open(until: end)
            if end == .never { handle(.leaseHolderEvent(application, .failOpenPending(await fence.isFailOpenPending))) }
            logger.notice("fence lifted", metadata: ["application": "\(application)", "open": "\(isOpen)"])
            handle(.leaseHolderEvent(application, .fenceOpened(until: isOpen ? end : nil)))
        case .extend:
            guard let end = guarded[application]?.renewal, closingSince[application] == nil else { break }
            guarded[application]?.renewal = nil
            let renewal = await fence.extend(until: end)
            if end == .never { handle(.leaseHolderEvent(application, .failOpenPending(await fence.isFailOpenPending))) }
            if renewal == .afterLapse { handle(.leaseHolderEvent(application, .fenceLapsed)) }
            handle(.leaseHolderEvent(application, .fenceOpened(until: renewal == .failed ? nil : end)))
        case .sendAfterFence(_, let message, let controller): ports.link.send(message, to: controller)
        case .remember, .carryOut, .run, .ask, .send, .stopHook: break
        }
    }

    private func store(_ commands: WorkQueue<AgentMachine.Effect>, for application: ApplicationID) async throws {
        var writes = PendingWrites(memory: ports.memory)
        var epoch = machine.leaseHolders[application]?.highestEpoch
        for await command in commands.items {
            switch command {
            case .remember(let seen):
                await writes.add(command)
                epoch = seen.epoch
            case .saveLeaseForSuccessor(let lease?, _):
                guarded[application]?.unstoredLeases -= 1
                if guarded[application]?.unstoredLeases == 0 {
                    await writes.add(command)
                } else {
                    writes.postpone(lease)
                }
            case .saveLeaseForSuccessor(nil, _):
                await writes.add(command)
                try await reportClosed(application, writes: &writes)
            case .open:
                guard mayProceed(application, ifStored: await writes.areDone(), epoch, writes) else { break }
                guarded[application]?.fence.add(command)
            // If the stored lease cannot be renewed, the fence still stays open: a successor of this process then
            // merely finds a lease that expires earlier.
            case .extend(_, let end):
                guard mayProceed(application, ifStored: await writes.areEpochsRemembered(), epoch, writes) else {
                    break
                }
                renew(application, until: end)
            case .sendAfterFence: guarded[application]?.fence.add(command)
            case .carryOut(let hook): await start(hook, writes: &writes)
            case .close, .closeAgain, .release, .run, .ask, .send, .stopHook: break
            }
        }
    }

    /// Opening waits until this has finished; closing is allowed meanwhile.
    private func closeAgain(_ fence: any Fence) async {
        let application = fence.description.application
        let found = closingSince[application] == nil ? await fence.closeAgain() : .wasClosed
        switch found {
        case .wasClosed: recloseFailingSince[application] = nil
        case .wasOpen:
            recloseFailingSince[application] = nil
            logger.critical(
                "the closed fence was found open and is closed again: find out who opened it, writes were possible",
                metadata: ["application": "\(application)"]
            )
        case .failed: recloseFailingSince[application] = recloseFailingSince[application] ?? ports.time.now.instant
        }
        handle(.fenceClosedAgain(application, found))
    }

    /// Whether an open or renew effect is forwarded to the fence. If it cannot be, the fence closes.
    private func mayProceed(
        _ application: ApplicationID,
        ifStored isStored: Bool,
        _ epoch: Epoch?,
        _ writes: PendingWrites
    ) -> Bool {
        guard closingSince[application] == nil else { return false }
        guard isStored else {
            logger.error(
                "the fence closes, or stays closed: this agent cannot write its state",
                metadata: ["application": "\(application)", "reason": "\(writes.failure)"]
            )
            handle(.leaseHolderEvent(application, .fenceOpened(until: nil)))
            return false
        }
        guarded[application]?.storedEpoch = epoch
        return true
    }

    /// The fence counts as closed once no successor of this process can find a lease to open it with: controllers then let another
    /// region write (safety contract, 3.1 rule 3). Epochs that are not on disk yet change nothing about that.
    private func reportClosed(_ application: ApplicationID, writes: inout PendingWrites) async throws {
        var loggedAt: Instant?
        while await !writes.areLeasesLeft() {
            let now = ports.time.now.instant
            if loggedAt.map({ $0 + Self.errorLogInterval <= now }) ?? true {
                loggedAt = now
                logger.error(
                    "the fence is closed, but this must not be reported to controllers: the old lease cannot be removed",
                    metadata: ["application": "\(application)", "reason": "\(writes.failure)"]
                )
            }
            try await ports.time.sleep(until: now + .milliseconds(100))
        }
        closingSince[application] = nil
        logger.notice("fenced", metadata: ["application": "\(application)"])
        handle(.leaseHolderEvent(application, .fenceClosed))
    }

    private func workUnguarded() async throws {
        var writes = PendingWrites(memory: ports.memory)
        for await command in unguarded.items {
            switch command {
            case .remember: await writes.add(command)
            case .carryOut(let hook): await start(hook, writes: &writes)
            case .stopHook(let key): await ports.hooks.stop(key)
            case .saveLeaseForSuccessor, .close, .closeAgain, .open, .extend, .release, .sendAfterFence, .run, .ask,
                .send:
                break
            }
        }
    }

    /// The highest term and epoch seen in a hook request are persisted before the hook runs.
    private func start(_ hook: HookRequest, writes: inout PendingWrites) async {
        guard await writes.areDone() else {
            let refusal = Refusal(.unavailable, "this agent cannot write its state to disk")
            return handle(.hookEnded(HookStatus(key: hook.key, state: .refused(refusal))))
        }
        running.add(.hook(hook))
    }

    private static var errorLogInterval: Duration { .seconds(10) }
}

extension LeaseHolderStatus {
    fileprivate init(_ holder: LeaseHolder, at now: Instant) {
        let leaseEnd = holder.leaseEnd(at: now)
        self.init(
            application: holder.application,
            epoch: holder.highestEpoch,
            isFenced: !holder.fenceState.allowsWrites
                || holder.permittedUntil(at: now) != nil && holder.openUntil(at: now) == nil,
            leaseEnd: leaseEnd,
            activeUntil: holder.isActive(at: now) ? holder.openUntil(at: now) : nil,
            margin: holder.margin(at: now),
            timesFoundOpen: holder.timesFoundOpen
        )
        fencedSince = holder.fenceState.fencedSince
        failsOpen = holder.failOpen.isInEffect
        isOpen = holder.fenceState == .open
        isDeposed = holder.assignment.map { $0.region != holder.region } ?? false
        unplannedClosings = holder.unplannedClosings
    }
}
