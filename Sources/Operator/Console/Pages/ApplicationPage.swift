import Client
import Domain
import OperatorAPI
import Reports

/// One application: its map, what is wrong, what Holdfast did and why, what it waits for, and the available actions with their costs.
struct ApplicationPage {
    let application: ApplicationView
    let status: StatusView
    /// The executions of a plan file, the oldest first.
    let runs: [ExecutionView]
    let view: RenderContext

    private var id: ApplicationID { application.application }
    private var map: MapPage? { application.map.map { MapPage(map: $0, view: view) } }

    var page: Page {
        let briefing = application.effectiveBriefing
        let executions = status.openExecutions.filter { $0.application == id }
        let drawing: HTML? = map.map { #"<section id="map">\#($0.drawing)</section>"# }
        let cards: HTML = ProtectionCards(application, view).html
        // In an outage, the cause comes first.
        let isCalm: Bool = briefing.condition.isCalm
        let main: HTML = """
            \(head(briefing))<div class="now">\(decision(briefing))\(each: otherQuestions)\(view.plan == nil ? side : history)</div>\
            <div class="story">\(cards, if: isCalm)\(maybe: drawing)\(wrong(briefing))\
            \(did(briefing), if: view.plan == nil)\(each: executions.map { RunbookBars(execution: $0, view: view).html })\
            \(cards, if: !isCalm)\(unchecked(briefing))\(watched)\(regions, if: view.plan == nil)</div>
            """
        return Page(title: briefing.headline, layout: .app, main: main)
    }

    private func head(_ briefing: Briefing) -> HTML {
        let since: HTML? = briefing.since.map {
            #"<b class="bad">For \#(text: TimeText.short(status.at - $0))</b>, since \#(view.clock($0)). "#
        }
        let holds = application.heldBy.prefix(2).map { hold -> HTML in " <b>Not moved:</b> \(text: hold.reason)." }
        // Why a runbook has halted matters more to the decision than why it was started.
        let isHalted: Bool =
            CommandText.words(of: briefing.next.command).first == "executions" && briefing.need == .action
        let first: String =
            (isHalted && view.plan == nil ? briefing.otherProblems.first : nil) ?? briefing.wrong.first
            ?? "It is active in \(application.activeRegion)"
        return """
            <section class="head"><h1 aria-live="polite">\(text: briefing.headline)</h1>\
            <p class="lead">\(maybe: since)\(text: first)\(".", if: ![".", "?"].contains(first.last))\(each: holds)\
            \(" \(view.link("Evidence and fix", to: "#wrong"))", if: briefing.causes?.isEmpty == false)</p></section>
            """
    }

    // MARK: Actions

    private func decision(_ briefing: Briefing) -> HTML {
        guard let waitsFor = briefing.waitsFor else { return "" }
        // The choices show the current loss. The text of a question may have an older figure, and a stored one may have no title.
        let hasLoss = briefing.choices.contains { $0.loss != nil }
        let heading = questions.first { isBriefed($0) }.map { $0.title ?? (hasLoss ? "Approve the move?" : $0.text) }
        let mark = briefing.need == .patience ? Mark.go : Mark.ask
        // The CLI prints its recommendation last; the console shows it first.
        let advised = briefing.choices.filter { $0.command == briefing.next.command }
        let choices = advised + briefing.choices.filter { !advised.contains($0) }
        return """
            <section id="decision" class="answer\(" needed", if: briefing.need == .action)" aria-live="off">\
            <p class="\(mark.ink.style)">\(mark.html()) Waiting for\(" your answer", if: heading != nil)</p>\
            <h2>\(text: heading ?? waitsFor)</h2>\
            \(next(briefing.next), if: advised.isEmpty)\(each: choices.map { choice($0, in: briefing) })\(view.off)</section>
            """
    }

    /// A choice that continues the plan takes one click. Any other goes through a confirmation page and needs a reason.
    private func choice(_ choice: Briefing.Choice, in briefing: Briefing) -> HTML {
        let label = choice.label
        let beginsWithName = application.regions.contains { label.hasPrefix("\($0.region) ") }
        let description: HTML = """
            <p><b>\(text: beginsWithName ? label : label.asSentence)</b>\
            \(text: choice.cost.map { ": \($0)" } ?? "").</p>
            """
        if view.plan != nil, let command = choice.command {
            return #"<div class="choice">\#(description)<p>\#(HTML.command(command))</p></div>"#
        }
        guard let command = choice.command, let action = try? view.action(command) else {
            return #"<div class="choice">\#(description)</div>"#
        }
        let isOneClick =
            switch action.command {
            case .answer(let id, _, _, _)
            where questions.contains { $0.id == id && ($0.inputs != nil || $0.checklist != nil) }: false
            case .answer, .retry: command == briefing.next.command
            case _: false
            }
        let button =
            isOneClick
            ? view.form(action, seen: ConfirmedCost([choice])) : view.confirmationLink(action.label, action.text)
        let isRetry = if case .retry = action.command { isOneClick } else { false }
        let condition: HTML = "<p>\(text: briefing.next.purpose.asSentence):</p>"
        return #"<div class="choice">\#(description)\#(condition, if: isRetry)\#(button)\#(view.typed(command))</div>"#
    }

    private func next(_ next: Briefing.Next) -> HTML {
        let purpose = next.purpose.asSentence
        let run: String? = view.plan == nil ? nil : status.openExecutions.first.map { view.places.place(of: $0.id) }
        if let place = run ?? view.places.page(for: next.command, of: id) {
            return #"<p class="choice">\#(view.link(purpose, to: place))</p>"#
        }
        let button = (try? view.action(next.command)).map { view.confirmationLink($0.label, $0.text) }
        return
            #"<div class="choice"><p>\#(text: purpose): \#(HTML.command(next.command))</p>\#(maybe: button)</div>"#
    }

    private var questions: [QuestionView] { status.questions.filter { $0.application == id } }

    private func isBriefed(_ question: QuestionView) -> Bool {
        application.effectiveBriefing.choices.contains {
            $0.command.map(CommandText.words) == ["approve", question.id.rawValue]
        }
    }

    /// These questions, such as approving a customer announcement, show no cost, so both answers need confirmation.
    private var otherQuestions: [HTML] {
        questions.filter { !isBriefed($0) }.map { question in
            """
            <section id="\(text: question.id)" class="answer needed"><p class="wait">\(Mark.ask.html()) Waiting for your answer</p>\
            <h2>\(text: question.text)</h2><div class="choice">\(view.confirmationLink("Yes", "approve \(question.id)"))\
            \(view.confirmationLink("No", "reject \(question.id)"))</div></section>
            """
        }
    }

    private var side: HTML {
        let incidents = status.openIncidents.filter { $0.applications.isEmpty || $0.applications.contains(id) }
        let last: HTML? = application.lastMove.map { move in
            """
            <li>Last move: \(view.link(move.execution, to: view.places.place(of: move.execution))) from \(text: move.source), \
            \(HTML(move.outcome.text)) \(text: view.times.relative(move.endedAt))</li>
            """
        }
        let rows = incidents.map { incident -> HTML in
            let link = view.link(incident.id, to: view.places.place(of: incident.id))
            return "<li>\(link) \(text: incident.title) · \(HTML(IncidentText.state(of: incident)))</li>"
        }
        let pause: (String, String) = application.failOpen?.pause == nil ? ("Pause", "pause") : ("Resume", "resume")
        let freeze = application.freeze == nil ? ("Freeze", "freeze") : ("End the freeze", "unfreeze")
        return """
            <section class="side" id="side"><h2>On-call and operator actions</h2><ul class="plain">\
            \(maybe: application.onCall.map { "<li>On call: \(text: $0)</li>" })\(each: rows)\(maybe: last)\
            <li>\(view.link("Plan and runbooks", to: view.places.place(of: .plans, id))) · \
            \(view.link("Objectives", to: view.places.place(of: .objectives, id)))</li><li>\(view.confirmationLink(freeze.0, "\(freeze.1) \(id)", isButton: false)) · \(view.confirmationLink(pause.0, "\(pause.1) \(id)", isButton: false))</li></ul></section>
            """
    }

    // MARK: What has happened

    private func did(_ briefing: Briefing) -> HTML {
        guard !briefing.did.isEmpty || !briefing.condition.isCalm else { return "" }
        let rows = briefing.did.map { event -> HTML in
            "<li>\(view.clock(event.at))<p>\(text: event.text)</p></li>"
        }
        let none: HTML = "<p>No runbook is running.</p>"
        return
            #"<section class="did" id="did"><h2>What was done, and why</h2>\#(rows.isEmpty ? none : "<ol>\(each: rows)</ol>")</section>"#
    }

    private var history: HTML {
        let rows: [HTML] = runs.suffix(Self.maxRuns).reversed().map { run in
            """
            <li>\(view.link(run.id, to: view.places.place(of: run.id))) \(text: run.drill.map { "drill \($0)" } ?? run.scenario.rawValue) · \
            \(HTML(ExecutionText.state(of: run))) <span class="soft">· \(text: run.startedAt.map(view.times.relative) ?? "")</span></li>
            """
        }
        return """
            <section class="side" id="side"><h2>Recent runs</h2><ul class="plain">\(each: rows)\("<li>None yet.</li>", if: rows.isEmpty)</ul>\
            <p class="soft">This console is read-only, and pages no one. Runs that you start in a terminal appear here.</p></section>
            """
    }

    private static let maxRuns: Int = 10

    private func unchecked(_ briefing: Briefing) -> HTML {
        guard briefing.unchecked != nil || briefing.missingCheck != nil else { return "" }
        let rows: [HTML] = (briefing.unchecked ?? []).map { "<li>\(Mark.unchecked.html()) \(text: $0)</li>" }
        return """
            <section id="gaps"><h2>Not checked</h2><ul class="plain">\(each: rows)</ul>\(maybe: briefing.missingCheck.map { HTML($0) })</section>
            """
    }

    private var watched: HTML {
        guard let decisions = application.watched else { return "" }
        let lines: [String] = decisions.reversed().map { "\(view.times.both($0.at)): \($0.decision.summary)" }
        let list: HTML = lines.isEmpty ? "<p>Nothing so far.</p>" : HTML.list(lines)
        return #"<section id="watched"><h2>Watch-only: what Holdfast would have done</h2>\#(list)</section>"#
    }

    private func wrong(_ briefing: Briefing) -> HTML {
        let lines =
            briefing.otherProblems
            + status.channelTrouble.map { "the last notification was not delivered on \($0)" }
        let causes: [HTML] = (briefing.causes ?? []).map {
            MapPage.explanation(of: $0, details: map?.place(of: $0.node), view)
        }
        let section: HTML = #"<section id="wrong"><h2>What is wrong</h2>\#(each: causes)\#(HTML.list(lines))</section>"#
        return "\(section, if: !causes.isEmpty || lines.count > min(1, briefing.wrong.count))"
    }

    private var regions: HTML {
        let rows = application.regions.map { region -> HTML in
            let isActive = region.region == application.activeRegion
            let calm: Mark = region.isUnchecked == true ? .unchecked : .ok
            let mark =
                region.isIdleColdRegion
                ? Mark.later
                : region.verdict.map { $0 != .healthy ? Mark.no : region.failingChecks.isEmpty ? calm : .ask } ?? .ask
            let down =
                region.failingChecks.isEmpty
                ? "" : "; down: \(region.failingChecks.map(\.rawValue).joined(separator: ", "))"
            let members: HTML = region.memberList.map { #"<br><span class="soft">\#(HTML($0))</span>"# } ?? ""
            let role: HTML =
                if isActive { "<b>active</b>" } else if region.role == .witness { "only watches" } else {
                    "\(each: moves(to: region))"
                }
            return """
                <tr><td>\(view.link(region.region, to: view.places.place(of: region.region, for: id)))</td>\
                <td>\(mark.html()) \(HTML(region.judgement))\(text: down)\(members)</td><td>\(HTML(region.agentCount))</td>\
                <td>\(HTML(region.leaseHolders(isActive: isActive)))</td><td>\(role)</td></tr>
                """
        }
        return """
            <section id="regions"><h2>Regions</h2><table><thead><tr><th>Region</th><th>Health</th><th>Agents</th><th>Fences</th>\
            <th>Role</th></tr></thead><tbody>\(each: rows)</tbody></table></section>
            """
    }

    /// Offers a planned move while the active region may be able to take part, and a failover unless that region is
    /// healthy.
    private func moves(to region: RegionView) -> [HTML] {
        let planned: MoveRequest.Kind = region.role == .active ? .failback : .switchover
        let kinds: [MoveRequest.Kind] =
            switch application.regions.first(where: { $0.region == application.activeRegion })?.verdict {
            case nil: [planned]
            case .healthy: application.effectiveBriefing.service == .notServed ? [planned, .failover] : [planned]
            case .degraded, .unknown: [planned, .failover]
            case .failed, .unreachable, .isolated: [.failover]
            }
        return kinds.map {
            "\(view.confirmationLink("\($0.act) to it", "\($0.rawValue) \(id) --to \(region.region)", isButton: false)) "
        }
    }
}
