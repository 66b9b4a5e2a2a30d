import Domain

/// One application's write lease on one host: decides when writes are possible (safety contract, 3.1 rules 1 and 2).
///
/// It holds the lease while it has live grants for one epoch from a majority of the controllers, or promises from all
/// guarantors (3.18). It fences as soon as it has neither, unless it has a permit (3.9).
package struct LeaseHolder: Sendable {
    /// Whether writes are possible.
    package enum FenceState: Hashable, Sendable {
        /// Writes are impossible. Goes to `opening` or `withheld` with a lease.
        case fenced(since: ReportNumber)
        /// The lease is held, but the fence stays closed until the host's database is promoted. This does not count as
        /// fenced: the lease is stored, and may open the fence at any time. Goes to `opening`, or to `closing` without
        /// a lease.
        case withheld
        /// The fence is being lifted; writes may be possible. Goes to `open`, or to `closing` without a lease.
        case opening
        /// Writes are possible. Goes to `closing`.
        case open
        /// The fence is being closed; writes may still be possible. Goes to `fenced`.
        case closing
    }

    package enum Event: Hashable, Sendable {
        /// A report is sent now, with the number that ``nextReport`` had.
        case reportSent
        /// A controller answered a report of this process.
        case answered(controller: ControllerID, report: ReportNumber, LeaseAnswer)
        /// The guarantors, or their promises, have changed.
        case promised(PromisedLease)
        /// The fence has closed: writes are impossible.
        case fenceClosed
        /// The fence was believed closed, was found open, and has been closed again.
        case fenceFoundOpen
        /// The result of `open` or `extend`: the deadline until which the fence lets writes through; `nil` if it does
        /// not.
        case fenceOpened(until: Instant?)
        /// A renewal found that the fence's deadline had briefly expired.
        case fenceLapsed
        /// The hook of a promotion has succeeded on this host.
        case promoted(HookName, Epoch)
        /// The host was paused, so its clock may not have counted down the lease.
        case hostPaused
        /// An operator on the host has accepted the risk of opening the fence without the controllers.
        case forcedOpen(Permit)
        /// Whether the fence has yet to deliver a permission without a deadline. It keeps trying, and stays open meanwhile.
        case failOpenPending(Bool)
        /// The result of `release`.
        case releaseEnded(Permit, isConfirmed: Bool)
        /// The time given by `wake` has come.
        case woken
    }

    /// Effects must be carried out serially, in order.
    package enum Effect: Hashable, Sendable {
        /// Persist before any later effect.
        case remember(Epoch)
        /// Persist for a successor of this process, before any later effect; `nil` removes the saved lease.
        case saveLeaseForSuccessor(InheritedLease?)
        case close
        case open(until: Instant)
        case extend(until: Instant)
        /// Have the fence confirm that all its write permissions expire.
        case release(Permit)
        case wake(at: Instant)
    }

    package let application: ApplicationID
    package let region: RegionID
    /// The time within which this host's fence is guaranteed to close. Grants with a shorter fence timeout are ignored.
    package let fenceBound: Duration
    package private(set) var fenceState: FenceState
    package private(set) var nextReport: ReportNumber
    package private(set) var highestEpoch: Epoch
    /// The last assignment under the highest epoch; `nil` until a controller has reported one.
    package private(set) var assignment: Assignment?
    /// How often the closed fence was found open.
    package private(set) var timesFoundOpen = 0
    private var grants = HeldGrants()
    private var promises = PromisedLease(nil)
    private var requestedUntil: Instant?
    /// The deadline that the fence has confirmed. One that was only requested may not have reached the kernel.
    private var confirmedUntil = Instant.boot
    private var closings = FenceClosingHistory()
    private var promotions = AwaitedPromotions()
    private var permit = HeldPermit()
    /// The open fence is changing between a deadline and none. No renewal may overtake that.
    private var isChangingMode: Bool = false
    private var isFailOpenPending: Bool = false
    /// When a fence under a permit is next opened or restored.
    private var permitDue: Instant = .boot

    /// Starts fenced, unless the previous process saved a lease that is still valid.
    package init(
        application: ApplicationID,
        region: RegionID,
        fenceBound: Duration,
        highestEpoch: Epoch,
        inherited: InheritedLease?,
        nextReport: ReportNumber = 1
    ) {
        self.application = application
        self.region = region
        self.fenceBound = fenceBound
        self.highestEpoch = highestEpoch
        self.nextReport = nextReport
        fenceState = .closing
        guard let inherited, inherited.epoch >= highestEpoch else { return }
        self.highestEpoch = inherited.epoch
        grants.inherit(inherited)
        if let held = inherited.permit {
            permit.take(held, isEmergency: inherited.isEmergency == true)
        } else if let awaited = inherited.awaitedPromotions {
            promotions.take(awaited, in: inherited.epoch)
        } else {
            confirmedUntil = inherited.end
        }
    }

    /// Takes the promises without a review, which the next event makes.
    mutating func note(_ promised: PromisedLease) { promises = promised }

    /// The first effects after the start.
    package mutating func start(at now: Instant) -> [Effect] {
        if permit.current != nil {
            // It is open already, so a full disk must not close it.
            (fenceState, requestedUntil, confirmedUntil) = (.open, .never, .never)
            return review(at: now)
        }
        if let end = leaseEnd(at: now) { return lift(until: end, at: now) }
        if confirmedUntil > .boot { closings.noteClosed(by: .agentDown, under: highestEpoch, at: confirmedUntil) }
        return fence()
    }

    package mutating func handle(_ event: Event, at now: Instant) -> [Effect] {
        switch event {
        case .reportSent:
            grants.noteSent(nextReport, at: now)
            nextReport = nextReport.next
            return []
        case .answered(let controller, let report, let answer):
            return handle(answer, from: controller, report: report, at: now)
        case .promised(let promised):
            promises = promised
            return review(at: now)
        case .fenceClosed:
            return noteClosed() + release(at: now)
        case .fenceFoundOpen:
            return noteFoundOpen()
        case .fenceOpened(let deadline):
            return noteOpened(until: deadline, at: now)
        case .fenceLapsed:
            noteLapse(at: now)
            return []
        case .promoted(let hook, let epoch):
            promotions.noteDone(hook, in: epoch)
            return review(at: now)
        case .hostPaused:
            return distrustClock(at: now)
        case .forcedOpen(let own):
            if permit.current == nil { permit.take(own, isEmergency: true) }
            return review(at: now)
        case .failOpenPending(let isPending):
            isFailOpenPending = isPending
            return []
        case .releaseEnded(let ended, let isConfirmed):
            permit.endRelease(of: ended, isConfirmed: isConfirmed, at: now)
            return []
        case .woken:
            return review(at: now)
        }
    }

    // MARK: Answers

    private mutating func handle(
        _ answer: LeaseAnswer,
        from controller: ControllerID,
        report: ReportNumber,
        at now: Instant
    ) -> [Effect] {
        var effects: [Effect] = []
        let before = (highestEpoch, grants.proposalHeard)
        if answer.assignment.epoch > highestEpoch {
            highestEpoch = answer.assignment.epoch
            effects.append(.remember(highestEpoch))
        }
        if answer.assignment.epoch == highestEpoch { assignment = answer.assignment.merged(with: assignment) }
        if let proposal = answer.openProposal, answer.assignment.epoch == highestEpoch {
            grants.noteOpen(proposal)
            // It granted after the fence had closed, before it agreed to the proposal. Its vote needs a later `fencedSince`
            // (rule 3), or it would wait for that grant to expire.
            if case .fenced = fenceState, answer.grant == nil, grants.hasGrant(from: controller) { confirmClosed() }
        }
        if let grant = answer.grant, answer.assignment.region == region, grant.epoch >= highestEpoch,
            grant.terms.fenceTimeout >= fenceBound
        {
            grants.count(grant, from: controller, report: report, at: now)
        }
        promotions.take(answer.awaitedPromotions, in: answer.assignment.epoch)
        let hadPermit: Bool = permit.current != nil
        if let order = answer.permit, answer.assignment.epoch == highestEpoch {
            permit.obey(order, hasLease: leaseEnd(at: now) != nil)
        }
        if let assignment, assignment.region != region { permit.giveUp() }
        if permit.isEmergency, leaseEnd(at: now) != nil || answer.openProposal != nil { permit.giveUp() }
        // Fencing because of a new proposal, a later epoch or a revoked permit is planned, so it is not recorded as an unplanned closing.
        if hadPermit || before != (highestEpoch, grants.proposalHeard), isLifted, permittedUntil(at: now) == nil {
            return effects + fence()
        }
        return effects + review(at: now)
    }

    // MARK: The fence

    /// Re-evaluates the lease and opens, extends or closes the fence accordingly.
    private mutating func review(at now: Instant) -> [Effect] { reviewFence(at: now) + release(at: now) }

    private mutating func reviewFence(at now: Instant) -> [Effect] {
        let end = permittedUntil(at: now)
        switch fenceState {
        case .fenced where end == .never && now < permitDue: return [.wake(at: permitDue)]
        case .fenced: return end.map { lift(until: $0, at: now) } ?? []
        case .withheld:
            guard let end else { return fence() }
            return isDue(until: end, at: now) || !promotions.isWaiting(in: highestEpoch)
                ? lift(until: end, at: now) : [.wake(at: end)]
        case .opening:
            guard let end else { return fence(unplanned: .leaseExpired, at: now) }
            return [.wake(at: end)]
        case .open:
            guard let end else { return fence(unplanned: .leaseExpired, at: now) }
            guard now < confirmedUntil else { return fence(unplanned: .renewalFailed, at: now) }
            return stay(open: end, at: now)
        case .closing: return []
        }
    }

    private mutating func lift(until end: Instant, at now: Instant) -> [Effect] {
        fenceState = promotions.isWaiting(in: highestEpoch) && end != .never ? .withheld : .opening
        let promise = request(until: end, at: now)
        guard fenceState == .opening else {
            return [.saveLeaseForSuccessor(inheritableLease(at: now)), .wake(at: promise)]
        }
        return [.saveLeaseForSuccessor(inheritableLease(at: now)), .open(until: promise), .wake(at: promise)]
    }

    /// - Returns: the next deadline for the fence.
    private mutating func request(until end: Instant, at now: Instant) -> Instant {
        let promise: Instant = end == .never ? end : min(end, now + LeaseTerms.maxPromise)
        requestedUntil = promise
        if end == .never { permitDue = now + HeldPermit.interval }
        return promise
    }

    /// A long lease is passed to the fence in slices, the next one when a third of the current slice has elapsed.
    private func isDue(until end: Instant, at now: Instant) -> Bool {
        guard end != .never else { return permitDue <= now }
        let promised = requestedUntil ?? .boot
        return end <= now + LeaseTerms.maxPromise
            ? end > promised : now + LeaseTerms.maxPromise * 2 / 3 >= promised
    }

    private mutating func stay(open end: Instant, at now: Instant) -> [Effect] {
        guard !isChangingMode else { return [.wake(at: end)] }
        guard (end == .never) == (requestedUntil == .never) else {
            // Unlike a renewal, `open` waits for the disk: a successor must find the same mode.
            isChangingMode = true
            let promise: Instant = request(until: end, at: now)
            return [.saveLeaseForSuccessor(inheritableLease(at: now)), .open(until: promise), .wake(at: promise)]
        }
        guard isDue(until: end, at: now) else { return [.wake(at: min(end, requestedUntil ?? .boot))] }
        let promise = request(until: end, at: now)
        return [.saveLeaseForSuccessor(inheritableLease(at: now)), .extend(until: promise), .wake(at: promise)]
    }

    /// A permit is released only once the disk and the fence have been updated.
    private mutating func release(at now: Instant) -> [Effect] {
        guard fenceState != .opening, fenceState != .closing, !isChangingMode, requestedUntil != .never else {
            return []
        }
        return permit.beginRelease(at: now).map { [.release($0)] } ?? []
    }

    /// Closing waits for no disk. But the fence counts as closed only after the stored lease is removed, so that no successor opens it
    /// again: `fenceClosed` is reported after both.
    private mutating func fence() -> [Effect] {
        fenceState = .closing
        (requestedUntil, confirmedUntil, isChangingMode) = (nil, .boot, false)
        return [.close, .saveLeaseForSuccessor(nil)]
    }

    /// Recorded only if the fence had been open. If its deadline expired earlier, writes stopped at that time.
    private mutating func fence(unplanned cause: UnplannedClosings.Cause, at now: Instant) -> [Effect] {
        if confirmedUntil > .boot { closings.noteClosed(by: cause, under: highestEpoch, at: min(now, confirmedUntil)) }
        return fence()
    }

    private mutating func noteLapse(at now: Instant) {
        guard fenceState == .open else { return }
        closings.noteClosed(by: .renewalFailed, under: highestEpoch, at: now)
    }

    /// Whether there is something to close.
    private var isLifted: Bool {
        switch fenceState {
        case .withheld, .opening, .open: true
        case .fenced, .closing: false
        }
    }

    private mutating func noteClosed() -> [Effect] {
        guard fenceState == .closing else { return [] }
        fenceState = .fenced(since: nextReport)
        if !isPlanted(.grantsCountWhileClosing) { grants.forget(before: nextReport) }
        return []
    }

    /// Earlier reports about the fence prove nothing now: the fence counts as closed from this moment.
    private mutating func noteFoundOpen() -> [Effect] {
        guard case .fenced = fenceState else { return [] }
        timesFoundOpen += 1
        confirmClosed()
        return []
    }

    /// Gives up the grants for all reports so far. The fence must be closed.
    private mutating func confirmClosed() {
        fenceState = .fenced(since: nextReport)
        grants.forget(before: nextReport)
    }

    /// Drops all grants, because their deadlines were measured on a clock that stood still.
    ///
    /// A fence that is already closing is not closed twice: the second completion could arrive after the fence had
    /// reopened, and be mistaken for the completion of a third close.
    private mutating func distrustClock(at now: Instant) -> [Effect] {
        grants.forget(before: nextReport)
        return isLifted && permit.current == nil ? fence(unplanned: .clockJumped, at: now) : []
    }

    private mutating func noteOpened(until deadline: Instant?, at now: Instant) -> [Effect] {
        guard fenceState == .opening || fenceState == .open else { return [] }
        guard let end = permittedUntil(at: now) else { return fence(unplanned: .leaseExpired, at: now) }
        guard let deadline else { return fence(unplanned: .renewalFailed, at: now) }
        // A slow disk has delayed the first opening beyond its deadline, but the lease has been renewed meanwhile.
        if deadline <= now, confirmedUntil == .boot { return lift(until: end, at: now) }
        (fenceState, confirmedUntil) = (.open, deadline)
        if deadline == requestedUntil { isChangingMode = false }
        closings.noteOpen(at: now)
        return review(at: now)
    }
}

