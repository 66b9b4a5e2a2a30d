import Domain

/// All agents in a few lines, however many they are.
package struct CensusView: Hashable, Codable, Sendable {
    /// Each agent counts once: as drained, or else as silent, or else as troubled.
    package struct Region: Hashable, Codable, Sendable {
        package var region: RegionID
        /// How many agents report without a problem.
        package var well = 0
        /// How many agents report a problem.
        package var troubled = 0
        /// How many agents do not report.
        package var silent = 0
        /// How many agents are drained.
        package var drained = 0

        package init(_ region: RegionID) { self.region = region }

        package var all: Int { well + troubled + silent + drained }
    }

    /// A check that some agents see down.
    package struct Check: Hashable, Codable, Sendable {
        package var application: ApplicationID
        package var check: CheckID
        /// The region that it probes.
        package var subject: RegionID
        /// How many agents see it down.
        package var down = 0
        /// How many agents report it.
        package var reported = 0
        /// The summary from the agent that has seen it down the longest.
        package var summary = ""
        /// For how long that agent has seen it down.
        package var badFor: Duration?

        package init(_ report: CheckReport) {
            (application, check, subject) = (report.application, report.check, report.subject)
        }
    }

    /// The agent counts of each region.
    package var regions: [Region]
    /// The checks that are down. Those that most agents see down come first.
    package var checks: [Check]

    package init(regions: [Region], checks: [Check]) { (self.regions, self.checks) = (regions, checks) }
}

/// Which agents are asked for. They come in the order of their names.
package struct AgentFilter: Hashable, Codable, Sendable {
    package enum State: String, Hashable, Codable, Sendable, CaseIterable {
        case well
        /// It reports a check that is down, warns or cannot run, or a fence that is too slow.
        case troubled
        case silent
        case drained
        /// Any of the three before.
        case notWell = "not-well"
    }

    package var region: RegionID?
    package var state: State?
    /// A part of its name, or `APPLICATION/CHECK` of a check that it sees down.
    package var find: String?
    package var after: AgentID?
    package var limit: Int?

    package init(
        region: RegionID? = nil,
        state: State? = nil,
        find: String? = nil,
        after: AgentID? = nil,
        limit: Int? = nil
    ) {
        (self.region, self.state, self.find, self.after, self.limit) = (region, state, find, after, limit)
    }
}
