import Domain

/// Where the nodes and arrows of a map go, in pixels.
///
/// DNS is at the top and shared nodes are at the bottom. Between them the regions stand side by side if they fit, and are otherwise
/// stacked. They keep their order in a failover, so that only the arrows move.
struct MapLayout {
    /// A line between two regions, or from DNS to a region.
    struct Arrow {
        enum Purpose: String { case traffic, replication, move }

        var purpose: Purpose
        var state: SystemMap.State
        /// Each leg is horizontal or vertical.
        var points: [MapPoint]
    }

    /// A replication link, or the move if it has no node. Its ends are indexes of regions.
    private struct Link {
        var node: SystemMap.Node?
        var source: Int
        var target: Int

        /// Its label is in the gap after this region: next to the target, on the side of the source.
        var gap: Int { source < target ? target - 1 : target }
        var isDirect: Bool { abs(source - target) == 1 }
    }

    let width: Int
    private(set) var height: Int = 0
    private(set) var boxes: [(region: SystemMap.Node, frame: MapFrame, tiles: [MapTile])] = []
    private(set) var trafficTiles: [MapTile] = []
    /// The labels of replication links, and the shared nodes.
    private(set) var otherTiles: [MapTile] = []
    private(set) var captions: [(text: String, at: MapPoint)] = []
    private(set) var arrows: [Arrow] = []
    private(set) var moveLabel: MapFrame?

    private let map: SystemMap
    private let links: [Link]
    private let isStacked: Bool
    /// The middle of the first row of databases, which replication arrows connect when regions are side by side.
    private var databaseLevel: Int = 0

    init(_ map: SystemMap, width: Int) {
        let regions: [RegionID?] = map.regions.map(\.region)
        func link(_ node: SystemMap.Node?, _ from: RegionID?, _ to: RegionID?) -> Link? {
            guard let source = regions.firstIndex(of: from), let target = regions.firstIndex(of: to), source != target
            else { return nil }
            return Link(node: node, source: source, target: target)
        }
        let replication: [Link] = MapLayer.replication.select(from: map.nodes).compactMap {
            link($0, $0.from, $0.region)
        }
        // A gap has room for one replication link. Any other is listed in its region.
        links =
            regions.indices.compactMap { gap in replication.first { $0.gap == gap } }
            + [link(nil, map.movingFrom, map.movingTo)].compactMap(\.self)
        (self.map, self.width) = (map, width)
        isStacked = max(2, regions.count) * Self.minColumnWidth > width
        height = Self.margin
        placeDNS()
        if isStacked { stackRegions() } else { alignRegions() }
        for tile in trafficTiles { routeTraffic(from: tile) }
        for link in links { route(link) }
        placeSharedNodes()
    }

    /// Stacked regions leave a lane for traffic on their left, and one for links that bypass a region on their right.
    private var left: Int { Self.margin + (isStacked && map.nodes.contains { $0.kind == .dns } ? Self.lane : 0) }
    private var right: Int { width - Self.margin - (isStacked && !links.allSatisfy(\.isDirect) ? Self.lane : 0) }

    // MARK: Nodes

    private mutating func placeDNS() {
        let tiles: [MapTile] = MapLayer.traffic.select(from: map.nodes).map { MapTile($0, in: map) }
        let span: Int = isStacked ? right - left : min(right - left, tiles.count * Self.minColumnWidth)
        let targets: [MapFrame] = columns.filter { canServe($0.region) }.map(\.frame)
        let centred: Int = ((targets.first?.x ?? left) + (targets.last?.right ?? right) - span) / 2
        trafficTiles = MapTile.flow([tiles], x: min(max(left, centred), right - span), y: height, width: span)
        height = trafficTiles.last.map { $0.frame.bottom + (isStacked ? 18 : 40) } ?? height + MapTile.flagHeight
    }

