import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

// The data-loss gate of undos and promotions.
extension RestoreInPlaceTests {
    private static func strict(_ change: (inout Plan) -> Void = { _ in }) -> Cluster {
        var plan = plan()
        plan.objectives.rpo = .seconds(10)
        change(&plan)
        return cluster(plan)
    }

    @Test func lossIncludesTheWritesWhileTheCopyIsPrepared() throws {
        let cluster = Self.strict { plan in
            let runbook = [
                Step(id: "slow", action: Action(uses: "wait", with: ["for": "20s"]), timeout: .seconds(60)),
                Self.step("test", "backup.test", ["backup": "main"], after: "slow"),
            ]
            plan.scenarios.append(
                Scenario(id: "test", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: runbook)
            )
            plan.drills = [Drill(id: "weekly", scenario: "test", every: .seconds(86_400))]
            plan.objectives.rpo = .seconds(60)
        }
        func loss() throws -> Duration {
            guard case .run(let view)? = try Self.run(cluster, { $0.dryRun = true }).body else { return .zero }
            let loss = try #require(view.restores?.first?.loss)
            #expect(view.denials.contains { $0.gate == .dataLoss } == (loss > .seconds(60)))
            return loss
        }
        cluster.agents["a1"]?.hookEnding = .succeeded(outputs: ["reaches": cluster.wall.description])
        _ = cluster.ask(.drill("weekly", application: "app", reason: "x"))
        cluster.run(for: .seconds(45))
        #expect(try loss() > .seconds(60))
        cluster.introduce("a1") { $0.databases = [.init(name: "main", application: "app", takesWrites: false)] }
        #expect(try loss() < .seconds(60))
    }

    @Test func undoingMoreThanTheObjectiveMustBeAccepted() throws {
        let cluster = Self.strict()
        try Self.run(cluster)
        cluster.run(for: .seconds(20))
        let denial = try #require(cluster.ask(.undo("app-1", reason: "x", dryRun: false)).map(Self.denials)?.first)
        #expect(
            cluster.ask(.undo("app-1", reason: "x", dryRun: false, acceptedLoss: denial.acceptLoss))?.outcome == .done
        )
    }

    @Test(arguments: [true, false]) func undoingASwitchThatNeverServedLosesNothing(fails: Bool) throws {
        let cluster = Self.strict { plan in
            plan.scenarios[1].runbook.append(
                Step(id: "pause", action: Action(uses: "wait", with: ["for": "1h"]), timeout: .seconds(86_400))
            )
            plan.scenarios[1].runbook[3].needs.append("pause")
            if fails { plan.scenarios[1].runbook[2].action.with["region"] = "c" }
        }
        try Self.run(cluster) { $0.overrides = [.readiness] }
        cluster.run(for: .seconds(20))
        _ = cluster.ask(.abort("app-1", reason: "x"))
        func isPriced(after delay: Int) throws -> Bool {
            cluster.run(for: .seconds(delay))
            let answer = try #require(cluster.ask(.undo("app-1", reason: "x", dryRun: true)))
            #expect(answer.outcome != .usage)
            return Self.denials(answer).contains { $0.gate == .dataLoss }
        }
        #expect(try !isPriced(after: 2))
        #expect(try isPriced(after: 15) == !fails, "an operator may have started the application")
    }

    @Test(arguments: [("app-1", ReasonCode.lossExceedsRPO), ("by-hand", .lossUnknown)])
    func anUndoInThePlanPassesTheSameGate(copy: String, code: ReasonCode) throws {
        let runbook = [Self.step("undo", "backup.undo", ["backup": "main", "copy": .text(copy)])]
        let cluster = Self.strict {
            $0.scenarios.append(
                Scenario(id: "back", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: runbook)
            )
        }
        try Self.run(cluster)
        cluster.run(for: .seconds(20))
        let answer = try #require(
            cluster.ask(RunRequest("back", application: "app", reason: "x", dryRun: false).command)
        )
        #expect(Self.denials(answer).map(\.code) == [code])
    }

    @Test func aLateCompensationLeavesTheUndoToAnOperator() throws {
        let cluster = Self.strict { plan in
            plan.scenarios[1].runbook[2].compensation = Self.step("undo", "backup.undo", ["backup": "main"]).action
            plan.scenarios[1].runbook.append(
                Step(
                    id: "verify",
                    action: Action(uses: "approval"),
                    needs: ["start"],
                    timeout: .seconds(20),
                    onFailure: .compensate
                )
            )
        }
        try Self.run(cluster)
        cluster.run(for: .seconds(25))
        #expect(Self.ran(cluster).last == "start")
        _ = cluster.ask(.undo("app-1", reason: "x", dryRun: false, acceptedLoss: .seconds(600)))
        #expect(Self.ran(cluster) == ["stop", "backup.undo.main", "start"])
    }

    @Test func aPromotionAfterASkippedFenceIsLimitedToTheAcceptedLoss() throws {
        let cluster = Self.strict {
            $0.fencing = .none
            $0.scenarios[1].runbook = [
                Self.step("fence", "postgres.fence", ["database": "main"]),
                Self.step(
                    "promote",
                    "postgres.promote",
                    ["database": "spare", "at_least": "{{steps.fence.outputs.lsn}}"],
                    after: "fence"
                ),
            ]
        }
        cluster.introduce("a1") { $0.hooks += ["postgres.fence.main", "postgres.promote.spare"] }
        cluster.agents["a1"]?.hookEnding = .failed(exitCode: 1, summary: "no")
        cluster.run(for: .seconds(2))
        try Self.run(cluster) { $0.acceptedLoss = .seconds(10) }
        let began = cluster.wall
        func limit(after command: OperatorCommand) -> PromotionLimit? {
            _ = cluster.ask(command)
            cluster.run(for: .seconds(5))
            let variables = (cluster.agents["a1"]?.hookParameters ?? [:]).map { ("HOLDFAST_\($0.uppercased())", $1) }
            return PromotionLimit(Dictionary(uniqueKeysWithValues: variables))
        }
        cluster.run(for: .seconds(5))
        let lowered = cluster.ask(.skip("app-1", step: "fence", reason: "gone", acceptedLoss: .seconds(1)))
        #expect(lowered?.message.contains("cannot be lowered") == true)
        let first = try #require(limit(after: .skip("app-1", step: "fence", reason: "gone")))
        #expect(first.allowed == .seconds(10) && first.writesEnded <= began)
        #expect(
            limit(after: .retry("app-1", step: "promote", reason: "x", acceptedLoss: .seconds(86_400)))?.allowed
                == .seconds(86_400)
        )
    }
}
