import Domain
import Runbook
import Testing

struct RepeatedFenceTests {
    @Test(arguments: [
        ("main", ["second"], false), ("other", ["second"], true), ("main", ["fence", "second"], true),
        ("main", [], true),
    ])
    func activationWaitsOnlyForFencesThatMayEndWrites(database: String, mayFail: [String], isAwaited: Bool) throws {
        func step(_ id: StepID, _ uses: Use<StepKind>, _ database: String, needs: [StepID]) -> Step {
            var step = Step(
                id: id,
                action: Action(uses: uses, with: ["database": .text(database)]),
                needs: needs,
                timeout: .seconds(60)
            )
            if mayFail.contains(id.rawValue) { step.onFailure = .continue }
            return step
        }
        let fence = step("fence", "postgres.fence", "main", needs: [])
        let runbook = [
            fence, step("second", "postgres.fence", database, needs: ["fence"]),
            step("promote", "postgres.promote", "main", needs: ["fence"]),
        ]
        let move = Scenario(
            id: "switchover",
            when: Trigger(verdicts: []),
            mode: .approval,
            movesRegion: true,
            runbook: runbook
        )
        let (scenario, index) = try #require(move.withDefaultActivation())
        #expect(scenario.runbook[index].needs.contains("second") == isAwaited)
    }
}
