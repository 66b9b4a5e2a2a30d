import AgentCore
import Domain
import Testing

@testable import LeaseFixtures

/// Controllers learn of a proposal at different times, so one may grant to a guardian that another has already fenced.
struct LateGrantTests {
    private let granted = LeaseAnswer(
        application: Sample.application,
        assignment: Sample.assignment(),
        grant: Grant(epoch: 1, terms: Sample.terms, controllerSet: Sample.set(), proposalsOver: 0)
    )
    private let proposed = LeaseAnswer(
        application: Sample.application,
        assignment: Sample.assignment(),
        openProposal: 1
    )

    @Test func aClosedFenceIsConfirmedAgainAfterALateGrant() {
        var holder = LeaseHolder(
            application: Sample.application,
            region: Sample.east,
            fenceBound: .seconds(1),
            highestEpoch: 1,
            inherited: nil
        )
        func fencedSince(after events: LeaseHolder.Event...) -> ReportNumber? {
            for event in events { _ = holder.handle(event, at: .at(1)) }
            return holder.fenceState.fencedSince
        }
        #expect(fencedSince(after: .fenceClosed, .reportSent, .answered(controller: "a", report: 1, proposed)) == 1)
        #expect(fencedSince(after: .answered(controller: "b", report: 1, granted)) == 1, "b may keep granting")
        #expect(fencedSince(after: .answered(controller: "b", report: 1, proposed)) == 2)
        #expect(fencedSince(after: .reportSent, .answered(controller: "b", report: 2, proposed)) == 2, "only once")

        var resumed = granted
        resumed.grant = Grant(epoch: 1, terms: Sample.terms, controllerSet: Sample.set(), proposalsOver: 1)
        for (report, expected) in [(1, 2), (2, nil)] as [(ReportNumber, ReportNumber?)] {
            _ = fencedSince(after: .answered(controller: "a", report: report, resumed))
            #expect(fencedSince(after: .answered(controller: "b", report: report, resumed)) == expected)
        }
    }
}
