import Client
import Domain
import OperatorAPI
import Runbook

/// One thing that an execution has verified, or has not. It shows the scope of the verdict, and does not decide it.
struct ReportCheck: Encodable, Sendable {
    enum Result: String, Encodable, Sendable {
        case verified, failed, notVerified, warning

        var text: StyledText {
            switch self {
            case .verified: StyledText("verified", .good)
            case .failed: StyledText("failed", .bad)
            case .notVerified: StyledText("not verified", .warning)
            case .warning: StyledText("warning", .warning)
            }
        }
    }

    let subject: String
    let result: Result
    let evidence: String
    var step: StepID?

    fileprivate init(_ subject: String, _ result: Result, _ evidence: String) {
        (self.subject, self.result, self.evidence) = (subject, result, evidence)
    }
}

extension ExecutionReport {
    /// A tool may print a warning for every table or file.
    private static let maxWarningsPerStep: Int = 10

    /// What was verified and what was not, in the order of the runbook.
    var checks: [ReportCheck] {
        let verifying: [StepID] = judgement.verificationSteps
        var all: [ReportCheck] = (header.findings ?? []).map { ReportCheck("Finding", .warning, $0.text.asSentence) }
        let isUndo: Bool = header.order?.undoes != nil
        for (step, view) in steps {
            // An undo inherits these results from the restore. They describe the data that it removes.
            if isUndo, let action = step.action.backupAction, action != .undo { continue }
            for var check in results(of: step, view, verifies: verifying.contains(step.id)) + warnings(of: view) {
                check.step = step.id
                all.append(check)
            }
        }
        let isSpared: Bool = header.runbook.allSatisfy(\.action.sparesProduction)
        let wasStarted: Bool = steps.contains { step, view in
            step.action.backupAction != nil && view.outputs["application"] != nil
        }
        if !header.runbook.contains(where: { verifying.contains($0.id) && $0.action.backupAction == nil }),
            !(isSpared && wasStarted), !header.isUpkeep
        {
            // A step that has failed may have started it.
            let hasFailed: Bool = steps.contains { $0.1.state == .failed }
            let reason: String =
                isSpared && !hasFailed
                ? "The application was not started." : "No step checked that the application works."
            all.append(ReportCheck("Application", .notVerified, reason))
        }
        return all
    }

    private func results(of step: Step, _ view: StepView, verifies: Bool) -> [ReportCheck] {
        let restores: Bool = [.test, .restore].contains(step.action.backupAction)
        let isProbe: Bool = verifies && step.action.controllerStep == .httpVerify
        let subject: String =
            restores ? "Restore" : isProbe ? "Application" : verifies ? "Verification" : "Runbook step"
        let state: String = view.state.text.plain.asSentence + (view.reason.map { ": \($0)" } ?? ".")
        switch view.state {
        case .succeeded:
            if restores { return restoreResults(of: step, view) }
            let lines: [String] = notes(on: step, view)
            let evidence: String = lines.isEmpty ? "The step succeeded." : lines.joined(separator: "\n")
            return verifies ? [ReportCheck(subject, .verified, evidence)] : []
        case .failed: return [ReportCheck(subject, .failed, view.reason ?? state)]
        case .skipped, .passedOver, .inDoubt: return [ReportCheck(subject, .notVerified, state)]
        case .waiting, .running, .betweenTries:
            let reason: String = view.attempt == 0 ? "The step has not run." : "The step has not finished."
            return restores || verifies ? [ReportCheck(subject, .notVerified, reason)] : []
        }
    }

    private func restoreResults(of step: Step, _ view: StepView) -> [ReportCheck] {
        let backup: String = view.outputs["backup"] ?? "a backup"
        guard let reaches = view.outputs["reaches"] else {
            return [ReportCheck("Restore", .notVerified, "The step checked \(backup), but reported no restore.")]
        }
        let point: String = Timestamp(written: reaches)?.toTheSecond ?? reaches
        var results: [ReportCheck] = [
            ReportCheck("Restore", .verified, "Restored \(backup).\nRecovery point: \(point)."),
            comparison(view.outputs["comparison"] ?? ""), queries(of: step),
        ]
        if let pages = view.outputs["application"] {
            let subject: String = step.action.backupAction == .test ? "Application" : "Isolated copy"
            results.append(
                pages == "started"
                    ? ReportCheck(
                        subject,
                        .warning,
                        "Its services started in isolation, but no page has shown its data."
                    )
                    : ReportCheck(subject, .verified, "Its services started in isolation. \(pages)")
            )
        }
        guard step.action.backupAction == .test else { return results }
        let rehearsal: ReportCheck =
            view.outputs["rehearsal"] == "passed"
            ? ReportCheck("Switch rehearsal", .verified, "The switch was rehearsed without changing production.")
            : ReportCheck("Switch rehearsal", .notVerified, "No rehearsal of the switch to production was recorded.")
        return results + [rehearsal]
    }

    /// Only the exact value for a match counts as verified.
    private func comparison(_ output: String) -> ReportCheck {
        let subject: String = "Comparison with production"
        return switch output {
        case "matches production":
            ReportCheck(
                subject,
                .verified,
                "The copy matches the profiles of production that are nearest to the backup's time. Individual values were not compared."
            )
        case "", "not compared with production": ReportCheck(subject, .notVerified, "The copy was not compared.")
        case _: ReportCheck(subject, .warning, output.asSentence)
        }
    }

    /// The step succeeds only if all its queries pass.
    private func queries(of step: Step) -> ReportCheck {
        let value: Parameter = step.action.with["queries"] ?? .list([])
        let items: [Parameter] = if case .list(let items) = value { items } else { [value] }
        let texts: [String] = items.compactMap(\.scalarText)
        return texts.isEmpty
            ? ReportCheck("Queries", .notVerified, "The plan has no queries for the restored data.")
            : ReportCheck("Queries", .verified, texts.joined(separator: "\n"))
    }

    private func warnings(of view: StepView) -> [ReportCheck] {
        let kept: [OutputLine] = lastOutput(of: view).map { OutputLine(step: view.id, attempt: view.attempt, text: $0) }
        let live: [OutputLine] = output.filter { $0.step == view.id && $0.attempt == view.attempt }
        var all: [String] = (live + kept).compactMap(\.readable.warning).map { StyledText($0).plain }.unique
        // A restore that takes over an earlier copy has its warnings only in the summary.
        if all.isEmpty, let summary = view.reason, summary.contains("; warning: ") { all = [summary] }
        var texts: [String] = Array(all.prefix(Self.maxWarningsPerStep))
        if all.count > texts.count { texts.append("and \(all.count - texts.count) more") }
        return texts.isEmpty ? [] : [ReportCheck("Step output", .warning, texts.joined(separator: "\n"))]
    }
}
