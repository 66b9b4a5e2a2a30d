import Domain

extension FindingCode {
    package static let noRollback: FindingCode = "no-rollback"
}

extension Plan {
    /// How long a planned move by the scenario may stop writes before it is rolled back; `nil` if it never is (safety contract, 3.12).
    package func downtimeBudget(of scenario: Scenario) -> Duration? {
        guard rollbackDefect(of: scenario) == nil else { return nil }
        if let budget = scenario.maxDowntime { return budget }
        // Any other step before the promotion may be meant to take longer, and a rollback would not undo it.
        let before: Set<StepID> = StepGraph(scenario.runbook).upstream(of: scenario.promotions.map(\.id))
        let onlyFences: Bool = scenario.runbook.filter { before.contains($0.id) }.allSatisfy {
            $0.prepares == true || [.fence, .promote].contains($0.action.databaseAction)
        }
        return onlyFences ? .seconds(60) : nil
    }

    /// Why the failover's runbook could not bring the source of that move back unchanged.
    fileprivate func rollbackDefect(of scenario: Scenario) -> String? {
        guard scenario.movesRegion, scenario.waitsForLastWrite else {
            return "it needs a move whose promotions all have at_least"
        }
        guard fencing != .none else { return "with fencing: none, nothing would keep the target from taking writes" }
        guard let failover = movingScenario(for: .failover(Attribution(by: "", reason: ""))),
            failover.promotedDatabases == scenario.promotedDatabases, failover.restoredBackups.isEmpty,
            (failover.inputs ?? []).allSatisfy({ $0.defaultValue != nil })
        else {
            return
                "a rollback runs the failover's runbook, which must promote the same databases, restore no backup and need no input"
        }
        return nil
    }
}

/// A downtime budget must be able to take effect.
struct DowntimeBudgetRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.compactMap { runbook in
            guard let budget = runbook.scenario.maxDowntime else { return nil }
            let path: PlanPath = runbook.path["max_downtime"]
            guard budget >= .seconds(5) else {
                return Finding(.error, .noRollback, at: path, "even a healthy move may take longer; write 5s or more")
            }
            return context.plan.rollbackDefect(of: runbook.scenario).map {
                Finding(.warning, .noRollback, at: path, "has no effect: \($0)")
            }
        }
    }
}
