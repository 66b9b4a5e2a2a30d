import Decision
import Domain
import Testing

/// Problems that agents find on their own hosts reach operators.
@Suite struct UnwellHostTests {
    private static func pages(_ cluster: Cluster, _ severity: Notification.Severity, _ message: String) -> Int {
        cluster.pages.count { $0.severity == severity && $0.title.contains(message) }
    }

    @Test func aClosedFenceThatWasFoundOpenIsPagedEachTime() throws {
        let cluster = Cluster.healthy()
        let message = "agent b1 in b was found open"
        cluster.findFenceOpen(of: "b1")
        _ = try #require(cluster.run(atMost: .seconds(2)) { Self.pages(cluster, .page, message) == 1 })
        cluster.run(for: .seconds(60))
        #expect(Self.pages(cluster, .page, message) == 1, "once")
        cluster.findFenceOpen(of: "b1")
        _ = try #require(cluster.run(atMost: .seconds(2)) { Self.pages(cluster, .page, message) == 2 })
        cluster.restartController()
        cluster.run(for: .seconds(30))
        #expect(Self.pages(cluster, .page, message) == 2, "a controller that starts repeats nothing")
        #expect(cluster.activeRegion == "a" && cluster.epoch == 1)
    }

    /// A certificate that was copied to a second host with the rest of its disk.
    @Test func twoHostsThatTakeTurnsAsOneAgentArePagedOnce() throws {
        let cluster = Cluster.healthy()
        let message = "two hosts work as agent b1"
        let old = try #require(cluster.agents["b1"]).hello
        var new = old
        new.process = old.process.next
        func meet() { for hello in [new, old] { cluster.handle(.agentMessageReceived("b1", "b", .hello(hello))) } }
        meet()
        cluster.run(for: .seconds(1))
        #expect(Self.pages(cluster, .page, message) == 0, "a process that ended may be heard late")
        for _ in 1...3 { meet() }
        cluster.run(for: .seconds(1))
        #expect(Self.pages(cluster, .page, message) == 1)
    }

    /// Its region goes on, and customers who write to its host are turned away.
    @Test func aLeaseHolderThatIsGoneIsPagedOnceUntilItIsBack() throws {
        let cluster = Cluster.healthy()
        let message = "fences closed after the loss of a1"
        cluster.kill(agent: "a1")
        cluster.run(for: .seconds(15))
        #expect(Self.pages(cluster, .page, message) == 0, "it may just be restarted")
        cluster.run(for: .seconds(60))
        #expect(Self.pages(cluster, .page, message) == 1 && cluster.verdict("a") == .healthy)
        cluster.restartController()
        cluster.run(for: .seconds(60))
        #expect(Self.pages(cluster, .page, message) == 1 && Self.pages(cluster, .resolved, message) == 0)
        cluster.revive(agent: "a1")
        _ = try #require(cluster.run(atMost: .seconds(30)) { Self.pages(cluster, .resolved, message) == 1 })
    }

    @Test func aLeaseHolderThatIsLostAgainIsPagedAgain() {
        let cluster = Cluster.healthy()
        for agent in ["a3", "a4"] as [AgentID] { cluster.addAgent(agent, in: "a", hooks: ["deploy"]) }
        cluster.run(for: .seconds(15))
        for agent in ["a1", "a2"] as [AgentID] { cluster.kill(agent: agent) }
        cluster.run(for: .seconds(60))
        cluster.revive(agent: "a1")
        cluster.run(for: .seconds(60))
        cluster.kill(agent: "a1")
        cluster.run(for: .seconds(60))
        let again = cluster.pages.count { $0.severity == .page && $0.title.hasSuffix("the loss of a1") }
        #expect(again == 1, "\(cluster.pages.map(\.title))")
    }

