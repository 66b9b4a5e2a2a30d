import Decision
import Domain
import OperatorAPI
import Testing

/// What would stop the next failover is known before it.
@Suite struct ObstacleTests {
    private static let title = "app: a failover would not succeed now"

    private static func withDNS() -> Cluster {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        return Cluster.healthy(plan)
    }

    private static func readiness(_ cluster: Cluster) throws -> ReadinessView {
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else {
            throw Missing()
        }
        return try #require(views.first)
    }

    private struct Missing: Error {}

    @Test func aHealthyClusterIsReady() throws {
        var view = try Self.readiness(Cluster.healthy())
        (view.coverage, view.nextEdit) = (nil, nil)
        #expect(view == ReadinessView(application: "app", active: "a", target: "b", obstacles: []))
    }

    @Test func aStandbyThatIsDownIsPagedOnceUntilItIsBack() throws {
        let cluster = Cluster.healthy()
        cluster.kill("b")
        cluster.run(for: .seconds(60))
        #expect(try Self.readiness(cluster).isReady == false)
        #expect(!cluster.pages.map(\.title).contains(Self.title), "a host that restarts is no news")
        cluster.run(for: .seconds(900))
        #expect(cluster.pages.count { $0.title == Self.title } == 1)
        cluster.restartController()
        cluster.run(for: .seconds(600))
        #expect(cluster.pages.last?.title == Self.title, "a new leader neither ends nor repeats it")
        cluster.revive("b")
        cluster.run(for: .seconds(120))
        #expect(cluster.pages.last?.title == "resolved: \(Self.title)")
        #expect(try Self.readiness(cluster).isReady)
    }

    @Test func aRegionThatTooFewOthersSeeIsAnObstacle() throws {
        let cluster = Cluster.healthy()
        cluster.kill("c")
        cluster.run(for: .seconds(30))
        let reasons = try Self.readiness(cluster).obstacles.map(\.reason)
        #expect(reasons.contains { $0.contains("can tell whether a is up") }, "\(reasons)")
    }

    /// It would fence a database that is gone, and then leave customers without one.
    @Test func aPlannedMoveAwayFromALostRegionIsRefusedAndNamesTheFailover() throws {
        let plan = Plan.example(mode: .approval).switchingOver(by: "postgres.fence")
        let cluster = Cluster.healthy(plan, more: ["a1": [DatabaseEngine.postgres.hook(.fence, for: "main")]])
        func submit(_ kind: MoveRequest.Kind) -> OperatorAnswer? {
            cluster.ask(.move(MoveRequest(kind: kind, application: "app", target: "b", reason: "test", dryRun: true)))
        }
        #expect(submit(.switchover)?.outcome == .done)
        // A host that loses power does not close its connections.
        for agent in cluster.agents.values where agent.region == "a" { agent.kill() }
        cluster.serving.remove("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.verdict("a") == .failed })
        let refusal = try #require(submit(.switchover))
        #expect(refusal.outcome == .refused && refusal.message.contains("holdfast failover app"), "\(refusal.message)")
        #expect(submit(.failover)?.outcome == .done)
    }

    @Test func obstacleOnlyToAPlannedMoveFailsReadyToo() throws {
        let plan = Plan.example().switchingOver(by: "postgres.rejoin")
        let view = try Self.readiness(Cluster.healthy(plan))
        #expect(!view.isReady && view.notes.isEmpty)
        #expect(
            view.obstacles.first?.reason.hasPrefix("switchover: no agent in a has the database main") == true,
            "\(view)"
        )
    }

    // MARK: Everyday events

    @Test func anAgentThatRestartsCausesNoPage() throws {
        let cluster = Cluster.healthy()
        for id in ["b1", "b2", "c1"] as [AgentID] {
            cluster.kill(agent: id)
            cluster.run(for: .seconds(40))
            cluster.revive(agent: id)
            cluster.run(for: .seconds(120))
        }
        #expect(cluster.pages.isEmpty)
        #expect(try Self.readiness(cluster).isReady)
    }

    @Test func aHookThatOnlyALostAgentHasIsMissed() throws {
        var plan = Plan.example()
        plan.scenarios[0].runbook[0].action.with["hook"] = "migrate"
        let cluster = Cluster.healthy(plan, more: ["b1": ["migrate"]])
        #expect(try Self.readiness(cluster).isReady)
        cluster.kill(agent: "b1")
        cluster.run(for: .seconds(10))
        let reasons = try Self.readiness(cluster).obstacles.map(\.reason)
        #expect(reasons.contains("all agents in b with the hook migrate are gone"), "\(reasons)")
    }

