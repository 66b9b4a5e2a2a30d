import Domain

/// Times the last grants that other controllers have left in the store, so that one which returns need not count them from its start
/// (safety contract, 3.1 rule 6).
///
/// A guardian counts a last grant from the moment at which it sent the report that is stored with it, and that was before it was stored.
/// So whoever has read it in the store knows that it is dead `longestHold` later, on any clock.
package struct LastGrantExpiry: Sendable {
    private var seen: [ControllerID: (handOver: HandOver, deadAt: Instant)] = [:]

    package init() {}

    /// - Parameters:
    ///   - handOvers: what the store has shown, however long ago.
    ///   - now: a moment after it has shown that.
    package mutating func observe(_ handOvers: [ControllerID: HandOver], at now: Instant) {
        let before = seen
        seen = [:]
        for (controller, handOver) in handOvers {
            guard var hold = handOver.entries.map(\.terms.longestHold).max() else { continue }
            if isPlanted(.lastGrantsAreForgottenEarly) { hold /= 10 }
            seen[controller] =
                before[controller].flatMap { $0.handOver == handOver ? $0 : nil } ?? (handOver, now + hold)
        }
    }

    /// The controllers whose last grants are all dead, with those grants.
    package func expired(at now: Instant) -> [(controller: ControllerID, handOver: HandOver)] {
        seen.filter { $1.deadAt <= now }.sorted { $0.key < $1.key }.map { ($0, $1.handOver) }
    }

    var dues: [Instant] { seen.values.map(\.deadAt) }
}
