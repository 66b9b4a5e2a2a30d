import AgentCore
import Domain
import Testing

@testable import LeaseFixtures

/// A lease holder reports what its fence has confirmed, and counts the closings that no move called for.
struct LeaseHolderClosingTests {
    private func closings(_ bench: LeaseHolderBench, at seconds: Double) -> UnplannedClosings? {
        bench.leaseHolder.report(at: .at(seconds)).closings
    }

    @Test func aLeaseThatRunsOutIsCountedWithItsLength() {
        var bench = LeaseHolderBench.open()
        _ = bench.leaseHolder.handle(.woken, at: .at(14))
        bench.finishFence(at: 14)
        #expect(
            closings(bench, at: 15) == .init(count: 1, cause: .leaseExpired, epoch: 1, ago: .seconds(2), lasted: nil)
        )
        bench.report(at: 16)
        for controller in Sample.controllers { bench.grant(by: controller, at: 16) }
        _ = bench.leaseHolder.handle(.fenceOpened(until: .at(19)), at: .at(17))
        #expect(closings(bench, at: 17)?.lasted == .seconds(4))
    }

    @Test func anOpeningThatOutlastsItsDeadlineIsRepeatedUnderTheRenewedLease() {
        var bench = LeaseHolderBench.fenced()
        for second in [10.0, 12.0] {
            bench.report(at: second)
            for controller in Sample.controllers { bench.grant(by: controller, at: second) }
        }
        var expired = bench
        #expect(bench.leaseHolder.handle(.fenceOpened(until: .at(13)), at: .at(14)).actions == [.open(until: .at(15))])
        #expect(!bench.leaseHolder.isActive(at: .at(14)) && bench.leaseHolder.unplannedClosings == 0)
        #expect(expired.leaseHolder.handle(.fenceOpened(until: .at(13)), at: .at(15)).actions == [.close])
    }

    @Test func aRenewalThatTheFenceHasNotConfirmedIsNotActive() {
        var bench = LeaseHolderBench.open()
        bench.takesRenewals = false
        bench.report(at: 12)
        for controller in Sample.controllers { bench.grant(by: controller, at: 12) }
        #expect(bench.leaseHolder.isActive(at: .at(12.9)) && !bench.leaseHolder.isActive(at: .at(13)))
        #expect(bench.leaseHolder.report(at: .at(13)).isClosed)
        #expect(bench.leaseHolder.handle(.woken, at: .at(13)).actions == [.close])
        #expect(closings(bench, at: 13)?.cause == .renewalFailed)
    }

    @Test func aLapseThatTheFenceFindsIsCounted() {
        var bench = LeaseHolderBench.open()
        #expect(bench.leaseHolder.handle(.fenceLapsed, at: .at(11)).isEmpty)
        #expect(closings(bench, at: 11)?.count == 1 && bench.leaseHolder.isActive(at: .at(11)))
    }

    @Test func aClosingForAProposalIsNotCounted() {
        var bench = LeaseHolderBench.open()
        #expect(bench.hear(ofProposal: 1, at: 11).actions == [.close])
        #expect(closings(bench, at: 11) == nil)
    }

    /// With grants of epoch 2 that name a promotion.
    private func awaitingPromotion() -> LeaseHolderBench {
        var bench = LeaseHolderBench.fenced()
        bench.report(at: 10)
        let answer = LeaseAnswer(
            application: Sample.application,
            assignment: Assignment(epoch: 2, region: Sample.east, activatedEpoch: 1),
            grant: Grant(epoch: 2, terms: Sample.terms, controllerSet: Sample.set(), proposalsOver: 1),
            awaitedPromotions: ["promote"]
        )
        for controller in Sample.controllers { #expect(bench.answer(answer, by: controller, at: 10).actions == []) }
        return bench
    }

    @Test func clientsAreKeptOutUntilTheDatabaseIsPromoted() {
        var bench = awaitingPromotion()
        let report = bench.leaseHolder.report(at: .at(10))
        #expect(report.pending == .promotion && report.fencedSince == nil, "it holds the lease, so it is not harmless")
        #expect(bench.leaseHolder.handle(.promoted("promote", 1), at: .at(11)).actions == [])
        #expect(bench.leaseHolder.handle(.promoted("promote", 2), at: .at(11)).actions == [.open(until: .at(13))])
    }

    /// An operator may have skipped the step.
    @Test func oneControllerThatAwaitsNoPromotionOpensTheFence() {
        var bench = awaitingPromotion()
        #expect(bench.grant(by: "a", epoch: 2, over: 1, at: 10).actions == [.open(until: .at(13))])
    }
}
