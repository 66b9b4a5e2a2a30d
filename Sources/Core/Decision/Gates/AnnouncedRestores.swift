import Domain
import OperatorAPI
import Runbook

/// What one `backup.restore` step would select, as far as the reports show. The agent selects, and refuses to restore less.
struct AnnouncedRestore {
    let step: Step
    var view: PlannedRestoreView
    var list: RecoveryPointList?
    /// `nil` if only the agent knows.
    var selection: RecoveryTarget.Selection?
    /// Whether the agent must start from that backup, because it would select another.
    var isPinned: Bool = false
    /// Why nothing can be restored.
    var denial: Denial?

    fileprivate mutating func choose(_ selection: RecoveryTarget.Selection) {
        (self.selection, view.backup, view.reaches) = (selection, selection.point.backup, selection.reaches)
    }
}

/// One run of a runbook, with what the operator has accepted for it.
struct RestoreOccasion {
    let runbook: [Step]
    let scope: TemplateScope
    var overrides: [GateOverride] = []
    /// `nil` if no gate limits its loss.
    var limit: LossLimit?
    var isRestoreOnly: Bool = false
    /// The regions, if it moves the application.
    var move: (source: RegionID, target: RegionID)?

    var acceptsSuspect: Bool { isRestoreOnly || overrides.contains(.suspectBackup) }
}

extension ApplicationState {
    /// What the templates of a scenario see before it has begun.
    func scope(of scenario: Scenario, to target: RegionID? = nil, inputs: [String: String]?) -> TemplateScope {
        func region(_ id: RegionID) -> PlannedRegion {
            plan.region(id) ?? PlannedRegion(id: id, role: .active, endpoints: [:])
        }
        var scope = TemplateScope(
            application: plan.application,
            epoch: assignment.epoch,
            execution: "",
            source: region(assignment.region),
            target: region(target ?? assignment.region)
        )
        scope.inputs = (try? scenario.inputs?.publicValues(from: inputs ?? [:])) ?? [:]
        for input in scenario.inputs?.secrets ?? [] { scope.inputs[input.id.rawValue] = ScenarioInput.secretMark }
        return scope
    }
}

// Which backups a runbook restores (safety contract, 3.7). Gates, dry runs and the steps' parameters all follow from this.
extension GateEvaluator {
    func announceRestores(_ occasion: RestoreOccasion, _ state: ApplicationState) -> [AnnouncedRestore] {
        occasion.runbook.compactMap { step in
            guard step.action.backupAction == .restore, let name = step.action.backup else { return nil }
            let replaces: Bool = occasion.runbook.switchedBackups.contains(name)
            var restore = AnnouncedRestore(step: step, view: .init(name: name, replacesProduction: replaces))
            restore.view.part = step.action.restoredPart(in: occasion.scope)?.rawValue
            restore.list = step.action.text("region", in: occasion.scope).flatMap {
                monitoring.result(of: name, in: RegionID($0), state.plan)?.report.latest.recoveryPoints
            }
            let written: String? =
                step.action.with[BackupAction.target] == nil
                ? "latest" : step.action.text(BackupAction.target, in: occasion.scope)
            guard let written else { return restore }
            do throws(RecoveryTarget.Unavailable) {
                try select(RecoveryTarget(written), for: &restore, occasion)
                avoidDeposedBackups(in: &restore, occasion, state)
            } catch {
                let reason: String = "\(name): \(error.message) (holdfast recovery-points \(state.plan.application))"
                restore.denial = Denial(.readiness, reason, code: .noRecoveryPoint)
            }
            return restore
        }
    }

