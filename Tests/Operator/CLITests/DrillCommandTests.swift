import Domain
import OperatorAPI
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures

struct DrillCommandTests {
    private static func bench(_ drills: [DrillView]) throws -> Bench {
        try Bench([FakeController { _ in OperatorAnswer(.done, "", body: .drills(drills)) }])
    }

    /// A script asks by the exit code alone.
    @Test func overdueDrillsAreAFailure() async throws {
        var text = ""
        for format in ["text", "json"] {
            let run = try await Self.bench(Samples.drills).runAsOperator(["drill", "due", "--output", format])
            #expect(run.code == 1)
            text += run.output + run.error
        }
        try golden.check(text, against: "drill-due.txt")
        let calm = try await Self.bench([Samples.drills[0], Samples.drills[2]]).runAsOperator(["drill", "due"])
        #expect(calm.code == 0 && calm.output == "no drill is overdue\n")
    }

    @Test(arguments: [(ExecutionOutcome.succeeded, Int32(0)), (.failed, 1), (.aborted, 1)])
    func aDrillIsFollowedToItsEnd(outcome: ExecutionOutcome, code: Int32) async throws {
        let end = Samples.execution(.ended, outcome: outcome)
        let controller = FollowTests.controller([Samples.execution(), end]) { command in
            guard case .drill = command else { return nil }
            let view = OperatorView.execution(Samples.execution(), output: [], nextOutput: 0)
            return OperatorAnswer(.done, "drill restore of printapp runs as printapp-7", body: view)
        }
        let arguments = ["drill", "run", "printapp", "restore", "--reason", "audit"]
        let run = try await Bench([controller]).runAsOperator(arguments)
        #expect(run.code == code)
        #expect(controller.asked.first == .drill("restore", application: "printapp", reason: "audit"))
    }

    @Test func drillThatMovesTheApplicationIsFollowedLikeAMove() async throws {
        let controller = FollowTests.controller([FollowTests.good]) { command in
            guard case .status = command else {
                guard case .drill = command else { return nil }
                return OperatorAnswer(.done, "moving printapp to us-west-2", body: .move(Samples.move()))
            }
            let status = Samples.status([Samples.application(epoch: 5)], executions: [Samples.execution()])
            return OperatorAnswer(.done, "", body: .status(status))
        }
        let run = try await Bench([controller]).runAsOperator(["drill", "run", "printapp", "yearly"])
        #expect(run.code == 0 && run.output.hasSuffix("it moves back automatically; see holdfast drill list\n"))
    }
}
