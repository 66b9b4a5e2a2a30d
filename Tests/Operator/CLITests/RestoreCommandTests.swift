import Domain
import OperatorAPI
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures

/// Restoring an application's data, from the CLI and the console.
struct RestoreCommandTests {
    private let controller = FakeController { command in
        switch command {
        case .status: return OperatorAnswer(.done, "", body: .status(Samples.calm))
        case .recoveryPoints: return OperatorAnswer(.done, "", body: .recoveryPoints([Samples.backups]))
        case .showPlan:
            var plan = Samples.plan
            plan.scenarios = [
                Scenario(id: "restore", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: [])
            ]
            (plan.scenarios[0].inputs, plan.scenarios[0].restores) = ([ScenarioInput(id: "to", type: .time)], ["main"])
            return OperatorAnswer(.done, "", body: .plan(PlanView(version: 1, source: "", plan: plan)))
        case .runWithOptions(let run) where run.dryRun:
            let denials =
                run.acceptedLoss == nil ? [Denial(.dataLoss, "would lose 2h", acceptLoss: .seconds(7500))] : []
            let view = RunView(
                application: "printapp",
                scenario: "restore",
                region: "us-east-1",
                steps: [],
                changes: [],
                denials: denials,
                obstacles: []
            )
            return OperatorAnswer(denials.isEmpty ? .done : .refused, "", body: .run(view))
        case _: return OperatorAnswer(.done, "started")
        }
    }

    @Test func recoveryPointsShowRangesAndTests() async throws {
        try golden.check(
            try await Bench([controller]).runAsOperator(["recovery-points"]).output,
            against: "recovery-points.txt"
        )
    }

    @Test(
        arguments: [(["to=a=b c"], ["to": "a=b c"]), (["to"], nil), (["to=a", "to=b"], nil)]
            as [([String], [String: String]?)]
    )
    func anInputIsSplitAtItsFirstEqualsSign(given: [String], sent: [String: String]?) async throws {
        let run = try await Bench([controller]).runAsOperator(
            ["run", "printapp", "restore", "--reason", "x"] + given.flatMap { ["--input", $0] }
        )
        #expect(
            run.code == (sent == nil ? 2 : 0) && controller.commands.first.flatMap { RunRequest($0) }?.inputs == sent
        )
    }

    @Test func theConsoleRunsWhatItsDryRunHasShown() async throws {
        let (visit, page) = (try await Visit(controller), "confirm?order=run+printapp+restore")
        #expect(await visit.get(page).body.contains("&lt;tuesday&gt;"))
        #expect(await visit.get(page + "&input.to=soon").body.contains("must be a time with its zone"))
        let denied = await visit.get(page + "&input.to=2026-12-20+02:00Z").body
        #expect(denied.contains("<button disabled"))
        let link = try #require(
            denied.firstMatch(of: /(confirm\?[^"]*accept-loss[^"]*)"/)?.1.replacing("&amp;", with: "&")
        )
        var form = try await visit.form("run printapp restore --accept-loss 2h5m", on: String(link))
        form["written"] = "dropped table"
        _ = await visit.press(form)
        let run = try #require(controller.commands.first.flatMap { RunRequest($0) })
        #expect(run.inputs == ["to": "2026-12-20 02:00Z"] && run.acceptedLoss == .seconds(7500))
    }

    @Test func aManualStepIsNeverConfirmedWithOneClick() async throws {
        let pending = PendingApproval()
        pending.status.withLock { $0?.questions[0].checklist = ["paid"] }
        pending.status.withLock { $0?.questions[0].inputs = [ScenarioInput(id: "host")] }
        let controller = pending.controller()
        let visit = try await Visit(controller)
        #expect(await !visit.get().body.contains(#"value="approve Q-7""#))
        #expect(await visit.get("confirm?order=approve+Q-7").body.contains(#"type="checkbox" required>paid"#))
        var form = try await visit.form("approve Q-7", on: "confirm?order=approve+Q-7")
        #expect(form.updateValue("new 1", forKey: "input.host") == "")
        form["written"] = "done"
        _ = await visit.press(form)
        #expect(controller.commands == [.answer("Q-7", isApproved: true, reason: "done", inputs: ["host": "new 1"])])
    }
}
