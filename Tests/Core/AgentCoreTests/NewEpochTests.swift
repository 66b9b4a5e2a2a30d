import AgentCore
import Domain
import Testing

@testable import LeaseFixtures

/// Clients wait for the first lease of a new epoch, so its lease holder does not wait for its next report.
struct NewEpochTests {
    private func fencedAgent() -> AgentMachine {
        let fence = FenceDescription(application: Sample.application, kind: "test", bound: .seconds(1))
        var machine = AgentMachine(
            AgentSettings(
                id: "west-1",
                region: "west",
                fences: [fence],
                savedState: SavedLeaseState(process: 1)
            )
        )
        _ = machine.handle(.started, at: .at(0))
        _ = machine.handle(.leaseHolderEvent(Sample.application, .fenceClosed), at: .at(0))
        return machine
    }

    private func reports(_ effects: [AgentMachine.Effect]) -> Int {
        effects.count { if case .send(.report, _) = $0 { true } else { false } }
    }

    private func answer(epoch: Epoch, in region: RegionID) -> AgentMachine.Event {
        let assignment = Assignment(epoch: epoch, region: region, activatedEpoch: 0)
        let answer = LeaseAnswer(application: Sample.application, assignment: assignment)
        return .received("a", .ack(ReportAck(process: 1, number: 1, reportEvery: .seconds(1), leases: [answer])))
    }

    private func makeRequest(epoch: Epoch, for application: ApplicationID) -> AgentMachine.Event {
        let request = HookRequest(
            key: HookKey(execution: "app-1", step: "promote", attempt: 1),
            purpose: .run,
            term: 1,
            application: application,
            epoch: epoch,
            hook: "deploy",
            parameters: [:],
            timeout: .seconds(1)
        )
        return .received("a", .hookOrder(request))
    }

    @Test func anAnswerUnderANewEpochOfThisRegionIsReportedOnOnce() {
        var machine = fencedAgent()
        #expect(reports(machine.handle(answer(epoch: 1, in: "east"), at: .at(0.1))) == 0, "it is another region's")
        #expect(reports(machine.handle(answer(epoch: 2, in: "west"), at: .at(0.2))) == 1)
        #expect(reports(machine.handle(answer(epoch: 2, in: "west"), at: .at(0.3))) == 0)
        #expect(reports(machine.handle(.ticked, at: .at(1))) == 1, "the next one is not put off")
    }

    /// Every fence changes within one second.
    @Test(arguments: [(50, 6), (250, 2)]) func changesOfManyFencesShareReports(count: Int, expected: Int) {
        let fences = (1...count).map {
            FenceDescription(application: ApplicationID("app\($0)"), kind: "test", bound: .seconds(1))
        }
        var machine = AgentMachine(
            AgentSettings(id: "west-1", region: "west", fences: fences, savedState: SavedLeaseState(process: 1))
        )
        var now = Instant.at(0)
        _ = machine.handle(.started, at: now)
        var effects: [AgentMachine.Effect] = []
        for fence in fences {
            effects += machine.handle(.leaseHolderEvent(fence.application, .fenceClosed), at: now)
            effects += machine.handle(makeRequest(epoch: 2, for: fence.application), at: now)
            let release = LeaseHolder.Event.releaseEnded(Permit(process: 1, report: 1), isConfirmed: true)
            effects += machine.handle(.leaseHolderEvent(fence.application, release), at: now)
            #expect(reports(effects) > 0, "the first change is reported at once")
            now = now + .milliseconds(1000 / count)
            effects += machine.handle(.ticked, at: now)
        }
        #expect(reports(effects) == expected)
    }

    @Test func theFirstRequestUnderANewEpochIsReportedOnWhereItsApplicationIsGuarded() {
        var machine = fencedAgent()
        #expect(reports(machine.handle(makeRequest(epoch: 2, for: "another"), at: .at(0.1))) == 0)
        #expect(reports(machine.handle(makeRequest(epoch: 2, for: Sample.application), at: .at(0.2))) == 1)
        #expect(reports(machine.handle(makeRequest(epoch: 2, for: Sample.application), at: .at(0.3))) == 0)
    }
}
