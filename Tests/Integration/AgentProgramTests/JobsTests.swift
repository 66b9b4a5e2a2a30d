import Domain
import Foundation
import Glibc
import TestSupport
import Testing

/// The marker that lets jobs run follows the lease (safety contract, 3.10).
@Suite(.timeLimit(.minutes(10))) struct JobsTests {
    private static let marker = "active/printapp"

    private func withJobs(leaseOf seconds: Int, _ body: (Testbed, Program, Supervisor) async throws -> Void)
        async throws
    {
        try await Testbed.with { testbed in
            let controller = try await testbed.startController(leaseOf: seconds)
            let supervisor = try testbed.startSupervisor(fence: "\(Files.idleFence)\njobs: {printapp: []}")
            try #require(await eventually { supervisor.logged.contains("jobs may run") }, "\(supervisor.logged)")
            try #require(testbed.scratch.exists(Self.marker))
            try await body(testbed, controller, supervisor)
        }
    }

    @Test func jobsStopWithTheLeaseAndStartAgainWithIt() async throws {
        try await withJobs(leaseOf: 2) { testbed, controller, supervisor in
            controller.send(SIGSTOP)
            #expect(await eventually { !testbed.scratch.exists(Self.marker) }, "\(supervisor.logged)")
            controller.send(SIGCONT)
            #expect(await eventually { testbed.scratch.exists(Self.marker) }, "\(supervisor.logged)")
        }
    }

    @Test func jobsOfADeadAgentStopWhenItsLeaseEnds() async throws {
        try await withJobs(leaseOf: 2) { testbed, _, supervisor in
            try testbed.scratch.write("successors-hang", "")
            supervisor.signalAgent(SIGKILL)
            try #require(await eventually { !testbed.scratch.exists(Self.marker) }, "\(supervisor.logged)")
            #expect(testbed.clock.instant >= testbed.lease?.end ?? .boot)
        }
    }

    @Test func aRestartWithinTheLeaseStopsNoJob() async throws {
        try await withJobs(leaseOf: 30) { testbed, _, supervisor in
            try testbed.scratch.write(Self.marker, "the first")
            supervisor.signalAgent(SIGKILL)
            try #require(
                await eventually {
                    supervisor.logged.ranges(of: "jobs may run").count > 1 && supervisor.count("ready") == 2
                }
            )
            #expect(testbed.scratch.text(Self.marker) == "the first", "\(supervisor.logged)")
        }
    }
}
