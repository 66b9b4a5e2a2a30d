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
