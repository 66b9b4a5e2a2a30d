import Domain
import OperatorAPI
import Runbook
import Testing

@testable import Decision

struct StatelessFenceTests {
    private let fence = FenceDescription(application: "app", kind: "stateless", bound: .milliseconds(1))

    private func statelessCluster() -> Cluster {
        let cluster = Cluster.healthy()
        for agent in cluster.agents.keys.sorted() { cluster.introduce(agent) { $0.fenceKind = "stateless" } }
        return cluster
    }

    @Test func anApplicationWithoutAStoreFailsOverAutomatically() {
        let cluster = statelessCluster()
        cluster.run(for: .seconds(1))
        cluster.isolate("a")
        #expect(cluster.run(atMost: .seconds(60)) { cluster.activeRegion == "b" } != nil)
    }

    /// Rule S1. Lint has passed long ago, and the next leader never hears the source.
    @Test(arguments: [false, true], [false, true])
    func aStoreThatAgentsShowHoldsTheFailover(isDatabase: Bool, hasNewLeader: Bool) {
        let cluster = statelessCluster()
        cluster.introduce("b1") {
            if isDatabase {
                $0.databases = [DatabaseDescription(name: "main", application: nil)]
            } else {
                $0.fenceKind = "nftables"
            }
        }
        cluster.run(for: .seconds(1))
        cluster.isolate("a")
        if hasNewLeader { cluster.restartController() }
        cluster.run(for: .seconds(60))
        #expect(cluster.activeRegion == "a")
        #expect(cluster.pages.contains { $0.details.contains { $0.contains("stateless fence stops no writes") } })
    }

    @Test(
        arguments: [
            ("postgres.promote", true), ("files.promote", true), ("backup.restore", true), ("service.scale", false),
        ] as [(Use<StepKind>, Bool)]
    )
    func stepsOnAStoreRuleItOut(step: Use<StepKind>, isRefused: Bool) {
        var plan = Plan.example()
        plan.scenarios[0].runbook.append(Step(id: "more", action: Action(uses: step)))
        expect(plan, isRefused: isRefused)
    }

    @Test(arguments: [Plan.measured(), .withDatabase()])
    func checksOfAStoreRuleItOut(plan: Plan) { expect(plan, isRefused: true) }

    private func expect(_ plan: Plan, isRefused: Bool) {
        var agent = AgentView(id: "a1", region: "a", waitingSince: .boot)
        agent.take(AgentHello(process: 1, version: "test", hooks: [], fences: [fence]), at: .boot)
        #expect(agent.hasSoundFence(for: plan) != isRefused)
        let facts = LintFacts(agents: [LintFacts.Agent(id: "a1", region: "a", hooks: [], fence: fence)])
        #expect(Lint.findings(in: plan, facts: facts).contains { $0.code == .badFence } == isRefused)
    }
}
