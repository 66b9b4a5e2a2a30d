import Domain

/// Measures the share of wall time in which the controller is working, or reports are waiting for it. A slow or
/// throttled CPU counts like more work.
struct LoadMeter: Sendable {
    /// A moving average over about ten seconds, from 0 to 1.
    private(set) var utilization: Double = 0
    private(set) var load: ControllerLoad = .normal
    private var windowStart: Instant?
    private var busy: Duration = .zero
    private var busyUntil: Instant = .boot

    /// Time that overlaps an earlier call counts once.
    mutating func noteBusy(from start: Instant, to end: Instant) {
        let start: Instant = max(start, busyUntil)
        guard start < end else { return }
        busy += end - start
        busyUntil = end
    }

    /// A window has the same weight however late it ends, so one stall of the process is no overload.
    ///
    /// - Returns: whether the load has changed.
    mutating func sample(at now: Instant) -> Bool {
        let start: Instant = windowStart ?? now
        windowStart = start
        guard now - start >= Self.window else { return false }
        // A wait is known only when it ends, which may be in a later window than it began.
        let counted: Duration = min(busy, now - start)
        utilization += (counted / (now - start) - utilization) * Self.weight
        (windowStart, busy) = (now, min(busy - counted, Self.window))
        let before: ControllerLoad = load
        load =
            if utilization >= (load == .overloaded ? 0.7 : 0.9) {
                .overloaded
            } else if utilization >= (load == .normal ? 0.5 : 0.35) {
                .high
            } else {
                .normal
            }
        return load != before
    }

    private static let window: Duration = .seconds(2)
    private static let weight: Double = 0.2
}
