import Domain

/// Measures the share of wall time in which the controller is working, or reports or its timer are waiting for it. A
/// slow or throttled CPU counts like more work.
struct LoadMeter: Sendable {
    /// A series of pauses: the start of the first, the end of the last, and until when another would continue it.
    private typealias Pauses = (start: Instant, end: Instant, expiry: Instant)

    /// A moving average over about ten seconds, from 0 to 1.
    private(set) var utilization: Double = 0
    private(set) var load: ControllerLoad = .normal
    private var windowStart: Instant?
    private var busy: Duration = .zero
    private var busyUntil: Instant = .boot
    private var pauses: Pauses?
    private var saturatedAt: Instant = .boot
    private var lastLateTick: Instant = .boot

    /// Time that overlaps an earlier call counts once.
    mutating func noteBusy(from start: Instant, to end: Instant) {
        let start: Instant = max(start, busyUntil)
        guard start < end else { return }
        busy += end - start
        busyUntil = end
    }

    /// Reports wait during a pause, so it counts as work.
    mutating func notePause(from start: Instant, to end: Instant) {
        noteBusy(from: start, to: end)
        // Occasional short pauses must not prolong an overload, during which any slow batch causes one.
        let expiry: Instant = end + min((end - start) * 6, Self.maxPauseGap)
        let recent: Pauses? = recentPauses(at: start)
        pauses = (recent?.start ?? start, end, max(recent?.expiry ?? expiry, expiry))
    }

    mutating func noteTick(due: Instant, at now: Instant) {
        guard now > due + Self.tickTolerance else { return }
        lastLateTick = now
        if load == .high {
            notePause(from: due, to: now)
        } else {
            noteBusy(from: due, to: now)
        }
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
        // Evidence expires during pauses, so nothing may fail over. Utilization can still be moderate, because it misses
        // the time that reports spend in the sockets of a throttled process.
        let keepsPausing: Bool = recentPauses(at: now).map { $0.end - $0.start >= Self.maxPausing } ?? false
        let isSaturated: Bool = keepsPausing || utilization >= (load == .overloaded ? 0.7 : 0.9)
        if isSaturated { saturatedAt = now }
        // An overloaded controller sheds work, so a low utilization does not show that it has enough CPU time again.
        let isHeld: Bool = now < lastLateTick + Self.holdDown && now < saturatedAt + Self.maxHoldDown
        load =
            if isSaturated || load == .overloaded && isHeld {
                .overloaded
            } else if utilization >= (load == .normal ? 0.5 : 0.35) {
                .high
            } else {
                .normal
            }
        return load != before
    }

    private func recentPauses(at now: Instant) -> Pauses? {
        pauses.flatMap { now < $0.expiry ? $0 : nil }
    }

    /// Longer than the burst of work in a regional failure.
    private static let maxPausing: Duration = .seconds(30)
    private static let maxPauseGap: Duration = .seconds(15)
    /// More than one period of a cgroup's CPU quota.
    static let tickTolerance: Duration = .milliseconds(150)
    private static let holdDown: Duration = .seconds(25)
    /// Ticks may also be late for a harmless reason.
    private static let maxHoldDown: Duration = .seconds(600)
    private static let window: Duration = .seconds(2)
    private static let weight: Double = 0.2
}
