import Domain
import OperatorAPI
import Runbook

/// What a scenario would restore in the active region, and the gates that deny it.
struct RestoreAssessment {
    var restores: [PlannedRestoreView] = []
    var denials: [Denial] = []
}

// The gates of a restore in place (safety contract, 3.7).
extension Recovery {
    /// - Parameters:
    ///   - scenario: one that moves nothing.
    ///   - state: its application.
    ///   - order: the operator's inputs and accepted loss; `nil` if a verdict starts it.
    /// - Returns: nothing for a scenario that restores nothing.
    func assessRestores(of scenario: Scenario, _ state: ApplicationState, order: Attribution?) -> RestoreAssessment {
        let plan = state.plan
        var assessment = RestoreAssessment()
        guard let region = plan.region(state.assignment.region) else { return assessment }
        var scope = TemplateScope(
            application: plan.application,
            epoch: state.assignment.epoch,
            execution: "",
            source: region,
            target: region
        )
        scope.inputs = (try? scenario.inputs?.values(from: order?.inputs ?? [:])) ?? [:]
        let actions: [Action] = scenario.runbook.map(\.action)
        let replaced: [BackupName] =
            actions.filter { $0.backupAction == .switchOver }.compactMap(\.backup) + (scenario.restores ?? [])
        for action in actions where action.backupAction == .restore {
            guard let name = action.backup else { continue }
            do throws(RecoveryTarget.Unavailable) {
                var restore = PlannedRestoreView(name: name, replacesProduction: replaced.contains(name))
                (restore.backup, restore.reaches) = try recoveryPoint(of: action, in: scope, plan)
                assessment.restores.append(restore)
            } catch {
                assessment.denials.append(
                    Denial(
                        .readiness,
                        "\(name): \(error.message) (holdfast recovery-points \(plan.application))",
                        code: .noRecoveryPoint
                    )
                )
            }
        }
        let builtIn: [BackupName] = actions.filter { $0.backupAction == .restore }.compactMap(\.backup)
        assessment.restores += (scenario.restores ?? []).filter { !builtIn.contains($0) }.map {
            restoreByHooks(of: $0, state)
        }
        for index in assessment.restores.indices where assessment.restores[index].replacesProduction {
            assessment.restores[index].loss = assessment.restores[index].reaches.map { max(now.wall - $0, .zero) }
        }
        if let rpo = plan.objectives(of: scenario).rpo {
            assessment.denials += lossDenials(assessment.restores, beyond: rpo, order: order)
            assessment.denials += presumedLossDenials(of: scenario, state, beyond: rpo, order: order)
        }
        return assessment
    }

    private func lossDenials(_ restores: [PlannedRestoreView], beyond rpo: Duration, order: Attribution?) -> [Denial] {
        var denials: [Denial] = []
        let replacing = restores.filter(\.replacesProduction)
        if let unknown = replacing.first(where: { $0.reaches == nil }), order?.overrides.contains(.unknownLoss) != true
        {
            let reason = """
                the loss is unknown: no check has reported this recovery point of \(unknown.name) \
                (accept it with --override \(GateOverride.unknownLoss.rawValue))
                """
            denials.append(Denial(.dataLoss, reason, code: .lossUnknown, override: .unknownLoss))
        }
        guard let oldest = replacing.compactMap(\.reaches).min() else { return denials }
        return denials
            + [Denial(restoringTo: oldest, at: now.wall, beyond: rpo, accepted: order?.acceptedLoss)].compactMap(\.self)
    }

    /// A mere presumption denies only a loss that is known.
    private func presumedLossDenials(
        of scenario: Scenario,
        _ state: ApplicationState,
        beyond rpo: Duration,
        order: Attribution?
    ) -> [Denial] {
        let known = state.plan.presumedRestores(of: scenario).map { restoreByHooks(of: $0, state) }.filter {
            $0.reaches != nil
        }
        return lossDenials(known, beyond: rpo, order: order).map { denial in
            var denial = denial
            denial.reason =
                "restoring the newest backup \(denial.reason); if \(scenario.id) restores nothing, write restores: [] in it"
            return denial
        }
    }

    /// Hooks choose their backup themselves, so this is the best case.
    private func restoreByHooks(of name: BackupName, _ state: ApplicationState) -> PlannedRestoreView {
        var restore = PlannedRestoreView(name: name, replacesProduction: true)
        if let result = monitoring.result(of: name, in: state.assignment.region, state.plan),
            let seconds = result.report.latest.figure(.restorable)
        {
            restore.reaches = now.wall + (result.beganAt - now.instant - Duration.seconds(seconds))
        }
        return restore
    }

    /// What a `backup.restore` step would select, as far as the reports show.
    private func recoveryPoint(of action: Action, in scope: TemplateScope, _ plan: Plan) throws(RecoveryTarget
        .Unavailable) -> (backup: String?, reaches: Timestamp?)
    {
        let written = action.with[BackupAction.target] == nil ? "latest" : action.text(BackupAction.target, in: scope)
        if case .time(let time)? = written.map({ RecoveryTarget($0) }), time > now.wall {
            throw RecoveryTarget.Unavailable(message: "\(time) is in the future; check the date and the time zone")
        }
        guard let target = written.map({ RecoveryTarget($0) }), let name = action.backup,
            let region = action.text("region", in: scope),
            let list = monitoring.result(of: name, in: RegionID(region), plan)?.report.latest.recoveryPoints
        else { return (nil, nil) }
        guard !list.mayOmit(target) else { return (nil, list.points.first?.time) }
        let selection = try target.select(from: list.points)
        return (selection.point.backup, selection.reaches)
    }

    /// The runbook with the announced recovery point in each restore. The agent refuses to restore less, which it would
    /// if that backup had disappeared in the meantime.
    func pinningRecoveryPoints(of header: ExecutionHeader, _ plan: Plan) -> [Step] {
        header.runbook.map { step in
            guard step.action.backupAction == .restore, step.action.with[BackupAction.notBefore] == nil,
                let reaches = try? recoveryPoint(of: step.action, in: header.scope, plan).reaches
            else { return step }
            var step = step
            step.action.with[BackupAction.notBefore] = .text(reaches.description)
            return step
        }
    }

    /// Holds scenarios' failovers for a cool-down after an unsuccessful restore, so that it can be undone or repeated.
    func abandonedRestore(_ state: ApplicationState) -> String? {
        let plan = state.plan
        guard plan.scenarios.contains(where: plan.replacesProductionData),
            monitoring.assessment(of: state.assignment.region, for: plan.application)?.isFullyHeard == true
        else { return nil }
        let restores = cluster.executions.values.lazy.map(\.state).filter {
            $0.header.application == plan.application && $0.header.epoch == state.assignment.epoch && !$0.header.isMove
                && isRestoringInPlace($0, plan)
        }
        let last = restores.max { ($0.endedAt ?? now.wall, $0.header.id) < ($1.endedAt ?? now.wall, $1.header.id) }
        guard let last, !last.hasDoneEveryStep, let end = last.endedAt, now.wall < end + plan.detection.coolDown else {
            return nil
        }
        return
            "the restore \(last.header.id) has not finished, and the standby may have the damaged data; undo or repeat it"
    }

    /// Whether the execution may have stopped the application in order to replace its data.
    func isRestoringInPlace(_ execution: ExecutionState, _ plan: Plan) -> Bool {
        execution.hasTouchedProduction
            && (execution.header.runbook.switchesData
                || plan.scenario(execution.header.scenario)?.restores?.isEmpty == false)
    }
}
