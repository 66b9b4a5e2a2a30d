import Client
import Domain
import OperatorAPI

/// Renders executions as text.
package enum ExecutionText {
    package static func lines(_ executions: [ExecutionView]) -> [StyledText] {
        executions.isEmpty ? [StyledText("no executions", .faint)] : table(executions).lines()
    }

    package static func table(_ executions: [ExecutionView]) -> Table {
        var table = Table("EXECUTION", "STATE", "SCENARIO", "MOVE", "STEPS", "TOOK", "WAITING FOR")
        for execution in executions {
            let done = execution.steps.count { $0.state.isGood }
            table.add(
                StyledText(execution.id.rawValue),
                state(of: execution),
                StyledText("\(execution.scenario) (\(execution.occasion))"),
                StyledText(execution.source == execution.target ? "–" : move(of: execution)),
                StyledText("\(done)/\(execution.steps.count)"),
                StyledText(execution.took.map(TimeText.short) ?? "–"),
                StyledText(execution.waitingFor.joined(separator: "; "))
            )
        }
        return table
    }

    /// One execution as a small tree of its steps.
    package static func lines(_ execution: ExecutionView, isVerbose: Bool = false) -> [StyledText] {
        let steps = execution.steps
        let names = steps.map(\.id.rawValue.count).max() ?? 0
        let kinds = steps.map(\.uses.count).max() ?? 0
        var lines = [heading(execution, isVerbose: isVerbose)]
        for (index, step) in steps.enumerated() {
            let isLast = index == steps.count - 1
            let name = StyledText(step.id.rawValue).padded(to: names)
            let kind = StyledText(step.uses, .faint).padded(to: kinds)
            let branch = StyledText(isLast ? "└─ " : "├─ ", .faint) + step.state.mark + " "
            let ending = ending(of: step)
            lines.append(branch + name + "  " + (ending.isEmpty ? StyledText(step.uses, .faint) : kind + "  " + ending))
            if let undoing = step.undoing { lines.append(StyledText(isLast ? "     ↩ " : "│    ↩ ", .faint) + undoing) }
        }
        return lines + footer(execution)
    }

    /// The verdict, the RTO and the RPO of an ended execution, for display below its steps.
    package static func result(_ execution: ExecutionView) -> [StyledText] {
        [ending(execution)] + (execution.judgement?.lines ?? [])
    }

    /// The verdict in one line, for display below the steps.
    package static func ending(_ execution: ExecutionView) -> StyledText {
        let took = execution.took.map { " (\($0.roundedText))" } ?? ""
        let reason = briefReason(of: execution).map { ": \($0)" } ?? ""
        let next =
            execution.isPreparation == true && execution.isGood ? "; the move itself begins: holdfast status" : ""
        return StyledText("\(execution.id) ") + state(of: execution) + StyledText(took + reason + next)
    }

    /// The error message for an execution that was not successful.
    package static func failure(_ execution: ExecutionView, withReason: Bool = true) -> String {
        let what: String = state(of: execution).plain
        return "\(execution.id) \(what)" + (reason(of: execution).flatMap { withReason ? ": \($0)" : nil } ?? "")
    }

    /// What runs and why; for a move also where to.
    static func context(of execution: ExecutionView, isVerbose: Bool) -> String {
        var parts: [String] = ["\(execution.scenario) (\(execution.occasion))"]
        if isVerbose || execution.source != execution.target { parts.append(move(of: execution)) }
        if isVerbose { parts.append("epoch \(execution.epoch)") }
        return parts.joined(separator: " · ")
    }

    private static func reason(of execution: ExecutionView) -> String? {
        (execution.judgement?.verdict.evidence ?? execution.reason).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// Without what the lines of the steps and of the objectives say.
    private static func briefReason(of execution: ExecutionView) -> String? {
        var text: String? = reason(of: execution)
        if let judgement = execution.judgement, judgement.verdict.isConfirmed {
            let flaws: String? = execution.outcome == .succeededWithFailures ? execution.reason : nil
            text = judgement.verification.evidence + (flaws.map { "; \($0)" } ?? "")
        }
        for step in execution.steps where step.state == .failed {
            guard let error = step.reason else { continue }
            text = text?.replacing("\(step.id) failed: \(error)", with: "step \(step.id) failed")
        }
        return text
    }

    private static func heading(_ execution: ExecutionView, isVerbose: Bool) -> StyledText {
        let took = execution.took.map { " · \(TimeText.short($0))" } ?? ""
        return StyledText(execution.id.rawValue, .strong)
            + StyledText(" · \(execution.application) · \(context(of: execution, isVerbose: isVerbose)) · ", .faint)
            + state(of: execution) + StyledText(took, .faint)
    }

    private static func footer(_ execution: ExecutionView) -> [StyledText] {
        let reason: [StyledText] = briefReason(of: execution).map { [StyledText($0)] } ?? []
        let waits: [StyledText] = execution.waitingFor.map { StyledText("waiting for ", .faint) + StyledText($0) }
        return reason + waits + (execution.judgement?.lines ?? [])
    }

    private static func ending(of step: StepView) -> StyledText {
        guard step.state == .waiting else { return step.details.isEmpty ? step.state.text : step.details }
        let needs = step.needs.map(\.rawValue).joined(separator: ", ")
        return step.details.isEmpty ? StyledText(needs.isEmpty ? "" : "after \(needs)", .faint) : step.details
    }

    package static func move(of execution: ExecutionView) -> String {
        execution.source == execution.target
            ? "in \(execution.source)" : "\(execution.source) → \(execution.target)"
    }

    /// Its state or verdict. A real recovery that worked is never called failed, or an operator might repeat it.
    package static func state(of execution: ExecutionView) -> StyledText {
        guard let outcome = execution.outcome else { return openState(of: execution) }
        guard outcome.isComplete, let verdict = execution.judgement?.verdict else { return outcome.text }
        guard execution.drill == nil, execution.isSuccessful else { return verdict.verdictText }
        return switch verdict.status {
        case .confirmed: outcome.text
        case .notChecked: StyledText("completed, not verified", .warning)
        case .refuted: missedObjective
        }
    }

    static let missedObjective = StyledText("completed, objective missed", .bad)

    private static func openState(of execution: ExecutionView) -> StyledText {
        switch execution.state {
        case .running: StyledText("running", .accent)
        case .waitingForPerson: StyledText("waiting for an operator", .warning)
        case .compensating: StyledText("being undone", .warning)
        case .aborting: StyledText("being aborted", .warning)
        case .ended: StyledText("ended")
        }
    }
}

extension ExecutionOutcome {
    package var text: StyledText {
        switch self {
        case .succeeded: StyledText("succeeded", .good)
        case .succeededWithFailures: StyledText("succeeded with failures", .warning)
        case .failed: StyledText("failed", .bad)
        case .compensated: StyledText("undone", .bad)
        case .aborted: StyledText("aborted", .bad)
        }
    }
}

extension StepView.State {
    /// Whether the step is done, or need not be.
    package var isGood: Bool {
        switch self {
        case .succeeded, .passedOver, .skipped: true
        case .waiting, .running, .betweenTries, .failed, .inDoubt: false
        }
    }
}

extension StepView.State {
    /// The state in one character.
    package var mark: StyledText {
        switch self {
        case .waiting: StyledText("○", .faint)
        case .running: StyledText("●", .accent)
        case .betweenTries: StyledText("↻", .warning)
        case .succeeded: StyledText("✓", .good)
        case .failed: StyledText("✗", .bad)
        case .inDoubt: StyledText("?", .bad)
        case .passedOver: StyledText("–", .faint)
        case .skipped: StyledText("»", .warning)
        }
    }

    package var text: StyledText {
        switch self {
        case .waiting: StyledText("waiting", .faint)
        case .running: StyledText("running", .accent)
        case .betweenTries: StyledText("waiting for the next attempt", .warning)
        case .succeeded: StyledText("succeeded", .good)
        case .failed: StyledText("failed", .bad)
        case .inDoubt: StyledText("in doubt", .bad)
        case .passedOver: StyledText("passed over", .faint)
        case .skipped: StyledText("skipped", .warning)
        }
    }
}

extension StepView {
    /// Whether it is known to have needed several attempts. Once it is undone, `attempt` counts those of the undo too.
    package var wasRetried: Bool { attempt > 1 && compensation == nil }

    /// The details after a step's name and state: attempts, duration, reason, and the command that answers its
    /// question.
    package var details: StyledText {
        var details: [StyledText] = []
        if wasRetried { details.append(StyledText("attempt \(attempt)")) }
        if let took, took >= .milliseconds(100) { details.append(StyledText(TimeText.short(took), .faint)) }
        if let reason, !reason.isEmpty { details.append(StyledText(reason)) }
        let answer = question.map { "holdfast approve \($0)" }
        // The reason of an approval step names the command itself.
        if let answer, !(reason?.contains(answer) ?? false) { details.append(StyledText(answer, .accent)) }
        return details.joined(", ")
    }

    /// The state of its compensation; `nil` if there is none.
    package var undoing: StyledText? {
        compensation.map { state in
            let why = compensationReason.flatMap { $0.isEmpty ? nil : StyledText(": \($0)") } ?? ""
            return StyledText("undo ") + state.text + why
        }
    }
}
