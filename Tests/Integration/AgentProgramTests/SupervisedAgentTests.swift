import Domain
import Foundation
import Glibc
import Testing
import TestSupport

/// The agent's program under a supervisor that obeys the shipped unit: writes end within `fence_timeout` of the end of
/// the lease on every path (safety contract, 3.1 rule 2), and a restart for an upgrade ends none ("Availability of
/// leases").
@Suite(AtMost(3), .timeLimit(.minutes(10))) struct SupervisedAgentTests {
    /// A testbed whose agent holds the lease, and whose writer writes. A lease of seconds ends soon; where something has to happen
    /// before its end, it must be longer than a busy machine takes for that.
    private func withWriting(
        closing: String = "rm -f $DOOR",
        leaseOf seconds: Int = 2,
        _ body: (Testbed, Program, Supervisor) async throws -> Void
    ) async throws {
        try await Testbed.with { testbed in
            let controller = try await testbed.startController(leaseOf: seconds)
            try await testbed.startWriter()
            let supervisor = try testbed.startSupervisor(
                fence: Files.writeGateFence(in: testbed.scratch, closing: closing)
            )
            try #require(await eventually { testbed.isWritten && testbed.lease != nil }, "\(supervisor.logged)")
            try await body(testbed, controller, supervisor)
        }
    }

    /// Waits until the writes stop, and expects that they stopped in time. `lease` is the last one, where the agent may have forgotten
    /// it by now.
    private func expectFenced(
        _ testbed: Testbed,
        _ what: String,
        after lease: Instant? = nil,
        _ sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        let end = try #require(lease ?? testbed.lease?.end, sourceLocation: sourceLocation)
        let isFenced = await eventually { !testbed.isWritten && testbed.clock.instant > end }
        #expect(isFenced, "writes go on", sourceLocation: sourceLocation)
        let lateness = testbed.lastWrite - end
        #expect(lateness <= Testbed.fenceTimeout, sourceLocation: sourceLocation)
        print("\(what): the last write came \(lateness.text) after the end of the lease")
    }

    @Test(arguments: [false, true])
    func anAgentThatHangsIsKilledAndItsFenceClosedForIt(successorHangsToo: Bool) async throws {
        try await withWriting { testbed, controller, supervisor in
            if successorHangsToo { try testbed.scratch.write("successors-hang", "") }
            supervisor.signalAgent(SIGSTOP)
            controller.send(SIGKILL)
            try await expectFenced(testbed, "an agent that hangs, as its successor: \(successorHangsToo)")
            #expect(supervisor.events.contains { $0.hasPrefix("killed") && $0.hasSuffix("watchdog") })
            #expect(!testbed.scratch.exists("door"))
        }
    }

    @Test func anAgentThatHangsWithAFenceThatHangsEndsByTheHardStop() async throws {
        try await withWriting(closing: "test -e $DOOR && sleep 600; true") { testbed, controller, supervisor in
            supervisor.signalAgent(SIGSTOP)
            controller.send(SIGKILL)
            try await expectFenced(testbed, "an agent that hangs, then the command")
            #expect(testbed.scratch.exists("door"), "only the hard stop has ended it")
        }
    }

    @Test func fenceIsCompletedForAnAgentThatWasKilledWhileFencing() async throws {
        let hangingOnce = "rm $DOOR.hangs 2>&- && sleep 600; rm -f $DOOR"
        try await withWriting(closing: hangingOnce) { testbed, controller, supervisor in
            try testbed.scratch.write("door.hangs", "")
            controller.send(SIGKILL)
            let end = testbed.lease?.end
            #expect(await eventually { !testbed.scratch.exists("door.hangs") })
            supervisor.signalAgent(SIGKILL)
            try await expectFenced(testbed, "an agent killed in the middle of its fence", after: end)
            // On a busy machine, the hard stop ends the writes before the next process closes the fence.
            #expect(await eventually { !testbed.scratch.exists("door") })
        }
    }

    @Test(arguments: ["test -e $DOOR && sleep 600; true", "test ! -e $DOOR"])
    func aFenceThatHangsOrFailsEndsByTheHardStop(closing: String) async throws {
        try await withWriting(closing: closing) { testbed, controller, supervisor in
            controller.send(SIGKILL)
            try await expectFenced(testbed, closing)
            #expect(testbed.scratch.exists("door"), "only the hard stop has ended it")
            #expect(supervisor.count("ended") == 0, "the agent itself did it")
        }
    }

    @Test func anUpgradeInheritsTheLeaseWithoutAFence() async throws {
        try await withWriting(leaseOf: 30) { testbed, _, supervisor in
            let before = try #require(testbed.lease?.process)
            let closings = testbed.closings
            supervisor.program.send(SIGUSR1)
            #expect(await eventually { testbed.lease.map { $0.process > before } ?? false }, "\(supervisor.logged)")
            let inherited = try #require(testbed.lease?.end)
            #expect(await eventually { testbed.lease.map { $0.end > inherited } ?? false }, "it is not renewed")
            #expect(testbed.closings == closings, "it was fenced: \(supervisor.logged)")
            #expect(testbed.isWritten)
            #expect(supervisor.count("started") == 2)
            #expect(supervisor.count("killed") == 0, "it did not stop by itself")
        }
    }

    @Test func withoutASuccessorTheFenceClosesAtTheDeadline() async throws {
        try await withWriting(leaseOf: 6) { testbed, _, supervisor in
            supervisor.program.send(SIGTERM)
            #expect(await eventually { supervisor.program.hasEnded })
            let end = try #require(testbed.lease?.end)
            #expect(testbed.clock.instant < end, "the stop did not wait for the end of the lease")
            #expect(testbed.isWritten)
            try await expectFenced(testbed, "the agent stops and no successor comes")
            let closing = try #require(testbed.closings.last)
            #expect(closing > end - .milliseconds(20), "not before it had to; the kernel tells hundredths of a second")
            #expect(!testbed.scratch.exists("door"))
        }
    }

    @Test func aFencedAgentThatRestartsStaysFencedAndAHostBootsFenced() async throws {
        try await withWriting { testbed, controller, supervisor in
            controller.send(SIGKILL)
            try await expectFenced(testbed, "the controllers are gone")
            let writes = testbed.writes.count
            #expect(await eventually { testbed.lease == nil }, "a successor is left nothing")
            let closings = testbed.closings.count
            supervisor.signalAgent(SIGKILL)
            // Its successor closes the fence. So does the command run after a crash, unless the successor was first.
            #expect(
                await eventually { supervisor.count("ready") == 2 && testbed.closings.count > closings },
                "\(testbed.closings.count - closings) closings: \(supervisor.logged)"
            )
            #expect(testbed.writes.count == writes, "the fence was lifted by a restart")

            supervisor.program.send(SIGTERM)
            #expect(await eventually { supervisor.program.hasEnded })
            // A boot: the runtime directory is gone, and the write gate was left open.
            try testbed.scratch.remove("run")
            let isLeftOpen = await eventually {
                // A command of the old agent may still be about to close it.
                FileManager.default.createFile(atPath: testbed.writeGate, contents: nil) && testbed.isWritten
            }
            #expect(isLeftOpen)
            let successor = try testbed.startSupervisor(fence: Files.writeGateFence(in: testbed.scratch))
            #expect(await eventually { !testbed.scratch.exists("door") }, "\(successor.logged)")
            #expect(await eventually { !testbed.isWritten })
        }
    }

    @Test func flushedPacketFilterIsClosedAgainWithinSeconds() async throws {
        try await Testbed.with { testbed in
            await testbed.issueCertificates()
            // The agent has its own network, so the host's rules are untouched. It reaches no controller: it is fenced.
            let supervisor = try testbed.startSupervisor(
                fence: "{kind: nftables, ports: [5432], fence_timeout: 2s}",
                inside: ["unshare", "--net", "--"]
            )
            try #require(
                await eventually { supervisor.logged.contains(#""message":"fenced""#) },
                "\(supervisor.logged)"
            )
            let inside = ["nsenter", "--net=/proc/\(try #require(supervisor.program.pid))/ns/net", "--"]
            let rules = { await sh(inside + ["nft", "list", "ruleset"]) }
            #expect(await rules().contains("jump gate"))
            await sh(inside + ["nft", "flush", "ruleset"])
            let flushed = testbed.clock.instant
            #expect(await eventually { await rules().contains("jump gate") })
            print("flushed rules are back after \((testbed.clock.instant - flushed).text)")
            #expect(await eventually { supervisor.logged.contains("found open") })
            #expect(supervisor.count("started") == 1)
        }
    }
}
