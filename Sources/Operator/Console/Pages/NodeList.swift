import Client
import Domain
import OperatorAPI
import Reports

/// Nodes of system maps as rows, each with its evidence and with its fix or its root cause.
struct NodeList {
    private let entries: [(node: SystemMap.Node, map: SystemMap)]
    private let view: RenderContext

    /// Faulty nodes come first. A node that several maps share is listed once.
    init(_ maps: [SystemMap], _ view: RenderContext, where isIncluded: (SystemMap.Node) -> Bool) {
        let all: [(node: SystemMap.Node, map: SystemMap)] = maps.flatMap { map in
            map.nodes.filter(isIncluded).map { (node: $0, map: map) }
        }
        var seen: Set<SystemMap.NodeID> = []
        entries = (all.filter(\.node.state.isFaulty) + all.filter { !$0.node.state.isFaulty })
            .filter { seen.insert($0.node.id).inserted }
        self.view = view
    }

    var nodes: [SystemMap.Node] { entries.map(\.node) }

    var html: HTML { entries.isEmpty ? "" : #"<ul class="rows">\#(each: entries.map(row))</ul>"# }

    /// Nothing if there are no nodes.
    func section(_ heading: String) -> HTML {
        entries.isEmpty ? "" : "<section><h2>\(text: heading)</h2>\(html)</section>"
    }

    private func row(_ node: SystemMap.Node, in map: SystemMap) -> HTML {
        let place: String? = node.from == nil && node.kind != .dns ? node.region.map { "in \($0)" } : nil
        let summary: String = [node.detail, place].compactMap(\.self).joined(separator: " · ")
        let name: String = node.from == nil ? node.localTitle : node.title
        let paths = MapPage(map: map, view: view)
        var lines: [HTML] = summary.isEmpty ? [] : ["\(text: summary)"]
        if let problem = node.problem { lines.append("<b>\(text: problem)</b>") }
        lines += (node.evidence.isEmpty ? [map.basis(of: node)].compactMap(\.self) : node.evidence).map {
            #"<span class="soft">\#(text: $0)</span>"#
        }
        if let cause = node.causedBy.flatMap({ map[$0] }) {
            let place: String = paths.place(of: cause.id)
            lines.append("Root cause: \(view.link(cause.problem ?? cause.name, to: place))")
        } else if let remedy = node.remedy, node.state.isFaulty {
            lines.append("\(text: remedy.isRepair ? "Fix" : "Inspect"): \(HTML(remedy))")
        }
        return """
            <li>\(node.state.mark.html())\(view.link(name, to: paths.place(of: node.id)))\
            <div>\(each: lines.map { "<p>\($0)</p>" })</div>\
            <span class="\(node.state.mark.ink.style)">\(text: node.stateText)</span></li>
            """
    }
}

extension RenderContext {
    /// The maps in the status: those of the most urgent applications.
    var maps: [SystemMap] { polled.status?.applications.compactMap(\.map) ?? [] }

    /// The map of any application.
    func map(of application: ApplicationID, from cluster: Cluster) async throws(CommandFailure) -> SystemMap {
        if let known = maps.first(where: { $0.application == application }) { return known }
        return try await cluster.ask(.map(application))
    }
}