    /// The empty boxes of regions that stand side by side.
    private var columns: [(region: SystemMap.Node, frame: MapFrame)] {
        let gaps: [Int] = map.regions.indices.map(gap)
        let column: Int = (right - left - gaps.reduce(0, +)) / max(1, gaps.count)
        return map.regions.enumerated().map { index, region in
            (region, MapFrame(x: left + index * column + gaps.prefix(index).reduce(0, +), y: height, width: column))
        }
    }

    private func canServe(_ region: SystemMap.Node) -> Bool { map.members(of: region).contains { $0.kind == .service } }

    private mutating func alignRegions() {
        boxes = columns.map { ($0.region, $0.frame, []) }
        for box in boxes where !canServe(box.region) && map.regions.contains(where: canServe) {
            captions.append(("No service or database", MapPoint(x: box.frame.x + 34, y: height + Self.headerHeight)))
        }
        fill(boxes.indices)
        if !links.allSatisfy(\.isDirect) { height += Self.lane }
    }

    private mutating func stackRegions() {
        for (index, region) in map.regions.enumerated() {
            boxes.append((region, MapFrame(x: left, y: height, width: right - left, height: 0), []))
            fill(index..<index + 1)
            height += gap(after: index)
        }
    }

    /// Side by side, two regions that can serve keep room for a link even while they have none.
    private func gap(after index: Int) -> Int {
        let pair: ArraySlice<SystemMap.Node> = map.regions.dropFirst(index).prefix(2)
        guard pair.count == 2 else { return 0 }
        if links.contains(where: { $0.gap == index }) { return isStacked ? 84 : Self.linkGap }
        return pair.allSatisfy(canServe) && !isStacked ? Self.linkGap : 20
    }

    /// Fills a row of boxes, with each layer at the same height in all of them.
    private mutating func fill(_ row: Range<Int>) {
        height += Self.headerHeight
        for layer in MapLayer.allCases where !isStacked || layer != .database {
            let top: Int = height
            if layer == .database { databaseLevel = top + MapTile.Shape.card.height / 2 }
            for index in row {
                let tiles: [MapTile] = place(layer, of: boxes[index].region, in: boxes[index].frame, at: top)
                boxes[index].tiles += tiles
                if let last = tiles.last { height = max(height, last.frame.bottom + MapTile.spacing) }
            }
        }
        height += Self.padding - MapTile.spacing
        for index in row { boxes[index].frame.height = height - boxes[index].frame.y }
    }

    private mutating func place(_ layer: MapLayer, of region: SystemMap.Node, in box: MapFrame, at top: Int)
        -> [MapTile]
    {
        // In a stack, the databases share the row of the service.
        let layers: [MapLayer] = isStacked && layer == .service ? [.service, .database] : [layer]
        let tiles: [MapTile] = layers.flatMap { $0.select(from: map.members(of: region)) }.filter(hasTile).map {
            MapTile($0, in: map)
        }
        guard !tiles.isEmpty else { return [] }
        var (x, y): (Int, Int) = (box.x + Self.padding, top)
        if let caption = Self.captions[layer] {
            let isBeside: Bool = box.width > 2 * Self.minColumnWidth
            captions.append((caption, MapPoint(x: x + 2, y: y + (isBeside ? 17 : 12))))
            if isBeside { x += 110 } else { y += 18 }
        }
        // An agent shares its row with its own fence, host and certificate, and with nothing else.
        var groups: [[MapTile]] = [tiles]
        if layer == .agents, tiles.contains(where: { $0.node.kind != .agent }) {
            groups = Dictionary(grouping: tiles, by: \.node.name).sorted { $0.key < $1.key }.map(\.value)
        }
        return MapTile.flow(groups, x: x, y: y, width: box.right - Self.padding - x)
    }

    /// A host is drawn only if it has a fault of its own; otherwise its agent stands for it.
    private func hasTile(_ node: SystemMap.Node) -> Bool {
        node.kind == .host ? map.rootCauses.contains(node.id) : !links.contains { $0.node?.id == node.id }
    }

