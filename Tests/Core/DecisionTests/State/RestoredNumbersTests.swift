import Domain
import Testing

@testable import Decision

/// Rule 8: after a restore no number is reused that other systems may remember.
@Suite struct RestoredNumbersTests {
    @Test func restoredCountersContinueAboveAllIssuedValues() throws {
        var cluster = ClusterState()
        let time = Timestamp(milliseconds: 1_700_000_000_000)
        cluster.apply(.plan(.applied(version: 1, plan: .example(), source: "", by: "ada", reason: "")), at: time)
        cluster.apply(.failover(.epochCreated(application: "app", epoch: 1, region: "a")), at: time)
        #expect(cluster.assignmentVersion(at: 900) == 900)

        let restoration = Restoration(by: ["ada"], reason: "all was lost", floor: 1000, controllers: ["c1"])
        cluster.apply(.controllers(.restored(restoration)), at: time)
        let state = try #require(cluster.applications["app"])
        #expect(state.assignment.epoch == 1000)
        #expect(state.lastProposal == 1000)
        #expect(state.executionCount == 1000)
        #expect(cluster.assignmentVersion(at: 3) > 900, "agents take no version that is not a higher one")
    }
}
