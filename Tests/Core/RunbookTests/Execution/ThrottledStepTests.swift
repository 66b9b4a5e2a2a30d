import Domain
import Testing

@testable import Runbook

/// A step that a provider's rate limit has stopped.
struct ThrottledStepTests {
    private let block = Execution.TryResult.throttled(reason: "rate limit", retryAfter: .seconds(300))

    /// After a first attempt that was blocked at once.
    private func blocked(attempts: Int) throws -> Execution {
        let header = ExecutionHeader.test([try Step(script: "step dns uses=hook attempts=\(attempts) backoff=2s")])
        var (execution, outcome) = Execution.start(header, at: .test(.zero))
        let first = try #require(outcome.requests.first)
        outcome = execution.handle(.ended(first.key, block), at: .test(.zero))
        #expect(outcome.effects == [.wakeAt(Moment.test(.seconds(300)).instant)])
        return execution
    }

    @Test(arguments: [1, 7])
    func itIsRetriedAtTheStatedTimeEvenWithoutRetries(attempts: Int) throws {
        var execution = try blocked(attempts: attempts)
        let early = execution.handle(.woke, at: .test(.seconds(299)))
        let due = execution.handle(.woke, at: .test(.seconds(300)))
        #expect(early.requests.isEmpty)
        let key = try #require(due.requests.first).key
        _ = execution.handle(.ended(key, .succeeded(outputs: [:], summary: "")), at: .test(.seconds(301)))
        #expect(execution.ending == .succeeded)
    }

    @Test(arguments: [1, 7])
    func itsStatusNamesTheLimitAndTheRemainingWait(attempts: Int) throws {
        let view = try blocked(attempts: attempts).view(at: .test(.seconds(270)))
        #expect(view.waitingFor == ["dns to be retried in 30s, after: rate limit"])
    }

    @Test func aLimitThatNeverEndsFailsTheStep() throws {
        var execution = try blocked(attempts: 1)
        for time in [300, 600] {
            let due = execution.handle(.woke, at: .test(.seconds(time)))
            _ = execution.handle(.ended(try #require(due.requests.first).key, block), at: .test(.seconds(time)))
        }
        #expect(execution.state.progress(of: "dns")?.forward.stage == .failed(reason: "rate limit"))
    }

    @Test func anOperatorCanRetryBeforeTheStatedTime() throws {
        var execution = try blocked(attempts: 7)
        let outcome = execution.handle(.retryRequested("dns", by: "ann", reason: "new token"), at: .test(.seconds(5)))
        #expect(outcome.requests.count == 1)
    }
}
