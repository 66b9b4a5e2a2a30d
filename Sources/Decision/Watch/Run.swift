import Domain

/// An unbroken run of something bad, and when it began.
///
/// The results themselves tell when the first bad one came. After an interruption the run begins again, however old its parts are.
struct Run: Hashable, Sendable {
    private(set) var since: Instant?
    private var brokenAt = Instant.boot

    /// - Parameters:
    ///   - firstBad: when the first bad result of the present run came; `nil` while all is well.
    ///   - now: the moment of the look.
    mutating func observe(firstBad: Instant?, at now: Instant) {
        guard let firstBad else {
            if since != nil { brokenAt = now }
            since = nil
            return
        }
        since = since ?? max(firstBad, brokenAt)
    }
}
