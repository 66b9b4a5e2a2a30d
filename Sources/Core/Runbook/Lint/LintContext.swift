import Domain

/// What every rule needs: the plan, the facts, and the paths of the plan's parts.
struct LintContext: Sendable {
    let plan: Plan
    let facts: LintFacts
    let runbooks: [LintRunbook]

    init(plan: Plan, facts: LintFacts) {
        self.plan = plan
        self.facts = facts
        runbooks = plan.scenarios.map(LintRunbook.init)
    }

    static let checks = PlanPath.root["checks"]
    static let dns = PlanPath.root["dns"]
    static let drills = PlanPath.root["drills"]
    static let detection = PlanPath.root["detection"]

    /// Where a missing hook or resource has to be defined.
    func agentFile(_ inCluster: String) -> String {
        facts.isStandalone ? "the .commands.yaml file beside the plan" : inCluster
    }

    /// Regions that the application can run in.
    var servingRegions: [PlannedRegion] { plan.regions.filter { $0.role != .witness } }

    /// Regions that need agents and have none, where agents are known.
    var regionsWithoutAgents: [RegionID] {
        guard let agents = facts.agents else { return [] }
        return plan.regions.filter { region in
            guard !region.isColdStandby else { return false }
            let isNeeded = plan.movesAutomatically || region.role != .witness && plan.fencing != .none
            return isNeeded && !agents.contains { $0.region == region.id }
        }.map(\.id)
    }

    /// Whether the scenario only ever leaves a healthy region. The first one that moves is also what
    /// `holdfast failover` uses.
    func isPlannedMove(_ scenario: Scenario) -> Bool {
        let isDrilled =
            scenario.movesRegion && scenario.id != "failover" && plan.drills.contains { $0.scenario == scenario.id }
        return (["switchover", "failback"].contains(scenario.id) || isDrilled) && scenario.when.verdicts.isEmpty
            && plan.scenarios.first(where: \.movesRegion)?.id != scenario.id
    }

    /// Whether the plan is a set of runbooks for one site, and does not watch for its failure.
    var isOnlyRunbooks: Bool {
        plan.isSingleSite && !plan.checks.contains(where: \.isCritical)
            && plan.scenarios.allSatisfy(\.when.verdicts.isEmpty)
    }

    /// Everything with `uses:`.
    var uses: [LintUse] {
        let checks = plan.checks.map { check in
            LintUse(check.uses, check.with, at: Self.checks[check.id], templates: .check)
        }
        let groups = plan.dns.map { group in
            LintUse(group.uses, group.with, at: Self.dns[group.id], templates: .none)
        }
        let channels = plan.communications.channels.map { channel in
            let path = PlanPath.root["communications"]["channels"][channel.id]
            return LintUse(channel.uses, channel.with, at: path, templates: .none)
        }
        return checks + groups + runbooks.flatMap(\.uses) + channels
    }

    /// The checks by which regions are judged from outside.
    var vantageChecks: [CheckDefinition] { plan.checks.filter { $0.isCritical && $0.from.contains(.vantage) } }
}

/// The runbook of one scenario, with the order of its steps and their paths.
struct LintRunbook: Sendable {
    let scenario: Scenario
    let path: PlanPath
    let graph: StepGraph
    let ancestry: StepAncestry
    let steps: [(step: Step, path: PlanPath)]
    private let byKind: [StepKind?: [(step: Step, path: PlanPath)]]
    private let byRole: [DatabaseAction?: [(step: Step, path: PlanPath)]]
    private let positions: [StepID: Int]

    init(_ scenario: Scenario) {
        let path = PlanPath.root["scenarios"][scenario.id]
        self.scenario = scenario
        self.path = path
        graph = StepGraph(scenario.runbook)
        ancestry = StepAncestry(graph)
        steps = scenario.runbook.enumerated().map { ($1, path["runbook"][$0]) }
        byKind = Dictionary(grouping: steps, by: \.step.action.uses.kind)
        byRole = Dictionary(grouping: steps, by: \.step.action.databaseAction)
        positions = Dictionary(
            scenario.runbook.enumerated().map { ($1.id, $0) },
            uniquingKeysWith: { first, _ in first }
        )
    }

