import Domain

/// One controller's grants for one application, and the promise that it makes by voting
/// (safety contract, 3.1 rules 1, 3, 5, 6).
///
/// A vote confirms that no grant of this controller for the epoch is valid. From before it is sent until its withdrawal is known
/// to be stored, nothing is granted.
package struct LeaseGrantor: Sendable {
    package let application: ApplicationID
    package let process: ProcessNumber
    package let controller: ControllerID
    package private(set) var snapshot: ApplicationSnapshot
    package private(set) var vote = VoteState.none
    private var controllerSet: ControllerSetDescription
    /// The grants of the current epoch by agent process, kept until they have expired on any clock.
    private var ledger: [AgentProcess: LedgerEntry] = [:]
    private var agreesTo: ProposalNumber?
    /// The highest epoch that each agent has reported, where the store has not reached it.
    private var laterEpochs: [AgentID: Epoch] = [:]
    /// The epoch that each agent reported first.
    private var firstClaims: [AgentID: Epoch] = [:]
    private var drained: Set<AgentID> = []
    private var heldEpoch: Epoch = 0
    private var sequence: VoteSequence
    /// The plan's fencing mode. Without a plan there are no grants and no votes.
    private var guarding: Guarding?
    /// The longest terms that are known to be stored.
    private var storedTerms: LeaseTerms
    /// The hand-over grants, set when shutdown begins. After that, this process issues no other grants.
    private var handedOver: [HandOver.Entry]?
    /// A store request is in flight; the next one waits for its response.
    private var awaitsStore = false
    private var awaitsTerms = false
    /// The earliest time to retry a failed store request.
    private var retryAt = Instant.boot
    /// The earliest time to recast a vote that the store refused: it may refuse the next one too.
    private var castAgainAt = Instant.boot
    /// When to next prune lease holders that are long gone.
    private var pruneAt = Instant.boot
    /// No vote can be cast before then, unless a lease holder reports that it has fenced.
    private var provableFrom = Instant.boot
    /// Until then, grants issued under an earlier controller set may be valid.
    private var earlierSetsGrantUntil: Instant
    /// Until then, lease holders that this process does not know may write under grants of its predecessor (rule 6).
    private let unknownHoldersExpireAt: Instant
    /// Until then, hand-over grants of earlier processes may be valid.
    private var inheritedUntil = Instant.boot
    /// Until then, writes may have been possible that the ledger no longer accounts for.
    private var pastWritesEnd: Instant = .boot
    private let startedAt: Instant

    /// - Parameters:
    ///   - application: what the grants and votes are for.
    ///   - registration: what the first transaction of this process returned.
    ///   - snapshot: what that transaction read.
    ///   - now: a time no earlier than when that transaction was sent.
    package init(
        application: ApplicationID,
        registration: LeaseRegistration,
        snapshot: ApplicationSnapshot,
        at now: Instant
    ) {
        self.application = application
        self.snapshot = snapshot
        controller = registration.controller
        process = registration.process
        controllerSet = registration.controllerSet
        storedTerms = registration.longestTerms
        sequence = snapshot.sequences[registration.controller] ?? 0
        startedAt = now
        unknownHoldersExpireAt = now + registration.longestTerms.maxHold
        earlierSetsGrantUntil = unknownHoldersExpireAt
        inherit(registration.handOver, at: now)
    }

    package mutating func handle(_ event: Event, at now: Instant) -> [Effect] {
        notePastWrites(at: now)
        switch event {
        case .snapshotChanged(let snapshot): learn(snapshot)
        case .agreed(let proposal, let agrees): note(agrees, to: proposal)
        case .guardingChanged(let newer): guarding = newer
        case .drainsChanged(let agents): drained = agents
        case .holdChanged(let epoch): heldEpoch = epoch
        case .raiseEnded(let terms): noteRaised(terms, at: now)
        case .voteEnded(let cast, let result): note(result, of: cast, at: now)
        case .withdrawalEnded(let result): note(result, at: now)
        case .woken: break
        }
        return review(at: now)
    }

    /// The answer to a report, with a grant where one may be given.
    package mutating func answer(to leaseHolder: ReportingLeaseHolder, at now: Instant) -> (LeaseAnswer, [Effect]) {
        let mayExpireSooner = noteHeard(leaseHolder, at: now)
        prune(at: now)
        var answer: LeaseAnswer = answerWithoutGrant
        if let terms = grantableTerms(for: leaseHolder) {
            enterGrant(to: leaseHolder.process, for: leaseHolder.report, terms: terms, at: now)
            answer.grant = Grant(
                epoch: snapshot.assignment.epoch,
                terms: terms,
                controllerSet: controllerSet,
                proposalsOver: snapshot.proposalsOver
            )
        }
        // While this controller agrees to a proposal, a review scans the whole ledger, so it is skipped if nothing
        // changed.
        return (answer, mayExpireSooner || !isAgreed || provableFrom <= now ? review(at: now) : [])
    }

    /// Epochs above the given one that lease holders reported before they heard of the current epoch.
    package func claims(above epoch: Epoch) -> [EpochClaim] {
        firstClaims.filter { $0.value > epoch && $0.value < snapshot.assignment.epoch }
            .map { EpochClaim(agent: $0.key, epoch: $0.value) }
            .sorted { $0.agent < $1.agent }
    }

    /// Lease holders that know an epoch above the store's: the store was rolled back, this controller's view of it
    /// lags, or they are wrong. Nothing is granted until that is resolved (rule 8).
    ///
    /// One agent must not be able to stop an application forever, so an operator can declare it wrong by draining it.
    /// If the store really was rolled back, every holder that was active then reports the same, so draining one opens
    /// nothing.
    package var leaseHoldersAhead: [EpochClaim] {
        laterEpochs.filter { !drained.contains($0.key) }
            .map { EpochClaim(agent: $0.key, epoch: $0.value) }
            .sorted { $0.agent < $1.agent }
    }

    /// Grants carry this set from now on. A message with an earlier set is stale and is ignored.
    package mutating func adopt(_ set: ControllerSetDescription) {
        guard set.version > controllerSet.version else { return }
        controllerSet = set
        earlierSetsGrantUntil = ledger.values.map(\.expiresAt).reduce(unknownHoldersExpireAt, max)
    }

    /// Whether this controller grants under this set version or a later one, and all grants under earlier ones have
    /// expired, including those of its earlier processes (rule 7).
    package func grantsNothing(before version: ControllerSetVersion, at now: Instant) -> Bool {
        controllerSet.version >= version && earlierSetsGrantUntil <= now
    }
}

