import Decision
import Domain
import OperatorAPI
import Testing

struct ObstacleCodeTests {
    private func obstacles(_ cluster: Cluster) -> [ReadinessView.Obstacle] {
        if case .readiness(let views)? = cluster.ask(.ready)?.body { views.flatMap(\.obstacles) } else { [] }
    }

    @Test func onlyARefusedMoveOffersTheOverride() throws {
        let cluster = Cluster.healthy()
        cluster.unready = ["b"]
        cluster.run(for: .seconds(30))
        let obstacle = try #require(obstacles(cluster).first { $0.code == .targetChecksDown })
        #expect(!obstacle.summary.contains("--override"))
        #expect(try cluster.failOver().message.contains("(accept it with --override readiness)"))
    }

    /// Both start the checks afresh, and several failed runs pass before one is down again.
    @Test(arguments: [false, true])
    func aFailingCheckHoldsMovesAcrossANewPlanOrARestartOfItsAgents(restartsAgents: Bool) throws {
        let cluster = Cluster.healthy()
        cluster.unready = ["b"]
        cluster.run(for: .seconds(30))
        if restartsAgents {
            for agent in ["b1", "b2"] as [AgentID] {
                cluster.kill(agent: agent)
                cluster.revive(agent: agent)
            }
        } else {
            cluster.apply(.example(mode: .approval))
        }
        for _ in 1...50 {
            try #require(cluster.failOver().message.contains("checks of b are down: ready"))
            cluster.run(for: .milliseconds(200))
        }
        cluster.unready = []
        cluster.run(for: .seconds(30))
        #expect(!obstacles(cluster).contains { $0.code == .targetChecksDown })
    }

    @Test(arguments: [("b", .targetUnhealthy), ("c", .tooFewObservers)] as [(RegionID, ReasonCode)])
    func everyObstacleOfALostRegionHasACode(region: RegionID, code: ReasonCode) {
        let cluster = Cluster.healthy()
        cluster.kill(region)
        cluster.run(for: .seconds(60))
        let codes = obstacles(cluster).map(\.code)
        #expect(codes.contains(code) && !codes.contains(nil), "\(codes)")
    }
}
