/// Which history the WAL of a PostgreSQL server belongs to. Positions of different lineages cannot be compared.
package struct WALLineage: Hashable, Codable, Sendable {
    /// The timeline that the server writes or follows.
    package var timeline: Int
    /// A fingerprint of the system identifier; `nil` if the check does not report it.
    package var system: UInt64?
    /// A fingerprint of where each earlier timeline was left; `nil` if the agent cannot read that.
    package var history: UInt64?

    package init(timeline: Int, system: UInt64? = nil, history: UInt64? = nil) {
        self.timeline = timeline
        self.system = system
        self.history = history
    }

    /// `nil` if the check reports no timeline.
    package init?(_ observation: Observation) {
        guard let timeline = observation.figure(.timeline) else { return nil }
        self.init(
            timeline: Int(timeline),
            system: observation.figure(.system).map { UInt64($0) },
            history: observation.figure(.history).map { UInt64($0) }
        )
    }

    /// What shows that a standby of this lineage does not follow that primary, as a clause; `nil` if nothing does.
    package func difference(from primary: WALLineage) -> String? {
        if let system, let other = primary.system, system != other { return "it has another system identifier" }
        if timeline != primary.timeline {
            return "it is on timeline \(timeline), and the primary on timeline \(primary.timeline)"
        }
        guard let history, let other = primary.history, history != other else { return nil }
        return "its timeline \(timeline) has another history"
    }

    /// A fingerprint that a figure holds exactly.
    package static func figure(of text: String) -> Double { Double(text.fingerprint >> 12) }
}
