import Client
import Domain
import FoundationEssentials
import OperatorAPI
import Ports
import Reports
import Runbook

/// The end of a standalone run: its output, its reports and its exit code.
struct RunResult {
    let session: StandaloneSession
    let options: RunOptions

    /// If the process dies after the last record, the same command must show the result instead of starting over.
    func markPending(_ execution: ExecutionID) {
        // A full disk must not prevent the recovery.
        try? TextFile.replace(session.paths.pending, with: execution.rawValue, .ownerOnly)
    }

    /// Whether it has ended unseen. An operator who aborts one has seen it.
    func isPending(_ execution: Execution) -> Bool {
        execution.ending != nil && execution.ending != .aborted
            && (try? TextFile.read(session.paths.pending)) == execution.id.rawValue
    }

    /// Whether it has ended so recently that the same command is a retry, and not the response to another outage.
    func isRecent(_ execution: Execution) -> Bool {
        execution.state.endedAt.map { session.environment.now - $0 < UnseenRun.retryWindow } ?? false
    }

    func forgetPending() { try? FileManager.default.removeItem(atPath: session.paths.pending) }

    /// - Throws: if the execution or its verification has failed, or a drill has missed an objective.
    func report(_ execution: Execution, resumedBy command: String) async throws(CommandFailure) {
        let environment: CommandEnvironment = session.environment
        let view: ExecutionView = execution.view(at: environment.time.now)
        let report: ExecutionReport = try await ExecutionReport.fetch(
            view.id,
            from: session.cluster,
            at: environment.now
        )
        if let junit = options.junit { write(report.junit, to: junit) }
        if session.output.output == .json { environment.terminal.write(try JSONText.text(of: view) + "\n") }
        guard view.state == .ended else {
            if let path = options.report { write(report.html, to: path) }
            throw waiting(execution, resumedBy: command).alreadyShown
        }
        session.print(
            ExecutionText.result(view) + nextSteps(after: view)
        )
        let day: Substring = (view.startedAt ?? environment.now).description.prefix { $0 != "T" }
        let path: String = options.report ?? "\(session.paths.reports)/\(day)-\(view.id).html"
        if write(report.html, to: path) { session.print([StyledText("report: ", .faint) + StyledText(path)]) }
        // Whoever has lost the output, with a disk or a connection, will repeat the command to resume the run. A
        // scheduled drill must run again.
        if !environment.terminal.hasLostOutput || view.drill != nil { forgetPending() }
        try session.output.requireSuccess(of: view, in: environment)
    }

    private func nextSteps(after view: ExecutionView) -> [StyledText] {
        // A blank server has no earlier data to return to.
        if view.canBeUndone, (try? TextFile.read(session.paths.recovery)) == view.id.rawValue { return [] }
        return RunText.nextSteps(
            after: view,
            undo: session.command("executions", "undo", view.id.rawValue),
            discard: session.command("discard", session.file)
        )
    }

    /// What the execution waits for, and the options that answer it.
    private func waiting(_ execution: Execution, resumedBy command: String) -> CommandFailure {
        var lines: [String] = ["\(execution.id) needs an operator"]
        for halt in execution.halts {
            let step: StepID = halt.step.id
            // On a terminal, the progress lines have shown the reason.
            let reason: String =
                session.output.output == .text && session.environment.terminal.isInteractive ? "" : ": \(halt.reason)"
            lines.append("\(step) \(halt.isInDoubt ? "is in doubt" : "has failed")\(reason)")
            if halt.mayTryAgain {
                lines.append(
                    "  \(halt.isInDoubt ? "if it has not taken effect" : "once that is fixed"): \(command) --retry \(step)"
                )
            }
            lines.append("  if its work is done: \(command) --skip \(step)")
            if halt.step.action.backupAction == .restore {
                lines.append("  for another backup or an override: abandon the run, and start it again")
            }
        }
        for progress in execution.state.steps {
            guard let question = progress.openQuestion else { continue }
            // A scenario's input of the same name would take the value.
            let outputs: [ScenarioInput] = (question.inputs ?? []).map {
                execution.state.header.inputs?[$0.id.rawValue] == nil
                    ? $0 : ScenarioInput(id: InputID("\(progress.step.id).\($0.id)"))
            }
            lines.append(
                "  to confirm \(progress.step.id): \(command) --approve \(progress.step.id)\(outputs.requiredOptions)"
            )
        }
        if execution.state.header.isMove {
            let source: RegionID = execution.state.header.source
            lines.append("  if \(source) is still stopped, add --source-stopped \(source)")
        }
        lines.append(
            "  to abandon the run: \(session.command("executions", "abort", execution.id.rawValue)) --reason …"
        )
        return CommandFailure(execution.halts.isEmpty ? .refused : .failed, lines.joined(separator: "\n"))
    }

    /// A file that cannot be written does not fail the recovery: CI would run it again.
    @discardableResult
    private func write(_ text: String, to path: String) -> Bool {
        try? FileManager.default.createDirectory(
            at: URL(fileURLWithPath: path).deletingLastPathComponent(),
            withIntermediateDirectories: true
        )
        do {
            try Data(text.utf8).write(to: URL(fileURLWithPath: path))
            return true
        } catch {
            session.environment.warn("\(path) cannot be written: \(error.systemReason)")
            return false
        }
    }
}