    /// Until it has heard the agents, it can say neither yes nor no.
    @Test func aControllerThatHasJustStartedDoesNotKnowYet() throws {
        let cluster = Cluster.healthy()
        cluster.kill("b")
        cluster.run(for: .seconds(60))
        cluster.restartController()
        let first = try Self.readiness(cluster)
        #expect(!first.isReady && first.obstacles.isEmpty && first.doubt?.contains("begun to lead") == true, "\(first)")
        cluster.run(for: .seconds(20))
        let later = try Self.readiness(cluster)
        #expect(later.doubt == nil && later.obstacles.contains { $0.reason == "b has failed" }, "\(later)")
    }

    @Test func aNewPlanIsNotCalledUnreadyWhileItsChecksBegin() throws {
        let cluster = Cluster.healthy()
        var other = Plan.example()
        (other.application, other.fencing) = ("other", .none)
        cluster.apply(other)
        var answers: [Bool] = []
        for _ in 1...100 {
            guard case .readiness(let views)? = cluster.ask(.ready)?.body else { throw Missing() }
            #expect(views.flatMap(\.obstacles).isEmpty, "\(views)")
            answers.append(views.allSatisfy(\.isReady))
            cluster.run(for: .milliseconds(100))
        }
        #expect(answers.first == false && answers.last == true)
    }

    @Test func anUpgradeOfTheControllerIsNeverCalledAnObstacle() throws {
        let cluster = Cluster.healthy()
        cluster.stopController()
        cluster.run(for: .seconds(2))
        cluster.restartController()
        for _ in 1...100 {
            #expect(try Self.readiness(cluster).obstacles.isEmpty)
            cluster.run(for: .milliseconds(200))
        }
        #expect(try Self.readiness(cluster).isReady)
    }

    @Test func aStoreThatDoesNotAnswerIsAnObstacle() throws {
        var bench = LeaderBench()
        bench.answer(for: .seconds(1), leader: "c1")
        bench.run(for: .seconds(10))
        guard case .readiness(let views)? = bench.ask(.ready)?.body else { throw Missing() }
        let reasons = views.flatMap(\.obstacles).map(\.reason)
        #expect(reasons.contains { $0.contains("the coordination store does not answer") }, "\(reasons)")
    }

    @Test func aCheckThatFlapsCausesNoPage() {
        let cluster = Cluster.healthy()
        for _ in 1...15 {
            cluster.unready = ["b"]
            cluster.run(for: .seconds(25))
            cluster.unready = []
            cluster.run(for: .seconds(35))
        }
        #expect(!cluster.pages.map(\.title).contains(Self.title))
    }

    /// Operators know that the old region is down: they were paged about that.
    @Test func afterAFailoverTheLostRegionIsNoSecondPage() throws {
        let cluster = Cluster.healthy()
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" })
        cluster.run(for: .seconds(1200))
        let view = try Self.readiness(cluster)
        #expect(view.active == "b" && view.obstacles.contains { $0.reason == "a has failed" }, "\(view)")
        #expect(!cluster.pages.map(\.title).contains(Self.title), "\(cluster.pages.map(\.title))")
        cluster.revive("a")
        cluster.run(for: .seconds(60))
        let later = try Self.readiness(cluster)
        #expect(later.isReady && later.notes.contains { $0.contains("the end of the cool-down") }, "\(later)")
    }

    @Test func aFreezeIsReportedAndWorkUnderItCausesNoPage() throws {
        let cluster = Cluster.healthy()
        cluster.kill("b")
        cluster.run(for: .seconds(60))
        _ = cluster.ask(.freeze(application: "app", reason: "new disks", duration: nil))
        #expect(try Self.readiness(cluster).obstacles.map(\.remedy).contains("holdfast unfreeze app --reason …"))
        cluster.run(for: .seconds(1200))
        #expect(!cluster.pages.map(\.title).contains(Self.title))
        _ = cluster.ask(.unfreeze(application: "app", reason: "done"))
        cluster.run(for: .seconds(240))
        #expect(!cluster.pages.map(\.title).contains(Self.title), "it may take a moment to come back")
        _ = try #require(cluster.run(atMost: .seconds(180)) { cluster.pages.last?.title == Self.title })
    }

