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
        cluster.restartController()
        try cluster.expectRecovery(in: "b", from: failedAt)
    }

    @Test func aLeaderThatHeardNoAgentCountsFromTheFailure() throws {
        let cluster = Cluster.healthy()
        for region in ["b", "c"] as [RegionID] { cluster.deafen(to: region) }
        let failedAt = cluster.wall
        cluster.kill("a")
        cluster.run(for: .seconds(50))
        for region in ["b", "c"] as [RegionID] { cluster.hear(region) }
        try cluster.expectRecovery(in: "b", from: failedAt)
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
        try #require(cluster.state?.recoveries.unhealthySince ?? failedAt > failedAt + .seconds(15))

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

    @Test func failuresAsAStandbyAreNoPartOfAnOutage() throws {
        let cluster = Cluster.healthy()
        cluster.blindTo = ["a": ["b"], "c": ["b"]]
        cluster.run(for: .seconds(50))
        var state = try #require(cluster.state)
        let movedAt = cluster.wall + .seconds(-10)
        state.assignment.region = "b"
        state.recoveries.endOutage(at: movedAt)
        state.recoveries.note(unhealthySince: cluster.wall)
        var since: Timestamp?
        if case .verdictTaken(_, "b", _, _, let time)? = cluster.controller.layers.monitoring.backdatedVerdict(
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
        let measured = try #require(controller.cluster.presentMove(of: state)?.judgement?.rto.measured)
        // Within `silence_after`, the leader keeps its own time.
        #expect((Duration.seconds(-3) ... .seconds(1)).contains(measured - (servedAt - failedAt)), "\(measured)")
    }
}
