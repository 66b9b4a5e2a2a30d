import Domain
import Runbook
import Testing

@testable import PlanFile

extension LintTests {
    private static func job(_ keys: String, _ steps: String, _ expected: String...) -> LintSample {
        var sample = LintSample("communications:", "  job: {\(keys) runbook: [\(steps)]}\ncommunications:")
        sample.expected = Set(
            (expected + (keys.contains("when") ? [] : ["note never-starts @"])).map {
                $0.replacing("@", with: "scenarios.job")
            }
        )
        return sample
    }

    private static let pause = #"{id: w, uses: wait, with: {for: "{{inputs.x}}"}}"#
    private static let restore = "{id: r, uses: backup.restore, with: {region: east, backup: main, queries: q}}"
    private static let exchange = "{id: s, uses: backup.switch, with: {region: east, backup: main}"
    private static let unchecked = "warning loss-not-measured @.runbook[0].with.backup"

    static let restoreSamples: [LintSample] = [
        job("", pause),
        job("inputs: {y: {}},", pause, "error unknown-path @.runbook[0].with.for"),
        job("inputs: {x: {type: duration, default: soon}},", pause, "error bad-input @.inputs.x.default"),
        job("inputs: {x: {type: number, choices: [1, b]}},", pause, "error bad-input @.inputs.x.choices"),
        job("when: {verdict: unknown},", pause, "error bad-input @.inputs.x", "note never-drilled @"),
        job(
            "",
            #"{id: h, uses: hook, with: {region: east, hook: "{{inputs.x}}"}}"#,
            "error bad-input @.runbook[0].with.hook"
        ),
        job("", "{id: w, uses: wait, with: {check: wbe}}", "error unknown-check @.runbook[0].with.check"),
        job("", "{id: w, uses: wait, with: {for: 8d}}", "error too-long @.runbook[0].with.for"),
        job("objectives: {rto: 2h, max_tolerable_downtime: 1h},", pause, "error rto-unreachable @.objectives.rto"),
        job("restores: main,", pause, "error loss-not-measured @.restores"),
        job("", "\(restore), \(exchange)}", unchecked, "error bad-restore @.runbook[1].needs"),
        job(
            "when: {verdict: degraded, for: 1m}, mode: automatic,",
            "\(restore), \(exchange), needs: r}",
            unchecked,
            "error needs-approval @.mode"
        ),
    ]

    @Test(arguments: ["", "restores: [],", "restores: [main], skew: 2h,"])
    func hooksBesideBackupsMustSayWhatTheyRestore(keys: String) throws {
        let text = """
            {version: 1, application: a, objectives: {rpo: 1d}, regions: {home: {role: active}},
              checks: {backups: {uses: backup, with: {backup: main}}},
              scenarios: {job: {\(keys) runbook: [{id: h, uses: hook, with: {region: home, hook: load}}]}}}
            """
        let plan = try #require(PlanFile.read(text: text, fileName: "x").plan)
        let findings = Lint.findings(in: plan, facts: LintFacts(controllers: ["c1": "home"]))
        #expect(findings.contains { $0.code == .lossNotMeasured } == keys.isEmpty)
    }

    @Test func aSingleSiteNeedsNoStandbyAndNoFence() throws {
        let text =
            "{version: 1, application: a, regions: {home: {role: active}}, scenarios: {job: {restores: [], runbook: [\(Self.pause)]}}}"
        let plan = try #require(PlanFile.read(text: text, fileName: "x").plan)
        #expect(plan.fencing == .none && plan.scenarios[0].inputs == [ScenarioInput(id: "x", type: .duration)])
        #expect(
            !Lint.findings(in: plan, facts: LintFacts(controllers: ["c1": "home"])).contains { $0.severity == .error }
        )
        #expect(PlanFile.read(text: PlanText.text(of: plan), fileName: "x").plan == plan)
    }
}
