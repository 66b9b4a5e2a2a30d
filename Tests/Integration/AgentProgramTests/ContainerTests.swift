import Foundation
import Glibc
import TestSupport
import Testing

/// The agent as a pod runs it: without a supervisor or signals, behind a readiness probe.
@Suite(.timeLimit(.minutes(10))) struct ContainerTests {
    private func command(_ testbed: Testbed, fence: String, of application: String = "printapp") throws -> [String] {
        let text = Files.agent(
            in: testbed.scratch,
            controllerPort: testbed.controllerPort,
            statusPort: testbed.statusPort,
            fence: fence,
            of: application
        )
        try testbed.scratch.write("agent.yaml", text)
        return [Testbed.binary("holdfast-agent"), "--config", testbed.scratch.file("agent.yaml")]
    }

    private func page(_ path: String, _ testbed: Testbed) -> String {
        let url = "http://127.0.0.1:\(testbed.statusPort)/\(path)"
        return (try? TestSupport.Program("curl", "-s", "--noproxy", "*", "-w", "%{http_code}", url).output) ?? ""
    }

    @Test(arguments: [("printapp", "active\n200"), ("unplanned", "not active\n503")])
    func itIsReadyWithItsLeaseOrWithoutAPlan(application: String, active: String) async throws {
        try await Testbed.with { testbed in
            _ = try await testbed.startController(leaseOf: 30)
            let agent = testbed.launch(try command(testbed, fence: "{kind: stateless}", of: application))
            try #require(await eventually { page("ready", testbed) == "ok\n200" }, "\(agent.text)")
            #expect(page("active", testbed) == active)
        }
    }

    /// Without a supervisor, a command fence gets no grants.
    @Test func anUnsoundFenceInTheActiveRegionHaltsARollout() async throws {
        try await Testbed.with { testbed in
            _ = try await testbed.startController(leaseOf: 30)
            let agent = testbed.launch(try command(testbed, fence: Files.idleFence.replacing("7s", with: "1s")))
            #expect(await eventually { page("ready", testbed).hasPrefix("printapp is active here") }, "\(agent.text)")
        }
    }

    /// The kubelet replaces one link to a directory.
    @Test func aSwappedSecretIsLoadedWithoutASignal() async throws {
        try await Testbed.with { testbed in
            await testbed.issueCertificates()
            let pki = testbed.scratch.file("pki")
            await sh(["sh", "-ec", "cd $0; mv issued old; cp -a old new; ln -s old issued; ln -s new next", pki])
            let agent = testbed.launch(try command(testbed, fence: "{kind: stateless}"))
            try #require(await eventually { page("ready", testbed).hasPrefix("no majority") }, "\(agent.text)")
            try #require(rename("\(pki)/next", "\(pki)/issued") == 0)
            #expect(await eventually { agent.text.contains("certificates reloaded") }, "\(agent.text)")
        }
    }

    @Test(arguments: [
        ("{kind: stateless, ports: [5432]}", "a stateless fence stops nothing"),
        (
            "{kind: stateless}\ndatabases: {main: {dsn_file: x, server: {application: printapp, data: /x, programs: /y, stop: [a], start: [a]}}}",
            "databases.main has its data"
        ),
    ])
    func aStatelessFenceWithSomethingToGuardIsRefused(fence: String, problem: String) async throws {
        try await Testbed.with { testbed in
            await testbed.issueCertificates()
            let agent = testbed.launch(try command(testbed, fence: fence))
            #expect(await eventually { agent.text.contains("error: ") })
            #expect(agent.text.contains(problem), "\(agent.text)")
        }
    }
}
