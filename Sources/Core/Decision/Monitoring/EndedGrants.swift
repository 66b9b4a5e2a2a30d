import Domain

/// Since when each controller has had no valid grant, on this controller's clock. It is an upper bound, so the data loss
/// of a failover is never understated (safety contract, 3.2).
struct EndedGrants: Sendable {
    private struct Entry {
        /// On the publisher's clock; `nil` from older controllers. While it stays the same, nothing has been granted.
        var published: Instant?
        var ended: Instant
    }

    private var entries: [ApplicationID: [ControllerID: Entry]] = [:]
    /// When this process first saw the current controller set. Until then, members of another may have granted leases.
    private var setSince: Instant?

    func ends(of application: ApplicationID) -> [ControllerID: Instant] {
        entries[application]?.mapValues(\.ended) ?? [:]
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
                    ended: max(earliest, now - LeaseTerms.shortestOnAnyClock(age))
                )
                if let old = known[application]?[controller], old.published == entry.published {
                    entry.ended = min(entry.ended, old.ended)
                }
                entries[application, default: [:]][controller] = entry
            }
        }
    }

    /// After a gap in the snapshots, only a published time shows that nothing was granted meanwhile.
    mutating func forgetUndated() {
        entries = entries.mapValues { $0.filter { $0.value.published != nil } }
    }
}
