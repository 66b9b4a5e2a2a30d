import Client
import Domain
import OperatorAPI

/// The evidence of one drill or recovery, for an auditor.
package struct ExecutionReport: Sendable {
    let execution: ExecutionView
    let header: ExecutionHeader
    /// The version that ran.
    let plan: Plan
    let trail: ExecutionTrail
    /// The latest executions of the same drill, oldest first and ending with this one; empty if it is no drill.
    let trend: [ExecutionView]
    let output: [OutputLine]
    let date: Timestamp

    /// A quarter of weekly drills, or a year of monthly ones.
    private static let maxTrendLength: Int = 12

    /// Fetches an execution, which need not have ended.
    package static func fetch(_ id: ExecutionID, from cluster: Cluster, at now: Timestamp) async throws(CommandFailure)
        -> ExecutionReport
    {
        let progress: ExecutionProgress = try await cluster.ask(.execution(id, outputFrom: 0))
        let trail = try await ExecutionTrail(of: progress.view, from: cluster)
        guard let header = trail.header, let plan = trail.applied?.plan else {
            throw CommandFailure(.failed, "the journal does not have the start of \(id) yet; try again")
        }
        var trend: [ExecutionView] = []
        if header.drill != nil {
            let earlier: [ExecutionView] = try await cluster.ask(.executions).prefix { $0.id != id }.filter {
                $0.application == header.application && $0.drill == header.drill
                    && !($0.isPreparation == true && $0.isGood)
            }
            trend = Array((earlier + [progress.view]).suffix(maxTrendLength))
        }
        return ExecutionReport(
            execution: progress.view,
            header: header,
            plan: plan,
            trail: trail,
            trend: trend,
            output: progress.output,
            date: now
        )
    }

    /// Whether it completed, failed no verification and missed no objective. A figure that was not measured is not a miss.
    package var meetsObjectives: Bool { execution.isGood && judgement.verdict.status != .refuted }

    package var html: String { ReportPage(report: self).html }
    package var markdown: String { document.markdown }

    var kind: String {
        header.kind == .drill || header.drill != nil ? "Drill" : header.isUpkeep ? "Backup" : "Recovery"
    }
    var title: String { "\(kind) report \(execution.id), \((execution.startedAt ?? date).day)" }
    var figures: [(name: String, figure: ObjectiveFigure)] { header.isUpkeep ? [] : [("RTO", rto), ("RPO", rpo)] }
    var steps: [(step: Step, view: StepView)] { zip(header.runbook, execution.steps).map { ($0, $1) } }

    var verdict: StyledText {
        let isLateRecovery: Bool =
            header.drill == nil && execution.isGood && judgement.verification.status != .refuted && !meetsObjectives
        return isLateRecovery ? ExecutionText.missedObjective : judgement.verdict.verdictText
    }

    var verdictReason: String {
        ([judgement.verdict.evidence] + execution.waitingFor.map { "waiting for \($0)" }).joined(separator: "; ")
    }

    /// The verdict in one line, with its reason.
    var result: String { "\(verdict.plain); \(verdictReason)" }

    var trendSummary: String {
        guard trend.count > 1 else { return "This is the first run of this drill." }
        let passed: Int = trend.count { $0.judgement?.verdict.isConfirmed == true }
        return "\(passed) of the last \(trend.count) executions of this drill passed."
    }

    /// The last lines that a step printed. Those of a running attempt are not in the journal yet.
    func lastOutput(of step: StepView) -> [String] {
        let live: [OutputLine] = output.filter { $0.step == step.id && $0.attempt == step.attempt }
        let lines: [String] = step.state == .running ? PrintedEnd(live.map(\.text)).lines : trail.printed[step.id] ?? []
        return lines.map { StyledText($0).plain }
    }

    private var cause: FailoverCause? { header.preparing ?? trail.move?.proposal.cause }
    private var request: Attribution? { header.order ?? cause?.operatorRequest }

    private var reason: String {
        request?.reason ?? cause?.summary ?? (header.drill == nil ? "the scenario was triggered" : "the drill was due")
    }
}

// MARK: The document

extension ExecutionReport {
    private var document: Document {
        let verdicts: String = figures.map { "\($0.name): \($0.figure.resultText.plain)." }.joined(separator: " ")
        let checkRows: [[String]] = checks.map {
            [$0.subject, $0.step?.rawValue ?? "–", $0.result.text.plain, $0.evidence]
        }
        let factList: [Document.Prose] = facts.map { [.text("\($0.name): \($0.value)")] }
        let chapters: [[Document.Block]] = [
            [.paragraph([.text("Result: \(result). \(verdicts)")])], header.isUpkeep ? [] : measurements,
            Self.chapter("What was verified", ["Check", "Step", "Result", "Evidence"], checkRows),
            [.heading(2, "Execution"), .list(factList)], stepTable, trendTable, decisions, printed,
        ]
        return Document(title: title, blocks: chapters.flatMap { $0 })
    }

    private var trendTable: [Document.Block] {
        guard trend.count > 1 else { return [] }
        let rows: [[String]] = trend.map { run in
            let figures: [String] = [run.judgement?.rto, run.judgement?.rpo].map { $0?.brief ?? "–" }
            return [run.id.rawValue, run.startedAt?.toTheSecond ?? "–", run.trendResult.plain] + figures
        }
        return Self.chapter("Trend", ["Execution", "Started", "Result", "RTO", "RPO"], rows)
    }

