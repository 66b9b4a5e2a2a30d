import TestSupport
import Testing

@testable import OperatorFixtures

struct PlanImportCommandTests {
    private let scratch: Scratch
    private let command: [String]

    init() throws {
        scratch = try Scratch()
        try scratch.write("dr.md", "# Shop\n## Scope\nAll.\n## Disk failure\n1. Run `pg_restore last.dump`\n")
        command = ["plan", "import", scratch.file("dr.md"), "--directory", scratch.path]
    }

    @Test func summaryListsTheRestAndTheNextCommand() async throws {
        let run = await (try Bench()).run(command)
        for part in ["lines 2-3", "--backups", "holdfast run \(scratch.file("shop.yaml")) disk-failure"] {
            #expect(run.output.contains(part))
        }
        #expect(await (try Bench()).run(["plan", "lint", scratch.file("shop.yaml")]).code == 0)
    }

    @Test(arguments: [("2", true), ("", false), ("q", false)])
    func terminalAsksWhichObjectiveIsMeant(answer: String, isSet: Bool) async throws {
        try scratch.write("dr.md", "# Shop\n- Web RTO: 1h\n- Mail RTO: 2h\n## Disk failure\n1. Swap it\n")
        let run = await (try Bench(terminal: { FakeTerminal(isInteractive: true, lines: ["9", answer]) })).run(command)
        let plan: String? = scratch.text("shop.yaml")
        #expect(run.code == 0 && run.output.contains("Which is the rto"))
        #expect(plan?.contains("\n  rto: 2h") == isSet)
    }

    @Test(arguments: [("shop.yaml", "shop.commands.yaml"), ("shop.commands.yaml", "shop.yaml")])
    func nothingIsWrittenIfOneFileExists(taken: String, other: String) async throws {
        try scratch.write(taken, "mine")
        let run = await (try Bench()).run(command)
        #expect(run.code == 1 && run.error.contains("already exists"))
        #expect(scratch.text(taken) == "mine" && !scratch.exists(other))
    }
}
