import Domain
import OperatorAPI
import Testing

@testable import Client
@testable import OperatorFixtures

/// Choosing a recovery point. It is 2026-11-23 08:15:02 UTC, and the backups are named like times.
struct TypedTimeCommandTests {
    private let controller = FakeController { command in
        switch command {
        case .status: return OperatorAnswer(.done, "", body: .status(Samples.calm))
        case .recoveryPoints:
            var set = BackupSetView(application: "printapp", region: "us-east-1", name: "main")
            set.points = ["2026-10-01", "2026-11-01", "20261120T020000Z"].map {
                RecoveryPoint(backup: $0, time: FakeTime.start + .seconds(-3600))
            }
            (set.points[0].ended, set.omitted) = (FakeTime.start, 30)
            let tiny = RecoveryPoint(backup: "2026-11-21", time: FakeTime.start)
            set.skipped = [SkippedBackup(tiny, reason: "it has <1% of the usual size", isSuspect: true)]
            return OperatorAnswer(.done, "", body: .recoveryPoints([set]))
        case .showPlan:
            var plan = Samples.plan
            let action = Action(uses: "backup.restore", with: ["backup": "main", "to": "{{ inputs.to }}"])
            plan.scenarios = [("restore", false), ("failover", true)].map { (id: ScenarioID, moves: Bool) in
                var scenario = Scenario(
                    id: id,
                    when: Trigger(verdicts: []),
                    mode: .approval,
                    movesRegion: moves,
                    runbook: []
                )
                scenario.runbook = [Step(id: "restore", action: action)]
                scenario.inputs = [ScenarioInput(id: "to"), ScenarioInput(id: "note", defaultValue: "")]
                return scenario
            }
            return OperatorAnswer(.done, "", body: .plan(PlanView(version: 1, source: "", plan: plan)))
        case _: return OperatorAnswer(.done, "started")
        }
    }

    @Test(
        arguments: [
            ("3 hours ago", "2026-11-23T05:15:02.000Z"), ("20261122T020000Z", "2026-11-22T02:00:00.000Z"),
            ("20261120T020000Z", "20261120T020000Z"), ("2026-11-21", "2026-11-21"), ("2026-10-15", "2026-10-15"),
            ("2026-11-22", nil), ("2026-11-22 10:00", nil),
        ] as [(String, String?)]
    )
    func onlyTargetsThatNameNoBackupAreReadAsTimes(typed: String, sent: String?) async throws {
        let run = try await Bench([controller]).runAsOperator([
            "run", "printapp", "restore", "--reason", "x", "--input", "to=\(typed)", "--input", "note=3h ago",
        ])
        #expect(run.code == (sent == nil ? 2 : 0))
        let inputs = controller.asked.compactMap { RunRequest($0) }.first?.inputs
        #expect(inputs == sent.map { ["to": $0, "note": "3h ago"] })
    }

    @Test func aMoveTakesTheSameSpellings() async throws {
        _ = try await Bench([controller]).runAsOperator(["failover", "printapp", "--reason", "x", "--input", "to=-1h"])
        guard case .move(let move)? = controller.asked.last else { throw CancellationError() }
        #expect(move.inputs == ["to": "2026-11-23T07:15:02.000Z"])
    }

    @Test func theConsoleTakesOnlyAbsoluteTimesWithAZone() async throws {
        let (visit, page) = (try await Visit(controller), "confirm?order=run+printapp+restore&input.to=")
        #expect(await visit.get(page + "2026-11-22+10:00").body.contains("has no time zone"))
        #expect(await visit.get(page + "3h+ago").body.contains("is relative"))
        _ = await visit.get(page + "2026-11-22+10:00+CET")
        #expect(controller.asked.compactMap { RunRequest($0)?.inputs } == [["to": "2026-11-22T09:00:00.000Z"]])
    }

    @Test func skippedBackupsAndRangesAreListed() async throws {
        let text = try await Bench([controller]).runAsOperator(["recovery-points"]).output
        #expect(text.contains("07:15:02.250Z to 2026-11-23T08:15:02.250Z") && text.contains("is suspect: it has <1%"))
        let page = try await Visit(controller).get("backups").body
        #expect(page.contains("it has &lt;1%") && page.contains("the time is a range"))
    }
}
