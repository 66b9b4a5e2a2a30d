import Domain
import Foundation
import Glibc
import Ports
import TestSupport
import Testing

@testable import AgentState
@testable import Host

/// The real programs: a controller that grants, and an agent under a supervisor that obeys the unit that is shipped, around a
/// writer that writes while its gate is open.
final class Testbed: Sendable {
    /// What agent.yaml promises.
    static let fenceTimeout = Duration.seconds(7)
    static let unit = repositoryFile("deploy/systemd/holdfast-agent.service").path

    let scratch: Scratch
    let clock = SystemTime()
    private let launched = WorkQueue<Program>()
    let controllerPort = freePort()
    let statusPort = freePort()
    private let mark: (name: String, value: String)

    private init() throws {
        scratch = try Scratch()
        mark = ("HOLDFAST_TEST", scratch.path)
    }

    /// Sets up a testbed, runs the body, and stops every process in the testbed.
    static func with(_ body: (Testbed) async throws -> Void) async throws {
        let testbed = try Testbed()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await testbed.runLaunched() }
            do {
                try await body(testbed)
            } catch {
                testbed.end()
                throw error
            }
            testbed.end()
        }
    }

    private func runLaunched() async {
        await withDiscardingTaskGroup { group in
            var begun: [Program] = []
            for await program in launched.items {
                begun.append(program)
                group.addTask { await program.run() }
            }
            // One that was launched just before the end may have no process yet that could be killed.
            for program in begun { program.stop() }
        }
    }

    private func end() {
        launched.finish()
        // Two passes: the second finds processes spawned during the first.
        for _ in 0..<2 { killAll(marked: "\(mark.name)=\(mark.value)") }
    }

    func launch(_ argv: [String]) -> Program {
        let program = Program(argv, environment: [mark.name: mark.value])
        launched.add(program)
        return program
    }

    // MARK: Programs

    /// Where the build puts programs: beside this test.
    static func binary(_ name: String) -> String {
        let test = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? ""
        return URL(filePath: test).deletingLastPathComponent().path + "/" + name
    }

    func issueCertificates() async {
        let holdfast = Self.binary("holdfast")
        let pki = scratch.file("pki")
        await sh([holdfast, "pki", "init", "--cluster", "test", "--dir", pki])
        for subject in [
            ["controller", "c1", "--ip", "127.0.0.1"], ["operator", "ada"], ["agent", "us-east-1", "east-1"],
        ] {
            await sh([holdfast, "pki", "issue"] + subject + ["--dir", pki])
        }
    }

    /// Starts a controller that has the plan, with further checks.
    func startController(leaseOf seconds: Int, checks: String = "") async throws -> Program {
        await issueCertificates()
        try scratch.write("plan.yaml", Files.plan(leaseOf: seconds, checks: checks))
        try scratch.write("controller.yaml", Files.controller(in: scratch, port: controllerPort))
        try scratch.write("operator.yaml", Files.operator(in: scratch, controllerPort: controllerPort))
        try FileManager.default.createDirectory(atPath: scratch.file("controller"), withIntermediateDirectories: true)
        let controller = launch([Self.binary("holdfast-controller"), "--config", scratch.file("controller.yaml")])
        try #require(await eventually { controller.text.contains(" leads") }, "\(controller.text)")
        let operatorFile = scratch.file("operator.yaml")
        let holdfast = Self.binary("holdfast")
        await sh([holdfast, "plan", "apply", scratch.file("plan.yaml"), "--reason", "test", "--config", operatorFile])
        return controller
    }

    func startWriter() async throws {
        _ = launch([python, Files.script("writer.py"), writeGate, scratch.file("writes"), scratch.file("writer.pid")])
        try #require(await eventually { self.scratch.exists("writer.pid") })
    }

    /// Starts the agent under the unit that is shipped. The certificates are to be there before.
    func startSupervisor(
        fence: String,
        of application: String = "printapp",
        inside prefix: [String] = []
    ) throws -> Supervisor {
        let directory = scratch.file(UUID().uuidString)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        try scratch.write(
            "agent.yaml",
            Files.agent(
                in: scratch,
                controllerPort: controllerPort,
                statusPort: statusPort,
                fence: fence,
                of: application
            )
        )
        try scratch.executable("holdfast-agent", Files.agentProgram(in: scratch))
        let program = launch(
            prefix + [
                python, Files.script("supervisor.py"), Self.unit, directory,
                "/usr/bin/holdfast-agent=\(scratch.file("holdfast-agent"))",
                "/etc/holdfast/agent.yaml=\(scratch.file("agent.yaml"))",
            ]
        )
        return Supervisor(program: program, log: directory + "/service.log")
    }

    /// Writes the agent's file again, and lets the agent read it.
    func reload(_ supervisor: Supervisor, _ text: String) throws {
        try scratch.write("agent.yaml", text)
        supervisor.signalAgent(SIGHUP)
    }

    /// The lease status that the agent reports.
    func leasePage() async -> String {
        let page = "http://127.0.0.1:\(statusPort)/lease"
        return await sh([python, "-c", "import urllib.request as web; print(web.urlopen('\(page)').read().decode())"])
    }

    // MARK: What the writer does

    var writeGate: String { scratch.file("door") }

    private func lines(of name: String) -> [Substring] { (scratch.text(name) ?? "").split(separator: "\n") }

    /// When it wrote.
    var writes: [Instant] { lines(of: "writes").compactMap { Int($0) }.map { Instant(sinceBoot: .milliseconds($0)) } }

    var lastWrite: Instant { writes.last ?? .boot }

    /// Whether the writer is alive and found its gate open at its last check.
    var isWritten: Bool {
        let pid = scratch.text("writer.pid").flatMap { pid_t($0) }
        return pid.flatMap { ProcessEntry(pid: $0) }?.isAlive == true
            && lines(of: "writes").last.map { $0 != "shut" } == true
    }

    /// When the fence was asked to close.
    var closings: [Instant] {
        lines(of: "closings").compactMap { Double($0) }.map { Instant(sinceBoot: .seconds($0)) }
    }

    /// The lease that the agent has left on disk.
    var lease: (process: ProcessNumber, end: Instant)? {
        guard let record = try? LeaseRecord.read(scratch.file("run/printapp.lease")), record.lease != nil else {
            return nil
        }
        return (record.process, record.end)
    }
}
