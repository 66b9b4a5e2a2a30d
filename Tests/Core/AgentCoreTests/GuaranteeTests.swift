import Domain
import Testing

@testable import AgentCore

/// The promises that keep a lease without the controllers (safety contract, 3.18). `a1` guards, `b1` and `b2` guarantee.
struct GuaranteeTests {
    static let b1 = Guarantor(agent: "b1", process: 1, address: "b1:7428")
    static let b2 = Guarantor(agent: "b2", process: 1, address: "b2:7428")

    private func time(_ seconds: Double) -> Instant { Instant(sinceBoot: .seconds(100 + seconds)) }

    private func set(_ number: UInt64, guardian: AgentProcess = AgentProcess(agent: "a1", process: 1)) -> GuarantorSet {
        GuarantorSet(
            version: GuarantorSetVersion(epoch: 1, number: number),
            guardians: [guardian],
            members: [Self.b1, Self.b2],
            terms: LeaseTerms(ttl: .seconds(5), fenceTimeout: .seconds(1))
        )
    }

    private func order(epoch: Epoch = 1, last: ProposalNumber = 0, over: ProposalNumber = 0, _ set: GuarantorSet? = nil)
        -> GuaranteeOrder
    {
        GuaranteeOrder(application: "app", epoch: epoch, lastProposal: last, proposalsOver: over, set: set)
    }

    private func guarantee(of agent: AgentID, process: ProcessNumber = 1) -> Guarantee {
        var guarantee = Guarantee(for: "app", of: AgentProcess(agent: agent, process: process))
        guarantee.obey(order(set(1)), at: time(0))
        return guarantee
    }

    private func promise(
        of member: Guarantor,
        sentAt seconds: Double,
        by process: ProcessNumber = 1,
        under number: UInt64 = 1
    ) -> PromiseOutcome {
        var outcome = PromiseOutcome(asking: member, under: ["app": set(number).version], at: time(seconds))
        outcome.answer = PromiseAnswer(process: process, promised: ["app"])
        return outcome
    }

    @Test func aLeaseNeedsAllPromisesAndCountsFromTheEarliestRequest() {
        var guardian = guarantee(of: "a1")
        guardian.take(promise(of: Self.b1, sentAt: 1))
        #expect(guardian.promisedUntil == .boot)
        guardian.take(promise(of: Self.b2, sentAt: 2))
        #expect(guardian.promisedUntil == time(6))
    }

    @Test func aRestartedGuarantorDoesNotCountAndIsReported() {
        var guardian = guarantee(of: "a1")
        guardian.take(promise(of: Self.b1, sentAt: 1))
        guardian.take(promise(of: Self.b2, sentAt: 1, by: 2))
        #expect(guardian.promisedUntil == .boot)
        #expect(guardian.report(at: time(1)).unreachable == ["b2"])
    }

    @Test func promisesUnderTwoSetsDoNotAddUp() {
        var guardian = guarantee(of: "a1")
        guardian.take(promise(of: Self.b1, sentAt: 1))
        guardian.obey(order(set(2)), at: time(1))
        guardian.take(promise(of: Self.b1, sentAt: 1))
        guardian.take(promise(of: Self.b2, sentAt: 1, under: 2))
        #expect(guardian.promisedUntil == .boot)
    }

    @Test func onlyTheNamedProcessTakesASet() {
        #expect(guarantee(of: "a1").used != nil)
        #expect(guarantee(of: "a1", process: 2).used == nil)
    }

    @Test func aGuardianThatIsDroppedLosesItsPromisesAndIgnoresTheOldSet() {
        var guardian = guarantee(of: "a1")
        for member in [Self.b1, Self.b2] { guardian.take(promise(of: member, sentAt: 1)) }
        guardian.obey(order(set(2, guardian: AgentProcess(agent: "a2", process: 1))), at: time(2))
        guardian.obey(order(set(1)), at: time(3))
        #expect(guardian.used == nil && guardian.promisedUntil == .boot)
    }

    @Test func aSetSettlesOnlyAfterEverySavedLeaseHasExpired() {
        let guardian = guarantee(of: "a1")
        #expect(!guardian.report(at: time(15)).isSettled)
        #expect(guardian.report(at: time(17)).isSettled)
    }

    @Test func aGuarantorStopsForAProposalUntilThatEndsInTheSameEpoch() {
        var guarantor = guarantee(of: "b1")
        func promises(_ guardian: AgentID = "a1") -> Bool { guarantor.promise(to: guardian, in: 1, at: time(1)) }
        #expect(promises() && !promises("a2"))
        guarantor.obey(order(last: 1), at: time(2))
        // From a controller that lags.
        guarantor.obey(order(), at: time(2))
        #expect(!promises())
        let report = guarantor.report(at: time(4))
        #expect(report.stoppedFor == 1 && report.lastPromise == .seconds(3))
        guarantor.obey(order(last: 1, over: 1), at: time(5))
        #expect(promises())
        guarantor.obey(order(epoch: 2, last: 2, over: 2), at: time(6))
        guarantor.obey(order(last: 1, over: 1, set(2)), at: time(6))
        #expect(!promises())
    }

    @Test func aSuccessorKeepsItsFenceOpenOnPromisesAlone() throws {
        var lease = InheritedLease(application: "app", epoch: 1, controllerSet: nil, deadlines: [:])
        (lease.guarantors, lease.promisedUntil) = (set(1), time(2))
        func started(at seconds: Double, bound: Duration = .seconds(1)) -> (AgentMachine, [PromiseOutcome]) {
            let fence = FenceDescription(application: "app", kind: "test", bound: bound)
            let saved = SavedLeaseState(process: 2, inherited: [lease])
            var machine = AgentMachine(AgentSettings(id: "a1", region: "a", fences: [fence], savedState: saved))
            let effects = machine.handle(.started, at: time(seconds))
            return (machine, effects.compactMap { if case .ask(let outcome) = $0 { outcome } else { nil } })
        }
        var (machine, requests) = started(at: 1)
        #expect(requests.map(\.guarantor) == [Self.b1, Self.b2])
        _ = machine.handle(.leaseHolderEvent("app", .fenceOpened(until: time(2))), at: time(1))
        for index in requests.indices {
            requests[index].answer = PromiseAnswer(process: 1, promised: ["app"])
            _ = machine.handle(.guarantorAnswered(requests[index]), at: time(1.5))
        }
        let holder = try #require(machine.leaseHolders["app"])
        #expect(holder.leaseEnd(at: time(1.5)) == time(6) && holder.isActive(at: time(1.5)))
        // An expired lease may name a set that has been replaced.
        #expect(started(at: 3).1.isEmpty)
        #expect(started(at: 1, bound: .seconds(2)).1.isEmpty, "a commit would not wait for the slower fence")
    }
}
