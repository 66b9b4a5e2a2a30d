import Client
import Domain
import OperatorAPI

/// Renders a scenario that moves nothing as text.
package enum RunText {
    /// Its dry run, without the denials.
    package static func lines(_ run: RunView, isDryRun: Bool = true) -> [StyledText] {
        let title = StyledText(run.application.rawValue, .strong) + StyledText(": \(run.scenario) in \(run.region)")
        var lines: [StyledText] = [title + StyledText(isDryRun ? " (nothing is changed)" : "", .faint)]
        lines.append(row("steps", run.steps.map(\.rawValue).joined(separator: ", ")))
        lines += (run.restores ?? []).map { row("restores", $0.summary) }
        lines += (run.restores ?? []).flatMap(\.warnings).map { row("warning", $0, .warning) }
        lines += run.changes.map { row("changes", $0) }
        return lines + run.obstacles.map { row("would stop", $0, .warning) }
    }

    /// Where a restore has left its data, and what can be done next. `undo` and `discard` are the commands for
    /// that, if they are not those of a cluster.
    package static func nextSteps(
        after execution: ExecutionView,
        undo: String? = nil,
        discard: String = "holdfast discard"
    )
        -> [StyledText]
    {
        func outputs(_ name: String, of action: BackupAction) -> [String] {
            execution.steps.filter { $0.uses == action.name && $0.attempt > 0 }.compactMap { $0.outputs[name] }
        }
        if execution.canBeUndone {
            return outputs("kept", of: .switchOver).filter { !$0.isEmpty }.map { row("previous data", $0) }
                + [row("to undo", (undo ?? "holdfast executions undo \(execution.id)") + " --reason …")]
        }
        guard execution.source == execution.target,
            !execution.steps.contains(where: { $0.uses == BackupAction.discard.name })
        else { return [] }
        let copies: [String] = outputs("connection", of: .restore) + outputs("kept", of: .undo)
        let commands: [String] = execution.steps.filter { $0.uses == BackupAction.restore.name && $0.attempt > 0 }
            .compactMap { $0.outputs["copy"] }.map { "\(discard) --copy \($0)" }
        let cleanUp: [StyledText] = commands.unique.map { row("to delete it", $0) }
        return copies.map { row("restored copy", $0) } + cleanUp
    }

    private static func row(_ label: String, _ text: String, _ ink: Ink = .faint) -> StyledText {
        StyledText("  \(label): ", ink) + StyledText(text)
    }
}

extension ExecutionView {
    /// Whether it has ended after it began to switch to restored data in place.
    package var canBeUndone: Bool { state == .ended && hasSwitchedData }

    package var hasSwitchedData: Bool {
        source == target && steps.contains { $0.uses == BackupAction.switchOver.name && $0.attempt > 0 }
    }
}