    func steps(_ kind: StepKind) -> [(step: Step, path: PlanPath)] { byKind[kind] ?? [] }

    func steps(_ kind: AgentStep) -> [(step: Step, path: PlanPath)] { steps(.agent(kind)) }

    func steps(_ role: DatabaseAction) -> [(step: Step, path: PlanPath)] { byRole[role] ?? [] }

    func steps(_ kind: ControllerStep) -> [(step: Step, path: PlanPath)] { steps(.controller(kind)) }

    func step(_ id: StepID) -> Step? { positions[id].map { scenario.runbook[$0] } }

    /// What to write instead of an unknown step. Only those near a given one are compared, as every step may have a mistake.
    func remedy(forUnknown id: StepID, near step: StepID?) -> String {
        let position: Int = step.flatMap { positions[$0] } ?? 0
        let end: Int = max(position + Self.maxCandidates / 2, Self.maxCandidates)
        return id.rawValue.remedy(among: scenario.runbook.prefix(end).suffix(Self.maxCandidates).map(\.id.rawValue))
    }

    private static let maxCandidates: Int = 60

    /// The actions of its steps and their compensations.
    var uses: [LintUse] {
        steps.flatMap { step, path in
            let action = LintUse(
                step.action.uses,
                step.action.with,
                at: path,
                templates: .step(self, after: step.needs)
            )
            // A compensation can use the step's outputs.
            let compensation = step.compensation.map {
                LintUse($0.uses, $0.with, at: path["compensate"], templates: .step(self, after: [step.id]))
            }
            return [action] + [compensation].compactMap { $0 }
        }
    }
}

/// One `uses:` with its `with:`, wherever it appears in the plan.
struct LintUse: Sendable {
    /// Which templates its parameters may contain.
    enum Templates: Sendable {
        case none
        case check
        /// In a step, which comes after these and all that they need.
        case step(LintRunbook, after: [StepID])
    }

    let noun: String
    let name: String
    let kind: (any Kind)?
    /// `nil` if there is no such kind.
    let entry: CatalogEntry?
    let knownNames: [String]
    let parameters: Parameters
    let path: PlanPath
    let templates: Templates

    init<SomeKind: Kind>(
        _ use: Use<SomeKind>,
        _ parameters: Parameters,
        at path: PlanPath,
        templates: Templates
    ) {
        noun = SomeKind.noun
        name = use.name
        kind = use.kind
        entry = use.kind?.entry
        knownNames = SomeKind.knownNames
        self.parameters = parameters
        self.path = path
        self.templates = templates
    }

    /// Its parameters in a fixed order.
    var sortedParameters: [(name: String, value: Parameter, path: PlanPath)] {
        parameters.sorted { $0.key < $1.key }.map { ($0.key, $0.value, path["with"][$0.key]) }
    }

    /// Every text in its parameters, at any depth, in a fixed order.
    var texts: [(text: String, path: PlanPath)] {
        sortedParameters.flatMap { Self.texts(in: $0.value, at: $0.path) }
    }

    private static func texts(in value: Parameter, at path: PlanPath) -> [(text: String, path: PlanPath)] {
        switch value {
        case .text(let text): [(text, path)]
        case .list(let items): items.enumerated().flatMap { texts(in: $1, at: path[$0]) }
        case .table(let table): table.sorted { $0.key < $1.key }.flatMap { texts(in: $0.value, at: path[$0.key]) }
        case .number, .flag, .nothing: []
        }
    }
}

extension Parameters {
    /// The text of a parameter that is one.
    func text(_ name: String) -> String? {
        if case .text(let text) = self[name] { text } else { nil }
    }

    /// The text of a parameter if it is a single template lookup, for example `{{target}}`.
    func path(_ name: String) -> TemplatePath? {
        text(name).flatMap { try? Template($0) }?.onlyPath
    }
}
