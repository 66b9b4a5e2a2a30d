import Foundation
import TestSupport
import Testing

/// The process that closes the fences of a dead agent.
struct ClosingTests {
    @Test func anInvalidFenceKeepsNoOtherOpen() throws {
        let scratch = try Scratch()
        let mark = scratch.file("closed")
        let fence = """
            {kind: command, close: [/usr/bin/touch, \(mark)], open: ["true"], hard_stop: {command: ["true"]}, fence_timeout: 7s}
            """
        let file = Files.agent(in: scratch, controllerPort: 1, statusPort: 1, fence: fence)
        try scratch.write("agent.yaml", "\(file)\n  broken: {kind: command, fence_timeout: 7s}\n")
        let agent = Testbed.binary("holdfast-agent")
        let path = scratch.file("agent.yaml")
        let program = try TestSupport.Program(agent, "guard", "--config", path, "--fence-expired", "--at-once")
        #expect(FileManager.default.fileExists(atPath: mark), "\(program.output)")
        #expect(program.output.contains("fences.broken"), "\(program.output)")
    }

    /// Safety contract, 3.1. It logs before it closes a fence, and its log is a full pipe, or one without a reader.
    @Test(arguments: ["os.write(log, bytes(fcntl.fcntl(log, fcntl.F_GETPIPE_SZ)))", "os.close(reader)"])
    func aLogThatAcceptsNothingKeepsNoFenceOpen(fault: String) throws {
        let scratch = try Scratch()
        let fence = Files.idleFence.replacing("close: [\"true\"]", with: "close: [touch, \(scratch.file("closed"))]")
        try scratch.write("agent.yaml", Files.agent(in: scratch, controllerPort: 1, statusPort: 1, fence: fence))
        let script = """
            import fcntl, os, subprocess, sys
            reader, log = os.pipe()
            \(fault)
            subprocess.run(sys.argv[1:], stdout=log, stderr=log, timeout=60, check=True)
            """
        let (agent, path) = (Testbed.binary("holdfast-agent"), scratch.file("agent.yaml"))
        let program = try TestSupport.Program("python3", "-c", script, agent, "--config", path, "--fence-expired")
        #expect(program.status == 0 && scratch.exists("closed"), "\(program.output)")
    }

    /// It would begin with the hard stop, and with a restart of the host again after each one.
    @Test func anAgentWhoseClosingCommandIsMissingDoesNotStart() async throws {
        try await Testbed.with { testbed in
            await testbed.issueCertificates()
            let scratch = testbed.scratch
            let fence = """
                {kind: command, close: [/nowhere/off], open: ["true"], hard_stop: {command: [touch, \(scratch.file("stopped"))]},
                fence_timeout: 7s}
                """
            try scratch.write("agent.yaml", Files.agent(in: scratch, controllerPort: 1, statusPort: 1, fence: fence))
            let agent = Testbed.binary("holdfast-agent")
            let program = try TestSupport.Program("timeout", "30", agent, "--config", scratch.file("agent.yaml"))
            #expect(program.status != 0 && !scratch.exists("stopped"))
            #expect(
                program.output.contains("fences.printapp.close: there is no program /nowhere/off"),
                "\(program.output)"
            )
        }
    }

    @Test func aMistakeElsewhereInTheFileKeepsNoFenceOpen() throws {
        let scratch = try Scratch()
        let mark = scratch.file("closed")
        let fence = Files.idleFence.replacing("close: [\"true\"]", with: "close: [touch, \(mark)]")
        let file = Files.agent(in: scratch, controllerPort: 1, statusPort: 1, fence: fence)
        try scratch.write("agent.yaml", "\(file)\nhooks: {deploy: {timeout: soon}}\n")
        let agent = Testbed.binary("holdfast-agent")
        let program = try TestSupport.Program(
            agent,
            "--config",
            scratch.file("agent.yaml"),
            "--fence-expired",
            "--at-once"
        )
        #expect(scratch.exists("closed"), "\(program.output)")
    }
}
