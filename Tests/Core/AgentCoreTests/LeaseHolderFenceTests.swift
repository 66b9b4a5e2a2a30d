import AgentCore
import Domain
import Testing

@testable import LeaseFixtures

/// Safety contract, 3.1 rules 0 and 2: when a lease holder fences, and when it lifts again.
struct LeaseHolderFenceTests {
    private let fence: [LeaseHolder.Effect] = [.close, .saveLeaseForSuccessor(nil)]

    @Test func rule2_itFencesTheInstantTheLeaseEnds() {
        var bench = LeaseHolderBench.open()
        #expect(bench.leaseHolder.handle(.woken, at: .at(12.999)).actions == [])
        #expect(bench.leaseHolder.handle(.woken, at: .at(13)) == fence)
    }

    @Test func rule2_aLeaseAsksToBeWokenAtItsEnd() {
        var bench = LeaseHolderBench.fenced()
        bench.report(at: 10)
        bench.grant(by: "a", at: 10)
        #expect(bench.grant(by: "b", at: 10).contains(.wake(at: .at(13))))
        bench.report(at: 11)
        _ = bench.leaseHolder.handle(.fenceOpened(until: .at(13)), at: .at(11))
        bench.grant(by: "a", at: 11)
        #expect(bench.grant(by: "b", at: 11).contains(.wake(at: .at(14))))
    }

    @Test func rule2_aHigherEpochFencesAtOnceAndIsKeptFirst() {
        var bench = LeaseHolderBench.open()
        let reported = LeaseAnswer(application: Sample.application, assignment: Sample.assignment(2, Sample.west))
        #expect(bench.answer(reported, by: "c", at: 11) == [.remember(2)] + fence)
    }

    @Test func rule2_anOpenProposalFencesAtOnce() {
        var bench = LeaseHolderBench.open()
        #expect(bench.hear(ofProposal: 1, at: 11) == fence)
    }

