import Decision
import Domain
import OperatorAPI
import Testing

/// What the leader does about steered records between moves.
@Suite struct SteeredDNSTests {
    private static let fallback = OperatorCommand.fallBackDNS(
        application: "app",
        group: "public",
        override: nil,
        reason: "astray"
    )

    private static func adopted(steered: Bool = true) -> Cluster {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "route53", with: ["steered": .flag(steered)], records: [])]
        let cluster = Cluster.healthy(plan)
        cluster.adoptDNS("public")
        return cluster
    }

    private static func readiness(_ cluster: Cluster) throws -> ReadinessView {
        try #require(cluster.ask(.ready).flatMap(OperatorQuestion<[ReadinessView]>.ready.view)?.first)
    }

    @Test func anAutomaticAdoptionIsJournalledAndDoesNotPage() throws {
        let cluster = Self.adopted()
        (cluster.dns, cluster.repairedDNS) = (.steered(.due), .steered(.rewritten))
        cluster.run(for: .seconds(10))
        #expect(cluster.happened { if case .dns(.repaired) = $0 { true } else { false } })
        cluster.dns = .steered(.intact(warnings: ["b is silent"]))
        cluster.run(for: .seconds(10))
        #expect(try Self.readiness(cluster).notes.contains("DNS public is steered: b is silent"))
        #expect(cluster.pages.isEmpty)
    }

    @Test func anAdoptionThatKeepsFailingIsAnObstacle() throws {
        let cluster = Self.adopted()
        for _ in 1...2 {
            (cluster.dns, cluster.repairedDNS) = (.steered(.due), .unseen("Route 53 takes no changes"))
            cluster.run(for: .seconds(10))
        }
        #expect(try Self.readiness(cluster).obstacles.contains { $0.code == .dnsIncident })
    }

    @Test func aFallbackPagesAndBlocksNoMove() throws {
        let cluster = Self.adopted()
        (cluster.dns, cluster.repairedDNS) = (.drifted(["astray"]), .steered(.plain))
        cluster.run(for: .seconds(40))
        let count = cluster.pages.count
        #expect(cluster.pages.last?.severity == .page)
        cluster.run(for: .seconds(30))
        #expect(cluster.pages.count == count, "later drift checks do not page again")
        let view = try Self.readiness(cluster)
        #expect(!view.obstacles.contains { $0.code == .dnsIncident })
        #expect(view.notes.contains { $0.contains("holdfast dns adopt app public") })
        cluster.dns = .steered(.intact(warnings: []))
        cluster.run(for: .seconds(10))
        #expect(cluster.pages.last?.severity == .resolved)
    }

    @Test func onlySteeredRecordsFallBackOnCommand() {
        #expect(Self.adopted(steered: false).ask(Self.fallback)?.outcome == .usage)
        let cluster = Self.adopted()
        _ = cluster.ask(Self.fallback)
        cluster.run(for: .seconds(1))
        #expect(cluster.happened { $0.summary.hasSuffix("by ada: fallback to plain records: astray") })
    }

    @Test func nothingIsWrittenForARegionThatWasNeverActivated() throws {
        let cluster = Self.adopted()
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.hookEnding = .failed(exitCode: 1, summary: "no") }
        _ = cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: "b", reason: "fire")))
        _ = try #require(
            cluster.run(atMost: .seconds(60)) { cluster.pages.contains { $0.title.contains("an operator") } }
        )
        #expect(cluster.ask(Self.fallback)?.outcome == .refused)
        _ = cluster.ask(.abort("app-1", reason: "enough"))
        (cluster.dns, cluster.repairedDNS) = (.steered(.due), .steered(.rewritten))
        cluster.run(for: .seconds(30))
        #expect(cluster.dns == .steered(.due))
        #expect(cluster.ask(Self.fallback)?.message.contains("never activated") == true)
    }
}
