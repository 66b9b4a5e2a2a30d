import Client
import Domain
import OperatorAPI
import Reports

/// An execution's steps as bars on a common time axis. Failed attempts are hatched.
struct RunbookBars {
    let execution: ExecutionView
    let view: RenderContext

    var html: HTML {
        let done = execution.steps.count { $0.state.isGood }
        let took = execution.took.map { " · \(TimeText.short($0))" } ?? ""
        return """
            <section class="steps" id="steps.\(text: execution.id)"><header><h2>Runbook \(text: execution.scenario)</h2>\
            <p class="soft">\(view.link(execution.id, to: view.places.place(of: execution.id))) · \
            \(text: done) of \(text: execution.steps.count) steps done\(text: took)</p></header>\
            <ol>\(each: execution.steps.map(row))</ol></section>
            """
    }

    private func row(_ step: StepView) -> HTML {
        let mark: Mark =
            switch step.state {
            case .waiting, .passedOver, .skipped: .later
            case .running, .betweenTries: step.question == nil ? .go : .ask
            case .succeeded: .ok
            case .failed: .no
            case .inDoubt: .ask
            }
        let reason = [.succeeded, .waiting].contains(step.state) || step.question != nil ? nil : step.reason
        let notes = [reason.map { StyledText($0) }, step.undoing].compactMap(\.self).filter { !$0.isEmpty }
        return """
            <li>\(mark.html(step.state.text.plain))<span>\(text: step.id)</span>\
            <svg class="track" aria-hidden="true">\(each: bars(of: step, mark))</svg><span>\(text: summary(of: step))</span>\
            \(each: notes.map { "<p>\(HTML($0))</p>" })</li>
            """
    }

    private func summary(of step: StepView) -> String {
        guard step.question == nil else { return "your answer" }
        guard step.state != .waiting else {
            return step.reason ?? "not begun"
        }
        let state = [.succeeded, .running].contains(step.state) ? nil : step.state.text.plain
        return [state, step.wasRetried ? "attempt \(step.attempt)" : nil, step.took.map(TimeText.short)].compactMap(
            \.self
        )
        .joined(separator: ", ")
    }

    private func bars(of step: StepView, _ mark: Mark) -> [HTML] {
        guard let began = execution.startedAt, let whole = execution.took, let took = step.took, let since = step.since
        else { return [] }
        func bar(_ from: Duration, _ to: Duration, _ paint: HTML) -> HTML {
            let share = { (time: Duration) in
                min(1000, max(0, time.wholeMilliseconds * 1000 / max(1, whole.wholeMilliseconds)))
            }
            let (left, width) = (min(share(from), 994), max(6, share(to) - share(from)))
            return
                #"<rect \#(paint) x="\#(text: Double(left) / 10)%" width="\#(text: Double(width) / 10)%" height="100%" rx="2"/>"#
        }
        let hatched: HTML = ##"class="tried" fill="url(#hatch)""##
        let end = [.running, .betweenTries].contains(step.state) ? whole : since - began
        let full: HTML = #"class="\#(mark.ink.style)""#
        return switch step.state {
        case .waiting, .passedOver: []
        case .running where step.attempt > 1: [bar(end - took, since - began, hatched), bar(since - began, end, full)]
        case .running, .succeeded: [bar(end - took, end, full)]
        case .betweenTries, .failed, .inDoubt, .skipped: [bar(end - took, end, hatched)]
        }
    }
}
