import Domain
import OperatorAPI
import PlanFile
import Setup
import TestSupport
import Testing

@testable import CLI
@testable import Client
@testable import OperatorFixtures

/// `holdfast backup`, `restore`, `undo` and `drill` with a cluster.
struct EverydayCommandTests {
    private static let source = """
        version: 1
        application: printapp
        regions: {east: {role: active}, west: {role: standby}}
        checks: {backups: {uses: backup, with: {backup: main}}}
        scenarios:
          test: {runbook: [{id: test, uses: backup.test, with: {region: east, backup: main}}]}
          move: {failover: true, runbook: [{id: rest, uses: wait, with: {for: 1s}}]}
          rewind:
            inputs: {when: {description: a time}}
            runbook:
              - {id: restore, uses: backup.restore, with: {region: east, backup: main, to: "{{inputs.when}}"}}
              - {id: switch, uses: backup.switch, with: {region: east, backup: main}, needs: restore}
        drills: {away: {scenario: move, every: 90d}, weekly: {scenario: test, every: 7d}}
        """

    private let controller: FakeController

    init() throws {
        let plan = try #require(PlanFile().parse(text: Self.source, fileName: "printapp.yaml").plan)
        let executions = [
            ("printapp-1", "backup.switch"), ("printapp-2", "backup.switch"), ("printapp-3", "backup.test"),
        ]
        .map { (id: ExecutionID, uses: String) in
            var view = Samples.execution(.ended, outcome: .succeeded)
            (view.id, view.target, view.steps[0].uses) = (id, view.source, uses)
            return view
        }
        controller = FakeController { command in
            switch command {
            case .status: return OperatorAnswer(.done, "", body: .status(Samples.calm))
            case .showPlan: return OperatorAnswer(.done, "", body: .plan(PlanView(version: 1, source: "", plan: plan)))
            case .someAgents: return OperatorAnswer(.done, "", body: .agents([]))
            case .executions: return OperatorAnswer(.done, "", body: .executions(executions))
            case .runWithOptions(let run) where run.dryRun:
                let denials =
                    run.acceptedLoss == nil ? [Denial(.dataLoss, "would lose 2h", acceptLoss: .seconds(7500))] : []
                let view = RunView(
                    application: "printapp",
                    scenario: "rewind",
                    region: "east",
                    steps: [],
                    changes: ["replaces main"],
                    denials: denials,
                    obstacles: []
                )
                return OperatorAnswer(denials.isEmpty ? .done : .refused, "", body: .run(view))
            case _: return OperatorAnswer(.done, "started")
            }
        }
    }

    private var runs: [RunRequest] { controller.commands.compactMap { RunRequest($0) }.filter { !$0.dryRun } }

    @Test(arguments: [(["yes", "yes"], 0), (["yes", "no"], 3), (["no"], 3)] as [([String], Int32)])
    func aRestoreStartsOnlyAfterEveryYes(answers: [String], code: Int32) async throws {
        let bench = try Bench([controller], terminal: { FakeTerminal(isInteractive: true, lines: answers) })
        let run = try await bench.runAsOperator(["restore", "--to", "2026-12-20T02:00:00Z"])
        #expect(run.code == code, "\(run.error)")
        #expect(run.output.contains("replaces main") == (answers.count == 2))
        #expect(runs.map(\.scenario) == (code == 0 ? ["rewind"] : []))
        #expect(runs.allSatisfy { $0.inputs == ["when": "2026-12-20T02:00:00Z"] && $0.acceptedLoss == .seconds(7500) })
    }

    /// This controller's dry run does not mention the table.
    @Test func aControllerThatIgnoresThePartRestoresNothing() async throws {
        let run = try await Bench([controller]).runAsOperator([
            "restore", "--to", "latest", "--table", "orders", "--accept-loss", "3h",
        ])
        #expect(run.code == 1 && runs.isEmpty, "\(run.error)")
    }

    @Test func eachOptionOfInitIsInTheHelpOfAJob() async throws {
        let bench = try Bench([controller])
        let overview = await bench.run(["init", "--help"]).output
        let jobs = overview.split(separator: "JOBS:\n")[1].split(separator: "\n").map {
            String($0.split(separator: " ")[0])
        }
        func options(in help: String) -> Set<Substring> { Set(help.matches(of: #/\n  (--[a-z-]+)/#).map(\.1)) }
        var shown: Set<Substring> = ["--version"]
        for job in jobs {
            let own = options(in: await bench.run(["init", "--help", job]).output)
            #expect(own.contains("--dir") && own.contains("--images") == (job == "kubernetes"))
            shown.formUnion(own)
        }
        #expect(
            options(in: overview).isEmpty && shown == options(in: HoldfastCommand.helpMessage(for: InitJob.command))
        )
    }

    @Test func yesAcceptsNoLoss() async throws {
        let run = try await Bench([controller]).runAsOperator(["restore", "--to", "latest", "--yes"])
        #expect(run.code == 3 && runs.isEmpty)
    }

    @Test func anUndoIsOfTheLatestRestore() async throws {
        let run = try await Bench([controller]).runAsOperator(["undo", "--reason", "x"])
        #expect(run.code == 0, "\(run.error)")
        #expect(controller.commands.last == .undo("printapp-2", reason: "x", dryRun: false))
    }

    @Test func aDrillWithoutANameMovesNothing() async throws {
        let run = try await Bench([controller]).runAsOperator(["drill"])
        #expect(run.code == 0, "\(run.error)")
        #expect(
            controller.commands == [
                .drill("weekly", application: "printapp", reason: "no reason given", accepting: nil)
            ]
        )
    }

    @Test(arguments: ["backup printapp", "backup take printapp", "restore printapp --reason x"])
    func aCommandForHoldfastsOwnDataReachesNoController(line: String) async throws {
        let run = try await Bench([controller]).runAsOperator(line.split(separator: " ").map(String.init))
        #expect(run.code == 2 && controller.commands.isEmpty, "\(run.error)")
    }
}
