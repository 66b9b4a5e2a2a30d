import Decision
import Domain
import Testing

/// A controller that hears too little concludes nothing, and says so (safety contract, 3.3, 3.5).
@Suite struct BlindnessTests {
    private static func page(in cluster: Cluster, _ severity: Notification.Severity) -> Notification? {
        cluster.pages.first { $0.severity == severity && $0.title.contains("no verdicts") }
    }

    @Test func theLossOfEveryOtherRegionMovesNothingAndIsPaged() throws {
        let cluster = Cluster.healthy()
        cluster.kill("b")
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(15)) { Self.page(in: cluster, .page) != nil })
        cluster.run(for: .seconds(60))
        #expect(cluster.pages.count { $0.title.contains("no verdicts") } == 1, "once")
        #expect(cluster.deeds.isEmpty)
        cluster.revive("b")
        _ = try #require(cluster.run(atMost: .seconds(5)) { Self.page(in: cluster, .resolved) != nil })
    }

    @Test func briefSilenceOfOtherRegionsIsIgnored() {
        let cluster = Cluster.healthy()
        cluster.restartController()
        cluster.run(for: .seconds(30))
        #expect(Self.page(in: cluster, .page) == nil)
    }

    /// However soon silence counts by the plan.
    @Test func agentsHaveTimeToComeBackToAControllerThatBegins() {
        let cluster = Cluster.healthy()
        for region in ["a", "b", "c"] as [RegionID] { cluster.deafen(to: region) }
        // Messages in flight still arrive.
        cluster.run(for: .milliseconds(100))
        cluster.restartController()
        cluster.run(for: .milliseconds(200))
        for region in ["a", "b"] as [RegionID] { cluster.hear(region) }
        cluster.run(for: AgentHello.maxReconnectTime - .milliseconds(200))
        cluster.hear("c")
        cluster.run(for: .seconds(10))
        let isDoubted = cluster.happened {
            if case .failover(.verdictTaken(_, "c", let verdict, _, _, _)) = $0 { verdict != .healthy } else { false }
        }
        #expect(!isDoubted)
    }

    /// Total silence was the controller's own fault, so every region's timeout restarts afterwards.
    @Test func silenceDuringItsOwnFaultCountsAgainstNoRegion() throws {
        let cluster = Cluster.healthy()
        for region in ["a", "b", "c"] as [RegionID] { cluster.deafen(to: region) }
        _ = try #require(cluster.run(atMost: .seconds(15)) { Self.page(in: cluster, .page) != nil })
        cluster.run(for: .seconds(30))
        #expect(cluster.pages.allSatisfy { $0.title.contains("no verdicts") }, "\(cluster.pages.map(\.title))")
        #expect(cluster.pages.first?.details.contains { $0.contains("blind: c1") } == true)
        for region in ["a", "b", "c"] as [RegionID] { cluster.hear(region) }
        cluster.run(for: .seconds(60))
        #expect(cluster.pages.count == 2, "\(cluster.pages.map(\.title))")
        #expect(cluster.verdict("a") == .healthy)
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" }, "it is no excuse for ever")
    }

    @Test func aRegionThatDiesWhileTheControllerIsBlindIsFailedOverSoonAfter() throws {
        let cluster = Cluster.healthy()
        for region in ["a", "b", "c"] as [RegionID] { cluster.deafen(to: region) }
        cluster.run(for: .seconds(5))
        cluster.kill("a")
        cluster.run(for: .seconds(20))
        for region in ["b", "c"] as [RegionID] { cluster.hear(region) }
        _ = try #require(cluster.run(atMost: .seconds(15)) { cluster.dnsRegion == "b" })
    }
}
