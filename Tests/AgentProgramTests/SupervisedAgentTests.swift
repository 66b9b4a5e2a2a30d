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
        _ body: (World, Program, Supervisor) async throws -> Void
    ) async throws {
        try await World.with { world in
            let controller = try await world.startController(leaseOf: seconds)
            try await world.startWriter()
            let supervisor = try world.startSupervisor(fence: Files.doorFence(in: world.scratch, closing: closing))
            try #require(await eventually { world.isWritten && world.lease != nil }, "\(supervisor.logged)")
            try await body(world, controller, supervisor)
        }
    }

    /// Waits until the writes stop, and expects that they stopped in time. `lease` is the last one, where the agent may have forgotten
    /// it by now.
    private func expectFenced(
        _ world: World,
        _ what: String,
        after lease: Instant? = nil,
        _ sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        let end = try #require(lease ?? world.lease?.end, sourceLocation: sourceLocation)
        let isFenced = await eventually { !world.isWritten && world.clock.instant > end }
        #expect(isFenced, "writes go on", sourceLocation: sourceLocation)
        let lateness = world.lastWrite - end
        #expect(lateness <= World.fenceTimeout, sourceLocation: sourceLocation)
        print("\(what): the last write came \(lateness.text) after the end of the lease")
    }

    @Test(arguments: [false, true])
    func anAgentThatHangsIsKilledAndItsFenceClosedForIt(successorHangsToo: Bool) async throws {
        try await withWriting { world, controller, supervisor in
            if successorHangsToo { try world.scratch.write("successors-hang", "") }
            supervisor.signalAgent(SIGSTOP)
            controller.send(SIGKILL)
            try await expectFenced(world, "an agent that hangs, as its successor: \(successorHangsToo)")
            #expect(supervisor.events.contains { $0.hasPrefix("killed") && $0.hasSuffix("watchdog") })
            #expect(!world.scratch.exists("door"))
        }
    }

    @Test func anAgentThatHangsWithAFenceThatHangsEndsByTheHardStop() async throws {
        try await withWriting(closing: "test -e $DOOR && sleep 600; true") { world, controller, supervisor in
            supervisor.signalAgent(SIGSTOP)
            controller.send(SIGKILL)
            try await expectFenced(world, "an agent that hangs, then the command")
            #expect(world.scratch.exists("door"), "only the hard stop has ended it")
        }
    }

    @Test func fenceIsCompletedForAnAgentThatWasKilledWhileFencing() async throws {
        let hangingOnce = "rm $DOOR.hangs 2>&- && sleep 600; rm -f $DOOR"
        try await withWriting(closing: hangingOnce) { world, controller, supervisor in
            try world.scratch.write("door.hangs", "")
            controller.send(SIGKILL)
            let end = world.lease?.end
            #expect(await eventually { !world.scratch.exists("door.hangs") })
            supervisor.signalAgent(SIGKILL)
            try await expectFenced(world, "an agent killed in the middle of its fence", after: end)
            #expect(!world.scratch.exists("door"))
        }
    }

    @Test(arguments: ["test -e $DOOR && sleep 600; true", "test ! -e $DOOR"])
    func aFenceThatHangsOrFailsEndsByTheHardStop(closing: String) async throws {
        try await withWriting(closing: closing) { world, controller, supervisor in
            controller.send(SIGKILL)
            try await expectFenced(world, closing)
            #expect(world.scratch.exists("door"), "only the hard stop has ended it")
            #expect(supervisor.count("ended") == 0, "the agent itself did it")
        }
    }

    @Test func anUpgradeInheritsTheLeaseWithoutAFence() async throws {
        try await withWriting(leaseOf: 30) { world, _, supervisor in
            let before = try #require(world.lease?.process)
            let closings = world.closings
            supervisor.program.send(SIGUSR1)
            #expect(await eventually { world.lease.map { $0.process > before } ?? false }, "\(supervisor.logged)")
            let inherited = try #require(world.lease?.end)
            #expect(await eventually { world.lease.map { $0.end > inherited } ?? false }, "it is not renewed")
            #expect(world.closings == closings, "it was fenced: \(supervisor.logged)")
            #expect(world.isWritten)
            #expect(supervisor.count("started") == 2)
            #expect(supervisor.count("killed") == 0, "it did not stop by itself")
        }
    }

    @Test func withoutASuccessorTheFenceClosesAtTheDeadline() async throws {
        try await withWriting(leaseOf: 6) { world, _, supervisor in
            supervisor.program.send(SIGTERM)
            #expect(await eventually { supervisor.program.hasEnded })
            let end = try #require(world.lease?.end)
            #expect(world.clock.instant < end, "the stop did not wait for the end of the lease")
            #expect(world.isWritten)
            try await expectFenced(world, "the agent stops and no successor comes")
            let closing = try #require(world.closings.last)
            #expect(closing > end - .milliseconds(20), "not before it had to; the kernel tells hundredths of a second")
            #expect(!world.scratch.exists("door"))
        }
    }

    @Test func aFencedAgentThatRestartsStaysFencedAndAHostBootsFenced() async throws {
        try await withWriting { world, controller, supervisor in
            controller.send(SIGKILL)
            try await expectFenced(world, "the controllers are gone")
            let writes = world.writes.count
            #expect(await eventually { world.lease == nil }, "a successor is left nothing")
            let closings = world.closings.count
            supervisor.signalAgent(SIGKILL)
            // Its successor closes the fence. So does the command run after a crash, unless the successor was first.
            #expect(
                await eventually { supervisor.count("ready") == 2 && world.closings.count > closings },
                "\(world.closings.count - closings) closings: \(supervisor.logged)"
            )
            #expect(world.writes.count == writes, "the fence was lifted by a restart")

            supervisor.program.send(SIGTERM)
            #expect(await eventually { supervisor.program.hasEnded })
            // A boot: the runtime directory is gone, and the write gate was left open.
            try world.scratch.remove("run")
            let isLeftOpen = await eventually {
                // A command of the old agent may still be about to close it.
                FileManager.default.createFile(atPath: world.door, contents: nil) && world.isWritten
            }
            #expect(isLeftOpen)
            let successor = try world.startSupervisor(fence: Files.doorFence(in: world.scratch))
            #expect(await eventually { !world.scratch.exists("door") }, "\(successor.logged)")
            #expect(await eventually { !world.isWritten })
        }
    }

    @Test func flushedPacketFilterIsClosedAgainWithinSeconds() async throws {
        try await World.with { world in
            await world.issueCertificates()
            // The agent has its own network, so the host's rules are untouched. It reaches no controller: it is fenced.
            let supervisor = try world.startSupervisor(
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
            let flushed = world.clock.instant
            #expect(await eventually { await rules().contains("jump gate") })
            print("flushed rules are back after \((world.clock.instant - flushed).text)")
            #expect(await eventually { supervisor.logged.contains("found open") })
            #expect(supervisor.count("started") == 1)
        }
    }
}
