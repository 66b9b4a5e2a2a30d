import Domain
import Ports

/// Checks as an agent of one region can see the world.
struct SimulatedChecks: CheckRunner {
    let region: RegionID
    let world: World
    let process: SimulatedProcess

    func run(_ check: AssignedCheck) async -> Observation {
        let gone = Observation(outcome: .notRun, summary: "the process is gone", took: .zero)
        return await process.wait(orWhenGone: gone) { answer in
            let result = world.look(at: check, from: region)
            world.scheduler.after(result.took) { answer(result) }
        }
    }
}

/// An agent process's reports on its checks, as far as the judgement of a later `up` needs them.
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
    /// When the last bad result of each check was there that is not up again.
    private var badAt: [Subject: Instant] = [:]

    /// - Returns: which checks came up, and how long after its last bad result the latest one of each was there.
    mutating func take(_ report: AgentReport, at now: Instant) -> [(CheckReport, after: Duration)] {
        // A check that is assigned again begins again.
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
