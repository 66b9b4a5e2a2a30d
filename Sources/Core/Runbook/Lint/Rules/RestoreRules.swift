import Domain

extension FindingCode {
    package static let badRestore: FindingCode = "bad-restore"
    package static let unverifiedRestore: FindingCode = "unverified-restore"
    package static let standbyNotRebuilt: FindingCode = "standby-not-rebuilt"
}

/// Production data is replaced only by a verified copy, and with a known loss (safety contract, 3.7).
struct RestoreRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { runbook -> [Finding] in
            let groups: [[Finding]] = [
                restores(in: runbook, context.plan), switches(in: runbook), inPlace(runbook, context.plan),
                declared(in: runbook, context.plan), undeclared(in: runbook, context.plan),
            ]
            return Array(groups.joined())
        }
    }

    private func restores(in runbook: LintRunbook, _ plan: Plan) -> [Finding] {
        runbook.steps(.backup(.restore)).flatMap { step, path in
            var findings: [Finding] = []
            let parameters = step.action.with
            if runbook.scenario.movesRegion, let target = parameters[BackupAction.target], target != "latest" {
                let message = "the data-loss gate of a move assumes the latest recovery point; remove this line"
                findings.append(Finding(.error, .badRestore, at: path["with"][BackupAction.target], message))
            }
            if step.prepares == true {
                let message = "the copy would lack what is written during the preparation; remove this line"
                findings.append(Finding(.error, .badRestore, at: path["prepares"], message))
            }
            if parameters["queries"] == nil {
                let message = "nothing verifies the contents of the copy; add queries"
                findings.append(Finding(.note, .unverifiedRestore, at: path["with"], message))
            }
            guard let backup = parameters.text("backup") else { return findings }
            return findings + unchecked(BackupName(backup), .warning, at: path["with"]["backup"], plan)
        }
    }

    private func declared(in runbook: LintRunbook, _ plan: Plan) -> [Finding] {
        let scenario = runbook.scenario
        if let backups = scenario.restores {
            return backups.flatMap { unchecked($0, .error, at: runbook.path["restores"], plan) }
        }
        let uncounted: [BackupName] = plan.checks.filter { $0.measures == nil }.compactMap(\.backup)
        guard scenario.movesRegion, plan.hasColdStandby, scenario.restoredBackups.isEmpty, scenario.promotions.isEmpty,
            let first = uncounted.first
        else { return [] }
        let message =
            "its data-loss gate counts no backups; if its hooks restore some, write restores: [\(first)], otherwise restores: []"
        return [Finding(.warning, .lossNotMeasured, at: runbook.path, message)]
    }

    /// Where nothing but backups protects the data, hooks that only an operator starts, and that are too disruptive to
    /// drill, often restore them.
    private func undeclared(in runbook: LintRunbook, _ plan: Plan) -> [Finding] {
        let scenario: Scenario = runbook.scenario
        guard scenario.restores == nil, scenario.when.verdicts.isEmpty, plan.objectives(of: scenario).rpo != nil,
            !plan.drills.contains(where: { $0.scenario == scenario.id }),
            !plan.scenarios.contains(where: \.movesRegion),
            !runbook.steps(.hook).isEmpty, scenario.runbook.allSatisfy({ $0.action.backupAction == nil }),
            let first = plan.checkedBackups.first
        else { return [] }
        let message: String =
            "it has no data-loss gate; if its hooks restore backups, write restores: [\(first)], otherwise restores: []"
        return [Finding(.warning, .lossNotMeasured, at: runbook.path, message)]
    }

    private func unchecked(_ backup: BackupName, _ severity: Finding.Severity, at path: PlanPath, _ plan: Plan)
        -> [Finding]
    {
        guard !plan.checkedBackups.contains(backup) else { return [] }
        let message = """
            no check reports the recovery points of \(backup), so the loss of a restore is unknown; add a check \
            {uses: backup, with: {backup: \(backup)}}
            """
        return [Finding(severity, .lossNotMeasured, at: path, message)]
    }

    /// The gate knows the loss only of a copy that the same runbook restores.
    private func switches(in runbook: LintRunbook) -> [Finding] {
        let misplaced = runbook.steps.filter { $0.step.compensation?.backupAction == .switchOver }.map { _, path in
            Finding(
                .error,
                .badRestore,
                at: path["compensate"],
                "no gate checks a switch here; make it a step of its own"
            )
        }
        return misplaced
            + runbook.steps(.backup(.switchOver)).compactMap { step, path in
                let upstream = runbook.graph.upstream(of: step.id)
                let isRestored = runbook.steps(.backup(.restore)).contains { restore, _ in
                    upstream.contains(restore.id)
                        && restore.action.hasSameCopy(as: step.action)
                }
                guard !isRestored else { return nil }
                let message =
                    "there is no copy to switch to; add a backup.restore step with the same region, backup and copy to its needs"
                return Finding(.error, .badRestore, at: path["needs"], message)
            }
    }

    private func inPlace(_ runbook: LintRunbook, _ plan: Plan) -> [Finding] {
        let scenario = runbook.scenario
        guard plan.replacesProductionData(in: scenario) else { return [] }
        var findings: [Finding] = []
        if scenario.mode == .automatic, !scenario.when.verdicts.isEmpty {
            let message = "a failing check does not prove that the data is damaged; write mode: approval"
            findings.append(Finding(.error, .needsApproval, at: runbook.path["mode"], message))
        }
        for drill in plan.drills where drill.scenario == scenario.id {
            let message = "\(scenario.id) replaces production data; drill a scenario with backup.test instead"
            findings.append(Finding(.error, .notForDrills, at: LintContext.drills[drill.id]["scenario"], message))
        }
        if plan.checks.contains(where: { $0.uses.kind?.readsReplication == true }), runbook.steps(.rejoin).isEmpty {
            let message =
                "standbys cannot follow a restored database; if this restores one, end with a rejoin step for each standby"
            findings.append(Finding(.warning, .standbyNotRebuilt, at: runbook.path["runbook"], message))
        }
        return findings
    }
}
