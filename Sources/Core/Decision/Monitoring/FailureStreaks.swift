import Domain

/// Since when one agent has had bad news about its own region, whether or not that counts for a verdict.
struct FailureStreaks: Hashable, Sendable {
    /// When the first failed probe was sent. Only a pass ends a streak: agents stop probing a server that hangs.
    private(set) var checks: [AgentView.SeenCheck: Instant] = [:]
    /// When the agent first reported that clients of a database are affected.
    private(set) var databases: [DatabaseName: Instant] = [:]

    mutating func note(_ reports: [CheckReport], of region: RegionID, at now: Instant) {
        var streaks: [AgentView.SeenCheck: Instant] = [:]
        for report in reports where report.latest.outcome != .passed && report.subject == region {
            let seen = AgentView.SeenCheck(report)
            streaks[seen] = checks[seen] ?? report.badFor.map { now - $0 - report.latest.took }
        }
        checks = streaks
    }

    mutating func note(_ symptoms: [Symptom], at now: Instant) {
        var streaks: [DatabaseName: Instant] = [:]
        for symptom in symptoms where symptom.impact == .outage {
            if case .database(let name) = symptom.subject { streaks[name] = databases[name] ?? now }
        }
        databases = streaks
    }
}
