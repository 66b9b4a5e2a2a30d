import Domain

/// How one application has kept its objectives.
package struct ObjectivesHistoryView: Hashable, Codable, Sendable {
    /// A move that has ended, or a region that was repaired in place (`source` is `target`), and the time since the trouble, or the
    /// order, that started it.
    package struct Recovery: Hashable, Codable, Sendable {
        package var execution: ExecutionID
        package var kind: ExecutionHeader.Kind
        /// The drill that it was part of; `nil` for all others.
        package var drill: DrillID?
        package var source: RegionID
        package var target: RegionID
        /// When the first bad sign of its source was seen, or, without one, when the move was ordered.
        package var began: Timestamp
        /// Up to the end of its runbook; in place, until the region was healthy.
        package var took: Duration

        package init(
            execution: ExecutionID,
            kind: ExecutionHeader.Kind,
            drill: DrillID? = nil,
            source: RegionID,
            target: RegionID,
            began: Timestamp,
            took: Duration
        ) {
            self.execution = execution
            self.kind = kind
            self.drill = drill
            self.source = source
            self.target = target
            self.began = began
            self.took = took
        }
    }

    package var application: ApplicationID
    package var objectives: Objectives
    /// The newest first.
    package var days: [ExposureDay]
    /// The newest first.
    package var recoveries: [Recovery]

    package init(
        application: ApplicationID,
        objectives: Objectives,
        days: [ExposureDay],
        recoveries: [Recovery]
    ) {
        self.application = application
        self.objectives = objectives
        self.days = days
        self.recoveries = recoveries
    }
}
