import Decision
import Domain
import OperatorAPI
import Testing

/// The lag of `b` counts only if it descends from the primary in `a` (safety contract, 3.2).
@Suite struct LineageTests {
    private static let own: [ReplicationFigure: Double] = [.timeline: 2, .system: 7, .history: 20]

    /// The standby reports no lag at all.
    private func cluster(following lineage: [ReplicationFigure: Double]) -> Cluster {
        let cluster = Cluster.withPostgres()
        cluster.logs["a"] = Self.own.merging([.end: 6000]) { $1 }
        cluster.logs["b"] = Self.own.merging(lineage) { $1 }.merging([.received: 6000]) { $1 }
        cluster.gauges["b"] = 0
        cluster.run(for: .seconds(5))
        return cluster
    }

    @Test(arguments: [
        ([ReplicationFigure.timeline: 4.0], "it is on timeline 4, and the primary on timeline 2"),
        ([.system: 8], "it has another system identifier"),
        ([.history: 21], "its timeline 2 has another history"),
    ])
    func aStandbyOfAnotherHistoryIsRefused(lineage: [ReplicationFigure: Double], reason: String) throws {
        let cluster = cluster(following: lineage)
        let answer = try cluster.failOver()
        #expect(answer.outcome == .refused && "\(answer)".contains(reason))
    }

    @Test(arguments: [(9000.0, false), (6000, true)])
    func aStoppedStandbyThatWasAheadOfThePrimaryStaysRefused(position: Double, isDescendant: Bool) throws {
        let cluster = cluster(following: [:])
        cluster.logs["b"]?.merge([.received: position, .stopped: 1]) { $1 }
        for end in [6000.0, 7000, 9500] {
            cluster.logs["a"]?[.end] = end
            cluster.run(for: .seconds(4))
        }
        let answer = try cluster.failOver("holdfast failover app --dry-run")
        #expect(
            answer.message.contains("it has WAL that the primary did not write") != isDescendant,
            "\(answer.message)"
        )
    }

    @Test(arguments: [true, false]) func aControllerThatNeverSawThePrimaryKnowsItsLineage(isDescendant: Bool) {
        let cluster = cluster(following: isDescendant ? [:] : [.history: 21])
        cluster.killController()
        cluster.kill("a")
        cluster.restartController()
        cluster.run(for: .seconds(30))
        _ = try? cluster.failOver()
        cluster.run(for: .seconds(10))
        #expect(cluster.epoch == (isDescendant ? 2 : 1))
    }
}
