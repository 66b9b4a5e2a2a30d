import Domain
import Foundation
import OperatorAPI
import Ports
import Synchronization
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Reports

struct FollowTests {
    /// The states of one execution, as they are seen one after the other.
    static var story: [(view: ExecutionView, output: [OutputLine])] {
        var steps = Samples.steps
        for index in steps.indices {
            steps[index].state = .waiting
            (steps[index].attempt, steps[index].took, steps[index].reason, steps[index].question) = (0, nil, nil, nil)
        }
        let start = Samples.execution(steps: steps)
        steps[0].state = .running
        steps[0].attempt = 1
        let promoting = Samples.execution(steps: steps)
        let printed = [OutputLine(step: "promote", attempt: 1, text: "waiting for db-2")]
        let middle = Samples.execution()
        var end = Samples.steps
        end[1].state = .skipped
        end[1].question = nil
        end[2].state = .failed
        end[2].reason = "exit code 3"
        end[0].compensation = .succeeded
        end[0].compensationReason = "db-2 follows again"
        let ended = Samples.execution(.ended, outcome: .compensated, reason: "redeploy failed", steps: end)
        return [(start, []), (promoting, printed), (promoting, []), (middle, []), (ended, [])]
    }

    @Test func eachChangeIsPrintedOnce() throws {
        var log = FollowLog(isInProgress: false)
        var text = ""
        for (view, output) in Self.story {
            text += "---\n" + log.take(view, output).map { $0.plain + "\n" }.joined()
            text += "tree:\n" + ExecutionText.lines(view).map { "  \($0.plain)\n" }.joined()
        }
        try golden.check(text, against: "follow.txt")
    }

    @Test func undoingAStepIsNotShownAsItsSecondAttempt() {
        var step = Samples.steps[0]
        (step.state, step.attempt) = (.succeeded, 1)
        var log = FollowLog(isInProgress: false)
        _ = log.take(Samples.execution(steps: [step]), [])
        (step.attempt, step.compensation) = (2, .running)
        #expect(log.take(Samples.execution(steps: [step]), []).map(\.plain) == ["↩ promote undo running"])
        #expect(!step.details.plain.contains("attempt"))
    }

    @Test func outputOfFinishedStepsIsLeftOutWhereTheExecutionIsUnderWay() {
        var steps = Samples.steps
        (steps[0].state, steps[0].attempt) = (.succeeded, 1)
        (steps[2].state, steps[2].attempt) = (.running, 2)
        let output = [
            OutputLine(step: steps[0].id, attempt: 1, text: "of a finished step"),
            OutputLine(step: steps[2].id, attempt: 1, text: "of the try before"),
            OutputLine(step: steps[2].id, attempt: 2, text: "of this try"),
        ]
        var log = FollowLog(isInProgress: true)
        let first = log.take(Samples.execution(steps: steps), output).map(\.plain)
        #expect(first.filter { $0.contains("of ") && $0.contains("│") } == ["  \(steps[2].id) │ of this try"])
        let next = log.take(Samples.execution(steps: steps), [OutputLine(step: steps[0].id, attempt: 1, text: "late")])
        #expect(next.map(\.plain) == ["  \(steps[0].id) │ late"])
    }

