import Domain
import OperatorAPI
import Reports
import Testing

@testable import Client
@testable import Console
@testable import OperatorFixtures

/// The console's pages for the questions of the day.
struct ConsoleSectionTests {
    @Test func theStatusIsAskedForBeforeTheFirstPage() async throws {
        let controller = Day.controller()
        let visit = try await Visit(controller)
        await visit.console.poller.keepUp(isExpected: true)
        while controller.asked.isEmpty { await Task.yield() }
        #expect(await visit.get().status == 200)
        #expect(controller.asked.count { $0 == .status } == 1, "the first page finds it there")
    }

    @Test func theLongestFaultComesFirst() async throws {
        let body = try await Visit(Day.controller()).get("readiness").body
        #expect(body.matches(of: /id="ready\.(\w+)"/).map(\.1) == ["stock", "mail", "new", "printapp"])
        #expect(
            body.contains("1 of 4 failovers") && body.contains("for 3d")
                && body.contains("holdfast dns adopt stock public")
        )
    }

    @Test func whatIsUnknownIsAGapAndNeverZero() {
        let values: [Duration?] = [.seconds(2), .seconds(30), nil, .seconds(3)]
        let points = values.enumerated().map { Curve.Point(at: Samples.now + .seconds($0 * 86_400), value: $1) }
        let svg = Curve(points: points, limit: .seconds(15), step: .seconds(86_400)).html("loss").markup
        #expect(svg.matches(of: /<circle class="(\w+)"/).map(\.1) == ["good", "bad", "good"])
        #expect(svg.matches(of: /class="(line|doubt)"/).map(\.1) == ["doubt", "line"])
    }

    @Test func theTimelineShowsAGapInTheLogWhereItIs() throws {
        func ago(_ hours: Int) -> Timestamp { Samples.now + .seconds(-3600 * hours) }
        var set = BackupSetView(application: "shop", region: "home", name: "main")
        let points = [
            RecoveryPoint(backup: "<a>", time: ago(10), until: ago(6)),
            RecoveryPoint(backup: "b", time: ago(5), until: ago(0)),
        ]
        set.show(RecoveryPointList(points, omitted: 0))
        set.tests = [.init(backup: "b", at: ago(2), execution: "shop-1")]
        let markup = try #require(RecoveryTimeline(of: set, TimeText(now: Samples.now))).html.markup
        let bars = markup.matches(of: /<rect class="(\w+)"[^>]* x="([\d.]+)%" width="([\d.]+)%"/).map {
            "\($0.1) \($0.2) \($0.3)"
        }
        #expect(bars.suffix(4) == ["tried 40.0 10.0", "run 0.0 0.8", "run 50.0 0.8", "good 80.0 0.8"])
        #expect(markup.contains("1 gap") && !markup.contains("<a>"))
    }

    @Test func theDaysCanBeSaved() async throws {
        let reply = try await Visit(Day.controller()).get("objectives/printapp/days.csv")
        #expect(reply.body.split(separator: "\r\n").count == Samples.objectivesHistory.days.count + 1)
        #expect(reply.headers["content-disposition"] == "attachment; filename=printapp-days.csv")
    }

    /// With the weekday of the first, from Monday on.
    @Test(arguments: [("2026-11", 6, 30), ("2028-02", 1, 29), ("2027-02", 0, 28), ("1969-12", 0, 31)])
    func aMonthHasItsDays(month: String, weekday: Int, days: Int) async throws {
        let body = try await Visit(Day.controller()).get("drills?month=\(month)").body
        let cells = body.matches(of: /<td><\/td>|<td[^>]*><time>(\d+)/).map { $0.1.flatMap { Int($0) } }
        #expect(
            cells.firstIndex(of: 1) == weekday && cells.compactMap(\.self) == Array(1...days) && cells.count % 7 == 0
        )
    }

    @Test func agentsComeAHundredAtATime() async throws {
        let many = (100...200).map { number in
            var agent = Samples.agents[0]
            agent.agent = AgentID("web-\(number)")
            return agent
        }
        let controller = FakeController {
            if case .someAgents = $0 { OperatorAnswer(.done, "", body: .agents(many)) } else { Day.answer($0) }
        }
        let body = try await Visit(controller).get("agents?region=us-east-1").body
        #expect(controller.asked.contains(.someAgents(AgentFilter(region: "us-east-1", state: .notWell, limit: 101))))
        #expect(
            body.matches(of: /id="agent\./).count == 100
                && body.contains("after=web-199&amp;region=us-east-1&amp;state=not-well")
        )
    }

    @Test(
        arguments: ConsoleSection.allCases.map(\.rawValue) + [
            "plans/printapp", "objectives/printapp", "plans/printapp?from=1&version=1",
        ]
    )
    func noURLMakesAPageSendACommandOrFail(page: String) async throws {
        let controller = Day.controller()
        let visit = try await Visit(controller)
        for value in ["", "0", "-1", "18446744073709551615", "9999-99", "%3Cscript%3E"] {
            let query = ["month", "to", "from", "version", "find", "region", "state", "after", "topic"].map {
                "\($0)=\(value)"
            }
            .joined(separator: "&")
            let reply = await visit.get(page + (page.contains("?") ? "&" : "?") + query)
            #expect(reply.status == 200 && !reply.body.contains("<script>"))
        }
        #expect(controller.commands.isEmpty)
    }
}
