import Domain

// The runbooks that derive from a scenario that restores: its first half, and its reversal.
extension [Step] {
    /// The steps that restore copies, with all that they need.
    package var untilRestored: [Step] {
        let restores: [StepID] = filter { $0.action.backupAction == .restore }.map(\.id)
        let needed: Set<StepID> = StepGraph(self).upstream(of: restores).union(restores)
        return filter { needed.contains($0.id) }
    }

    /// The steps that restore one part of these backups and switch to it, with their approvals and all that the restore
    /// needs. The application keeps running. Each step changes all or nothing, so a failure ends the run.
    package func restoring(_ part: RestorePart, of backup: BackupName) -> [Step] {
        let graph = StepGraph(self)
        func steps(_ action: BackupAction) -> [StepID] {
            filter { $0.action.backupAction == action && $0.action.backup == backup }.map(\.id)
        }
        let (restores, switches): ([StepID], [StepID]) = (steps(.restore), steps(.switchOver))
        let beforeSwitch: Set<StepID> = graph.upstream(of: switches)
        let approvals: [StepID] = filter { $0.action.uses.kind == .approval && beforeSwitch.contains($0.id) }.map(\.id)
        let others: [StepID] = filter { $0.action.backupAction != nil }.map(\.id)
        let kept: Set<StepID> = graph.upstream(of: restores).subtracting(others).union(restores + switches + approvals)
        return filter { kept.contains($0.id) }.map { original in
            var step: Step = original
            step.needs = graph.upstream(of: step.id).intersection(kept).sorted()
            guard step.action.backupAction != nil else { return step }
            (step.onFailure, step.compensation, step.outputs) = (.compensate, nil, [])
            step.action.with[BackupAction.copy] = nil
            if !part.loadsWholeBackup { step.action.with["queries"] = nil }
            step.action.with[RestorePart.parameter] = .text(Template.escaping(part.rawValue))
            if restores.contains(step.id) { step.verifies = true }
            return step
        }
    }

    /// Marks the rejoins that follow a switch. What only a standby has is then the loss that the operator has accepted.
    package var confirmingRejoins: [Step] {
        let later: Set<StepID> = planGraph.downstream(
            of: filter { $0.action.backupAction?.changesProduction == true }.map(\.id)
        )
        return map { step in
            var step = step
            if step.action.databaseAction == .rejoin, later.contains(step.id) { step.action.with["restored"] = true }
            return step
        }
    }

    /// The runbook for finishing an aborted move: it continues with that move's copies instead of restoring again.
    package func resumingRestores(of move: ExecutionHeader, keepsRecoveryPoints: Bool) -> [Step] {
        map { step in
            guard let action = step.action.backupAction, action != .test,
                let earlier = move.runbook.first(where: { $0.id == step.id && $0.action.backup == step.action.backup })
            else { return step }
            var step = step
            step.action.with[BackupAction.copy] = move.copy(of: earlier.action)
            if keepsRecoveryPoints {
                step.action.with[BackupAction.notBefore] = earlier.action.with[BackupAction.notBefore]
                step.action.with[BackupAction.base] = earlier.action.with[BackupAction.base]
                step.action.with[BackupAction.acceptSuspect] = earlier.action.with[BackupAction.acceptSuspect]
            }
            return step
        }
    }

    /// Gives this name to the copies that the plan does not name.
    package func namingCopies(_ name: String) -> [Step] {
        func named(_ action: Action) -> Action {
            guard action.backupAction ?? .test != .test, action.with[BackupAction.copy] == nil else { return action }
            var action: Action = action
            action.with[BackupAction.copy] = .text(name)
            return action
        }
        return map { step in
            var step: Step = step
            (step.action, step.compensation) = (named(step.action), step.compensation.map(named))
            return step
        }
    }

    /// The graph in which the per-agent parts of a step have its name in the plan.
    var planGraph: StepGraph { StepGraph(map { Step(id: $0.nameInPlan, action: $0.action, needs: $0.needs) }) }

    /// Whether a step before this one may add backups that no check has listed.
    package func mayFetchBackups(before step: Step) -> Bool {
        let earlier: Set<StepID> = planGraph.upstream(of: step.nameInPlan)
        return contains {
            earlier.contains($0.nameInPlan) && ($0.action.agentStep == .hook || $0.action.uses.kind == .manual)
        }
    }

    /// The sets of backups whose restored copies it puts into production.
    package var switchedBackups: [BackupName] {
        filter { $0.action.backupAction == .switchOver }.compactMap(\.action.backup)
    }

    /// Whether a step exchanges production data and a restored copy.
    package var switchesData: Bool { contains { $0.action.backupAction?.changesProduction == true } }
}

extension Action {
    /// The backups that it acts on.
    package var backup: BackupName? { backupAction == nil ? nil : with["backup"]?.scalarText.map { BackupName($0) } }

    /// The value of a parameter; `nil` if it is absent, or depends on a step that has not ended.
    package func text(_ name: String, in scope: TemplateScope) -> String? {
        try? with[name]?.rendered(in: scope).scalarText
    }

    /// The only part that it acts on.
    package func restoredPart(in scope: TemplateScope) -> RestorePart? {
        backupAction == nil ? nil : text(RestorePart.parameter, in: scope).flatMap { RestorePart(rawValue: $0) }
    }

