import Domain
import OperatorAPI
import Testing

@testable import Client
@testable import Console
@testable import OperatorFixtures

/// The pages for regions, controllers, DNS, backups, lag and the journal.
struct ConsoleSystemPageTests {
    private static var map: SystemMap {
        func failed(_ kind: SystemMap.Kind, _ name: String, in region: RegionID?) -> SystemMap.Node {
            var node = SystemMap.Node(.init(kind, named: [name]), kind, name: name, in: region)
            (node.state, node.problem, node.remedy) = (
                .failed, "<\(name)> is down", .run("repair \(name)", onHostOf: "h1")
            )
            return node
        }
        let database = failed(.database, "main", in: "us-east-1")
        var link = failed(.replication, "link", in: "us-east-1")
        (link.from, link.causedBy) = ("us-west-2", database.id)
        let others = [
            failed(.etcdMember, "m3", in: "eu-west-1"), failed(.channel, "pager", in: nil),
            failed(.dns, "public", in: nil),
        ]
        return SystemMap(
            application: "printapp",
            at: Samples.now,
            active: "us-west-2",
            nodes: [database, link] + others,
            rootCauses: [database.id]
        )
    }

    private func controller(hasQuorum: Bool = true, unmapped: ApplicationID? = nil) -> FakeController {
        var status = Samples.briefed(unmapped == nil ? [Samples.well] : [Samples.well, Samples.well])
        status.applications[0].application = "printapp"
        status.applications[0].map = Self.map
        if let unmapped { (status.applications[1].application, status.applications[1].map) = (unmapped, nil) }
        if !hasQuorum { status.leader = nil }
        return FakeController { [status] command in
            switch command {
            case .status: OperatorAnswer(.done, "", body: .status(status))
            case .map: OperatorAnswer(.done, "", body: .map(Self.map))
            case _: Day.answer(command)
            }
        }
    }

    private func repairs(in page: String) -> [Substring] { page.matches(of: /"command">repair (\w+)</).map(\.1) }

    @Test func regionOffersTheFixOfTheRootCauseOnly() async throws {
        let page = try await Visit(controller()).get("regions/us-east-1").body
        #expect(page.contains("us-east-1 has 2 problems") && page.contains("Root cause: <a"))
        #expect(repairs(in: page) == ["main"] && page.contains("&lt;main&gt; is down"))
    }

    @Test(arguments: [true, false]) func deadMemberAndChannelAreShownWithOrWithoutQuorum(hasQuorum: Bool) async throws {
        let controller = controller(hasQuorum: hasQuorum)
        let page = try await Visit(controller).get("controllers").body
        #expect(repairs(in: page) == ["m3", "pager"])
        #expect(page.contains("4 of 5 controllers online") == hasQuorum)
        #expect(controller.asked.contains(.controllers) == hasQuorum)
    }

    @Test func dnsClaimsNothingAboutApplicationsThatItOnlyLinks() async throws {
        let controller = controller(unmapped: "blog")
        let visit = try await Visit(controller)
        let page = await visit.get("dns").body
        #expect(page.contains("<h1>DNS</h1>") && page.contains("/dns/blog") && repairs(in: page) == ["public"])
        #expect(await visit.get("dns/blog").body.contains("0 of 1 DNS groups healthy"))
        #expect(controller.asked.contains(.map("blog")))
        #expect(await visit.get("dns/blok").status == 404)
    }

    @Test func backupsShowAgeSizeAndTheLastRestoreTest() async throws {
        let page = try await Visit(Day.controller()).get("backups").body
        for part in ["(40s ago)", "5.2 GB", "&lt;tuesday&gt;", "executions/printapp-3", "3 more"] {
            #expect(page.contains(part))
        }
    }

    @Test func lagChartLeavesAGapWhereNothingWasSampled() async throws {
        var history = ObjectivesHistoryView(
            application: "printapp",
            objectives: Samples.plan.objectives,
            days: [],
            recoveries: []
        )
        history.lastHour = [300, 270, 30].map { LagInterval(start: Samples.ago($0), worst: .milliseconds(79_973)) }
        let controller = FakeController { [history] in
            $0 == .status ? Day.answer($0) : OperatorAnswer(.done, "", body: .objectivesHistory(history))
        }
        let page = try await Visit(controller).get("objectives/printapp").body
        #expect(page.contains("Peak: 1m20s") && page.matches(of: /class="line"/).count == 1)
    }

    @Test func journalFilterPagesThroughEveryMatchOnce() async throws {
        let controller = FakeController { command in
            var controllers = Samples.controllers
            controllers.position = 620
            if command == .controllers { return OperatorAnswer(.done, "", body: .controllers(controllers)) }
            guard case .journal(let after, let limit, _) = command else { return Day.answer(command) }
            let records = (0..<UInt64(limit)).map { offset in
                let position = after.rawValue + offset + 1
                let note = IncidentEvent.noted(
                    id: "INC-1",
                    text: position % 4 == 0 ? "Disk full" : "disk fine",
                    by: position % 8 == 0 ? "ann" : nil
                )
                return JournalRecord(
                    position: JournalPosition(position),
                    term: 1,
                    controller: "c1",
                    at: Samples.now,
                    event: .incident(note)
                )
            }
            return OperatorAnswer(.done, "", body: .journal(records))
        }
        let visit = try await Visit(controller)
        for (query, step) in [("find=FULL+disk", 4), ("topic=operators", 8)] {
            var (next, found): (String?, [Int]) = ("journal?\(query)", [])
            while let place = next {
                let page = await visit.get(place).body
                found += page.matches(of: /id="record\.(\d+)/).compactMap { Int($0.1) }
                next = page.firstMatch(of: /(journal\?[^"]+)">Older/).map { String($0.1).replacing("&amp;", with: "&") }
            }
            #expect(found == Array(stride(from: step, through: 620, by: step).reversed()))
        }
    }

    @Test func roundedByteCountsRemainTrueBounds() {
        #expect(ByteText.atLeast(33_315_368) == "33.3 MB" && ByteText.atMost(33_315_368) == "33.4 MB")
        #expect(ByteText.atMost(2_000_000) == "2.0 MB" && ByteText.atMost(4096) == "4096 bytes")
        #expect(ByteText.atMost(.max) == "18446744.1 TB")
    }
}
