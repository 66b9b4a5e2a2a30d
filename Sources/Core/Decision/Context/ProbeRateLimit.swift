import Domain

/// Staggers periodic probes of external services.
///
/// After an election or a restart, the probes of all applications are due together. Hundreds at once can delay the
/// leader's heartbeat until another controller takes over, and does the same.
struct ProbeRateLimit<Probe: Hashable & Sendable>: Sendable {
    private var nextSlot: Instant?
    private var postponed: Set<Probe> = []

    private static var spacing: Duration { .milliseconds(100) }
    private static var burst: Int { 20 }

    /// Returns when a probe that is due may run, or `nil` if it may run now. It is not postponed twice in a row.
    mutating func postpone(_ probe: Probe, at now: Instant) -> Instant? {
        guard postponed.remove(probe) == nil else { return nil }
        let slot: Instant = max(nextSlot ?? now, now)
        nextSlot = slot + Self.spacing
        let wait: Duration = (slot - now) - Self.spacing * (Self.burst - 1)
        guard wait > .zero else { return nil }
        postponed.insert(probe)
        return now + wait
    }
}
