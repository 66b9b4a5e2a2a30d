import Client
import Domain
import OperatorAPI
import Reports

/// Agent counts, and the matching agents in pages of 100. By default it lists the unhealthy ones.
struct AgentsPage {
    private let census: CensusView
    private let filter: AgentFilter
    /// One more than are shown, if there are more.
    private let agents: [AgentStateView]
    private let view: RenderContext

    init(_ fields: [String: String], _ cluster: Cluster, _ view: RenderContext) async throws(CommandFailure) {
        let find = fields["find"].flatMap { $0.isEmpty ? nil : $0 }
        filter = AgentFilter(
            region: fields["region"].map { RegionID($0) },
            state: fields["state"].flatMap(AgentFilter.State.init) ?? (find == nil ? .notWell : nil),
            find: find,
            after: fields["after"].map { AgentID($0) },
            limit: Self.maxCount + 1
        )
        (census, agents, self.view) = (try await cluster.ask(.census), try await cluster.ask(.agents(filter)), view)
    }

    var page: Page {
        let (all, well) = (census.regions.map(\.all).reduce(0, +), census.regions.map(\.well).reduce(0, +))
        let title =
            all == 0
            ? "No agent has connected yet"
            : all == well ? "All \(all) agents are healthy" : "\(well) of \(all) agents are healthy"
        let main: HTML = """
            \(regions)\(checks, if: !census.checks.isEmpty)\
            <form id="find" class="find" role="search"><input type="search" name="find" value="\(text: filter.find ?? "")" data-keys="/" \
            placeholder="Agent, or application/check" aria-label="Find an agent, or those that see a check down"><button>Find</button></form>\
            \(chosen)
            """
        return Page(section: title, main, hasFields: true)
    }

    private func place(_ filter: AgentFilter) -> String {
        let query = [
            "region": filter.region?.rawValue, "state": filter.state?.rawValue, "find": filter.find,
            "after": filter.after?.rawValue,
        ]
        return view.places.place(of: .agents, query: query.compactMapValues(\.self))
    }

    private var regions: HTML {
        let rows = census.regions.map { one -> [HTML] in
            let counts: [(Int, AgentFilter.State, Mark)] = [
                (one.well, .well, .ok), (one.troubled, .troubled, .ask), (one.silent, .silent, .no),
                (one.drained, .drained, .later),
            ]
            return [view.link(one.region, to: place(AgentFilter(region: one.region)))]
                + counts.map { count, state, mark in
                    count == 0
                        ? "0"
                        : "\(mark.html()) \(view.link("\(count) \(state.rawValue)", to: place(AgentFilter(region: one.region, state: state))))"
                }
        }
        return .table(["Region", "Well", "Troubled", "Silent", "Drained"], rows)
    }

    private var checks: HTML {
        let rows = census.checks.prefix(Self.mostChecks).map { one -> HTML in
            "<li>\(Mark.no.html())\(view.link(one.name, to: place(AgentFilter(find: one.name))))<p>\(text: one.outageText)</p></li>"
        }
        let more: HTML =
            "<p>And \(text: census.checks.count - Self.mostChecks) more: <code>holdfast agents census</code></p>"
        return """
            <section id="checks"><h2>Checks that are down</h2><ul class="rows">\(each: rows)</ul>\
            \(more, if: census.checks.count > Self.mostChecks)</section>
            """
    }

    private var chosen: HTML {
        let what = [
            filter.state.map { $0.rawValue.replacing("-", with: " ").asSentence }, filter.find.map { "Found by \($0)" },
        ]
        let heading = what.compactMap(\.self).joined(separator: ", ") + (filter.region.map { " in \($0)" } ?? "")
        var next = filter
        next.after = agents.prefix(Self.maxCount).last?.agent
        return """
            <section id="chosen"><h2>\(text: heading)</h2>\("<p>None.</p>", if: agents.isEmpty)\
            <ul class="rows">\(each: agents.prefix(Self.maxCount).map(row))</ul>\
            \("<p>\(view.link("The next \(Self.maxCount)", to: place(next)))</p>", if: agents.count > Self.maxCount)</section>
            """
    }

    private func row(_ one: AgentStateView) -> HTML {
        let heard = one.heardAgo.map { "heard \(TimeText.short($0)) ago" } ?? "never heard by this controller"
        let notes = AgentText.notes(of: one)
        let mark: Mark =
            switch one.state {
            case .well: .ok
            case .silent: .no
            case .drained: .later
            case .troubled, .notWell, nil: .ask
            }
        let action = one.isDrained ? ("Undrain", "undrain") : ("Drain", "drain")
        return """
            <li id="agent.\(text: one.agent)">\(mark.html(one.state?.rawValue))<b>\(text: one.agent)</b><div><p>\(text: one.region) · \(HTML(AgentText.state(of: one))) · \
            \(text: heard)</p>\(each: notes.prefix(Self.maxNotes).map { "<p>\(HTML($0))</p>" })\
            \(#"<p class="soft">and \#(text: notes.count - Self.maxNotes) more</p>"#, if: notes.count > Self.maxNotes)</div>\
            <span>\(view.confirmationLink(action.0, "agents \(action.1) \(one.agent)", isButton: false))</span></li>
            """
    }

    private static let maxCount = 100
    private static let mostChecks = 20
    private static let maxNotes = 3
}
