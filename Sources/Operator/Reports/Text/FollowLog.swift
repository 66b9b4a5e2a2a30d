import Client
import Domain
import OperatorAPI

/// Turns the changes of an execution between polls into an append-only log.
package struct FollowLog: Hashable, Sendable {
    private struct Known: Hashable, Sendable {
        var state: StepView.State
        var attempt: Int
        var compensation: StepView.State?
        var question: String?
    }

    private var known: [String: Known] = [:]
    private let isInProgress: Bool
    private let showsWaits: Bool
    private let isVerbose: Bool
    /// The last line shown of each step.
    private var lastLines: [StepID: OutputLine] = [:]
    private var isBegun = false
    /// What it was last waiting for, while that needed an operator.
    private var awaited: [String] = []

    /// - Parameters:
    ///   - isInProgress: whether the first view may be of an execution that began long ago.
    ///   - showsWaits: `false` if the caller asks the operator itself.
    ///   - isVerbose: whether to show the epoch, and all output as it was printed.
    package init(isInProgress: Bool, showsWaits: Bool = true, isVerbose: Bool = false) {
        (self.isInProgress, self.showsWaits, self.isVerbose) = (isInProgress, showsWaits, isVerbose)
    }

    /// Takes the latest view and the hook output since the previous one, and returns the new lines.
    package mutating func take(_ view: ExecutionView, _ output: [OutputLine]) -> [StyledText] {
        var lines: [StyledText] = []
        var output: [OutputLine] = isVerbose ? output : output.filter(view.isNoteworthy).map(\.readable)
        if !isBegun {
            isBegun = true
            if isInProgress, !isVerbose { output = output.filter { view.isCurrent($0) || $0.warning != nil } }
            let context: String = ExecutionText.context(of: view, isVerbose: isVerbose)
            lines.append(StyledText("\(view.id)", .strong) + StyledText(" · \(context)", .faint))
        }
        for line in output where !line.text.isEmpty { lastLines[line.step] = line }
        // A step's output belongs after its start line and before its end line.
        let printing = Set(output.map(\.step))
        let news = view.steps.map { step in
            (isFirst: step.state == .running && printing.contains(step.id), lines: take(step))
        }
        lines += news.filter(\.isFirst).flatMap(\.lines) + output.map(Self.line)
        lines += news.filter { !$0.isFirst }.flatMap(\.lines)
        let awaited = showsWaits && view.state == .waitingForPerson ? view.waitingFor : []
        if awaited != self.awaited {
            lines += awaited.map { StyledText("waiting for ", .warning) + StyledText($0) }
            if !awaited.isEmpty {
                lines.append(StyledText("Ctrl-C only stops watching; \(view.id) keeps waiting", .faint))
            }
        }
        self.awaited = awaited
        return lines
    }

    private mutating func take(_ step: StepView) -> [StyledText] {
        let before = known[step.id.rawValue]
        let now = Known(
            state: step.state,
            attempt: step.attempt,
            compensation: step.compensation,
            question: step.question?.rawValue
        )
        known[step.id.rawValue] = now
        var lines: [StyledText] = []
        let isNews: Bool? = before.map {
            $0.state != now.state || $0.question != now.question || $0.attempt != now.attempt && now.compensation == nil
        }
        if isNews ?? (now.state != .waiting) {
            let text: StyledText = (isVerbose ? step : condensed(step)).details
            let details: StyledText = text.isEmpty ? text : StyledText(": ") + text
            lines.append(step.state.mark + StyledText(" \(step.id) ") + step.state.text + details)
        }
        if let undoing = step.undoing, before?.compensation != now.compensation {
            lines.append(StyledText("↩ \(step.id) ") + undoing)
        }
        return lines
    }

    /// Without the error that it has just printed, and with a hook's outputs if it has no summary.
    private func condensed(_ step: StepView) -> StepView {
        var step: StepView = step
        if step.state == .succeeded {
            if step.reason ?? "" == "", step.uses == AgentStep.hook.name {
                step.reason = step.outputs.assignments.joined(separator: ", ")
            }
        } else if let last = lastLines[step.id], last.attempt == step.attempt, let reason = step.reason {
            let error: String = ": \(last.text)"
            // A reason has only the beginning of a long line.
            let start: String.Index? = reason.indices.first { error.hasPrefix(reason[$0...]) }
            step.reason = start.map { String(reason[..<$0]) } ?? reason.replacing(error + ";", with: ";")
        }
        return step
    }

    /// A line that a hook printed.
    package static func line(_ line: OutputLine) -> StyledText {
        StyledText("  \(line.step) │ ", .faint)
            + StyledText(line.text, line.warning == nil ? .plain : .warning).verbatim
    }
}

extension OutputLine {
    /// Whether it sets an output of its step.
    package var isAssignment: Bool { assignment != nil }

    /// With `NAME: VALUE` in place of `::output NAME=VALUE`.
    package var readable: OutputLine {
        assignment.map { OutputLine(step: step, attempt: attempt, text: "\($0.name): \($0.value)") } ?? self
    }

    /// What it warns of, in the forms `warning: …`, `pg_restore: warning: …` and, for a backup, `skipped: …`.
    var warning: String? {
        if text.hasPrefix("skipped: ") { return text }
        let words: [Substring] = text.split(separator: " ", maxSplits: 2)
        guard let index = words.prefix(2).firstIndex(where: { $0.lowercased() == "warning:" }) else { return nil }
        return index == 0 ? words.dropFirst().joined(separator: " ") : text
    }

    fileprivate var assignment: (name: Substring, value: Substring)? {
        let mark: String = "::output "
        guard text.hasPrefix(mark), let sign = text.firstIndex(of: "=") else { return nil }
        return (text[..<sign].dropFirst(mark.count), text[sign...].dropFirst())
    }
}

extension [String: String] {
    /// `NAME=VALUE`, sorted by name.
    var assignments: [String] { sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" } }
}

extension ExecutionView {
    /// A short description of why it runs.
    package var occasion: String {
        if steps.contains(where: { $0.uses == BackupAction.undo.name }) { return "undo" }
        let drill = drill.map { "drill \($0)" }
        guard isPreparation == true else { return drill ?? kind.rawValue }
        return "preparation" + (drill.map { " of \($0)" } ?? "")
    }

    /// Whether every step succeeded, apart from failures that the plan allows.
    package var isGood: Bool { outcome?.isComplete == true }

    /// Outputs are for later steps, except those that warn or point to diverged data.
    fileprivate func isNoteworthy(_ line: OutputLine) -> Bool {
        guard let (name, value) = line.assignment else { return true }
        // The summary of a backup step says what it has kept.
        if name == "kept" { return !steps.contains { $0.id == line.step && $0.uses.hasPrefix("backup.") } }
        return name == "warning" || name == "lone_commits" && value != "0"
    }

    /// Whether the line is from the latest attempt of an unfinished step. `holdfast executions show` has all lines.
    fileprivate func isCurrent(_ line: OutputLine) -> Bool {
        steps.contains { $0.id == line.step && $0.attempt == line.attempt && !$0.state.isGood }
    }
}
