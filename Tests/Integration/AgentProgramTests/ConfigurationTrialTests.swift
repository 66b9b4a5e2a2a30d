import Domain
import Foundation
import Glibc
import TestSupport
import Testing

/// A changed agent.yaml becomes the last good one only when it works, and loses only to a copy that does better.
@Suite(AtMost(2), .timeLimit(.minutes(10))) struct ConfigurationTrialTests {
    private struct Trial {
        let testbed: Testbed
        let controller: Program
        let supervisor: Supervisor
        let good: String
        /// Nothing listens there at first.
        let otherPort = freePort()

        var moved: String { good.replacing(":\(testbed.controllerPort)\"", with: ":\(otherPort)\"") }
        var fallbacks: Int { supervisor.logged.ranges(of: "running on the last good configuration").count }

        func isLastGood(_ text: String) -> Bool {
            testbed.scratch.text("state/last-good.yaml")?.hasSuffix(text) == true
        }

        func restart(with text: String) async throws {
            let starts = supervisor.count("ready")
            try testbed.scratch.write("agent.yaml", text)
            supervisor.signalAgent(SIGTERM)
            try #require(await eventually { supervisor.count("ready") > starts }, "\(supervisor.logged)")
        }

        func startController(on port: UInt16) throws {
            try testbed.scratch.write("controller.yaml", Files.controller(in: testbed.scratch, port: port))
            _ = testbed.launch([
                Testbed.binary("holdfast-controller"), "--config", testbed.scratch.file("controller.yaml"),
            ])
        }

        func killController() async throws {
            controller.send(SIGKILL)
            try #require(await eventually { supervisor.logged.contains("disconnected") })
        }

        func expectRenewal() async {
            let end = testbed.lease?.end ?? .boot
            #expect(await eventually { testbed.lease?.end ?? .boot > end + .milliseconds(500) }, "\(supervisor.logged)")
        }
    }

    private func withTrial(_ body: (Trial) async throws -> Void) async throws {
        try await Testbed.with { testbed in
            let controller = try await testbed.startController(leaseOf: 30)
            let supervisor = try testbed.startSupervisor(fence: Files.writeGateFence(in: testbed.scratch))
            try #require(await eventually { testbed.lease != nil }, "\(supervisor.logged)")
            let good = try #require(testbed.scratch.text("agent.yaml"))
            try await body(Trial(testbed: testbed, controller: controller, supervisor: supervisor, good: good))
        }
    }

    @Test func aFileThatWouldLoseTheLeaseIsRejected() async throws {
        try await withTrial { trial in
            let (testbed, closings) = (trial.testbed, trial.testbed.closings.count)
            try testbed.reload(trial.supervisor, trial.moved)
            try #require(await eventually { trial.supervisor.logged.contains("agent.yaml:4: error: controllers") })
            let (holdfast, foreign) = (Testbed.binary("holdfast"), testbed.scratch.file("foreign"))
            await sh([holdfast, "pki", "init", "--cluster", "test", "--dir", foreign])
            await sh([holdfast, "pki", "issue", "agent", "us-east-1", "east-1", "--dir", foreign])
            let mistakes = [
                trial.moved, trial.good.replacing(testbed.scratch.file("pki"), with: foreign),
                trial.good.replacing("open: [touch", with: "open: [/nowhere/touch"),
                String(trial.good[..<(try #require(trial.good.range(of: "fences:"))).lowerBound]),
            ]
            for (index, text) in mistakes.enumerated() {
                try await trial.restart(with: text)
                #expect(await eventually { trial.fallbacks == index + 1 }, "\(trial.supervisor.logged)")
                await trial.expectRenewal()
            }
            #expect(trial.isLastGood(trial.good) && testbed.closings.count == closings)
        }
    }

    @Test func aMistakeMadeWhileTheControllerIsDownLosesLater() async throws {
        try await withTrial { trial in
            try await trial.killController()
            try await trial.restart(with: trial.moved)
            #expect(trial.fallbacks == 0 && trial.isLastGood(trial.good))
            try trial.startController(on: trial.testbed.controllerPort)
            #expect(await eventually { trial.fallbacks == 1 }, "\(trial.supervisor.logged)")
            await trial.expectRenewal()
        }
    }

    @Test(arguments: [false, true]) func aNewAddressWinsOnceItsControllerIsUp(oldOneAnswers: Bool) async throws {
        try await withTrial { trial in
            if !oldOneAnswers { try await trial.killController() }
            try await trial.restart(with: trial.moved)
            if oldOneAnswers { try await trial.killController() }
            try trial.startController(on: trial.otherPort)
            #expect(await eventually { trial.isLastGood(trial.moved) }, "\(trial.supervisor.logged)")
            await trial.expectRenewal()
            #expect(trial.fallbacks == (oldOneAnswers ? 1 : 0))
        }
    }
}