    private var measurements: [Document.Block] {
        let rows: [[String]] = figures.map { name, figure in
            [
                name, figure.objective?.text ?? "none", figure.measuredText ?? "–", figure.resultText.plain,
                figure.covers,
            ]
        }
        return Self.chapter("Recovery objectives", ["Objective", "Limit", "Measured", "Result", "Basis"], rows)
    }

    var facts: [(name: String, value: String)] {
        let title: String = plan.scenario(header.scenario)?.title.map { " (\($0))" } ?? ""
        let applied: String = trail.applied.map { ", applied by \($0.by) at \($0.at.toTheSecond)" } ?? ""
        let facts: [(name: String, value: String?)] = [
            ("Application", "\(header.application), \(ExecutionText.move(of: execution))"),
            ("Scenario", "\(header.scenario)\(title)"),
            ("Drill", header.drill?.rawValue),
            ("Incident", header.incident?.rawValue),
            ("Plan", "version \(header.planVersion)\(applied)"),
            ("Plan owner", plan.owner),
            ("Started by", request?.by.rawValue ?? "Holdfast"),
            ("Reason", reason),
            ("Inputs", header.inputs?.assignments.joined(separator: ", ")),
            ("Undoes", request?.undoes?.rawValue),
            ("Confirmed as stopped, without a fence", request?.standalone?.stoppedRegion?.rawValue),
            ("Accepted data loss", request?.acceptedLoss?.text),
            ("Overridden gates", request?.overrides.map(\.rawValue).joined(separator: ", ")),
            ("Started", execution.startedAt?.toTheSecond),
            ("Ended", execution.endedAt?.toTheSecond),
            ("Report generated", "\(date.toTheSecond), from Holdfast's journal"),
        ]
        return facts.compactMap { name, value in value.flatMap { $0.isEmpty ? nil : (name: name, value: $0) } }
    }

    /// What a step is for, and how it went.
    func notes(on step: Step, _ view: StepView) -> [String] {
        let attempts: String? = view.wasRetried ? "\(view.attempt) attempts" : nil
        let notes: [String?] = [step.summary, view.reason, attempts, view.undoing?.plain]
        return notes.compactMap { $0 }.filter { !$0.isEmpty }
    }

    private var stepTable: [Document.Block] {
        let rows: [[String]] = steps.map { step, view in
            let details: [String] = notes(on: step, view) + view.outputs.assignments
            return [
                view.id.rawValue, view.uses, trail.starts[view.id].map(clock) ?? "–", view.took?.roundedText ?? "–",
                view.state.text.plain, details.joined(separator: "\n"),
            ]
        }
        return Self.chapter("Steps", ["Step", "Kind", "Start (UTC)", "Took", "Result", "Details"], rows)
    }

    private var decisions: [Document.Block] {
        let rows: [[String]] = trail.decisions.map { decision in
            let subject: String = decision.step?.rawValue ?? "the execution"
            return [
                clock(decision.at), decision.by?.rawValue ?? "Holdfast", "\(decision.action.rawValue) \(subject)",
                decision.question ?? "–", decision.reason,
            ]
        }
        return Self.chapter(
            "Approvals and interventions",
            ["Time (UTC)", "Who", "Decision", "Question", "Reason"],
            rows
        )
    }

    private var printed: [Document.Block] {
        let blocks: [Document.Block] = execution.steps.flatMap { step -> [Document.Block] in
            let lines: [String] = lastOutput(of: step)
            return lines.isEmpty ? [] : [.heading(3, step.id.rawValue), .printed(lines)]
        }
        return blocks.isEmpty ? [] : [.heading(2, "Last output")] + blocks
    }

    /// With the date only if it differs from that in the title.
    func clock(_ time: Timestamp) -> String {
        time.day == execution.startedAt?.day ? time.timeOfDay : "\(time.day) \(time.timeOfDay)"
    }

    private static func chapter(_ title: String, _ head: [String], _ rows: [[String]]) -> [Document.Block] {
        let cells: [[Document.Prose]] = rows.map { $0.map { [.text($0)] } }
        return [.heading(2, title), rows.isEmpty ? .paragraph(["None."]) : .table(head, rows: cells)]
    }
}

// MARK: JSON

extension ExecutionReport {
    private struct View: Encodable {
        let document: String
        let execution: ExecutionView
        let by: OperatorName?
        let reason: String
        let verdict: Claim
        let verification: Claim
        let checks: [ReportCheck]
        let rto: ObjectiveFigure
        let rpo: ObjectiveFigure
        let meetsObjectives: Bool
        let decisions: [ExecutionTrail.Decision]
    }

    /// The figures for `--output json`, beside the report in one of its formats.
    package func view(with document: String) -> some Encodable {
        View(
            document: document,
            execution: execution,
            by: request?.by,
            reason: reason,
            verdict: judgement.verdict,
            verification: judgement.verification,
            checks: checks,
            rto: rto,
            rpo: rpo,
            meetsObjectives: meetsObjectives,
            decisions: trail.decisions
        )
    }
}

extension Timestamp {
    /// In UTC, such as `08:15:02`.
    var timeOfDay: String { String(description.suffix(13).prefix(8)) }
}

extension ExecutionView {
    /// Its verdict as one run of a drill. Without a judgement it is never green.
    var trendResult: StyledText {
        judgement?.verdict.verdictText ?? (isGood ? StyledText("completed", .faint) : ExecutionText.state(of: self))
    }
}

extension ObjectiveFigure {
    /// ``line`` without the explanation of a missing measurement.
    var brief: String { measuredText == nil ? resultText.plain : line.plain }
}
