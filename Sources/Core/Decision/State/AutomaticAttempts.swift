import Domain

/// The attempts to move one application automatically, and when the next may begin (rule S5; safety contract, 3.1 rule
/// 0).
///
/// An abandoned attempt created no epoch, but it withheld the active region's leases while it was open. So it may be
/// retried soon, after the region is judged again, but only a few times.
package struct AutomaticAttempts: Hashable, Sendable {
    /// When the last one began.
    package private(set) var last: Timestamp?
    /// Consecutive abandoned attempts, each within the cool-down of the one before.
    package private(set) var givenUp = 0
    /// When the last attempt was abandoned, if it may be retried soon.
    private var pausesSince: Timestamp?

    /// - Parameter last: when the last one may have begun; `nil` for never.
    package init(last: Timestamp? = nil) { self.last = last }

    mutating func begin(at time: Timestamp, _ detection: Detection) {
        if let last, time >= last + detection.coolDown { givenUp = 0 }
        last = time
        pausesSince = nil
    }

    /// The attempt that was open has been closed before its commit. A region that others still reach is not fenced again soon.
    mutating func giveUp(at time: Timestamp, on verdict: Verdict) {
        givenUp += 1
        switch verdict {
        case .failed, .unreachable: pausesSince = givenUp < Self.maxCount ? time : nil
        case .healthy, .degraded, .isolated, .unknown: pausesSince = nil
        }
    }

    mutating func succeed() { givenUp = 0 }

    /// Whether the last attempt was given up and will be repeated automatically in a moment.
    package var isPausing: Bool { pausesSince != nil }

    /// Whether only one attempt is left before the full cool-down applies.
    func hasOneLeft(at time: Timestamp, _ detection: Detection) -> Bool {
        guard let last, isPausing else { return false }
        return givenUp == Self.maxCount - 1 && time < last + detection.coolDown
    }

    /// The earliest time of the next attempt; `nil` if there was none before.
    ///
    /// A pause lasts no longer than a new judgement of a region takes, so that the bound of L1 holds from its beginning.
    package func nextMayBegin(_ detection: Detection) -> Timestamp? {
        guard let last else { return nil }
        let end = last + detection.coolDown
        guard let pausesSince else { return end }
        return min(end, pausesSince + detection.silenceAfter + detection.confirm)
    }

    /// After this many consecutive abandoned attempts, the full cool-down applies and operators are asked.
    package static let maxCount = 3
}
