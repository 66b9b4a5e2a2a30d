import Domain

/// How often an agent probes other regions: at the highest rate that any controller requests.
struct ObserverRole: Sendable {
    /// Checks of other regions run only once in this many intervals.
    private(set) var turns = 1
    private var isObserverUntil = Instant.boot

    /// Longer than a controller needs to restart and rediscover its agents.
    private static let gracePeriod = Duration.seconds(60)

    /// - Returns: whether the agent has just become an observer, which probes at the full rate.
    mutating func take(_ ack: ReportAck, at now: Instant) -> Bool {
        let before = turns
        if ack.outsideTurns <= 1 {
            (turns, isObserverUntil) = (1, now + Self.gracePeriod)
        } else if isObserverUntil <= now {
            turns = min(ack.outsideTurns, ReportAck.maxOutsideTurns)
        }
        return turns == 1 && before > 1
    }
}