// MARK: Grants

extension LeaseGrantor {
    /// The terms to grant under, or `nil` if nothing may be granted.
    ///
    /// Terms longer than the stored ones wait for the store; until then the stored ones are granted, because a gap
    /// would fence.
    private func grantableTerms(for leaseHolder: ReportingLeaseHolder) -> LeaseTerms? {
        guard case .leases(let wanted, _) = guarding, leaseHolder.hasSoundFence, mayGrant, handedOver == nil,
            leaseHolder.region == snapshot.assignment.region, isGrantable
        else { return nil }
        let terms = LeaseTerms(
            ttl: min(wanted.ttl, storedTerms.ttl),
            fenceTimeout: min(wanted.fenceTimeout, storedTerms.fenceTimeout)
        )
        return terms.ttl > .zero ? terms : nil
    }

    /// Whether the epoch is one that may be granted at all (rule 8).
    private var isGrantable: Bool {
        snapshot.assignment.epoch > heldEpoch
            && (laterEpochs.isEmpty || leaseHoldersAhead.isEmpty || isPlanted(.laterEpochsAreIgnored))
    }

    /// Whether there is no vote, and none is about to be cast.
    private var mayGrant: Bool {
        switch vote {
        case .none: !isAgreed
        case .casting, .standing: false
        case .withdrawing: isPlanted(.grantsBeforeItIsWithdrawn)
        }
    }

    /// Whether nothing of this controller's own keeps a guardian from its grants.
    var isGranting: Bool { mayGrant && snapshot.openProposal == nil && handedOver == nil }

    /// Whether this controller agrees to the proposal that is open: it has stopped granting.
    private var isAgreed: Bool { snapshot.openProposal != nil && snapshot.openProposal?.number == agreesTo }

