import Domain
import OperatorAPI
import Ports
import Testing

@testable import Controller

/// Without a store a controller still starts, reports what it waits for, and resumes automatically.
@Suite struct StartTests {
    private static let refusals = 40

    @Test func aControllerThatStartsWithoutItsStoreSaysSoAndLeadsWhenItIsBack() async throws {
        let bench = ControllerBench()
        for _ in 0..<Self.refusals { bench.memory.fail(next: .register, with: .unavailable) }
        let ending = try await bench.run {
            try await bench.wait(until: { await bench.controller.start.obstacle != nil }, "c1 never asks the store")
            let early = try await bench.ask(.status)
            #expect(early.outcome == .noQuorumOrLeader)
            #expect(early.message.contains("waits for the coordination store"), "\(early.message)")
            guard case .status(let view)? = early.body else {
                Issue.record("no status")
                return
            }
            #expect(view.leader == nil && view.controller == "c1")
            #expect(view.undecided?.reason.contains("did not take register") == true)
            let agents = try await bench.ask(.someAgents(AgentFilter()))
            #expect(agents.outcome == .noQuorumOrLeader && agents.body == .agents([]))
            let request = try await bench.ask(.freeze(application: nil, reason: "storm", duration: nil))
            #expect(request.outcome == .noQuorumOrLeader)
            try await bench.waitUntilItLeads()
            #expect(try await bench.ask(.status).outcome == .done)
        }
        #expect(ending == nil)
    }

    @Test(arguments: [(refusals: 10, pages: false), (refusals: 70, pages: true)])
    func aStoreThatKeepsRefusingTheRegistrationIsPagedOnce(refusals: Int, pages: Bool) async throws {
        let bench = ControllerBench(members: ["c1", "c2"])
        bench.memory.moveLeadership(to: "c2")
        let leader = try await bench.memory.register("c2", at: .somewhere).process
        let term = try #require(try await bench.memory.campaign(leader))
        let plan = Plan(
            application: "shop",
            regions: [PlannedRegion(id: "a", role: .active), PlannedRegion(id: "b", role: .standby)],
            communications: Communications(channels: [Channel(id: "ops", uses: "slack")])
        )
        let applied = JournalEvent.plan(.applied(version: 1, plan: plan, source: "", by: "ann", reason: "first"))
        _ = try await bench.memory.append([applied], at: bench.time.now.wall, by: leader, term: term)
        for _ in 0..<refusals { bench.memory.fail(next: .register, with: .unavailable) }
        try await bench.run {
            try await bench.wait(until: { await bench.controller.machine != nil }, "c1 never registers")
            let sent = bench.notifier.notifications
            #expect(sent.map(\.severity) == (pages ? [.page, .resolved] : []))
            #expect(sent.allSatisfy { $0.deduplicationKey == IncidentSubject.quorum.deduplicationKey })
            #expect(!pages || sent.first?.details.first?.contains("did not take register") == true)
        }
    }

    @Test func agentsThatComeBeforeTheStartAreKnownAfterIt() async throws {
        let bench = ControllerBench()
        for _ in 0..<Self.refusals { bench.memory.fail(next: .register, with: .unavailable) }
        bench.gateway.connect("a-1", of: "a")
        bench.gateway.connect("a-2", of: "a")
        bench.gateway.disconnect("a-2", of: "a")
        try await bench.run {
            try await bench.waitUntilItLeads()
            guard case .agents(let agents)? = try await bench.ask(.someAgents(AgentFilter())).body else {
                Issue.record("no agents")
                return
            }
            #expect(agents.map(\.agent) == ["a-1"])
            #expect(agents.first?.version == "test", "its hello was kept")
        }
    }

    @Test(arguments: [PortError.Code.rejected, .damaged, .conditionFailed])
    func anErrorThatWaitingCannotFixEndsTheProcess(code: PortError.Code) async throws {
        let bench = ControllerBench()
        bench.store.refuseRegistrations(PortError(code, "no"))
        let ending = try await bench.run {
            try await bench.wait(until: { false }, "c1 waits for what does not come")
        }
        #expect(ending?.code == code)
    }
}