    private func select(_ target: RecoveryTarget, for restore: inout AnnouncedRestore, _ occasion: RestoreOccasion)
        throws(RecoveryTarget.Unavailable)
    {
        if case .time(let time) = target, time > now.wall {
            throw RecoveryTarget.Unavailable(message: "\(time) is in the future; check the date and the time zone")
        }
        guard let list = restore.list else { return }
        let mayFetch: Bool = occasion.runbook.mayFetchBackups(before: restore.step)
        let usable: RecoveryTarget.Selection? = try? target.select(from: list.points)
        let nearer: [SkippedBackup] = list.skipped(nearerTo: target, than: usable?.point)
        let isOverridden: Bool = occasion.overrides.contains(.suspectBackup)
        // Any other suspect backup may be of other data, and has to be named.
        var suspect: SkippedBackup? = isOverridden ? nearer.last(where: \.hasFailedRestore) : nil
        if usable == nil, !mayFetch || isOverridden || target.isName {
            let suspects: [SkippedBackup] = nearer.filter(\.isSuspect)
            if suspects.count == 1 || restore.step.targetInput == nil { suspect = suspect ?? suspects.last }
        }
        if let suspect { return try choose(suspect, target, for: &restore, occasion) }
        if list.mayOmit(target), !target.isName || nearer.isEmpty {
            let limit: LossLimit? = restore.view.replacesProduction ? occasion.limit : nil
            restore.view.reaches = list.bound(ofOmitted: target, allowing: limit, at: now.wall)
            return
        }
        restore.view.skipped = nearer.isEmpty ? nil : nearer
        if let usable {
            // The agent may have come to doubt it since its last report.
            restore.isPinned = isOverridden && !mayFetch && occasion.move == nil
            return restore.choose(usable)
        }
        let mayBeUnlisted: Bool = target.isName && nearer.isEmpty && list.skipped?.count == RecoveryPointList.maxSkipped
        // Naming a backup would give up its WAL, so the agent chooses among these.
        let rollsForward: Bool = !target.isName && nearer.contains { $0.isSuspect && $0.until != nil }
        guard !mayFetch, !((mayBeUnlisted || rollsForward) && occasion.acceptsSuspect) else { return }
        if let last = nearer.last {
            let naming: String = rollsForward ? "to restore it anyway," : "choose a backup by name, and"
            let remedy: String = "; \(naming) add --override \(GateOverride.suspectBackup.rawValue)"
            throw RecoveryTarget.Unavailable(
                message: last.summary + (nearer.contains(where: \.isSuspect) ? remedy : "")
            )
        }
        restore.choose(try target.select(from: list.points))
    }

    private func choose(
        _ suspect: SkippedBackup,
        _ target: RecoveryTarget,
        for restore: inout AnnouncedRestore,
        _ occasion: RestoreOccasion
    ) throws(RecoveryTarget.Unavailable) {
        restore.choose(try target.select(from: [suspect.point]))
        (restore.view.doubt, restore.isPinned) = (suspect.reason, occasion.acceptsSuspect)
        // A date in the future says nothing about the loss.
        if !suspect.hasFailedRestore, suspect.time > now.wall { (restore.selection, restore.view.reaches) = (nil, nil) }
        guard !occasion.acceptsSuspect else { return }
        let remedy: String = "to restore it anyway: --override \(GateOverride.suspectBackup.rawValue)"
        let reason: String = "\(restore.view.name): \(suspect.summary) (\(remedy))"
        restore.denial = Denial(.readiness, reason, code: .backupSuspect, override: .suspectBackup)
    }

    /// Keeps the agent of a deposed region from taking that region's own backup for the newest.
    private func avoidDeposedBackups(
        in restore: inout AnnouncedRestore,
        _ occasion: RestoreOccasion,
        _ state: ApplicationState
    ) {
        guard let move = occasion.move, !occasion.acceptsSuspect || !occasion.overrides.contains(.unknownLoss),
            let backups = monitoring.deposedBackups(restore.view.name, in: move.target, beside: move.source, state),
            let best = backups.bestConfirmed, let selection = try? RecoveryTarget.latest.select(from: [best])
        else { return }
        restore.choose(selection)
        let own: [SkippedBackup] = backups.unconfirmed.map {
            let reason: String = "\(move.source) does not list it, so it may have the old data of \(move.target)"
            return SkippedBackup($0, reason: reason, isSuspect: true)
        }
        if !own.isEmpty { restore.view.skipped = (restore.view.skipped ?? []) + own }
        // A runbook may take the last backup itself.
        restore.isPinned = !own.isEmpty || !occasion.runbook.mayFetchBackups(before: restore.step)
    }