    /// - Returns: whether the report may have shortened the validity of the holder's grants.
    private mutating func noteHeard(_ leaseHolder: ReportingLeaseHolder, at now: Instant) -> Bool {
        let agent = leaseHolder.process.agent
        firstClaims[agent] = firstClaims[agent] ?? leaseHolder.lease.highestEpoch
        if leaseHolder.lease.highestEpoch > snapshot.assignment.epoch {
            laterEpochs[agent] = max(laterEpochs[agent] ?? 0, leaseHolder.lease.highestEpoch)
        }
        guard var entry = ledger[leaseHolder.process] else { return false }
        let (fencedSince, left) = (entry.fencedSince, entry.left)
        entry.heardAt = now
        entry.fencedSince = max(entry.fencedSince, self.fencedSince(leaseHolder))
        entry.noteHeldGrant(for: leaseHolder.lease.held[controller] ?? 0, at: now)
        ledger[leaseHolder.process] = entry
        return entry.fencedSince != fencedSince || entry.left != left
    }

    private func fencedSince(_ leaseHolder: ReportingLeaseHolder) -> ReportNumber {
        guard let since = leaseHolder.lease.fencedSince else { return 0 }
        return isPlanted(.confirmsByTheLatestReport) ? leaseHolder.report : since
    }

    /// Renewals are entered late, so neither the time nor the report may go back.
    mutating func enterGrant(to holder: AgentProcess, for report: ReportNumber, terms: LeaseTerms, at time: Instant) {
        let old: LedgerEntry? = ledger[holder]
        ledger[holder] = LedgerEntry(
            grantedAt: max(time, old?.grantedAt ?? time),
            report: max(report, old?.report ?? 0),
            terms: terms.union(old?.terms ?? terms),
            fencedSince: old?.fencedSince ?? 0,
            heardAt: max(time, old?.heardAt ?? time),
            left: old?.left
        )
    }

    /// Drops processes whose grants have expired and that no longer report. This only frees memory, so it runs rarely.
    private mutating func prune(at now: Instant) {
        guard pruneAt <= now else { return }
        pruneAt = now + Self.pruneInterval
        guard ledger.values.contains(where: { $0.isOver(at: now) }) else { return }
        notePastWrites(at: now)
        ledger = ledger.filter { !$0.value.isOver(at: now) }
    }

    /// Keeps ``grantsEnd`` from going back when the ledger is pruned, the epoch ends, or the plan begins to use leases.
    private mutating func notePastWrites(at now: Instant) { pastWritesEnd = min(now, grantsEnd ?? now) }

    private static var pruneInterval: Duration { .seconds(10) }

    private mutating func noteRaised(_ terms: LeaseTerms?, at now: Instant) {
        awaitsTerms = false
        if let terms { storedTerms = storedTerms.union(terms) } else { retryAt = now + Self.retryPause }
    }

    /// Long enough not to hammer a struggling store, but short compared with a lease.
    private static var retryPause: Duration { .milliseconds(250) }
}

// MARK: The vote

extension LeaseGrantor {
    /// Adopts the store's state. Closing a proposal ends its votes, and it never reopens: a snapshot that shows it open
    /// is stale.
    private mutating func learn(_ newer: ApplicationSnapshot) {
        guard newer.assignment.epoch >= snapshot.assignment.epoch, newer.proposalsOver >= snapshot.proposalsOver,
            newer.lastProposal >= snapshot.lastProposal
        else { return }
        sequence = max(sequence, newer.sequences[controller] ?? 0)
        let epochMoved = newer.assignment.epoch > snapshot.assignment.epoch
        snapshot = newer
        if let voted = votedProposal, epochMoved || newer.proposalsOver >= voted { vote = .none }
        if epochMoved { forgetEndedEpoch() }
    }

    private var votedProposal: ProposalNumber? {
        switch vote {
        case .casting(let vote), .standing(let vote): vote.proposal
        case .none, .withdrawing: nil
        }
    }

    /// An epoch that has ended is never granted again, so its grants need not be waited for: lease holders count grants
    /// of one epoch only, and a majority of controllers has promised that theirs have expired.
    private mutating func forgetEndedEpoch() {
        vote = .none
        agreesTo = nil
        ledger = [:]
        laterEpochs = laterEpochs.filter { $0.value > snapshot.assignment.epoch }
    }

    private mutating func note(_ agrees: Bool, to proposal: ProposalNumber) {
        if agrees {
            agreesTo = proposal
        } else if agreesTo == proposal {
            agreesTo = nil
        }
    }

    private mutating func note(_ result: StoreResult, of cast: Vote, at now: Instant) {
        awaitsStore = false
        guard vote == .casting(cast) else { return }
        switch result {
        case .stored: vote = .standing(cast)
        case .refused:
            vote = .withdrawing
            castAgainAt = now + Self.retryPause
        case .unknown: retryAt = now + Self.retryPause
        }
    }

