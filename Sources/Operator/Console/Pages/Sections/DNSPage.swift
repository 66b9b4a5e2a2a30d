import Client
import Domain
import OperatorAPI
import Reports

/// Where each DNS group points and, for one application, the records that its plan wants.
struct DNSPage {
    private let applications: [ApplicationView]
    private var maps: [SystemMap]
    /// Set if the page is about one application.
    private var plan: Plan?
    private let view: RenderContext

    init(_ application: ApplicationID?, _ cluster: Cluster, _ view: RenderContext) async throws(CommandFailure) {
        applications = try (view.polled.status?.applications ?? []).only(application)
        (maps, self.view) = (view.maps, view)
        guard applications.count == 1, let id = applications.first?.application else { return }
        maps = [try await view.map(of: id, from: cluster)]
        plan = try await cluster.ask(.plan(of: id)).plan
    }

    var page: Page {
        guard let first = applications.first else { return Page(section: "No plan is applied yet", "") }
        let sections: [HTML] = maps.map { map in
            let groups = NodeList([map], view) { $0.kind == .dns }
            let place: String =
                plan == nil ? view.places.place(of: .dns, map.application) : view.places.place(of: map.application)
            return """
                <section><h2>\(view.link(map.application, to: place)) <span class="soft">· active in \(text: map.active)</span></h2>\
                \(groups.html)\("<p>Its plan has no DNS records.</p>", if: groups.nodes.isEmpty)</section>
                """
        }
        let rest: [HTML] = plan?.dns.map { records(of: $0, active: first.activeRegion) } ?? [others]
        return Page(section: headline, "\(each: sections + rest)")
    }

    /// It reports health only if every group is known.
    private var headline: String {
        let groups: [SystemMap.Node] = maps.flatMap(\.nodes).filter { $0.kind == .dns }
        guard maps.count == applications.count, !groups.isEmpty else { return "DNS" }
        return "\(groups.count { $0.state == .healthy }) of \(groups.count) DNS groups healthy"
    }

    private func records(of group: DNSGroup, active: RegionID) -> HTML {
        let rows: [[HTML]] = group.records.flatMap { record in
            record.values.sorted { $0.key < $1.key }.map { region, values -> [HTML] in
                [
                    "\(text: record.name)", "\(text: record.type.rawValue)", "\(text: record.ttl.text)",
                    "\(text: region)\(" <b>(active)</b>", if: region == active)",
                    "\(text: values.joined(separator: ", "))",
                ]
            }
        }
        return """
            <section><h2>Records of \(text: group.id) in the plan</h2>\
            \(HTML.table(["Name", "Type", "TTL", "Region", "Values"], rows))</section>
            """
    }

    private var others: HTML {
        let names: [HTML] = applications.filter { $0.map == nil }.map {
            "<li>\(view.link($0.application, to: view.places.place(of: .dns, $0.application)))</li>"
        }
        guard !names.isEmpty else { return "" }
        let heading: String = maps.isEmpty ? "Select an application" : "Other applications"
        return #"<section><h2>\#(text: heading)</h2><ul class="names">\#(each: names)</ul></section>"#
    }
}