    func hasSameCopy(as other: Action) -> Bool {
        ["region", "backup", BackupAction.copy].allSatisfy { with[$0] == other.with[$0] }
    }

    /// Whether it is known to leave production as it is.
    package var sparesProduction: Bool {
        backupAction?.changesProduction == false || uses.kind == .approval || uses.kind == .wait
            || controllerStep == .notify || agentStep == .backupTake
    }
}

extension ExecutionHeader {
    /// Whether it only restores a copy, and so recovers nothing.
    package var isRestoreOnly: Bool {
        runbook.contains { $0.action.backupAction == .restore } && runbook.allSatisfy(\.action.sparesProduction)
    }

    /// The only part that it restores, or puts back.
    package var restoredPart: RestorePart? { runbook.firstNonNil { $0.action.restoredPart(in: scope) } }

    /// Whether an operator has started it only to take backups, or to delete backups or copies.
    package var isUpkeep: Bool {
        kind == .manual && !isMove && drill == nil && !runbook.isEmpty
            && runbook.allSatisfy { $0.action.agentStep == .backupTake || $0.action.backupAction == .discard }
    }

    /// Whether it is upkeep, or restores only a copy or a part. That is no recovery of the application.
    package var isPartial: Bool { isUpkeep || isRestoreOnly || restoredPart != nil }

    /// The name of the copy that one of its backup steps acts on.
    package func copy(of action: Action) -> Parameter {
        let name: Parameter = action.with[BackupAction.copy] ?? .text(id.rawValue)
        return (try? name.rendered(in: scope)) ?? name
    }
}

extension ExecutionState {
    /// Whether it has begun a step that may affect production.
    package var hasTouchedProduction: Bool {
        steps.contains { $0.attempt > 0 && !$0.step.action.sparesProduction }
    }

    /// The time since which a switch or an undo in place is going to discard all writes; `nil` once one has begun.
    package var pendingRecoveryPoint: Timestamp? {
        let changes: [StepProgress] = steps.filter { $0.step.action.backupAction?.changesProduction == true }
        guard header.source == header.target, phase == .forward, changes.allSatisfy({ $0.attempt == 0 }) else {
            return nil
        }
        let replaced: [BackupName?] = changes.map(\.step.action.backup)
        let actions: [Action] = header.runbook.map(\.action).filter {
            header.order?.undoes == nil || $0.backupAction == .undo
        }
        return actions.filter { replaced.contains($0.backup) }.compactMap { $0.with.text(BackupAction.notBefore) }
            .compactMap { Timestamp(written: $0) }.min()
    }

    /// The only agent that may run the step. A restored copy is known only to the agent that has restored it.
    func requiredAgent(for step: Step) -> AgentID? {
        guard step.agent == nil, [.switchOver, .undo, .discard].contains(step.action.backupAction) else {
            return step.agent
        }
        return steps.first { $0.step.action.backupAction == .restore && $0.step.action.hasSameCopy(as: step.action) }?
            .agent
    }

    /// The same runbook with `backup.undo` in place of each `backup.switch` that has begun, so that the plan's own steps
    /// stop the writers, start them and rebuild the standbys. `nil` if no switch has begun.
    package var reversal: (runbook: [Step], done: [PreparedStep])? {
        guard steps.contains(where: \.hasBegunSwitch) else { return nil }
        let graph: StepGraph = header.runbook.planGraph
        let earlier: [PreparedStep] = preparedSteps
        var (runbook, done) = ([Step](), [PreparedStep]())
        for progress in steps {
            var step = progress.step
            // A step that is done from the start no longer orders those before and after it.
            step.needs = graph.upstream(of: step.nameInPlan).sorted()
            if step.onFailure == .compensate { step.onFailure = .stop }
            if progress.hasBegunSwitch {
                step.action.with[BackupAction.copy] = header.copy(of: step.action)
                step.action.uses = Use(.agent(.backup(.undo)))
                // Only that agent has the original.
                (step.agent, step.condition) = (progress.agent, nil)
            } else if step.action.backupAction != nil || step.action.uses.kind == .approval {
                let unneeded = PreparedStep(
                    step: step.id,
                    ending: .passedOver(reason: "not needed to undo"),
                    endedAt: nil
                )
                done.append(earlier.first { $0.step == step.id && hasSucceeded(step.id) } ?? unneeded)
            }
            runbook.append(step)
        }
        return (runbook, done)
    }
}

extension StepProgress {
    package var hasBegunSwitch: Bool { step.action.backupAction == .switchOver && attempt > 0 }
}

extension Plan {
    /// The backups that a check watches.
    package var checkedBackups: [BackupName] { checks.compactMap(\.backup).unique }

    /// Whether the scenario replaces the active region's data with a backup.
    package func replacesProductionData(in scenario: Scenario) -> Bool {
        !scenario.movesRegion && (scenario.runbook.switchesData || scenario.restores?.isEmpty == false)
    }
}

extension CheckDefinition {
    /// The backups that it watches.
    package var backup: BackupName? { isAboutBackups ? with.text("backup").map { BackupName($0) } : nil }
}
