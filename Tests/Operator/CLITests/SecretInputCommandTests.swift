import Domain
import OperatorAPI
import Testing

@testable import Client
@testable import OperatorFixtures

struct SecretInputCommandTests {
    private let arguments = ["run", "printapp", "job", "--reason", "x"]
    private let controller = FakeController { command in
        switch command {
        case .status: return OperatorAnswer(.done, "", body: .status(Samples.calm))
        case .showPlan:
            var (plan, input) = (Samples.plan, ScenarioInput(id: "db-pw"))
            input.isSecret = true
            plan.scenarios = [
                Scenario(id: "job", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: [])
            ]
            plan.scenarios[0].inputs = [input]
            return OperatorAnswer(.done, "", body: .plan(PlanView(version: 1, source: "", plan: plan)))
        case .runWithOptions(let run) where run.dryRun:
            let view = RunView(
                application: "printapp",
                scenario: "job",
                region: "us-east-1",
                steps: [],
                changes: [],
                denials: [],
                obstacles: []
            )
            return OperatorAnswer(.done, "", body: .run(view))
        case _: return OperatorAnswer(command.inputs.isEmpty ? .usage : .done, "answered")
        }
    }

    private var sent: [String] { controller.commands.compactMap { $0.inputs["db-pw"] } }

    @Test func aSecretComesFromTheEnvironmentAndNeverFromArguments() async throws {
        for more in [[], ["--input", "db-pw=hunter2"]] {
            let run = try await Bench([controller]).runAsOperator(arguments + more)
            #expect(run.code == 2 && run.error.contains("HOLDFAST_INPUT_DB_PW") && !run.error.contains("hunter2"))
        }
        _ = try await Bench([controller], environment: ["HOLDFAST_INPUT_DB_PW": "hunter3"]).runAsOperator(arguments)
        #expect(sent == ["hunter3"])
    }

    @Test(arguments: [[" hunter2 "], ["two", "lines"], []])
    func thePromptTakesOneWholeLineWithoutEcho(lines: [String]) async throws {
        let bench = try Bench([controller], terminal: { FakeTerminal(isInteractive: true, lines: lines) })
        #expect(try await bench.runAsOperator(arguments).error.contains("[no echo]db-pw (not shown): [echo]"))
        #expect(sent == (lines.count == 1 ? lines : []))
    }

    @Test func theConsolePostsASecretAndNeverShowsIt() async throws {
        let visit = try await Visit(controller)
        var form = try await visit.form("run printapp job", on: "confirm?order=run+printapp+job")
        let confirmation = await visit.get("confirm?order=run+printapp+job").body
        #expect(confirmation.contains(#"name="secret.db-pw" value="" type="password""#))
        form["secret.db-pw"] = "hunter2"
        form["written"] = "x"
        let page = await visit.press(form).body
        #expect(sent == ["hunter2"] && !page.contains("hunter2"))
    }
}
