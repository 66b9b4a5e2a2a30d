import Domain
import OperatorAPI
import Runbook

/// What a scenario would restore in the active region, and the gates that deny it.
struct RestoreAssessment {
    var restores: [PlannedRestoreView] = []
    var denials: [Denial] = []
}

extension PlannedRestoreView {
    var announcement: String { (["it restores \(summary)"] + warnings).joined(separator: "; ") }
}

// The gates of a restore in place (safety contract, 3.7).
extension GateEvaluator {
    /// - Parameters:
    ///   - scenario: one that moves nothing.
    ///   - state: its application.
    ///   - order: the operator's inputs and accepted loss; `nil` if a verdict starts it.
    ///   - isRestoreOnly: whether the operator wants only the copies.
    /// - Returns: nothing for a scenario that discards no data.
    func assessRestores(
        of scenario: Scenario,
        _ state: ApplicationState,
        order: Attribution?,
        isRestoreOnly: Bool = false
    ) -> RestoreAssessment {
        let occasion = RestoreOccasion(
            runbook: scenario.runbook,
            scope: state.scope(of: scenario, inputs: order?.inputs),
            overrides: order?.overrides ?? [],
            limit: state.plan.lossLimit(of: scenario.id, accepting: order?.acceptedLoss),
            isRestoreOnly: isRestoreOnly
        )
        let announced: [AnnouncedRestore] = announceRestores(occasion, state)
        let declared: [BackupName] = scenario.restores ?? []
        var restores: [PlannedRestoreView] = announced.filter { $0.denial?.code != .noRecoveryPoint }.map(\.view)
        restores += declared.filter { !announced.map(\.view.name).contains($0) }.map { restoreByHooks(of: $0, state) }
        let preparation: Duration? = order == nil ? nil : preparationTime(of: scenario, state)
        let end: Timestamp = now.wall + (preparation ?? .zero)
        for index in restores.indices
        where restores[index].replacesProduction || declared.contains(restores[index].name) {
            restores[index].replacesProduction = true
            restores[index].loss = restores[index].reaches.map { max(end - $0, .zero) }
            restores[index].preparation = preparation
        }
        let discarded: [DiscardedWrites] = restores.filter(\.replacesProduction).map {
            $0.reaches.map(DiscardedWrites.since) ?? .unknown("no check has reported this recovery point of \($0.name)")
        }
        var denials: [Denial] = announced.compactMap(\.denial)
        denials += lossDenials(discarded + writes(discardedBy: occasion, state), occasion, until: end)
        denials += skewDenials(BackupSkew(of: announced, in: scenario), overrides: occasion.overrides)
        return RestoreAssessment(restores: restores, denials: denials)
    }

    /// For how long production goes on taking writes while the copy is prepared, by the last drill of the same backups;
    /// `nil` if it takes none, or no drill has shown that.
    private func preparationTime(of scenario: Scenario, _ state: ApplicationState) -> Duration? {
        guard monitoring.refusalOfDatabases(to: state.plan.application, in: state.assignment.region) == nil else {
            return nil
        }
        let switched: [BackupName?] = scenario.runbook.switchedBackups
        return state.plan.drills.filter { drill in
            state.plan.scenario(drill.scenario)?.runbook.contains {
                $0.action.backupAction == .test && switched.contains($0.action.backup)
            } == true
        }.compactMap { state.drills[$0.id]?.lastJudged?.end?.rto }.max()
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
        execution.hasTouchedProduction && execution.header.restoredPart == nil
            && (execution.header.runbook.switchesData
                || plan.scenario(execution.header.scenario)?.restores?.isEmpty == false)
    }
}

// The gates of a move that restores, besides its loss (safety contract, 3.6).
extension GateEvaluator {
    func announceRestores(ofMove cause: FailoverCause, to target: RegionID, _ state: ApplicationState)
        -> [AnnouncedRestore]
    {
        guard let scenario = state.plan.movingScenario(for: cause), !scenario.restoredBackups.isEmpty else { return [] }
        let occasion = RestoreOccasion(
            runbook: scenario.runbook,
            scope: state.scope(of: scenario, to: target, inputs: cause.operatorRequest?.inputs),
            overrides: cause.operatorRequest?.overrides ?? [],
            move: (state.assignment.region, target)
        )
        return announceRestores(occasion, state)
    }

    /// They ask for a decision, so they hold neither an automatic move nor a drill's failback, nor one whose source is
    /// being fenced.
    func restoreDenials(_ intent: Intent, _ state: ApplicationState, to target: RegionID) -> [Denial] {
        if case .failback(let request) = intent.cause, request.drill != nil { return [] }
        guard let request = intent.cause.operatorRequest, !intent.isProposed,
            let scenario = state.plan.movingScenario(for: intent.cause)
        else { return [] }
        let restores: [AnnouncedRestore] = announceRestores(ofMove: intent.cause, to: target, state)
        let skew: BackupSkew? = BackupSkew(of: restores, in: scenario)
        guard intent.offersOverrides else {
            return skew.map { [Denial(.dataLoss, $0.summary, code: .backupsSkewed)] } ?? []
        }
        var denials: [Denial] = restores.compactMap(\.denial).filter { $0.code == .backupSuspect }
        if intent.cause.isPlanned, !request.overrides.contains(.readiness) {
            denials += restores.filter(\.isPinned).compactMap { unconfirmedDenial(of: $0.view.name, in: target, state) }
        }
        return denials + skewDenials(skew, overrides: request.overrides)
    }

    /// A planned move must not pass over the last backup only because a check has not run since.
    private func unconfirmedDenial(of name: BackupName, in target: RegionID, _ state: ApplicationState) -> Denial? {
        let source: RegionID = state.assignment.region
        guard let point = monitoring.deposedBackups(name, in: target, beside: source, state)?.awaited else {
            return nil
        }
        let reason: String = """
            \(name): \(source) has not listed \(point.backup) yet; wait for its next check, or restore an older backup \
            with --override \(GateOverride.readiness.rawValue)
            """
        return Denial(.readiness, reason, code: .backupUnconfirmed, override: .readiness)
    }
}
