import Decision
import Domain
import OperatorAPI
import Testing

/// `holdfast run`: an operator starts a scenario that moves nothing (safety contract, 3.2).
@Suite struct ManualRepairTests {
    private static func plan(mode: Scenario.Mode = .automatic) -> Plan {
        var plan = DegradedScenarioTests.plan
        plan.scenarios[1].mode = mode
        plan.detection.coolDown = .seconds(120)
        return plan
    }

    @discardableResult
    private static func submit(_ scenario: ScenarioID = "mend", of cluster: Cluster, dryRun: Bool = false) throws
        -> OperatorAnswer
    {
        try #require(
            cluster.ask(
                RunRequest(scenario, application: "app", reason: "customers report errors", dryRun: dryRun).command
            )
        )
    }

    private static func runs(_ cluster: Cluster) -> [ExecutionHeader.Kind] {
        cluster.journal.compactMap { if case .execution(.started(let header)) = $0.event { header.kind } else { nil } }
    }

    @Test func itRunsWhileNoCheckSeesAnythingAndNeedsNoApproval() throws {
        let cluster = Cluster.healthy(Self.plan(mode: .approval))
        #expect(try Self.submit(of: cluster, dryRun: true).message == "would run mend in a")
        #expect(Self.runs(cluster).isEmpty)
        #expect(try Self.submit(of: cluster).outcome == .done)
        cluster.run(for: .seconds(5))
        #expect(cluster.controller.cluster.executions["app-1"]?.ending == .succeeded)
        #expect(cluster.epoch == 1 && cluster.writableRegions == ["a"])
    }

    @Test func aFreezeAndAnOpenExecutionDenyIt() throws {
        let cluster = Cluster.healthy(Self.plan())
        for id in ["a1", "a2"] as [AgentID] { cluster.agents[id]?.openHook = .running }
        try Self.submit(of: cluster)
        _ = cluster.ask(.freeze(application: "app", reason: "audit", duration: nil))
        for dryRun in [true, false] {
            let answer = try Self.submit(of: cluster, dryRun: dryRun)
            guard case .run(let view)? = answer.body else { throw CancellationError() }
            #expect(answer.outcome == .refused && view.denials.map(\.gate) == [.freeze, .otherExecution])
        }
        #expect(Self.runs(cluster) == [.manual])
    }

    @Test func itNeverRunsARunbookThatMoves() throws {
        let cluster = Cluster.healthy(Self.plan())
        let answer = try Self.submit("region-failure", of: cluster)
        #expect(answer.outcome == .usage && answer.message.contains("holdfast failover app"))
        #expect(Self.runs(cluster).isEmpty)
    }

    @Test func checksThatAreLateRepeatItOnlyAfterTheCoolDown() throws {
        let cluster = Cluster.healthy(Self.plan())
        try Self.submit(of: cluster)
        cluster.unready = ["a"]
        cluster.run(for: .seconds(110))
        #expect(Self.runs(cluster) == [.manual])
        cluster.run(for: .seconds(30))
        #expect(Self.runs(cluster) == [.manual, .automatic])
    }

    @Test func itAnswersTheQuestionWhetherToRunIt() throws {
        let cluster = Cluster.healthy(Self.plan(mode: .approval))
        cluster.unready = ["a"]
        _ = try #require(cluster.run(atMost: .seconds(60)) { !cluster.controller.cluster.questions.isEmpty })
        try Self.submit(of: cluster)
        cluster.run(for: .seconds(300))
        #expect(cluster.controller.cluster.questions.isEmpty && Self.runs(cluster) == [.manual])
    }

    @Test func theLossOfTheRegionTakesOver() throws {
        let cluster = Cluster.healthy(Self.plan())
        for id in ["a1", "a2"] as [AgentID] { cluster.agents[id]?.openHook = .running }
        try Self.submit(of: cluster)
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" })
    }
}
