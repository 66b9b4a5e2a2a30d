import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

@Suite struct SecretInputTests {
    private let given = ["pw": "hunter2"]

    /// The move prepares with a hook that takes the secret, and `job` runs that hook twice.
    private var plan: Plan {
        var (plan, input) = (Plan.example(), ScenarioInput(id: "pw"))
        input.isSecret = true
        let action = Action(
            uses: "hook",
            with: ["region": "{{target}}", "hook": "deploy", "parameters": .table(["url": "a:{{inputs.pw}}@b"])]
        )
        var steps = [Step(id: "deploy", action: action), Step(id: "again", action: action, needs: ["deploy"])]
        steps[1].onFailure = .continue
        plan.scenarios[0].runbook.replaceSubrange(0...0, with: steps)
        plan.scenarios[0].runbook[0].prepares = true
        plan.scenarios.append(
            Scenario(id: "job", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: steps)
        )
        for index in plan.scenarios.indices { plan.scenarios[index].inputs = [input] }
        return plan
    }

    private func job(_ inputs: [String: String], dryRun: Bool = false) -> OperatorCommand {
        var command = RunRequest("job", application: "app", reason: "test", dryRun: dryRun).command
        command.inputs = inputs
        return command
    }

    private func expectOnlyHooksGetIt(on agent: AgentID, in cluster: Cluster) {
        cluster.run(for: .seconds(20))
        let runs = cluster.agents[agent]?.requests.filter { $0.purpose == .run } ?? []
        #expect(runs.map { $0.parameters["url"] } == ["a:hunter2@b", "a:hunter2@b"])
        #expect(runs.allSatisfy { $0.secrets == ["hunter2"] && !$0.lacksSecrets })
        #expect(cluster.controller.cluster.executions.values.allSatisfy { $0.ending == .succeeded })
        #expect(!"\(cluster.journal) \(cluster.notified) \(cluster.answers)".contains("hunter2"))
    }

    @Test func aMoveKeepsItsSecretFromPreparationToEnd() {
        let cluster = Cluster.healthy(plan)
        _ = cluster.ask(
            .move(MoveRequest(kind: .switchover, application: "app", target: "b", reason: "", inputs: given))
        )
        expectOnlyHooksGetIt(on: "b1", in: cluster)
    }

    @Test func refusedCommandsAndDryRunsReplaceNoSecret() {
        let cluster = Cluster.healthy(plan)
        let commands = [job([:]), job([:], dryRun: true), job(given), job(["pw": "other"])]
        #expect(commands.map { cluster.ask($0)?.outcome } == [.usage, .done, .done, .refused])
        expectOnlyHooksGetIt(on: "a1", in: cluster)
        #expect(cluster.controller.cluster.withoutSecrets(job(["pw": "1", "to": "2"])) == job(["to": "2"]))
    }

    @Test func aNewLeaderAsksAgainAndSkipsNoStep() throws {
        let cluster = Cluster.healthy(plan)
        _ = cluster.ask(job(given))
        cluster.run(for: .milliseconds(50))
        for seconds in [15, 70] {
            cluster.restartController()
            cluster.run(for: .seconds(seconds))
        }
        let inspection = try #require(cluster.agents["a1"]?.requests.last)
        #expect(inspection.purpose == .inspect && inspection.lacksSecrets)
        let outcomes = [nil, given].map {
            cluster.ask(.answer("app-1-again-1", isApproved: true, reason: "", inputs: $0))?.outcome
        }
        #expect(outcomes == [.usage, .done])
        expectOnlyHooksGetIt(on: "a1", in: cluster)
    }

    @Test func thePlanIsRefusedWhileAControllerIsOlder() {
        var bench = LeaderBench()
        bench.join("c3", reading: JournalKinds.required - 1, lacking: [])
        #expect(bench.offer(plan)?.message.contains("c3: its holdfast-controller is too old") == true)
    }
}
