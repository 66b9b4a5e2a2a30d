import Decision
import Domain
import Runbook
import Testing

/// An effect or answer that rests on a record waits until the record is stored (rule S4).
@Suite struct OrderOfCommitTests {
    @Test func checksOfAPlanReachNoAgentBeforeThePlanIsStored() {
        let cluster = Cluster.healthy()
        var machine = cluster.controller
        let offer = PlanOffer(plan: .example(), findings: [], source: "", reason: "test", dryRun: false)
        _ = machine.handle(.planOffered(1, by: "ada", offer), at: cluster.moment)
        let report = AgentMessage.report(AgentReport(process: 1, number: 1000))
        let outcome = machine.handle(.agentMessageReceived("b1", "b", report), at: cluster.moment)
        #expect(!outcome.immediate.contains { $0.isAssignment })
        #expect(outcome.afterCommit.contains { $0.isAssignment })
    }

    /// After a restore all agents ask for their checks at once, and those that come first must not get the checks of others.
    @Test func checksWaitForTheAgentThatHasTheDatabase() throws {
        let hook = DatabaseEngine.postgres.hook(.promote, for: "main")
        let cluster = Cluster.healthy(.withDatabase(), more: ["a2": [hook], "b2": [hook]])
        let owner = try #require(cluster.agents["b2"]).hello
        cluster.kill(agent: "b2")
        cluster.restartController()
        var machine = cluster.controller
        func checks(for number: ReportNumber) -> [CheckID]? {
            let report = AgentMessage.report(AgentReport(process: 1, number: number))
            let outcome = machine.handle(.agentMessageReceived("b1", "b", report), at: cluster.moment)
            return (outcome.immediate + outcome.afterCommit).compactMap(\.assignedChecks).first
        }
        #expect(checks(for: 1000) == nil)
        _ = machine.handle(.agentConnected("b2", "b"), at: cluster.moment)
        _ = machine.handle(.agentMessageReceived("b2", "b", .hello(owner)), at: cluster.moment)
        let assigned = try #require(checks(for: 1001))
        #expect(!assigned.isEmpty && !assigned.contains("db"))
    }

    /// The request may still await its record: an agent queried before it gets the request knows nothing of it.
    @Test func anAgentIsAskedAboutAHookOnlyAfterItWasGivenIt() throws {
        let cluster = Cluster.healthy()
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.deeds.contains { $0.hasPrefix("run hook") } })
        var machine = cluster.controller
        let hello = try #require(cluster.agents["b1"]).hello
        let outcome = machine.handle(.agentMessageReceived("b1", "b", .hello(hello)), at: cluster.moment)
        #expect(!outcome.immediate.contains { $0.isInspection })
        #expect(outcome.afterCommit.contains { $0.isInspection })
    }
}

extension ControllerMachine.Effect {
    fileprivate var isAssignment: Bool { if case .send(.assignment, _) = self { true } else { false } }

    fileprivate var assignedChecks: [CheckID]? {
        if case .send(.assignment(let assignment), _) = self { assignment.checks.map(\.check) } else { nil }
    }

    fileprivate var isInspection: Bool {
        if case .send(.hookOrder(let request), _) = self { request.purpose == .inspect } else { false }
    }
}
