import Foundation
import TestSupport
import Testing

/// `--check` of both programs: says what is wrong, and changes nothing.
@Suite(.timeLimit(.minutes(10))) struct CheckTests {
    private func check(_ program: String, _ file: String) throws -> (status: Int32, lines: [String]) {
        let run = try TestSupport.Program(Testbed.binary(program), "--check", "--config", file)
        return (run.status, run.output.split(separator: "\n").map(String.init))
    }

    @Test func runningProgramsAreFoundAndNotDisturbed() async throws {
        try await Testbed.with { testbed in
            _ = try await testbed.startController(leaseOf: 30)
            try await testbed.startWriter()
            let supervisor = try testbed.startSupervisor(fence: Files.writeGateFence(in: testbed.scratch))
            try #require(
                await eventually { testbed.isWritten && supervisor.logged.contains("fence lifted") },
                "\(supervisor.logged)"
            )
            let (logged, closings) = (supervisor.logged, testbed.closings)

            let agent = try check("holdfast-agent", testbed.scratch.file("agent.yaml"))
            #expect(agent.status == 0, "\(agent.lines)")
            #expect(agent.lines.count { $0.hasPrefix("ok ") && $0.hasSuffix("a running agent has it") } == 3)
            #expect(
                agent.lines.contains { $0.contains("is c1 and lets this agent in; the clocks agree") },
                "\(agent.lines)"
            )
            let controller = try check("holdfast-controller", testbed.scratch.file("controller.yaml"))
            #expect(controller.status == 0, "\(controller.lines)")
            #expect(controller.lines.count { $0.hasSuffix("a running controller has it") } == 2, "\(controller.lines)")

            #expect(supervisor.logged == logged, "the agent has noticed it")
            #expect(testbed.isWritten && testbed.closings == closings)
        }
    }

    @Test func theShortestFileIsCompletedByTheCertificate() async throws {
        try await Testbed.with { testbed in
            await testbed.issueCertificates()
            let pki = testbed.scratch.file("pki")
            for (from, to) in [
                ("issued/agent-us-east-1-east-1.crt", "agent.crt"), ("issued/agent-us-east-1-east-1.key", "agent.key"),
            ] {
                try FileManager.default.copyItem(atPath: "\(pki)/\(from)", toPath: "\(pki)/\(to)")
            }
            try "controllers: [127.0.0.1:1]\nfences:\n  shop: {ports: [5432]}\n"
                .write(toFile: "\(pki)/agent.yaml", atomically: true, encoding: .utf8)
            let found = try check("holdfast-agent", "\(pki)/agent.yaml")
            #expect(found.lines.contains { $0.hasPrefix("ok ") && $0.contains("agent us-east-1 east-1, valid until") })
            #expect(found.lines.contains { $0.contains("fences.shop: ports 5432") }, "\(found.lines)")
            #expect(found.status == 1)
            let refusal = "controllers: 127.0.0.1:1: cannot connect: connection refused"
            #expect(
                found.lines.contains { $0.hasPrefix("error ") && $0.contains("agent.yaml:1: \(refusal)") },
                "\(found.lines)"
            )
        }
    }

    @Test(arguments: [
        ("secret_file: none", "secret_file: FOLDER/none cannot be read: No such file or directory: openssl rand"),
        ("secret_file: good, certificate: site.crt", "certificate: name its key too, as links.key"),
        ("secret_file: good, key: site.key", "key: name its certificate too, as links.certificate"),
        ("secret_file: good, listen: '0.0.0.0:7421'", "listen: 0.0.0.0:7421 can be read by others"),
    ])
    func linkErrorsNameTheirLocationAndFix(keys: String, problem: String) async throws {
        try await Testbed.with { testbed in
            await testbed.issueCertificates()
            let scratch = testbed.scratch
            try scratch.write("good", String(repeating: "x", count: 64))
            let text = Files.controller(in: scratch, port: freePort())
            let links = "links: {url: 'https://holdfast.example.com', \(keys)}"
            try scratch.write("controller.yaml", "\(text)\n\(links)\n")
            let found = try check("holdfast-controller", scratch.file("controller.yaml"))
            let line = text.split(separator: "\n").count + 1
            let expected = "controller.yaml:\(line): links.\(problem)".replacing("FOLDER", with: scratch.file(""))
                .replacing("//", with: "/")
            #expect(found.status == 1 && found.lines.contains { $0.contains(expected) }, "\(expected): \(found)")
        }
    }

    @Test(arguments: [("holdfast.example.com", false), ("localhost", true)])
    func aCertificateForAnotherHostIsReportedBeforeBrowsersRefuseIt(host: String, isRight: Bool) async throws {
        try await Testbed.with { testbed in
            await testbed.issueCertificates()
            let scratch = testbed.scratch
            try scratch.write("good", String(repeating: "x", count: 64))
            let names = ["-subj", "/CN=site", "-addext", "subjectAltName=DNS:localhost"]
            let files = ["-keyout", scratch.file("site.key"), "-out", scratch.file("site.crt")]
            let kind = ["openssl", "req", "-x509", "-nodes", "-newkey", "ed25519", "-days", "90"]
            let maker = try TestSupport.Program(kind + names + files)
            #expect(maker.status == 0, "\(maker.output)")
            let page = "url: 'https://\(host)', listen: '127.0.0.1:\(freePort())'"
            let links = "links: {\(page), secret_file: good, certificate: site.crt, key: site.key}"
            try scratch.write("controller.yaml", "\(Files.controller(in: scratch, port: freePort()))\n\(links)\n")
            let found = try check("holdfast-controller", scratch.file("controller.yaml"))
            #expect(found.lines.contains { $0.contains("it is not for \(host)") } != isRight, "\(found)")
        }
    }

    @Test func eachErrorIsOneLineWithItsLocation() async throws {
        try await Testbed.with { testbed in
            await testbed.issueCertificates()
            let scratch = testbed.scratch
            let fence =
                "{kind: command, close: [/nowhere/off], open: [\"true\"], hard_stop: {reboot: true}, fence_timeout: 7s}"
            let text = Files.agent(in: scratch, controllerPort: 1, statusPort: 1, fence: fence)
            try scratch.write("script", "")
            for (name, first) in [
                ("windows", "#!/usr/bin/env sh\r"), ("ancient", "#! /nowhere/ksh -e"), ("right", "#!/bin/sh\t-e"),
            ] {
                try scratch.executable(name, "\(first)\ntrue\n")
            }
            let more = """
                hooks:
                  deploy: {command: [\(scratch.file("script"))]}
                  other: {command: ["true"], user: none-such}
                  windows: {command: [\(scratch.file("windows"))]}
                  ancient: {command: [\(scratch.file("ancient"))]}
                  right: {command: [\(scratch.file("right"))]}
                  words: {command: [touch it]}
                databases:
                  main: {dsn_file: none.dsn}
                """
            try scratch.write("agent.yaml", "\(text)\n\(more)\n")
            let found = try check("holdfast-agent", scratch.file("agent.yaml"))
            #expect(found.status == 1)
            let line = text.split(separator: "\n").count
            for message in [
                "agent.yaml:\(line): fences.printapp: there is no program /nowhere/off",
                "agent.yaml:\(line + 2): hooks.deploy: \(scratch.file("script")) is not executable: chmod +x",
                "agent.yaml:\(line + 3): hooks.other: there is no user none-such",
                "hooks.windows: \(scratch.file("windows")) has line ends of Windows, with which it cannot start: sed -i",
                "hooks.ancient: \(scratch.file("ancient")) cannot start: its first line names /nowhere/ksh",
                #"hooks.words: there is no program touch it; write each argument separately: ["touch", "it"]"#,
                "none.dsn cannot be read: No such file",
            ] {
                #expect(
                    found.lines.contains { $0.hasPrefix("error ") && $0.contains(message) },
                    "\(message): \(found.lines)"
                )
            }
            #expect(!found.lines.contains { $0.hasPrefix("error ") && $0.contains("hooks.right") }, "\(found.lines)")
            #expect(!scratch.exists("state") && !scratch.exists("run"), "it has made directories")
        }
    }
}
