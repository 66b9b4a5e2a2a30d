import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// Whoever asks whether all is ready, tries a dry run or requests a planned move gets the same answer.
@Suite struct OneAnswerTests {
    private struct Case: CustomTestStringConvertible, Sendable {
        var testDescription: String
        var reason: String
        var plan = Plan.example()
        var spoil: @Sendable (Cluster) -> Void
    }

    private static let cases = [
        Case(testDescription: "a hook that cannot start", reason: "deploy.sh has line ends of Windows") { cluster in
            for id in ["b1", "b2"] as [AgentID] {
                cluster.introduce(id) { $0.hookDefects = ["deploy": "deploy.sh has line ends of Windows"] }
            }
        },
        Case(testDescription: "a key that the name server refuses", reason: "BADKEY", plan: withDNS) { cluster in
            cluster.dnsKey = .refused("BADKEY")
            cluster.run(for: .seconds(330))
        },
        Case(testDescription: "a database that nothing promotes", reason: "uses: postgres.promote", plan: withoutHooks)
        {
            cluster in
            for (id, takesWrites) in [("a1", true), ("b1", false)] as [(AgentID, Bool)] {
                let main = DatabaseDescription(name: "main", application: "app", takesWrites: takesWrites)
                cluster.introduce(id) { $0.databases = [main] }
            }
        },
    ]

    private static var withDNS: Plan {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        return plan
    }

    private static var withoutHooks: Plan {
        var plan = Plan.example()
        plan.scenarios[0].runbook.removeFirst()
        plan.scenarios[0].runbook[0].needs = []
        return plan
    }

    private static func submit(
        _ kind: MoveRequest.Kind,
        dryRun: Bool = true,
        overrides: [GateOverride] = []
    ) -> OperatorCommand {
        .move(
            MoveRequest(
                kind: kind,
                application: "app",
                target: "b",
                reason: "test",
                overrides: overrides,
                dryRun: dryRun
            )
        )
    }

    /// A yes would be followed by a refusal: the first sample of the new source is ahead of its standby's latest sample.
    @Test func readyIsNotKnownUntilBothSidesOfAMoveWereMeasured() throws {
        let cluster = Cluster.healthy(.measured())
        cluster.gauges = ["a": 0, "b": 0]
        cluster.run(for: .seconds(5))
        _ = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: nil, reason: "patch")))
        _ = try #require(
            cluster.run(atMost: .seconds(20)) { cluster.controller.cluster.executions["app-1"]?.ending != nil }
        )
        func ready() -> ReadinessView? {
            if case .readiness(let views)? = cluster.ask(.ready)?.body { views.first } else { nil }
        }
        #expect(
            ready()?.isReady == false && ready()?.doubt?.hasPrefix("it has just moved") == true,
            "\(String(describing: ready()))"
        )
        cluster.run(for: .seconds(3))
        #expect(ready()?.isReady == true)
    }

    @Test(arguments: cases)
    private func whatReadySaysDeniesAPlannedMove(_ one: Case) throws {
        let cluster = Cluster.healthy(one.plan)
        if !one.plan.dns.isEmpty {
            cluster.adoptDNS("public")
        }
        #expect(cluster.ask(Self.submit(.switchover))?.outcome == .done)
        one.spoil(cluster)
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else { return #expect(Bool(false)) }
        #expect(views.flatMap(\.obstacles).contains { $0.summary.contains(one.reason) }, "\(views)")
        for dryRun in [true, false] {
            let refusal = try #require(cluster.ask(Self.submit(.switchover, dryRun: dryRun)))
            #expect(refusal.outcome == .refused && refusal.message.contains(one.reason), "\(refusal.message)")
        }
        #expect(cluster.writableRegions == ["a"])
        let failover = try #require(cluster.ask(Self.submit(.failover)))
        #expect(failover.outcome == .done && failover.message.contains(one.reason), "\(failover.message)")
        #expect(cluster.ask(Self.submit(.switchover, overrides: [.readiness]))?.outcome == .done)
    }
}
