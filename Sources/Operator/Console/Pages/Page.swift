import Client
import Domain
import OperatorAPI
import Reports

/// A page's content and its frame: navigation, the age of the data, and the outcome of the last action.
struct Page {
    enum Layout: String {
        case wide
        case narrow
        case app
    }

    /// States the status, so that the browser tab shows it too.
    var title: String
    var layout = Layout.wide
    var main: HTML
    /// Whether live.js keeps it fresh.
    var isLive = true
    /// Whether the page has input fields. If so, it is not reloaded when scripts are disabled.
    var hasFields = false
    /// Whether live.js fetches it every few seconds, and not each second.
    var refreshesSlowly = false
    /// Why the page's data could not be loaded.
    var failure: String?
    /// How long its data have been loading, if they have not arrived.
    var delay: Duration?

    func reply(_ status: Int, _ view: RenderContext) -> PageReply {
        let isPending: Bool = if case .pending? = view.submission?.outcome { true } else { false }
        let advice: HTML =
            view.plan == nil
            ? "No command can be sent from here until <code>holdfast console</code> answers again. Check that it and the controllers are still running."
            : "Check that the console is still running."
        let gone: HTML = """
            <p id="gone" class="alarm" role="alert" data-alarm="\(text: view.places.place(["alarm"]))" hidden>\
            <b>No update for <span class="age" aria-hidden="true"></span>.</b> \
            This is how it was at <time></time>. \(advice)</p>
            """
        let top: HTML = """
            <a class="skip" href="#main">To the content</a>
            <div id="top">\(bar(view))<div id="alarm" role="alert">\(maybe: alarm(view))</div>\
            <div role="status">\(maybe: view.submission.map { Self.outcome($0, view) })</div></div>\(gone, if: isLive || isPending)
            """
        let warning = view.polled.acceptsActions ? "" : view.polled.isStale ? "No updates: " : "No quorum: "
        return reply(status, view.places, top: top, warning: warning, showsKeys: view.plan == nil)
    }

