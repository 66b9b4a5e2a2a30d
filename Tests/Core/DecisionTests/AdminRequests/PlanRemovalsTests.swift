import Decision
import Domain
import OperatorAPI
import Testing

@Suite struct PlanRemovalsTests {
    @Test func applyingAnOlderPlanListsRemovalsAndTheirAuthor() throws {
        let cluster = Cluster.healthy(.measured())
        var older = Plan.example()
        let step = older.scenarios[0].runbook.removeLast()
        cluster.apply(older)
        let gone = "the rpo, check lag, step \(step.id) of \(older.scenarios[0].id)"
        let message = try #require(cluster.answers.last?.message)
        #expect(message.hasSuffix("it removes from version 1, which ada applied: \(gone)"), "\(message)")
    }

    @Test func planThatOnlyAddsIsAppliedWithoutSuchWords() {
        var first = Plan.measured()
        first.checks.removeLast()
        let cluster = Cluster.healthy(first)
        cluster.apply(.measured())
        #expect(cluster.answers.last?.message == "plan of app is applied, version 2; it changes: checks")
        cluster.apply(.measured())
        #expect(cluster.answers.last?.message.hasSuffix("it is the same as version 2") == true)
    }

    private static let harms: [String: @Sendable (inout Plan) -> Void] = [
        "no longer promotes the database main": { $0.scenarios[0].runbook.removeLast() },
        "no longer changes DNS": { $0.scenarios[0].runbook.remove(at: 2) },
        "no longer runs deploy": { $0.scenarios[0].runbook.removeFirst() },
        "no longer measures the loss": { $0.checks.removeLast() },
        "no longer fences by leases": { $0.fencing = .confirmed },
        "no longer can move to b": { $0.regions[1].role = .witness },
        "no longer fails over when a region is lost": { $0.scenarios[0].when = Trigger(verdicts: []) },
        "allows more loss than the rpo of 15m": { $0.objectives.rpo = nil },
    ]

    private static func held() -> (Cluster, Plan) {
        var plan = Plan.measured()
        let promotion = Action(uses: "postgres.promote", with: ["region": "{{target}}", "database": "main"])
        plan.scenarios[0].runbook.append(Step(id: "promote", action: promotion))
        let cluster = Cluster.healthy(plan)
        _ = cluster.ask(.freeze(application: nil, reason: "audit", duration: nil))
        cluster.kill("a")
        cluster.run(for: .seconds(15))
        return (cluster, plan)
    }

    @Test func planThatMakesARecoveryWorseNeedsAnOverrideDuringAnOutage() {
        let (cluster, plan) = Self.held()
        for (message, harm) in Self.harms {
            var worse = plan
            harm(&worse)
            cluster.apply(worse)
            let answer = cluster.answers.last
            #expect(
                answer?.outcome == .refused && answer?.message.contains("it \(message). ") == true,
                "\(answer?.message ?? "")"
            )
        }
        cluster.apply(.example(), overriding: [.duringOutage])
        #expect(cluster.controller.cluster.applications["app"]?.planVersion == 2)
    }

    @Test func planThatOnlyRenamesOrRepairsIsAppliedDuringAnOutage() {
        var (cluster, plan) = Self.held()
        plan.scenarios[0].id = "lost"
        plan.scenarios[0].runbook[4].id = "take-over"
        plan.communications.channels = [Channel(id: "team", uses: "log")]
        cluster.apply(plan)
        #expect(cluster.answers.last?.outcome == .done)
    }
}
