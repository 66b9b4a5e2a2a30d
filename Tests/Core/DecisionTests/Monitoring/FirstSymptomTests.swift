import Domain
import OperatorAPI
import Runbook
import Testing

@testable import Decision

/// Where the RTO starts if the leader notices an outage late (safety contract, 3.13).
@Suite struct FirstSymptomTests {
    @Test func aRestartedLeaderCountsFromTheFailure() throws {
        let cluster = Cluster.healthy()
        cluster.killController()
        let failedAt = cluster.wall
        cluster.kill("a")
        cluster.run(for: .seconds(50))
        // Their reconnection delay has grown, so the region is silent before anyone reports it down.
        cluster.deaf = ["b", "c"]
        cluster.restartController()
        cluster.run(for: .seconds(10))
        for region in ["b", "c"] as [RegionID] { cluster.hear(region) }
        try cluster.expectRecovery(in: "b", from: failedAt)
        let recorded = cluster.journal.compactMap { record in
            if case .failover(.verdictTaken(_, "a", _, _, let since, _)) = record.event { since } else { nil }
        }
        #expect(try #require(recorded.first) - failedAt < .seconds(2))
    }

    @Test func aVerdictOnQueuedReportsIsBackdatedAtTheCommit() throws {
        let cluster = Cluster.healthy()
        cluster.unready = ["b"]
        cluster.run(for: .seconds(10))
        cluster.messageDelay = .seconds(20)
        let failedAt = cluster.wall
        cluster.kill("a")
        cluster.run(for: .seconds(40))
        try #require(cluster.verdict("a") == .failed && cluster.epoch == 1)
        try #require(cluster.state?.recoveries.outage?.firstSymptom ?? failedAt > failedAt + .seconds(15))

        cluster.messageDelay = .milliseconds(10)
        cluster.run(for: .seconds(25))
        cluster.unready = []
        try #require(cluster.run(atMost: .seconds(60)) { cluster.epoch == 2 } != nil)
        #expect(cluster.state?.lossSince.map { $0 - failedAt < .seconds(2) } == true)
        try cluster.expectRecovery(in: "b", from: failedAt)
    }

    @Test func oneRegionThatLostItsRouteEarlierDoesNotStartTheOutage() throws {
        let cluster = Cluster.healthy()
        cluster.blindTo = ["b": ["a"]]
        cluster.run(for: .seconds(50))
        let failedAt = cluster.wall
        cluster.kill("a")
        try cluster.expectRecovery(in: "b", from: failedAt)
    }

    @Test func aLeadersOwnCutLinkDoesNotStartTheOutage() throws {
        let cluster = Cluster.ofThree()
        let healthy = try #require(cluster.store.snapshot.publications["c1"]).opinions
        cluster.peers = cluster.peers.mapValues { _ in Peer(opinions: healthy) }
        cluster.deafen(to: "a")
        cluster.run(for: .seconds(50))
        try #require(cluster.verdict("a") == .healthy)
        let failedAt = cluster.wall
        cluster.kill("a")
        cluster.run(for: .seconds(5))
        cluster.peers = cluster.peers.mapValues { _ in Peer() }
        cluster.run(for: .seconds(1))
        let began = try #require(cluster.state?.recoveries.outage?.firstSymptom)
        #expect((Duration.zero ... .seconds(3)).contains(began - failedAt), "\(began - failedAt)")
    }

    @Test func aRegionThatAbstainsNowStillProvesThatItWasServed() throws {
        var plan = Plan.example()
        var witness = try #require(plan.region("c"))
        witness.id = "d"
        plan.regions.append(witness)
        let cluster = Cluster.healthy(plan)
        cluster.addAgent("d1", in: "d")
        cluster.run(for: .seconds(15))
        cluster.blindTo = ["b": ["a"], "c": ["a"]]
        cluster.run(for: .seconds(50))
        try #require(cluster.verdict("a") == .healthy)
        let failedAt = cluster.wall
        cluster.kill("a")
        cluster.kill("d")
        try #require(cluster.run(atMost: .seconds(30)) { cluster.epoch == 2 } != nil)
        let began = try #require(cluster.state?.recoveries.move?.outage?.firstSymptom)
        #expect(began >= failedAt)
    }

    @Test func aDegradedRegionThatIsFencedForItsMoveStillDatesItsFault() throws {
        var plan = Plan.example()
        plan.checks[1].isCritical = true
        let cluster = Cluster.healthy(plan)
        let failedAt = cluster.wall
        cluster.unready = ["a"]
        cluster.run(for: .seconds(30))
        try #require(cluster.verdict("a") == .degraded)
        _ = cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: "b", reason: "test")))
        try #require(cluster.run(atMost: .seconds(5)) { cluster.state?.openProposal != nil } != nil)
        var state = try #require(cluster.state)
        try #require(cluster.run(atMost: .seconds(30)) { cluster.epoch == 2 } != nil)
        state.recoveries.endOutage(at: failedAt)
        state.recoveries.note(OutageStart(firstSymptom: cluster.wall, lastHealthy: nil))
        #expect(cluster.controller.layers.monitoring.backdatedVerdict(on: state) != nil)
    }

    @Test func failuresAsAStandbyAreNoPartOfAnOutage() throws {
        let cluster = Cluster.healthy()
        cluster.blindTo = ["a": ["b"], "c": ["b"]]
        cluster.run(for: .seconds(50))
        var state = try #require(cluster.state)
        let movedAt = cluster.wall + .seconds(-10)
        state.assignment.region = "b"
        state.recoveries.endOutage(at: movedAt)
        state.recoveries.note(OutageStart(firstSymptom: cluster.wall, lastHealthy: nil))
        var since: Timestamp?
        if case .verdictTaken(_, "b", _, _, let time, _)? = cluster.controller.layers.monitoring.backdatedVerdict(
            on: state
        ) {
            since = time
        }
        #expect(since == movedAt)
    }
}

extension Cluster {
    fileprivate var state: ApplicationState? { controller.cluster.applications["app"] }

    fileprivate func expectRecovery(in region: RegionID, from failedAt: Timestamp) throws {
        try #require(run(atMost: .seconds(60)) { dnsRegion == region } != nil)
        let servedAt = wall
        run(for: .seconds(10))
        let state = try #require(state)
        let rto = try #require(controller.cluster.presentMove(of: state)?.judgement?.rto)
        let measured = try #require(rto.atLeast ?? rto.measured)
        // Within `silence_after`, the leader keeps its own time.
        #expect((Duration.seconds(-3) ... .seconds(1)).contains(measured - (servedAt - failedAt)), "\(measured)")
    }
}