    @Test func rule0_aLeaseHolderFencedByAProposalLiftsOnlyOnGrantsThatSayItIsOver() {
        var bench = LeaseHolderBench.open()
        bench.hear(ofProposal: 1, at: 11)
        bench.finishFence(at: 11)
        bench.report(at: 12)
        for controller in Sample.controllers { #expect(bench.grant(by: controller, over: 0, at: 12).actions == []) }
        bench.grant(by: "a", over: 1, at: 12)
        #expect(bench.grant(by: "b", over: 1, at: 12).actions == [.open(until: .at(15))])
    }

    @Test func rule0_aProposalToEndAnEarlierEpochIsOver() {
        var bench = LeaseHolderBench.fenced(highestEpoch: 2)
        bench.report(at: 10)
        bench.hear(ofProposal: 7, at: 10)
        bench.grant(by: "a", epoch: 2, over: 1, at: 10)
        #expect(bench.grant(by: "b", epoch: 2, over: 1, at: 10).actions == [.open(until: .at(13))])
    }

    @Test func rule2_itSaysFencedOnlyAfterTheFenceHasEnded() {
        var bench = LeaseHolderBench.open()
        bench.report(at: 12)
        _ = bench.leaseHolder.handle(.woken, at: .at(13))
        #expect(bench.leaseHolder.report(at: .at(13)).fencedSince == nil, "writes may still be possible")
        bench.report(at: 14)
        bench.finishFence(at: 15)
        let next = bench.leaseHolder.nextReport
        #expect(bench.leaseHolder.report(at: .at(15)).fencedSince == next)
        bench.report(at: 16)
        #expect(bench.leaseHolder.report(at: .at(16)).fencedSince == next, "every report says it while fenced")
    }

    @Test func rule2_grantsForReportsFromBeforeTheEndOfTheFenceDoNotLift() {
        var bench = LeaseHolderBench.open()
        bench.hear(ofProposal: 1, at: 11)
        let during = bench.report(at: 11.5)
        bench.grant(by: "a", over: 1, at: 11.5)
        bench.finishFence(at: 12)
        #expect(bench.grant(by: "b", for: during, over: 1, at: 12).actions == [])
        #expect(bench.grant(by: "c", for: during, over: 1, at: 12).actions == [])
    }

    @Test func rule2_grantsFromBeforeTheFenceDoNotHoldAfterwardsEither() {
        var bench = LeaseHolderBench.open()
        let before = bench.report(at: 12)
        bench.grant(by: "c", at: 12)
        _ = bench.leaseHolder.handle(.hostPaused, at: .at(12))
        bench.finishFence(at: 12)
        bench.report(at: 12.1)
        bench.grant(by: "a", at: 12.1)
        #expect(bench.grant(by: "b", at: 12.1).actions == [.open(until: .at(15.1))])
        _ = bench.leaseHolder.handle(.fenceOpened(until: .at(15.1)), at: .at(12.1))
        bench.grant(by: "c", for: before, at: 12.2)
        #expect(bench.leaseHolder.margin(at: .at(12.2)) == 0)
    }

    @Test func rule2_theHookLearnsHowLongTheLeaseLasts() {
        var bench = LeaseHolderBench.open()
        bench.report(at: 11)
        #expect(bench.grant(by: "a", at: 11).actions == [], "the majority's weakest grant has not changed")
        #expect(bench.grant(by: "b", at: 11).actions == [.extend(until: .at(14))])
    }

    @Test func rule2_liftingIsUndoneIfTheLeaseHasEndedWhenTheHookReturns() {
        var bench = LeaseHolderBench.fenced()
        bench.report(at: 10)
        bench.grant(by: "a", at: 10)
        bench.grant(by: "b", at: 10)
        #expect(bench.leaseHolder.handle(.fenceOpened(until: .at(13)), at: .at(13)) == fence)
    }

    @Test func rule2_theFenceClosesWhenTheLeaseEndsBehindAHookThatHangs() {
        var bench = LeaseHolderBench.fenced()
        bench.report(at: 10)
        bench.grant(by: "a", at: 10)
        bench.grant(by: "b", at: 10)
        bench.report(at: 11)
        bench.grant(by: "a", at: 11)
        bench.grant(by: "b", at: 11)
        #expect(bench.leaseHolder.handle(.woken, at: .at(13)) == [.wake(at: .at(14))])
        #expect(bench.leaseHolder.handle(.woken, at: .at(14)) == fence)
    }

    @Test(arguments: [true, false])
    func rule2_aFenceThatWillNotOpenIsClosed(hasOpenedBefore: Bool) {
        var bench = LeaseHolderBench.open()
        if !hasOpenedBefore {
            bench = .fenced()
            bench.report(at: 10)
            bench.grant(by: "a", at: 10)
            bench.grant(by: "b", at: 10)
        }
        #expect(bench.leaseHolder.handle(.fenceOpened(until: nil), at: .at(11)) == fence)
    }

    @Test func rule2_stalledHostFencesAndDiscardsItsGrants() {
        var bench = LeaseHolderBench.open()
        bench.report(at: 11)
        #expect(bench.leaseHolder.handle(.hostPaused, at: .at(11)) == fence)
        bench.finishFence(at: 11)
        for controller in Sample.controllers { #expect(bench.grant(by: controller, at: 11).actions == []) }
    }

    @Test func rule2_hostStalledWhileFencedDiscardsEarlierGrants() {
        var bench = LeaseHolderBench.fenced()
        bench.report(at: 10)
        bench.grant(by: "a", at: 10)
        _ = bench.leaseHolder.handle(.hostPaused, at: .at(10))
        #expect(bench.grant(by: "b", at: 10).actions == [])
        bench.report(at: 11)
        #expect(bench.grant(by: "b", at: 11).actions == [], "the grant of a is forgotten")
        #expect(bench.grant(by: "c", at: 11).actions == [.open(until: .at(14))])
    }

    @Test func rule2_hostStalledWhileClosingIsNotClosedTwice() {
        var bench = LeaseHolderBench.open()
        _ = bench.leaseHolder.handle(.woken, at: .at(13))
        #expect(bench.leaseHolder.handle(.hostPaused, at: .at(13)).actions == [])
    }

    @Test func lateOpenConfirmationDoesNotInterruptFencing() {
        var bench = LeaseHolderBench.open()
        _ = bench.leaseHolder.handle(.woken, at: .at(13))
        #expect(bench.leaseHolder.handle(.fenceOpened(until: .at(13)), at: .at(13)) == [])
        #expect(bench.leaseHolder.fenceState == .closing)
    }
}
