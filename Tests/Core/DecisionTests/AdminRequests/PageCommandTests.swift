import Decision
import Domain
import OperatorAPI
import Testing

/// The on-call reads what to type.
@Suite struct PageCommandTests {
    private static func held(_ cluster: Cluster) throws -> [String] {
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        return try #require(cluster.shown.first { $0.title.contains("held") }).details
    }

    private static func holds(_ cluster: Cluster) -> [Denial] {
        guard case .status(let status)? = cluster.ask(.status)?.body else { return [] }
        return status.applications.flatMap(\.heldBy)
    }

    private static func obstacles(_ cluster: Cluster) -> [ReadinessView.Obstacle] {
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else { return [] }
        return views.flatMap(\.obstacles)
    }

    @Test(arguments: [
        (ApplicationID?.none, "holdfast unfreeze --reason INC-1"), ("app", "holdfast unfreeze app --reason INC-1"),
    ])
    func pageAboutAFrozenFailoverNamesTheCommandThatEndsTheFreeze(frozen: ApplicationID?, command: String) throws {
        let cluster = Cluster.healthy()
        _ = cluster.ask(.freeze(application: frozen, reason: "audit", duration: nil))
        #expect(try Self.held(cluster).last == command)
    }

    @Test func statusShowsNoFreezeThatIsOver() throws {
        let cluster = Cluster.healthy()
        _ = cluster.ask(.freeze(application: nil, reason: "audit", duration: nil))
        _ = try Self.held(cluster)
        #expect(Self.holds(cluster).map(\.gate) == [.freeze])
        // Under a new plan no one has seen the region up, and its agents hold leases again: it no longer counts as failed.
        for id in ["a1", "a2"] as [AgentID] { cluster.revive(agent: id) }
        cluster.apply(.example())
        cluster.run(for: .seconds(30))
        _ = cluster.ask(.unfreeze(application: nil, reason: "go"))
        cluster.run(for: .seconds(5))
        #expect(Self.holds(cluster).map(\.gate) == [.plan])
        #expect(Self.holds(cluster).first?.reason.hasSuffix("holdfast failover app --reason …") == true)
    }

    @Test func readyFailsOnceAStandbyHasStoppedReplicatingForAWhile() {
        let cluster = Cluster.healthy(.measured())
        cluster.gauges = ["a": 0, "b": 0]
        cluster.logs["b"] = [.stopped: 1]
        for (seconds, isFailing) in [(5, false), (10, true)] {
            cluster.run(for: .seconds(seconds))
            #expect(Self.obstacles(cluster).contains { $0.code == .targetNotCatchingUp } == isFailing)
        }
    }

    @Test func readySaysWhyDNSCannotBeRead() {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: ["zone": "example.com"], records: [])]
        let cluster = Cluster.healthy(plan)
        cluster.adoptDNS("public")
        cluster.dns = .unseen("BADSIG")
        cluster.run(for: .seconds(60))
        #expect(Self.obstacles(cluster).contains { $0.reason.hasSuffix("cannot be read or repaired: BADSIG") })
    }

    @Test func readyNamesTheFenceWhereAPageOfTheStandbyIsDown() {
        let cluster = Cluster.healthy()
        cluster.serving.remove("b")
        cluster.apply(.example())
        cluster.run(for: .seconds(30))
        #expect(
            Self.obstacles(cluster).contains { $0.reason.contains("the database is fenced in a standby") }
        )
    }

    @Test(arguments: [(143, true, "timed out after 3s"), (143, false, "exit code 143"), (1, true, "exit code 1")])
    func hookStoppedAtItsTimeoutIsReportedAsTimedOut(code: Int, isLate: Bool, cause: String) throws {
        let load = "load: {runbook: [{id: l, uses: hook, with: {hook: load}, timeout: 3s}]}"
        let cluster = try PlanSections(checks: [PlanSections.backups], scenarios: [load]).running(hooks: ["load"])
        for agent in cluster.agents.values {
            (agent.openHook, agent.hookEnding) = (isLate ? .running : nil, .failed(exitCode: code, summary: "x"))
        }
        _ = cluster.ask(RunRequest("load", application: "app", reason: "x", dryRun: false).command)
        cluster.run(for: .seconds(4))
        for agent in cluster.agents.values { agent.openHook = nil }
        cluster.run(for: .seconds(4))
        let page = try #require(cluster.pages.first { $0.title.contains("needs an operator") })
        #expect(page.details.first?.contains("\(cause) on a1: x") == true, "\(page)")
    }

    @Test func pageAboutAFailedHookNamesItsHost() throws {
        let cluster = Cluster.healthy()
        for id in ["b1", "b2"] as [AgentID] {
            cluster.agents[id]?.hookEnding = .failed(exitCode: 2, summary: "no file")
        }
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        let page = try #require(cluster.pages.first { $0.title.contains("needs an operator") })
        #expect(page.details.first?.contains("exit code 2 on b1: no file") == true, "\(page)")
    }
}