    @Test(arguments: [false, true])
    func internalsAppearOnlyWithVerboseAndWarningsAlways(isVerbose: Bool) {
        var view = Samples.execution()
        view.target = view.source
        let printed = ["::output lsn=0/1", "::output kept=/old", "::output mistyped", "warning: no roles"]
        let output = printed.map { OutputLine(step: "promote", attempt: 1, text: $0) }
        var log = FollowLog(isInProgress: false, isVerbose: isVerbose)
        let text = log.take(view, output).map(\.plain).joined(separator: "\n")
        for detail in ["::output lsn", "::output kept", "epoch", "us-east-1"] {
            #expect(text.contains(detail) == isVerbose)
        }
        for result in ["/old", "mistyped", "no roles"] { #expect(text.contains(result)) }
        var late = FollowLog(isInProgress: true, isVerbose: isVerbose)
        let joined = late.take(view, output).map(\.plain)
        #expect(joined.contains("  promote │ warning: no roles"))
    }

    @Test(arguments: [["disk full"], ["disk full, and a tail that the reason lacks"], ["loading"], []])
    func theErrorOfAStepIsPrintedExactlyOnce(printed: [String]) {
        var steps = Samples.steps
        let error = "exit code 1 on db: disk full"
        (steps[0].state, steps[0].reason) = (.failed, error)
        let view = Samples.execution(.ended, outcome: .failed, reason: "promote failed: \(error)", steps: steps)
        var log = FollowLog(isInProgress: false)
        let lines = log.take(view, printed.map { OutputLine(step: "promote", attempt: 1, text: $0) })
        #expect((lines + ExecutionText.result(view)).count { $0.plain.contains("disk full") } == 1)
    }

    /// Answers `.execution` with one view after the other, and stays with the last.
    static func controller(
        _ views: [ExecutionView],
        _ others: @escaping @Sendable (OperatorCommand) -> OperatorAnswer? = { _ in nil }
    ) -> FakeController {
        let next = SharedCount()
        return FakeController { command in
            if let answer = others(command) { return answer }
            guard case .execution(_, let from) = command else { return OperatorAnswer(.usage, "unexpected") }
            let view = views[min(next.take(), views.count - 1)]
            return OperatorAnswer(.done, "", body: .execution(view, output: [], nextOutput: from + 1))
        }
    }

    static let good = Samples.execution(.ended, outcome: .succeeded)

    @Test(arguments: [
        (ExecutionOutcome.succeeded, Int32(0)), (.succeededWithFailures, 0), (.failed, 1), (.compensated, 1),
        (.aborted, 1),
    ])
    func theEndOfTheExecutionIsTheExitCode(outcome: ExecutionOutcome, code: Int32) async throws {
        let end = Samples.execution(.ended, outcome: outcome)
        let controller = Self.controller([Samples.execution(), Samples.execution(), end])
        let bench = try Bench([controller])
        let run = try await bench.runAsOperator(["executions", "follow", "printapp-7"])
        #expect(run.code == code)
        #expect(controller.asked.count == 3)
        #expect(controller.asked.last == .execution("printapp-7", outputFrom: 2))
    }

    @Test func jsonOutputIsOneDocumentEvenAfterAFailure() async throws {
        let controller = Self.controller([Samples.execution(.ended, outcome: .failed)])
        let arguments = ["executions", "follow", "printapp-7", "--output", "json"]
        let run = try await (try Bench([controller])).runAsOperator(arguments)
        #expect(run.code == 1)
        let view = try JSONDecoder().decode(ExecutionView.self, from: Data(run.output.utf8))
        #expect(view.outcome == .failed)
    }

    @Test func followingSurvivesAnElection() async throws {
        let polls = SharedCount()
        let controller = FakeController { _ throws(PortError) in
            guard polls.take() > 40 else { throw PortError(.unavailable, "a is away") }
            return OperatorAnswer(.done, "", body: .execution(Self.good, output: [], nextOutput: 0))
        }
        let run = try await (try Bench([controller])).runAsOperator(["executions", "follow", "printapp-7"])
        #expect(run.code == 0)
        // Said once, not forty times.
        #expect(run.error.split(separator: "\n").count == 1)
    }

    @Test func followingEndsWhenTheClusterStaysAway() async throws {
        let controller = FakeController { _ throws(PortError) in throw PortError(.unavailable, "a is away") }
        let run = try await (try Bench([controller])).runAsOperator(["executions", "follow", "printapp-7"])
        #expect(run.code == 4)
    }

    @Test func stoppedCommandSaysThatTheExecutionGoesOn() async throws {
        let bench = try Bench([Self.controller([Samples.execution()])])
        let run = try await withThrowingTaskGroup(of: Bench.Run.self) { [bench] group in
            group.addTask { try await bench.runAsOperator(["executions", "follow", "printapp-7"]) }
            group.cancelAll()
            return try await group.next()
        }
        #expect(run?.code == 1)
        #expect(
            run?.error
                == "error: stopped watching, printapp-7 goes on; continue with: holdfast executions follow printapp-7\n"
        )
    }

    @Test func aMoveIsFollowedThroughTheCommitToTheEndOfItsRunbook() async throws {
        let polls = SharedCount()
        let controller = Self.controller([Samples.execution(), Self.good]) { command in
            guard case .status = command else {
                guard case .move = command else { return nil }
                return OperatorAnswer(.done, "moving printapp to us-west-2", body: .move(Samples.move()))
            }
            let status =
                switch polls.take() {
                case 0, 1: Samples.status([Samples.application(proposal: Samples.proposal)])
                default: Samples.status([Samples.application(epoch: 5)], executions: [Samples.execution()])
                }
            return OperatorAnswer(.done, "", body: .status(status))
        }
        let run = try await (try Bench([controller])).runAsOperator(["failover", "printapp", "--reason", "fire"])
        #expect(run.code == 0, "\(run.error)")
        try golden.check(run.output, against: "failover-follow.txt")
    }