extension LeaseHolder.FenceState {
    /// Whether a write may get through.
    package var allowsWrites: Bool {
        switch self {
        case .fenced: false
        case .withheld, .opening, .open, .closing: true
        }
    }
}

extension Assignment {
    /// Merges two controllers' views of the same epoch: it is activated if either reports so.
    fileprivate func merged(with other: Assignment?) -> Assignment {
        guard let other, other.epoch == epoch else { return self }
        return Assignment(
            epoch: epoch,
            region: region,
            activatedEpoch: max(activatedEpoch, other.activatedEpoch)
        )
    }
}

extension LeaseHolder {
    /// Until when a permit or a lease allows writes; `nil` if neither does.
    package func permittedUntil(at now: Instant) -> Instant? { permit.current == nil ? leaseEnd(at: now) : .never }

    package var failOpen: FailOpenReport {
        FailOpenReport(
            held: permit.current,
            isInEffect: permit.current != nil && confirmedUntil == .never && !isChangingMode && !isFailOpenPending,
            released: permit.released
        )
    }

    /// When the lease for the highest epoch expires; `nil` without one.
    package func leaseEnd(at now: Instant) -> Instant? {
        let granted: Instant? = grants.leaseEnd(in: highestEpoch, at: now)
        return promises.end(in: highestEpoch, at: now).map { max($0, granted ?? $0) } ?? granted
    }

