import Agent
import Domain
import Logging
import Ports
import TestSupport
import Testing

@testable import LeaseFixtures

struct SlowDiskTests {
    @Test(.timeLimit(.minutes(1))) func renewalsGoOnAndLeaveNoBacklogOfWrites() async throws {
        let (time, fence, controller, idle) = (ManualTime(), OpenFence(), GrantingController(), IdlePorts())
        let disk = StallingDisk(firstDeadline: time.now.instant + Sample.terms.ttl)
        let ports = AgentPorts(
            time: time,
            link: controller,
            checks: idle,
            fences: [fence],
            hooks: idle,
            memory: disk,
            status: idle,
            supervisor: NoServiceManager()
        )
        let agent = Agent(
            id: "east-1",
            region: Sample.east,
            savedState: disk.recall(),
            ports: ports,
            logger: Logger(label: "agent")
        )
        let running = Task { try await agent.run() }
        defer { running.cancel() }

        var deadlines = fence.deadlines.items.makeAsyncIterator()
        var newest = await deadlines.next()
        for _ in 1...50 {
            time.advance(by: .milliseconds(10))
            controller.inbox.add(.connected("a"))
            newest = await deadlines.next()
            try #require(newest == time.now.instant + Sample.terms.ttl)
        }

        disk.recovery.fulfil(())
        var writes: [Instant] = []
        for await deadline in disk.lateWrites.items {
            writes.append(deadline)
            if deadline == newest { break }
        }
        #expect(writes.last == newest && writes.count <= 2, "the write that had stalled, and the newest")
    }
}

/// Stores the first lease at once, and later ones only after its recovery.
private struct StallingDisk: LeaseStateStore {
    let firstDeadline: Instant
    let recovery = OneShot<Void>()
    let lateWrites = WorkQueue<Instant>()

    func recall() -> SavedLeaseState { SavedLeaseState(process: 1) }
    func remember(_ seen: HighestSeen) {}

    func saveLeaseForSuccessor(_ lease: InheritedLease?, of application: ApplicationID) async {
        guard let deadline = lease?.deadlines["a"], deadline > firstDeadline else { return }
        await recovery.value
        lateWrites.add(deadline)
    }
}

private struct GrantingController: ControllerLink {
    let inbox = WorkQueue<ControllerLinkEvent>()
    var events: AsyncStream<ControllerLinkEvent> { inbox.items }

    func send(_ message: AgentMessage, to controller: ControllerID?) {
        guard case .report(let report) = message else { return }
        let grant = Grant(epoch: 1, terms: Sample.terms, controllerSet: Sample.set(["a"]), proposalsOver: 0)
        let answer = LeaseAnswer(application: Sample.application, assignment: Sample.assignment(), grant: grant)
        let ack = ReportAck(process: 1, number: report.number, reportEvery: .seconds(1), leases: [answer])
        inbox.add(.received("a", .ack(ack)))
    }
}

private struct OpenFence: Fence {
    let description = FenceDescription(application: Sample.application, kind: "test", bound: .seconds(1))
    let closesAgainEvery = Duration.seconds(60)
    let deadlines = WorkQueue<Instant>()

    func close() {}
    func closeAgain() -> ClosedAgain { .wasClosed }
    func open(until deadline: Instant) -> Bool { extend(until: deadline) == .inTime }

    func extend(until deadline: Instant) -> Renewal {
        deadlines.add(deadline)
        return .inTime
    }
}

private struct IdlePorts: CheckRunner, HookRunner, StatusPublisher {
    let hooks: [HookName] = []
    let ledger: HookLedgerID = "test"

    func run(_ check: AssignedCheck) -> Observation { Observation(outcome: .failed, summary: "", took: .zero) }
    func stop(_ key: HookKey) {}
    func show(_ status: AgentStatus) {}

    func carryOut(_ request: HookRequest, output: @escaping @Sendable (HookOutput) -> Void) -> HookStatus {
        HookStatus(key: request.key, state: .running)
    }
}
