import Decision
import Domain
import OperatorAPI
import Testing

/// `ready` goes by what the controllers outside of the active region could do, not by what the one that answers can.
struct SurvivorTests {
    private static func unheard(_ agents: [AgentID], in region: RegionID, hearsMajority: Bool) -> (
        inout ControllerHealth
    ) -> Void {
        { $0.unheard = [UnheardAgents(region: region, agents: agents, hearsMajority: hearsMajority)] }
    }

    @Test func controllerPublishesWhomItDoesNotHearUntilItDoes() {
        let cluster = Cluster.ofThree()
        var unheard: [UnheardAgents]? { cluster.store.snapshot.publications["c1"]?.health?.unheard }
        cluster.addAgent("b3", in: "b")
        cluster.kill(agent: "b1")
        cluster.deafen(to: "c")
        cluster.run(for: .seconds(5))
        #expect(unheard == [], "they may be restarting")
        cluster.run(for: .seconds(10))
        #expect(
            unheard == [
                UnheardAgents(region: "b", agents: ["b1"], hearsMajority: true),
                UnheardAgents(region: "c", agents: ["c1", "c2"], hearsMajority: false),
            ]
        )
        cluster.revive(agent: "b1")
        cluster.hear("c")
        cluster.run(for: .seconds(1))
        #expect(unheard == [])
    }

    @Test func survivorThatHearsNoVantageRegionCouldNotAgree() throws {
        let cluster = Cluster.ofThree()
        cluster.peers["c3"]?.change = Self.unheard(["c1", "c2"], in: "c", hearsMajority: false)
        #expect(try cluster.readiness().isReady, "that one is lost with the active region anyway")
        cluster.peers["c2"]?.change = Self.unheard(["c1", "c2"], in: "c", hearsMajority: false)
        #expect(try cluster.obstacles() == ["controller c2 in b hears too few agents of c to agree that a has failed"])
        #expect(try cluster.readiness().obstacles.first?.remedy?.contains("10.2.0.6:7420") == true)
    }

    @Test func leaseHolderOfTheTargetNeedsAMajorityOfTheSurvivors() throws {
        let cluster = Cluster.ofThree()
        cluster.addAgent("b3", in: "b")
        cluster.addAgent("b4", in: "b", guarding: nil)
        cluster.run(for: .seconds(5))
        cluster.peers["c2"]?.change = Self.unheard(["b4"], in: "b", hearsMajority: true)
        #expect(try cluster.readiness().isReady, "it has no fence")
        cluster.peers["c2"]?.change = Self.unheard(["b3"], in: "b", hearsMajority: true)
        #expect(try cluster.obstacles() == ["agent b3 in b would get no lease: controller c2 in b does not hear it"])
        cluster.kill(agent: "b3")
        cluster.run(for: .seconds(15))
        #expect(try cluster.readiness().isReady, "one host of four is down, and has no hook of its own")
    }

    @Test func everySurvivorHasToHearAnAgentWithEachHook() throws {
        var plan = Plan.example()
        plan.scenarios[0].runbook[0].action.with["hook"] = "promote"
        let cluster = Cluster.ofThree(plan, more: ["a1": ["promote"], "b1": ["promote"]])
        cluster.peers["c2"]?.change = Self.unheard(["b1"], in: "b", hearsMajority: true)
        #expect(
            try cluster.obstacles().contains(
                "controller c2 in b may have to lead the failover, and hears no agent in b with the hook promote"
            )
        )
    }

    @Test func vantageRegionThatWouldDoubtItselfIsAnObstacle() throws {
        var plan = Plan.example()
        plan.regions[2].endpoints = ["web": "http://c"]
        let cluster = Cluster.healthy(plan)
        cluster.serving.insert("c")
        cluster.run(for: .seconds(20))
        #expect(try cluster.readiness().isReady)
        cluster.blindTo["b"] = ["c"]
        cluster.run(for: .seconds(10))
        #expect(try cluster.obstacles().first?.contains("b: sees no third region up") == true)
        cluster.serving.remove("a")
        #expect(cluster.run(atMost: .seconds(60)) { cluster.dnsRegion == "b" } == nil, "as ready has said")
    }

    @Test func lastGrantCountsByWhatItsControllerSays() throws {
        let cluster = Cluster.ofThree()
        let grant = AwaitedGrant(application: "app", agent: "a1", ttl: .seconds(300))
        cluster.peers["c3"]?.change = { $0.awaitedGrants = [grant] }
        #expect(try cluster.readiness().isReady, "its vote is not needed")
        cluster.peers["c2"]?.change = { $0.awaitedGrants = [grant] }
        #expect(cluster.agents["a1"]?.isConnected == true)
        #expect(
            try cluster.obstacles().first?.hasPrefix("a failover may wait up to 5m: controller c2 left agent a1")
                == true
        )
    }

    @Test(arguments: [false, true])
    func leaderForgetsLastGrantsOfAnOfflineControllerWhenTheyHaveExpired(isOnline: Bool) {
        let cluster = Cluster.ofThree()
        let terms = LeaseTerms(ttl: .seconds(60), fenceTimeout: .seconds(1))
        func leave(_ report: ReportNumber) {
            let entry = HandOver.Entry(
                application: "app",
                guardian: AgentProcess(agent: "a1", process: 1),
                epoch: 1,
                report: report,
                terms: terms
            )
            cluster.changeSnapshot { $0.handOvers["c2"] = HandOver([entry]) }
        }
        cluster.peers["c2"]?.isOnline = isOnline
        leave(7)
        cluster.run(for: .seconds(30))
        leave(8)
        cluster.run(for: terms.maxHold - .milliseconds(100))
        #expect(cluster.store.snapshot.handOvers["c2"] != nil, "newer grants count from the beginning")
        cluster.run(for: .seconds(1))
        #expect((cluster.store.snapshot.handOvers["c2"] != nil) == isOnline)
    }

    @Test(arguments: [([30, 31, 0], false), ([-30, -30], false), ([30, 0, 0], true), ([30], true)])
    func clockThatDiffersFromMostOfEtcdIsADefect(offsets: [Int], isReady: Bool) throws {
        let cluster = Cluster.ofThree()
        cluster.probe { $0.clockOffsets = offsets.map { .seconds($0) } }
        #expect(try cluster.readiness().isReady == isReady)
    }

    @Test func fullDiskOfAControllerIsPagedAndResolved() throws {
        let cluster = Cluster.ofThree()
        cluster.peers["c2"]?.change = { $0.defects = [] }
        cluster.peers["c3"]?.change = { $0.defects = [] }
        cluster.probe { $0.fullDirectory = "/var/lib/holdfast/controller" }
        #expect(try cluster.obstacles().first?.hasPrefix("controller c1: its disk: no space is left") == true)
        cluster.probe()
        #expect(
            cluster.pages.map(\.title) == [
                "controller c1 is not ready for a failover", "resolved: controller c1 is not ready for a failover",
            ]
        )
    }

    @Test func followerThatCannotReadTheJournalSaysSo() {
        var bench = LeaderBench()
        bench.loseLeadership()
        bench.showJournal(upTo: 100)
        bench.answer(for: .seconds(15), leader: "c2")
        #expect(bench.published?.health?.defects == [])
        bench.answer(for: .seconds(10), leader: "c2")
        #expect(bench.published?.health?.defects.map(\.part) == ["its journal"])
    }

    @Test func thinLeaseNamesTheControllerThatAgentsDoNotReach() throws {
        let cluster = Cluster.ofThree()
        cluster.peers["c2"]?.grants = false
        cluster.run(for: .seconds(25))
        let page = try #require(cluster.pages.first)
        #expect(
            page.details[1].hasPrefix("controller c2 in b is online")
                && page.details[1].contains("agent.yaml names 10.2.0.6:7420")
        )
    }
}
