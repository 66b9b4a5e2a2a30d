/// A kind of runbook step, grouped by who runs it.
package enum StepKind: Kind {
    /// An agent of the region that the step names.
    case agent(AgentStep)
    case controller(ControllerStep)
    /// Only a record in the journal.
    case activate
    /// An operator, by approving or rejecting.
    case approval
    /// An operator, by doing the work and confirming it.
    case manual
    /// The execution itself.
    case wait

    package static let noun = "step"

    package static let allCases: [StepKind] =
        AgentStep.allCases.map { .agent($0) } + ControllerStep.allCases.map { .controller($0) }
        + [.activate, .approval, .manual, .wait]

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
        case .manual: "manual"
        case .wait: "wait"
        }
    }

    package var entry: CatalogEntry {
        switch self {
        case .agent(let step): step.entry
        case .controller(let step): step.entry
        case .activate: Self.activateEntry
        case .approval: Self.approvalEntry
        case .manual: Self.manualEntry
        case .wait: Self.waitEntry
        }
    }

    private static let activateEntry = CatalogEntry(
        meaning: "Signals load balancers to send traffic to the new active region: its agents return 200 on /active.",
        actsOutside: true,
        // It is a record in the journal, under the leader's term and for the committed epoch.
        isFenced: true,
        needsFence: true,
        // A repeated record changes nothing.
        isSafeToRepeat: true,
        summary: { "Declares \($0.target) active, so that load balancers and steered DNS send customers there." }
    )

    private static let approvalEntry = CatalogEntry(
        meaning: "Waits for an operator's approval, and fails on a rejection.",
        parameters: [.required("question", .text, "the question")],
        outputs: .namedByStep,
        // Operators need far longer than automated steps.
        defaultTimeout: .seconds(3600),
        // The journal has the answer if it was given.
        isSafeToRepeat: true,
        preparation: .anywhere,
        summary: { "Asks an operator\($0.given("question").map { ": \($0)" } ?? ".")" }
    )

    private static let manualEntry = CatalogEntry(
        meaning: "Waits until an operator confirms a task and supplies the step's outputs.",
        parameters: [
            .required("instructions", .text, "what to do"),
            .optional("checklist", .list(.text), "what the operator confirms"),
        ],
        outputs: .namedByStep,
        defaultTimeout: .seconds(4 * 3600),
        isSafeToRepeat: true,
        preparation: .anywhere,
        summary: { "Manual step: \($0.manualTask)" }
    )

    private static let waitEntry = CatalogEntry(
        meaning: "Waits for a duration, a time or a check. Its timeout applies only to a check.",
        parameters: [
            .optional("for", .duration, "how long"),
            .optional("until", .time, "when to continue"),
            .optional("check", .text, "a check of the plan that must be up in the target region"),
        ],
        alternatives: [["for"], ["until"], ["check"]],
        defaultTimeout: .seconds(600),
        isSafeToRepeat: true,
        preparation: .anywhere,
        summary: { "Waits \($0.waitCondition)." }
    )
}

extension StepArguments {
    /// The instructions of a `manual` step, followed by its checklist.
    package var manualTask: String {
        let items: [String] = list("checklist").enumerated().map { "(\($0 + 1)) \($1)" }
        return self["instructions"] + (items.isEmpty ? "" : " Checklist: \(items.joined(separator: "; "))")
    }

    /// Completes the verb of a `wait` step.
    package var waitCondition: String {
        if let check = given("check") { return "until the check \(check) is up" }
        return given("for").map { "for \($0)" } ?? "until \(self["until"])"
    }
}

extension Action {
    /// Whether it ends with an operator's answer.
    package var asksOperator: Bool { uses.kind == .approval || uses.kind == .manual }

    /// The agent step, if the action is one.
    package var agentStep: AgentStep? { if case .agent(let step)? = uses.kind { step } else { nil } }

    /// What it does to a database, on whichever engine.
    package var databaseAction: DatabaseAction? { agentStep?.databaseAction }

    /// The controller step, if the action is one.
    package var controllerStep: ControllerStep? { if case .controller(let step)? = uses.kind { step } else { nil } }
}
