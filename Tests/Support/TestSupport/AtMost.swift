import Ports
import Testing

/// Lets only so many tests run at the same time, of all suites that have the same instance: tests that mostly wait need not do so one
/// after the other, and all at once would be more than a small machine can bear.
package struct AtMost: SuiteTrait, TestTrait, TestScoping {
    private let turns: Semaphore

    package var isRecursive: Bool { true }

    package init(_ count: Int) { turns = Semaphore(of: count) }

    package func provideScope(
        for test: Test,
        testCase: Test.Case?,
        performing function: @Sendable () async throws -> Void
    ) async throws {
        await turns.take()
        defer { turns.giveBack() }
        try await function()
    }
}
