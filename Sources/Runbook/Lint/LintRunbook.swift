import Domain

/// The runbook of one scenario, with the order of its steps and where they stand.
struct LintRunbook: Sendable {
    let scenario: Scenario
    let path: PlanPath
    let graph: StepGraph
    let steps: [(step: Step, path: PlanPath)]
    private let byKind: [StepKind?: [(step: Step, path: PlanPath)]]
    private let byName: [StepID: Step]

    init(_ scenario: Scenario) {
        let path = PlanPath.root["scenarios"][scenario.id]
        self.scenario = scenario
        self.path = path
        graph = StepGraph(scenario.runbook)
        steps = scenario.runbook.enumerated().map { ($1, path["runbook"][$0]) }
        byKind = Dictionary(grouping: steps, by: \.step.action.uses.kind)
        byName = Dictionary(scenario.runbook.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
    }

    func steps(_ kind: StepKind) -> [(step: Step, path: PlanPath)] { byKind[kind] ?? [] }

    func steps(_ kind: AgentStep) -> [(step: Step, path: PlanPath)] { steps(.agent(kind)) }

    func steps(_ kind: ControllerStep) -> [(step: Step, path: PlanPath)] { steps(.controller(kind)) }

    func step(_ id: StepID) -> Step? { byName[id] }

    /// The actions of its steps and what undoes them.
    var uses: [LintUse] {
        steps.flatMap { step, path in
            let action = LintUse(
                step.action.uses,
                step.action.with,
                at: path,
                templates: .step(self, after: step.needs)
            )
            // What undoes a step knows what the step gave.
            let compensation = step.compensation.map {
                LintUse($0.uses, $0.with, at: path["compensate"], templates: .step(self, after: [step.id]))
            }
            return [action] + [compensation].compactMap { $0 }
        }
    }
}
