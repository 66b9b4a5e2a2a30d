import Domain
import OperatorAPI

/// Before an order that is not simply the plan's next step: what it means, its dry run, and the reason for the journal.
struct ConfirmationPage {
    let order: ConsoleOrder
    /// Of a move.
    let dryRun: MoveView?
    /// As the link has it.
    let back: String?
    let view: Viewpoint

    var page: Page {
        var view = view
        view.here = view.places.own(back)
        let choice = order.choice(in: view.sight.status)
        let act = dryRun.map(pinned) ?? order
        let seen =
            dryRun.map { SeenLoss($0.waitsForLastWrite == true ? .zero : $0.loss?.loss) }
            ?? choice.map { SeenLoss($0.loss) }
        let cost: HTML? = choice.map { #"<p class="lead strong">\#(text: $0.text.asSentence).</p>"# }
        let isDenied = dryRun?.denials.isEmpty == false
        let press: HTML = "\(view.form(act, seen: seen, fields: field))\(view.typed(act.line))\(view.off)"
        let main: HTML = """
            <section><h1>\(text: act.label)?</h1>\(maybe: cost)<p class="lead">\(text: order.help)</p></section>\
            \(maybe: dryRun.map { run($0, view) })\(press, if: !isDenied)<p>\(view.link("Back, and do nothing", to: view.here))</p>
            """
        return Page(title: "\(act.label)?", layout: .narrow, main: main, hasFields: true)
    }

    /// The move goes where its dry run has said.
    private func pinned(_ run: MoveView) -> ConsoleOrder {
        guard order.move?.target == nil, let target = run.target else { return order }
        return (try? ConsoleOrder("\(order.text) --to \(target)")) ?? order
    }

    private var field: HTML? {
        guard let field = order.field else { return nil }
        let label = field == .reason ? "Your reason, for the journal" : "To whom, by the name in their certificate"
        return #"<label>\#(text: label)<input name="written" autocomplete="off" required></label>"#
    }

    private func run(_ run: MoveView, _ view: Viewpoint) -> HTML {
        let lines = MoveText.lines(run).map { line -> HTML in "<li>\(HTML(line))</li>" }
        let accepted =
            (order.move?.overrides.map(\.meaning) ?? [])
            + [order.move?.acceptedLoss.map { "up to \($0.text) of writes are lost" }].compactMap(\.self)
        let warnings = accepted.map { one -> HTML in #"<li class="wait strong">You accept that \#(text: one).</li>"# }
        let ways = run.denials.compactMap(Self.acceptance).unique.map { option -> HTML in
            let meaning = GateOverride(rawValue: String(option.drop { $0 != " " }.dropFirst()))?.meaning
            let words = "Look again, accepting that \(meaning ?? "these writes are lost")"
            return "<li>\(view.asking(words, "\(order.text) \(option)", isButton: false))</li>"
        }
        let title = run.denials.isEmpty ? "Dry run: it can go" : "Dry run: it is denied"
        return
            #"<section class="answer" id="dry-run"><h2>\#(text: title)</h2><ul class="plain">\#(each: lines + warnings + ways)</ul></section>"#
    }

    /// The option that a denial itself names; the console offers no other.
    private static func acceptance(of denial: Denial) -> String? {
        denial.reason.firstMatch(of: /--(override|accept-loss) [a-z0-9-]+/).map { String($0.0) }
    }
}

extension GateOverride {
    fileprivate var meaning: String {
        switch self {
        case .targetHealth: "the target may not be able to serve"
        case .readiness: "the move may stop halfway, with customers not served"
        case .unknownLoss: "any number of writes may be lost"
        case .oldPrimary: "all that was written since the target was left is lost"
        }
    }
}
