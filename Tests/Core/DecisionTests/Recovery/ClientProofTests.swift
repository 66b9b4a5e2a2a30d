import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// A move is verified by its source's clients (safety contract, 3.20).
@Suite struct ClientProofTests {
    private static let busy = ClientActivity(committed: ["shop"], steady: ["shop"], writers: ["shop"])
    private let cluster = Cluster.withPostgres()

    private func report(_ clients: ClientActivity?, by agent: AgentID) {
        var main = DatabaseDescription(name: "main", application: "app", takesWrites: clients != nil)
        main.clients = clients
        cluster.introduce(agent) { $0.databases = [main] }
    }

    /// Returns when the old primary follows the new one.
    private func move(
        from source: ClientActivity = busy,
        to target: ClientActivity,
        kind: MoveRequest.Kind = .switchover,
        overriding overrides: [GateOverride] = []
    ) throws {
        report(source, by: "a1")
        report(nil, by: "b1")
        var request = MoveRequest(kind: kind, application: "app", target: "b", reason: "patch")
        request.overrides = overrides
        #expect(cluster.ask(.move(request))?.outcome == .done)
        _ = try #require(cluster.run(atMost: .seconds(20)) { execution(1) != nil })
        report(nil, by: "a1")
        report(target, by: "b1")
        cluster.logs = ["a": [.received: 6000, .timeline: 2], "b": [.end: 6000, .timeline: 2]]
        cluster.run(for: .seconds(8))
    }

    private func execution(_ number: Int) -> Execution? {
        cluster.controller.cluster.executions[ExecutionID("app-\(number)")]
    }

    private var active: RegionID? { cluster.controller.cluster.applications["app"]?.assignment.region }

    @Test func moveEndsVerifiedOnceClientsHaveCommitted() throws {
        try move(to: ClientActivity())
        #expect(execution(1)?.view(at: cluster.moment).waitingFor == ["clients to commit in b"])
        report(ClientActivity(committed: ["shop"]), by: "b1")
        cluster.run(for: .seconds(2))
        #expect(execution(1)?.ending == .succeeded && execution(1)?.judgement?.verification.isConfirmed == true)
    }

    @Test func clientsThatStayAwayPageUntilTheyCommit() throws {
        let title = "app-1 ended: failed"
        try move(from: ClientActivity(steady: ["shop", "wiki"]), to: ClientActivity(committed: ["wiki"]))
        cluster.run(for: .seconds(40))
        #expect(active == "b" && execution(1)?.judgement?.verdict.evidence.contains("writing to shop") == true)
        report(ClientActivity(committed: ["wiki"], writers: ["dba"]), by: "b1")
        cluster.run(for: .seconds(10))
        #expect(cluster.pages.last?.title == title && cluster.briefing?.service != .served)
        report(ClientActivity(committed: ["shop", "wiki"]), by: "b1")
        cluster.run(for: .seconds(10))
        #expect(cluster.pages.last?.title == "resolved: \(title)")
    }

    @Test func idleApplicationIsNotWaitedFor() throws {
        try move(from: ClientActivity(committed: ["shop"], writers: ["shop"]), to: ClientActivity())
        #expect(execution(1)?.judgement?.verification.isConfirmed == true)
    }

    @Test(arguments: [
        (busy, ClientActivity(refused: ["shop"])),
        (busy, ClientActivity(committed: ["shop"], refused: ["shop"])),
        (ClientActivity(committed: ["shop"], steady: ["shop"]), ClientActivity(refused: ["shop"])),
    ])
    func refusedApplicationIsMovedBackOnce(source: ClientActivity, target: ClientActivity) throws {
        try move(from: source, to: target)
        _ = try #require(cluster.run(atMost: .seconds(40)) { execution(2) != nil })
        #expect(execution(1)?.ending == .failed && active == "a")
        #expect(cluster.pages.contains { $0.details.first?.contains("refuses the logins of role shop") == true })
        report(nil, by: "b1")
        report(ClientActivity(refused: ["shop", "other"]), by: "a1")
        cluster.logs = ["b": [.received: 7000, .timeline: 3], "a": [.end: 7000, .timeline: 3]]
        cluster.run(for: .seconds(90))
        #expect(execution(3) == nil)
    }

    @Test func rollbackDoesNotWaitForAPageThatNeedsTheDatabase() throws {
        cluster.stepResults["smoke"] = .failed(reason: "500")
        try move(to: ClientActivity(refused: ["shop"]))
        #expect(cluster.run(atMost: .seconds(60)) { active == "a" } != nil)
    }

    @Test func refusalsThatAreNotTheApplicationsMoveNothing() throws {
        let source = ClientActivity(committed: ["shop"], steady: ["shop"], writers: ["shop", "old"], suspect: ["old"])
        try move(from: source, to: ClientActivity(refused: ["old", "exporter", "postgres"]))
        cluster.run(for: .seconds(60))
        #expect(execution(2) == nil && active == "b")
    }

    @Test(arguments: [10, 120]) func idleApplicationIsMovedBackOnlyIfItIsRefusedSoon(delay: Int) throws {
        try move(from: ClientActivity(committed: ["shop"], writers: ["shop"]), to: ClientActivity())
        cluster.run(for: .seconds(delay))
        report(ClientActivity(refused: ["shop"]), by: "b1")
        cluster.run(for: .seconds(40))
        #expect(active == (delay == 10 ? "a" : "b"))
        #expect(cluster.pages.contains { $0.title == "app-1 is rolled back to a" } == (delay == 10))
    }

    @Test func briefRefusalMovesNothing() throws {
        try move(to: ClientActivity(refused: ["shop"]))
        report(ClientActivity(committed: ["shop"]), by: "b1")
        cluster.run(for: .seconds(60))
        #expect(execution(1)?.ending == .succeeded && active == "b")
    }

    @Test func acceptedRefusalMovesNothing() throws {
        let accepted = try #require(FindingPattern(rawValue: "client-refused:shop"))
        try move(to: ClientActivity(committed: ["shop"], refused: ["shop"]), overriding: [.finding(accepted)])
        cluster.run(for: .seconds(60))
        #expect(execution(1)?.ending == .succeeded && active == "b")
    }

    @Test func failoverWithRefusedLoginsPagesUntilClientsCommit() throws {
        try move(to: ClientActivity(refused: ["shop"]), kind: .failover)
        cluster.run(for: .seconds(20))
        #expect(cluster.pages.last?.title == "app-1 ended: failed")
        report(ClientActivity(refused: ["shop", "jobs"]), by: "b1")
        cluster.run(for: .seconds(60))
        #expect(active == "b" && !cluster.pages.contains { $0.title.hasPrefix("resolved: app-1") })
        report(ClientActivity(committed: ["shop"]), by: "b1")
        cluster.run(for: .seconds(10))
        #expect(cluster.pages.last?.title == "resolved: app-1 ended: failed")
    }
}
