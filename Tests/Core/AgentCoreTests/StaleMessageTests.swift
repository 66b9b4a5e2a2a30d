import AgentCore
import Domain
import Testing

@testable import LeaseFixtures

/// An agent ignores a late message, because it describes stale state (rule S3;
/// safety contract, 3.1 rule 1).
struct StaleMessageTests {
    /// It has received a request of term 7, and knows epoch 5.
    private let machine = AgentMachine(
        AgentSettings(
            id: "west-1",
            region: Sample.west,
            fences: [FenceDescription(application: Sample.application, kind: "test", bound: .seconds(1))],
            savedState: SavedLeaseState(
                process: 2,
                seen: [HighestSeen(application: Sample.application, epoch: 5, term: 7)]
            )
        )
    )

    @Test(
        arguments: [
            (7, 5, nil), (8, 6, nil), (6, 5, .staleTerm), (6, 6, .staleTerm), (7, 4, .staleEpoch), (8, 4, .staleEpoch),
        ] as [(Term, Epoch, Refusal.Code?)]
    )
    func aRequestOfAnOlderTermOrEpochIsRefused(term: Term, epoch: Epoch, refusal: Refusal.Code?) {
        let request = HookRequest(
            key: HookKey(execution: "app-1", step: "promote", attempt: 1),
            purpose: .run,
            term: term,
            application: Sample.application,
            epoch: epoch,
            hook: "deploy",
            parameters: [:],
            timeout: .seconds(1)
        )
        #expect(machine.refusal(of: request)?.code == refusal)
    }

    @Test(arguments: [(1, 5), (2, 6), (3, 5)] as [(ProcessNumber, Epoch)])
    func anAnswerToAnotherProcessCountsForNothing(process: ProcessNumber, epoch: Epoch) {
        var machine = machine
        _ = machine.handle(.started, at: .at(0))
        let answer = LeaseAnswer(application: Sample.application, assignment: Sample.assignment(6, Sample.west))
        let ack = ReportAck(process: process, number: 1, reportEvery: .seconds(1), leases: [answer])
        _ = machine.handle(.received("a", .ack(ack)), at: .at(1))
        #expect(machine.leaseHolders[Sample.application]?.highestEpoch == epoch)
    }
}
