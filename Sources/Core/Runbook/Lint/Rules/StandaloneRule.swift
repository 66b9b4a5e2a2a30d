import Domain

extension FindingCode {
    package static let needsCluster: FindingCode = "needs-cluster"
    package static let lateApproval: FindingCode = "late-approval"
    package static let unorderedSteps: FindingCode = "unordered-steps"
    package static let unusedInput: FindingCode = "unused-input"
    package static let defaultTimeout: FindingCode = "default-timeout"
}

/// What a standalone run cannot do, and where a runbook differs from the shell script that its author may expect.
struct StandaloneRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        guard context.facts.isStandalone else { return [] }
        let groups: [[Finding]] = [
            movingDrills(of: context.plan), context.runbooks.compactMap(missingOrder),
            context.runbooks.flatMap(unusedInputs), context.runbooks.flatMap(lateApprovals), defaultTimeouts(context),
        ]
        return Array(groups.joined())
    }

    private func movingDrills(of plan: Plan) -> [Finding] {
        plan.drills.filter { plan.movingScenario(of: $0.id) != nil }.map { drill in
            let message: String =
                "\(drill.scenario) moves the application, so this drill needs a cluster; move there and back with holdfast run"
            return Finding(.warning, .needsCluster, at: LintContext.drills[drill.id]["scenario"], message)
        }
    }

    /// Documents begin with the decision to fail over, but a move is committed before its first step.
    private func lateApprovals(in runbook: LintRunbook) -> [Finding] {
        guard runbook.scenario.movesRegion else { return [] }
        let message: String =
            "the target already counts as active when this is asked, and a rejection leaves the move unfinished; decide in a separate scenario"
        return runbook.steps(StepKind.approval).filter { $0.step.needs.isEmpty }.map {
            Finding(.warning, .lateApproval, at: $0.path, message)
        }
    }

    private func missingOrder(in runbook: LintRunbook) -> Finding? {
        // Normalisation adds `activate`, and the needs that refer to it.
        let steps: [Step] = runbook.scenario.runbook.filter { $0.action.uses.kind != .activate }
        let names: Set<StepID> = Set(steps.map(\.id))
        guard steps.count > 1, steps.allSatisfy({ runbook.graph.upstream(of: $0.id).isDisjoint(with: names) }),
            !steps.allSatisfy({ $0.action.backupAction == .test })
        else { return nil }
        let message: String =
            "no step needs another, so they start at the same time; to run them in order, write needs: \(steps[0].id) in \(steps[1].id), and so on"
        return Finding(.warning, .unorderedSteps, at: runbook.path["runbook"], message)
    }

    private func unusedInputs(of runbook: LintRunbook) -> [Finding] {
        let used: [InputID] = (runbook.scenario.implicitInputs ?? []).map(\.id)
        return (runbook.scenario.inputs ?? []).map(\.id).filter { !used.contains($0) }.map { id in
            let message: String =
                "no step reads it, and a hook gets only its own parameters; pass it with parameters: {NAME: \"{{inputs.\(id)}}\"}"
            return Finding(.warning, .unusedInput, at: runbook.path["inputs"][id], message)
        }
    }

    /// An author who has set one timeout knows of them.
    private func defaultTimeouts(_ context: LintContext) -> [Finding] {
        let limit: Duration = AgentStep.hook.entry.defaultTimeout
        let hooks: [(step: Step, path: PlanPath)] = context.runbooks.flatMap { $0.steps(AgentStep.hook) }
        guard let first = hooks.first, hooks.allSatisfy({ $0.step.timeout == limit }) else { return [] }
        let message: String =
            "every hook of this plan is stopped after \(limit.text); give slower steps their own limit, such as timeout: 30m"
        return [Finding(.note, .defaultTimeout, at: first.path, message)]
    }
}
