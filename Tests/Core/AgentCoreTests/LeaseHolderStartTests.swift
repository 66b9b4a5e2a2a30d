import AgentCore
import Domain
import Testing

@testable import LeaseFixtures

/// Safety contract, 3.1 rule 6 and "Availability of leases": how an agent process starts, and what it leaves its
/// successor.
struct LeaseHolderStartTests {
    private func inherited(epoch: Epoch = 1, until ends: [ControllerID: Double]) -> InheritedLease {
        InheritedLease(
            application: Sample.application,
            epoch: epoch,
            controllerSet: Sample.set(),
            deadlines: ends.mapValues { .at($0) }
        )
    }

    @Test func rule6_anAgentStartsFenced() {
        var bench = LeaseHolderBench()
        #expect(bench.leaseHolder.start(at: .at(0)) == [.close, .saveLeaseForSuccessor(nil)])
        bench.report(at: 1)
        for controller in Sample.controllers { #expect(bench.grant(by: controller, at: 1).actions == []) }
        bench.finishFence(at: 2)
        #expect(bench.leaseHolder.report(at: .at(2)).fencedSince == 2)
        #expect(bench.leaseHolder.handle(.woken, at: .at(2)).actions == [])
    }

    @Test func rule6_aSuccessorGoesOnWithALiveLease() {
        var bench = LeaseHolderBench(inherited: inherited(until: ["a": 13, "b": 12, "c": 9]))
        #expect(bench.leaseHolder.start(at: .at(10)).actions == [.open(until: .at(12))])
        _ = bench.leaseHolder.handle(.fenceOpened(until: .at(12)), at: .at(10))
        #expect(bench.leaseHolder.handle(.woken, at: .at(12)) == [.close, .saveLeaseForSuccessor(nil)])
    }

    @Test func rule6_aSuccessorDoesNotGoOnWithALeaseThatHasEnded() {
        var bench = LeaseHolderBench(inherited: inherited(until: ["a": 13, "b": 10]))
        #expect(bench.leaseHolder.start(at: .at(10)) == [.close, .saveLeaseForSuccessor(nil)])
    }

    @Test func rule6_aLeaseOfAnEarlierEpochIsNotInherited() {
        var bench = LeaseHolderBench(highestEpoch: 2, inherited: inherited(epoch: 1, until: ["a": 13, "b": 13]))
        #expect(bench.leaseHolder.start(at: .at(10)) == [.close, .saveLeaseForSuccessor(nil)])
    }

    @Test func rule6_theSuccessorIsLeftTheLeaseBeforeTheFenceLifts() throws {
        var bench = LeaseHolderBench.fenced()
        bench.report(at: 10)
        bench.grant(by: "a", at: 10)
        bench.report(at: 11)
        let effects = bench.grant(by: "b", at: 11)
        #expect(
            effects == [
                .saveLeaseForSuccessor(inherited(until: ["a": 13, "b": 14])), .open(until: .at(13)), .wake(at: .at(13)),
            ]
        )
    }

    @Test func rule6_grantsThatDoNotCountAreNotLeft() {
        var bench = LeaseHolderBench.fenced()
        bench.report(at: 10)
        bench.grant(by: "c", over: 0, at: 10)
        bench.hear(ofProposal: 1, by: "a", at: 10)
        bench.grant(by: "a", over: 1, at: 10)
        #expect(
            bench.grant(by: "b", over: 1, at: 10).first == .saveLeaseForSuccessor(inherited(until: ["a": 13, "b": 13]))
        )
    }
}
