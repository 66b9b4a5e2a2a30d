import Domain
import Runbook

extension Scenario {
    static let keys = KeyTable(
        // Requiring approval is the safe default.
        Scenario(id: "", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: []),
        .optional("title", \.title, .text, "its heading in `holdfast plan render`"),
        .optional("description", \.summary, .text, "what has gone wrong, as users notice it"),
        .optional("when", \.when, .section(Trigger.keys), "what starts it, besides operators and drills") {
            scenario,
            _ in
            scenario.movesRegion = scenario.when.isLossOfRegion
        },
        .optional("mode", \.mode, .choice, "whether it starts automatically or asks an operator first"),
        .optional(
            "failover",
            \.movesRegion,
            .flag,
            "whether the runbook moves the application to another region",
            default: "true if `when.verdict` has only failed and unreachable"
        ),
        .optional(
            "objectives",
            \.objectives,
            .section(Objectives.keys),
            "overrides the plan's objectives for this scenario"
        ),
        .optional(
            "max_downtime",
            \.maxDowntime,
            .duration,
            "a planned move is rolled back if its target is not promoted in this time. This needs controllers, fencing, self-hosted PostgreSQL, and `at_least` in each promotion. The failover runbook must promote the same databases, restore no backup and need no input",
            default: "1m if only `postgres.fence` and `prepares` steps precede the promotion, otherwise no limit"
        ),
        .optional(
            "inputs",
            \.inputs,
            .named(ScenarioInput.keys, by: \.id),
            "values that an operator gives with `--input`",
            default: "a required one for each `{{inputs.NAME}}` in the runbook"
        ),
        .optional(
            "restores",
            \.restores,
            .list(of: .name),
            "the backups that its own hooks restore into production, so that Holdfast can check the loss against the `rpo`",
            default: "none"
        ),
        .optional(
            "skew",
            \.skew,
            .duration,
            "the maximum time between the recovery points of backups that it restores together",
            default: Scenario.defaultSkew.text
        ),
        .required("runbook", \.runbook, .runbook, "what is done") { scenario, section in
            scenario.addActivation(in: section)
            scenario.inputs = scenario.inputs ?? scenario.implicitInputs
        }
    )

    /// Puts the default `activate` step in, and moves the remembered places of the steps behind it.
    private mutating func addActivation(in section: PlanPart) {
        guard let (normalised, index) = withDefaultActivation() else { return }
        self = normalised
        guard case .list(let items)? = section["runbook"]?.tree.content else { return }
        let (path, reader) = (section.path["runbook"], section.reader)
        reader.places.removeAll(below: path)
        for (old, item) in items.enumerated() { reader.remember(item, at: path[old < index ? old : old + 1]) }
        reader.places.set(path[index], at: index < items.count ? items[index].place : section.tree.place)
        reader.places.setAddition(at: index, to: path)
    }
}

extension ScenarioInput {
    static let keys: KeyTable<ScenarioInput> = KeyTable(
        ScenarioInput(id: ""),
        .optional("type", \.type, .choice, "what a value must be"),
        .optional("description", \.summary, .text, "shown to the operator"),
        .optional("default", \.defaultValue, .text, "without it, the input is required"),
        .optional("choices", \.choices, .list(of: .text), "the only values allowed"),
        .optional("secret", \.isSecret, .flag, "true: Holdfast neither stores nor shows its value", default: "`false`")
    )
}

extension Trigger {
    static let keys = KeyTable(
        Trigger(verdicts: []),
        .constant("region", "active", "always the currently active region") {
            "invalid region \($0); a scenario is always about the active region, write region: active"
        },
        .optional(
            "verdict",
            \.verdicts,
            .choices(),
            "the health states of the region that start it: never `healthy`, and `isolated` or `unknown` only with `mode: approval`"
        ),
        .optional("checks", \.checks, .list(of: .name), "for `degraded`: one of these critical checks must be down"),
        .optional(
            "for",
            \.standing,
            .duration,
            "how long that state must last once it is confirmed; `degraded` requires at least `detection.confirm`"
        ),
        .optional(
            "restart_grace",
            \.restartGrace,
            .duration,
            "how long to wait for a restart to finish; skipped if an agent of the region is silent, or `supervise` has given up on the database"
        )
    )

    /// Where only the loss of the region starts a scenario, it moves the application unless the plan says otherwise.
    fileprivate var isLossOfRegion: Bool {
        !verdicts.isEmpty && verdicts.allSatisfy { $0 == .failed || $0 == .unreachable }
    }
}

extension Notation<[Step]> {
    fileprivate static var runbook: Notation {
        Notation(
            text: "a list of steps",
            schema: .array(of: Step.keys.schema),
            read: { part in
                guard case .list = part.tree.content else {
                    part.refuse(.wrongType, "must be a list of steps, not \(part.tree.kind)")
                    return nil
                }
                return part.items.compactMap { Step.keys.read($0) }
            },
            write: { .list($0.map(Step.keys.outline)) }
        )
    }
}

extension Step {
    static let keys = KeyTable(
        Step(id: "", action: Action(uses: "")),
        .required("id", \.id, .name, "the name of the step"),
        .required("uses", \.action.uses, .kind(), "the kind of step") { step, _ in step.takeTimeoutOfItsKind() },
        .parameters(\.action.with, of: \.action.uses),
        .optional("needs", \.needs, .list(of: .name), "the steps that it waits for"),
        .optional("if", \.condition, .text, "a condition; if it does not hold, the step is skipped"),
        .optional("timeout", \.timeout, .duration, "the time limit of one attempt; some kinds have another default"),
        .optional("retry", \.retry, .section(RetryPolicy.keys), "how often it is tried"),
        .optional("on_failure", \.onFailure, .choice, "what a failure does to the rest of the runbook"),
        .optional("compensate", \.compensation, .section(Action.keys), "what undoes the step"),
        .optional("outputs", \.outputs, .list(of: .text), "names of values that it gives to later steps"),
        .optional(
            "prepares",
            \.prepares,
            .flag,
            "whether a switchover or failback runs it before writes stop in the old region",
            default: "`false`"
        ),
        .optional(
            "teardown",
            \.isTeardown,
            .flag,
            "true: a drill with `rehearses` runs it last, even after a failure",
            default: "`false`"
        ),
        .optional(
            "verifies",
            \.verifies,
            .flag,
            "whether its result shows that the recovery works",
            default: "depends on its kind"
        ),
        .optional("description", \.summary, .text, "what it does, for `holdfast plan render`"),
        .optional("by_hand", \.byHand, .text, "the command that does the same without Holdfast; never run")
    )

    private mutating func takeTimeoutOfItsKind() {
        if let kind = action.uses.kind { timeout = kind.entry.defaultTimeout }
    }
}

extension Action {
    static let keys = KeyTable(
        Action(uses: ""),
        .required("uses", \.uses, .kind(), "the kind of step"),
        .parameters(\.with, of: \.uses)
    )
}

extension RetryPolicy {
    static let keys = KeyTable(
        RetryPolicy(),
        .optional("attempts", \.attempts, .wholeNumber, "the total number of attempts"),
        .optional("backoff", \.backoff, .duration, "the first wait between two tries; it doubles each time"),
        .optional("longest_backoff", \.longestBackoff, .duration, "the longest wait")
    )
}
