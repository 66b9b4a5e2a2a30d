import Decision
import Domain
import OperatorAPI
import Testing

/// Operators see how a command affects customers.
@Suite struct ConsequenceTests {
    private static func drain(_ agent: AgentID, _ cluster: Cluster) -> String? {
        cluster.ask(.drain(agent: agent, reason: "new kernel"))?.message
    }

    @Test func drainingReportsWhoCannotUseTheHostAnyMore() {
        let cluster = Cluster.healthy(.example(mode: .approval))
        #expect(Self.drain("b1", cluster) == "agent b1 is drained")
        let first = Self.drain("a1", cluster)
        #expect(first?.contains("customers of app cannot use its host; to undo: holdfast agents undrain a1") == true)
        cluster.run(for: .seconds(10))
        #expect(Self.drain("a2", cluster)?.contains("no other host in a serves app") == true)
        cluster.run(for: .seconds(10))
        guard case .explanation(let view)? = cluster.ask(.explain(region: "a"))?.body else {
            Issue.record("no explanation")
            return
        }
        #expect(view.judgements.first?.evidence.first == "all agents of this region are drained: 2")
        #expect(view.judgements.first?.state.agentsDrained == 2)
    }

    @Test func aFailoverFromAHealthyRegionNamesTheBetterWay() {
        let request = MoveRequest(kind: .failover, application: "app", target: nil, reason: "test", dryRun: true)
        let message = Cluster.healthy().ask(.move(request))?.message
        #expect(message == "would move app to b; a is healthy: holdfast switchover app would wait for its last writes")
    }

    /// Not when it was confirmed: operators compare the time to recover with their objective.
    @Test func aFaultCountsFromTheFirstBadSign() throws {
        let cluster = Cluster.healthy()
        let killed = cluster.wall
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" })
        let since = cluster.journal.compactMap { record -> Timestamp? in
            guard case .failover(.verdictTaken(_, "a", .failed, _, let since, _)) = record.event else { return nil }
            return since
        }
        #expect(since.count == 1 && since.allSatisfy { $0 - killed < .seconds(1) }, "\(since)")
    }
}
