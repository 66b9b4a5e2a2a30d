import Client
import Domain
import OperatorAPI
import Reports

/// One region: the evidence for its verdict and, for one application, its checks, databases, fences and links.
struct RegionPage {
    private let region: RegionID
    private let judgements: [ExplanationView.Judgement]
    private var map: SystemMap?
    private var agents: [AgentStateView] = []
    private let view: RenderContext

    init(_ region: RegionID, of application: ApplicationID?, _ cluster: Cluster, _ view: RenderContext)
        async throws(CommandFailure)
    {
        let all: [ExplanationView.Judgement] = try await cluster.ask(.explain(region)).judgements
        let chosen: [ExplanationView.Judgement] = all.filter { $0.application == application }
        (self.region, judgements, self.view) = (region, chosen.isEmpty ? all : chosen, view)
        guard judgements.count == 1 else { return }
        map = try await view.map(of: judgements[0].application, from: cluster)
        agents = try await cluster.ask(.agents(AgentFilter(region: region, limit: Self.maxAgents)))
    }

    var page: Page {
        guard judgements.count == 1, let one = judgements.first else {
            return Page(section: "Region \(region)", "\(each: judgements.map(verdict))")
        }
        let faults: NodeList = nodes(SystemMap.Kind.allCases, isFaulty: true)
        let groups: [(String, [SystemMap.Kind])] = [
            ("Databases", [.database]), ("Replication", [.replication]), ("Fences", [.fence]),
            ("Network paths", [.networkPath]), ("Agents", [.agent]), ("Backups", [.backup]), ("DNS", [.dns]),
            ("Controllers", [.controller]), ("etcd members", [.etcdMember]),
        ]
        let unhealthy: String = view.places.place(of: .agents, query: ["region": region.rawValue])
        let main: HTML = """
            <p>Agents reporting: \(HTML(one.state.agentCount)) · Fences: \(HTML(one.state.leaseHolders(isActive: one.isActive))) · \
            \(view.link("Unhealthy agents", to: unhealthy)) · \
            \(view.link("Lag in the last hour", to: view.places.place(of: .objectives, one.application)))</p>\
            \(faults.section("Problems"))\(verdict(one))\(checks(one))\
            \(each: groups.map { nodes($1, isFaulty: false).section($0) })
            """
        let count: Int = faults.nodes.count
        return Page(
            section: "Region \(region)" + (count == 0 ? "" : " has \(count) problem\(count > 1 ? "s" : "")"),
            main
        )
    }

    /// A faulty link counts against the region that it leads to.
    private func nodes(_ kinds: [SystemMap.Kind], isFaulty: Bool) -> NodeList {
        NodeList(map.map { [$0] } ?? [], view) { node in
            guard kinds.contains(node.kind) else { return false }
            return node.region == region ? node.state.isFaulty == isFaulty : node.from == region && !isFaulty
        }
    }

    private func verdict(_ one: ExplanationView.Judgement) -> HTML {
        let place: String =
            judgements.count == 1
            ? view.places.place(of: one.application) : view.places.place(of: region, for: one.application)
        return """
            <section><h2>Verdict for \(view.link(one.application, to: place)): \(HTML(one.state.judgement))</h2>\
            \(HTML.list(one.evidence + one.missing.map { "missing: \($0)" }))</section>
            """
    }

    /// One row for each check, with its worst result. The last results of a silent agent prove nothing.
    private func checks(_ one: ExplanationView.Judgement) -> HTML {
        let reports: [CheckReport] = agents.filter { $0.isConnected && $0.state != .silent }.flatMap(\.checks)
            .filter { $0.application == one.application && $0.subject == region }
        let byCheck: [CheckID: [CheckReport]] = Dictionary(grouping: reports, by: \.check)
        let rows: [[HTML]] = Set(byCheck.keys).union(one.state.failingChecks).sorted().map { check in
            let all: [CheckReport] = byCheck[check] ?? []
            let down: CheckReport? = all.first { $0.status == .down }
            guard down != nil || !one.state.failingChecks.contains(check),
                let worst = down ?? all.first(where: { $0.status == .unknown }) ?? all.first
            else {
                let place: String = view.places.place(of: .agents, query: ["find": "\(one.application)/\(check)"])
                return ["<b>\(text: check)</b>", "\(Mark.no.html()) down", view.link("See the agents", to: place)]
            }
            let mark: Mark = down != nil ? .no : worst.status == .up ? .ok : .later
            let count: Int = all.count { $0.status == worst.status }
            return [
                "<b>\(text: check)</b>",
                "\(mark.html()) \(text: worst.status.rawValue) on \(text: count) of \(text: all.count)",
                "\(text: worst.latest.summary)",
            ]
        }
        guard !rows.isEmpty else { return "" }
        let sample: HTML = #"<p class="soft">Counted on the first \#(text: Self.maxAgents) agents.</p>"#
        return """
            <section id="checks"><h2>Checks</h2>\(HTML.table(["Check", "Agents", "Latest result"], rows))\
            \(sample, if: agents.count == Self.maxAgents)</section>
            """
    }

    /// Each agent comes with its checks of all applications.
    private static let maxAgents: Int = 20
}
