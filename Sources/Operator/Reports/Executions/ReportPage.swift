import Client
import Domain
import OperatorAPI

/// An ``ExecutionReport`` as one HTML file without scripts. Every colour comes with a symbol and a word, and every bar
/// with its figure.
struct ReportPage {
    let report: ExecutionReport

    private var execution: ExecutionView { report.execution }

    var html: String {
        let checks: [ReportCheck] = report.checks
        let scenario: String = report.plan.scenario(execution.scenario)?.title ?? execution.scenario.rawValue
        let start: String = (execution.startedAt ?? report.date).toTheSecond
        let page: HTML = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
            <title>\(report.title)</title>
            <style>
            \(HTML(stringLiteral: ReportStyle.css))
            </style>
            <main>
            <p class="kind">\(report.kind) report</p>
            <h1>\(execution.application.rawValue): \(scenario)</h1>
            <small>\(execution.id.rawValue) · \(execution.occasion) · \(start)</small>
            \(verdict(checks))
            \(figures)
            \([verified(checks), timeline, trend, decisions, facts, printed])
            </main>
            </html>

            """
        return page.markup
    }

    // MARK: Verdict and objectives

    private var figures: HTML {
        guard !report.figures.isEmpty else { return "" }
        return """
            <div class="figures">
            \(card("Recovery time (RTO)", report.rto))
            \(card("Data loss (RPO)", report.rpo))
            </div>
            """
    }

    private func verdict(_ checks: [ReportCheck]) -> HTML {
        let limits: [HTML] = [ReportCheck.Result.failed, .notVerified, .warning].compactMap { result -> HTML? in
            let names: [String] = checks.filter { $0.result == result }.map { $0.subject.lowercased() }.unique
            if names.isEmpty || result == .failed && !report.meetsObjectives { return nil }
            return "<small><b>\(result.text.plain.asSentence):</b> \(names.joined(separator: ", "))</small>"
        }
        let tone = Tone(report.verdict)
        // The timeline has the exit code.
        let reason: String = report.verdictReason.replacing(#/exit code \d+ on \S+: error: /#, with: "")
        let namesStep: Bool = execution.steps.contains { reason.hasPrefix("\($0.id) ") }
        return """
            <section class="verdict \(tone.rawValue)"><span aria-hidden="true">\(tone.symbol)</span><div>
            <h2>\(report.verdict.plain.asSentence)</h2>
            <p>\(namesStep ? "Step " + reason : reason.asSentence)</p>
            \(limits)</div></section>
            """
    }

    private func card(_ name: String, _ figure: ObjectiveFigure) -> HTML {
        var result: StyledText = figure.resultText
        let (measured, objective): (Duration, Duration) = (figure.measured ?? .zero, figure.objective ?? .zero)
        let by: String = figure.atLeast == nil ? "by" : "by at least"
        if figure.result == .missed { result += StyledText(" \(by) \((measured - objective).roundedText.spaced)") }
        let limit: String = figure.objective.map { "objective \($0.text.spaced)" } ?? ""
        let chart: HTML = figure.objective == nil ? "" : bar(figure, scale: max(measured, objective))
        return """
            <div class="figure"><div class="ends"><h3>\(name)</h3>\(status(result))</div>
            <div class="ends"><b>\(figure.measuredText?.spaced ?? "–")</b><span>\(limit)</span></div>
            \(chart)<small>\(figure.covers)</small></div>
            """
    }

    private func verified(_ checks: [ReportCheck]) -> HTML {
        let rows: [HTML] = checks.map { check in
            let step: String = check.step.flatMap { execution.steps.count > 1 ? "step \($0)" : nil } ?? ""
            return """
                <li>\(status(check.result.text))<div><b>\(check.subject)</b><small>\(step)</small></div>\
                <p>\(check.evidence)</p>
                """
        }
        return "<h2>What was verified</h2>\n<ul class=\"rows findings\">\n\(rows)\n</ul>"
    }

    // MARK: Timeline and trend

    private var timeline: HTML {
        let starts: [StepID: Timestamp] = report.trail.starts
        // The steps that prepared a move began before its execution.
        let first: Timestamp = starts.values.reduce(execution.startedAt ?? report.date) { min($0, $1) }
        let last: Timestamp = max(first, execution.endedAt ?? report.date)
        let rows: [HTML] = report.steps.map { step, view in
            var (span, facts): (HTML, [String]) = ("", [view.uses])
            if let start = starts[view.id] {
                let width: String = percent(min(view.took ?? .zero, last - start), of: last - first)
                span = "<i style=\"left:\(percent(start - first, of: last - first));width:\(width)\"></i>"
                facts.append(report.clock(start))
            }
            // Those of a backup step are among the checks.
            let outputs: [String] = step.action.backupAction == nil ? view.outputs.assignments : []
            let notes: [String] = [facts.joined(separator: " · ")] + report.notes(on: step, view) + outputs
            let isOmitted: Bool = view.state == .waiting && execution.outcome != nil
            let state: StyledText = isOmitted ? StyledText("not run", .faint) : view.state.text
            return """
                <li>\(status(state))<b>\(view.id.rawValue)</b><div class="bar \(Tone(state).rawValue)">\(span)</div>\
                <span class="took">\(view.took?.roundedText ?? "–")</span>\
                <small class="notes">\(notes.joined(separator: "\n"))</small>
                """
        }
        return """
            <h2>Timeline</h2>
            <ol class="rows steps">
            <li class="head"><small class="ends"><span>\(report.clock(first))</span><span>\(report.clock(last)) UTC</span></small>
            \(rows)
            </ol>
            """
    }

    private var trend: HTML {
        guard !report.trend.isEmpty else { return "" }
        let heading: HTML = "<h2>Trend</h2>\n<p>\(report.trendSummary)</p>"
        guard report.trend.count > 1 else { return heading }
        let rows: [HTML] = report.trend.map { run in
            let name: String = run.id.rawValue + (run.id == execution.id ? " (this report)" : "")
            let route: String = run.source == run.target ? "" : "\n" + ExecutionText.move(of: run)
            let cells: [HTML] = [trendCell("RTO", of: run) { $0.rto }, trendCell("RPO", of: run) { $0.rpo }]
            return """
                <li>\(status(run.trendResult))<div><b>\(name)</b><small>\(run.startedAt?.toTheSecond ?? "")\(route)</small></div>
                \(cells)
                """
        }
        return """
            \(heading)
            <ol class="rows trend">
            \(rows)
            </ol>
            <small>The bars compare the runs with each other. A line marks the objective if it is within range.</small>
            """
    }

    private func trendCell(_ name: String, of run: ExecutionView, _ select: (Judgement) -> ObjectiveFigure) -> HTML {
        guard let figure = run.judgement.map(select) else { return "<small>\(name) not recorded</small>" }
        let all: [ObjectiveFigure] = report.trend.compactMap(\.judgement).map(select)
        let longest: Duration = all.compactMap(\.measured).max() ?? .zero
        // A distant objective would flatten the differences between the runs.
        let near: Duration = all.compactMap(\.objective).filter { $0 <= longest * 4 }.max() ?? .zero
        return "<div><small>\(name) \(figure.brief)</small>\(bar(figure, scale: max(longest * 3 / 2, near)))</div>"
    }

    // MARK: Audit trail

    private var decisions: HTML {
        let rows: [HTML] = report.trail.decisions.map { decision in
            """
            <li><small>\(report.clock(decision.at)) UTC</small><p><b>\(decision.by?.rawValue ?? "Holdfast")</b> \
            \(decision.action.rawValue) \(decision.step?.rawValue ?? "the execution")</p>\
            <p>\(decision.reason)<small>\(decision.question ?? "")</small></p>
            """
        }
        let list: HTML = rows.isEmpty ? "<p>None.</p>" : "<ol class=\"rows decisions\">\n\(rows)\n</ol>"
        return "<h2>Approvals and interventions</h2>\n\(list)"
    }

    private var facts: HTML {
        let items: [HTML] = report.facts.map { "<div><dt>\($0.name)<dd>\($0.value)</div>" }
        return "<h2>Execution</h2>\n<dl>\n\(items)\n</dl>"
    }

    private var printed: HTML {
        let blocks: [HTML] = execution.steps.compactMap { step -> HTML? in
            let lines: [HTML] = report.lastOutput(of: step).map {
                "\(OutputLine(step: step.id, attempt: step.attempt, text: $0).readable.text)"
            }
            if lines.isEmpty { return nil }
            return "<h3>\(step.id.rawValue)</h3>\n<pre>\n\(lines)</pre>"
        }
        return blocks.isEmpty ? "" : "<h2>Last output</h2>\n\(blocks)"
    }

    // MARK: Parts

    private func status(_ text: StyledText) -> HTML {
        let tone = Tone(text)
        return "<span class=\"status \(tone.rawValue)\">\(tone.symbol) \(text.plain.asSentence)</span>"
    }

    private func bar(_ figure: ObjectiveFigure, scale: Duration) -> HTML {
        var parts: [HTML] = []
        if let measured = figure.measured { parts.append("<i style=\"width:\(percent(measured, of: scale))\"></i>") }
        if let objective = figure.objective, objective <= scale {
            parts.append("<u style=\"left:\(percent(objective, of: scale))\"></u>")
        }
        return "<div class=\"bar \(Tone(figure.resultText).rawValue)\">\(parts)</div>"
    }

    /// Clamped, because a clock may have been set back during the execution.
    private func percent(_ part: Duration, of whole: Duration) -> String {
        let permille: Int = whole > .zero ? Int(min(max(part / whole, 0), 1) * 1000) : 0
        return "\(permille / 10).\(permille % 10)%"
    }
}

extension String {
    /// A duration for large type: `1d 7h` instead of `1d7h`.
    fileprivate var spaced: String { replacing(#/[a-z](?=\d)/#) { String($0.output) + " " } }
}

/// The class in the style sheet for a result.
private enum Tone: String {
    case good, bad, open, neutral

    init(_ text: StyledText) {
        let ink: Ink = text.mapPieces { _, ink in ink }.first ?? .plain
        self =
            switch ink {
            case .good: .good
            case .bad: .bad
            case .warning: .open
            case .plain, .strong, .faint, .accent: .neutral
            }
    }

    var symbol: String {
        switch self {
        case .good: "✓"
        case .bad: "✗"
        case .open: "!"
        case .neutral: "–"
        }
    }
}

extension HTML.StringInterpolation {
    /// Text is escaped, and keeps its line breaks.
    fileprivate mutating func appendInterpolation(_ text: String) { appendLiteral(Document.inLines(text)) }

    fileprivate mutating func appendInterpolation(_ lines: [HTML]) {
        appendLiteral(lines.map(\.markup).joined(separator: "\n"))
    }
}
