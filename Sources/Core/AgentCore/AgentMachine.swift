import Domain

/// Everything one agent decides: when to check and to report, when writes are possible, and which requests are stale.
package struct AgentMachine: Sendable {
    package let settings: AgentSettings
    package private(set) var leaseHolders: SortedDictionary<ApplicationID, LeaseHolder> = [:]
    /// The highest epoch and term seen for each application: a request with a lower one is refused (rule S3).
    private var seen: [ApplicationID: HighestSeen]
    private var guarantees: Guarantees
    /// When each closed fence is to be closed again.
    private var watches: SortedDictionary<ApplicationID, FenceWatch> = [:]
    private var checks: CheckSchedule
    private var assignmentVersion: UInt64 = 0
    private var reportEvery = Detection().reportEvery
    private var reportDue: Instant?
    /// The earliest time for the next report of a status change.
    private var nextChangeReport = Instant.boot
    /// The same for a change of a fence or an epoch.
    private var nextLeaseReport: Instant = .boot
    private var isLeaseReportPostponed: Bool = false
    private var nextReport: ReportNumber = 1
    private var host = HostReport()
    /// The controller that requested each hook, and so receives its result.
    private var hookOwners: [HookKey: (controller: ControllerID, request: HookRequest)] = [:]
    private var promotions: [ApplicationID: Set<HookName>] = [:]

    package init(_ settings: AgentSettings) {
        self.settings = settings
        checks = CheckSchedule(for: settings)
        guarantees = Guarantees(of: AgentProcess(agent: settings.id, process: settings.savedState.process))
        seen = Dictionary(
            settings.savedState.seen.map { ($0.application, $0) },
            uniquingKeysWith: { $0.epoch > $1.epoch ? $0 : $1 }
        )
        for fence in settings.fences {
            let application = fence.application
            let inherited = settings.savedState.inherited.first { $0.application == application }
            add(fence, closedAgainEvery: settings.closingsAgain[application], inheriting: inherited)
        }
    }

    private mutating func add(
        _ fence: FenceDescription,
        closedAgainEvery period: Duration?,
        inheriting lease: InheritedLease? = nil
    ) {
        let application = fence.application
        leaseHolders[application] = LeaseHolder(
            application: application,
            region: settings.region,
            fenceBound: fence.bound,
            highestEpoch: seen[application]?.epoch ?? 0,
            inherited: lease,
            nextReport: nextReport
        )
        watches[application] = period.map { FenceWatch(every: $0) }
    }

    /// The returned effects must be carried out in order.
    package mutating func handle(_ event: Event, at now: Instant) -> [Effect] {
        switch event {
        case .started: return start(at: now)
        case .connected: return report(at: now)
        case .received(let controller, let message): return handle(message, from: controller, at: now)
        case .guarantorAnswered(let outcome): return note(outcome, at: now)
        case .checkEnded(let key, let observation): return note(observation, of: key, at: now)
        case .leaseHolderEvent(let application, let event): return inform(leaseHolderOf: application, event, at: now)
        case .hookPrinted(let output): return [.send(.hookOutput(output), to: hookOwners[output.key]?.controller)]
        case .hookEnded(let status): return finish(status, at: now)
        case .promotionsChanged(let hooks):
            promotions = hooks
            return []
        case .hostMeasured(let measured): return note(measured, at: now)
        case .hostResumed: return distrustClock(at: now)
        case .fenceAdded(let fence, let period):
            guard leaseHolders[fence.application] == nil else { return [] }
            add(fence, closedAgainEvery: period)
            return start(fence.application, at: now)
        case .fenceClosedAgain(let application, let found):
            return noteClosedAgain(application, found, at: now)
        case .forcedOpen(let application):
            let permit = Permit(process: settings.savedState.process, report: nextReport)
            return inform(leaseHolderOf: application, .forcedOpen(permit), at: now)
        case .ticked: return tick(at: now)
        }
    }

    // MARK: Time

    private mutating func start(at now: Instant) -> [Effect] {
        reportDue = now
        var effects: [Effect] = []
        for application in leaseHolders.keys { effects += start(application, at: now) }
        return effects + tick(at: now)
    }

    private mutating func start(_ application: ApplicationID, at now: Instant) -> [Effect] {
        // Only a lease that is still valid passes its guarantors on: an older one may name a set that was replaced.
        // No controller has seen this process's fence yet, so it must fit the set's terms.
        if let lease = settings.savedState.inherited.first(where: { $0.application == application }), lease.end > now,
            let fence = settings.fences.first(where: { $0.application == application }), fence.defect == nil,
            fence.bound <= lease.guarantors?.terms.fenceTimeout ?? .zero
        {
            guarantees.change(application) { $0.inherit(lease) }
            passOnPromises(for: application)
        }
        let holderEffects = leaseHolders[application]?.start(at: now) ?? []
        return carryOut(holderEffects, of: application)
    }

    private mutating func tick(at now: Instant) -> [Effect] {
        var effects: [Effect] = []
        for application in leaseHolders.keys { effects += inform(leaseHolderOf: application, .woken, at: now) }
        effects += guarantees.requests(grantsEnd: { leaseHolders[$0]?.grantedUntil(at: now) }, at: now).map { .ask($0) }
        effects += closeAgainWhatIsDue(at: now)
        effects += checks.startDue(at: now).map { .run($0.key, $0.check) }
        if let reportDue, reportDue <= now { effects += report(at: now) }
        return effects
    }

    /// The earliest moment at which something has to be done.
    package func nextWake(after now: Instant) -> Instant {
        let batches: Bool = leaseHolders.count > Self.maxUnbatchedFences
        // Each tick reviews every lease, so with many fences, checks that are due at about the same time share one.
        var next: Instant = checks.nextStart(before: reportDue ?? now + reportEvery, batching: batches)
        for leaseHolder in leaseHolders.values { next = min(next, leaseHolder.leaseEnd(at: now) ?? next) }
        for watch in watches.values { next = min(next, watch.due ?? next) }
        // A batched report may fall due while the shell sleeps.
        if batches { next = min(next, now + Self.minBatchInterval) }
        return next
    }

    // MARK: Reports

    private mutating func report(at now: Instant) -> [Effect] {
        let leases = leaseHolders.values.map { $0.report(at: now) }
        let report = AgentReport(
            process: settings.savedState.process,
            number: nextReport,
            checks: checks.reports(at: now),
            leases: leases,
            guarantees: guarantees.all.values.map { $0.report(at: now) },
            host: hostReport,
            assignmentVersion: assignmentVersion
        )
        for application in leaseHolders.keys {
            leaseHolders.change(application) { _ = $0.handle(.reportSent, at: now) }
        }
        nextReport = nextReport.next
        reportDue = now + reportEvery
        if isLeaseReportPostponed { (nextLeaseReport, isLeaseReportPostponed) = (now + batchInterval, false) }
        host = HostReport()
        return [.send(.report(report), to: nil)]
    }

    /// Sends an extra report without moving the next regular one: controllers may learn of the epoch only after this
    /// report.
    private mutating func reportBetween(at now: Instant) -> [Effect] {
        guard !postponeLeaseReport(at: now) else { return [] }
        let due = reportDue
        defer { reportDue = due }
        return report(at: now)
    }

    private mutating func reportLease(at now: Instant) -> [Effect] {
        postponeLeaseReport(at: now) ? [] : report(at: now)
    }

    /// Hundreds of applications may move together, and each report renews all of their leases. So after the first change, an agent
    /// with many fences batches further ones.
    ///
    /// - Returns: whether the report was postponed.
    private mutating func postponeLeaseReport(at now: Instant) -> Bool {
        guard leaseHolders.count > Self.maxUnbatchedFences, now < nextLeaseReport else {
            nextLeaseReport = now + batchInterval
            return false
        }
        reportDue = min(reportDue ?? nextLeaseReport, nextLeaseReport)
        isLeaseReportPostponed = true
        return true
    }

    /// Grows with the cost of a report. Otherwise, reporting the fences that overload has closed would prolong it.
    private var batchInterval: Duration { max(Self.minBatchInterval, .milliseconds(4 * leaseHolders.count)) }

    private static var maxUnbatchedFences: Int { 10 }
    private static var minBatchInterval: Duration { .milliseconds(100) }

    private var hostReport: HostReport {
        var report = host
        for leaseHolder in leaseHolders.values where leaseHolder.timesFoundOpen > 0 {
            report.fencesFoundOpen[leaseHolder.application] = UInt64(leaseHolder.timesFoundOpen)
        }
        return report
    }

    // MARK: Checks

    private mutating func adopt(_ assignment: CheckAssignment, at now: Instant) {
        guard assignment.version > assignmentVersion else { return }
        assignmentVersion = assignment.version
        reportEvery = max(assignment.reportEvery, Self.minReportInterval)
        checks.replace(with: assignment.checks, at: now)
    }

    /// A controller may ask for less load, never for a flood.
    private static var minReportInterval: Duration { .milliseconds(50) }

    private mutating func note(_ observation: Observation, of key: CheckKey, at now: Instant) -> [Effect] {
        checks.take(observation, of: key, at: now) ? reportChange(at: now) : []
    }

    /// A status change is reported at once. But each report carries all checks, and hundreds may change together: one
    /// report per change would keep controllers from granting. So after the first, an agent with many checks batches
    /// further changes for one millisecond per check.
    private mutating func reportChange(at now: Instant) -> [Effect] {
        guard checks.count > Self.maxUnbatchedChecks, now < nextChangeReport else {
            nextChangeReport = now + .milliseconds(checks.count)
            return report(at: now)
        }
        reportDue = min(reportDue ?? nextChangeReport, nextChangeReport)
        return []
    }

    private static var maxUnbatchedChecks: Int { 100 }

    private mutating func note(_ measured: HostReport, at now: Instant) -> [Effect] {
        host.loopLag = max(host.loopLag, measured.loopLag)
        host.clockStepMilliseconds += measured.clockStepMilliseconds
        guard measured.clockStepMilliseconds > Self.tolerableClockStep else { return [] }
        return distrustClock(at: now)
    }

    /// A wall clock that jumps ahead by more than this shows that the machine was stopped (safety contract, 3.1).
    private static var tolerableClockStep: Int64 { 500 }

    // MARK: Controllers

    private mutating func handle(
        _ message: ControllerMessage,
        from controller: ControllerID,
        at now: Instant
    ) -> [Effect] {
        switch message {
        case .ack(let ack): return handle(ack, from: controller, at: now)
        case .assignment(let assignment):
            adopt(assignment, at: now)
            return tick(at: now)
        case .hookOrder(let request): return handle(request, from: controller, at: now)
        case .hookStop(let key): return [.stopHook(key)]
        case .refusal: return []
        }
    }

    /// When a new epoch starts in this region, its leases are requested at once, because clients are waiting.
    private mutating func handle(_ ack: ReportAck, from controller: ControllerID, at now: Instant) -> [Effect] {
        guard ack.process == settings.savedState.process else { return [] }
        checks.take(ack, at: now)
        let hasBegun = ack.leases.contains { answer in
            let known = leaseHolders[answer.application]?.highestEpoch
            return answer.assignment.region == settings.region && known.map { $0 < answer.assignment.epoch } ?? false
        }
        let mustAttest: Bool = obey(ack.guarantees, at: now)
        let effects = ack.leases.flatMap { answer in
            var answer = answer
            // After a restore, no commit has waited for this agent's promise.
            if guarantees.all[answer.application]?.hasPromised(before: answer.assignment.epoch, at: now) == true {
                answer.grant = nil
            }
            if let order = answer.permit, order.action == .hold, order.permit.process != ack.process,
                !isPlanted(.anyProcessTakesPermits)
            {
                answer.permit = nil
            }
            answer.awaitedPromotions.removeAll { promotions[answer.application]?.contains($0) != true }
            return inform(
                leaseHolderOf: answer.application,
                .answered(controller: controller, report: ack.number, answer),
                at: now
            )
        }
        return hasBegun || mustAttest ? effects + reportBetween(at: now) : effects
    }

    /// Why a hook request is stale and must not run or continue (rule S3); `nil` if it may.
    package func refusal(of request: HookRequest) -> Refusal? {
        request.refusal(by: seen[request.application] ?? HighestSeen(application: request.application))
    }

    /// The leader's first hook request may announce a new epoch before any ack does.
    private mutating func handle(_ request: HookRequest, from controller: ControllerID, at now: Instant) -> [Effect] {
        var known = seen[request.application] ?? HighestSeen(application: request.application)
        if let refusal = refusal(of: request) {
            return [.send(.hookStatus(HookStatus(key: request.key, state: .refused(refusal))), to: controller)]
        }
        hookOwners[request.key] = (controller, request)
        guard request.term > known.term || request.epoch > known.epoch else { return [.carryOut(request)] }
        let hasBegun = request.epoch > known.epoch && leaseHolders[request.application] != nil
        known.term = request.term
        known.epoch = max(known.epoch, request.epoch)
        seen[request.application] = known
        return [.remember(known), .carryOut(request)] + (hasBegun ? reportBetween(at: now) : [])
    }

    /// The step after a promotion may need the fenced ports, so a promotion ends only when they are open.
    private mutating func finish(_ status: HookStatus, at now: Instant) -> [Effect] {
        let owner = hookOwners[status.key]
        if status.state != .running { hookOwners[status.key] = nil }
        guard case .succeeded = status.state, let request = owner?.request,
            promotions[request.application]?.contains(request.hook) == true
        else { return [.send(.hookStatus(status), to: owner?.controller)] }
        return inform(leaseHolderOf: request.application, .promoted(request.hook, request.epoch), at: now)
            + [.sendAfterFence(request.application, .hookStatus(status), to: owner?.controller)]
    }

    // MARK: Promises

    /// Answers a guardian's request for promises.
    package mutating func answer(_ request: PromiseRequest, of guardian: AgentID, at now: Instant) -> PromiseAnswer {
        guarantees.answer(request, of: guardian, highestEpoch: { seen[$0]?.epoch ?? 0 }, at: now)
    }

    /// - Returns: whether it has stopped as a guarantor for a proposal, whose commit waits for that report.
    private mutating func obey(_ orders: [GuaranteeOrder], at now: Instant) -> Bool {
        var mustAttest: Bool = false
        for order in orders {
            let before: ProposalNumber? = guarantees.all[order.application]?.stoppedFor
            guarantees.obey(order, at: now)
            passOnPromises(for: order.application)
            guard let after = guarantees.all[order.application], after.used == nil else { continue }
            if after.stoppedFor != nil, after.stoppedFor != before { mustAttest = true }
        }
        return mustAttest
    }

    private mutating func note(_ outcome: PromiseOutcome, at now: Instant) -> [Effect] {
        guarantees.take(outcome)
        return outcome.versions.keys.sorted().flatMap {
            inform(leaseHolderOf: $0, .promised(PromisedLease(guarantees.all[$0])), at: now)
        }
    }

    private mutating func passOnPromises(for application: ApplicationID) {
        let promised = PromisedLease(guarantees.all[application])
        leaseHolders.change(application) { $0.note(promised) }
    }

    // MARK: Lease holders

    private mutating func inform(
        leaseHolderOf application: ApplicationID,
        _ event: LeaseHolder.Event,
        at now: Instant
    ) -> [Effect] {
        let informed = leaseHolders.change(application) { leaseHolder in
            let before = leaseHolder.fenceState
            return (before, holderEffects: leaseHolder.handle(event, at: now), after: leaseHolder.fenceState)
        }
        guard let (before, holderEffects, after) = informed else { return [] }
        let effects = carryOut(holderEffects, of: application)
        watches.change(application) { $0.follow(after, from: before, at: now) }
        // Reported at once: a controller waits for it before voting, and an operator before the next step.
        if case .releaseEnded(_, isConfirmed: true) = event { return effects + reportLease(at: now) }
        return before == after ? effects : effects + reportFence(of: application, at: now)
    }

    private mutating func reportFence(of application: ApplicationID, at now: Instant) -> [Effect] {
        switch leaseHolders[application]?.fenceState {
        case .fenced, .open: reportLease(at: now)
        case .withheld, .opening, .closing, nil: []
        }
    }

    private mutating func carryOut(_ holderEffects: [LeaseHolder.Effect], of application: ApplicationID) -> [Effect] {
        holderEffects.compactMap { effect in
            switch effect {
            case .remember(let epoch): return remember(epoch, of: application)
            case .saveLeaseForSuccessor(let lease): return .saveLeaseForSuccessor(lease, of: application)
            case .close: return .close(application)
            case .open(let until): return .open(application, until: until)
            case .extend(let until): return .extend(application, until: until)
            case .release(let permit): return .release(application, permit)
            case .wake: return nil
            }
        }
    }

    private mutating func remember(_ epoch: Epoch, of application: ApplicationID) -> Effect {
        var known = seen[application] ?? HighestSeen(application: application)
        known.epoch = max(known.epoch, epoch)
        seen[application] = known
        return .remember(known)
    }

    // MARK: Closed fences

    /// A closed fence may be opened from outside: a packet filter is flushed, a service is started by hand.
    private mutating func closeAgainWhatIsDue(at now: Instant) -> [Effect] {
        watches.keys.compactMap { application in
            watches.change(application) { $0.takeIfDue(at: now) } == true ? .closeAgain(application) : nil
        }
    }

    private mutating func noteClosedAgain(_ application: ApplicationID, _ found: ClosedAgain, at now: Instant)
        -> [Effect]
    {
        guard case .fenced = leaseHolders[application]?.fenceState else { return [] }
        switch found {
        case .wasClosed:
            watches[application]?.hasClosedAgain(at: now)
            return []
        case .wasOpen:
            watches[application]?.hasClosedAgain(at: now)
            return inform(leaseHolderOf: application, .fenceFoundOpen, at: now)
        case .failed:
            watches[application]?.hasFailed(at: now)
            return []
        }
    }

    /// The host was paused: meanwhile no lease timer ran and no fence was monitored.
    private mutating func distrustClock(at now: Instant) -> [Effect] {
        for application in guarantees.all.keys {
            guarantees.change(application) { $0.forgetPromises(at: now) }
            passOnPromises(for: application)
        }
        let fencing = leaseHolders.keys.flatMap { inform(leaseHolderOf: $0, .hostPaused, at: now) }
        for application in watches.keys { watches[application]?.bringForward(to: now) }
        return fencing + closeAgainWhatIsDue(at: now)
    }
}

extension HookRequest {
    /// Why the request is stale; `nil` if it is not.
    fileprivate func refusal(by known: HighestSeen) -> Refusal? {
        if term < known.term, !isPlanted(.staleTermsAreObeyed) {
            return Refusal(.staleTerm, "term \(term) is over; this agent has had commands of term \(known.term)")
        }
        if epoch < known.epoch {
            return Refusal(.staleEpoch, "epoch \(epoch) is over; this agent knows epoch \(known.epoch)")
        }
        return nil
    }
}
