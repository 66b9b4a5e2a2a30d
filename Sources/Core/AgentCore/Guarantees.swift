import Domain

/// The guarantees of all applications of one agent, and when it turns to their guarantors.
struct Guarantees: Sendable {
    private let own: AgentProcess
    private(set) var all: SortedDictionary<ApplicationID, Guarantee> = [:]
    private var requestDue: Instant = .boot
    /// Guarantors are also asked while no promise is needed, so that a blocked port shows beforehand.
    private var probedAt: Instant?

    init(of own: AgentProcess) { self.own = own }

    mutating func change<Result>(_ application: ApplicationID, _ change: (inout Guarantee) -> Result) -> Result {
        change(&all[application, default: Guarantee(for: application, of: own)])
    }

    mutating func obey(_ order: GuaranteeOrder, at now: Instant) {
        change(order.application) { $0.obey(order, at: now) }
        if order.set != nil { probedAt = nil }
    }

    mutating func take(_ outcome: PromiseOutcome) { all.changeAll { _, guarantee in guarantee.take(outcome) } }

    /// `highestEpoch` is the highest that this agent has heard of in any way.
    mutating func answer(
        _ request: PromiseRequest,
        of guardian: AgentID,
        highestEpoch: (ApplicationID) -> Epoch,
        at now: Instant
    ) -> PromiseAnswer {
        let promised: [ApplicationID] = request.epochs.sorted { $0.key < $1.key }.filter { application, epoch in
            epoch >= highestEpoch(application)
                && all.change(application) { $0.promise(to: guardian, in: epoch, at: now) } == true
        }.map(\.key)
        return PromiseAnswer(process: own.process, promised: promised)
    }

    /// The requests that are due, one for each guarantor, given until when each application may write without promises.
    mutating func requests(grantsEnd: (ApplicationID) -> Instant?, at now: Instant) -> [PromiseOutcome] {
        guard requestDue <= now else { return [] }
        let interval: Duration = all.values.contains(where: \.hasUnreachableGuarantor) ? .seconds(5) : .seconds(30)
        let isProbing: Bool = probedAt.map { $0 + interval <= now } ?? true
        if isProbing { probedAt = now }
        var wanted: [Guarantor: [ApplicationID: GuarantorSetVersion]] = [:]
        var pause: Duration?
        for (application, guarantee) in all {
            guard let set = guarantee.used else { continue }
            let isNeeded: Bool = guarantee.needsPromises(afterGrantsEnd: grantsEnd(application), at: now)
            // Two requests in a row may be lost.
            if isNeeded { pause = min(pause ?? set.terms.ttl, set.terms.ttl / 6) }
            for member in set.members where isNeeded || isProbing {
                wanted[member, default: [:]][application] = isNeeded ? set.version : nil
            }
        }
        if let pause { requestDue = now + pause }
        return wanted.sorted { ($0.key.agent, $0.key.process) < ($1.key.agent, $1.key.process) }
            .map { PromiseOutcome(asking: $0.key, under: $0.value, at: now) }
    }
}

/// What a lease holder may rely on besides grants.
package struct PromisedLease: Hashable, Sendable {
    /// `nil` if it may not ask for promises.
    let set: GuarantorSet?
    let end: Instant

    init(_ guarantee: Guarantee?) { (set, end) = (guarantee?.used, guarantee?.promisedUntil ?? .boot) }

    /// Only an epoch that was activated has guarantors.
    func isFor(_ epoch: Epoch) -> Bool { self.set?.version.epoch == epoch }

    func end(in epoch: Epoch, at now: Instant) -> Instant? { isFor(epoch) && end > now ? end : nil }
}