    /// The same as ``permittedUntil(at:)``, but without promises.
    func grantedUntil(at now: Instant) -> Instant? {
        permit.current == nil ? grants.leaseEnd(in: highestEpoch, at: now) : .never
    }

    /// The number of valid grants beyond a majority; negative without a lease.
    package func margin(at now: Instant) -> Int { grants.margin(in: highestEpoch, at: now) }

    /// The part of the lease that a successor of this process may continue.
    func inheritableLease(at now: Instant) -> InheritedLease? {
        guard grants.controllerSet != nil || permit.current != nil || promises.set != nil else { return nil }
        var lease = InheritedLease(
            application: application,
            epoch: highestEpoch,
            controllerSet: grants.controllerSet,
            deadlines: grants.deadlines(in: highestEpoch, cappedAt: now + LeaseTerms.maxPromise),
            awaitedPromotions: fenceState == .withheld ? promotions.hooks : nil,
            permit: permit.current,
            isEmergency: permit.isEmergency
        )
        lease.guarantors = promises.isFor(highestEpoch) ? promises.set : nil
        lease.promisedUntil = promises.end(in: highestEpoch, at: now).map { min($0, now + LeaseTerms.maxPromise) }
        return lease
    }

    /// This lease holder's part of a report.
    package func report(at now: Instant) -> LeaseReport {
        LeaseReport(
            application: application,
            highestEpoch: highestEpoch,
            fencedSince: fenceState.fencedSince,
            remaining: leaseEnd(at: now).map { $0 - now },
            margin: margin(at: now),
            held: grants.answeredReports(in: highestEpoch, at: now),
            pending: permittedUntil(at: now) == nil || fenceState.fencedSince != nil || openUntil(at: now) != nil
                ? nil : fenceState == .withheld ? .promotion : .fence,
            closings: closings.report(at: now),
            failOpen: failOpen
        )
    }

    /// Until when writes are known to get through: the lease is valid and the fence has confirmed it. `nil` if not now.
    package func openUntil(at now: Instant) -> Instant? {
        now < confirmedUntil ? permittedUntil(at: now).map { min($0, confirmedUntil) } : nil
    }

    package var unplannedClosings: Int { closings.count }

    /// Whether `/active` answers 200: this region is active, the runbook has activated it, and the fence is open.
    package func isActive(at now: Instant) -> Bool {
        // Only an activated region gets permits, and no controller may be left to say so.
        if openUntil(at: now) == .never { return true }
        let isActivated: Bool =
            assignment.map { $0.region == region && $0.epoch == highestEpoch && $0.isActivated } ?? false
        return (isActivated || promises.isFor(highestEpoch)) && fenceState == .open && openUntil(at: now) != nil
    }
}

extension LeaseHolder.FenceState {
    /// The number of the first report after the fence had closed; `nil` while writes are possible.
    package var fencedSince: ReportNumber? {
        switch self {
        case .fenced(let since): since
        case .withheld, .opening, .open, .closing: nil
        }
    }
}
