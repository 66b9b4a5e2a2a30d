import Domain
import Ports

/// Checks as run by an agent in one region.
struct SimulatedChecks: CheckRunner {
    let agent: AgentID
    let region: RegionID
    let world: World
    let process: SimulatedProcess

    func run(_ check: AssignedCheck) async -> Observation {
        let gone = Observation(outcome: .notRun, summary: "the process is gone", took: .zero)
        return await process.wait(orWhenGone: gone) { answer in
            let result = world.infrastructure?.observe(check, by: agent) ?? world.probe(at: check, from: region)
            world.scheduler.after(result.took) { answer(result) }
        }
    }
}

/// The history of an agent process's check reports, as needed to validate a later `up`.
struct CheckLog {
    private struct Subject: Hashable {
        var application: ApplicationID
        var check: CheckID
        var region: RegionID

        init(_ report: CheckReport) {
            application = report.application
            check = report.check
            region = report.subject
        }
    }

    private var version: UInt64 = 0
    /// The time of the last bad result of each check that is not up again.
    private var badAt: [Subject: Instant] = [:]

    /// - Returns: the checks that came up, each with the time from its last bad result to its latest result.
    mutating func take(_ report: AgentReport, at now: Instant) -> [(CheckReport, after: Duration)] {
        // A new assignment resets the checks.
        if report.assignmentVersion != version { badAt = [:] }
        version = report.assignmentVersion
        return report.checks.compactMap { check in
            let subject = Subject(check)
            if check.latest.outcome == .failed, check.status == .down || badAt[subject] != nil {
                badAt[subject] = now - check.age
            }
            guard check.status == .up, let bad = badAt.removeValue(forKey: subject) else { return nil }
            return (check, now - check.age - bad)
        }
    }
}
