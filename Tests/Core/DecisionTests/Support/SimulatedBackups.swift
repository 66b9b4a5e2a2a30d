import Domain

/// The backups of each region, as agents find them.
struct SimulatedBackups {
    /// Regions whose backups are not in order.
    var bad: Set<RegionID> = []
    /// What a restore of the newest would lose, in seconds.
    var loss = 60.0
    var points: [RecoveryPoint] = []

    func observation(in region: RegionID) -> Observation {
        var observation = Observation(
            outcome: bad.contains(region) ? .failed : .passed,
            summary: bad.contains(region) ? "too old" : "in order",
            took: .milliseconds(20),
            figures: [ReplicationFigure.restorable.rawValue: loss]
        )
        observation.recoveryPoints = points.isEmpty ? nil : RecoveryPointList(points)
        return observation
    }
}
