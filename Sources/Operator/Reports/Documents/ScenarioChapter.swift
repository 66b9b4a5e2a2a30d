import Domain
import Runbook

/// One scenario in the plan document: its trigger, the commands to run, its steps, and the manual procedure without
/// Holdfast.
struct ScenarioChapter {
    private let plan: Plan
    private let scenario: Scenario
    private let descriptions: StepDescriptions

    init(_ scenario: Scenario, of plan: Plan) {
        (self.plan, self.scenario, descriptions) = (plan, scenario, StepDescriptions(of: scenario, in: plan))
    }

    func blocks(under heading: String) -> [Document.Block] {
        let sentence = scenario.summary.map { [Document.Block.paragraph([.text($0)])] } ?? []
        return [.heading(3, heading)] + sentence + [.list(actions)] + steps
    }

    // MARK: Operator actions

    private var actions: [Document.Prose] {
        let changes = scenario.movesRegion ? [] : scenario.changes.map { [Document.Span.text("The step \($0.text).")] }
        let start: [Document.Prose] = [trigger, manualStart].compactMap { $0 } + inputs
        return start + changes + [[.text(duration + objectives)]]
    }

    private var inputs: [Document.Prose] {
        (scenario.inputs ?? []).map { input in
            guard input.isSecret != true else {
                return [.code(input.variable), .text(", or the prompt: \(input.summary ?? input.rule) (secret)")]
            }
            let fallback = input.defaultValue.map { "default: \($0)" } ?? "required"
            return [.code("--input \(input.id)=…"), .text(": \(input.summary ?? input.rule) (\(fallback))")]
        }
    }

    private var objectives: String {
        let own: [(String, Duration?)] = [("RTO", scenario.objectives?.rto), ("RPO", scenario.objectives?.rpo)]
        return own.compactMap { name, time in time.map { " Its \(name) is \($0.text)." } }.joined()
    }

    private var trigger: Document.Prose? {
        let trigger = scenario.when
        guard !trigger.verdicts.isEmpty else {
            let drills = plan.drills.filter { $0.scenario == scenario.id }.map(\.id.rawValue)
            return drills.isEmpty ? nil : [.text("It runs as the drill \(drills.joined(separator: " and ")).")]
        }
        let checks = trigger.checks.map(\.rawValue).joined(separator: " or ")
        let cause =
            checks.isEmpty
            ? "the active region \(trigger.verdicts.map(\.predicate).joined(separator: " or "))"
            : "the check \(checks) is down"
        let grace = trigger.restartGrace.map { " (for \($0.text) if all its agents still report)" } ?? ""
        let when = "When \(cause)\(trigger.standing.map { " for \($0.text)" } ?? "")\(grace)"
        guard scenario.mode == .approval else {
            return [.text("\(when), Holdfast pages you and starts it automatically.")]
        }
        return [
            .text("\(when), Holdfast pages you with a question. Read it in "), .code("holdfast status"),
            ", and answer with its number: ",
            .code("holdfast approve Q-1"), " or ", .code("holdfast reject Q-1"), ".",
        ]
    }

    private var manualStart: Document.Prose? {
        guard let (command, hasDryRun) = command else { return nil }
        return [
            "To start it yourself: ", .code("\(command)\(scenario.inputs?.requiredOptions ?? "") --reason \"…\""), ".",
        ]
            + (hasDryRun ? [" Add ", .code("--dry-run"), " to preview it."] : [])
    }

    /// `nil` where no command runs these steps.
    private var command: (text: String, hasDryRun: Bool)? {
        let (application, attribution) = (plan.application, Attribution(by: "", reason: ""))
        guard scenario.movesRegion else { return ("holdfast run \(application) \(scenario.id)", true) }
        let moves: [(String, FailoverCause)] = [
            ("failover", .failover(attribution)), ("switchover", .switchover(attribution)),
            ("failback", .failback(attribution)),
        ]
        let move = moves.first { plan.movingScenario(for: $0.1)?.runbook == scenario.runbook }
        let drill = plan.drills.first { $0.scenario == scenario.id }
        return move.map { ("holdfast \($0.0) \(application)", true) }
            ?? drill.map { ("holdfast drill run \(application) \($0.id)", false) }
    }

    private var duration: String {
        let steps = "The steps take at most \(RunbookBound(scenario.runbook.untilServed).longest.text)"
        guard scenario.movesRegion else { return "\(steps)." }
        let rest = RecoveryBound(plan: plan, scenario: scenario, roundTrip: LintFacts().roundTrip)?.timeForOperators(
            by: plan.objectives
        )
        let loss =
            scenario.waitsForLastWrite
            ? " No write is lost."
            : plan.measuresLossOfData ? " The last writes may be lost: the question and the dry run say how many." : ""
        return
            "It moves the application to another region.\(loss) \(steps)\(rest.map { ", which leaves you \($0.text) of the RTO to decide" } ?? "")."
    }

    // MARK: Steps

    private var steps: [Document.Block] {
        if let first = plan.scenarios.first(where: { $0.runbook == scenario.runbook }), first.id != scenario.id {
            return [.paragraph([.text("The steps are those of \"\(first.heading)\".")])]
        }
        let chart = scenario.runbook.count > 1 ? [Document.Block.chart(StepChart(scenario.runbook))] : []
        return chart + [
            .table(["Step", "What Holdfast does", "If it fails", "By hand"], rows: scenario.runbook.map(row))
        ]
    }

    private func row(of step: Step) -> [Document.Prose] {
        let condition =
            step.condition.map { [" Only if ", .code(descriptions.filled($0)), "."] as Document.Prose } ?? []
        let early: Document.Prose =
            step.prepares == true ? [" A planned move does it while customers can still write."] : []
        let tries = step.retry.attempts > 1 ? "after \(step.retry.attempts) attempts " : ""
        let consequence =
            switch step.onFailure {
            case .stop: "you are paged"
            case .continue: "the others go on"
            case .compensate: "what was done is undone"
            }
        return [
            [.text(step.id.rawValue)], [.text(descriptions.sentence(of: step))] + condition + early,
            [.text(tries + consequence)], descriptions.byHand(step) ?? ["–"],
        ]
    }
}

extension Scenario {
    /// `region-failure` becomes "Region failure", unless it has a title.
    var heading: String {
        title ?? id.rawValue.asSentence.replacing("-", with: " ")
    }
}

extension Plan {
    fileprivate var measuresLossOfData: Bool { !gauges(of: .replicationLag).isEmpty }
}
