import Decision
import Domain
import Runbook
import Testing

/// A scenario that repairs a region in its place (safety contract, 3.2).
@Suite struct DegradedScenarioTests {
    /// `ready` counts for the verdict, and is seen from inside only. If it stays down for 10 s more, it is repaired.
    static let plan: Plan = {
        var plan = Plan.example()
        plan.checks[1].isCritical = true
        plan.scenarios.append(
            Scenario(
                id: "mend",
                when: Trigger(verdicts: [.degraded], standing: .seconds(10)),
                mode: .automatic,
                movesRegion: false,
                runbook: [
                    Step(id: "mend", action: Action(uses: "hook", with: ["region": "{{source}}", "hook": "deploy"]))
                ]
            )
        )
        return plan
    }()

    private static func hasStarted(_ cluster: Cluster) -> Bool {
        cluster.happened { if case .execution(.started) = $0 { true } else { false } }
    }

    @Test func itStartsWhenTheVerdictItselfHasStoodForItsTime() throws {
        let cluster = Cluster.healthy(Self.plan)
        cluster.unready = ["a"]
        let judged = try #require(cluster.run(atMost: .seconds(10)) { cluster.verdict("a") == .degraded })
        #expect(judged > Self.plan.detection.confirm)
        let waited = try #require(cluster.run(atMost: .seconds(20)) { Self.hasStarted(cluster) })
        #expect(waited > .milliseconds(9900))
    }

    @Test func itStartsAlsoWhenTheControllerIsAnotherProcessSince() throws {
        let cluster = Cluster.healthy(Self.plan)
        cluster.unready = ["a"]
        _ = try #require(cluster.run(atMost: .seconds(10)) { cluster.verdict("a") == .degraded })
        cluster.killController()
        cluster.restartController()
        let waited = try #require(cluster.run(atMost: .seconds(30)) { Self.hasStarted(cluster) })
        #expect(waited > .milliseconds(9900))
    }

    @Test func aShortFaultStartsNoRepair() {
        let cluster = Cluster.healthy(Self.plan)
        cluster.unready = ["a"]
        cluster.run(for: .seconds(8))
        cluster.unready = []
        cluster.run(for: .seconds(60))
        #expect(!Self.hasStarted(cluster))
    }

    /// As a spare of the database that only the home region has.
    @Test func aRunbookWithoutAnAgentForItsHookIsNotStarted() {
        let cluster = Cluster.healthy(Self.plan)
        for agent in ["a1", "a2"] as [AgentID] {
            cluster.kill(agent: agent)
            cluster.agents[agent]?.hooks = []
            cluster.revive(agent: agent)
        }
        cluster.unready = ["a"]
        cluster.run(for: .seconds(60))
        #expect(!Self.hasStarted(cluster))
        let reported = cluster.pages.filter { "\($0.title) \($0.details)".contains("mend cannot repair a") }
        #expect(reported.count == 1, "\(cluster.pages.map(\.title))")
    }

    @Test func aRegionThatFailsMeanwhileIsFailedOverAllTheSame() throws {
        let cluster = Cluster.healthy(Self.plan)
        for id in ["a1", "a2"] as [AgentID] { cluster.agents[id]?.openHook = .running }
        cluster.unready = ["a"]
        _ = try #require(cluster.run(atMost: .seconds(30)) { Self.hasStarted(cluster) })
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" })
        #expect(cluster.controller.cluster.executions["app-1"]?.ending == .aborted)
    }

    /// As a CDN that fails for all regions when one of them does.
    @Test(arguments: [true, false])
    func aCheckOnlyForTheActiveRegionHoldsNoFailover(isOnlyForActive: Bool) {
        var plan = Self.plan
        plan.checks[1].isOnlyForActive = isOnlyForActive
        let cluster = Cluster.healthy(plan)
        cluster.unready = ["a", "b"]
        cluster.run(for: .seconds(8))
        #expect(cluster.verdict("a") == .degraded)
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        #expect(cluster.activeRegion == (isOnlyForActive ? "b" : "a"))
    }
}
