import Domain
import Ports
import Runbook

/// A `backup` check of the plan. Unlike an agent, each run of the schedule must read the newest backup again, so the
/// check runs less often, and for longer.
struct ScheduledCheck: Sendable {
    let backup: BackupName
    private let assigned: AssignedCheck
    private let runner: any CheckRunner

    /// `nil` for other kinds of checks, and for one that does not apply to the region.
    init?(_ check: CheckDefinition, of plan: Plan, in region: RegionID, runner: any CheckRunner) {
        guard check.isAboutBackups, let planned = plan.region(region) else { return nil }
        let scope: TemplateScope = TemplateScope(application: plan.application, checkOf: planned)
        guard let parameters = try? check.with.rendered(in: scope), let name = parameters["backup"]?.scalarText else {
            return nil
        }
        backup = BackupName(name)
        assigned = AssignedCheck(
            application: plan.application,
            check: check.id,
            subject: region,
            planVersion: PlanVersion(rawValue: 0),
            uses: check.uses,
            with: parameters,
            every: max(check.every, Self.interval(for: plan.objectives.rpo)),
            timeout: max(check.timeout, Self.minTimeout),
            downAfter: 1,
            upAfter: 1
        )
        self.runner = runner
    }

    var id: CheckID { assigned.check }

    func isDue(after last: ScheduleRecord.Check?, at now: Timestamp) -> Bool {
        // The clock may have been set back.
        guard let last, last.backup == backup, last.startedAt <= now else { return true }
        let interval: Duration = last.hasPassed ? assigned.every : Self.retryInterval
        return now - last.startedAt >= interval
    }

    func run() async -> Domain.Observation { await runner.run(assigned) }

    /// WAL archiving can fail between two backups, and that must be noticed within about one RPO.
    private static func interval(for rpo: Duration?) -> Duration {
        rpo.map { min(max($0 / 3, retryInterval), maxInterval) } ?? maxInterval
    }

    private static let maxInterval: Duration = .seconds(3600)
    private static let retryInterval: Duration = .seconds(300)
    private static let minTimeout: Duration = .seconds(1800)
}
