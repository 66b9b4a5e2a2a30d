import Domain

/// Since when each controller has had no valid grant, on this controller's clock. That bounds the data loss of a failover
/// (safety contract, 3.2).
///
/// A publication may be stale, because controllers keep granting without the store. That of a voter is not: see
/// ``ExpiryRetractions``. A controller that publishes no time counts as still granting.
struct EndedGrants: Sendable {
    /// `published` is on the publisher's clock.
    private typealias Expiry = (published: Instant, local: Instant)

    private var expiries: [ApplicationID: [ControllerID: Expiry]] = [:]
    /// When this process first saw the newest end of a permit. The journal's time is of a wall clock, which may be wrong.
    private var permitEnds: [ApplicationID: (recorded: Timestamp, seen: Instant)] = [:]
    /// When this process first saw the current controller set. Until then, members of another may have granted leases.
    private var setSince: Instant?

    func ends(of application: ApplicationID, among controllers: [ControllerID]) -> [ControllerID: Instant] {
        expiries[application, default: [:]].filter { controllers.contains($0.key) }.mapValues(\.local)
    }

    /// `nil` if that end has not been noted yet.
    func endOfPermit(for application: ApplicationID, recordedAt recorded: Timestamp) -> Instant? {
        permitEnds[application].flatMap { $0.recorded == recorded ? $0.seen : nil }
    }

    mutating func note(_ publications: [ControllerID: GrantExpiries], at now: Instant) {
        let earliest: Instant = setSince ?? now
        setSince = earliest
        let known: [ApplicationID: [ControllerID: Expiry]] = exchange(&expiries, with: [:])
        for (controller, publication) in publications {
            for (application, published) in publication.times {
                let age: Duration = publication.age(of: application) ?? .zero
                var local: Instant = max(earliest, now - LeaseTerms.shortestOnAnyClock(age))
                if let old = known[application]?[controller], old.published == published {
                    local = min(local, old.local)
                }
                expiries[application, default: [:]][controller] = (published, local)
            }
        }
    }

    mutating func noteEndOfPermit(for application: ApplicationID, recordedAt recorded: Timestamp, at now: Instant) {
        if permitEnds[application]?.recorded != recorded { permitEnds[application] = (recorded, now) }
    }
}

/// The expiry times that this controller has published and then outdated by granting again. It does not vote until the
/// store has the correction, so a snapshot with its vote never shows such a time.
struct ExpiryRetractions: Sendable {
    /// The number of the publication that made each correction.
    private var numbers: [ApplicationID: UInt64] = [:]

    var isEmpty: Bool { numbers.isEmpty }

    func isPending(for application: ApplicationID) -> Bool { numbers[application] != nil }

    mutating func note(replacing old: Publication?, with new: Publication) {
        for (application, time) in old?.grantExpiries?.times ?? [:] where new.grantExpiries?.times[application] != time
        {
            numbers[application] = new.number
        }
    }

    mutating func note(stored publication: Publication) {
        numbers = numbers.filter { $0.value > publication.number }
    }
}

// When an application's writes ended. Writes need leases, leases need grants from a majority, and each controller
// publishes the applications for which it has no valid grant. If WAL positions are known, the possible loss stops
// growing then.
extension Monitoring {
    /// The applications for which no lease holder can write under a grant of this controller, and since when.
    func expiredGrants(at now: Instant) -> [ApplicationID: Instant] {
        var expired: [ApplicationID: Instant] = [:]
        for (application, grantor) in leases.grantors {
            if let end = grantor.grantsEnd, end <= now { expired[application] = end }
        }
        return expired
    }

    mutating func noteEndedGrants() {
        guard !settings.isStandalone else { return }
        var publications: [ControllerID: GrantExpiries] = [:]
        for controller in snapshot.controllerSet.everyone {
            publications[controller] =
                (controller == settings.id ? verdicts.published : snapshot.publications[controller])?.grantExpiries
        }
        leases.endedGrants.note(publications, at: now.instant)
    }

    mutating func noteEndedPermits(of state: ApplicationState) {
        guard let recorded = state.failOpen.lastEndedAt else { return }
        leases.endedGrants.noteEndOfPermit(for: state.plan.application, recordedAt: recorded, at: now.instant)
    }

    func mayShowStaleExpiry(of application: ApplicationID) -> Bool {
        let published: Instant? = verdicts.published?.grantExpiries?.times[application]
        return leases.retractions.isPending(for: application)
            || published != nil && published != leases.grantors[application]?.grantsEnd
    }

    /// The time after which no write was possible, fences included; `nil` while writes may still be possible.
    func writesEnded(of application: ApplicationID) -> Instant? {
        guard let granted = leasesEnded(of: application, accordingTo: trustedControllers(for: application)),
            let state = cluster.applications[application], state.failOpen.outstanding.isEmpty,
            let promised = promisesEnd(of: state), promised <= now.instant
        else { return nil }
        let ended: Instant = max(granted, promised)
        guard let recorded = state.failOpen.lastEndedAt else { return ended }
        return max(ended, leases.endedGrants.endOfPermit(for: application, recordedAt: recorded) ?? now.instant)
    }

    /// By how much further votes could lower the loss; `nil` unless a controller that has not voted claims an earlier end.
    func unprovenTimeWithoutLease(of plan: Plan) -> Duration? {
        let application: ApplicationID = plan.application
        let proven: Instant? = leasesEnded(of: application, accordingTo: trustedControllers(for: application))
        guard let claimed = leasesEnded(of: application, accordingTo: snapshot.controllerSet.everyone),
            claimed != proven
        else { return nil }
        return (proven ?? now.instant + plan.maxHold) - claimed
    }

    private func leasesEnded(of application: ApplicationID, accordingTo controllers: [ControllerID]) -> Instant? {
        snapshot.controllerSet.writesEnded(after: leases.endedGrants.ends(of: application, among: controllers))
    }

    /// Any published time is good enough to open a proposal, but its commit must not rest on a stale one.
    private func trustedControllers(for application: ApplicationID) -> [ControllerID] {
        let voters: [ControllerID] = snapshot.applications[application]?.openProposal.map(snapshot.voters) ?? []
        return snapshot.controllerSet.isMajority(where: voters.contains) ? voters : snapshot.controllerSet.everyone
    }
}

extension ControllerSetDescription {
    /// When writes ended, given since when these controllers have had no valid grant; `nil` while the others may still
    /// grant a lease.
    func writesEnded(after grantsEnded: [ControllerID: Instant]) -> Instant? {
        // While the set changes, a lease holder may still count by the old set alone (safety contract, 3.1 rule 7).
        guard outgoing == nil else { return nil }
        let ended: [Instant] = grantsEnded.values.sorted()
        let enough: Int = members.count - majority + 1
        return ended.count >= enough ? ended[enough - 1] : nil
    }
}
