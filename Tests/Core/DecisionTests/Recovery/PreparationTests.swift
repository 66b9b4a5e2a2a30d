import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// What can be prepared is done before the old region is fenced, so that a broken deployment interrupts nothing.
@Suite struct PreparationTests {
    /// Deploys before the fence; the last step needs what the deployment printed.
    private static var plan: Plan {
        var plan = Plan.example()
        plan.scenarios[0].runbook[0].prepares = true
        plan.scenarios[0].runbook[0].outputs = ["version"]
        plan.scenarios[0].runbook[3].action.with["url"] = "http://app/{{steps.deploy.outputs.version}}"
        return plan
    }

    /// The same, and an operator has to approve before the fence.
    private static func asking(_ plan: Plan = plan) -> Plan {
        var plan = plan
        let question = Action(uses: "approval", with: ["question": "go on?"])
        plan.scenarios[0].runbook.append(Step(id: "ask", action: question, timeout: .seconds(3600), prepares: true))
        return plan
    }

    private static func cluster(_ plan: Plan = plan) -> Cluster {
        let cluster = Cluster.healthy(plan)
        for agent in cluster.agents.values { agent.hookEnding = .succeeded(outputs: ["version": "7"]) }
        return cluster
    }

    @discardableResult
    private static func submit(_ cluster: Cluster, dryRun: Bool = false) throws -> MoveView {
        let request = MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works", dryRun: dryRun)
        let answer = try #require(cluster.ask(.move(request)))
        #expect(answer.outcome == .done, "\(answer.message)")
        guard case .move(let view)? = answer.body else { throw Missing() }
        return view
    }

    private struct Missing: Error {}

    private static func execution(_ cluster: Cluster, _ id: ExecutionID) -> ExecutionState? {
        cluster.controller.cluster.executions[id]?.state
    }

    private static func ending(_ cluster: Cluster, _ id: ExecutionID) -> ExecutionOutcome? {
        cluster.controller.cluster.executions[id]?.ending
    }

    private static func hasProposed(_ cluster: Cluster) -> Bool {
        cluster.happened { if case .failover(.proposalOpened) = $0 { true } else { false } }
    }

    private static func answerQuestion(_ cluster: Cluster) throws {
        let question = try #require(cluster.controller.cluster.questions.keys.first)
        #expect(cluster.ask(.answer(question, isApproved: true, reason: "go"))?.outcome == .done)
    }

