import Domain
import OperatorAPI
import Ports
import Testing

@testable import Client
@testable import OperatorFixtures

struct ExitCodeTests {
    @Test(arguments: [
        [], ["plan"], ["--help"], ["status", "--help"], ["pki", "issue", "--help"],
    ])
    func helpIsNoError(arguments: [String]) async throws {
        let run = await (try Bench()).run(arguments)
        #expect(run.code == 0)
        #expect(run.output.contains("USAGE"))
        #expect(run.error.isEmpty)
    }

    @Test(arguments: [
        "stauts", "status --no-such", "explain", "failover printapp", "failover printapp --reason x --accept-loss 22",
        "failover printapp --reason x --override everything", "freeze --reason x --for -2h", "incidents resolve inc-1",
        "agents drain", "executions retry printapp-1 --reason x", "plan apply", "status --output xml",
        "status --watch --output json", "journal tail -n -1", "pki init", "pki init --cluster a/b",
        "pki issue agent us-east-1", "pki issue operator ../x", "pki issue operator ann --days 0",
    ])
    func wrongArgumentsExitWithTwo(line: String) async throws {
        let run = await (try Bench()).run(line.split(separator: " ").map(String.init))
        #expect(run.code == 2)
        #expect(run.error.hasPrefix("Error: "), "\(run.error)")
        #expect(run.output.isEmpty)
    }

    @Test(arguments: [
        ("stauts", "holdfast status"), ("plan aply shop.yaml", "holdfast plan apply"),
        ("agents drian east-1 --reason x", "holdfast agents drain"), ("failovr shop", "holdfast failover"),
        ("pki isue agent", "holdfast pki issue"), ("lint shop.yaml", "holdfast plan lint"),
        ("freeze shop --reasn x", "--reason"),
    ])
    func misspeltCommandIsAnsweredWithTheNearestOne(line: String, command: String) async throws {
        let run = await (try Bench()).run(line.split(separator: " ").map(String.init))
        #expect(run.code == 2)
        #expect(run.error.contains("Did you mean '\(command)'?"), "\(run.error)")
    }

    @Test(arguments: ["banana", "failover shop", "plan xyz", "agents drain"])
    func whatResemblesNoCommandGetsNoSuggestion(line: String) async throws {
        let run = await (try Bench()).run(line.split(separator: " ").map(String.init))
        #expect(run.code == 2)
        #expect(!run.error.contains("Did you mean"), "\(run.error)")
    }

    @Test(arguments: [["plan", "kinds"], ["plan", "kinds", "--output", "json"], ["--help"]])
    func outputThatWasNotWrittenIsAFailure(arguments: [String]) async throws {
        let run = await (try Bench(terminal: { FakeTerminal(outputFailure: "No space left on device") })).run(arguments)
        #expect(run.code == 1)
        #expect(run.error.hasPrefix("error: the output is incomplete: No space left on device"), "\(run.error)")
    }

    @Test func blankReasonIsRefused() async throws {
        let run = await (try Bench()).run(["freeze", "--reason", " "])
        #expect(run.code == 2)
    }

    @Test(arguments: [
        (OperatorAnswer.Outcome.done, Int32(0)), (.failed, 1), (.usage, 2), (.refused, 3), (.noQuorumOrLeader, 4),
    ])
    func theControllersOutcomeIsTheExitCode(outcome: OperatorAnswer.Outcome, code: Int32) async throws {
        let bench = try Bench([FakeController { _ in OperatorAnswer(outcome, "because") }])
        let run = try await bench.runAsOperator(["approve", "q-7"])
        #expect(run.code == code)
        #expect((outcome == .done ? run.output : run.error).contains("because"))
        #expect((outcome == .done ? run.error : run.output).isEmpty)
    }

    @Test(arguments: [
        (PortError.Code.unavailable, Int32(4)), (.outcomeUnknown, 1), (.rejected, 1), (.conditionFailed, 3),
        (.damaged, 1),
    ])
    func failedConnectionIsReportedWithItsExitCode(error: PortError.Code, code: Int32) async throws {
        let link = FakeController { _ throws(PortError) in throw PortError(error, "cannot connect to a:7420") }
        let run = try await (try Bench([link])).runAsOperator(["approve", "q-7"])
        #expect(run.code == code)
        #expect(run.error.contains("cannot connect to a:7420"))
    }

    @Test(arguments: [
        "explain east", "incidents show inc-9", "executions follow x-9", "plan show nothing",
        "failover pritnapp --reason x", "agents drain ee1 --reason x", "drill run printapp restroe",
    ])
    func wrongNameIsReportedWithoutAskingAgain(line: String) async throws {
        let controller = FakeController { _ in
            var answer = OperatorAnswer(.usage, "not found")
            answer.unknownName = "did you mean another?"
            return answer
        }
        let run = try await Bench([controller]).runAsOperator(line.split(separator: " ").map(String.init))
        #expect(run.code == 2)
        #expect(run.error.contains("did you mean another?") && !run.error.contains("not found"), "\(run.error)")
        #expect(controller.asked.count == 1)
    }

    @Test func refusalWithoutASuggestionIsShownAsItIs() async throws {
        let controller = FakeController { _ in OperatorAnswer(.usage, "there is no such incident") }
        let run = try await Bench([controller]).runAsOperator(["incidents", "ack", "inc-9"])
        #expect(run.code == 2)
        #expect(run.error.contains("there is no such incident"), "\(run.error)")
    }

    @Test func misspeltApplicationIsLookedForInTheAnswer() async throws {
        let view = ReadinessView(application: "printapp", active: "a", target: "b", obstacles: [])
        let controller = FakeController { _ in OperatorAnswer(.done, "", body: .readiness([view])) }
        let run = try await Bench([controller]).runAsOperator(["ready", "pritnapp"])
        #expect(run.code == 2)
        #expect(run.error.contains(#"there is no application "pritnapp"; did you mean "printapp"?"#), "\(run.error)")
    }

    @Test func missingOptionIsNamed() async throws {
        let bench = try Bench()
        #expect(await bench.run(["status"]).error.contains("--controller"))
        let run = await bench.run(["status", "--controller", "a"])
        #expect(run.code == 2)
        #expect(run.error.contains("--cert"))
    }
}
