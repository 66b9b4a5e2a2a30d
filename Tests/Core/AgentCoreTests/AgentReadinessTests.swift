import AgentCore
import Domain
import Testing

@testable import LeaseFixtures

struct AgentReadinessTests {
    enum Answer { case noPlan, noLease, granted, denied }

    private func ack(_ answer: Answer, to report: ReportNumber = 1) -> ReportAck {
        let lease = LeaseAnswer(
            application: Sample.application,
            assignment: Sample.assignment(),
            grant: answer == .granted
                ? Grant(epoch: 1, terms: Sample.terms, controllerSet: Sample.set(), proposalsOver: 0) : nil,
            isGrantDenied: answer == .denied
        )
        return ReportAck(process: 1, number: report, reportEvery: .seconds(1), leases: answer == .noPlan ? [] : [lease])
    }

    @Test(
        arguments: [
            ([.noPlan], false, false), ([.noPlan, .noPlan], false, true), ([.noLease, .noLease], false, true),
            ([.granted], true, false), ([.granted, .granted], false, false), ([.granted, .granted], true, true),
            ([.denied, .denied], false, false), ([.granted, .noLease], false, false),
            ([.granted, .noLease, .noLease], false, true),
        ] as [([Answer], Bool, Bool)]
    )
    func itWaitsForAMajorityAndForExpectedLeases(answers: [Answer], isHeld: Bool, isReady: Bool) {
        var readiness = AgentReadiness(controllerCount: 3)
        for (answer, controller) in zip(answers, Sample.controllers) {
            for report: ReportNumber in [1, 2] {
                readiness.take(ack(answer, to: report), from: controller) { _ in isHeld }
            }
        }
        #expect((readiness.obstacle == nil) == isReady)
    }

    @Test func aSecondAnswerToAReportWaivesNoLease() {
        var readiness = AgentReadiness(controllerCount: 1)
        for answer in [Answer.granted, .noPlan] { readiness.take(ack(answer), from: "a") { _ in false } }
        #expect(readiness.obstacle != nil)
    }

    @Test func losingALeaseLaterDoesNotUndoIt() {
        var readiness = AgentReadiness(controllerCount: 1)
        readiness.take(ack(.granted), from: "a") { _ in true }
        readiness.take(ack(.denied, to: 2), from: "a") { _ in false }
        #expect(readiness.obstacle == nil)
    }
}
