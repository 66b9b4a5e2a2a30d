import Domain
import OperatorAPI
import Testing

@testable import Decision

@Suite struct RemovedPlanTests {
    private let removal = OperatorCommand.removePlan("app", reason: "retired")

    private func restartAgents(of region: RegionID, in cluster: Cluster, guarding application: ApplicationID?) {
        cluster.kill(region)
        for agent in cluster.agents.values where agent.region == region { agent.application = application }
        cluster.revive(region)
    }

    @Test func itIsRefusedWhileAFenceCouldClose() {
        let cluster = Cluster.healthy()
        #expect(cluster.ask(removal)?.message.contains("agent a1 has one") == true)
        restartAgents(of: "a", in: cluster, guarding: nil)
        cluster.kill(agent: "a2")
        cluster.restartController()
        #expect(cluster.ask(removal)?.message.contains("agent a2 does not report") == true)
        cluster.revive(agent: "a2")
        #expect(cluster.ask(removal)?.outcome == .done && cluster.ask(removal)?.outcome == .done)
        #expect(cluster.ask(.removePlan("other", reason: ""))?.outcome == .usage)
    }

    @Test func onlyItsHistoryRemains() throws {
        let cluster = Cluster.healthy(.example(mode: .approval))
        var other = Plan.example(mode: .approval)
        (other.application, other.fencing) = ("blog", .none)
        cluster.apply(other)
        restartAgents(of: "a", in: cluster, guarding: nil)
        cluster.run(for: .seconds(10))
        cluster.kill("a")
        try #require(cluster.run(atMost: .seconds(15)) { cluster.controller.cluster.questions.count == 2 } != nil)
        _ = cluster.ask(.freeze(application: "app", reason: "", duration: nil))
        #expect(cluster.ask(removal)?.outcome == .done)
        let removedAt = cluster.journal.count
        cluster.run(for: .seconds(10))
        let status = try #require(cluster.ask(.status).flatMap(OperatorQuestion<StatusView>.status.view))
        #expect(status.applications.map(\.application) == ["blog"] && status.questions.map(\.application) == ["blog"])
        #expect(cluster.controller.cluster.openIncidents.map(\.members) == [["blog"]] && cluster.store.freezes.isEmpty)
        #expect(!cluster.journal.dropFirst(removedAt).contains { $0.event.application == "app" })
        let agents = try #require(
            cluster.ask(.someAgents(AgentFilter())).flatMap(OperatorQuestion<[AgentStateView]>.agents.view)
        )
        #expect(Set(agents.flatMap(\.checks).map(\.application)) == ["blog"])
        #expect(cluster.ask(.planHistory("app"))?.body != nil)
        #expect(cluster.ask(.removePlan("blog", reason: ""))?.outcome == .done)
        #expect(cluster.controller.cluster.openIncidents.isEmpty && cluster.pages.last?.severity == .resolved)
    }

    @Test func theNameContinuesWithItsEpochAndActiveRegion() throws {
        let cluster = Cluster.healthy()
        cluster.kill("a")
        try #require(cluster.run(atMost: .seconds(30)) { cluster.epoch == 2 } != nil)
        #expect(cluster.ask(removal)?.message.contains("execution app-1 of app is open") == true)
        cluster.run(for: .seconds(5))
        restartAgents(of: "b", in: cluster, guarding: nil)
        #expect(cluster.ask(removal)?.outcome == .done)
        cluster.restartController()
        cluster.revive("a")
        restartAgents(of: "b", in: cluster, guarding: "app")
        var smaller = Plan.example()
        smaller.regions.remove(at: 1)
        cluster.apply(smaller)
        #expect(cluster.answers.last?.message.contains("was active in b") == true)
        var plan = Plan.example()
        cluster.apply(plan)
        #expect(cluster.answers.last?.outcome == .refused, "its home is not where it would get the lease")
        (plan.regions[0].role, plan.regions[1].role) = (.standby, .active)
        cluster.apply(plan)
        #expect(cluster.answers.last?.message.contains("version 2; it is active in b") == true)
        cluster.run(for: .seconds(5))
        #expect(cluster.epoch == 2 && cluster.writableRegions == ["b"])
    }

    @Test func itsPauseEndsButItsPermitsStillCount() {
        let cluster = Cluster.healthy()
        _ = cluster.ask(.pause(application: "app", reason: "", duration: nil))
        cluster.run(for: .seconds(3))
        restartAgents(of: "a", in: cluster, guarding: nil)
        #expect(cluster.ask(removal)?.outcome == .done)
        cluster.apply(.example())
        let failOpen = cluster.controller.cluster.applications["app"]?.failOpen
        #expect(failOpen?.pause == nil && failOpen?.outstanding == ["a1", "a2"])
    }

    /// It may have been applied again and moved after the backup.
    @Test func aRestoreHoldsARemovedApplicationToo() {
        var state = ClusterState()
        let events: [JournalEvent] = [
            .plan(.applied(version: 1, plan: .example(), source: "", by: "ada", reason: "")),
            .failover(.epochCreated(application: "app", epoch: 1, region: "a")),
            .plan(.removed(application: "app", by: "ada", reason: "")),
            .controllers(.restored(Restoration(by: ["ada"], reason: "", floor: 1000, controllers: ["c1"]))),
            .plan(.applied(version: 2, plan: .example(), source: "", by: "ada", reason: "")),
        ]
        for event in events { state.apply(event, at: Timestamp(milliseconds: 1)) }
        #expect(state.applications["app"]?.isHeld == true && state.applications["app"]?.assignment.epoch == 1000)
    }
}
