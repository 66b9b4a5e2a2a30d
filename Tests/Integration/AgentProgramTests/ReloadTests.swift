import Foundation
import Glibc
import TestSupport
import Testing

/// An agent takes up its changed file without a restart.
@Suite(.timeLimit(.minutes(10))) struct ReloadTests {
    private static let check = "disk: {uses: hook, with: {hook: disk-space}, every: 1s, timeout: 30s, from: [local]}"

    /// A testbed whose agent guards an application other than the plan's.
    private func withAgent(_ body: (Testbed, Supervisor, String) async throws -> Void) async throws {
        try await Testbed.with { testbed in
            _ = try await testbed.startController(leaseOf: 30, checks: Self.check)
            let supervisor = try testbed.startSupervisor(fence: Files.idleFence, of: "billing")
            try #require(await eventually { supervisor.count("ready") == 1 }, "\(supervisor.logged)")
            try await body(testbed, supervisor, try #require(testbed.scratch.text("agent.yaml")))
        }
    }

    @Test func newHooksRunAndANewFenceOpensUnderTheLease() async throws {
        try await withAgent { testbed, supervisor, text in
            try await testbed.startWriter()
            let changed = text.replacing("open: [\"true\"]", with: "open: [\"false\"]")
            let hook = "hooks:\n  disk-space: {command: [touch, \(testbed.scratch.file("ran"))]}"
            try testbed.reload(
                supervisor,
                "\(changed)\n  printapp: \(Files.writeGateFence(in: testbed.scratch))\n\(hook)\n"
            )
            #expect(await eventually { testbed.scratch.exists("ran") }, "\(supervisor.logged)")
            #expect(await eventually { testbed.isWritten }, "\(supervisor.logged)")
            #expect(testbed.closings.count == 1, "a new fence begins closed")
            #expect(supervisor.logged.contains(#""keys":"fences.billing""#), "a changed one needs a restart")
            #expect(supervisor.count("started") == 1)
            let configuration = testbed.scratch.file("operator.yaml")
            let holdfast = Testbed.binary("holdfast")
            let agents = try TestSupport.Program(holdfast, "agents", "--output", "json", "--config", configuration)
                .output
            #expect(agents.contains(#""disk-space""#), "controllers have not heard of the hook: \(agents)")
        }
    }

    @Test func aFileWithAMistakeChangesNothing() async throws {
        try await withAgent { testbed, supervisor, text in
            let fence = "\n  printapp: \(Files.idleFence)\n"
            let line = "\(text)\(fence)".split(separator: "\n", omittingEmptySubsequences: false).count
            let mistakes = [
                "hooks: {disk: {command: {run: touch}}}": "hooks.disk.command must be a list",
                "hooks: {parameter.x: {command: [touch]}}": "hooks.parameter.x: the agent's own hooks",
                "hooks: ]": "not YAML",
            ]
            for (mistake, message) in mistakes {
                try testbed.reload(supervisor, text + fence + mistake)
                #expect(await eventually { supervisor.logged.contains(message) }, "\(supervisor.logged)")
                let report = supervisor.logged.split(separator: "\n").last { $0.contains(message) } ?? ""
                #expect(report.contains("not reloaded") && report.contains("agent.yaml:\(line)"), "\(report)")
            }
            let page = await testbed.leasePage()
            #expect(page.contains("billing") && !page.contains("printapp"), "\(page)")
            #expect(supervisor.count("started") == 1)
        }
    }

    /// The file may have changed since, or be broken.
    @Test func fencesOfADeadAgentAreClosedAsItHadThem() async throws {
        try await withAgent { testbed, supervisor, text in
            let mark = testbed.scratch.file("closed")
            let fence = Files.idleFence.replacing("close: [\"true\"]", with: "close: [touch, \(mark)]")
            try testbed.reload(supervisor, "\(text)\n  printapp: \(fence)\n")
            try #require(await eventually { testbed.scratch.exists("closed") }, "\(supervisor.logged)")
            // A reload cannot change a fence that is there: only the old definition surely closes what it has opened.
            try testbed.reload(supervisor, "\(text)\n  printapp: \(Files.idleFence)\n")
            let refusal = #""keys":"fences.printapp""#
            try #require(await eventually { supervisor.logged.contains(refusal) }, "\(supervisor.logged)")
            // No successor comes.
            supervisor.program.send(SIGSTOP)
            supervisor.signalAgent(SIGKILL)
            try testbed.scratch.remove("closed")
            try testbed.scratch.write("agent.yaml", "\(text)\n  printapp: \(Files.idleFence)\n")
            let closing = ["--config", testbed.scratch.file("agent.yaml"), "--fence-expired", "--at-once"]
            let program = Testbed.binary("holdfast-agent")
            await sh([program] + closing)
            #expect(testbed.scratch.exists("closed"), "it is closed by the changed definition")

            try testbed.scratch.remove("closed")
            try testbed.scratch.write("agent.yaml", text.replacing("fences:", with: "fenses:"))
            await sh([program] + closing)
            #expect(
                testbed.scratch.exists("closed"),
                "a successor would open the fences of its last good configuration"
            )

            try testbed.scratch.remove("closed")
            try testbed.scratch.write("agent.yaml", text.replacing("close: [\"true\"]", with: "close: [/nowhere/off]"))
            await sh([program] + closing)
            #expect(testbed.scratch.exists("closed"), "it would also reject a file whose closing command is missing")

            try testbed.scratch.remove("closed")
            try testbed.scratch.write("agent.yaml", "fences: [")
            // The usual directory is where an agent by the packages has it.
            let script = """
                mount -t tmpfs none /run && mkdir -p /run/holdfast/agent
                cp \(testbed.scratch.file("run/fences.json")) /run/holdfast/agent/
                exec \(program) \(closing.joined(separator: " "))
                """
            let output = await sh(["unshare", "--mount", "--propagation", "private", "sh", "-c", script])
            #expect(testbed.scratch.exists("closed"), "\(output)")
        }
    }
}
