/// A kind of runbook step, grouped by who runs it.
package enum StepKind: Kind {
    /// An agent of the region that the step names.
    case agent(AgentStep)
    case controller(ControllerStep)
    /// Only a record in the journal.
    case activate
    /// An operator, by approving or rejecting.
    case approval

    package static let noun = "step"

    package static let allCases: [StepKind] =
        AgentStep.allCases.map { .agent($0) } + ControllerStep.allCases.map { .controller($0) }
        + [.activate, .approval]

    package init?(rawValue: String) {
        guard let kind = Self.byName[rawValue] else { return nil }
        self = kind
    }

    private static let byName = Dictionary(uniqueKeysWithValues: allCases.map { ($0.rawValue, $0) })

    package var rawValue: String {
        switch self {
        case .agent(let step): step.name
        case .controller(let step): step.rawValue
        case .activate: "activate"
        case .approval: "approval"
        }
    }

    package var entry: CatalogEntry {
        switch self {
        case .agent(let step): step.entry
        case .controller(let step): step.entry
        case .activate: Self.activateEntry
        case .approval: Self.approvalEntry
        }
    }

    private static let activateEntry = CatalogEntry(
        meaning: "Makes /active answer 200 in the region of the committed epoch.",
        actsOutside: true,
        // It is a record in the journal, under the leader's term and for the committed epoch.
        isFenced: true,
        needsFence: true,
        // A repeated record changes nothing.
        isSafeToRepeat: true,
        summary: { "Declares \($0.target) active, so that load balancers and steered DNS send customers there." }
    )

    private static let approvalEntry = CatalogEntry(
        meaning: "Asks an operator and waits for the answer; the step fails if it is rejected.",
        parameters: [.required("question", .text, "the question")],
        // Operators need far longer than automated steps.
        defaultTimeout: .seconds(3600),
        // The journal has the answer if it was given.
        isSafeToRepeat: true,
        preparation: .anywhere,
        summary: { "Asks an operator\($0.given("question").map { ": \($0)" } ?? ".")" }
    )
}

extension Action {
    /// The agent step, if the action is one.
    package var agentStep: AgentStep? { if case .agent(let step)? = uses.kind { step } else { nil } }

    /// What it does to a database, on whichever engine.
    package var databaseAction: DatabaseAction? { agentStep?.databaseAction }

    /// The controller step, if the action is one.
    package var controllerStep: ControllerStep? { if case .controller(let step)? = uses.kind { step } else { nil } }
}
