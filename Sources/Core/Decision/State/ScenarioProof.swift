import Domain
import Runbook

/// What drills and real runs have shown about one scenario with its current steps.
struct ScenarioProof: Hashable, Sendable {
    /// The plan version that last changed what its steps do.
    fileprivate let version: PlanVersion
    /// The verdict on its last run that was not aborted.
    fileprivate var last: Claim?

    /// Applies the verdict on a whole drill, of which its last run was a part.
    mutating func qualify(by verdict: Claim) { if last != nil, !verdict.isConfirmed { last = verdict } }
}

extension ApplicationState {
    /// Whether the scenario is known to work, and since when.
    package func proof(of scenario: ScenarioID) -> Claim {
        proofs[scenario]?.last ?? .notChecked(because: "it has not run with its current steps")
    }

    /// An undo, a rollback and a restore without its switch run other steps than the scenario has, and prove nothing about it.
    mutating func noteProof(_ verdict: Claim, by header: ExecutionHeader) {
        guard let proof = proofs[header.scenario], header.planVersion >= proof.version,
            let scenario = plan.scenario(header.scenario), header.order?.undoes == nil, !header.isRollback,
            header.restoredPart == nil, !header.isRestoreOnly || scenario.runbook.allSatisfy(\.action.sparesProduction)
        else { return }
        proofs[header.scenario]?.last = verdict
    }
}

extension Plan {
    /// A scenario keeps its proof for as long as its steps do the same.
    func proofs(after older: ApplicationState?, version: PlanVersion) -> [ScenarioID: ScenarioProof] {
        scenarios.reduce(into: [:]) { proofs, scenario in
            let isSame: Bool =
                older?.plan.scenario(scenario.id)?.runbook.map(\.action) == scenario.runbook.map(\.action)
            proofs[scenario.id] = (isSame ? older?.proofs[scenario.id] : nil) ?? ScenarioProof(version: version)
        }
    }
}

extension Step {
    /// The parameter of a promotion that reaches the agent as `HOLDFAST_ROLLBACK`. No plan can set it.
    static let rollbackParameter: String = "rollback"
}

extension ExecutionHeader {
    var isRollback: Bool {
        runbook.contains { $0.action.databaseAction == .promote && $0.action.with[Step.rollbackParameter] != nil }
    }
}