    private mutating func placeSharedNodes() {
        let tiles: [MapTile] = map.sharedNodes.filter { $0.kind != .dns }.map { MapTile(shared: $0, in: map) }
        let placed: [MapTile] = MapTile.flow([tiles], x: left, y: height + 12, width: right - left)
        otherTiles += placed
        height = placed.last?.frame.bottom ?? height
    }

    // MARK: Arrows

    private mutating func routeTraffic(from tile: MapTile) {
        guard let box = boxes.first(where: { $0.region.region == tile.node.region }) else { return }
        let (start, end): (MapFrame, MapFrame) = (tile.frame, box.frame)
        let level: Int = isStacked ? end.y + Self.headerHeight / 2 : end.y - 24
        let corners: [(Int, Int)] =
            isStacked
            ? [(start.x, start.middle.y), (Self.margin, start.middle.y), (Self.margin, level), (end.x, level)]
            : [(start.middle.x, start.bottom), (start.middle.x, level), (end.middle.x, level), (end.middle.x, end.y)]
        let path: [SystemMap.Node] = [tile.node, box.region] + MapLayer.service.select(from: box.tiles.map(\.node))
        let isLost: Bool = box.region.region != map.active || path.dropFirst().contains { $0.state == .failed }
        let state: SystemMap.State = isLost ? .failed : path.contains { $0.state == .unknown } ? .unknown : .healthy
        arrows.append(Arrow(purpose: .traffic, state: state, points: corners.map { MapPoint(x: $0, y: $1) }))
    }

    /// Computes as if the regions were side by side, and transposes for stacked ones.
    private mutating func route(_ link: Link) {
        let frames: [MapFrame] = boxes.map { isStacked ? $0.frame.transposed : $0.frame }
        let (source, target): (MapFrame, MapFrame) = (frames[link.source], frames[link.target])
        let (isMove, sign): (Bool, Int) = (link.node == nil, link.source < link.target ? 1 : -1)
        let (start, end): (Int, Int) = sign > 0 ? (source.right, target.x) : (source.x, target.right)
        let beside: Int = isMove ? source.y + Self.headerHeight / 2 : databaseLevel
        let level: Int = isStacked ? source.y + source.height * (isMove ? 1 : 3) / 5 : beside
        let label = MapPoint(x: (frames[link.gap].right + frames[link.gap + 1].x) / 2 - 4 * sign, y: level)
        var corners: [(Int, Int)] = [(start, level), (end, level)]
        if !link.isDirect {
            let (exit, lane): (Int, Int) = (start - (isMove ? 40 : 24) * sign, source.bottom + (isMove ? 18 : 10))
            let entry: Int = label.x - (isMove ? (isStacked ? 30 : 55) * sign : 0)
            corners = [(exit, source.bottom), (exit, lane), (entry, lane), (entry, level), (end, level)]
        }
        let points: [MapPoint] = corners.map { isStacked ? MapPoint(x: $1, y: $0) : MapPoint(x: $0, y: $1) }
        arrows.append(
            Arrow(purpose: isMove ? .move : .replication, state: link.node?.state ?? .healthy, points: points)
        )
        let middle: MapPoint = isStacked ? MapPoint(x: label.y, y: label.x) : label
        if let node = link.node {
            otherTiles.append(MapTile(link: node, in: map, around: middle))
        } else {
            moveLabel = MapFrame(around: middle, width: 72, height: 24)
        }
    }

    static let headerHeight: Int = 44
    static let padding: Int = 10
    private static let margin: Int = 3
    private static let lane: Int = 20
    private static let linkGap: Int = 128
    private static let minColumnWidth: Int = 270
    private static let captions: [MapLayer: String] = [
        .backups: "Backups", .agents: "Agents", .control: "Control plane", .network: "Reachable from",
    ]
}
