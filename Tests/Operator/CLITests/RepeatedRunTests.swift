import Domain
import OperatorAPI
import Ports
import Synchronization
import Testing

@testable import OperatorFixtures

struct RepeatedRunTests {
    enum Sequel: CaseIterable {
        case succeeded, stillRuns, failed, endedLongAgo, otherCluster, otherCommand, followed
    }

    /// The executions that the controller lists; while there are none, it answers no query.
    private final class Listed: Sendable {
        let views = Mutex<[ExecutionView]>([])
    }

    @Test(arguments: Sequel.allCases)
    func interruptedRunIsShownOnceInsteadOfStartedAgain(sequel: Sequel) async throws {
        let (listed, home) = (Listed(), try Bench())
        let controller = FakeController { command throws(PortError) in
            let views = listed.views.withLock { $0 }
            if command == .executions { return OperatorAnswer(.done, "", body: .executions(views)) }
            if views.isEmpty, command.isQuestion { throw PortError(.unavailable, "a is away") }
            let view = command.isQuestion ? FollowTests.good : Samples.execution()
            return OperatorAnswer(.done, "", body: .execution(view, output: [], nextOutput: 0))
        }
        let bench = try Bench([controller], environment: ["HOME": home.folder])
        let line = ["run", "printapp", "restore", "--reason", "x"]
        let first = try await bench.runAsOperator(line)
        try #require(first.code == 4, "\(first.error)")

        var (last, again) = (FollowTests.good, line)
        switch sequel {
        case .succeeded, .followed: break
        case .stillRuns: last = Samples.execution()
        case .failed: last.outcome = .failed
        case .endedLongAgo: last.endedAt = FakeTime.start + .seconds(-3600)
        case .otherCluster: last.startedAt = FakeTime.start
        case .otherCommand: again += ["--restore-only"]
        }
        listed.views.withLock { [last] in $0 = [last] }
        if sequel == .followed { _ = try await bench.runAsOperator(["executions", "follow", "printapp-7"]) }
        let isRetry = [.succeeded, .stillRuns].contains(sequel)
        for starts in isRetry ? [1, 2] : [2, 3] {
            let run = try await bench.runAsOperator(again)
            #expect(run.code == 0 && run.error.contains("already started printapp-7") == (starts == 1), "\(run.error)")
            #expect(controller.asked.count { !$0.isQuestion } == starts)
        }
        withExtendedLifetime(home) {}
    }
}
