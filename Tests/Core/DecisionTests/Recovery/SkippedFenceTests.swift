import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// A spare takes the place of a server whose host is gone: that one must not take writes when it is back (rule S1).
@Suite struct SkippedFenceTests {
    private static let plan: Plan = {
        func step(_ action: DatabaseAction, _ database: String, needs: [StepID] = []) -> Step {
            let parameters: Parameters = ["region": "{{source}}", "database": .text(database)]
            return Step(
                id: StepID(action.rawValue),
                action: Action(uses: Use(DatabaseEngine.postgres.name(of: action)), with: parameters),
                needs: needs
            )
        }
        var plan = DegradedScenarioTests.plan
        let steps = [step(.fence, "main"), step(.promote, "spare", needs: ["fence"])]
        plan.scenarios[plan.scenarios.count - 1].runbook = steps
        return plan
    }()

    private static let skip = OperatorCommand.skip("app-1", step: "fence", reason: "the host is gone")

    /// The host of `main` dies while it is to be fenced.
    private static func losingTheHost() throws -> Cluster {
        let cluster = Cluster.healthy(plan, more: ["a1": ["postgres.fence.main"], "a2": ["postgres.promote.spare"]])
        cluster.agents["a1"]?.openHook = .running
        cluster.unready = ["a"]
        _ = try #require(cluster.run(atMost: .seconds(30)) { cluster.deeds.contains { $0.contains("postgres.fence") } })
        cluster.kill(agent: "a1")
        _ = try #require(
            cluster.run(atMost: .seconds(120)) { cluster.pages.contains { $0.title.contains("an operator") } },
            "\(cluster.pages.map(\.title)) \(cluster.deeds.suffix(9))"
        )
        return cluster
    }

    @Test func itsAgentMustGetNoLeaseAnyMore() throws {
        let cluster = try Self.losingTheHost()
        let refusal = try #require(cluster.ask(Self.skip))
        #expect(refusal.outcome == .refused && refusal.message.contains("holdfast agents drain a1 --reason … first"))
        _ = cluster.ask(.drain(agent: "a1", reason: "gone"))
        #expect(cluster.ask(Self.skip)?.outcome == .refused, "other controllers may just have granted it one")
        cluster.run(for: Self.plan.maxHold + .seconds(5) + LeaseRenewal.maxAge)
        #expect(cluster.ask(Self.skip)?.outcome == .done)
        _ = try #require(cluster.run(atMost: .seconds(5)) { cluster.deeds.contains { $0.contains("promote") } })
        cluster.revive(agent: "a1")
        cluster.run(for: .seconds(60))
        #expect(cluster.agents["a1"]?.mayWrite == false && cluster.agents["a2"]?.mayWrite == true)

        let undrained = cluster.ask(.undrain(agent: "a1", hasRejoined: false, reason: "it is back"))
        #expect(undrained?.outcome == .refused && undrained?.message.contains("database rejoin") == true)
        cluster.restartController()
        cluster.run(for: .seconds(30))
        #expect(cluster.ask(.undrain(agent: "a1", hasRejoined: false, reason: "it is back"))?.outcome == .refused)
        #expect(cluster.agents["a1"]?.mayWrite == false)
        #expect(cluster.ask(.undrain(agent: "a1", hasRejoined: true, reason: "it follows"))?.outcome == .done)
        _ = cluster.ask(.drain(agent: "a1", reason: "new memory"))
        #expect(
            cluster.ask(.undrain(agent: "a1", hasRejoined: false, reason: "done"))?.outcome == .done,
            "that was once"
        )
    }

    @Test func aRestartedControllerDoesNotKnowWhichAgentHasTheServer() throws {
        let cluster = try Self.losingTheHost()
        cluster.restartController()
        cluster.run(for: .seconds(10))
        let refusal = try #require(cluster.ask(Self.skip))
        #expect(refusal.outcome == .refused && refusal.message.contains("drain a1 --reason … first"))
    }
}
