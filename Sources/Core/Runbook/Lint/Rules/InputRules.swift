import Domain

extension FindingCode {
    package static let badInput: FindingCode = "bad-input"
}

/// An input must have a valid value whenever its scenario starts, and is only ever data.
struct InputRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { runbook in
            (runbook.scenario.inputs ?? []).compactMap { finding(about: $0, of: runbook, context) }
                + runbook.uses.flatMap(misplaced)
        }
    }

    private func finding(about input: ScenarioInput, of runbook: LintRunbook, _ context: LintContext) -> Finding? {
        let plan: Plan = context.plan
        let (scenario, path) = (runbook.scenario, runbook.path["inputs"][input.id])
        guard input.id.isWellFormed, !input.id.rawValue.contains(".") else {
            let message =
                "the name of an input must be 1 to 63 letters, digits, - or _, and begin with a letter or digit"
            return Finding(.error, .badName, at: path, message)
        }
        if let choices = input.choices, choices.isEmpty || choices.contains(where: { input.normalised($0) == nil }) {
            let rule = ScenarioInput(id: input.id, type: input.type).rule
            return Finding(.error, .badInput, at: path["choices"], "list at least one value; each must be \(rule)")
        }
        if let value = input.defaultValue {
            return input.normalised(value) == nil
                ? Finding(.error, .badInput, at: path["default"], "must be \(input.rule)") : nil
        }
        let isDrilled = plan.drills.contains { drill in
            drill.scenario == scenario.id
                || plan.movingScenario(of: drill.id) != nil && plan.failback?.id == scenario.id
        }
        let isFailover = plan.movingScenario(for: .failover(Attribution(by: "", reason: "")))?.id == scenario.id
        guard isDrilled || !context.facts.isStandalone && (isFailover || !scenario.when.verdicts.isEmpty) else {
            return nil
        }
        let starter: String = context.facts.isStandalone ? "a drill" : "a failover, a drill or a verdict"
        let message = """
            \(starter) must be able to start it without inputs; give \(input.id) a default, or ask \
            for the value in a manual step with outputs
            """
        return Finding(.error, .badInput, at: path, message)
    }

    /// What runs, and where, is checked before it is needed.
    private func misplaced(in use: LintUse) -> [Finding] {
        use.sortedParameters.compactMap { name, value, path in
            let paths: [TemplatePath] = value.scalarText.flatMap { try? Template($0) }?.paths ?? []
            guard paths.contains(where: { if case .input = $0 { true } else { false } }) else { return nil }
            switch use.entry?.parameter(name)?.type {
            case .agents?, .region?, .dnsGroup?, .channel?:
                return Finding(
                    .error,
                    .badInput,
                    at: path,
                    "an input cannot choose the \(name); write one step for each, with if:"
                )
            case _: return nil
            }
        }
    }
}
