import Decision
import Domain
import OperatorAPI
import Testing

/// Whoever is woken reads what to type.
@Suite struct PageCommandTests {
    private static func held(_ cluster: Cluster) throws -> [String] {
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        return try #require(cluster.pages.first { $0.title.contains("held") }).details
    }

    private static func holds(_ cluster: Cluster) -> [Denial] {
        guard case .status(let status)? = cluster.ask(.status)?.body else { return [] }
        return status.applications.flatMap(\.heldBy)
    }

    private static func obstacles(_ cluster: Cluster) -> [ReadinessView.Obstacle] {
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else { return [] }
        return views.flatMap(\.obstacles)
    }

    @Test func pageAboutALostRegionEndsWithACommandThatOnlyLooks() throws {
        let cluster = Cluster.healthy()
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        let page = try #require(cluster.pages.first { $0.severity == .page })
        #expect(page.details.last == "to see how it stands: holdfast explain a")
        #expect(!page.details.joined().contains("nothing happens by itself"))
    }

    @Test(arguments: [
        (ApplicationID?.none, "holdfast unfreeze --reason …"), ("app", "holdfast unfreeze app --reason …"),
    ])
    func pageAboutAFrozenFailoverNamesTheCommandThatEndsTheFreeze(frozen: ApplicationID?, command: String) throws {
        let cluster = Cluster.healthy()
        _ = cluster.ask(.freeze(application: frozen, reason: "audit", duration: nil))
        #expect(try Self.held(cluster).contains("to let it move: \(command)"))
    }

    @Test func pageAboutTooLargeALossHasBothSidesAndItsCommandMoves() throws {
        let cluster = Cluster.healthy(.measured())
        cluster.gauges = ["a": 0, "b": 3600]
        cluster.run(for: .seconds(5))
        let choice = try #require(try Self.held(cluster).first { $0.hasPrefix("if a comes back, nothing is lost") })
        let minutes = try #require(choice.firstMatch(of: /holdfast failover app --accept-loss (\d+)m --reason/)?.1)
        var order = MoveOrder(kind: .failover, application: "app", target: nil, reason: "storm")
        order.acceptedLoss = .seconds(60 * (try #require(Int(minutes))))
        #expect(cluster.ask(.move(order))?.outcome == .done)
    }

    @Test func pageSaysWhenNoScenarioIsForTheTrouble() {
        var plan = Plan.example()
        plan.checks[1].isCritical = true
        let cluster = Cluster.healthy(plan)
        cluster.unready = ["a"]
        cluster.run(for: .seconds(30))
        let advice = cluster.pages.flatMap(\.details).filter {
            $0.hasPrefix("nothing happens by itself while a is degraded")
        }
        #expect(
            advice.count == 1 && advice.first?.hasSuffix("holdfast failover app --reason …") == true,
            "\(cluster.pages)"
        )
    }

    @Test func statusShowsNoFreezeThatIsOver() throws {
        let cluster = Cluster.healthy()
        _ = cluster.ask(.freeze(application: nil, reason: "audit", duration: nil))
        _ = try Self.held(cluster)
        #expect(Self.holds(cluster).map(\.gate) == [.freeze])
        // Under a new plan no one has seen the region up, so it no longer counts as failed.
        cluster.apply(.example())
        cluster.run(for: .seconds(30))
        _ = cluster.ask(.unfreeze(application: nil, reason: "go"))
        cluster.run(for: .seconds(5))
        #expect(Self.holds(cluster).map(\.gate) == [.plan])
        #expect(Self.holds(cluster).first?.reason.hasSuffix("holdfast failover app --reason …") == true)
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

    @Test func pageAboutAFailedHookNamesItsHost() throws {
        let cluster = Cluster.healthy()
        for id in ["b1", "b2"] as [AgentID] {
            cluster.agents[id]?.hookEnding = .failed(exitCode: 2, summary: "no file")
        }
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        let page = try #require(cluster.pages.first { $0.title.contains("needs a person") })
        #expect(page.details.first?.contains("exit code 2 on b1: no file") == true, "\(page)")
    }
}
