import Domain
import Testing

@testable import Decision
@testable import LeaseFixtures

/// Some agents of a large region probe the other regions on its behalf (safety contract, 3.3).
@Suite struct ObserverTests {
    /// Region b has 46 agents, which have had time to learn which of them are observers.
    private static func large(_ mode: Scenario.Mode = .automatic) -> Cluster {
        let cluster = Cluster.healthy(.example(mode: mode))
        for number in 3...46 { cluster.addAgent(AgentID("b\(number)"), in: "b") }
        cluster.run(for: .seconds(75))
        return cluster
    }

    /// The agents of region b that probe other regions in every round: twice a second. The rest does so every third time.
    private static func observers(_ cluster: Cluster) -> Set<AgentID> {
        cluster.outsideProbes = [:]
        cluster.run(for: .seconds(12))
        return Set(cluster.outsideProbes.filter { $0.key.rawValue.hasPrefix("b") && $0.value > 16 }.keys)
    }

    @Test func fifteenOfManyProbeEachTimeAndTheOthersSeldom() {
        let cluster = Self.large()
        #expect(Self.observers(cluster).count == 15)
        #expect(cluster.outsideProbes.filter { $0.key.rawValue.hasPrefix("b") }.count == 46)
        #expect(Self.observers(.healthy()) == ["b1", "b2"])
    }

    @Test func anObserverThatIsGoneIsReplacedForGood() throws {
        let cluster = Self.large()
        let before = Self.observers(cluster)
        let gone = try #require(before.sorted().first)
        cluster.kill(agent: gone)
        cluster.run(for: .seconds(12))
        let after = Self.observers(cluster)
        #expect(after.count == 15 && after.subtracting(before).count == 1)
        cluster.revive(agent: gone)
        cluster.run(for: .seconds(75))
        #expect(Self.observers(cluster) == after)
    }

    /// Their successors know that the region was up: all agents probe it occasionally.
    @Test func aFailoverComesThoughMostObserversAreLostWithTheRegion() throws {
        let cluster = Self.large()
        for agent in Self.observers(cluster).sorted().prefix(8) { cluster.kill(agent: agent) }
        cluster.kill("a")
        let took = try #require(cluster.run(atMost: .seconds(40)) { cluster.dnsRegion == "b" })
        #expect(took > .seconds(10) && took < .seconds(20), "\(took)")
    }

    @Test func aFailoverComesRightAfterARestartOfTheController() throws {
        let cluster = Self.large()
        cluster.killController()
        cluster.run(for: .seconds(2))
        cluster.restartController()
        cluster.run(for: .seconds(5))
        cluster.kill("a")
        let took = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" })
        #expect(took < .seconds(7))
    }

    /// They have never seen the dead region up.
    @Test func newAgentsDoNotTakeThePlaceOfThoseThatSeeTheFailure() {
        let cluster = Self.large(.approval)
        cluster.kill("a")
        cluster.run(for: .seconds(10))
        #expect(cluster.verdict("a") == .failed)
        for number in 47...120 { cluster.addAgent(AgentID("b\(number)"), in: "b") }
        cluster.run(for: .seconds(20))
        #expect(cluster.verdict("a") == .failed)
    }

    /// While most of the region is silent, what the observers see may be their own fault.
    @Test func observersDoNotRepresentAMostlySilentRegion() {
        let cluster = Self.large(.approval)
        let observers = Self.observers(cluster)
        for agent in cluster.agents.keys.sorted() where agent.rawValue.hasPrefix("b") && !observers.contains(agent) {
            cluster.kill(agent: agent)
        }
        cluster.kill("a")
        cluster.run(for: .seconds(10))
        #expect(cluster.verdict("a") == .unknown)
    }

    /// An agent that probes rarely reports one failed probe for minutes; that must not page anyone.
    @Test func onlyObserversReportFaultsOfOthers() {
        var view = AgentView(id: "b1", region: "b", waitingSince: .at(0))
        let check = CheckReport(
            application: "app",
            check: "web",
            subject: "a",
            status: .unknown,
            latest: Observation(outcome: .notRun, summary: "no resolver", took: .zero),
            age: .zero,
            badFor: nil,
            hasBeenUp: true
        )
        view.take(AgentReport(process: 1, number: 1, checks: [check]), as: "c1", at: .at(1)) { _ in true }
        #expect(view.notRunSince.count == 1)
        view.liveness.observerSince = nil
        view.take(AgentReport(process: 1, number: 2, checks: [check]), as: "c1", at: .at(2)) { _ in true }
        #expect(view.notRunSince.isEmpty)
    }
}
