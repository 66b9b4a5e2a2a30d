import Domain
import TestSupport
import Testing

@testable import AgentCore

struct HeldGrantsTests {
    @Test(arguments: [1, 2, 3] as [UInt64])
    func cachedLeaseAlwaysMatchesTheGrantsThatCount(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        func below(_ limit: UInt64) -> UInt64 { UInt64.random(in: 0..<limit, using: &random) }
        var grants = HeldGrants()
        var leases = 0
        for step: UInt64 in 10..<2000 {
            let now = Instant(sinceBoot: .milliseconds(200 * step))
            grants.noteSent(ReportNumber(step), at: now)
            let version = (step + below(5)) / 30
            let grant = Grant(
                epoch: Epoch((step + below(20)) / 200),
                terms: LeaseTerms(ttl: .seconds(1 + below(4)), fenceTimeout: .seconds(1)),
                controllerSet: ControllerSetDescription(
                    version: ControllerSetVersion(version),
                    members: ["c0", "c1", "c2"],
                    outgoing: version.isMultiple(of: 2) ? nil : ["c2", "c3", "c4"]
                ),
                proposalsOver: grants.proposalHeard
            )
            switch below(50) {
            case 0: grants.forget(before: ReportNumber(step))
            case 1: grants.noteOpen(grants.proposalHeard.next)
            default:
                grants.count(grant, from: ControllerID("c\(below(5))"), report: ReportNumber(step - below(5)), at: now)
            }
            for epoch in [Epoch(step / 200), Epoch(step / 200).next] {
                let live = grants.deadlines(in: epoch, cappedAt: .never).filter { $0.value > now }
                let expected = grants.controllerSet?.end(of: live)
                #expect(grants.leaseEnd(in: epoch, at: now) == expected, "step \(step)")
                if expected != nil { leases += 1 }
            }
        }
        #expect(leases > 100)
    }
}