    @Test func aSilentAgentOfTheStandbyDatabaseIsPagedOnceUntilItIsBack() throws {
        let cluster = Cluster.withPostgres()
        let message = "b: no reports from b1"
        cluster.kill(agent: "b1")
        cluster.run(for: .seconds(15))
        #expect(Self.pages(cluster, .page, message) == 0, "it may just be restarted")
        cluster.run(for: .seconds(15))
        #expect(Self.pages(cluster, .page, message) == 1)
        cluster.restartController()
        cluster.run(for: .seconds(60))
        #expect(Self.pages(cluster, .page, message) == 1 && Self.pages(cluster, .resolved, message) == 0)
        cluster.revive(agent: "b1")
        _ = try #require(cluster.run(atMost: .seconds(30)) { Self.pages(cluster, .resolved, message) == 1 })
    }

    @Test func theAgentsOfARegionThatAFailoverHasLeftAreNotPagedAsStandbys() {
        let cluster = Cluster.withPostgres()
        cluster.kill("a")
        cluster.run(for: .seconds(120))
        #expect(cluster.activeRegion == "b" && Self.pages(cluster, .page, "no reports from") == 0)
    }

    @Test func aRegionThatDiesIsNotReportedAgentByAgent() {
        let cluster = Cluster.healthy(.example(mode: .approval))
        cluster.kill("a")
        cluster.run(for: .seconds(120))
        #expect(cluster.epoch == 1 && Self.pages(cluster, .page, "fences closed after the loss") == 0)
    }

    /// Such as the check of a database that is not marked as critical.
    @Test func aCheckThatCountsForNoVerdictIsPagedWhenItStaysDown() throws {
        let cluster = Cluster.healthy()
        let message = "the check ready is down"
        cluster.unready = ["a", "b"]
        cluster.run(for: .seconds(55))
        #expect(Self.pages(cluster, .page, message) == 0)
        cluster.run(for: .seconds(120))
        #expect(Self.pages(cluster, .page, message) == 1 && cluster.verdict("a") == .healthy)
        cluster.restartController()
        cluster.run(for: .seconds(120))
        cluster.apply(.example())
        cluster.run(for: .seconds(120))
        #expect(
            Self.pages(cluster, .page, message) == 1 && Self.pages(cluster, .resolved, message) == 0,
            "it is the same trouble"
        )
        cluster.unready = []
        _ = try #require(cluster.run(atMost: .seconds(10)) { Self.pages(cluster, .resolved, message) == 1 })
    }

    @Test func aCheckThatCannotBeRunIsPagedOnceUntilItRunsAgain() throws {
        let cluster = Cluster.healthy()
        cluster.unrunnable = ["ready"]
        cluster.run(for: .seconds(55))
        #expect(Self.pages(cluster, .page, "cannot be run") == 0)
        cluster.run(for: .seconds(120))
        #expect(Self.pages(cluster, .page, "the check ready cannot be run") == 1)
        cluster.unrunnable = []
        _ = try #require(
            cluster.run(atMost: .seconds(10)) { Self.pages(cluster, .resolved, "the check ready cannot be run") == 1 }
        )
    }

    @Test func aWarningIsPagedOnceAndMovesNothing() throws {
        let cluster = Cluster.healthy()
        let message = "the check web warns"
        cluster.warning = ["web"]
        cluster.run(for: .seconds(300))
        #expect(Self.pages(cluster, .page, message) == 0)
        cluster.run(for: .seconds(320))
        #expect(Self.pages(cluster, .page, message) == 1 && cluster.verdict("a") == .healthy && cluster.epoch == 1)
        cluster.warning = []
        _ = try #require(cluster.run(atMost: .seconds(10)) { Self.pages(cluster, .resolved, message) == 1 })
    }

    /// One agent of a region reports on its database. If none does, operators are paged.
    @Test func aCheckOfADatabaseConcernsOnlyAgentsThatHaveIt() throws {
        let hook = DatabaseEngine.postgres.hook(.promote, for: "main")
        let cluster = Cluster.healthy(.withDatabase(), more: ["a2": [hook], "b2": [hook]])
        cluster.run(for: .seconds(120))
        #expect(Self.pages(cluster, .page, "cannot be run") == 0)
        cluster.kill(agent: "b2")
        cluster.agents["b2"]?.hooks = ["deploy"]
        cluster.revive(agent: "b2")
        cluster.run(for: .seconds(120))
        #expect(Self.pages(cluster, .page, "the check db cannot be run") == 1)
    }
}
