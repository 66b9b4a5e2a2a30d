import Decision
import Domain
import OperatorAPI
import Testing

/// `ready` shows which failures a plan covers, and whether that was rehearsed.
@Suite struct CoverageTests {
    private static let hooks = BackupAction.allCases.map { $0.hook(for: "main") } + ["roll-back-app"]
    private static let test =
        "weekly: {runbook: [{id: t, uses: backup.test, with: {backup: main, queries: [SELECT 1]}}]}"
    private static let manual = "runbook: [{id: m, uses: manual, with: {instructions: Do it.}}]"

    private func covered(_ view: ReadinessView) -> [CoverageView.Failure] {
        (view.coverage ?? []).filter(\.isCovered).map(\.failure)
    }

    @Test(arguments: [false, true], [false, true])
    func eachSuggestedEditPassesLintAndCoversMore(hasStandby: Bool, isStandalone: Bool) throws {
        var plan = PlanSections(scenarios: ["restore: {\(Self.manual)}"], hasStandby: hasStandby)
        var view = try plan.running(hooks: Self.hooks, isStandalone: isStandalone).readiness()
        #expect(covered(view).isEmpty && (view.isReady || hasStandby))
        while let edit = view.nextEdit, !edit.additions.isEmpty {
            let before = covered(view)
            plan.paste(edit)
            view = try plan.running(hooks: Self.hooks, isStandalone: isStandalone).readiness()
            try #require(covered(view).count > before.count, "\(edit.lines)")
        }
        #expect(covered(view) == (hasStandby ? [] : [.database]) + [.damagedData, .badRelease])
        #expect(view.coverage?.contains { $0.rehearsal?.isConfirmed == true } == false)
    }

    @Test(arguments: [
        test, "server-lost: {\(manual)}", "restore: {restores: [main], \(manual)}", "move: {failover: true, \(manual)}",
        "bad-release: {runbook: [{id: r, uses: hook, with: {hook: UNDEFINED}}]}",
    ])
    func testsManualStepsAndPlaceholdersCoverNothing(scenario: String) throws {
        let web = "web: {uses: http, with: {url: 'http://a/'}, critical: true, from: [local, vantage]}"
        let plan = PlanSections(checks: [PlanSections.backups, web], scenarios: [scenario], hasStandby: true)
        #expect(covered(try plan.running(hooks: Self.hooks).readiness()).isEmpty)
    }

    @Test(arguments: [0.0, 1]) func onlyBackupsElsewhereCoverALostHost(offHost: Double) throws {
        let restore = "load: {restores: [main], runbook: [{id: l, uses: hook, with: {hook: load}}]}"
        let cluster = try PlanSections(checks: [PlanSections.backups], scenarios: [restore]).running(hooks: ["load"])
        cluster.backups.figures = [.offHost: offHost, .files: 1]
        cluster.run(for: .seconds(32))
        #expect(covered(try cluster.readiness()) == (offHost == 1 ? [.host, .damagedData] : [.damagedData]))
        #expect(cluster.briefing?.unchecked?.contains { $0.contains("database") } == false)
    }

    @Test(arguments: [nil, 0.0, 1]) func onlyARefusedDeletionCoversACompromisedHost(immutable: Double?) throws {
        let restore = "load: {restores: [main], runbook: [{id: l, uses: hook, with: {hook: load}}]}"
        let cluster = try PlanSections(checks: [PlanSections.backups], scenarios: [restore]).running(hooks: ["load"])
        cluster.backups.figures[.immutable] = immutable
        cluster.run(for: .seconds(32))
        #expect(covered(try cluster.readiness()).contains(.compromisedHost) == (immutable == 1))
    }

    @Test(arguments: [false, true]) func coldStandbyNeedsABackup(hasBackup: Bool) throws {
        let web = "web: {uses: http, with: {url: 'http://a/'}, critical: true, from: [local, vantage]}"
        let move =
            "move: {failover: true, runbook: [{id: r, uses: backup.restore, with: {backup: main, region: '{{target}}'}}]}"
        let plan = PlanSections(checks: [PlanSections.backups, web], scenarios: [move], hasStandby: true)
        let cluster = try plan.running(hooks: Self.hooks)
        cluster.backups.bad = hasBackup ? [] : ["a", "b"]
        cluster.run(for: .seconds(32))
        #expect(covered(try cluster.readiness()).contains(.region) == hasBackup)
    }

    @Test func realFailoverCountsAsARehearsal() throws {
        let cluster = Cluster.healthy()
        #expect(covered(try cluster.readiness()) == [.region, .host])
        #expect(try cluster.readiness().coverage?.first?.rehearsal?.status == .notChecked)
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        #expect(try cluster.readiness().coverage?.first?.rehearsal?.status == .confirmed)
    }

    @Test(arguments: [false, true]) func lastDrillDecidesRehearsalAndReadiness(hasStandby: Bool) throws {
        let restore = "restore: {runbook: [{id: r, uses: backup.restore, with: {backup: main}}]}"
        var plan = PlanSections(
            checks: [PlanSections.backups],
            scenarios: [Self.test, restore],
            hasStandby: hasStandby
        )
        plan.sections["drills"] = ["weekly: {scenario: weekly, every: 7d}"]
        let cluster = try plan.running(hooks: Self.hooks)
        for passes in [false, true] {
            cluster.agents["a1"]?.hookEnding =
                passes ? .succeeded(outputs: [:]) : .failed(exitCode: 1, summary: "no rows")
            let answer = cluster.ask(.drill("weekly", application: "app", reason: "x"))
            try #require(answer?.outcome == .done, "\(answer?.message ?? "")")
            cluster.run(for: .seconds(5))
            let view = try cluster.readiness()
            #expect(view.obstacles.contains { $0.code == .drillFailed } != passes)
            let row = view.coverage?.first { $0.failure == .damagedData }
            #expect(row?.rehearsal?.status == (passes ? .confirmed : .refuted))
        }
    }
}