    @Test func aPreparedMoveIsFollowedAsOneStory() async throws {
        let polls = SharedCount()
        let views = [Samples.preparation(), Samples.preparation(.ended, outcome: .succeeded), Self.good]
        var proposal = Samples.proposal
        proposal.preparation = "printapp-6"
        let controller = Self.controller(views) { [proposal] command in
            guard case .status = command else {
                guard case .move = command else { return nil }
                return OperatorAnswer(.done, "preparing to move printapp", body: .move(Samples.preparedMove))
            }
            let status =
                polls.take() == 0
                ? Samples.status([Samples.application(proposal: proposal)])
                : Samples.status([Samples.application(epoch: 5)], executions: [Samples.execution()])
            return OperatorAnswer(.done, "", body: .status(status))
        }
        let run = try await (try Bench([controller])).runAsOperator(["switchover", "printapp", "--reason", "patch"])
        #expect(run.code == 0, "\(run.error)")
        try golden.check(run.output, against: "switchover-prepared.txt")
    }

    /// All steps are done when a gate denies the move: that is a refusal, not a failure.
    @Test(arguments: [(StepView.State.succeeded, "refused", Int32(3)), (.failed, "error", 1)])
    func anAbandonedPreparationReportsWhereTheApplicationRuns(step: StepView.State, word: String, code: Int32)
        async throws
    {
        var end = Samples.preparation(.ended, outcome: .aborted, reason: "denied: freeze: frozen by ann")
        end.steps[0].state = step
        let controller = Self.controller([end]) { command in
            guard case .move = command else { return nil }
            return OperatorAnswer(.done, "preparing", body: .move(Samples.preparedMove))
        }
        let run = try await (try Bench([controller])).runAsOperator(["switchover", "printapp", "--reason", "patch"])
        #expect(run.code == code)
        #expect(
            run.error == """
                \(word): printapp was left active in us-east-1, nothing was fenced: denied: freeze: frozen by ann; \
                to try again: holdfast switchover printapp --to us-west-2 --reason …

                """
        )
    }

    @Test func runbookThatEndedBetweenTwoQueriesIsFound() async throws {
        let controller = Self.controller([Samples.execution(.ended, outcome: .failed, reason: "dns failed")]) {
            command in
            switch command {
            case .move: OperatorAnswer(.done, "moving", body: .move(Samples.move()))
            case .status: OperatorAnswer(.done, "", body: .status(Samples.status([Samples.application(epoch: 5)])))
            case .executions: OperatorAnswer(.done, "", body: .executions([Samples.execution()]))
            default: nil
            }
        }
        let run = try await (try Bench([controller])).runAsOperator(["failover", "printapp", "--reason", "fire"])
        #expect(run.code == 1)
        #expect(run.error.contains("dns failed"))
    }

    @Test func aClosedProposalIsARefusalWithItsReason() async throws {
        let closed = JournalEvent.failover(
            .proposalClosed(
                application: "printapp",
                number: 9,
                reason: "no majority voted in time"
            )
        )
        let records = [Samples.record(1, .controllers(.leaderElected(controller: "a"))), Samples.record(2, closed)]
        let controller = FakeController { command in
            switch command {
            case .move: OperatorAnswer(.done, "moving", body: .move(Samples.move()))
            case .status: OperatorAnswer(.done, "", body: .status(Samples.status([Samples.application()])))
            case .controllers: Samples.controllers(at: records.last?.position.rawValue ?? 0)
            case .journal(let after, let limit, _):
                OperatorAnswer(.done, "", body: .journal(Array(records.filter { $0.position > after }.prefix(limit))))
            default: OperatorAnswer(.usage, "unexpected")
            }
        }
        let run = try await (try Bench([controller])).runAsOperator(["switchover", "printapp", "--reason", "fire"])
        #expect(run.code == 3)
        #expect(run.error.contains("no majority voted in time"))
    }

    @Test func aMoveCarriesWhatTheOperatorAccepts() async throws {
        let controller = FakeController { _ in OperatorAnswer(.done, "", body: .move(Samples.move(isDryRun: true))) }
        _ = try await (try Bench([controller])).runAsOperator([
            "failover", "printapp", "--to", "us-west-2", "--reason", "fire", "--accept-loss", "22m",
            "--override", "target-health,readiness", "--dry-run",
        ])
        let request = MoveRequest(
            kind: .failover,
            application: "printapp",
            target: "us-west-2",
            reason: "fire",
            acceptedLoss: .seconds(22 * 60),
            overrides: [.targetHealth, .readiness],
            dryRun: true
        )
        #expect(controller.asked == [.move(request)])
    }
}

/// Counts from 0.
final class SharedCount: Sendable {
    private let count = Mutex(0)

    func take() -> Int {
        count.withLock { count in
            defer { count += 1 }
            return count
        }
    }
}
