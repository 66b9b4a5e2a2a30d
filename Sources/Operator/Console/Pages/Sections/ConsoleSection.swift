import Client
import Domain
import OperatorAPI
import Reports

/// The pages for routine work outside incidents. The raw value is the first segment of the page's path.
enum ConsoleSection: String, CaseIterable {
    case readiness, objectives, drills, agents, controllers, dns, backups, plans, journal, actions

    var title: String { self == .dns ? "DNS" : rawValue.asSentence }

    var question: String {
        switch self {
        case .readiness: "Would a failover succeed now?"
        case .objectives: "How much data and time would it cost, and how much may it?"
        case .drills: "When was it last tested, and when is the next drill?"
        case .agents: "Which hosts are unhealthy?"
        case .controllers: "Are the controllers, etcd and the notification channels healthy?"
        case .dns: "Where do the records point?"
        case .backups: "What can be restored, and when was that last tested?"
        case .plans: "What does each plan say, and who has changed and reviewed it?"
        case .journal: "What was decided and done, and by whom?"
        case .actions: "Which post-incident action items are open?"
        }
    }

    /// The command that prints the same, without `holdfast`.
    func arguments(for application: String?) -> [String] {
        let name: [String] = application.map { [$0] } ?? []
        return switch self {
        case .readiness: ["ready"]
        case .objectives: ["objectives"] + (name.isEmpty ? [] : name + ["--history"])
        case .drills: ["drill", "list"]
        case .agents: ["agents"]
        case .controllers: ["controllers"]
        case .dns: name.isEmpty ? ["status"] : ["map"] + name
        case .backups: ["recovery-points"] + name
        case .plans: name.isEmpty ? ["actions", "list"] : ["plan", "show"] + name
        case .journal: ["journal", "tail"]
        case .actions: ["actions", "list", "--all"]
        }
    }

    /// - Parameters:
    ///   - name: the second path segment, if any.
    ///   - fields: the query parameters.
    ///   - cluster: the controllers to query.
    ///   - view: the session and the current status.
    /// - Returns: the page.
    /// - Throws: if the controllers do not respond, or the subject does not exist.
    func page(
        _ name: String?,
        _ fields: [String: String],
        from cluster: Cluster,
        _ view: RenderContext
    ) async throws(CommandFailure) -> Page {
        switch (self, name.map { ApplicationID($0) }) {
        case (.readiness, nil): try await ReadinessPage(cluster, view).page
        case (.objectives, nil): .objectives(try await cluster.ask(.objectives), view)
        case (.objectives, let id?):
            ObjectivesPage(history: try await cluster.ask(.objectivesHistory(id)), view: view).page
        case (.drills, nil): try await DrillsPage(month: fields["month"], cluster, view).page
        case (.agents, nil): try await AgentsPage(fields, cluster, view).page
        case (.plans, nil): .plans(try await cluster.ask(.followUps(includeDone: false)).reviews, view)
        case (.plans, let id?): try await PlanPage(id, fields, cluster, view).page
        case (.controllers, nil): try await ControllersPage(cluster, view).page
        case (.dns, let id): try await DNSPage(id, cluster, view).page
        case (.backups, let id): try await BackupsPage(id, cluster, view).page
        case (.journal, nil): try await JournalPage(fields, cluster, view).page
        case (.actions, nil): .actions(try await cluster.ask(.followUps(includeDone: true)).actions, view)
        case _: throw CommandFailure(.usage, "there is no such page")
        }
    }
}

extension Page {
    /// Lists the sections on phones, where the navigation bar has no room for them.
    static func more(_ view: RenderContext) -> Page {
        let rows = ConsoleSection.allCases.map { section -> HTML in
            "<li>\(Mark.later.html())\(view.link(section.title, to: view.places.place(of: section)))<p>\(text: section.question)</p></li>"
        }
        return Page(title: "More", main: #"<h1>More</h1><ul class="rows">\#(each: rows)</ul>"#, isLive: false)
    }

    /// A section page. It queries more than the status, so it is refreshed less often.
    init(section title: String, _ rest: HTML, isLive: Bool = true, hasFields: Bool = false) {
        self.init(
            title: title,
            main: "<h1>\(text: title)</h1>\(rest)",
            isLive: isLive,
            hasFields: hasFields,
            refreshesSlowly: true
        )
    }
}

extension HTML {
    /// On a phone each row is a block, with the headings before its cells.
    static func table(_ headings: [String], _ rows: [[HTML]]) -> HTML {
        let body = rows.map { cells -> HTML in
            "<tr>\(each: zip(headings, cells).map { #"<td data-heading="\#(text: $0)">\#($1)</td>"# })</tr>"
        }
        return """
            <table class="list"><thead><tr>\(each: headings.map { "<th>\(text: $0)</th>" })</tr></thead><tbody>\(each: body)</tbody></table>
            """
    }
}

extension Int {
    /// Such as `No drill is overdue` and `2 drills are overdue`.
    func headline(_ noun: String, _ state: String) -> String {
        "\(self == 0 ? "No" : "\(self)") \(noun)\(self > 1 ? "s are" : " is") \(state)"
    }
}
