import Domain

/// When an agent last reported, and what may explain its silence.
///
/// Reviews read this for thousands of agents, so it holds only plain values that are cheap to copy.
package struct AgentLiveness: Hashable, Sendable {
    /// When its last report came, or since when this controller has been waiting for the first.
    package internal(set) var heardAt: Instant
    package internal(set) var hasReported = false
    /// Until then this controller heard only its own region: silence in that time proves nothing about this agent.
    package internal(set) var blindUntil = Instant.boot
    /// When a report last arrived that had to wait: the agent is not silent, though what it said is unknown.
    var unreadAt: Instant = .boot
    /// The end of an announced absence.
    package internal(set) var awayUntil: Instant?
    package internal(set) var isDrained = false
    /// Since when it has been one of its region's observers, whose probes of other regions count; `nil` if it is not
    /// one.
    var observerSince: Instant? = Instant.boot
    var isObserver: Bool { observerSince != nil }
    /// All its results about other regions are fresh, as those of observers are.
    var probesOtherRegions = false

    /// Whether it is expected to report: enrolled, not drained, and heard within a day (safety contract, 3.3).
    func isExpected(at now: Instant) -> Bool { !isDrained && heardAt + Self.forgottenAfter > now }

    /// Whether it is silent, and neither an announced absence nor this controller's own isolation explains that.
    func isMissing(after silence: Duration, at now: Instant) -> Bool {
        isUnheard(for: silence, at: now) && blindUntil + silence <= now
    }

    /// Whether it is silent, for any reason; not during an announced absence.
    func isUnheard(for silence: Duration, at now: Instant) -> Bool {
        if let awayUntil, awayUntil > now { return false }
        return max(heardAt, unreadAt) + silence <= now
    }

    /// When the first missed report was due: not before the end of an announced absence or of this controller's own
    /// isolation.
    func missingSince(every period: Duration) -> Instant {
        max(max(heardAt, unreadAt, blindUntil) + period, awayUntil ?? .boot)
    }

    /// Whether its last report is fresh enough to count. During an announced absence an agent is not missing, but its earlier reports
    /// prove nothing.
    func isHeard(within silence: Duration, at now: Instant) -> Bool { hasReported && heardAt + silence > now }

    /// Whether it counts as reporting until `end`.
    func isKnownHealthy(until end: Instant, silence: Duration) -> Bool {
        heardAt + silence > end && awayUntil == nil
    }

    /// The next time at which its liveness changes without any event.
    func nextChange(after silences: [Duration], from now: Instant) -> Instant? {
        var next: Instant?
        func note(_ due: Instant) { if due > now { next = min(next ?? due, due) } }
        for silence in silences {
            note(heardAt + silence)
            note(blindUntil + silence)
            note(unreadAt + silence)
        }
        note(heardAt + Self.forgottenAfter)
        if let awayUntil { note(awayUntil) }
        return next
    }

    /// An expected agent that was silent for a day counts as removed.
    static let forgottenAfter = Duration.seconds(24 * 3600)
}

extension AgentView {
    package var heardAt: Instant { liveness.heardAt }
    package var hasReported: Bool { liveness.hasReported }
    package internal(set) var blindUntil: Instant {
        get { liveness.blindUntil }
        set { liveness.blindUntil = newValue }
    }

    package func isExpected(at now: Instant) -> Bool { liveness.isExpected(at: now) }
    package func isMissing(after silence: Duration, at now: Instant) -> Bool {
        liveness.isMissing(after: silence, at: now)
    }
    func isUnheard(for silence: Duration, at now: Instant) -> Bool { liveness.isUnheard(for: silence, at: now) }
    package func isHeard(within silence: Duration, at now: Instant) -> Bool {
        liveness.isHeard(within: silence, at: now)
    }
}

/// The arrival times of one agent process's latest reports.
///
/// A report may be in transit for long, so its arrival says little about when it was sent. But if it refers to the
/// answer to an earlier report, it was sent after that report arrived.
struct ReportArrivals: Hashable, Sendable {
    private struct Arrival: Hashable, Sendable {
        var number: ReportNumber
        var at: Instant
    }

    private var process: ProcessNumber?
    /// A ring buffer: once it is full, it starts at `oldest`.
    private var arrivals: [Arrival] = []
    private var oldest: Int = 0

    /// A lower bound on when the report was sent, on this controller's clock; `nil` if unknown.
    func moment(before report: AgentReport, as controller: ControllerID) -> Instant? {
        guard report.process == process, let answered = report.leases.compactMap({ $0.held[controller] }).max() else {
            return nil
        }
        return arrivals[..<oldest].last { $0.number == answered }?.at
            ?? arrivals[oldest...].last { $0.number == answered }?.at
    }

    mutating func note(_ report: AgentReport, at now: Instant) {
        if report.process != process { (process, arrivals, oldest) = (report.process, [], 0) }
        let arrival = Arrival(number: report.number, at: now)
        guard arrivals.count == Self.maxCount else { return arrivals.append(arrival) }
        arrivals[oldest] = arrival
        oldest = (oldest + 1) % Self.maxCount
    }

    /// A lease lasts for a few reports only.
    private static let maxCount = 64
}
