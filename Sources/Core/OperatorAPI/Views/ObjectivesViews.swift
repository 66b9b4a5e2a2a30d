import Domain

/// The possible data loss of one application's active region, compared with the objectives of its plan.
package struct ObjectivesView: Hashable, Codable, Sendable {
    /// A region that the application could move to.
    package struct Target: Hashable, Codable, Sendable {
        package var region: RegionID
        /// The data loss if the active region failed now; `nil` if unknown.
        package var loss: LossEstimate?

        package init(region: RegionID, loss: LossEstimate?) {
            self.region = region
            self.loss = loss
        }
    }

    package var application: ApplicationID
    package var active: RegionID
    package var objectives: Objectives
    /// Whether anything measures what would be lost.
    package var isLossMeasured: Bool
    /// The regions that it could move to, each with its data loss.
    package var targets: [Target]
    /// From the loss of the region until clients are directed to the other; `nil` if there is no upper bound.
    package var recovery: RecoveryView?
    /// Databases of regions that were replaced and do not follow the active one.
    package var divergences: [DivergenceView]

    package init(
        application: ApplicationID,
        active: RegionID,
        objectives: Objectives,
        isLossMeasured: Bool,
        targets: [Target],
        recovery: RecoveryView?,
        divergences: [DivergenceView] = []
    ) {
        self.application = application
        self.active = active
        self.objectives = objectives
        self.isLossMeasured = isLossMeasured
        self.targets = targets
        self.recovery = recovery
        self.divergences = divergences
    }
}

/// How one application has met its objectives.
package struct ObjectivesHistoryView: Hashable, Codable, Sendable {
    /// A move that has ended, or a region that was repaired in place (`source` is `target`), and the time since the
    /// fault or request that started it.
    package struct Recovery: Hashable, Codable, Sendable {
        package var execution: ExecutionID
        package var kind: ExecutionHeader.Kind
        /// The drill that it was part of; otherwise `nil`.
        package var drill: DrillID?
        package var source: RegionID
        package var target: RegionID
        /// When the problem in its source was first seen or, without one, when the move was requested.
        package var began: Timestamp
        /// Its recovery time; in place, at least until the region was healthy.
        package var took: Duration
        /// The lower bound of that time, if the start of the outage was not observed; otherwise `nil`.
        package var atLeast: Duration?
        /// The RTO of its scenario, if that differs from the one in ``ObjectivesHistoryView/objectives``.
        package var rto: Duration?
        /// Whether it met the RTO of the plan version that ran.
        package var claim: Claim?

        package init(
            execution: ExecutionID,
            kind: ExecutionHeader.Kind,
            drill: DrillID? = nil,
            source: RegionID,
            target: RegionID,
            began: Timestamp,
            took: Duration,
            atLeast: Duration? = nil,
            rto: Duration? = nil,
            claim: Claim? = nil
        ) {
            self.execution = execution
            self.kind = kind
            self.drill = drill
            self.source = source
            self.target = target
            self.began = began
            self.took = took
            self.atLeast = atLeast
            self.rto = rto
            self.claim = claim
        }

        /// Such as `at least 17s`; `nil` if the time is exact.
        package var range: String? { atLeast.map { ObjectiveFigure.text(of: took, atLeast: $0) } }
    }

    package var application: ApplicationID
    package var objectives: Objectives
    /// The exposure of each day, the newest first.
    package var days: [ExposureDay]
    /// Past recoveries, the newest first.
    package var recoveries: [Recovery]
    /// The last hour as the answering controller has sampled it, the oldest first.
    package var lastHour: [LagInterval]

    package init(
        application: ApplicationID,
        objectives: Objectives,
        days: [ExposureDay],
        recoveries: [Recovery],
        lastHour: [LagInterval] = []
    ) {
        self.application = application
        self.objectives = objectives
        self.days = days
        self.recoveries = recoveries
        self.lastHour = lastHour
    }
}

/// How far the most advanced standby, or else the newest backup, was behind the active region during one interval.
///
/// An interval has no sample if the active region was never healthy in it, or the controller was not running.
package struct LagInterval: Hashable, Codable, Sendable {
    /// When the sampled interval began.
    package var start: Timestamp
    /// The largest lag; `nil` if it was never known.
    package var worst: Duration?
    /// Whether the lag was unknown at some time, so that it may have been larger.
    package var wasUnknown: Bool

    package init(start: Timestamp, worst: Duration? = nil, wasUnknown: Bool = false) {
        (self.start, self.worst, self.wasUnknown) = (start, worst, wasUnknown)
    }

    package static var length: Duration { .seconds(30) }
}

/// The data loss that a failure of one application's active region would have caused on one day of UTC.
package struct ExposureDay: Hashable, Codable, Sendable {
    package enum Hour: String, Hashable, Codable, Sendable, CaseIterable {
        /// Within the objective whenever it was monitored.
        case kept
        /// More than the plan allows, for a while at least.
        case exceeded
        /// Unknown, for a while at least.
        case unknown
        /// Not monitored, or in the future.
        case unwatched
    }

    /// When the day began, in UTC.
    package var start: Timestamp
    /// The state of each of its 24 hours.
    package var hours: [Hour]
    /// The largest possible loss of writes, in time; `nil` if it was never known.
    package var worst: Duration?
    /// For how long the loss would have exceeded the RPO.
    package var exceeded: Duration
    /// For how long the loss was unknown.
    package var unknown: Duration
    /// How long it was monitored.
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

/// The duration of a recovery from the loss of a region: the expected and the longest. Time spent waiting for operators
/// is excluded.
package struct RecoveryView: Hashable, Codable, Sendable {
    /// A step on the runbook's critical path.
    package struct Step: Hashable, Codable, Sendable {
        package var step: StepID
        /// How long it is expected to take.
        package var takes: Duration
        /// Whether this is the duration of its last success; otherwise it has never run, and this is its upper bound.
        package var isMeasured: Bool

        package init(step: StepID, takes: Duration, isMeasured: Bool) {
            self.step = step
            self.takes = takes
            self.isMeasured = isMeasured
        }
    }

    /// The sum of detection, steps and DNS caching.
    package var expected: Duration
    /// The longest time until the loss is certain and the old side cannot write any more.
    package var detection: Duration
    /// The steps on the critical path, in the order in which they run.
    package var steps: [Step]
    /// How long resolvers may cache the old address.
    package var cached: Duration
    /// An upper bound, with every attempt of every step.
    package var longest: Duration
    /// Whether it also waits for an operator.
    package var waitsForPeople: Bool

    package init(
        expected: Duration,
        detection: Duration,
        steps: [Step],
        cached: Duration,
        longest: Duration,
        waitsForPeople: Bool
    ) {
        self.expected = expected
        self.detection = detection
        self.steps = steps
        self.cached = cached
        self.longest = longest
        self.waitsForPeople = waitsForPeople
    }
}