    @Test func aPlanThatAsksAnOperatorFirstIsReady() throws {
        let view = try Self.readiness(Cluster.healthy(.example(mode: .approval)))
        #expect(view.isReady && view.notes == ["region-failure asks an operator first (mode: approval)"])
    }

    @Test func ofTwoApplicationsOnlyTheOneThatIsNotReadyIsNamed() throws {
        let cluster = Cluster.healthy()
        var other = Plan.example()
        (other.application, other.fencing) = ("other", .none)
        other.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        cluster.apply(other)
        cluster.run(for: .seconds(600))
        #expect(cluster.pages.map(\.title) == ["other: a failover would not succeed now"])
        // The end of the incident does not wait for an application that is frozen.
        _ = cluster.ask(.freeze(application: "app", reason: "new disks", duration: nil))
        cluster.restartController()
        cluster.run(for: .seconds(60))
        _ = cluster.ask(.adoptDNS(application: "other", group: "public", override: nil, reason: "ours"))
        _ = try #require(cluster.run(atMost: .seconds(120)) { cluster.pages.last?.severity == .resolved })
    }

    /// The line about the first application ends with the whole line about the second.
    @Test func pageForOneApplicationDoesNotSuppressAnother() {
        let cluster = Cluster.healthy()
        for name: ApplicationID in ["printshop", "shop"] {
            var plan = Plan.example()
            (plan.application, plan.fencing) = (name, .none)
            cluster.apply(plan)
        }
        func isPaged(_ name: String) -> Bool {
            cluster.pages.flatMap(\.details).contains { $0.hasPrefix("\(name): ") }
        }
        cluster.run(for: .seconds(60))
        _ = cluster.ask(.freeze(application: "shop", reason: "new disks", duration: nil))
        cluster.kill("b")
        cluster.run(for: .seconds(900))
        #expect(isPaged("printshop") && !isPaged("shop"), "\(cluster.pages)")
        _ = cluster.ask(.unfreeze(application: "shop", reason: "done"))
        cluster.run(for: .seconds(900))
        #expect(isPaged("shop"), "\(cluster.pages)")
    }

    // MARK: What stops a move

    @Test func aControllerThatWasAwayReportsThatItsLeasesEnded() {
        let cluster = Cluster.healthy()
        cluster.killController()
        cluster.run(for: .seconds(30))
        #expect(cluster.writableRegions.isEmpty)
        cluster.restartController()
        cluster.run(for: .seconds(20))
        let title = "app: writes were refused while no controller renewed the leases"
        let closing = "app: the fence of agent a1 in the active region a was closed for a while"
        #expect(cluster.pages.map(\.title) == [closing, title])
        #expect(cluster.writableRegions == ["a"])
    }

    @Test func aMoveByOperatorsNeedsAdoptedDNSAndAFailoverDoesNot() throws {
        let cluster = Self.withDNS()
        let adopt = "holdfast dns adopt app public --reason …"
        #expect(try Self.readiness(cluster).obstacles.map(\.remedy) == [adopt])
        let request = MoveRequest(kind: .switchover, application: "app", target: nil, reason: "test", dryRun: true)
        let denied = try #require(cluster.ask(.move(request)))
        #expect(denied.outcome == .refused && denied.message.contains(adopt))
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" } != nil)
    }

    @Test func recordsCanBeAdoptedWhileAMoveWaitsForThat() throws {
        let cluster = Self.withDNS()
        cluster.stepResults["dns"] = .refused(reason: "app.example.com A has no token: adopt it first")
        cluster.kill("a")
        let steps = { cluster.controller.cluster.executions["app-1"]?.state.steps ?? [] }
        _ = try #require(
            cluster.run(atMost: .seconds(20)) {
                steps().contains { $0.step.id == "dns" && $0.forward.stage.name == "failed" }
            }
        )
        cluster.adoptDNS("public")
        cluster.run(for: .seconds(1))
        let next = "next: holdfast executions retry app-1 dns --reason …"
        #expect(cluster.answers.last?.outcome == .done && cluster.answers.last?.message.contains(next) == true)
        _ = cluster.ask(.retry("app-1", step: "dns", reason: "adopted"))
        #expect(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" } != nil)
    }
}
