import Domain
import Ports
import Testing

@testable import PlanFile
@testable import Runbook

@Suite struct StandaloneLintTests {
    static let one = "regions: {east: {role: active}}"
    static let two = "regions: {east: {role: active}, west: {role: standby}}"
    static let cold = "regions: {east: {role: active}, west: {role: standby, standby: cold}}"
    static let hook = "{id: a, uses: hook, with: {hook: a}}"
    static let probe = "{id: a, uses: hook, with: {hook: a}, outputs: [busy], on_failure: continue}"
    static let manual = "id: m, uses: manual, with: {instructions: Go.}"

    private func plan(_ head: String, _ scenario: String) throws -> Plan {
        let text = "version: 1\napplication: shop\n\(head)\nscenarios: {s: {\(scenario)}}\n"
        let reading = PlanFile.read(text: text, fileName: "x")
        return try #require(reading.plan, "\(reading.findings)")
    }

    private func findings(_ head: String, _ scenario: String) throws -> [Finding] {
        Lint.findings(in: try plan(head, scenario).forStandalone, facts: LintFacts(isStandalone: true))
    }

    static let rows: [(String, String, String)] = [
        (one, "runbook: [\(hook)]", ""),
        (two, "runbook: [\(hook)]", ""),
        (two, "failover: true, runbook: [\(hook)]", "missing-parameter"),
        (two, "runbook: [{id: a, uses: postgres.fence, with: {database: d}}]", "missing-parameter"),
        (
            "\(cold)\ndrills: {d: {scenario: s, every: 7d, rehearses: west}}",
            "runbook: [{id: a, uses: hook, with: {hook: a}, teardown: true}]", "missing-parameter"
        ),
        ("\(two)\ndrills: {d: {scenario: s, every: 7d}}", "failover: true, runbook: [{\(manual)}]", "needs-cluster"),
        (one, "runbook: [\(hook), {\(manual)}]", "unordered-steps"),
        (one, "runbook: [\(hook), {\(manual), needs: a}]", ""),
        (
            two, "failover: true, runbook: [{id: q, uses: approval, with: {question: Go}}, {\(manual), needs: q}]",
            "late-approval"
        ),
        (one, "inputs: {x: {type: text}}, runbook: [\(hook)]", "unused-input"),
        (one, "inputs: {x: {type: text}}, runbook: [{\(manual), if: inputs.x}]", ""),
        (one, #"inputs: {x: {type: duration}}, runbook: [{\#(manual), if: 'inputs.x == "60m"'}]"#, "bad-condition"),
        (one, #"inputs: {x: {type: duration}}, runbook: [{\#(manual), if: 'inputs.x == "1h"'}]"#, ""),
        (one, #"inputs: {x: {default: "{{target}}"}}, runbook: [{\#(manual), if: inputs.x}]"#, "bad-template"),
        (one, #"inputs: {x: {}}, runbook: [{\#(manual), if: 'inputs.x != "{{target}}"'}]"#, "bad-condition"),
        (one, #"inputs: {x: {choices: [a]}}, runbook: [{\#(manual), if: 'inputs.x != "b"'}]"#, "bad-condition"),
        (one, "runbook: [\(probe), {\(manual), needs: a, if: not steps.a.outputs.busy}]", "bad-condition"),
        (one, "runbook: [\(probe), {\(manual), needs: a, if: not steps.a.outputs.busy and steps.a.succeeded}]", ""),
        (one, "runbook: [{\(manual), timeout: 7d}]", ""),
        (one, "runbook: [{\(manual), timeout: 8d}]", "too-long"),
        ("\(one)\nobjectives: {rpo: 0s}", "runbook: [\(hook)]", ""),
        (two, "objectives: {rpo: 0s}, runbook: [\(hook)]", "not-positive"),
        (
            "\(one)\nchecks: {lag: {uses: hook, with: {hook: lag}, measures: replication-lag}}",
            "objectives: {rpo: 0s}, runbook: [\(hook)]", "not-positive"
        ),
    ]

    @Test(arguments: rows)
    func onlyWhatAffectsAStandaloneRunIsReported(head: String, scenario: String, codes: String) throws {
        let found = try findings(head, scenario).filter { $0.severity != .note }
        #expect(found.map(\.code.rawValue).joined(separator: " ") == codes, "\(found)")
    }

    @Test(arguments: [("", "{{source}}"), (", region: west", "west")])
    func aCompensationRunsWhereItsStepRan(written: String, region: String) throws {
        let text =
            "runbook: [{id: a, uses: hook, with: {hook: a\(written)}, compensate: {uses: hook, with: {hook: b}}}]"
        let step = try plan(Self.two, text).scenarios[0].runbook[0]
        #expect(step.action.with.text("region") == region)
        #expect(step.compensation?.with.text("region") == region)
    }

    @Test(arguments: ["uses: shell", "uses: hook, with: {hook: a, run: ls}"])
    func anInlineCommandIsReferredToTheCommandsFile(step: String) throws {
        let found = try findings(Self.one, "runbook: [{id: a, \(step)}]")
        #expect(found.first?.message.contains(".commands.yaml") == true, "\(found)")
    }
}