    /// The frame; without `top` for a browser that has not signed in.
    func reply(_ status: Int, _ places: ConsolePaths, top: HTML? = nil, warning: String = "", showsKeys: Bool = false)
        -> PageReply
    {
        let keys: HTML =
            "<footer><kbd>g</kbd> <kbd>a</kbd> applications · <kbd>g</kbd> <kbd>i</kbd> incidents · <kbd>/</kbd> find</footer>"
        let page: HTML = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>\(text: warning + title) – Holdfast</title>
            <link rel="icon" href="data:,">
            <link rel="stylesheet" href="\(text: places.place(["console.css"]))">
            <script type="module" src="\(text: places.place(["live.js"]))"></script>
            \(#"<noscript><meta http-equiv="refresh" content="\#(text: delay == nil ? 5 : 1)"></noscript>"#, if: isLive && !hasFields)
            <body>
            \(Mark.shapes)
            \(maybe: top.map { "<header>\($0)</header>" })
            <main id="main" class="\(text: layout.rawValue)" tabindex="-1"\(" data-slow", if: refreshesSlowly)>\(main)</main>
            \(keys, if: showsKeys)
            </html>

            """
        return PageReply(status: status, body: page.markup)
    }

    private func bar(_ view: RenderContext) -> HTML {
        let open = view.polled.status?.openIncidents.count ?? 0
        let links: HTML =
            if view.plan == nil {
                """
                <a href="\(text: view.places.overview)" data-keys="g a">Applications</a>\
                <a href="\(text: view.places.incidents)" data-keys="g i">Incidents\(" (\(text: open))", if: open > 0)</a>\
                \(each: view.sections.map { #"<a class="day" href="\#(text: view.places.place(of: $0))">\#(text: $0.title)</a>"# })\
                <a class="more" href="\(text: view.places.place(["more"]))">More</a>
                """
            } else {
                "\(view.link("Status", to: view.places.overview))\(each: view.sections.map { view.link($0.title, to: view.places.place(of: $0)) })"
            }
        return """
            <div class="bar"><a href="\(text: view.places.overview)">Holdfast</a><nav aria-label="Pages">\(links)</nav>\(age(view))</div>
            """
    }

    /// Always an absolute time, because a page without scripts does not update.
    private func age(_ view: RenderContext) -> HTML {
        guard let status = view.polled.status else { return #"<p class="fresh bad">No updates</p>"# }
        if let delay { return #"<p class="fresh soft">Waiting \#(text: delay.brief.text)</p>"# }
        let style: HTML = !view.polled.acceptsActions ? "bad" : isLive ? "" : "soft"
        let who: HTML =
            #" <span class="soft who">· from \#(text: view.plan?.file ?? status.controller.rawValue)</span>"#
        return #"<p class="fresh \#(style)">\#(view.clock(status.at))\#(who)</p>"#
    }

    /// Its numbers change every second, so screen readers announce only its appearance.
    private func alarm(_ view: RenderContext) -> HTML? {
        let polled = view.polled
        guard !polled.acceptsActions else {
            return failure.map { #"<p class="alarm"><b>This page is not up to date:</b> \#(text: $0)</p>"# }
        }
        if let plan = view.plan {
            return """
                <div class="alarm lines" id="stale"><b>The status of \(text: plan.file) is out of date.</b>\(HTML.list(polled.failures))</div>
                """
        }
        guard let status = polled.status, !polled.isStale else {
            let since: HTML? = polled.status.map { " This is how it was at \(view.clock($0.at))." }
            let lasting: HTML = #"<span aria-hidden="true"> for \#(text: TimeText.short(polled.age))</span>"#
            return """
                <div class="alarm" id="stale"><b>No controller has answered\(lasting, if: polled.status != nil).</b>\(maybe: since) \
                If most controllers are down, nothing moves, and writes go on while the active region reaches the standby's agents. If your own network is working, \
                run \(HTML.command("systemctl start holdfast-controller")) on their hosts.\(Self.why(polled.failures))</div>
                """
        }
        let since: HTML? = status.outage.map { " since \(view.clock($0.since))" }
        return """
            <div class="alarm" id="alone"><b>No decisions are possible\(maybe: since).</b> \
            Nothing moves, and no command is accepted, until most controllers and their store answer. \
            \(view.link("See which are down", to: view.places.place(of: .controllers))).\(Self.why([status.outage?.reason ?? "no controller leads"]))</div>
            """
    }

    /// Collapsed, because the reasons would fill a phone's screen.
    static func why(_ reasons: [String]) -> HTML {
        "\("<details><summary>Why</summary>\(HTML.list(reasons))</details>", if: !reasons.isEmpty)"
    }

    private static func outcome(_ submission: ActionDispatcher.Submission, _ view: RenderContext) -> HTML {
        let line: HTML = .command(submission.action.line)
        let journal: String = view.places.place(of: .journal, query: ["topic": "operators"])
        return switch submission.outcome {
        case .pending:
            #"<p class="said taken">\#(Mark.go.html()) <b>In progress:</b> \#(line) · <a href="">Refresh</a></p>"#
        case .done(let message, let time):
            #"<p class="said taken">\#(Mark.ok.html()) <b>Done at \#(view.clock(time)):</b> \#(message.isEmpty ? line : "\(text: message)")</p>"#
        case .inDoubt(let message):
            """
            <p class="said">\(Mark.ask.html()) <b>Outcome unknown:</b> \(text: message)<br>\
            \(view.link("Check the journal", to: journal)) before you repeat \(line)</p>
            """
        case .failed(let message), .withheld(let message):
            #"<p class="said">\#(Mark.no.html()) <b>\#(text: message)</b><br>You had pressed: \#(line)</p>"#
        }
    }
}

extension Page {
    static func signIn(_ places: ConsolePaths, _ problem: String? = nil) -> Page {
        let main: HTML = """
            <h1>Sign in</h1>\(maybe: problem.map { #"<p class="bad">\#(text: $0)</p>"# })
            <p>Each URL is a single-use sign-in link. Press Enter where <code>holdfast console</code> runs to get another.</p>
            <form id="sign-in" method="post" action="\(text: places.place(["sign-in"]))">
            <label>The address that it has printed<input name="code" autocomplete="off" required></label><button>Sign in</button></form>
            """
        return Page(title: "Sign in", layout: .narrow, main: main, isLive: false)
    }

    /// Shown after an action that was not sent.
    static func undone(_ reason: String, written: String, way: HTML) -> Page {
        let kept: HTML = #"<p class="lines">You had written: \#(text: written)</p>"#
        let main: HTML = "<h1>Nothing was done</h1><p>\(text: reason).</p>\(kept, if: !written.isEmpty)<p>\(way)</p>"
        return Page(title: "Nothing was done", layout: .narrow, main: main, isLive: false)
    }
}
