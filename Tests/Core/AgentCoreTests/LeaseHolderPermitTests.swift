import AgentCore
import Domain
import Testing

@testable import LeaseFixtures

/// Safety contract, 3.9, on the agent.
@Suite struct LeaseHolderPermitTests {
    private static let permit = Permit(process: 1, report: 1)

    private func order(
        _ action: PermitOrder.Action,
        _ bench: inout LeaseHolderBench,
        _ permit: Permit = permit,
        at seconds: Double
    ) -> [LeaseHolder.Effect] {
        bench.answer(
            LeaseAnswer(
                application: Sample.application,
                assignment: Sample.assignment(),
                permit: PermitOrder(action, permit)
            ),
            by: "c",
            at: seconds
        ).actions
    }

    private func failingOpen() -> LeaseHolderBench {
        var bench = LeaseHolderBench.open()
        #expect(order(.hold, &bench, at: 10) == [.open(until: .never)])
        #expect(!bench.leaseHolder.failOpen.isInEffect)
        _ = bench.leaseHolder.handle(.fenceOpened(until: .never), at: .at(10))
        return bench
    }

    @Test(arguments: [LeaseHolder.Event.woken, .hostPaused])
    func neitherAnExpiredLeaseNorAClockJumpClosesIt(event: LeaseHolder.Event) {
        var bench = failingOpen()
        #expect(!bench.leaseHolder.handle(event, at: .at(9999)).contains(.close))
        #expect(bench.leaseHolder.isActive(at: .at(9999)))
    }

    @Test func aPermitOpensNothingWithoutALease() {
        var bench = LeaseHolderBench.fenced()
        #expect(order(.hold, &bench, at: 10).isEmpty)
    }

    @Test func itReturnsToALeaseOnlyWithOneAndIsReleasedOnlyAfterTheFenceHasIt() {
        var bench = failingOpen()
        #expect(order(.returnToLease, &bench, at: 100) == [.extend(until: .never)])
        bench.report(at: 100)
        bench.grant(by: "a", at: 100)
        bench.grant(by: "b", at: 100)
        #expect(order(.returnToLease, &bench, at: 100) == [.open(until: .at(103))])
        // The result of an earlier renewal.
        #expect(bench.leaseHolder.handle(.fenceOpened(until: .never), at: .at(100)).actions.isEmpty)
        #expect(
            bench.leaseHolder.handle(.fenceOpened(until: .at(103)), at: .at(100)).actions == [.release(Self.permit)]
        )
        _ = bench.leaseHolder.handle(.releaseEnded(Self.permit, isConfirmed: false), at: .at(100))
        #expect(bench.leaseHolder.failOpen == FailOpenReport())
        #expect(bench.leaseHolder.handle(.woken, at: .at(101)).actions == [.release(Self.permit)])
        _ = bench.leaseHolder.handle(.releaseEnded(Self.permit, isConfirmed: true), at: .at(101))
        #expect(bench.leaseHolder.failOpen == FailOpenReport(released: Self.permit))
        #expect(order(.hold, &bench, at: 101).isEmpty)
    }

    @Test func onlyTheRevocationOfThisPermitOrALaterOneClosesIt() {
        var bench = failingOpen()
        #expect(!order(.revoke, &bench, Permit(process: 1, report: 0), at: 100).contains(.close))
        #expect(order(.revoke, &bench, at: 100) == [.close])
        #expect(bench.leaseHolder.handle(.fenceClosed, at: .at(100)) == [.release(Self.permit)])
    }

    @Test func anEmergencyOpeningEndsWhenAnotherRegionIsActive() {
        var bench = LeaseHolderBench.fenced()
        #expect(bench.leaseHolder.handle(.forcedOpen(Self.permit), at: .at(1)).actions == [.open(until: .never)])
        let moved = LeaseAnswer(
            application: Sample.application,
            assignment: Assignment(epoch: 2, region: "elsewhere", activatedEpoch: 2)
        )
        #expect(bench.answer(moved, by: "a", at: 2).actions == [.close])
    }

    @Test func aSuccessorStaysOpenWithoutControllers() {
        var bench = LeaseHolderBench(
            inherited: InheritedLease(
                application: Sample.application,
                epoch: 1,
                controllerSet: nil,
                deadlines: [:],
                permit: Self.permit
            )
        )
        #expect(bench.leaseHolder.start(at: .at(9999)).actions == [.extend(until: .never)])
        #expect(bench.leaseHolder.isActive(at: .at(9999)))
    }
}
