import Domain
import OperatorAPI
import PlanFile
import Ports
import TestSupport
import Testing

@testable import CLI
@testable import Client
@testable import OperatorFixtures

struct InvocationTests {
    private static func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

    /// `@` marks where the options belong.
    @Test(arguments: [
        "holdfast status@", "see holdfast status@ and holdfast journal tail@.", "(holdfast ready shop@)",
        "holdfast plan history shop@ lists them", "delete it as holdfast ready@ shows",
        "holdfast approve Q-1 --input a=…@  or  holdfast reject Q-1@",
        #"holdfast freeze --reason 'it'\''s; holdfast status'@, then wait"#,
        "holdfast failover shop --override readiness,skew --reason x --dry-run@ shows it",
        "use holdfast failover", "holdfast control-plane restore a.backup --reason x", "holdfast status --config other",
        "another holdfast is using /etc/holdfast status", "holdfast ready shop.yaml", "holdfast-agent backup list main",
    ])
    func printedCommandsNameTheSameCluster(text: String) {
        let arguments = ["status", "--config=a b", "--controller", "c", "--output", "text"]
        let context = CommandContext(root: HoldfastCommand.self, arguments: arguments)
        let line = StyledText(text.replacing("@", with: ""))
        #expect(line.completed(for: context).plain == text.replacing("@", with: " --config 'a b' --controller c"))
        #expect(line.verbatim.completed(for: context).plain == line.plain)
    }

    @Test func printedCommandsNameTheSamePlanAndJournal() throws {
        let source = """
            version: 1
            application: shop
            regions: {east: {role: active}, west: {role: standby}}
            scenarios: {lost: {failover: true, runbook: [{id: rest, uses: wait, with: {for: 1s}}]}}
            """
        let context = CommandContext(
            root: HoldfastCommand.self,
            plan: try #require(PlanFile().parse(text: source, fileName: "a b.yaml").plan),
            commands: PlanCommands(file: "a b.yaml", stateDirectory: "/s"),
            paths: StandalonePaths(plan: "a b.yaml", application: "shop", stateDirectory: "/s")
        )
        let cases: [(String, String)] = [
            ("(holdfast recovery-points shop)", "(holdfast recovery-points 'a b.yaml' --state-dir /s)"),
            ("holdfast executions lists them", "holdfast executions --plan 'a b.yaml' --state-dir /s lists them"),
            ("holdfast drill run shop weekly", "holdfast drill run 'a b.yaml' weekly --state-dir /s"),
            ("holdfast run billing restore", "holdfast run billing restore"),
            ("holdfast status --config other", "holdfast status --config other"),
            ("the holdfast-agent service is not running", "the holdfast-agent service is not running"),
            ("holdfast explain east", "holdfast map 'a b.yaml' --state-dir /s"),
            ("holdfast failover shop --reason …", "holdfast run 'a b.yaml' lost --state-dir /s --reason …"),
            (
                "holdfast-agent backup list db",
                "holdfast agent backup list db --config /s/shop/agents/REGION/agent.json"
            ),
            (
                "run holdfast-agent backup take db --take-over",
                "run holdfast agent backup take db --config /s/shop/agents/REGION/agent.json --take-over"
            ),
        ]
        for (written, printed) in cases {
            #expect([written, printed].map(context.completing) == [printed, printed])
        }
    }

    @Test func mistakeInAFileIsCalledAnErrorOnlyOnce() async throws {
        let controller = FakeController { _ in OperatorAnswer(.failed, "a.yaml:3: error: unknown key") }
        #expect(try await Bench([controller]).runAsOperator(["ready"]).error == "error: a.yaml:3: unknown key\n")
    }

    @Test func lostOutputDoesNotFailACommandThatHasTakenEffect() async throws {
        let controller = FakeController { _ in OperatorAnswer(.done, "see holdfast status") }
        let bench = try Bench([controller], terminal: { FakeTerminal(outputFailure: "No space left on device") })
        let line = Self.words("run shop restore --reason x --reason x --controller a --controller b")
        let run = try await bench.runAsOperator(line)
        #expect(run.code == 0 && run.error.hasPrefix("warning: the output is incomplete"), "\(run.error)")
        #expect(run.output == "see holdfast status --controller a --controller b\n")
        #expect(try await bench.runAsOperator(line + ["--dry-run"]).code == 1)
    }

    @Test func reportDoesNotOverwriteAPlan() async throws {
        let scratch = try Scratch()
        try scratch.write("shop.yaml", "")
        let run = await (try Bench()).run([
            "run", scratch.file("shop.yaml"), "go", "--junit", scratch.file("shop.yaml"),
        ])
        #expect(run.code == 2 && run.error.contains("would overwrite"))
    }

    @Test(arguments: [
        ("failover shop --reason x --to a --to=b", "Error: --to is given twice"),
        ("failover shop --reason x --follow --no-follow", "Error: --no-follow contradicts --follow"),
        ("agents --region a --region b", "Error: --region is given twice"),
        ("token add ci --for 1d --role look --may act", "Error: --role is given twice"),
        ("ready ./shop.yaml --config cluster.yaml", "remove --config"),
        ("plan render shop.yaml --config cluster.yaml", "--config needs --live"),
        ("run ./shop.yaml go --input a=caf\u{FFFD}", "--input a is not valid UTF-8"),
        ("report INC-1 --html --invitation", "different formats"),
        ("run ./shop.yaml go --junit a --report a", "the same file"),
    ])
    func optionThatWouldBeIgnoredIsAUsageError(line: String, message: String) async throws {
        let run = await (try Bench()).run(Self.words(line))
        #expect(run.code == 2 && run.error.contains(message), "\(run.error)")
    }
}
