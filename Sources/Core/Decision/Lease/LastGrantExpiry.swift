import Domain

/// Tracks the expiry of the hand-over grants that other controllers stored at graceful shutdown, so that a returning
/// controller need not wait them out from its own start (safety contract, 3.1 rule 6).
///
/// A lease holder times a hand-over grant from when it sent the report stored with it, which was before the grant was
/// stored. So anyone who has read the grant from the store knows that it has expired `maxHold` later, on any clock.
package struct LastGrantExpiry: Sendable {
    private var seen: [ControllerID: (handOver: HandOver, expiresAt: Instant)] = [:]

    package init() {}

    /// - Parameters:
    ///   - handOvers: as read from the store, however long ago.
    ///   - now: a time after that read.
    package mutating func observe(_ handOvers: [ControllerID: HandOver], at now: Instant) {
        let before = seen
        seen = [:]
        for (controller, handOver) in handOvers {
            guard var hold = handOver.entries.map(\.terms.maxHold).max() else { continue }
            if isPlanted(.lastGrantsAreForgottenEarly) { hold /= 10 }
            seen[controller] =
                before[controller].flatMap { $0.handOver == handOver ? $0 : nil } ?? (handOver, now + hold)
        }
    }

    /// The controllers whose hand-over grants have all expired, with those grants.
    package func expired(at now: Instant) -> [(controller: ControllerID, handOver: HandOver)] {
        seen.filter { $1.expiresAt <= now }.sorted { $0.key < $1.key }.map { ($0, $1.handOver) }
    }

    var dues: [Instant] { seen.values.map(\.expiresAt) }
}
