import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// A planned move is all or nothing (safety contract, 3.12).
@Suite struct PlannedMoveTests {
    private let cluster: Cluster
    private let request = MoveRequest(kind: .switchover, application: "app", target: "b", reason: "patch")

    init() {
        var plan = Plan.postgres()
        plan.scenarios[1].maxDowntime = .seconds(10)
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        cluster = Cluster.withPostgres(plan)
        cluster.adoptDNS("public")
        cluster.run(for: .seconds(1))
    }

    private var proposals: ProposalNumber? { cluster.controller.cluster.applications["app"]?.lastProposal }

    /// Requests the move while the agents make test writes, and runs `meanwhile` until it is answered.
    private func answer(meanwhile: () -> Void) throws -> OperatorAnswer {
        cluster.logs["a"]?[.testWrites] = 1
        cluster.run(for: .seconds(2))
        let before = cluster.answers.count
        _ = cluster.ask(.move(request))
        let took = cluster.run(atMost: .seconds(20)) {
            meanwhile()
            return cluster.answers.count > before
        }
        try #require(took != nil)
        return cluster.answers[before]
    }

    private func write(replicating: Bool) {
        cluster.logs["a"]?[.end, default: 0] += 8
        let end = cluster.logs["a"]?[.end]
        if replicating { cluster.logs["b"]?[.received] = end }
    }

    private func hangInPromotion() {
        cluster.agents["b1"]?.openHook = .running
        _ = cluster.ask(.move(request))
        cluster.run(for: .seconds(3))
        cluster.logs["a"] = [.end: 5000, .timeline: 1, .fenced: 1]
        #expect(cluster.deeds.contains("run hook postgres.promote.main on b1 epoch 2"))
    }

    @Test func moveBeginsOnceAFreshWriteHasArrived() throws {
        #expect(try answer { write(replicating: true) }.outcome == .done)
        #expect(proposals == 1)
    }

    @Test func writeThatIsNotReplayedIsNoProof() throws {
        cluster.logs["b"]?[.replayed] = 8
        #expect(try answer { write(replicating: true) }.message.contains("yet to replay"))
        #expect(proposals == 0)
        cluster.logs["b"]?[.replayed] = 1e9
        #expect(try answer { write(replicating: true) }.outcome == .done)
    }

    @Test func standbyThatWasCurrentAMomentAgoIsNoProof() throws {
        let answer = try answer { write(replicating: false) }
        #expect(answer.outcome == .refused && answer.message.contains("a test write did not reach"))
        #expect(proposals == 0 && cluster.writableRegions == ["a"])
    }

    @Test(arguments: [
        DNSClockReading.unseen, .refused("the zone is frozen"),
        .ahead(.zero, findings: DNSFindings(obstacles: ["SERVFAIL"])),
    ])
    func nameServerThatHasJustFailedRefusesTheMove(reading: DNSClockReading) throws {
        cluster.dnsKey = reading
        let answer = try answer { write(replicating: true) }
        #expect(answer.outcome == .refused && answer.message.contains("DNS public"))
        #expect(proposals == 0)
    }

    @Test func standbyThatItsAgentCannotQueryIsNotReady() throws {
        var plan = Plan.postgres()
        plan.checks[plan.checks.count - 1].uses = "postgres.replication"
        let cluster = Cluster.withPostgres(plan)
        for isLockedOut in [false, true, false] {
            cluster.unrunnable = isLockedOut ? ["lag"] : []
            cluster.run(for: .seconds(10))
            #expect(try cluster.readiness().obstacles.contains { $0.code == .serverMisconfigured } == isLockedOut)
        }
    }

    @Test func deniedDrillDoesNotKeepWritingToTheZone() throws {
        var plan = try #require(cluster.controller.cluster.applications["app"]?.plan)
        let window = WeeklyWindow("Tue 22:31-23:30")
        plan.drills = [
            Drill(
                id: "trip",
                scenario: "switchover",
                every: .seconds(365 * 86_400),
                window: window,
                stay: .seconds(60),
                approval: false
            )
        ]
        cluster.logs["a"]?[.testWrites] = 1
        cluster.logs["b"]?[.replayed] = 1
        cluster.apply(plan)
        cluster.run(for: .seconds(5))
        let before = cluster.dnsKeyProbes.count
        cluster.run(for: .seconds(70))
        #expect(proposals == 0 && cluster.dnsKeyProbes.count == before)
        cluster.logs["b"]?[.replayed] = nil
        _ = cluster.run(atMost: .seconds(30)) {
            write(replicating: true)
            return proposals == 1
        }
        #expect(proposals == 1 && cluster.dnsKeyProbes.count == before + 1)
    }

    @Test func periodicPreflightDoesNotReplaceTheTestWrite() throws {
        let state = try #require(cluster.controller.cluster.applications["app"])
        cluster.dnsKey = .ahead(.zero, findings: DNSFindings(obstacles: ["SERVFAIL"]))
        let answer = try answer {
            cluster.handle(.dnsClockMeasured(state.dnsTask(for: state.plan.dns[0]), .ahead(.zero)))
            write(replicating: true)
        }
        #expect(answer.outcome == .refused && proposals == 0)
    }

    @Test func oneLostAnswerOfTheNameServerRefusesNoMove() throws {
        let (before, end) = (cluster.dnsKeyProbes.count, cluster.now + .seconds(4))
        let answer = try answer {
            cluster.dnsKey = cluster.now < end ? .unseen : nil
            write(replicating: true)
        }
        #expect(answer.outcome == .done && cluster.dnsKeyProbes.count == before + 2)
    }

