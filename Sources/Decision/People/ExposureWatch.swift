import Domain

/// The data loss that failures of active regions would have caused, hour by hour, as one controller has seen it.
///
/// Every controller watches, and the leader records each hour when it is over: so a new leader needs nothing from the last one.
/// Time before a controller's start does not count.
struct ExposureWatch: Sendable {
    /// The result of one look at an application.
    struct Sight: Sendable {
        var application: ApplicationID
        /// `nil` if unknown.
        var loss: Duration?
        /// The objective of the plan, if it has one.
        var limit: Duration?
    }

    struct Hour: Sendable {
        let start: Timestamp
        fileprivate(set) var exposures: [ApplicationID: HourlyExposure] = [:]
    }

    private var lookedAt: Instant?
    /// The last one is still running.
    private(set) var hours: [Hour] = []

    var ended: ArraySlice<Hour> { hours.dropLast() }
    var dueAt: Instant { lookedAt.map { $0 + Self.betweenLooks } ?? .boot }

    /// The present value counts for the time since the last look, unless that is too long ago.
    mutating func add(_ sights: [Sight], at now: Moment) {
        let span = lookedAt.map { min(now.instant - $0, Self.betweenLooks * 2) } ?? .zero
        lookedAt = now.instant
        let start = now.wall.floored(to: .hour)
        if hours.last?.start != start { hours.append(Hour(start: start)) }
        hours.removeFirst(max(0, hours.count - Self.mostHours))
        for sight in sights {
            hours[hours.count - 1].exposures[sight.application, default: HourlyExposure(application: sight.application)]
                .add(sight, for: span)
        }
    }

    /// A peak that is shorter may be missed.
    private static var betweenLooks: Duration { .seconds(5) }
    /// A cluster that has no leader for longer has other troubles.
    private static var mostHours: Int { 24 }
}

extension HourlyExposure {
    fileprivate mutating func add(_ sight: ExposureWatch.Sight, for span: Duration) {
        watched += span
        guard let loss = sight.loss else { return unknown += span }
        // Whole seconds are worse than before less often, and tell as much.
        worst = max(worst ?? .zero, .seconds((loss + .milliseconds(999)).components.seconds))
        if let limit = sight.limit, loss > limit { exceeded += span }
    }
}

extension Duration {
    static var hour: Duration { .seconds(3600) }
    static var day: Duration { .hour * 24 }
}
