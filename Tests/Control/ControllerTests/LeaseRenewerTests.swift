import Decision
import Domain
import Ports
import Testing

@testable import Controller

/// Report N arrives in second N. The state machine has answered report 1 (safety contract, 3.15).
struct LeaseRenewerTests {
    private let bench = ControllerBench()
    private let renewer: LeaseRenewer
    private let assignment = Assignment(epoch: 1, region: "a", activatedEpoch: 1)
    private var snapshot = CoordinationSnapshot(controllerSet: ControllerSetDescription(version: 1, members: ["c1"]))

    init() {
        renewer = bench.controller.renewer
        for application: ApplicationID in ["blog", "shop"] {
            snapshot.applications[application] = ApplicationSnapshot(assignment: assignment)
        }
        arrive(1)
        answer(1)
    }

    private func time(_ second: UInt64) -> Instant { Instant(sinceBoot: .seconds(second)) }

    @discardableResult
    private func arrive(_ number: UInt64, from process: ProcessNumber = 1) -> ReportAck? {
        renewer.answer(ReportArrival(agent: "a1", process: process, number: ReportNumber(number), at: time(number)))
    }

    private func answer(_ number: UInt64, changing change: (inout LeaseAnswer) -> Void = { _ in }) {
        let terms = LeaseTerms(ttl: .seconds(5), fenceTimeout: .seconds(1))
        let grant = Grant(epoch: 1, terms: terms, controllerSet: snapshot.controllerSet, proposalsOver: 0)
        var leases = ["blog", "shop"].map { LeaseAnswer(application: $0, assignment: assignment, grant: grant) }
        change(&leases[1])
        let report = AgentReport(process: 1, number: ReportNumber(number))
        renewer.adopt(
            ReportAck(process: 1, number: report.number, reportEvery: .seconds(1), leases: leases),
            to: ReceivedMessage(agent: "a1", region: "a", connection: 1, message: .report(report), at: time(number)),
            at: time(number)
        )
    }

    @Test func nothingIsRenewedWhileTheMachineKeepsUp() {
        for number: UInt64 in 2...9 {
            #expect(arrive(number) == nil)
            answer(number)
        }
    }

    @Test func renewalsBeginWithTheSecondWaitingReportAndEndForAMachineThatHangs() {
        #expect((2...30).compactMap { arrive($0)?.number.rawValue } == Array(3...20))
        #expect(renewer.takeRenewals(before: .ticked).map(\.time) == [time(20)])
        #expect(renewer.takeRenewals(before: .ticked).isEmpty)
    }

    @Test func neitherAnExpiredGrantNorAnotherProcessIsRenewed() {
        arrive(2)
        #expect(arrive(3, from: 2) == nil)
        #expect(arrive(6) == nil)
        #expect(renewer.takeWaiting() == ["a1": time(6)], "the agent is not silent either way")
    }

    @Test(arguments: [1, 2] as [ProcessNumber])
    func onlyARestartedGuardianEndsTheControllersPause(process: ProcessNumber) async throws {
        try await bench.run {
            let start = bench.time.now.instant
            async let pause = bench.controller.pauseReading(from: start, for: .seconds(5))
            try await bench.wait(until: { bench.time.now.instant >= start + .seconds(1.1) }, "time stands still")
            // The controller's own snapshot has dropped the grants, whose applications it does not know.
            answer(1)
            arrive(2, from: process)
            try await bench.wait(until: { bench.time.now.instant > start + .seconds(5) }, "time stands still")
            let length = await pause - start
            #expect(length == .seconds(process == 1 ? 5 : 1.25))
            #expect(!renewer.takeRestart(), "the next pause is whole again")
        }
    }

    @Test func aRenewalIsRecordedEvenIfANewerAnswerHasNoGrant() {
        arrive(2)
        arrive(3)
        answer(2) { $0.grant = nil }
        arrive(4)
        #expect(renewer.takeRenewals(before: .ticked).map { $0.ack.leases.compactMap(\.grant).count } == [2, 1])
    }

    @Test(arguments: ["proposal", "epoch", "answer"]) mutating func onlyTheMovingApplicationStops(learnedBy: String) {
        let proposal = Proposal(
            number: 1,
            application: "shop",
            epoch: 1,
            source: "a",
            target: "b",
            cause: .scenario("region-failure", verdict: .failed),
            proof: .confirmationOrWait,
            deadline: Timestamp(milliseconds: 60_000)
        )
        switch learnedBy {
        case "proposal": snapshot.applications["shop"]?.openProposal = proposal
        case "epoch": snapshot.applications["shop"]?.assignment.epoch = 2
        default: answer(1) { $0.openProposal = 1 }
        }
        arrive(2)
        _ = renewer.takeRenewals(before: .snapshotChanged(snapshot))
        #expect(arrive(3)?.leases.map(\.application) == ["blog"])
    }

    @Test func aGrantBetweenTwoReportsIsRenewedWithTheOthers() {
        var granted: [LeaseAnswer] = []
        answer(1) { shop in
            granted = [shop]
            shop.grant = nil
        }
        arrive(2)
        arrive(3)
        renewer.amend(with: ReportAck(process: 2, number: 1, reportEvery: .seconds(1), leases: granted), for: "a1")
        #expect(arrive(4)?.leases.map { $0.grant != nil } == [true, false])
        renewer.amend(with: ReportAck(process: 1, number: 1, reportEvery: .seconds(1), leases: granted), for: "a1")
        #expect(arrive(5)?.leases.map { $0.grant != nil } == [true, true])
        granted[0].grant = nil
        renewer.amend(with: ReportAck(process: 1, number: 1, reportEvery: .seconds(1), leases: granted), for: "a1")
        #expect(arrive(6)?.leases.map { $0.grant != nil } == [true, true])
        #expect(renewer.takeRenewals(before: .ticked).map(\.time) == [time(4), time(5), time(6)])
    }

    @Test mutating func renewalsCarryTheNewestControllerSetAndEndAtShutdown() {
        snapshot.controllerSet = ControllerSetDescription(version: 2, members: ["c2"], outgoing: ["c1"])
        arrive(2)
        _ = renewer.takeRenewals(before: .snapshotChanged(snapshot))
        #expect(arrive(3)?.leases.map(\.grant?.controllerSet.version) == [2, 2])
        #expect(renewer.takeRenewals(before: .stopRequested).count == 1)
        #expect(arrive(4) == nil && arrive(5) == nil)
    }
}