    /// The runbook with the parameters that hold the agents to what the gates have passed.
    func pinningRecoveryPoints(_ occasion: RestoreOccasion, _ state: ApplicationState) -> [Step] {
        let restores: [AnnouncedRestore] = announceRestores(occasion, state)
        return occasion.runbook.map { original in
            var step: Step = original
            if let restore = restores.first(where: { $0.step.id == original.id }) {
                step.action.with.merge(restore.parameters(occasion)) { earlier, _ in earlier }
            } else if original.action.backupAction == .test, isSwitched(like: original.action, occasion, state) {
                step.action.with[BackupAction.precedesSwitch] = true
            } else if case .since(let time) = writes(undoneBy: original.action, in: occasion.scope, state) {
                step.action.with[BackupAction.notBefore] = .text(time.description)
            }
            return step
        }
    }

    /// Whether a scenario would now switch to these backups in the region that tests them.
    private func isSwitched(like test: Action, _ occasion: RestoreOccasion, _ state: ApplicationState) -> Bool {
        guard let name = test.backup, let region = test.text("region", in: occasion.scope).map({ RegionID($0) })
        else { return false }
        let active: RegionID = state.assignment.region
        return state.plan.scenarios.contains {
            $0.runbook.switchedBackups.contains(name)
                && ($0.movesRegion ? state.plan.targets(from: active).contains(region) : region == active)
        }
    }
}

extension AnnouncedRestore {
    fileprivate func parameters(_ occasion: RestoreOccasion) -> Parameters {
        var parameters: Parameters = [:]
        if occasion.acceptsSuspect { parameters[BackupAction.acceptSuspect] = true }
        if view.replacesProduction, !occasion.overrides.contains(.readiness) {
            parameters[BackupAction.precedesSwitch] = true
        }
        if let reaches = view.reaches { parameters[BackupAction.notBefore] = .text(reaches.description) }
        if isPinned, let backup = view.backup { parameters[BackupAction.base] = .text(Template.escaping(backup)) }
        return parameters
    }
}

extension Step {
    /// The input with which an operator chooses its recovery point.
    var targetInput: String? {
        guard let text = action.with[BackupAction.target]?.scalarText,
            case .input(let name)? = (try? Template(text))?.onlyPath
        else { return nil }
        return name
    }
}

extension RecoveryTarget {
    fileprivate var isName: Bool { if case .backup = self { true } else { false } }
}

extension RecoveryPointList {
    fileprivate func skipped(nearerTo target: RecoveryTarget, than point: RecoveryPoint?) -> [SkippedBackup] {
        (skipped ?? []).filter { backup in
            backup.time >= point?.time ?? backup.time && (try? target.select(from: [backup.point])) != nil
        }
    }

    /// The earliest recovery point to allow where only the agent knows the backup. For a time it is two average intervals
    /// earlier. Backups may be sparser than that, so a greater accepted loss lowers it.
    fileprivate func bound(ofOmitted target: RecoveryTarget, allowing limit: LossLimit?, at now: Timestamp) -> Timestamp
    {
        let oldest: Timestamp = points[0].time
        guard case .time(let time) = target, let limit else { return oldest }
        let slack: Duration = (points[1].time - oldest) / (omitted + 1) * 2
        let loss: Duration = max(now - time + slack, limit.allowed)
        return loss < now - oldest ? now + (Duration.zero - loss) : oldest
    }
}
