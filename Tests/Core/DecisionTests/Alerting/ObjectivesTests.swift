import Domain
import OperatorAPI
import Testing

@testable import Decision

/// What the loss of the active region would cost, as a controller reports it.
@Suite struct ObjectivesTests {
    private func objectives(_ cluster: Cluster) throws -> ObjectivesView {
        guard case .objectives(let views)? = cluster.ask(.objectives)?.body else {
            throw OtherAnswer()
        }
        return try #require(views.first)
    }

    private struct OtherAnswer: Error {}

    @Test func theLossIsWhatAFailoverWouldBeHeldFor() throws {
        var plan = Plan.measured()
        plan.objectives.rpo = .seconds(30)
        let cluster = Cluster.healthy(plan)
        cluster.gauges = ["b": 7]
        cluster.run(for: .seconds(5))
        let view = try objectives(cluster)
        #expect(view.active == "a" && view.targets.map(\.region) == ["b"])
        #expect(view.objectives.rpo == .seconds(30) && view.isLossMeasured)
        let loss = try #require(view.targets.first?.loss?.loss)
        #expect(loss >= .seconds(7) && loss < .seconds(9))
        let recovery = try #require(view.recovery)
        #expect(recovery.longest > recovery.detection && recovery.steps.allSatisfy { !$0.isMeasured })
    }

    @Test func anUnmeasuredLossDiffersFromAnUnreportedOne() throws {
        let unmeasured = try objectives(Cluster.healthy())
        #expect(!unmeasured.isLossMeasured && unmeasured.targets.map(\.loss) == [nil])
        let unnotified = try objectives(Cluster.healthy(.measured()))
        #expect(unnotified.isLossMeasured && unnotified.targets.map(\.loss) == [nil])
    }

    @Test func theNextMoveIsExpectedToTakeAsLongAsTheLast() throws {
        let cluster = Cluster.healthy()
        let request = MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works")
        #expect(cluster.ask(.move(request))?.outcome == .done)
        let isOver = cluster.run(atMost: .seconds(60)) {
            cluster.epoch == 2 && cluster.controller.cluster.openExecutions.isEmpty
        }
        #expect(isOver != nil)
        let view = try objectives(cluster)
        #expect(view.active == "b" && view.targets.map(\.region) == ["a"])
        let recovery = try #require(view.recovery)
        #expect(recovery.steps.map(\.step) == ["deploy", "activate", "dns", "smoke"])
        #expect(recovery.steps.allSatisfy { $0.isMeasured && $0.takes < .seconds(1) })
        #expect(recovery.expected < recovery.detection + .seconds(3) && recovery.expected < recovery.longest)
    }
}
