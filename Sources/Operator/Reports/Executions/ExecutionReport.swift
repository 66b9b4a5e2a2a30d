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
    /// The end of the recovery as `holdfast objectives --history` has it.
    let recoveredAt: Timestamp?
    private let output: [OutputLine]
    private let date: Timestamp

    /// Fetches an execution, which need not have ended.
    package static func fetch(_ id: ExecutionID, from cluster: Cluster, at now: Timestamp) async throws(CommandFailure)
        -> ExecutionReport
    {
        let progress: ExecutionProgress = try await cluster.ask(.execution(id, outputFrom: 0))
        let trail = try await ExecutionTrail(of: progress.view, from: cluster)
        guard let header = trail.header, let plan = trail.applied?.plan else {
            throw CommandFailure(.failed, "the journal does not have the start of \(id) yet; try again")
        }
        let history: ObjectivesHistoryView = try await cluster.ask(.objectivesHistory(header.application))
        return ExecutionReport(
            execution: progress.view,
            header: header,
            plan: plan,
            trail: trail,
            recoveredAt: history.recoveries.first { $0.execution == id }.map { $0.began + $0.took },
            output: progress.output,
            date: now
        )
    }

    /// Whether it succeeded and missed no objective. A figure that was not measured is not a miss.
    package var meetsObjectives: Bool { execution.isGood && figures.allSatisfy { $0.figure.result != .missed } }

    /// One line each for the RTO and the RPO.
    package var summary: [StyledText] { figures.map { StyledText("\($0.name) ", .strong) + $0.figure.line } }

    package var html: String { document.html }
    package var markdown: String { document.markdown }

    var objectives: Objectives { plan.objectives(of: plan.scenario(header.scenario)) }
    var figures: [(name: String, figure: ObjectiveFigure)] { [("RTO", rto), ("RPO", rpo)] }
    var steps: [(step: Step, view: StepView)] { zip(header.runbook, execution.steps).map { ($0, $1) } }

    /// The result in one line, with its reason.
    var result: String {
        let reasons: [String] = [execution.reason ?? ""] + execution.waitingFor.map { "waiting for \($0)" }
        let state: String = execution.outcome?.text.plain ?? "not finished"
        return ([state] + reasons.filter { !$0.isEmpty }).joined(separator: "; ")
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
        let kind: String = header.kind == .drill || header.drill != nil ? "Drill" : "Recovery"
        let verdicts: String = figures.map { "\($0.name): \($0.figure.result.text.plain)." }.joined(separator: " ")
        let chapters: [[Document.Block]] = [
            [.paragraph([.text("Result: \(result). \(verdicts)")])], measurements, facts, stepTable, decisions, printed,
        ]
        return Document(
            title: "\(kind) report \(execution.id), \((execution.startedAt ?? date).day)",
            blocks: chapters.flatMap { $0 }
        )
    }

    private var measurements: [Document.Block] {
        let rows: [[String]] = figures.map { name, figure in
            [
                name, figure.objective?.text ?? "none", figure.measured?.roundedText ?? "–", figure.result.text.plain,
                figure.covers,
            ]
        }
        return Self.chapter("Recovery objectives", ["Objective", "Limit", "Measured", "Result", "Basis"], rows)
    }

    private var facts: [Document.Block] {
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
            ("Inputs", Self.assignments(header.inputs ?? [:]).joined(separator: ", ")),
            ("Undoes", request?.undoes?.rawValue),
            ("Confirmed as stopped, without a fence", request?.standalone?.stoppedRegion?.rawValue),
            ("Accepted data loss", request?.acceptedLoss?.text),
            ("Overridden gates", request?.overrides.map(\.rawValue).joined(separator: ", ")),
            ("Started", execution.startedAt?.toTheSecond),
            ("Ended", execution.endedAt?.toTheSecond),
            ("Report generated", "\(date.toTheSecond), from Holdfast's journal"),
        ]
        let items: [Document.Prose] = facts.compactMap { name, value in
            value.flatMap { $0.isEmpty ? nil : [.text("\(name): \($0)")] }
        }
        return [.heading(2, "Execution"), .list(items)]
    }

    private var stepTable: [Document.Block] {
        let rows: [[String]] = steps.map { step, view in
            let attempts: String? = view.attempt > 1 && view.compensation == nil ? "\(view.attempt) attempts" : nil
            let notes: [String?] = [step.summary, view.reason, attempts, view.undoing?.plain]
            let details: [String] = notes.compactMap { $0 } + Self.assignments(view.outputs)
            return [
                view.id.rawValue, view.uses, trail.starts[view.id].map(clock) ?? "–", view.took?.roundedText ?? "–",
                view.state.text.plain, details.filter { !$0.isEmpty }.joined(separator: "\n"),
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
    private func clock(_ time: Timestamp) -> String {
        time.day == execution.startedAt?.day ? time.timeOfDay : "\(time.day) \(time.timeOfDay)"
    }

    private static func chapter(_ title: String, _ head: [String], _ rows: [[String]]) -> [Document.Block] {
        let cells: [[Document.Prose]] = rows.map { $0.map { [.text($0)] } }
        return [.heading(2, title), rows.isEmpty ? .paragraph(["None."]) : .table(head, rows: cells)]
    }

    private static func assignments(_ values: [String: String]) -> [String] {
        values.sorted { $0.key < $1.key }.map { "\($0)=\($1)" }
    }
}

// MARK: JSON

extension ExecutionReport {
    private struct View: Encodable {
        let document: String
        let execution: ExecutionView
        let by: OperatorName?
        let reason: String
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

    /// Such as `2026-11-23 08:15:02 UTC`.
    var toTheSecond: String { "\(day) \(timeOfDay) UTC" }
}
