import AgentCore
import Domain
import Testing

@testable import LeaseFixtures

/// agent.yaml gets a fence while the agent works.
struct AddedFenceTests {
    private let fence = FenceDescription(application: Sample.application, kind: "test", bound: .seconds(1))

    /// An agent without a fence that has sent two reports, and gets one.
    private func agentWithNewFence() -> (AgentMachine, [AgentMachine.Effect]) {
        let settings = AgentSettings(
            id: "east-1",
            region: Sample.east,
            fences: [],
            savedState: SavedLeaseState(
                process: 1,
                seen: [HighestSeen(application: Sample.application, epoch: 1)]
            )
        )
        var machine = AgentMachine(settings)
        _ = machine.handle(.started, at: .at(0))
        _ = machine.handle(.connected("a"), at: .at(1))
        let effects = machine.handle(.fenceAdded(fence, closedAgainEvery: .seconds(5)), at: .at(2))
        return (machine, effects)
    }

    private func grant(for report: ReportNumber, from controller: ControllerID) -> AgentMachine.Event {
        let grant = Grant(epoch: 1, terms: Sample.terms, controllerSet: Sample.set(), proposalsOver: 0)
        let answer = LeaseAnswer(application: Sample.application, assignment: Sample.assignment(), grant: grant)
        return .received(
            controller,
            .ack(ReportAck(process: 1, number: report, reportEvery: .seconds(1), leases: [answer]))
        )
    }

    @Test func addedFenceStartsClosedAndLeavesNoLease() {
        let (machine, effects) = agentWithNewFence()
        #expect(machine.leaseHolders[Sample.application]?.fenceState == .closing)
        let requests = effects.map { effect in
            switch effect {
            case .close: "close"
            case .saveLeaseForSuccessor(nil, _): "leave nothing"
            case _: "\(effect)"
            }
        }
        #expect(requests == ["close", "leave nothing"])
    }

    @Test func addedFenceOpensOnlyOnAnswersToReportsListingIt() throws {
        var (machine, _) = agentWithNewFence()
        let effects = machine.handle(.leaseHolderEvent(Sample.application, .fenceClosed), at: .at(3))
        guard case .send(.report(let report), _)? = effects.first else {
            Issue.record("its closing is not reported")
            return
        }
        #expect(report.leases.first?.fencedSince == report.number, "it counts reports as the agent does")
        for controller: ControllerID in ["a", "b", "c"] {
            _ = machine.handle(grant(for: 2, from: controller), at: .at(3))
        }
        #expect(machine.leaseHolders[Sample.application]?.fenceState == .fenced(since: report.number))
        for controller: ControllerID in ["a", "b", "c"] {
            _ = machine.handle(grant(for: report.number, from: controller), at: .at(3))
        }
        #expect(machine.leaseHolders[Sample.application]?.fenceState == .opening)
    }

    @Test func aFenceThatIsThereStaysAsItIs() {
        var (machine, _) = agentWithNewFence()
        #expect(machine.handle(.fenceAdded(fence, closedAgainEvery: .seconds(5)), at: .at(3)).isEmpty)
    }
}
