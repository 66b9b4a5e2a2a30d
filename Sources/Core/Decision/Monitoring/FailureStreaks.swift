import Domain

/// Since when one agent has had bad news about its own region, whether or not that counts for a verdict.
struct FailureStreaks: Hashable, Sendable {
    private struct Streak: Hashable {
        let since: Instant
        var passingSince: Instant?
    }

    /// Only lasting passes end a streak: agents restart, and stop probing a server that hangs.
    private var checks: [AgentView.SeenCheck: Streak] = [:]
    /// Since when the clients of a database may have been affected.
    private(set) var databases: [DatabaseName: Instant] = [:]

    /// When the first failed probe was sent.
    func start(of check: CheckID, for application: ApplicationID) -> Instant? {
        checks.first { $0.key.check == check && $0.key.application == application }?.value.since
    }

    mutating func note(_ reports: [CheckReport], of region: RegionID, at now: Instant) {
        for report in reports where (report.badFor != nil || !checks.isEmpty) && report.subject == region {
            let seen = AgentView.SeenCheck(report)
            if let age = report.badFor {
                checks[seen] = Streak(since: checks[seen]?.since ?? now - age - report.latest.took)
            } else if report.latest.outcome == .passed, let streak = checks[seen] {
                let passing: Instant = streak.passingSince ?? now
                checks[seen] = now - passing < Self.recovery ? Streak(since: streak.since, passingSince: passing) : nil
            }
        }
    }

    mutating func forgetChecks(of application: ApplicationID) {
        checks = checks.filter { $0.key.application != application }
    }

    mutating func note(_ symptoms: [Symptom], at now: Instant) {
        var streaks: [DatabaseName: Instant] = [:]
        for symptom in symptoms where symptom.impact == .outage {
            if case .database(let name) = symptom.subject { streaks[name] = databases[name] ?? now - Self.symptomDelay }
        }
        databases = streaks
    }

    /// Agents report a problem only once it has lasted, which takes up to this long.
    private static let symptomDelay: Duration = .seconds(40)
    /// Clients need about that long to notice that a server answers again.
    private static let recovery: Duration = .seconds(10)
}
