import Client
import Domain
import OperatorAPI
import Reports

/// Confirms an action that is not simply the plan's next step: shows its effect and its dry run, and asks for the
/// reason.
struct ConfirmationPage {
    let action: ConsoleAction
    /// Set for a move.
    let dryRun: MoveView?
    /// Set for a runbook that moves nothing.
    let inPlace: RunView?
    /// What a drill changes.
    let changes: [String]
    /// The secret inputs of the scenario that it starts.
    let secrets: [ScenarioInput]
    /// The return path, and the input of a previous attempt.
    let fields: [String: String]
    let view: RenderContext

    var page: Page {
        var view = view
        view.here = view.places.own(fields["back"])
        let choices = action.choices(in: view.polled.status)
        let act = dryRun.map { pinned($0) } ?? action
        let seen = dryRun.map { ConfirmedCost($0) } ?? (choices.isEmpty ? nil : ConfirmedCost(choices.map(\.choice)))
        let costs = choices.sorted { $0.choice.loss ?? .zero > $1.choice.loss ?? .zero }.map { "\($0): \($1.text)." }
        let lines = (occasion + costs + changes.map { "\($0.asSentence)." }).map { line -> HTML in
            #"<p class="lead strong">\#(text: line)</p>"#
        }
        let form = view.form(act, seen: seen, fields: field, isDenied: !denials.isEmpty)
        // Details of this case come before the button, general help after it.
        let help: HTML = #"<p class="lead" id="help">\#(text: action.help)</p>"#
        let isUnexplained = lines.isEmpty && dryRun == nil && inPlace == nil
        let main: HTML = """
            <section id="head"><h1>\(text: act.label)?</h1>\(each: lines)\(help, if: isUnexplained)</section>\
            \(maybe: preview(view))\(form)\(view.typed(act.line))\(view.off)\(help, if: !isUnexplained)\
            <p id="back">\(view.link("Back, and do nothing", to: view.here))</p>
            """
        return Page(title: "\(act.label)?", layout: .narrow, main: main, hasFields: true)
    }

    private var denials: [Denial] { dryRun?.denials ?? inPlace?.denials ?? [] }

    /// The question that the action answers with yes.
    private var approved: QuestionView? {
        guard case .answer(let id, true, _, _) = action.command else { return nil }
        return view.polled.status?.questions.first { $0.id == id }
    }

    private func copyOnly(_ view: RenderContext) -> HTML? {
        guard inPlace?.restores?.contains(where: { $0.replacesProduction && $0.backup != nil }) == true else {
            return nil
        }
        let label = "Restore only a copy, and leave production as it is"
        return
            "<li>\(view.confirmationLink(label, "\(action.text) --restore-only", inputs: action.inputs, isButton: false))</li>"
    }

    /// Describes what the action answers or ends.
    private var occasion: [String] {
        guard let status = view.polled.status else { return [] }
        switch action.command {
        case .answer(let id, _, _, _): return status.questions.filter { $0.id == id }.map(\.text)
        case .reviewPlan(let id, _):
            return status.applications.filter { $0.application == id }.map {
                "This is about version \($0.planVersion), which is in force now."
            }
        case .unfreeze(let id, _):
            let freeze = id == nil ? status.freeze : status.applications.first { $0.application == id }?.freeze
            let count = id == nil ? status.applications.count : 1
            let (what, each) = count > 1 ? ("all \(count) applications", "each of them") : ("it", "it")
            let then = "Holdfast may then move and repair \(each) automatically again, unless another freeze holds it."
            return freeze.map { ["\($0.by) has frozen \(what): \($0.reason)", then] } ?? []
        case _: return []
        }
    }

    /// Pins the move to the target that its dry run chose.
    private func pinned(_ run: MoveView) -> ConsoleAction {
        guard action.move?.target == nil, let target = run.target else { return action }
        return (try? view.action("\(action.text) --to \(target)", inputs: action.inputs)) ?? action
    }

    private var field: HTML? {
        guard let field = action.field else { return nil }
        let label = field == .reason ? "Your reason, for the journal" : "To whom, by the name in their certificate"
        let own: [HTML] =
            InputFields.checklist(approved?.checklist ?? []) + InputFields.editable(approved?.inputs ?? secrets)
        return """
            \(each: own)<label>\(text: label)<input name="written" value="\(text: fields["written"] ?? "")" autocomplete="off" required></label>
            """
    }

    private func preview(_ view: RenderContext) -> HTML? {
        let denied: [StyledText] = denials.map { StyledText("  denied: ", .bad) + StyledText($0.description) }
        guard let text = dryRun.map(MoveText.lines) ?? inPlace.map({ RunText.lines($0) + denied }) else { return nil }
        let lines = text.map { line -> HTML in "<li>\(HTML(line))</li>" }
        let run = RunRequest(action.command)
        var accepted: [String] = (action.move?.overrides ?? run?.overrides ?? []).map(\.meaning)
        var loss: Duration? = action.move?.acceptedLoss ?? run?.acceptedLoss
        if case .undo(_, _, _, let given) = action.command { loss = given }
        if let loss {
            accepted.append("up to \(loss.text) of writes are lost, should the estimate still grow")
        }
        let warnings = ((dryRun?.warnings ?? []) + accepted.map { "You accept that \($0)." }).map { one -> HTML in
            #"<li class="wait strong">\#(text: one)</li>"#
        }
        // Offer no overrides for a move that would still be denied.
        let acceptances = denials.map(Acceptance.init)
        let ways = (acceptances.contains(nil) ? [] : acceptances).compactMap(\.self).unique.map { one -> HTML in
            let label = "Check again, accepting that \(one.meaning)"
            return
                "<li>\(view.confirmationLink(label, "\(action.text) \(one.option)", inputs: action.inputs, isButton: false))</li>"
        }
        let verdict =
            !denials.isEmpty ? "it is denied" : warnings.isEmpty ? "it is allowed" : "it is allowed, with warnings"
        return """
            <section class="answer" id="dry-run"><h2>Dry run: \(text: verdict)</h2>\
            <ul class="plain">\(each: lines + warnings + ways)\(maybe: copyOnly(view))</ul></section>
            """
    }
}

/// The option that a denial itself offers. The console offers no others.
private struct Acceptance: Hashable {
    let option: String
    let meaning: String

    init?(of denial: Denial) {
        if let override = denial.override {
            (option, meaning) = ("--override \(override.rawValue)", override.meaning)
        } else if let loss = denial.acceptLoss {
            (option, meaning) = ("--accept-loss \(loss.text)", "these writes are lost")
        } else {
            return nil
        }
    }
}

extension GateOverride {
    fileprivate var meaning: String {
        switch self {
        case .targetHealth: "the target may not be able to serve"
        case .readiness: "the runbook may stop halfway, with customers not served"
        case .unknownLoss: "any number of writes may be lost"
        case .oldPrimary: "all that was written since the target was left is lost"
        case .suspectBackup: "the restored data may be incomplete, or not that of production"
        case .skew: "the restored sets are from different times, and may not match"
        case .finding(let pattern): "the finding \(pattern) stays unresolved"
        }
    }
}
