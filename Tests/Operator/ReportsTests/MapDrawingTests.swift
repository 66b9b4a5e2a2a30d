import Domain
import Testing

@testable import OperatorFixtures
@testable import Reports

struct MapDrawingTests {
    @Test(arguments: 1...6, ["r", String(repeating: "long-", count: 12)])
    func nothingOverlapsOrLeavesTheDrawing(count: Int, name: String) {
        for (active, size) in (0..<count).flatMap({ active in MapDrawing.Size.allCases.map { (active, $0) } }) {
            let regions = (0..<count).map { RegionID("\(name)\($0)") }
            var map = SystemMap.sample(regions: regions, serving: count, active: active)
            (map.movingFrom, map.movingTo) = (regions[active], regions[count - 1 - active])
            let layout = MapLayout(map, width: size.width)
            let outside = layout.trafficTiles + layout.otherTiles
            expectDisjoint(
                layout.boxes.map(\.frame) + outside.map(\.frame) + [layout.moveLabel].compactMap(\.self),
                within: MapFrame(width: layout.width, height: layout.height)
            )
            for box in layout.boxes { expectDisjoint(box.tiles.map(\.frame), within: box.frame) }
            let drawn = (outside + layout.boxes.flatMap(\.tiles)).map(\.node.id) + layout.boxes.map(\.region.id)
            #expect(drawn.sorted() == map.nodes.filter { $0.kind != .host }.map(\.id).sorted())
            #expect(layout.arrows.count { $0.purpose == .replication } == count - 1)
            for (start, end) in layout.arrows.flatMap({ zip($0.points, $0.points.dropFirst()) }) {
                let leg = MapFrame(
                    x: min(start.x, end.x),
                    y: min(start.y, end.y),
                    width: abs(start.x - end.x),
                    height: abs(start.y - end.y)
                )
                #expect(!layout.boxes.contains { overlap($0.frame, leg) }, "an arrow crosses a region")
            }
        }
    }

    @Test(arguments: MapDrawing.Size.allCases) func trafficFollowsDNSAndNotTheEpoch(size: MapDrawing.Size) {
        func traffic(to region: RegionID?) -> [String] {
            var map = SystemMap.sample(active: 1)
            map.change("dns/public") { $0.region = region }
            let layout = MapLayout(map, width: size.width)
            return layout.arrows.filter { $0.purpose == .traffic }.flatMap { arrow in
                let tip = MapFrame(around: arrow.points[arrow.points.count - 1], width: 2, height: 2)
                return layout.boxes.filter { overlap($0.frame, tip) }.map { "\($0.region.name) \(arrow.state)" }
            }
        }
        #expect(traffic(to: "us-east-1") == ["us-east-1 failed"])
        #expect(traffic(to: "us-west-2") == ["us-west-2 healthy"])
        #expect(traffic(to: nil).isEmpty)
    }

    @Test func onlyTheRootCauseIsFlagged() {
        let file = MapDrawing(.stoppedStandby).file
        #expect(file.ranges(of: "ROOT CAUSE").count == 1)
        #expect(file.contains(#"aria-label="database main in us-west-2 (down): failed, root cause""#))
        #expect(file.contains("(lag 1m20s): failed, caused by database main in us-west-2"))
    }

    @Test func aHostIsDrawnWhenItIsARootCause() {
        var map = SystemMap.sample()
        map.rootCauses = ["host/10.1.0.5"]
        #expect(MapDrawing(map).file.contains(#"id="desktop:host/10.1.0.5""#))
    }

    @Test func longNamesKeepBothEnds() {
        #expect(MapFont.regular.fitting("database-host-in-frankfurt-12", in: 90).wholeMatch(of: /data.*….*-12/) != nil)
        #expect(MapFont.regular.fitting("db-12", in: 90) == "db-12")
    }

    @Test func namesStayText() {
        let text = "<i>\"x=\u{1B}\u{FFFF}"
        var map = SystemMap.sample(regions: [RegionID(text), "west"])
        for node in map.nodes { map.change(node.id) { ($0.name, $0.label, $0.problem) = (text, text, text) } }
        (map.application, map.rootCauses) = (ApplicationID(text), map.nodes.map(\.id))
        let html = MapDrawing(map) { $0.rawValue }.html
        #expect(html.contains("&lt;i&gt;&quot;x="))
        for part in ["<i>", "\"x=", "\u{1B}", "\u{FFFF}"] { #expect(!html.contains(part)) }
    }

    private func overlap(_ one: MapFrame, _ other: MapFrame) -> Bool {
        one.x < other.right && other.x < one.right && one.y < other.bottom && other.y < one.bottom
    }

    private func expectDisjoint(_ frames: [MapFrame], within bounds: MapFrame) {
        for (index, frame) in frames.enumerated() {
            #expect(frame.x >= bounds.x && frame.y >= bounds.y, "\(frame)")
            #expect(frame.right <= bounds.right && frame.bottom <= bounds.bottom, "\(frame)")
            #expect(!frames[..<index].contains { overlap($0, frame) }, "\(frame)")
        }
    }
}
