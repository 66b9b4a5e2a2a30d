import Domain
import OperatorAPI
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures

/// The map on the command line, in the console and in reports.
struct MapTests {
    /// The status has the map of printapp, but not that of blog.
    private let controller = FakeController { command in
        let map = SystemMap.stoppedStandby
        var (briefing, incident) = (Samples.held, Samples.incident)
        let causes = map.rootCauses.compactMap { map[$0] }.map {
            Briefing.Cause($0, consequences: ["it gets no writes"])
        }
        (briefing.causes, briefing.wrong) = (causes, causes.flatMap(\.lines) + ["a drill is overdue"])
        var status = Samples.briefed([briefing, Samples.well])
        (status.applications[0].map, incident.map) = (map, map)
        return switch command {
        case .status: OperatorAnswer(.done, "", body: .status(status))
        case .map(let application): OperatorAnswer(.done, "", body: .map(application == "blog" ? .sample() : map))
        case .incident: OperatorAnswer(.done, "", body: .incident(incident))
        case .executions: OperatorAnswer(.done, "", body: .executions([]))
        case .objectivesHistory: OperatorAnswer(.done, "", body: .objectivesHistory(Samples.objectivesHistory))
        case .followUps: OperatorAnswer(.done, "", body: .followUps(Samples.followUps))
        case _: OperatorAnswer(.usage, "unexpected")
        }
    }

    private func run(_ line: String) async throws -> Bench.Run {
        try await Bench([controller]).runAsOperator(line.split(separator: " ").map(String.init))
    }

    @Test(arguments: [("map printapp", "map.txt"), ("status printapp", "status-map.txt")])
    func theTextMapPointsAtTheRootCause(line: String, file: String) async throws {
        try golden.check(try await run(line).output, against: file)
    }

    @Test(arguments: [
        ("map printapp --svg", "<style>"), ("map printapp --json", "\"rootCauses\""), ("status blog", "lag 240ms"),
        ("incidents show inc-12", "◀ root cause"), ("report inc-12", "├─ ✗ database main (down): failed ◀ root cause"),
        ("report inc-12 --html", "ROOT CAUSE"), ("report inc-12 --html", "@container"),
        ("report inc-12 --invitation", "◀ root cause"),
    ])
    func everyFormatHasTheMap(line: String, part: String) async throws {
        #expect(try await run(line).output.replacing("\r\n ", with: "").contains(part))
    }

    @Test func twoFormatsAtOnceAreRefused() async throws {
        let run = try await run("map printapp --svg --json")
        #expect(run.code == 2 && run.error.contains("--svg and --json are different formats"))
    }

    @Test func theMapAndTheCausesComeBeforeTheHistory() async throws {
        let page = try await Visit(controller).get("applications/printapp").body
        let parts = [
            "ROOT CAUSE", "What is wrong", "it gets no writes", "pg_ctlcluster", "is overdue", "What was done",
        ]
        let places = try parts.map { try #require(page.firstRange(of: $0), "\($0)").lowerBound }
        #expect(places == places.sorted())
        #expect(page.ranges(of: "it gets no writes").count == 1)
    }

    @Test(arguments: ["applications/blog", "incidents/inc-12"])
    func everyNodeLinksToItsDetails(path: String) async throws {
        let visit = try await Visit(controller)
        let links = Set(await visit.get(path).body.matches(of: /\/(\w+\/[\w-]+\/map\?node=[^"]+)/).map { String($0.1) })
        #expect(links.count == SystemMap.sample().nodes.count { $0.kind != .host })
        for link in links { #expect(await visit.get(link).body.contains("<dt>State</dt>"), "\(link)") }
    }

    @Test func aConsequenceOffersTheFixOfItsCauseUnlessItIsHistory() async throws {
        let visit = try await Visit(controller)
        let current = await visit.get("applications/printapp/map?node=replication%2Fus-west-2").body
        #expect(current.contains("pg_ctlcluster") && !current.contains("holdfast objectives"))
        let recorded = await visit.get("incidents/inc-12/map?node=database%2Fus-west-2%2Fmain").body
        #expect(recorded.contains("connection refused") && !recorded.contains("pg_ctlcluster"))
    }

    @Test func aNodeThatIsGoneLeadsToAllNodes() async throws {
        let page = try await Visit(controller).get("applications/printapp/map?node=%3Cb%3E").body
        #expect(page.contains("&lt;b&gt; is not on the map") && page.contains("host of 10.1.0.5"))
    }
}