    @Test func reportsFromAnotherHostDoNotProveThatTheTargetCanBePromoted() throws {
        cluster.introduce("b2") { $0.hooks += DatabaseAction.promote.hooks(for: "main") }
        let answer = try answer {
            cluster.kill(agent: "b1")
            write(replicating: true)
        }
        #expect(answer.outcome == .refused && proposals == 0)
    }

    @Test func failingDNSStepPagesOnceTheBudgetIsSpent() throws {
        var plan = Plan.postgres()
        plan.scenarios[1].maxDowntime = .seconds(10)
        let index = try #require(plan.scenarios[1].runbook.firstIndex { $0.action.uses == "dns.failover" })
        plan.scenarios[1].runbook[index].retry.attempts = 20
        let cluster = Cluster.withPostgres(plan)
        _ = cluster.ask(.move(request))
        _ = cluster.run(atMost: .seconds(40)) {
            cluster.stepResults[plan.scenarios[1].runbook[index].id] = .failed(reason: "no answer")
            return false
        }
        #expect(cluster.pages.count { $0.title.contains("DNS may still point to a") } == 1)
    }

    @Test(arguments: [true, false]) func readOnlySourceNeedsAConnectedStandby(isConnected: Bool) throws {
        cluster.logs["b"]?[.stopped] = isConnected ? nil : 1
        #expect(try answer {}.outcome == (isConnected ? .done : .refused))
    }

    @Test(arguments: ["answers", "hangs", "new leader"]) func unpromotedTargetIsRolledBackAndOperatorsLearnWhy(
        target: String
    ) throws {
        hangInPromotion()
        if target == "hangs" { cluster.logs["b"] = [.standby: 1] }
        if target == "new leader" { cluster.restartController() }
        let took = cluster.run(atMost: .seconds(30)) {
            #expect(cluster.writableRegions.count <= 1)
            return cluster.dnsRegion == "a"
        }
        try #require(took != nil, "\(cluster.journal.suffix(6).map(\.event.summary))")
        #expect(cluster.epoch == 3 && cluster.agents["a1"]?.hookParameters["rollback"] == "true")
        #expect(cluster.pages.flatMap(\.details).contains { $0.contains("b was not promoted within 10s") })
    }

    @Test func noOtherAgentPromotesAServerWhoseOwnAgentIsGone() throws {
        cluster.introduce("b2") { $0.hooks += DatabaseAction.promote.hooks(for: "main") }
        _ = cluster.ask(.move(request))
        try #require(cluster.run(atMost: .seconds(5)) { cluster.epoch == 2 } != nil)
        cluster.kill(agent: "b1")
        #expect(cluster.run(atMost: .seconds(30)) { cluster.dnsRegion == "a" } != nil)
        #expect(!cluster.deeds.contains { $0.hasPrefix("run hook postgres.promote.main on b") })
    }

    @Test func haltedMoveAnnouncesItsRollback() throws {
        cluster.agents["b1"]?.hookEnding = .failed(exitCode: 1, summary: "no space left on device")
        _ = cluster.ask(.move(request))
        cluster.run(for: .seconds(8))
        #expect(try #require(cluster.briefing?.waitsFor).contains("automatic rollback without loss 10s"))
    }

    @Test func promotionThatWinsTheRaceIsKept() throws {
        hangInPromotion()
        try #require(cluster.run(atMost: .seconds(10)) { proposals == 2 } != nil)
        cluster.logs["b"] = [.end: 5200, .timeline: 2, .fork: 5000]
        cluster.run(for: .seconds(15))
        #expect(cluster.epoch == 2 && proposals == 2 && cluster.writableRegions == ["b"])
        #expect(cluster.controller.cluster.executions["app-1"]?.state.phase == .forward)
    }

    @Test func silentTargetIsLeftToAnOperatorWhoIsPaged() {
        hangInPromotion()
        cluster.kill(agent: "b1")
        cluster.run(for: .seconds(25))
        #expect(cluster.epoch == 2)
        #expect(cluster.pages.count { $0.title.contains("cannot be rolled back automatically") } == 1)
    }

    @Test func statusRecommendsRetryingAPromotionThatIsInDoubt() {
        hangInPromotion()
        cluster.logs["b"] = [.end: 5200, .timeline: 2, .fork: 5000]
        cluster.introduce("b1") { $0.openHook = .interrupted }
        cluster.run(for: .seconds(40))
        #expect(cluster.briefing?.headline.hasSuffix("may or may not have run") == true)
        #expect(cluster.briefing?.next.command.hasPrefix("holdfast executions retry app-1 promote") == true)
    }

    @Test func agentThatIsLostJustAfterThePromotionPagesDuringTheMove() {
        hangInPromotion()
        cluster.logs["b"] = [.end: 5200, .timeline: 2, .fork: 5000]
        cluster.run(for: .seconds(3))
        cluster.kill(agent: "b1")
        cluster.run(for: .seconds(30))
        #expect(cluster.pages.contains { $0.title.contains("fences closed after the loss of b1") })
    }

    @Test func onlyABareDatabaseMoveHasADefaultBudget() {
        var plan = Plan.postgres()
        #expect(plan.scenarios.map(plan.downtimeBudget) == [nil, .seconds(60)])
        plan.scenarios[1].runbook[0].action.uses = "hook"
        #expect(plan.downtimeBudget(of: plan.scenarios[1]) == nil)
    }
}
