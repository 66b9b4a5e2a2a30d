import Domain

/// One agent's part in the second quorum of one application: the promises that it gives as a guarantor, and those that it
/// holds as a guardian (safety contract, 3.18).
package struct Guarantee: Sendable {
    private let application: ApplicationID
    private let own: AgentProcess
    /// The newest version that it has heard of. Older sets are ignored.
    private var version = GuarantorSetVersion(epoch: 0, number: 0)
    /// The set of that version.
    private var newest: GuarantorSet?
    /// From then on, neither a promise nor a saved lease under an earlier set is valid.
    private var settlesAt: Instant = .never
    private var lastProposal: ProposalNumber = 0
    private var proposalsOver: ProposalNumber = 0
    private var lastGiven: (at: Instant, epoch: Epoch, terms: LeaseTerms)?
    /// The set under which it asks for promises: the newest that names this process, or the one of its predecessor.
    private(set) var used: GuarantorSet?
    /// When the promise of each member of that set expires.
    private var held: [AgentID: Instant] = [:]
    /// Until then it has had promises from all members of one set.
    private(set) var promisedUntil: Instant = .boot
    /// Answers to earlier requests do not count.
    private var countsFrom: Instant = .boot
    private var unreachable: Set<AgentID> = []

    package init(for application: ApplicationID, of own: AgentProcess) {
        self.application = application
        self.own = own
    }

    /// Continues with the set of a lease that is still valid.
    mutating func inherit(_ lease: InheritedLease) {
        guard let set = lease.guarantors, set.version > version else { return }
        (version, used, promisedUntil) = (set.version, set, lease.promisedUntil ?? .boot)
    }

    private var isStopped: Bool { lastProposal > proposalsOver }
    var stoppedFor: ProposalNumber? { isStopped ? lastProposal : nil }

    // MARK: Controllers

    package mutating func obey(_ order: GuaranteeOrder, at now: Instant) {
        if order.epoch > version.epoch {
            (version, newest, settlesAt) = (GuarantorSetVersion(epoch: order.epoch, number: 0), nil, .never)
            use(nil)
        }
        // A proposal that has ended may have been committed: only a controller that knows the epoch can tell.
        guard order.epoch == version.epoch else { return }
        (lastProposal, proposalsOver) = (max(lastProposal, order.lastProposal), max(proposalsOver, order.proposalsOver))
        if isStopped { forgetPromises(at: now) }
        if let set = order.set, set.version > version, set.version.epoch == version.epoch { adopt(set, at: now) }
    }

    private mutating func adopt(_ set: GuarantorSet, at now: Instant) {
        let longest: Duration = [used, newest, set].compactMap { $0?.terms.maxHold }.reduce(LeaseTerms.maxPromise, max)
        (version, newest, settlesAt) = (set.version, set, now + longest + .seconds(1))
        if set.guardians.contains(own) { use(set) } else if !set.serves(own.agent) { use(nil) }
    }

    private mutating func use(_ set: GuarantorSet?) {
        (used, held, unreachable) = (set, [:], [])
        if set == nil { promisedUntil = .boot }
    }

    package func report(at now: Instant) -> GuaranteeReport {
        GuaranteeReport(
            application: application,
            version: version,
            isSettled: settlesAt <= now && (used == nil || used?.version == version),
            stoppedFor: stoppedFor,
            lastPromise: lastGiven.map { now - $0.at },
            unreachable: unreachable.sorted()
        )
    }

    // MARK: As a guarantor

    /// - Returns: whether it promises not to let that epoch end for the length of a lease.
    package mutating func promise(to guardian: AgentID, in epoch: Epoch, at now: Instant) -> Bool {
        guard let newest, newest.version.epoch == epoch, newest.serves(guardian) else { return false }
        guard !isStopped else { return isPlanted(.promisesOutlastAttestations) }
        lastGiven = (now, epoch, newest.terms.union(lastGiven?.terms ?? newest.terms))
        return true
    }

    /// Whether a guardian of an earlier epoch may still write on a promise of this agent.
    func hasPromised(before epoch: Epoch, at now: Instant) -> Bool {
        lastGiven.map { $0.epoch < epoch && now < $0.at + $0.terms.maxHold } ?? false
    }

    // MARK: As a guardian

    /// Whether it should ask for promises, given when the controllers' grants expire.
    func needsPromises(afterGrantsEnd end: Instant?, at now: Instant) -> Bool {
        guard let used, !isStopped, !isPlanted(.promisesAreNeverRequested) else { return false }
        return end ?? .boot < now + used.terms.ttl / 2
    }

    /// Takes the outcome of a request. A promise lasts from when the request was sent.
    package mutating func take(_ outcome: PromiseOutcome) {
        guard let used, used.members.contains(outcome.guarantor) else { return }
        let agent: AgentID = outcome.guarantor.agent
        guard let answer = outcome.answer, answer.process == outcome.guarantor.process else {
            unreachable.insert(agent)
            return
        }
        unreachable.remove(agent)
        guard answer.promised.contains(application), outcome.versions[application] == used.version,
            outcome.sentAt >= countsFrom, !isStopped
        else { return }
        held[agent] = max(held[agent] ?? .boot, outcome.sentAt + used.terms.ttl)
        let ends: [Instant] = used.members.map { held[$0.agent] ?? .boot }
        promisedUntil = max(promisedUntil, (isPlanted(.onePromiseIsEnough) ? ends.max() : ends.min()) ?? .boot)
    }

    /// Drops all promises, including those that are still in flight.
    mutating func forgetPromises(at now: Instant) { (held, promisedUntil, countsFrom) = ([:], .boot, now) }

    var hasUnreachableGuarantor: Bool { !unreachable.isEmpty }
}

/// A guardian's request to one guarantor, and what came of it.
package struct PromiseOutcome: Hashable, Sendable {
    package let guarantor: Guarantor
    /// The set under which it asks, for each application that needs a promise.
    package let versions: [ApplicationID: GuarantorSetVersion]
    package let sentAt: Instant
    /// `nil` if none came.
    package var answer: PromiseAnswer?

    package init(asking guarantor: Guarantor, under versions: [ApplicationID: GuarantorSetVersion], at time: Instant) {
        (self.guarantor, self.versions, sentAt) = (guarantor, versions, time)
    }

    package var request: PromiseRequest { PromiseRequest(epochs: versions.mapValues(\.epoch)) }
}
