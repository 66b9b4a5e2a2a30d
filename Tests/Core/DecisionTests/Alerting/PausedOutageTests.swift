import Decision
import Domain
import OperatorAPI
import Testing

/// Safety contract, 3.9: a pause mutes maintenance, and never an outage.
@Suite struct PausedOutageTests {
    /// Its health page needs no database. No one is paged about the stopped agents.
    private func paused(stopping agents: [AgentID] = [], hasWitness: Bool = true) -> Cluster {
        var plan = Plan.example().adding("lag", "hook", with: ["database": "main"]).adding("db", "hook")
        plan.checks[plan.checks.count - 1].isCritical = true
        if !hasWitness { plan.regions.removeLast() }
        let cluster = Cluster.healthy(plan)
        #expect(cluster.ask(.pause(application: nil, reason: "upgrade", duration: nil))?.outcome == .done)
        cluster.run(for: .seconds(3))
        for agent in agents { cluster.kill(agent: agent) }
        #expect(pages(of: cluster) == [])
        return cluster
    }

    private func pages(of cluster: Cluster, after duration: Duration = .seconds(12)) -> [String] {
        cluster.run(for: duration)
        return cluster.pages.filter { $0.severity == .page }.map(\.title)
    }

    private func briefing(_ cluster: Cluster) -> Briefing? {
        cluster.ask(.status).flatMap(OperatorQuestion<StatusView>.status.view)?.applications.first?.briefing
    }

    @Test func stoppingAndStartingAllOfHoldfastPagesNoOne() {
        let agents: [AgentID] = ["a1", "a2", "b1", "b2", "c1", "c2"]
        let cluster = paused(stopping: agents)
        cluster.restartController()
        #expect(pages(of: cluster) == [])
        for agent in agents { cluster.revive(agent: agent) }
        #expect(pages(of: cluster) == [])
    }

    @Test(arguments: [[], ["a1", "a2"], ["a1", "a2", "c1", "c2"]] as [[AgentID]])
    func lostRegionPagesOnceAndDoesNotMove(stopped: [AgentID]) {
        let cluster = paused(stopping: stopped)
        cluster.kill("a")
        #expect(pages(of: cluster).count == 1)
        #expect(cluster.activeRegion == "a")
        #expect(cluster.shown.first?.details.contains { $0.contains("after a reboot") } == true)
    }

    @Test func lossOfOneOfTwoSitesPages() {
        let cluster = paused(stopping: ["a1", "a2", "c1", "c2"], hasWitness: false)
        cluster.kill("a")
        #expect(pages(of: cluster).count == 1)
    }

    @Test(arguments: [[], ["a1"]] as [[AgentID]])
    func deadDatabasePagesOnceAndIsResolved(stopped: [AgentID]) {
        let cluster = paused(stopping: stopped)
        cluster.failing = ["db"]
        #expect(pages(of: cluster) == ["app: during the pause, the check db is down in a"])
        #expect(briefing(cluster)?.service == .notServed)
        cluster.restartController()
        #expect(pages(of: cluster).count == 1)
        cluster.failing = []
        for agent in stopped { cluster.revive(agent: agent) }
        #expect(pages(of: cluster).count == 1 && cluster.pages.contains { $0.severity == .resolved })
    }

    @Test func outageThatIsEndingRecommendsNeitherRepairNorResume() throws {
        let cluster = paused()
        cluster.serving.remove("a")
        cluster.run(for: .seconds(20))
        #expect(briefing(cluster)?.next.command.contains("resume") == true)
        cluster.serving.insert("a")
        try #require(
            cluster.run(atMost: .seconds(5)) { briefing(cluster)?.headline.contains("is recovering") == true } != nil
        )
        let ending = try #require(briefing(cluster))
        #expect(ending.service == .unknown && ending.next.command == "holdfast status" && ending.choices.isEmpty)
        #expect(!ending.wrong.contains { $0.contains("db down") || $0.contains("repair") }, "\(ending.wrong)")
        let took = cluster.run(atMost: .seconds(10)) {
            briefing(cluster)?.wrong.contains { $0.hasSuffix("does not count as healthy yet") } == true
        }
        #expect(took != nil)
    }

    @Test func fenceThatDoesNotReopenAfterARebootPages() {
        let cluster = paused(stopping: ["a1"])
        cluster.agents["a1"]?.fenceTakes = .seconds(60)
        cluster.revive(agent: "a1")
        #expect(pages(of: cluster) == ["app: during the pause, the fence of agent a1 is closed"])
    }

    @Test func refusedWritesPageWhileTheRegionCountsAsHealthy() {
        let cluster = paused()
        cluster.introduce("a1") { $0.databases = [.init(name: "main", application: "app", takesWrites: false)] }
        #expect(pages(of: cluster) == ["app: during the pause, the database main of agent a1 takes no writes"])
        #expect(cluster.verdict("a") == .healthy && !cluster.pages.contains { $0.severity == .resolved })
    }

    @Test(arguments: [[], ["a1"], ["a1", "a2"]] as [[AgentID]], [false, true])
    func briefInterruptionPagesOnlyWhileAGuardianIsStopped(stopped: [AgentID], isSeenByStandby: Bool) {
        let cluster = paused(stopping: stopped)
        #expect(briefing(cluster)?.service == (stopped.isEmpty ? .served : .unknown))
        if isSeenByStandby { cluster.logs["b"] = [.stopped: 1] } else { cluster.serving = ["b"] }
        cluster.run(for: .milliseconds(600))
        (cluster.logs, cluster.serving) = ([:], ["a", "b"])
        let page = "app: during the pause, the host of a1 may have rebooted, which closes its fence"
        #expect(pages(of: cluster).first == (stopped.isEmpty ? nil : page))
    }

    @Test func outageUnmutesThePageAboutALostQuorum() {
        let cluster = paused()
        cluster.isStoreAnswering = false
        #expect(pages(of: cluster, after: .seconds(40)) == [])
        cluster.failing = ["db"]
        #expect(pages(of: cluster).contains("no decisions possible"))
    }
}