    @Test func theOldRegionWritesUntilTheTargetIsPrepared() throws {
        let cluster = Self.cluster()
        let view = try Self.submit(cluster)
        #expect(view.preparation == "app-1" && view.proposal == nil && view.stepsBeforeFence == ["deploy"])
        while Self.ending(cluster, "app-1") == nil {
            #expect(cluster.writableRegions == ["a"] && !Self.hasProposed(cluster))
            cluster.run(for: .milliseconds(20))
        }
        #expect(Self.hasProposed(cluster), "in the same transaction")
        _ = try #require(cluster.run(atMost: .seconds(20)) { Self.ending(cluster, "app-2") != nil })
        #expect(Self.ending(cluster, "app-2") == .succeeded, "the output of the deployment is known")
        #expect(
            cluster.deeds == [
                "run hook deploy on b1 epoch 1", "dns.failover dns epoch 2", "http.verify smoke epoch 2",
            ]
        )
        let steps = cluster.controller.cluster.executions["app-2"]?.view(at: cluster.moment).steps
        #expect(steps?.first?.state == .succeeded && steps?.first?.reason == "done earlier")
        #expect(cluster.pages.map(\.title) == ["app runs in b (app-2, succeeded)"])
    }

    @Test func aDryRunReportsWhatRunsBeforeTheFence() throws {
        let cluster = Self.cluster()
        let view = try Self.submit(cluster, dryRun: true)
        #expect(view.stepsBeforeFence == ["deploy"] && view.preparation == nil)
        cluster.run(for: .seconds(5))
        #expect(cluster.deeds.isEmpty)
    }

    @Test func aFailoverPreparesNothing() throws {
        let cluster = Self.cluster()
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" })
        #expect(cluster.deeds.first == "run hook deploy on b1 epoch 2")
        #expect(Self.execution(cluster, "app-1")?.header.prepared == nil)
    }

    @Test func aBrokenDeploymentLeavesTheOldRegionActiveUntilItIsRepaired() throws {
        let cluster = Self.cluster()
        for agent in cluster.agents.values { agent.hookEnding = .failed(exitCode: 3, summary: "disk full") }
        try Self.submit(cluster)
        cluster.run(for: .seconds(30))
        #expect(cluster.writableRegions == ["a"] && cluster.epoch == 1 && !Self.hasProposed(cluster))
        let page = try #require(cluster.pages.first { $0.title == "app-1: deploy needs an operator" })
        #expect(page.details.contains("app is still active in a: nothing was fenced"))
        let waits = cluster.controller.cluster.executions["app-1"]?.view(at: cluster.moment).waitingFor.first
        #expect(waits?.contains("a stays active") == true, "\(waits ?? "")")

        for agent in cluster.agents.values { agent.hookEnding = .succeeded(outputs: ["version": "7"]) }
        #expect(cluster.ask(.retry("app-1", step: "deploy", reason: "disk is free"))?.outcome == .done)
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" })
        cluster.run(for: .seconds(5))
        #expect(!cluster.controller.cluster.incidents.values.contains { $0.resolvedAt == nil })
    }

    @Test func anAbortedPreparationNamesTheNextCommand() throws {
        let cluster = Self.cluster(Self.asking())
        try Self.submit(cluster)
        cluster.run(for: .seconds(2))
        #expect(cluster.ask(.abort("app-1", reason: "not today"))?.outcome == .done)
        cluster.run(for: .seconds(5))
        let page = try #require(cluster.pages.first { $0.title == "app was not moved to b (app-1, aborted)" })
        #expect(page.details.contains("app is still active in a: nothing was fenced"))
        #expect(page.details.contains { $0.contains("holdfast switchover app --to b --reason") })
        #expect(page.severity == .note, "customers are served: no page is needed")
        #expect(cluster.writableRegions == ["a"] && !Self.hasProposed(cluster))
    }

    @Test func aGateThatClosesDuringThePreparationKeepsTheOldRegion() throws {
        let cluster = Self.cluster(Self.asking())
        try Self.submit(cluster)
        cluster.unready = ["b"]
        cluster.run(for: .seconds(10))
        try Self.answerQuestion(cluster)
        cluster.run(for: .seconds(5))
        #expect(cluster.writableRegions == ["a"] && !Self.hasProposed(cluster))
        let page = try #require(cluster.pages.first { $0.title == "app was not moved to b (app-1, aborted)" })
        let remedy = "accept it with --override readiness"
        #expect(page.details.first == "denied: readiness: checks of b are down: ready (\(remedy))")
    }

    @Test func readySaysWhatAgentsSeeInATargetThatIsNotReady() throws {
        let cluster = Self.cluster(Self.asking())
        func faults() throws -> [String] {
            guard case .readiness(let views)? = cluster.ask(.ready)?.body else { throw CancellationError() }
            return views.flatMap { $0.notes }.filter { $0.hasPrefix("app in b ") }
        }
        #expect(try faults().isEmpty)
        cluster.unready = ["b"]
        cluster.run(for: .seconds(20))
        #expect(
            try faults().first
                == "app in b fails the check ready; agent b1: ready down, refused; agent b2: ready down, refused"
        )
    }

    @Test func theLossOfTheOldRegionTakesOver() throws {
        let cluster = Self.cluster(Self.asking())
        try Self.submit(cluster)
        cluster.run(for: .seconds(2))
        cluster.kill("a")
        let took = try #require(cluster.run(atMost: .seconds(20)) { cluster.epoch == 2 })
        #expect(took < .seconds(7), "as fast as any other")
        #expect(Self.ending(cluster, "app-1") == .aborted)
        #expect(Self.execution(cluster, "app-2")?.header.kind == .automatic)
        #expect(
            !cluster.pages.contains { $0.title.contains("held") || $0.details.joined().contains("request the move") }
        )
    }

    /// They see what no check sees, and must not have to end a preparation first.
    @Test func aFailoverThatAnOperatorRequestsTakesOver() throws {
        let cluster = Self.cluster(Self.asking())
        try Self.submit(cluster)
        cluster.run(for: .seconds(2))
        let failover = MoveRequest(kind: .failover, application: "app", target: "b", reason: "smoke in the hall")
        let answer = cluster.ask(.move(failover))
        #expect(answer?.outcome == .done, "\(answer?.message ?? "")")
        _ = try #require(cluster.run(atMost: .seconds(10)) { cluster.epoch == 2 })
        #expect(Self.ending(cluster, "app-1") == .aborted)
        #expect(!cluster.pages.contains { $0.details.joined().contains("request the move") })
    }

    @Test func aSecondPlannedMoveIsRefusedMeanwhile() throws {
        let cluster = Self.cluster(Self.asking())
        try Self.submit(cluster)
        let again = MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works")
        #expect(cluster.ask(.move(again))?.outcome == .refused)
        #expect(Self.ending(cluster, "app-1") == nil)
    }

    @Test func aRepairOfTheOldRegionGoesFirst() throws {
        let cluster = Self.cluster(Self.asking(DegradedScenarioTests.plan))
        try Self.submit(cluster)
        cluster.unready = ["a"]
        _ = try #require(cluster.run(atMost: .seconds(30)) { Self.ending(cluster, "app-2") == .succeeded })
        #expect(Self.execution(cluster, "app-2")?.header.scenario == "mend")
        #expect(Self.ending(cluster, "app-1") == .aborted)
    }

    /// S4: it dies after each of its commits in turn, before anything that rests on it.
    @Test(arguments: 1...10) func aControllerThatDiesAfterAnyCommitFinishesTheMove(commit: Int) throws {
        let cluster = Self.cluster()
        cluster.crashAfterCommit = cluster.commits + commit
        _ = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works")))
        cluster.run(for: .seconds(8))
        cluster.restartController()
        _ = cluster.run(atMost: .seconds(60)) { Self.ending(cluster, "app-2") == .succeeded }
        #expect(Self.ending(cluster, "app-2") == .succeeded, "\(cluster.pages.map { "\($0.title) \($0.details)" })")
        #expect(cluster.deeds.count { $0.hasPrefix("run hook deploy") } == 1, "\(cluster.deeds)")
        #expect(cluster.epoch == 2 && cluster.dnsRegion == "b")
    }

    /// Where no customers are served, a preparation gains nothing.
    @Test func aMoveFromARegionThatWasNeverActivatedWaitsForNothing() throws {
        let cluster = Self.cluster()
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.hookEnding = .failed(exitCode: 1, summary: "no") }
        _ = cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: "b", reason: "fire")))
        _ = try #require(
            cluster.run(atMost: .seconds(20)) { cluster.pages.contains { $0.title.contains("an operator") } }
        )
        _ = cluster.ask(.abort("app-1", reason: "enough"))
        cluster.run(for: .seconds(5))
        let answer = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: "a", reason: "back")))
        guard case .move(let view)? = answer?.body else { throw Missing() }
        #expect(view.proposal != nil && view.preparation == nil, "\(answer?.message ?? "")")
    }
}
