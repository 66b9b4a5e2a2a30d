import Domain
import OperatorAPI
import Testing

@testable import Decision

/// How objectives were met, as a controller reports it.
@Suite struct ObjectivesHistoryTests {
    private static func cluster() -> Cluster {
        var plan = Plan.measured()
        plan.objectives.rpo = .seconds(30)
        let cluster = Cluster.healthy(plan)
        cluster.gauges = ["a": 1, "b": 1]
        cluster.run(for: .seconds(30))
        return cluster
    }

    private func history(_ cluster: Cluster) throws -> ObjectivesHistoryView {
        guard case .objectivesHistory(let view)? = cluster.ask(.objectivesHistory("app"))?.body else {
            throw OtherAnswer()
        }
        return view
    }

    private struct OtherAnswer: Error {}

    private func hours(_ cluster: Cluster) -> [Timestamp] {
        cluster.journal.compactMap { record in
            if case .exposure(.hourEnded(let start, _)) = record.event { start } else { nil }
        }
    }

    @Test func anHourIsJournalledWhenItIsOverAndShownBefore() throws {
        let cluster = Self.cluster()
        cluster.gauges["b"] = 600
        cluster.run(for: .seconds(40))
        cluster.gauges["b"] = 1
        cluster.run(for: .seconds(20))
        let seen = try #require(try history(cluster).days.first)
        #expect(seen.exceeded >= .seconds(30) && seen.exceeded <= .seconds(50))
        #expect(seen.worst.map { $0 >= .seconds(600) && $0 < .seconds(605) } == true)
        #expect(hours(cluster).isEmpty)

        cluster.endHour()
        #expect(hours(cluster).count == 1)
        let reported = try #require(try history(cluster).days.first)
        #expect(reported.worst == seen.worst && reported.exceeded == seen.exceeded)
    }

    @Test func lastHourShowsALagSpikeAndItsEnd() throws {
        let cluster = Self.cluster()
        cluster.gauges["b"] = 600
        cluster.run(for: .seconds(10))
        cluster.gauges["b"] = 1
        cluster.run(for: .seconds(45))
        let lags = try history(cluster).lastHour.compactMap(\.worst)
        #expect(lags.contains { $0 >= .seconds(600) } && lags.last.map { $0 < .seconds(30) } == true)
    }

    @Test func lagHistoryIsBoundedAndSurvivesAClockStep() {
        var history = LagHistory()
        func add(_ lag: Duration?, at second: Int64) -> [LagInterval] {
            let time = Timestamp(milliseconds: second * 1000)
            history.add([.init(application: "app", loss: lag)], at: time)
            return history.samples(of: "app", at: time)
        }
        for second in stride(from: Int64(0), through: 7200, by: 15) { _ = add(.seconds(2), at: second) }
        let hour = add(nil, at: 7205)
        #expect(hour.count == 120 && hour.last?.worst == .seconds(2) && hour.count(where: \.wasUnknown) == 1)
        #expect(add(nil, at: 60) == [LagInterval(start: Timestamp(milliseconds: 60_000), wasUnknown: true)])
    }

    /// It has sampled continuously, as every controller does.
    @Test func theNextLeaderRecordsTheHour() throws {
        let cluster = Self.cluster()
        let term = try #require(cluster.controller.term)
        cluster.handle(.leadershipLost(cluster.controller.cluster))
        cluster.endHour()
        #expect(hours(cluster).isEmpty)
        let seen = try #require(try history(cluster).days.first?.watched)
        cluster.handle(.electionWon(term))
        cluster.run(for: .seconds(1))
        #expect(hours(cluster).count == 1)
        #expect(try #require(try history(cluster).days.first?.watched) >= seen)
    }

    @Test func anUnhealthyRegionIsNotProbed() throws {
        let cluster = Self.cluster()
        #expect(cluster.ask(.freeze(application: nil, reason: "hands off", duration: nil))?.outcome == .done)
        cluster.kill("a")
        cluster.run(for: .seconds(20))
        let before = try #require(try history(cluster).days.first)
        cluster.run(for: .seconds(120))
        #expect(try history(cluster).days.first == before && before.exceeded == .zero)
    }

    @Test func anUnmeasuredLossIsNotJournalled() {
        let cluster = Cluster.healthy()
        cluster.endHour()
        #expect(hours(cluster).isEmpty)
    }

    // MARK: Recoveries

    @Test func aRecoveryCountsFromTheFirstBadSign() throws {
        let cluster = Self.cluster()
        let killed = cluster.wall
        cluster.kill("a")
        let took = try #require(cluster.run(atMost: .seconds(60)) { cluster.isSettled(in: "b") })
        let recovery = try #require(try history(cluster).recoveries.first)
        #expect(recovery.source == "a" && recovery.target == "b" && recovery.kind == .automatic)
        #expect(recovery.began >= killed && recovery.began < killed + .seconds(3))
        #expect(recovery.took <= took && recovery.took > took - .seconds(3))
    }

    @Test func aPlannedMoveCountsFromItsRequest() throws {
        let cluster = Self.cluster()
        let ordered = cluster.wall
        let request = MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works")
        #expect(cluster.ask(.move(request))?.outcome == .done)
        let took = try #require(cluster.run(atMost: .seconds(60)) { cluster.isSettled(in: "b") })
        let recovery = try #require(try history(cluster).recoveries.first)
        #expect(recovery.kind == .manual && recovery.began == ordered)
        #expect(recovery.took <= took && recovery.took > took - .seconds(1))
    }

    @Test func aRegionRepairedInPlaceCountsAsARecovery() throws {
        let cluster = Cluster.healthy(DegradedScenarioTests.plan)
        let began = cluster.wall
        cluster.unready = ["a"]
        cluster.run(for: .seconds(60))
        #expect(try history(cluster).recoveries.isEmpty, "the runbook has ended, and has cured nothing")
        cluster.unready = []
        cluster.run(for: .seconds(30))
        let recovery = try #require(try history(cluster).recoveries.first)
        #expect(recovery.source == "a" && recovery.target == "a" && recovery.kind == .automatic)
        #expect(recovery.began >= began && recovery.began < began + .seconds(3))
        #expect(recovery.took > .seconds(55) && recovery.took < .seconds(65))
    }
}

extension Cluster {
    /// Moves the wall clock to the next full hour, and lets the controller see it.
    fileprivate func endHour() {
        clockAhead += wall.floored(to: .hour) + .hour - wall
        run(for: .seconds(15))
    }

    fileprivate func isSettled(in region: RegionID) -> Bool {
        activeRegion == region && controller.cluster.openExecutions.isEmpty
    }
}
