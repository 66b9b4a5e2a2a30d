import Domain

/// Since when each controller has had no valid grant, on this controller's clock. That bounds the data loss of a failover
/// (safety contract, 3.2).
///
/// A publication may be stale, because controllers keep granting without the store. That of a voter is not: see
/// ``ExpiryRetractions``.
struct EndedGrants: Sendable {
    private struct Entry {
        /// On the publisher's clock; `nil` from older controllers.
        var published: Instant?
        /// Derived from the published time.
        var dated: Instant
        /// Since when every snapshot has shown it; `nil` after a gap.
        var observed: Instant?
    }

    private var entries: [ApplicationID: [ControllerID: Entry]] = [:]
    /// When this process first saw the current controller set. Until then, members of another may have granted leases.
    private var setSince: Instant?

    /// Only the published times of the `trusted` controllers count.
    func ends(of application: ApplicationID, trusting trusted: [ControllerID]) -> [ControllerID: Instant] {
        var ends: [ControllerID: Instant] = [:]
        for (controller, entry) in entries[application] ?? [:] {
            ends[controller] = entry.published != nil && trusted.contains(controller) ? entry.dated : entry.observed
        }
        return ends
    }

    mutating func note(_ publications: [ControllerID: Publication], at now: Instant) {
        let earliest: Instant = setSince ?? now
        setSince = earliest
        let known: [ApplicationID: [ControllerID: Entry]] = exchange(&entries, with: [:])
        for (controller, publication) in publications {
            for application in publication.withoutGrant ?? [] {
                let age: Duration = publication.grantExpiries?.age(of: application) ?? .zero
                var entry = Entry(
                    published: publication.grantExpiries?.times[application],
                    dated: max(earliest, now - LeaseTerms.shortestOnAnyClock(age)),
                    observed: now
                )
                if let old = known[application]?[controller], old.published == entry.published {
                    (entry.dated, entry.observed) = (min(entry.dated, old.dated), old.observed ?? now)
                }
                entries[application, default: [:]][controller] = entry
            }
        }
    }

    /// Snapshots were missed, in which controllers may have granted.
    mutating func noteGap() {
        entries = entries.mapValues { $0.mapValues { Entry(published: $0.published, dated: $0.dated, observed: nil) } }
    }
}

/// The expiry times that this controller has published and then outdated by granting again. It does not vote until the
/// store has the correction, so a snapshot with its vote never shows such a time.
struct ExpiryRetractions: Sendable {
    /// The number of the publication that made each correction.
    private var numbers: [ApplicationID: UInt64] = [:]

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
