import Domain

extension FindingCode {
    package static let badRehearsal: FindingCode = "bad-rehearsal"
    package static let neverRehearsed: FindingCode = "never-rehearsed"
}

/// A rehearsal must not touch production, and its teardown must run nowhere else (safety contract, 3.6).
struct RehearsalRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let plan: Plan = context.plan
        let ofRunbooks: [Finding] = context.runbooks.flatMap { runbook in
            plan.regions(rehearsedBy: runbook.scenario.id).isEmpty
                ? strayTeardown(in: runbook) : findings(in: runbook, plan)
        }
        return plan.drills.compactMap { finding(of: $0, plan) } + ofRunbooks + unrehearsed(plan)
    }

    private func finding(of drill: Drill, _ plan: Plan) -> Finding? {
        let path: PlanPath = LintContext.drills[drill.id]
        if let region = drill.rehearses {
            guard plan.region(region)?.isCold != true else { return nil }
            return Finding(
                .error,
                .badRehearsal,
                at: path["rehearses"],
                "\(region) is not a cold region; name one with standby: cold"
            )
        }
        if let region = plan.regions(rehearsedBy: drill.scenario).first {
            let message: String = "would run the rehearsal \(drill.scenario) in production; add rehearses: \(region)"
            return Finding(.error, .badRehearsal, at: path["scenario"], message)
        }
        guard plan.hasColdStandby, let move = plan.movingScenario(of: drill.id), !move.waitsForLastWrite else {
            return nil
        }
        let message: String =
            "moves production to a cold region, which may lose the writes since the last backup; use a drill with rehearses"
        return Finding(move.restoredBackups.isEmpty ? .warning : .error, .notForDrills, at: path["scenario"], message)
    }

    private func findings(in runbook: LintRunbook, _ plan: Plan) -> [Finding] {
        guard !runbook.scenario.movesRegion, runbook.scenario.when.verdicts.isEmpty else {
            let message: String =
                "a rehearsal moves nothing, and only its drill starts it; give it a scenario without when and failover"
            return [Finding(.error, .badRehearsal, at: runbook.path, message)]
        }
        let errors: [Finding] = runbook.steps.compactMap { step, path in
            defect(of: step, in: runbook, plan).map { Finding(.error, .badRehearsal, at: path, $0) }
        }
        guard !runbook.scenario.runbook.contains(where: { $0.isTeardown == true }) else { return errors }
        let message: String = "nothing removes what the rehearsal builds; add a step with teardown: true"
        return errors + [Finding(.warning, .badRehearsal, at: runbook.path["runbook"], message)]
    }

    private func defect(of step: Step, in runbook: LintRunbook, _ plan: Plan) -> String? {
        let action: Action = step.action
        if action.uses.kind == .activate || action.controllerStep == .dnsFailover {
            return "\(action.uses) would send customers to the rehearsal; remove the step"
        }
        if action.agentStep != nil, action.with.path("region") != .region(.target), let region = action.hookRegion,
            plan.region(region)?.role != .witness, plan.regions(rehearsedBy: runbook.scenario.id) != [region]
        {
            return "a rehearsal must not run steps in production; write region: \"{{target}}\""
        }
        if step.onFailure == .compensate { return "on_failure: compensate would skip the teardown; remove it" }
        guard step.isTeardown != true, let need = step.needs.first(where: { runbook.step($0)?.isTeardown == true })
        else { return nil }
        return "needs \(need), which runs last; write teardown: true here too, or remove it from needs"
    }

    private func strayTeardown(in runbook: LintRunbook) -> [Finding] {
        runbook.steps.filter { $0.step.isTeardown == true }.map { _, path in
            let message: String =
                "would tear down production, because no drill rehearses with \(runbook.scenario.id); add a drill with rehearses"
            return Finding(.error, .badRehearsal, at: path["teardown"], message)
        }
    }

    private func unrehearsed(_ plan: Plan) -> [Finding] {
        plan.regions.filter { region in region.isColdStandby && !plan.drills.contains { $0.rehearses == region.id } }
            .map { region in
                let message: String =
                    "nothing tests whether \(region.id) can be built; add a drill with rehearses: \(region.id)"
                return Finding(.warning, .neverRehearsed, at: PlanPath.root["regions"][region.id], message)
            }
    }
}

extension LintContext {
    /// The runbooks that build cold regions beside production.
    var rehearsals: [LintRunbook] { runbooks.filter { !plan.regions(rehearsedBy: $0.scenario.id).isEmpty } }
}
