import Domain

/// The schedule for re-closing one closed fence.
struct FenceWatch: Sendable {
    let every: Duration
    /// The next re-close; `nil` while the fence is not closed, or a re-close is in progress.
    private(set) var due: Instant?

    init(every: Duration) { self.every = every }

    /// Only a fence that is known to be closed is closed again: one that is being closed is never closed twice.
    mutating func follow(_ fenceState: LeaseHolder.FenceState?, from before: LeaseHolder.FenceState?, at now: Instant) {
        guard case .fenced = fenceState else {
            due = nil
            return
        }
        if case .fenced = before { return }
        due = now + every
    }

    /// Whether to close the fence again now. Returns true only once until that attempt has ended.
    mutating func takeIfDue(at now: Instant) -> Bool {
        guard let due, due <= now else { return false }
        self.due = nil
        return true
    }

    mutating func hasClosedAgain(at now: Instant) { due = now + every }

    /// Retries soon: until the fence has closed, writes may be possible.
    mutating func hasFailed(at now: Instant) { due = now + min(every, Self.pauseAfterFailure) }

    private static let pauseAfterFailure = Duration.seconds(1)

    mutating func bringForward(to now: Instant) { due = due.map { min($0, now) } }
}
