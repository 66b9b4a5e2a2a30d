import Decision
import Domain
import OperatorAPI
import Testing

/// Inputs, manual steps and waits.
@Suite struct OperatorStepTests {
    private static func hook(_ value: String, needs: [StepID] = []) -> Step {
        let parameters: Parameters = [
            "region": "{{target}}", "hook": "deploy", "parameters": .table(["value": .text(value)]),
        ]
        return Step(id: "deploy", action: Action(uses: "hook", with: parameters), needs: needs)
    }

    /// With the step running, and a hook waiting for it.
    private static func running(_ kind: Use<StepKind>, _ parameters: Parameters, outputs: [String] = []) -> Cluster {
        var plan = Plan.example()
        let first = Step(id: "first", action: Action(uses: kind, with: parameters), outputs: outputs)
        let runbook = [first, hook(outputs.map { "{{steps.first.outputs.\($0)}}" }.joined(), needs: ["first"])]
        plan.scenarios.append(
            Scenario(id: "job", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: runbook)
        )
        let cluster = Cluster.healthy(plan)
        cluster.unready = ["a"]
        _ = cluster.ask(RunRequest("job", application: "app", reason: "test", dryRun: false).command)
        cluster.run(for: .seconds(5))
        return cluster
    }

    private static func ending(_ cluster: Cluster, after seconds: Int) -> ExecutionOutcome? {
        cluster.run(for: .seconds(seconds))
        return cluster.controller.cluster.executions["app-1"]?.ending
    }

    @Test func aMovesInputReachesItsHookUnchanged() {
        var plan = Plan.example()
        (plan.scenarios[0].runbook[0], plan.scenarios[0].inputs) = (
            Self.hook("{{inputs.tag}}"), [ScenarioInput(id: "tag")]
        )
        let (cluster, value) = (Cluster.healthy(plan), "$(reboot); '{{target}}'")
        for (inputs, outcome) in [([:], .usage), (["tga": "1"], .usage), (["tag": value], .done)]
            as [([String: String], OperatorAnswer.Outcome)]
        {
            let move = MoveRequest(kind: .switchover, application: "app", target: nil, reason: "test", inputs: inputs)
            #expect(cluster.ask(.move(move))?.outcome == outcome)
        }
        #expect(Self.ending(cluster, after: 20) == .succeeded && cluster.agents["b1"]?.hookParameters["value"] == value)
    }

    @Test func aManualStepGivesItsOutputsAfterARestart() throws {
        let cluster = Self.running(
            "manual",
            ["instructions": "Rent a host.", "checklist": ["paid", "booted"]],
            outputs: ["host"]
        )
        cluster.killController()
        cluster.restartController()
        cluster.run(for: .seconds(15))
        let question = try #require(cluster.controller.cluster.questions.values.first?.question)
        #expect(
            question.text.hasSuffix("Rent a host. Checklist: (1) paid; (2) booted")
                && question.approval.hasSuffix("--input host=…")
        )
        for inputs in [nil, ["host": "…"]] {
            #expect(cluster.ask(.answer(question.id, isApproved: true, reason: "", inputs: inputs))?.outcome == .usage)
        }
        _ = cluster.ask(.answer(question.id, isApproved: true, reason: "", inputs: ["host": "new-1"]))
        #expect(
            Self.ending(cluster, after: 5) == .succeeded && cluster.agents["a1"]?.hookParameters["value"] == "new-1"
        )
    }

    @Test func waitContinuesPastItsTimeoutAndResumesAfterARestart() {
        let cluster = Self.running("wait", ["for": "100s"])
        #expect(Self.ending(cluster, after: 45) == nil)
        cluster.killController()
        cluster.restartController()
        #expect(Self.ending(cluster, after: 45) == nil)
        #expect(Self.ending(cluster, after: 10) == .succeeded)
    }

    @Test func aWaitIgnoresCheckResultsFromBeforeItBegan() {
        let cluster = Self.running("wait", ["check": "ready"])
        #expect(Self.ending(cluster, after: 20) == nil)
        cluster.unready = []
        #expect(Self.ending(cluster, after: 10) == .succeeded)
    }

    @Test(arguments: [["check": "ready"], ["until": "2099-01-01T00:00:00Z"], ["for": "soon"]] as [Parameters])
    func aWaitThatCannotEndFails(parameters: Parameters) {
        let cluster = Self.running("wait", parameters)
        #expect(
            Self.ending(cluster, after: 60) == nil
                && cluster.controller.cluster.executions["app-1"]?.halt?.step.id == "first"
        )
    }

    @Test(
        arguments: [
            (.skip("app-1", step: "first", reason: "enough"), .succeededWithFailures),
            (.abort("app-1", reason: "no"), .aborted),
        ] as [(OperatorCommand, ExecutionOutcome)]
    )
    func anOperatorEndsAWaitAtOnce(command: OperatorCommand, outcome: ExecutionOutcome) {
        let cluster = Self.running("wait", ["for": "1h"])
        _ = cluster.ask(command)
        #expect(Self.ending(cluster, after: 1) == outcome)
    }

    @Test(arguments: [(60, Epoch(1)), (3600, 2)])
    func aFailoverIsGatedByItsScenariosObjective(rpo: Int, epoch: Epoch) {
        var plan = Plan.measured()
        plan.objectives.rpo = .seconds(3660 - rpo)
        plan.scenarios[0].objectives = Objectives(rpo: .seconds(rpo))
        let cluster = Cluster.healthy(plan)
        cluster.gauges = ["b": 600]
        cluster.run(for: .seconds(5))
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        #expect(cluster.epoch == epoch)
    }
}
