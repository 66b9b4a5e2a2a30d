import Domain
import OperatorAPI
import Testing

@testable import Decision

/// Many agents: counted, chosen, and found by their regions.
@Suite struct CensusTests {
    @Test func eachAgentCountsOnceAndIsFoundByItsState() throws {
        let cluster = Cluster.healthy()
        let names = cluster.agents.keys.sorted()
        let (silent, drained) = (try #require(names.first), try #require(names.last))
        cluster.kill(agent: silent)
        _ = cluster.ask(.drain(agent: drained, reason: "test"))
        cluster.run(for: .seconds(10))
        func found(_ filter: AgentFilter) -> [AgentID] {
            cluster.ask(.someAgents(filter)).flatMap(OperatorQuestion<[AgentStateView]>.agents.view)?.map(\.agent) ?? [
                "no answer"
            ]
        }
        let regions = try #require(cluster.ask(.census).flatMap(OperatorQuestion<CensusView>.census.view)).regions
        #expect(
            [\.all, \.silent, \.drained].map { (count: KeyPath<CensusView.Region, Int>) in
                regions.reduce(0) { $0 + $1[keyPath: count] }
            } == [names.count, 1, 1]
        )
        #expect(
            found(AgentFilter(state: .notWell)) == [silent, drained] && found(AgentFilter(state: .silent)) == [silent]
        )
        #expect(found(AgentFilter(after: names[0], limit: 2)) == Array(names[1...2]))
        #expect(found(AgentFilter(find: drained.rawValue.uppercased())) == [drained])
    }

    @Test func aCheckThatIsDownIsCountedAndLeadsToItsAgents() throws {
        let cluster = Cluster.healthy()
        let active = try #require(cluster.activeRegion)
        _ = cluster.ask(.freeze(application: nil, reason: "test", duration: nil))
        cluster.serving.remove(active)
        cluster.run(for: .seconds(10))
        let check = try #require(cluster.ask(.census).flatMap(OperatorQuestion<CensusView>.census.view)?.checks.first)
        #expect(check.subject == active && check.down == check.reported && check.badFor != nil)
        let found = cluster.ask(.someAgents(AgentFilter(find: "app/\(check.check)"))).flatMap(
            OperatorQuestion<[AgentStateView]>.agents.view
        )
        #expect(found?.count == check.down)
    }

    /// Agents come in any order, and some come again in another region.
    @Test(arguments: 1...20 as ClosedRange<UInt64>) func lookupByRegionMatchesAFullScan(seed: UInt64) {
        let regions: [RegionID] = ["a", "b", "c", "d"]
        var agents = KnownAgents()
        for turn in 0..<60 {
            let luck = Int("\(turn) of \(seed)".fingerprint % 1000)
            agents.add(
                AgentView(id: AgentID("agent-\(luck % 25)"), region: regions[luck / 25 % 4], waitingSince: .boot)
            )
            let chosen = Array(regions.prefix(turn % 5))
            #expect(agents.all(in: chosen).map(\.id) == agents.values.filter { chosen.contains($0.region) }.map(\.id))
            #expect(
                agents.first(outside: chosen) { _ in true }?.id
                    == agents.values.first { !chosen.contains($0.region) }?.id
            )
        }
    }
}
