import Domain
import Testing

@testable import Runbook

/// How long a recovery is expected to take, from what its steps took before.
@Suite struct RecoveryForecastTests {
    private static func step(_ id: StepID, _ needs: StepID..., attempts: Int = 1, uses: String = "hook") -> Step {
        Step(
            id: id,
            action: Action(uses: Use(uses), with: ["hook": .text(id.rawValue)]),
            needs: needs,
            timeout: .seconds(60),
            retry: RetryPolicy(attempts: attempts, backoff: .seconds(1))
        )
    }

    private static let runbook = [
        step("promote"), step("deploy"), step("dns", "promote", "deploy"), step("smoke", "dns"),
    ]

    /// An execution whose steps end so many seconds after its start, one after the other, described by records as the journal has them.
    private static func execution(_ steps: [Step], _ records: [(Int64, ExecutionEvent)]) -> ExecutionState {
        let header = ExecutionHeader.test(steps)
        var execution = Execution(header)
        for (second, event) in records {
            execution.apply(.execution(event), at: Timestamp(milliseconds: second * 1000))
        }
        return execution.state
    }

    private static func started(_ step: StepID, _ attempt: Int = 1) -> ExecutionEvent {
        .stepStarted(
            execution: ExecutionHeader.test([]).id,
            step: step,
            attempt: attempt,
            isCompensation: false,
            agent: nil
        )
    }

    private static func ended(_ step: StepID, _ attempt: Int = 1, isWell: Bool = true) -> ExecutionEvent {
        let result = isWell ? StepResult.succeeded(outputs: [:], summary: "") : .failed(reason: "no")
        let id = ExecutionHeader.test([]).id
        return .stepEnded(execution: id, step: step, attempt: attempt, isCompensation: false, result: result)
    }

    private func forecast(_ runbook: [Step], after executions: [ExecutionState]) throws -> RecoveryForecast {
        var scenario = FailoverBoundTests.scenario
        scenario.runbook = runbook
        let plan = Plan(application: "a", regions: [], checks: [FailoverBoundTests.check], scenarios: [scenario])
        let bound = try #require(RecoveryBound(plan: plan, scenario: scenario, roundTrip: .milliseconds(100)))
        return RecoveryForecast(of: runbook, bound, by: StepTimes(of: executions))
    }

    @Test func longestPathCountsAndUnmeasuredStepsCountWithTheirBound() throws {
        let past = Self.execution(
            Self.runbook,
            [
                (0, Self.started("promote")), (0, Self.started("deploy")), (3, Self.ended("promote")),
                (20, Self.ended("deploy")), (20, Self.started("dns")), (21, Self.ended("dns")),
            ]
        )
        let forecast = try forecast(Self.runbook, after: [past])
        #expect(forecast.steps.map(\.step) == ["deploy", "dns", "smoke"])
        #expect(forecast.steps.map(\.takes) == [.seconds(20), .seconds(1), .seconds(60)])
        #expect(forecast.steps.map(\.isMeasured) == [true, true, false])
        #expect(forecast.detection == .milliseconds(10_500))
        #expect(forecast.total == .milliseconds(91_500))
    }

    @Test func theNewestTimeOfAnEqualStepCounts() throws {
        let step = Self.step("deploy")
        let first = Self.execution([step], [(0, Self.started("deploy")), (30, Self.ended("deploy"))])
        let second = Self.execution([step], [(100, Self.started("deploy")), (107, Self.ended("deploy"))])
        #expect(try forecast([step], after: [second, first]).steps.map(\.takes) == [.seconds(7)])
        var other = step
        other.action.with["hook"] = "another"
        #expect(try forecast([other], after: [first, second]).steps.map(\.isMeasured) == [false])
    }

    /// Tries that fail by themselves are part of it.
    @Test func theTimeUntilAnOperatorHadItTriedAgainDoesNotCount() throws {
        let step = Self.step("deploy", attempts: 2)
        let id = ExecutionHeader.test([]).id
        let past = Self.execution(
            [step],
            [
                (0, Self.started("deploy")), (1, Self.ended("deploy", isWell: false)), (2, Self.started("deploy", 2)),
                (3, Self.ended("deploy", 2, isWell: false)),
                (900, .stepRetried(execution: id, step: "deploy", by: "ada", reason: "mended")),
                (901, Self.started("deploy", 3)), (902, Self.ended("deploy", 3, isWell: false)),
                (903, Self.started("deploy", 4)), (905, Self.ended("deploy", 4)),
            ]
        )
        #expect(try forecast([step], after: [past]).steps.map(\.takes) == [.seconds(4)])
    }

    @Test func approvalsDoNotCountAsRecoveryTime() throws {
        let runbook = [Self.step("ask", uses: "approval"), Self.step("dns", "ask")]
        let past = Self.execution(
            runbook,
            [
                (0, Self.started("ask")), (500, Self.ended("ask")), (500, Self.started("dns")),
                (502, Self.ended("dns")),
            ]
        )
        #expect(try forecast(runbook, after: [past]).steps.map(\.takes) == [.zero, .seconds(2)])
    }

    @Test func aRunbookThatLintWouldRefuseHasALongestWayToo() {
        let steps = [Self.step("a", "b"), Self.step("b", "a"), Self.step("c", "nothing"), Self.step("c", "c")]
        let path = CriticalPath(through: steps) { _ in .seconds(1) }
        #expect(path.length >= .seconds(1) && path.steps.count == Int(path.length.components.seconds))
        #expect(CriticalPath(through: []) { _ in .seconds(1) }.length == .zero)
    }
}
