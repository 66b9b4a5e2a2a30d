import Domain

/// The writes that only the database of a replaced region has, compared with the active region.
package struct DivergenceView: Hashable, Codable, Sendable {
    package var region: RegionID
    /// The agent that sees it.
    package var agent: AgentID
    /// The agents' name for the database; `nil` if only a hook knows it.
    package var database: String?
    /// Where its log ends, and the one of the active region, as the databases write it.
    package var end: String
    package var activeEnd: String
    package var timeline: Int
    package var activeTimeline: Int
    /// Where the active region's database left the other's history; `nil` if that is no longer known.
    package var fork: String?
    /// The most bytes that were written there after that, including those that agents write as a test.
    package var loneBytes: UInt64?
    /// Whether no agent can remake it, as with a managed database; `nil` if one can.
    package var isManaged: Bool?

    package init(
        region: RegionID,
        agent: AgentID,
        database: String?,
        end: String,
        activeEnd: String,
        timeline: Int,
        activeTimeline: Int,
        fork: String?,
        loneBytes: UInt64?,
        isManaged: Bool? = nil
    ) {
        self.region = region
        self.agent = agent
        self.database = database
        self.end = end
        self.activeEnd = activeEnd
        self.timeline = timeline
        self.activeTimeline = activeTimeline
        self.fork = fork
        self.loneBytes = loneBytes
        self.isManaged = isManaged
    }

    package var summary: String {
        let ends = "ends at \(end) on timeline \(timeline), the active one at \(activeEnd) on \(activeTimeline)"
        let place = "the database in \(region) \(ends)"
        guard let fork, let loneBytes else { return "\(place); it is no longer known where they parted" }
        let lone = loneBytes == 0 ? "nothing was" : "at most \(loneBytes) bytes were"
        return "\(place); they parted at \(fork), and \(lone) written only in \(region) since"
    }

    /// How it becomes a standby; always the same for one database.
    package var advice: String {
        if isManaged == true { return "replace the database in \(region) by a new replica of the active one" }
        guard let database else { return "make the database in \(region) a standby of the active one" }
        return "on the host of \(agent): holdfast-agent database rejoin \(database) --config /etc/holdfast/agent.yaml"
    }

    /// Both in one line.
    package var note: String { "\(summary); \(advice)" }
}
