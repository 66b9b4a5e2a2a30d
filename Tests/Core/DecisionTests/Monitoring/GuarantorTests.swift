import Domain
import OperatorAPI
import Testing

@testable import Decision

/// The second quorum, and the region that has neither (safety contract, 3.3 and 3.18).
@Suite struct GuarantorTests {
    private func cluster() -> Cluster {
        let cluster = Cluster.withPostgres()
        cluster.enablePromises()
        return cluster
    }

    private func guarantors(_ cluster: Cluster) -> GuarantorState? {
        cluster.controller.cluster.applications["app"]?.guarantors
    }

    @Test func writesGoOnWithoutTheControllerAndNothingMoves() {
        let cluster = cluster()
        cluster.killController()
        #expect(cluster.run(atMost: .seconds(40)) { cluster.agents["a1"]?.mayWrite != true } == nil)
        cluster.restartController()
        cluster.run(for: .seconds(20))
        #expect(cluster.epoch == 1 && cluster.agents["a1"]?.mayWrite == true)
    }

    @Test func aRegionThatReachesNeitherQuorumStops() {
        let cluster = cluster()
        cluster.killController()
        cluster.kill(agent: "b2")
        #expect(cluster.run(atMost: .seconds(10)) { cluster.agents["a1"]?.mayWrite != true } != nil)
    }

    @Test func aMoveSaysThatItWaitsForPromises() throws {
        let cluster = cluster()
        cluster.deafen(to: "a")
        cluster.run(for: .seconds(20))
        #expect(cluster.epoch == 1 && cluster.agents["a1"]?.mayWrite == true)
        #expect(try cluster.failOver().outcome == .done)
        cluster.run(for: .seconds(1))
        #expect(try cluster.failOver().message.contains("waits for the promises of b1, b2 to a to end (at most "))
        #expect(cluster.run(atMost: .seconds(20)) { cluster.epoch == 2 } != nil)
        #expect(cluster.agents["a1"]?.mayWrite == false)
    }

    @Test func aDrainedGuardianGetsNoPromises() {
        let cluster = cluster()
        cluster.deafen(to: "a")
        cluster.agents["a2"].map {
            cluster.deaf = []; cluster.connect($0)
        }
        _ = cluster.ask(.drain(agent: "a1", reason: "test"))
        cluster.run(for: .seconds(15))
        #expect(cluster.agents["a1"]?.mayWrite == false && cluster.agents["a2"]?.mayWrite == true)
    }

    @Test func writesOnPromisesCountAsLossAfterTheirGuardiansAreDrained() throws {
        let cluster = cluster()
        cluster.deafen(to: "a")
        cluster.run(for: .seconds(100))
        let drainedAt = cluster.now
        for id in ["a1", "a2"] as [AgentID] { _ = cluster.ask(.drain(agent: id, reason: "test")) }
        cluster.run(for: .seconds(25))
        try #require(guarantors(cluster) == nil)
        #expect(try #require(cluster.controller.layers.monitoring.writesEnded(of: "app")) >= drainedAt)
    }

    @Test func guarantorsThatWereDowngradedHoldNoMove() throws {
        let cluster = cluster()
        for id in cluster.agents.keys.sorted() {
            cluster.kill(agent: id)
            cluster.agents[id]?.givesPromises = false
            cluster.revive(agent: id)
        }
        cluster.run(for: .seconds(8))
        #expect(try cluster.failOver().outcome == .done)
        #expect(cluster.run(atMost: .seconds(10)) { cluster.epoch == 2 } != nil)
    }

    @Test func aDeadGuardianDoesNotKeepNewGuarantorsFromAttesting() {
        let cluster = cluster()
        cluster.kill(agent: "a2")
        cluster.run(for: .seconds(55))
        cluster.kill("b")
        cluster.run(for: .seconds(55))
        #expect(guarantors(cluster)?.attesters.keys.sorted() == ["c1", "c2"])
    }

    @Test func theLastAttesterStaysUntilItsSuccessorsAreKnownToAllGuardians() {
        let cluster = cluster()
        cluster.kill("b")
        cluster.run(for: .seconds(35))
        #expect(guarantors(cluster)?.set.members.map(\.agent) == ["b1", "c1", "c2"])
        #expect(guarantors(cluster)?.attesters.keys.sorted() == ["b1"])
        cluster.run(for: .seconds(20))
        #expect(guarantors(cluster)?.attesters.keys.sorted() == ["c1", "c2"])
    }

    @Test(arguments: [(6, false), (25, true)]) func thePrimaryIsFailedOverIfItsAgentStaysDown(seconds: Int, moves: Bool)
    {
        let cluster = cluster()
        cluster.kill(agent: "a1")
        cluster.kill(agent: "a2")
        cluster.run(for: .seconds(seconds))
        for id in ["a1", "a2"] as [AgentID] { cluster.revive(agent: id) }
        cluster.run(for: .seconds(20))
        #expect((cluster.epoch == 2) == moves)
    }
}
