import Domain

extension Plan {
    /// The plan with the active region in each step that names none, where that is unambiguous.
    ///
    /// A move or a rehearsal has two sides, and so has a database with a standby. A wrong guess there would damage
    /// production, so lint asks for the region.
    package func withDefaultRegions() -> Plan {
        var plan: Plan = self
        for (index, scenario) in scenarios.enumerated()
        where !scenario.movesRegion && regions(rehearsedBy: scenario.id).isEmpty {
            plan.scenarios[index].runbook = scenario.runbook.map { written in
                var step: Step = written
                step.action = placed(written.action, in: .text("{{source}}"))
                step.compensation = written.compensation.map {
                    placed($0, in: written.action.with["region"] ?? .text("{{source}}"))
                }
                return step
            }
        }
        return plan
    }

    private func placed(_ action: Action, in region: Parameter) -> Action {
        guard action.agentStep != nil, action.with["region"] == nil, isSingleSite || action.databaseAction == nil
        else { return action }
        var placed: Action = action
        placed.with["region"] = region
        return placed
    }
}

extension ParameterDescription {
    /// Whether every plan file must give it. Normalisation can supply the `region` that a step requires.
    package var isRequiredInFile: Bool { isRequired && name != "region" }
}
