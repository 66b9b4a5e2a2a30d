import Domain
import PlanFile
import Runbook
import Testing

/// Plans with a cold standby (safety contract, 3.6).
@Suite struct ColdLintTests {
    private static let text: String = """
        version: 1
        application: shop
        objectives: {rpo: 15m}
        regions:
          east: {role: active, endpoints: {web: "https://east.example.com"}}
          west: {role: standby, standby: cold, endpoints: {web: "https://{{steps.build.outputs.address}}"}}
          north: {role: witness}
        checks:
          web: {uses: http, with: {url: "{{region.endpoints.web}}"}, critical: true, from: [local, vantage]}
          backups: {uses: backup, with: {backup: main}}
        dns:
          public:
            uses: route53
            with: {zone: example.com}
            record: {name: shop.example.com, type: A, values: {east: 192.0.2.1, west: "{{steps.build.outputs.address}}"}}
        scenarios:
          lost:
            when: {verdict: [failed, unreachable]}
            runbook:
              - {id: data, uses: backup.restore, with: {region: "{{target}}", backup: main}}
              - {id: build, uses: hook, with: {region: "{{target}}", hook: build}, needs: data, outputs: [address]}
              - {id: verify, uses: http.verify, with: {url: "{{target.endpoints.web}}"}, needs: build}
              - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, needs: verify}
          rehearse:
            runbook:
              - {id: try, uses: hook, with: {region: west, hook: build}}
              - {id: destroy, uses: hook, with: {region: "{{target}}", hook: destroy}, teardown: true}
        drills:
          rehearsal: {scenario: rehearse, every: 91d, rehearses: west}
        """

    private static func plan(_ old: String = "shop", _ new: String = "shop") throws -> Plan {
        try #require(text.contains(old))
        return try #require(PlanFile.read(text: text.replacing(old, with: new), fileName: "x").plan)
    }

    private static func errors(_ plan: Plan, _ facts: LintFacts = LintFacts()) -> Set<String> {
        Set(Lint.findings(in: plan, facts: facts).filter { $0.severity == .error }.map(\.code.rawValue))
    }

    private static let mistakes: [(String, String, String)] = [
        ("standby: cold,", "standby: cold, run_from: east,", "bad-cold-region"),
        ("role: active,", "role: active, run_from: north,", "bad-cold-region"),
        ("role: witness", "role: witness, standby: warm", "bad-cold-region"),
        ("east: 192.0.2.1", "east: '{{steps.build.outputs.address}}'", "bad-template"),
        ("https://{{steps.build.outputs.address}}", "https://{{target}}", "bad-template"),
        ("outputs: [address]", "outputs: [name]", "unknown-output"),
        ("needs: verify", "needs: data", "not-upstream"),
        ("{web: \"https://{{", "{api: \"https://{{", "unknown-endpoint"),
        ("{backup: main}", "{backup: other}", "loss-not-measured"),
        (", backup: main", ", backup: main, to: base-1", "loss-not-measured"),
        ("hook, with: {region: west, hook: build}", "wait, with: {check: web}", "bad-cold-region"),
        ("rehearses: west", "rehearses: east", "bad-rehearsal"),
        (", rehearses: west", "", "bad-rehearsal"),
        ("drills:", "drills:\n  other: {scenario: rehearse, every: 7d}", "bad-rehearsal"),
        ("region: west", "region: '{{source}}'", "bad-rehearsal"),
        ("hook, with: {region: west, hook: build}", "activate", "bad-rehearsal"),
        ("hook, with: {region: west, hook: build}", "dns.failover, with: {record: public, to: west}", "bad-rehearsal"),
        ("id: try,", "id: try, needs: destroy,", "bad-rehearsal"),
        ("id: try,", "id: try, on_failure: compensate,", "bad-rehearsal"),
        ("  rehearse:", "  rehearse:\n    when: {verdict: degraded, for: 1m}", "bad-rehearsal"),
        ("drills:", "drills:\n  move: {scenario: lost, every: 7d}", "not-for-drills"),
    ]

    @Test(arguments: mistakes) func eachMistakeIsRefusedWithItsCode(old: String, new: String, code: String) throws {
        #expect(Self.errors(try Self.plan(old, new)).contains(code))
    }

    @Test func aliasFromOutputsIsAcceptedAndSurvivesPrinting() throws {
        let plan: Plan = try Self.plan(
            "west: \"{{steps.build.outputs.address}}\"",
            "west: {alias: {name: '{{steps.build.outputs.address}}', zone: Z1}}"
        )
        #expect(Self.errors(plan).isEmpty)
        #expect(PlanFile.read(text: PlanText.text(of: plan), fileName: "x").plan == plan)
        let built: Plan = plan.built(with: ["west": ["build": ["address": "lb.example.net"]]])
        #expect(built.dns[0].records[0].places(in: "west") == ["lb.example.net"])
    }

    @Test func witnessSuppliesHooksButIsNoQuorumAlone() throws {
        let hooks: [HookName] = ["build", "destroy"] + BackupAction.allCases.map { $0.hook(for: "main") }
        let fence = FenceDescription(application: "shop", kind: "command", bound: .seconds(1))
        var facts = LintFacts(agents: [
            LintFacts.Agent(id: "e1", region: "east", hooks: [], fence: fence),
            LintFacts.Agent(id: "n1", region: "north", hooks: hooks, fence: nil),
        ])
        #expect(Self.errors(try Self.plan(), facts).isEmpty)
        #expect(Self.errors(try Self.plan("  lost:", "  lost:\n    mode: automatic"), facts).contains("needs-approval"))
        facts.agents?[1].hooks.removeFirst()
        #expect(Self.errors(try Self.plan(), facts) == ["unknown-hook"])
    }
}

extension LintTests {
    static let coldSamples: [LintSample] = [
        LintSample(
            ", endpoints: {web: \"https://west.example.com\"}",
            "",
            "warning build-not-verified regions.west",
            "warning never-rehearsed regions.west",
            "warning build-not-verified scenarios.region-failure.runbook[2].needs"
        )
    ]
}
