/// A test that agents run, as the plan defines it.
package struct CheckDefinition: Hashable, Codable, Sendable {
    /// Where a check is run from.
    package enum Place: String, Hashable, Codable, Sendable, CaseIterable {
        /// By the agents of the region it is about.
        case local
        /// By the agents of every other region.
        case vantage
    }

    /// The meaning of a check's figures, besides its being good or bad.
    package enum Measure: String, Hashable, Codable, Sendable, CaseIterable {
        /// How far the data of its region is behind the active one's.
        case replicationLag = "replication-lag"
    }

    package var id: CheckID
    package var uses: Use<CheckKind>
    package var with: Parameters
    /// The interval between runs.
    package var every: Duration
    /// How long one run may take.
    package var timeout: Duration
    /// Whether its failure counts for the verdict on a region.
    package var isCritical: Bool
    /// Where it is run from.
    package var from: [Place]
    /// This many bad results in a row make it down.
    package var downAfter: Int
    /// This many good results in a row make it up again.
    package var upAfter: Int
    /// The quantity that it measures. If a result lacks it, it is unknown, never zero.
    package var measures: Measure?
    /// Whether it counts only where the application is active; `nil` if unset, in which case it counts everywhere.
    package var isOnlyForActive: Bool?

    package init(
        id: CheckID,
        uses: Use<CheckKind>,
        with parameters: Parameters = [:],
        every: Duration = .seconds(1),
        timeout: Duration = .seconds(2),
        isCritical: Bool = false,
        from places: [Place] = [.local],
        downAfter: Int = 2,
        upAfter: Int = 5,
        measures measure: Measure? = nil
    ) {
        self.id = id
        self.uses = uses
        with = parameters
        self.every = every
        self.timeout = timeout
        self.isCritical = isCritical
        from = places
        self.downAfter = downAfter
        self.upAfter = upAfter
        measures = measure
    }
}
