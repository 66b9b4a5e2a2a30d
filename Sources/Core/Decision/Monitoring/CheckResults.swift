import Domain
import OperatorAPI
import Runbook

/// One agent's latest result of a check.
struct CheckResult {
    var agent: AgentID
    var report: CheckReport
    /// When its probe began, on this controller's clock.
    var beganAt: Instant
    /// Whether the agent is in the region that it has probed.
    var isLocal: Bool
}

// The results that triggers, runbooks and restores depend on.
extension Monitoring {
    /// The results about a region, from agents that still report.
    func results(about region: RegionID, of plan: Plan, where isMeant: (CheckDefinition) -> Bool)
        -> [CheckResult]
    {
        let meant: [CheckDefinition] = plan.checks.filter(isMeant)
        let checks: [CheckID] = meant.map(\.id)
        let regions: [RegionID] = meant.contains { $0.from.contains(.vantage) } ? plan.regions.map(\.id) : [region]
        let heard = agents.all(in: regions).filter {
            !$0.isDrained && $0.isHeard(within: plan.detection.silenceAfter, at: now.instant)
        }
        return heard.flatMap { agent in
            agent.reports(on: plan.application, subject: region).filter { checks.contains($0.check) }.map {
                CheckResult(
                    agent: agent.id,
                    report: $0,
                    beganAt: agent.heardAt - ($0.age + $0.latest.took),
                    isLocal: agent.region == region
                )
            }
        }
    }

    /// The latest time since which a majority of the agents that run the check have seen it pass; `nil` if it is not up.
    func passedAt(_ check: CheckID, of application: ApplicationID, in region: RegionID) -> Instant? {
        guard let plan = cluster.applications[application]?.plan else { return nil }
        let all = results(about: region, of: plan) { $0.id == check }
        let passes = all.filter { $0.report.status == .up && $0.report.latest.outcome == .passed }
        return passes.map(\.beganAt).sorted(by: >).dropFirst(all.count / 2).first
    }

    /// The result of the first agent that has checked these backups, which is also the one that restores them.
    func result(of backup: BackupName, in region: RegionID, _ plan: Plan) -> CheckResult? {
        guard let planned = plan.region(region), let check = plan.checks.first(where: { $0.backup == backup }) else {
            return nil
        }
        let all = results(about: site(of: check, for: planned), of: plan) { $0.backup == backup }
        return all.first { $0.report.latest.outcome != .notRun } ?? all.first
    }

    func backupSets(of plan: Plan, at now: Moment) -> [BackupSetView] {
        plan.regions.filter { $0.role != .witness }.flatMap { region in
            plan.checkedBackups.map { name in
                var view = BackupSetView(application: plan.application, region: region.id, name: name)
                if let result = result(of: name, in: region.id, plan) {
                    let latest = result.report.latest
                    (view.agent, view.listedAt) = (result.agent, now.wall + (result.beganAt - now.instant))
                    view.problem = latest.outcome == .passed ? nil : latest.summary
                    view.show(latest.recoveryPoints ?? RecoveryPointList([]))
                    view.skipped = latest.recoveryPoints?.skipped
                } else {
                    view.problem = "no agent reports on them"
                }
                let all = tests(of: view)
                let listed = view.points.compactMap { point in all.first { $0.backup == point.backup } }
                view.tests = (Array(all.prefix(1)) + listed).unique.sorted { $0.at > $1.at }
                return view
            }
        }
    }

    /// Newest first.
    private func tests(of set: BackupSetView) -> [BackupSetView.Test] {
        var tests: [BackupSetView.Test] = []
        for execution in cluster.executions.values where execution.state.header.application == set.application {
            for progress in execution.state.steps where progress.attempt > 0 {
                let action = progress.step.action
                guard action.backupAction == .test || action.backupAction == .restore, action.backup == set.name,
                    action.with[RestorePart.parameter] == nil,
                    case .succeeded = progress.forward.stage, let time = progress.forward.since,
                    action.text("region", in: execution.state.header.scope) == set.region.rawValue
                else { continue }
                tests.append(BackupSetView.Test(backup: progress.outputs["backup"], at: time, execution: execution.id))
            }
        }
        return tests.sorted { ($0.at, $0.execution) > ($1.at, $1.execution) }
    }
}
