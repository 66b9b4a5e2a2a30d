import Domain
import OperatorAPI
import Testing

@testable import Decision

/// A region that was replaced comes back with writes that no other region has (failure F13).
@Suite struct DivergenceTests {
    private static func cluster() -> Cluster {
        var plan = Plan.measured()
        plan.objectives.rpo = .seconds(30)
        plan.checks[plan.checks.count - 1].with = ["database": "main"]
        let cluster = Cluster.healthy(plan)
        cluster.logs = ["a": [.end: 5000, .timeline: 1], "b": [.received: 5000, .timeline: 1]]
        cluster.gauges = ["b": 1]
        cluster.run(for: .seconds(5))
        return cluster
    }

    private func objectives(_ cluster: Cluster) throws -> ObjectivesView {
        guard case .objectives(let views)? = cluster.ask(.objectives)?.body else { throw OtherAnswer() }
        return try #require(views.first)
    }

    private struct OtherAnswer: Error {}

    /// `b` has taken over, and left the history of `a` at 5000.
    private static func afterFailover() throws -> Cluster {
        let cluster = cluster()
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(60)) { cluster.epoch == 2 })
        cluster.gauges = [:]
        cluster.logs["b"] = [.end: 7000, .timeline: 2, .fork: 5000]
        cluster.run(for: .seconds(30))
        return cluster
    }

    @Test func writesOnlyInTheOldRegionAreShownWithTheFix() throws {
        let cluster = try Self.afterFailover()
        #expect(try objectives(cluster).divergences.isEmpty, "no agent there can be heard")
        cluster.logs["a"] = [.end: 5800, .timeline: 1]
        cluster.revive("a")
        cluster.run(for: .seconds(90))
        let divergence = try #require(try objectives(cluster).divergences.first)
        #expect(divergence.region == "a" && divergence.database == "main" && divergence.loneBytes == 800)
        #expect(divergence.fork == LogPosition(bytes: 5000).description)
        #expect(divergence.end == LogPosition(bytes: 5800).description && divergence.activeTimeline == 2)
        #expect(divergence.remedy.text.contains("holdfast-agent database rejoin main"))
        let incident = cluster.controller.cluster.incidents.values.first { $0.subject == .exposure("app") }
        let notes = try #require(incident).timeline.filter { $0.text.contains(divergence.remedy.text) }
        #expect(notes.count == 1, "said once: \(notes.map(\.text))")

        cluster.logs["a"] = [.received: 7000, .timeline: 2]
        cluster.run(for: .seconds(5))
        #expect(try objectives(cluster).divergences.isEmpty, "it follows the new one")
    }

    /// The new primary was restarted, and this controller has not heard it before.
    @Test func anUnknownForkOfHistoriesIsReportedAsUnknown() throws {
        let cluster = try Self.afterFailover()
        cluster.logs["b"] = [.end: 7000, .timeline: 2]
        cluster.run(for: .seconds(2))
        cluster.restartController()
        cluster.revive("a")
        cluster.run(for: .seconds(30))
        let divergence = try #require(try objectives(cluster).divergences.first)
        #expect(divergence.fork == nil && divergence.loneBytes == nil)
    }

    @Test func aStandbyIsNoDivergence() throws {
        #expect(try objectives(Self.cluster()).divergences.isEmpty)
    }
}