    private mutating func note(_ result: WithdrawalResult, at now: Instant) {
        awaitsStore = false
        guard vote == .withdrawing else { return }
        switch result {
        case .stored(let next):
            sequence = max(sequence, next)
            vote = .none
        case .refused, .unknown: retryAt = now + Self.retryPause
        }
    }

    /// Returns the effects that the current state requires, one store request at a time.
    private mutating func review(at now: Instant) -> [Effect] {
        guard now >= retryAt else { return [.wake(at: retryAt)] }
        return raiseTermsIfNeeded() + reviewVote(at: now)
    }

    private mutating func raiseTermsIfNeeded() -> [Effect] {
        guard case .leases(let wanted, _) = guarding, !awaitsTerms, storedTerms.union(wanted) != storedTerms else {
            return []
        }
        awaitsTerms = true
        return [.raiseTerms(storedTerms.union(wanted))]
    }

    private mutating func reviewVote(at now: Instant) -> [Effect] {
        switch vote {
        case .none: return castIfProven(at: now)
        case .casting(let cast): return isAgreed ? sendToStore(.cast(cast)) : withdraw()
        case .standing: return isAgreed ? [] : withdraw()
        case .withdrawing: return withdraw()
        }
    }

    private mutating func sendToStore(_ effect: Effect) -> [Effect] {
        guard !awaitsStore else { return [] }
        awaitsStore = true
        return [effect]
    }

    /// A vote whose outcome is not known stands until its withdrawal is stored.
    private mutating func withdraw() -> [Effect] {
        vote = .withdrawing
        return sendToStore(.withdraw(epoch: snapshot.assignment.epoch))
    }

    private mutating func castIfProven(at now: Instant) -> [Effect] {
        guard isAgreed, let proposal = snapshot.openProposal, proposal.epoch == snapshot.assignment.epoch else {
            return []
        }
        let provenAt = provenAt(proposal.proof, at: now)
        provableFrom = provenAt ?? .boot
        guard let provenAt else { return [] }
        guard castAgainAt <= now else { return [.wake(at: castAgainAt)] }
        guard provenAt <= now else { return [.wake(at: provenAt)] }
        let cast = Vote(
            controller: controller,
            process: process,
            sequence: sequence,
            application: application,
            epoch: proposal.epoch,
            proposal: proposal.number
        )
        vote = .casting(cast)
        return sendToStore(.cast(cast))
    }

    private var unknownHoldersMayWriteUntil: Instant {
        isPlanted(.strangersAreNotWaitedFor) ? .boot : max(unknownHoldersExpireAt, unknownLastGrantsExpireAt)
    }

    /// A restored store lacks the hand-over grants issued after its backup: any lease holder may have one.
    private var unknownLastGrantsExpireAt: Instant {
        guard snapshot.assignment.epoch <= heldEpoch, case .leases(_, let handOver)? = guarding else { return .boot }
        return startedAt + handOver.maxHold
    }

    /// When the last possible write under this controller's grants ends, if it issues no more; `nil` without leases.
    var grantsEnd: Instant? {
        guard case .leases? = guarding else { return nil }
        return max(pastWritesEnd, end(of: ledger.values))
    }

    /// When it is certain that no lease holder can write under a grant of this controller: in the past, in the future
    /// (by waiting), or `nil` while only a fence confirmation can prove it (rule 3).
    private func provenAt(_ proof: Proposal.Proof, at now: Instant) -> Instant? {
        guard guarding != nil else { return nil }
        let unconfirmed = ledger.values.filter { !$0.isConfirmedFenced }
        if proof == .confirmationOnly, unconfirmed.contains(where: { $0.isHeard(at: now) }) {
            return nil
        }
        return end(of: unconfirmed)
    }

    /// When all of these grants have expired, and also any that this process does not know of.
    private func end(of grants: some Sequence<LedgerEntry>) -> Instant {
        grants.reduce(unknownHoldersMayWriteUntil) { max($0, $1.expiresAt) }
    }
}

// MARK: Graceful shutdown

