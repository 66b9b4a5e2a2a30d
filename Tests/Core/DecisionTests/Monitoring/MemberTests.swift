import Decision
import Domain
import OperatorAPI
import Testing

/// A cluster manager runs two servers in each region (safety contract, 3.21).
@Suite struct MemberTests {
    private static let election: Duration = .seconds(40)
    private let cluster: Cluster

    init() {
        cluster = Cluster.withPostgres(Plan.postgres().adding("db", "postgres", with: ["database": "main"]))
        for region in ["a", "b"] {
            cluster.introduce(AgentID("\(region)2")) {
                $0.hooks += DatabaseAction.allCases.flatMap { $0.hooks(for: "main") }
            }
            describe(AgentID("\(region)1"), as: .leader, takesWrites: region == "a")
            describe(AgentID("\(region)2"), as: .candidate)
        }
        cluster.agents["a2"]?.log = [.received: 5000, .timeline: 1]
        cluster.run(for: .seconds(15))
    }

    private func describe(_ id: AgentID, as role: DatabaseMember.Role, takesWrites: Bool = false, peers: [String] = [])
    {
        var database = DatabaseDescription(name: "main", application: "app", takesWrites: takesWrites)
        let repairTime: Duration? = role == .ineligible ? nil : Self.election
        database.member = DatabaseMember(name: "\(id)", role: role, isUp: true, repairTime: repairTime, peers: peers)
        cluster.introduce(id) { $0.databases = [database] }
    }

    private func loseTheLeader() {
        cluster.kill(agent: "a1")
        cluster.serving.remove("a")
    }

    @Test func aLostLeaderIsLeftToTheManager() {
        loseTheLeader()
        cluster.run(for: .seconds(35))
        #expect(cluster.epoch == 1 && cluster.verdict("a") == .degraded)
        describe("a2", as: .leader, takesWrites: true)
        cluster.run(for: .seconds(20))
        cluster.serving.insert("a")
        cluster.run(for: .seconds(90))
        #expect(cluster.epoch == 1)
    }

    @Test func theWaitEndsIfNoMemberIsElected() throws {
        loseTheLeader()
        let took = try #require(cluster.run(atMost: Self.election + .seconds(20)) { cluster.activeRegion == "b" })
        #expect(took >= Self.election)
    }

    @Test(arguments: [true, false]) func nothingIsAwaitedWithoutACandidate(isRegionLost: Bool) {
        describe("a2", as: isRegionLost ? .candidate : .ineligible)
        if isRegionLost { cluster.kill("a") } else { loseTheLeader() }
        #expect(cluster.run(atMost: .seconds(25)) { cluster.activeRegion == "b" } != nil)
    }

    @Test(arguments: [("b2", true), ("b1", false)] as [(AgentID, Bool)])
    func onlyTheStandbyLeaderCanHoldAFailover(lagging: AgentID, moves: Bool) {
        cluster.agents[lagging]?.log = [.received: 5000, .timeline: 1]
        for position in stride(from: 6000.0, through: 20_000, by: 1000) {
            cluster.logs = ["a": [.end: position, .timeline: 1], "b": [.received: position, .timeline: 1]]
            cluster.run(for: .seconds(10))
        }
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        #expect((cluster.activeRegion == "b") == moves)
    }

    @Test func thePromotionCarriesThePositionThatWasJudged() {
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(40)) { cluster.dnsRegion == "b" } != nil)
        let positions = cluster.agents["b1"]?.requests.compactMap { $0.parameters[DatabaseMember.judgedPosition] }
        #expect(positions?.first == "0/1388")
    }

    @Test func aMemberWithoutAnAgentFailsReadiness() throws {
        #expect(try cluster.readiness().isReady)
        describe("b1", as: .leader, peers: ["b2", "b3"])
        cluster.run(for: .seconds(5))
        #expect(try cluster.readiness().obstacles.contains { $0.reason.contains("member b3") })
    }
}
