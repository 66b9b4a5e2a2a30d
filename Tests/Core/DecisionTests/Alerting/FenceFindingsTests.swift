import Decision
import Domain
import OperatorAPI
import Testing

/// What agents find out about their fences: gaps hold a failover; breaches and unplanned closings are journalled and paged.
@Suite struct FenceFindingsTests {
    private static let gap = "role shop bypasses the fence"

    private func pages(_ cluster: Cluster, _ message: String) -> [Notification] {
        cluster.pages.filter { $0.severity == .page && $0.title.contains(message) }
    }

    @Test func aGapIsOneObstacleUntilItIsRepaired() throws {
        let cluster = Cluster.healthy()
        cluster.run(for: .seconds(15))
        cluster.introduce("a1") { $0.gap = Self.gap }
        #expect(try cluster.readiness().obstacles.map(\.reason) == ["agent a1 in a: \(Self.gap)"])
        cluster.introduce("a1") { $0.gap = nil }
        #expect(try cluster.readiness().isReady)
    }

    /// Rule S1. The next leader has never heard the agent that reported it.
    @Test(arguments: [false, true])
    func aGapInTheActiveRegionHoldsAFailoverUntilItIsOverridden(hasNewLeader: Bool) throws {
        let cluster = Cluster.healthy()
        cluster.introduce("a1") { $0.gap = Self.gap }
        cluster.run(for: .seconds(1))
        cluster.isolate("a")
        if hasNewLeader { cluster.restartController() }
        cluster.run(for: .seconds(120))
        #expect(cluster.activeRegion == "a")
        #expect(cluster.pages.contains { $0.severity == .page && $0.details.contains { $0.contains(Self.gap) } })
        #expect(try cluster.failOver().outcome != .done)
        #expect(try cluster.failOver("holdfast failover app --override readiness").outcome == .done)
        #expect(cluster.run(atMost: .seconds(60)) { cluster.activeRegion == "b" } != nil)
    }

    @Test func readyNotesAWeakenedFenceOnceForAllHosts() throws {
        let cluster = Cluster.healthy()
        cluster.run(for: .seconds(15))
        for agent in ["a1", "b1"] as [AgentID] { cluster.introduce(agent) { $0.fenceWarning = "no tc filter" } }
        let readiness = try cluster.readiness()
        #expect(readiness.isReady && readiness.notes.contains("agent a1 and 1 more: no tc filter"))
    }

    @Test func aGapInTheTargetHoldsNoFailover() {
        let cluster = Cluster.healthy()
        cluster.introduce("b1") { $0.gap = Self.gap }
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(60)) { cluster.activeRegion == "b" } != nil)
    }

    @Test(arguments: [("a1", "split brain risk: database main in a"), ("b1", "split brain: database main in b")])
    func aBreachIsPagedOnce(agent: AgentID, title: String) {
        let cluster = Cluster.healthy()
        let breach = FenceBreach(database: "main", at: cluster.wall, summary: "3 transactions were committed")
        cluster.introduce(agent) { $0.breach = breach }
        cluster.run(for: .seconds(30))
        cluster.restartController()
        cluster.run(for: .seconds(30))
        #expect(pages(cluster, title).count == 1)
    }

    @Test func everyUnplannedClosingIsJournalledAndTheSecondOnePages() throws {
        let cluster = Cluster.healthy()
        let agent = try #require(cluster.agents["a1"])
        func lapse() {
            cluster.deliver(agent, .leaseHolderEvent("app", .fenceLapsed))
            cluster.run(for: .seconds(30))
        }
        func recorded() -> Int {
            cluster.journal.count { if case .agent(.fence("a1", "app", .closed)) = $0.event { true } else { false } }
        }
        lapse()
        #expect(recorded() == 1 && pages(cluster, "keeps closing").isEmpty)
        cluster.restartController()
        cluster.run(for: .seconds(5))
        lapse()
        lapse()
        #expect(recorded() == 3 && pages(cluster, "keeps closing").count == 1)
        cluster.run(for: .seconds(900))
        #expect(cluster.pages.contains { $0.severity == .resolved && $0.title.contains("keeps closing") })
    }

    @Test func aPlannedMoveCountsNoClosing() {
        let cluster = Cluster.withPostgres()
        _ = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: nil, reason: "test")))
        #expect(cluster.run(atMost: .seconds(60)) { cluster.writableRegions == ["b"] } != nil)
        cluster.run(for: .seconds(10))
        #expect(!cluster.happened { if case .agent(.fence) = $0 { true } else { false } })
    }

    /// A pooler that has connected to the standby would go on refusing writes after the promotion.
    @Test func theTargetOpensOnlyAfterItsPromotion() throws {
        let cluster = Cluster.withPostgres()
        let (agent, hook) = (try #require(cluster.agents["b1"]), DatabaseEngine.postgres.hook(.promote, for: "main"))
        cluster.deliver(agent, .promotionsChanged(["app": [hook]]))
        agent.openHook = .running
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(60)) { cluster.deeds.contains { $0.contains("\(hook) on b1") } })
        #expect(cluster.run(atMost: .seconds(10)) { agent.mayWrite } == nil)
        #expect(!agent.isFenced, "it holds a lease")
        agent.openHook = nil
        let ended = HookStatus(key: try #require(agent.lastHook), state: agent.hookEnding, printed: [])
        cluster.deliver(agent, .hookEnded(ended))
        #expect(cluster.run(atMost: .seconds(60)) { agent.isActive(at: cluster.now) } != nil)
    }
}
