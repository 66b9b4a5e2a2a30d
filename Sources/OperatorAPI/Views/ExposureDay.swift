import Domain

/// The data loss that a failure of one application's active region would have caused on one day of UTC.
package struct ExposureDay: Hashable, Codable, Sendable {
    package enum Hour: String, Hashable, Codable, Sendable {
        /// Within the objective whenever it was looked at.
        case kept
        /// More than the plan allows, for a while at least.
        case exceeded
        /// Unknown, for a while at least.
        case unknown
        /// Not looked at, or yet to come.
        case unwatched
    }

    package var start: Timestamp
    /// All 24.
    package var hours: [Hour]
    /// The largest possible loss of writes, in time; `nil` if it was never known.
    package var worst: Duration?
    package var exceeded: Duration
    package var unknown: Duration
    /// How long it was looked at.
    package var watched: Duration

    package init(
        start: Timestamp,
        hours: [Hour] = Array(repeating: .unwatched, count: 24),
        worst: Duration? = nil,
        exceeded: Duration = .zero,
        unknown: Duration = .zero,
        watched: Duration = .zero
    ) {
        self.start = start
        self.hours = hours
        self.worst = worst
        self.exceeded = exceeded
        self.unknown = unknown
        self.watched = watched
    }
}
