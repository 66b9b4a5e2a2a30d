import Decision
import Domain
import OperatorAPI
import Testing

/// `ready` says yes only if something shows that the data can be recovered.
@Suite struct BackupReadinessTests {
    private static func singleSite(isStandalone: Bool = false, _ change: (inout Plan) -> Void) -> Cluster {
        var plan = Plan.example()
        let action = Action(uses: "backup.test", with: ["region": "a", "backup": "nightly"])
        let runbook = [Step(id: "test", action: action)]
        plan.scenarios = [
            Scenario(id: "test", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: runbook)
        ]
        (plan.regions, plan.fencing) = ([plan.regions[0]], .none)
        change(&plan)
        var settings = ControllerSettings(id: "c1", region: "c")
        settings.isStandalone = isStandalone
        let cluster = Cluster(settings: settings)
        cluster.serving = ["a"]
        cluster.addAgent("a1", in: "a", guarding: nil, hooks: BackupAction.allCases.map { $0.hook(for: "nightly") })
        cluster.apply(plan)
        cluster.run(for: .seconds(15))
        return cluster
    }

    private func ready(_ cluster: Cluster) throws -> ReadinessView {
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else { throw CancellationError() }
        return try #require(views.first)
    }

    @Test(arguments: [false, true]) func anUnmeasuredRPOFailsReadyButClosesNoGate(isStandalone: Bool) throws {
        let cluster = Self.singleSite(isStandalone: isStandalone) { $0.objectives.rpo = .seconds(900) }
        let obstacles = try ready(cluster).obstacles
        #expect(obstacles.map(\.code) == [.rpoUnmeasured])
        #expect(obstacles.first?.remedy?.contains("{uses: backup, with: {backup: nightly}}") == true)
        #expect(
            cluster.ask(RunRequest("test", application: "app", reason: "x", dryRun: true).command)?.outcome == .done
        )
    }

    @Test(arguments: [(900, false, false), (900, true, true), (0, false, true)])
    func aScenariosRPOCountsUnlessDrilledOrZero(rpo: Int, isDrilled: Bool, isReady: Bool) throws {
        let cluster = Self.singleSite(isStandalone: true) {
            $0.scenarios[0].objectives = Objectives(rpo: .seconds(rpo))
            $0.drills = isDrilled ? [Drill(id: "weekly", scenario: "test", every: .seconds(86_400))] : []
        }
        #expect(try ready(cluster).isReady == isReady)
    }

    @Test func anUnmeasuredStandbyIsNotReadyYetTakesOver() throws {
        var plan = Plan.example()
        plan.objectives.rpo = .seconds(900)
        let cluster = Cluster.healthy(plan)
        #expect(try ready(cluster).obstacles.map(\.code) == [.rpoUnmeasured])
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(30)) { cluster.epoch == 2 } != nil)
    }

    @Test(arguments: [false, true]) func notesOfChecksAreShownAndBlockNothing(isStandalone: Bool) throws {
        let cluster = Self.singleSite(isStandalone: isStandalone) {
            $0 = $0.adding("backups", "backup", with: ["backup": "nightly"])
        }
        cluster.checkNotes["a"] = ["on the same disk"]
        cluster.run(for: .seconds(5))
        let view = try ready(cluster)
        #expect(view.isReady && view.notes.contains("on the same disk"))
    }

    @Test(
        arguments: [("backup.test", false), ("backup.restore", false), ("hook", false), ("notify", true)]
            as [(Use<StepKind>, Bool)]
    )
    func aDrillThatContinuesWithoutItsRestoreHasFailed(kind: Use<StepKind>, passes: Bool) throws {
        let cluster = Self.singleSite(isStandalone: true) {
            // A value that is missing fails the step.
            let with: Parameters = ["region": "{{inputs.missing}}", "backup": "nightly", "hook": "backup.test.nightly"]
            $0.scenarios[0].runbook[0].action = Action(uses: kind, with: with)
            $0.scenarios[0].runbook[0].onFailure = .continue
            $0.drills = [Drill(id: "weekly", scenario: "test", every: .seconds(86_400))]
        }
        #expect(cluster.ask(.drill("weekly", application: "app", reason: "x"))?.outcome == .done)
        cluster.run(for: .seconds(5))
        let view = try ready(cluster)
        #expect(view.obstacles.contains { $0.code == .drillFailed } != passes)
        #expect(view.notes.contains("the drill weekly has never passed") != passes)
    }
}
