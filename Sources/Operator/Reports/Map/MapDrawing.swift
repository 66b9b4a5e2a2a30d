import Domain

/// Renders a system map as SVG. Every state has a shape as well as a colour, and every node has a text alternative.
package struct MapDrawing {
    enum Size: String, CaseIterable {
        case desktop, phone

        var width: Int { self == .desktop ? 900 : 358 }
    }

    private let map: SystemMap
    private let link: ((SystemMap.NodeID) -> String)?

    /// `link` returns the URL of a node's details.
    package init(_ map: SystemMap, link: ((SystemMap.NodeID) -> String)? = nil) { (self.map, self.link) = (map, link) }

    /// An HTML fragment with a drawing in each size. ``MapStyle/css`` shows the one that fits.
    package var html: String { #"<div class="maps">\#(Size.allCases.map { svg($0) }.joined())</div>"# }

    /// A self-contained SVG file.
    package var file: String {
        svg(.desktop, prelude: #"<style>\#(MapStyle.css)</style><rect class="canvas" width="100%" height="100%"/>"#)
            + "\n"
    }

    private func svg(_ size: Size, prelude: String = "") -> String {
        let layout = MapLayout(map, width: size.width)
        let height: Int = layout.height + 28
        let regions: [String] = layout.boxes.flatMap { box in
            [region(box.region, box.frame, size)] + box.tiles.map { tile($0, size) }
        }
        // live.js pairs elements by position or ID, so each sort has a group of its own.
        let layers: [[String]] = [
            layout.arrows.map(Self.arrow), layout.trafficTiles.map { tile($0, size) }, regions,
            layout.otherTiles.map { tile($0, size) },
        ]
        let notes: [String] =
            layout.captions.map { Self.text($0.text, "caption", $0.at.x, $0.at.y) }
            + Self.legend(width: size.width, y: height - 10)
            + (layout.moveLabel.map { [Self.pill("moving", "current", $0)] } ?? [])
        return """
            <svg xmlns="http://www.w3.org/2000/svg" class="map \(size.rawValue)" \
            viewBox="0 0 \(size.width) \(height)" width="\(size.width)" height="\(height)" role="group" \
            aria-label="\(Self.escape(summary))">\(prelude)
            \(layers.map { "<g>\($0.joined())</g>" }.joined(separator: "\n"))
            <g aria-hidden="true">\(notes.joined())</g></svg>
            """
    }

    private var summary: String {
        let place: String = map.movingTo.map { "moving to \($0)" } ?? "active in \(map.active)"
        return "Map of \(map.application), \(place)."
            + map.causes.map { " Root cause: \($0.problem ?? $0.title)." }.joined()
    }

    // MARK: Nodes

    private func region(_ node: SystemMap.Node, _ box: MapFrame, _ size: Size) -> String {
        let header = MapFrame(x: box.x, y: box.y, width: box.width, height: MapLayout.headerHeight - 4)
        let role: String = MapFont.regular.fitting(node.label ?? "", in: 80)
        let roleWidth: Int = MapFont.regular.width(of: role) + 16
        let room: Int = box.width - 34 - MapLayout.padding
        // The role moves up onto the border if the name needs its place.
        let isCrowded: Bool = MapFont.heading.width(of: node.name) + roleWidth + 4 > room
        let badge = MapFrame(
            x: box.right - MapLayout.padding - roleWidth,
            y: box.y + (isCrowded ? -10 : 12),
            width: roleWidth,
            height: 20
        )
        let isActive: Bool = node.region == map.active
        let parts: [String] = [
            Self.rect(header, "target", radius: 12), Self.symbol(node.state, box.x + 21, box.y + 22),
            Self.text(MapFont.heading.fitting(node.name, in: room), "heading", box.x + 34, box.y + 27),
            role.isEmpty ? "" : Self.pill(role, isActive ? "current" : "role", badge),
        ]
        return Self.rect(box, "box \(isActive ? "active " : "")\(classes(of: node))", radius: 12)
            + element(node, header, parts, size)
    }

    private func tile(_ tile: MapTile, _ size: Size) -> String {
        let (frame, state, detail): (MapFrame, SystemMap.State, String) = (
            tile.frame, tile.node.state, tile.detail ?? ""
        )
        var parts: [String] = [Self.rect(frame, "tile \(classes(of: tile.node))", radius: 7)]
        switch tile.shape {
        case .card:
            let room: Int = frame.width - MapTile.cardInset
            parts += [
                #"<path class="icon" d="M\#(frame.x + 20) \#(frame.middle.y)\#(Self.icons[tile.node.kind] ?? "")"/>"#,
                Self.text(MapFont.name.fitting(tile.text, in: room), "name", frame.x + 39, frame.y + 18),
                Self.text(MapFont.regular.fitting(detail, in: room), "detail", frame.x + 39, frame.y + 33),
                Self.symbol(state, frame.right - 17, frame.middle.y),
            ]
        case .chip:
            let room: Int = frame.width - MapTile.chipInset
            let suffix: String =
                tile.detail.map {
                    MapFont.regular.fitting(
                        " \($0)",
                        in: max(room / 2, room - MapFont.regular.width(of: tile.text) + 1)
                    )
                } ?? ""
            let name: String = MapFont.regular.fitting(tile.text, in: room - MapFont.regular.width(of: suffix) + 1)
            parts += [
                Self.symbol(state, frame.x + 13, frame.middle.y),
                #"<text x="\#(frame.x + 25)" y="\#(frame.y + 17)">\#(Self.escape(name))<tspan class="detail">\#(Self.escape(suffix))</tspan></text>"#,
            ]
        case .label:
            parts += [
                Self.symbol(state, frame.x + 15, frame.y + 12),
                Self.text(tile.text, "caption", frame.x + 27, frame.y + 16),
                Self.text(
                    MapFont.regular.fitting(detail, in: frame.width - 8),
                    "centred",
                    frame.middle.x,
                    frame.y + 31
                ),
            ]
        }
        return element(tile.node, frame, parts, size)
    }

    private func classes(of node: SystemMap.Node) -> String {
        node.state.rawValue + (map.rootCauses.contains(node.id) ? " root" : "")
    }

    /// Makes the shapes of a node one link or image, and flags a root cause.
    private func element(_ node: SystemMap.Node, _ frame: MapFrame, _ parts: [String], _ size: Size) -> String {
        let name: String = "\(node.title)\(node.detail.map { " (\($0))" } ?? ""): \(map.condition(of: node))"
        var content: String =
            "<title>\(Self.escape(name + (node.problem.map { "\n\($0)" } ?? "")))</title>" + parts.joined()
        if map.rootCauses.contains(node.id) {
            let flag = MapFrame(
                x: frame.x + 7,
                y: frame.y - MapTile.flagHeight,
                width: MapTile.flagWidth,
                height: 16
            )
            content += Self.pill("ROOT CAUSE", "flag \(node.state.rawValue)", flag)
        }
        let attributes: String =
            #"id="\#(size.rawValue):\#(Self.escape(node.id.rawValue))" aria-label="\#(Self.escape(name))""#
        guard let link else { return #"<g \#(attributes) role="img">\#(content)</g>"# }
        return #"<a \#(attributes) href="\#(Self.escape(link(node.id)))">\#(content)</a>"#
    }

    // MARK: Shapes

    /// A traffic arrow has the same path commands wherever it points, so the browser can animate a change of DNS.
    private static func arrow(_ arrow: MapLayout.Arrow) -> String {
        let points: [MapPoint] = arrow.points
        guard let start = points.first, let end = points.last, let last = points.dropLast().last else { return "" }
        func near(_ corner: MapPoint, towards other: MapPoint) -> String {
            "\(corner.x + min(8, max(-8, (other.x - corner.x) / 2))) \(corner.y + min(8, max(-8, (other.y - corner.y) / 2)))"
        }
        let bends: [String] = points.indices.dropFirst().dropLast().map { index in
            let corner: MapPoint = points[index]
            return
                "L\(near(corner, towards: points[index - 1]))Q\(corner.x) \(corner.y) \(near(corner, towards: points[index + 1]))"
        }
        let (dx, dy): (Int, Int) = ((end.x - last.x).signum(), (end.y - last.y).signum())
        let base = MapPoint(x: end.x - 11 * dx, y: end.y - 11 * dy)
        return """
            <g class="arrow \(arrow.purpose.rawValue) \(arrow.state.rawValue)">\
            <path class="shaft" d="M\(start.x) \(start.y)\(bends.joined())L\(base.x) \(base.y)"/>\
            <path class="tip" d="M\(end.x) \(end.y)L\(base.x + 6 * dy) \(base.y + 6 * dx)L\(base.x - 6 * dy) \(base.y - 6 * dx)z"/></g>
            """
    }

    private static func symbol(_ state: SystemMap.State, _ x: Int, _ y: Int) -> String {
        let shape: String =
            switch state {
            case .healthy: #"<path d="M-4.5 .5l3 3 6-7"/>"#
            case .degraded: #"<path class="solid" d="M0-6.5l7 12.5h-14z"/><path class="cutout" d="M0-2.5v3.5m0 3v.1"/>"#
            case .failed: #"<circle class="solid" r="6.5"/><path class="cutout" d="M-2.7-2.7l5.4 5.4m0-5.4l-5.4 5.4"/>"#
            case .unknown: #"<path d="M-3-2.5a3 3 0 1 1 4.4 2.6q-1.4 .7-1.4 1.9m0 3v.1"/>"#
            }
        return #"<g class="symbol \#(state.rawValue)" transform="translate(\#(x) \#(y))">\#(shape)</g>"#
    }

    private static func legend(width: Int, y: Int) -> [String] {
        var right: Int = width
        return SystemMap.State.allCases.reversed().map { state in
            right -= MapFont.regular.width(of: state.rawValue) + 28
            return symbol(state, right + 16, y) + text(state.rawValue, "caption", right + 28, y + 4)
        }
    }

    private static func pill(_ label: String, _ classes: String, _ frame: MapFrame) -> String {
        let label: String = text(label, "centred", frame.middle.x, frame.middle.y + 4)
        return #"<g class="\#(classes)">\#(rect(frame, "pill", radius: frame.height / 2))\#(label)</g>"#
    }

    private static func rect(_ frame: MapFrame, _ classes: String, radius: Int) -> String {
        #"<rect class="\#(classes)" x="\#(frame.x)" y="\#(frame.y)" width="\#(frame.width)" height="\#(frame.height)" rx="\#(radius)"/>"#
    }

    private static func text(_ text: String, _ classes: String, _ x: Int, _ y: Int) -> String {
        #"<text class="\#(classes)" x="\#(x)" y="\#(y)">\#(escape(text))</text>"#
    }

    /// XML forbids two characters that HTML tolerates (XML 1.0, 2.2).
    private static func escape(_ text: String) -> String {
        Document.inHTML(text).escaping(["\u{FFFE}": "\u{FFFD}", "\u{FFFF}": "\u{FFFD}"])
    }

    /// A globe, a window and a cylinder, relative to their centres.
    private static let icons: [SystemMap.Kind: String] = [
        .dns: "m-10 0a10 10 0 0 0 20 0a10 10 0 0 0-20 0h20m-10-10a4.5 10 0 0 0 0 20a4.5 10 0 0 0 0-20",
        .service: "m-10-8h20v16h-20zm0 5h20m-16 4h7m-7 3.5h11",
        .database: "m-9-7a9 3 0 0 0 18 0a9 3 0 0 0-18 0v14a9 3 0 0 0 18 0v-14m-18 7a9 3 0 0 0 18 0",
    ]
}
