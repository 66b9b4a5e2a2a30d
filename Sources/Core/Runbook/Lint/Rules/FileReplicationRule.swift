import Domain

extension FindingCode {
    package static let filesNotPromoted: FindingCode = "files-not-promoted"
    package static let filesNotMeasured: FindingCode = "files-not-measured"
    package static let finalPass: FindingCode = "final-pass"
}

/// A replicated directory needs a check, and a promotion in each move (safety contract, 3.10).
struct FileReplicationRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let measured: [String] = context.plan.replicatedDirectories
        return context.runbooks.flatMap { runbook in
            unpromoted(measured, by: runbook)
                + runbook.steps(.filesPromote).flatMap { step, path in
                    unmeasured(step, at: path, among: measured) + misplaced(step, at: path, in: runbook, context)
                }
        }
    }

    private func unpromoted(_ directories: [String], by runbook: LintRunbook) -> [Finding] {
        guard runbook.scenario.movesRegion else { return [] }
        let promoted: [String] = runbook.steps(.filesPromote).compactMap { $0.step.action.with.text("directory") }
        return directories.filter { !promoted.contains($0) }.map { name in
            let message: String = """
                no step promotes the directory \(name); before the application starts, add \
                {id: files-\(name), uses: files.promote, with: {region: "{{target}}", directory: \(name)}}
                """
            return Finding(.warning, .filesNotPromoted, at: runbook.path["runbook"], message)
        }
    }

    private func unmeasured(_ step: Step, at path: PlanPath, among measured: [String]) -> [Finding] {
        guard let name = step.action.with.text("directory"), !measured.contains(name) else { return [] }
        let message: String =
            "the lag of \(name) does not count as data loss; add the check {uses: files.replication, with: {directory: \(name)}}"
        return [Finding(.warning, .filesNotMeasured, at: path["with"]["directory"], message)]
    }

    private func misplaced(_ step: Step, at path: PlanPath, in runbook: LintRunbook, _ context: LintContext)
        -> [Finding]
    {
        guard runbook.scenario.movesRegion, step.action.with.path("region") == .region(.target) else {
            let message: String =
                #"only the target of a move can be promoted; write region: "{{target}}", in a scenario that moves"#
            return [Finding(.error, .filesNotPromoted, at: path["with"]["region"], message)]
        }
        guard step.action.isFinalPass != context.isPlannedMove(runbook.scenario) else { return [] }
        let message: String =
            step.action.isFinalPass
            ? "a final pass stops this runbook if the source is down; keep final_pass for the scenario switchover"
            : "this planned move leaves the last changed files behind; add final_pass: true"
        return [Finding(.warning, .finalPass, at: path["with"], message)]
    }
}

extension Plan {
    fileprivate var replicatedDirectories: [String] {
        checks.filter { $0.uses.kind == .filesReplication }.compactMap { $0.with.text("directory") }.unique
    }

    /// Whether a move by this scenario makes a final pass of every replicated directory.
    package func copiesLastFiles(in scenario: Scenario) -> Bool {
        replicatedDirectories.allSatisfy { name in
            scenario.runbook.contains { $0.action.isFinalPass && $0.action.with.text("directory") == name }
        }
    }
}

extension Action {
    fileprivate var isFinalPass: Bool { agentStep == .filesPromote && with["final_pass"] == .flag(true) }
}