// Graceful shutdown (safety contract, 3.1 "Availability of leases"). The last grants of a process, its hand-over
// grants, are long, so that its restart fences no region. They are stored before they are issued, and the next process
// counts as having issued them (rule 6). Each ends when its holder has fenced, when it expires, or soon after the
// holder reports a newer grant.
extension LeaseGrantor {
    /// Adopts the hand-over grants that earlier processes of this controller issued for the current epoch.
    ///
    /// - Parameters:
    ///   - handOver: what the first transaction of this process returned.
    ///   - now: a time no earlier than when that transaction was sent; the grants were issued before it.
    private mutating func inherit(_ handOver: HandOver, at now: Instant) {
        for entry in handOver.entries where entry.application == application && entry.epoch == snapshot.assignment.epoch
        {
            ledger[entry.guardian] = LedgerEntry(inheriting: entry, at: now)
        }
        inheritedUntil = ledger.values.map(\.expiresAt).max() ?? .boot
        earlierSetsGrantUntil = max(earlierSetsGrantUntil, inheritedUntil)
    }

    /// Whether the holder reports a grant of this controller other than the hand-over grant of an earlier process.
    func holdsOwnGrant(_ leaseHolder: AgentProcess, _ lease: LeaseReport) -> Bool {
        guard let held = lease.held[controller] else { return false }
        return ledger[leaseHolder]?.left.map { held > $0.entry.report } ?? true
    }

    /// Hand-over grants of earlier processes that may still be valid.
    package func validInheritedGrants(at now: Instant) -> [HandOver.Entry] {
        ledger.values.compactMap(\.left).filter { $0.until > now }.map(\.entry)
    }

    /// A last grant of an earlier process that a vote would have to wait out in full: its lease holder has reported
    /// neither a newer grant nor a closed fence.
    func awaitedGrant(at now: Instant) -> AwaitedGrant? {
        guard now < inheritedUntil else { return nil }
        let awaited = ledger.values.filter { !$0.isConfirmedFenced }.compactMap(\.left).filter {
            !$0.isReplaced && $0.until > now
        }
        return awaited.map(\.entry).min { $0.guardian < $1.guardian }.map(AwaitedGrant.init)
    }

    // MARK: Issuing hand-over grants

    /// From now on this process issues only the grants returned here, and only once they are stored.
    ///
    /// - Parameters:
    ///   - connected: the agent processes that can be reached. One that has exited would never report a newer grant,
    ///     and a failover would have to wait out its whole hand-over grant.
    ///   - now: the current time.
    /// - Returns: a hand-over grant for each of them that holds a grant of this process, plus the still valid ones of
    ///   earlier processes.
    package mutating func beginHandOver(to connected: Set<AgentProcess>, at now: Instant) -> [HandOver.Entry] {
        var entries = Dictionary(validInheritedGrants(at: now).map { ($0.guardian, $0) }, uniquingKeysWith: { $1 })
        var given: [HandOver.Entry] = []
        if case .leases(_, let terms)? = guarding, mayGrant, isGrantable {
            for (leaseHolder, entry) in ledger where entry.holdsGrant(at: now) && connected.contains(leaseHolder) {
                // The holder may not have received any grant of this process. Then it still holds the previous one,
                // which may be longer.
                let before = entries[leaseHolder]?.terms ?? terms
                given.append(
                    HandOver.Entry(
                        application: application,
                        guardian: leaseHolder,
                        epoch: snapshot.assignment.epoch,
                        report: entry.report,
                        terms: terms.union(before)
                    )
                )
            }
        }
        for entry in given { entries[entry.guardian] = entry }
        handedOver = given.sorted { $0.guardian < $1.guardian }
        return Array(entries.values)
    }

    /// Issues the hand-over grants once they are stored. Each is a second answer to the most recently answered report.
    ///
    /// - Returns: the recipient, report and answer of each; empty if the epoch is about to end.
    package mutating func giveHandOver(at now: Instant) -> [(HandOver.Entry, LeaseAnswer)] {
        guard mayGrant, isGrantable else { return [] }
        return (handedOver ?? []).filter { $0.epoch == snapshot.assignment.epoch }.map { entry in
            if var granted = ledger[entry.guardian] {
                granted.terms = granted.terms.union(entry.terms)
                granted.grantedAt = now
                ledger[entry.guardian] = granted
            }
            let grant = Grant(
                epoch: entry.epoch,
                terms: entry.terms,
                controllerSet: controllerSet,
                proposalsOver: snapshot.proposalsOver
            )
            return (entry, LeaseAnswer(application: application, assignment: snapshot.assignment, grant: grant))
        }
    }
}
