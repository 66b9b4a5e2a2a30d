import Domain

extension Plan {
    /// The scenario whose runbook moves the application for a cause: the one that was triggered, or that the drill
    /// names; for an operator's request the one that is named after it, or else the first that moves a region.
    package func movingScenario(for cause: FailoverCause) -> Scenario? {
        switch cause {
        case .scenario(let id, _): scenario(id)
        case .failover(let attribution): scenario(attribution.standalone?.scenario ?? "failover") ?? firstMovingScenario
        case .switchover(let attribution):
            attribution.drill.flatMap(movingScenario) ?? scenario("switchover") ?? firstMovingScenario
        case .failback: failback
        case .declaration: nil
        }
    }

    /// The scenario of a drill that moves the application; `nil` if it moves nothing.
    package func movingScenario(of drill: DrillID) -> Scenario? {
        self.drill(drill).flatMap { scenario($0.scenario) }.flatMap { $0.movesRegion ? $0 : nil }
    }

    /// The scenario that moves the application back to its home region.
    var failback: Scenario? { scenario("failback") ?? scenario("switchover") ?? firstMovingScenario }

    private var firstMovingScenario: Scenario? { scenarios.first(where: \.movesRegion) }

    /// Where an application that is active in a region can go, in the order of the plan.
    package func targets(from source: RegionID) -> [RegionID] {
        regions.filter { $0.role != .witness && $0.id != source }.map(\.id)
    }
}

extension Scenario {
    /// The steps that promote databases.
    var promotions: [Step] { runbook.filter { $0.action.databaseAction == .promote } }

    /// The databases that its runbook promotes.
    package var promotedDatabases: [String] {
        Set(promotions.compactMap { $0.action.with["database"]?.scalarText }).sorted()
    }

    /// Whether each database that it promotes first gets everything that its source wrote.
    package var waitsForLastWrite: Bool {
        !promotions.isEmpty && promotions.allSatisfy(\.waitsForLastWrite)
    }
}

extension Step {
    /// For a promotion: whether it waits until nothing can be lost.
    package var waitsForLastWrite: Bool { action.with["at_least"] != nil || action.with["promotion_token"] != nil }
}
