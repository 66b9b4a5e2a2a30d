/// A runbook that is exercised regularly in normal operation, so that it works when it is needed.
package struct Drill: Hashable, Codable, Sendable {
    package var id: DrillID
    /// The scenario whose runbook it runs. Where that moves the application, the drill also moves it back.
    package var scenario: ScenarioID
    /// How long after the last one began the next one is due.
    package var every: Duration
    /// When it may begin, and should have ended; `nil` for any time.
    package var window: WeeklyWindow?
    /// Days on which it does not run; `nil` for none.
    package var blocked: [DayRange]?
    /// How long the other region serves before the application moves back; `nil` for ``defaultStay``.
    package var stay: Duration?
    /// Whether it needs approval; `nil` if unset, in which case a drill that moves the application does.
    package var approval: Bool?
    /// The cold region that it builds beside production and tears down; `nil` for other drills.
    package var rehearses: RegionID?

    package init(
        id: DrillID,
        scenario: ScenarioID,
        every: Duration,
        window: WeeklyWindow? = nil,
        blocked: [DayRange]? = nil,
        stay: Duration? = nil,
        approval: Bool? = nil
    ) {
        self.id = id
        self.scenario = scenario
        self.every = every
        self.window = window
        self.blocked = blocked
        self.stay = stay
        self.approval = approval
    }

    package static let defaultStay = Duration.seconds(600)

    /// Whether the plan says on which days or at which hours it runs.
    package var hasCalendar: Bool { window != nil || blocked != nil }

    /// The next span of time in which it may begin, given its length. Without a window a span lasts a day.
    ///
    /// - Returns: `nil` if its window is too short.
    package func opening(from time: Timestamp, taking length: Duration) -> ClosedRange<Timestamp>? {
        let blocked = blocked ?? []
        var earliest = time
        // Each blocked range is skipped at most once.
        for _ in 0...blocked.count {
            guard let span = span(from: earliest, taking: length) else { return nil }
            let run = span.lowerBound...(span.lowerBound + length)
            guard let obstacle = blocked.first(where: { $0.overlaps(run) }) else { return span }
            earliest = max(earliest, obstacle.end)
        }
        return nil
    }

    private func span(from time: Timestamp, taking length: Duration) -> ClosedRange<Timestamp>? {
        guard let window else { return time...(time + .seconds(86_400)) }
        guard let hours = window.next(endingAfter: time + length), length <= window.length else { return nil }
        return max(hours.lowerBound, time)...(hours.upperBound + (.zero - length))
    }
}

// Plans in older journals have no drills. The compiler picks this overload when it synthesises the plan's conformance.
extension KeyedDecodingContainer {
    func decode(_ type: [Drill].Type, forKey key: Key) throws -> [Drill] {
        try decodeIfPresent(type, forKey: key) ?? []
    }
}
