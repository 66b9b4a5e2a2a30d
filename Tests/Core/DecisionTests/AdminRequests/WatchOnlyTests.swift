import Decision
import Domain
import OperatorAPI
import Testing

@Suite struct WatchOnlyTests {
    /// With everything that would act by itself.
    private static func plan(watchOnly: Bool = true, mode: Scenario.Mode = .automatic) -> Plan {
        var plan = Plan.measured(mode: mode)
        plan.watchOnly = watchOnly
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        plan.scenarios.append(
            Scenario(
                id: "restart",
                when: Trigger(verdicts: [.degraded]),
                mode: .automatic,
                movesRegion: false,
                runbook: [plan.scenarios[0].runbook[0]]
            )
        )
        plan.drills = watchOnly ? [Drill(id: "often", scenario: "restart", every: .seconds(10))] : []
        plan.communications.channels.append(Channel(id: "customers", uses: "log"))
        plan.communications.announcements = [Announcement(channel: "customers", text: "down", over: "up")]
        (plan.communications.announcements[0].after, plan.communications.announcements[0].needsApproval) = (
            .zero, false
        )
        return plan
    }

    private static func unfenced(_ plan: Plan = plan(), lag: Double = 5) -> Cluster {
        let cluster = Cluster()
        (cluster.serving, cluster.gauges) = (["a", "b"], ["b": lag])
        for region in ["a", "b", "c"] {
            for number in 1...2 { cluster.addAgent(AgentID("\(region)\(number)"), in: RegionID(region), guarding: nil) }
        }
        cluster.apply(plan)
        cluster.run(for: .seconds(15))
        return cluster
    }

    private func decisions(_ cluster: Cluster) -> [WatchedDecision] {
        guard case .status(let status)? = cluster.ask(.status)?.body else { return [] }
        return status.applications.first?.watched?.map(\.decision) ?? []
    }

    private func expectNoAction(_ cluster: Cluster) {
        #expect(cluster.deeds.isEmpty && cluster.epoch == 1 && !cluster.pagedChannelIDs.contains("customers"))
        #expect(
            !cluster.happened {
                switch $0 {
                case .failover(.proposalOpened), .execution, .question: true
                case _: false
                }
            }
        )
    }

    @Test(arguments: [Scenario.Mode.automatic, .approval]) func eachOutageIsRecordedOnceAndNothingIsDone(
        mode: Scenario.Mode
    ) throws {
        let cluster = Self.unfenced(Self.plan(mode: mode))
        #expect(cluster.pages.isEmpty)
        cluster.kill("a")
        cluster.run(for: .seconds(10))
        cluster.restartController()
        cluster.run(for: .seconds(15))
        let decision = try #require(decisions(cluster).first)
        #expect(decisions(cluster).count == 1 && decision.scenario == "region-failure" && decision.target == "b")
        #expect(decision.heldBy.isEmpty && decision.needsApproval == (mode == .approval))
        #expect(try #require(decision.loss) >= .seconds(5))
        #expect(cluster.pages.contains { $0.title.contains(decision.title) })
        #expect(!cluster.shown.flatMap(\.details).contains { $0.contains("holdfast failover") })
        cluster.revive("a")
        cluster.run(for: .seconds(15))
        cluster.kill("a")
        cluster.run(for: .seconds(10))
        #expect(decisions(cluster).count == 2)
        expectNoAction(cluster)
    }

    @Test func closedGatesAreRecordedAndSoIsTheirOpening() {
        let cluster = Self.unfenced(lag: 2000)
        cluster.kill("a")
        cluster.run(for: .seconds(10))
        cluster.gauges["b"] = 1
        cluster.run(for: .seconds(3))
        #expect(decisions(cluster).map { $0.heldBy.map(\.gate) } == [[.dataLoss], []])
        expectNoAction(cluster)
    }

    @Test func confirmedFencingHoldsOnlyOnceTheRegionIsSilent() {
        var plan = Self.plan()
        plan.fencing = .confirmed
        let cluster = Self.unfenced(plan)
        #expect(cluster.ask(.ready).flatMap(OperatorQuestion<[ReadinessView]>.ready.view)?.first?.obstacles.count == 1)
        cluster.kill("a")
        cluster.run(for: .seconds(10))
        #expect(decisions(cluster).map { $0.heldBy.map(\.gate) } == [[.fencing]])
    }

    @Test func aRepairInPlaceIsOnlyRecorded() {
        var plan = Self.plan()
        plan.checks[1].isCritical = true
        let cluster = Self.unfenced(plan)
        cluster.unready = ["a"]
        cluster.run(for: .seconds(10))
        #expect(decisions(cluster).map(\.title) == ["would have started a repair in place"])
        expectNoAction(cluster)
    }

    @Test func commandsThatWouldActAreRefusedAndReadySaysWhy() throws {
        let cluster = Self.unfenced()
        var move = MoveRequest(kind: .failover, application: "app", target: nil, reason: "")
        let commands: [OperatorCommand] = [
            .move(move), RunRequest("restart", application: "app", reason: "", dryRun: false).command,
            .drill("often", application: "app", reason: ""),
            .adoptDNS(application: "app", group: "public", override: nil, reason: ""),
        ]
        for answer in commands.map({ cluster.ask($0) }) {
            #expect(answer?.outcome == .refused && answer?.message.contains("watch-only") == true)
        }
        move.dryRun = true
        #expect(cluster.ask(.move(move))?.outcome == .done)
        let ready = try #require(cluster.ask(.ready).flatMap(OperatorQuestion<[ReadinessView]>.ready.view)?.first)
        #expect(ready.isWatchOnly == true && !ready.isReady && ready.obstacles.count == 1)
        expectNoAction(cluster)
    }

    @Test func aGuardedApplicationKeepsItsLeasesButNotItsDNSRepairs() {
        let cluster = Cluster.healthy(Self.plan(watchOnly: false))
        cluster.adoptDNS("public")
        cluster.apply(Self.plan())
        (cluster.dns, cluster.repairedDNS) = (.drifted(["elsewhere"]), .asWanted)
        #expect(
            cluster.run(atMost: .seconds(15)) { cluster.writableRegions != ["a"] || cluster.dns == .asWanted } == nil
        )
        #expect(cluster.ask(.declare(application: "app", active: "b", reason: ""))?.outcome == .refused)
        cluster.apply(Self.plan(watchOnly: false))
        #expect(cluster.run(atMost: .seconds(15)) { cluster.dns == .asWanted } != nil)
    }

    @Test func duringAnOutageItNeedsAnOverrideAndWithdrawsTheQuestion() {
        let cluster = Cluster.healthy(.example(mode: .approval))
        cluster.kill("a")
        cluster.run(for: .seconds(10))
        cluster.apply(Self.plan())
        #expect(cluster.answers.last?.outcome == .refused && cluster.controller.cluster.questions.count == 1)
        cluster.apply(Self.plan(), overriding: [.duringOutage])
        #expect(cluster.answers.last?.outcome == .done && cluster.controller.cluster.questions.isEmpty)
    }

    @Test func operatorsDeclareAMoveThatTheyMadeThemselves() {
        let cluster = Self.unfenced()
        cluster.kill("a")
        cluster.run(for: .seconds(10))
        #expect(cluster.ask(.declare(application: "app", active: "b", reason: ""))?.outcome == .done)
        #expect(cluster.run(atMost: .seconds(15)) { cluster.activeRegion == "b" } != nil && cluster.deeds.isEmpty)
    }
}
