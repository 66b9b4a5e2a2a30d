import Domain
import Ports
import Testing

@testable import PlanFile
@testable import PlanFixtures

@Suite struct RefusalTests {
    /// What is replaced in the sample, by what, and the findings: the code and what stands at the place.
    static let cases: [(String, String, [String])] = [
        ("version: 1", "version: 2", ["bad-value 2"]),
        ("application: shop", "aplication: shop", ["unknown-key aplication"]),
        ("application: shop", "application: [shop]", ["wrong-type [shop]"]),
        ("application: shop", "application: ~", ["wrong-type ~"]),
        ("application: shop", "application: shop\npriority: high", ["bad-value high"]),
        ("application: shop", "application: shop\ndrills: {try: {scenario: x}}", ["missing-key {scenario"]),
        ("application: shop", "application: shop\nmaintenance: {every: 90d}", ["not-supported maintenance"]),
        ("application: shop", "application: shop\ndetection: {confirm: 4}", ["bad-value 4"]),
        ("application: shop", "application: shop\ndetection: {lease: 5s}", ["wrong-type 5s"]),
        (
            "application: shop", "application: shop\nobjectives: {rto: 1 h, mtd: 4h}",
            ["bad-value 1 h", "unknown-key mtd"]
        ),
        ("application: shop", "application: shop\nfencing: maybe", ["bad-value maybe"]),
        ("application: shop", "application: shop\nfencing: confirm", ["bad-value confirm"]),
        ("{role: witness}", "{role: boss}", ["bad-value boss"]),
        ("{role: witness}", "{}", ["missing-key {}"]),
        ("critical: true", "critical: yes", ["bad-value yes"]),
        ("from: [local, vantage]", "from: [local, moon]", ["bad-value moon"]),
        ("ttl: 5", "ttl: soon", ["bad-value soon"]),
        ("type: A", "type: MX", ["bad-value MX"]),
        ("type: A, ", "", ["missing-key {name"]),
        ("west: 192.0.2.2", "west: {alias: {name: lb.example.net}}", ["missing-key {name"]),
        ("west: 192.0.2.2", "west: {alias: {name: 'a b', zone: z1}}", ["bad-value 'a b'", "bad-value z1"]),
        ("west: 192.0.2.2", "west: {name: lb.example.net}", ["missing-key {name", "unknown-key name"]),
        ("record: {", "record_: {", ["wrong-type uses", "unknown-key record_"]),
        ("verdict: [failed, unreachable]", "verdict: [failed, dead]", ["bad-value dead"]),
        ("when: {", "when: {region: passive, ", ["bad-value passive"]),
        ("mode: automatic", "mode: robot", ["bad-value robot"]),
        ("needs: warm", "need: warm", ["unknown-key need"]),
        ("uses: hook, ", "", ["missing-key {id: warm"]),
        ("needs: warm", "needs: warm, retry: {attempts: many}", ["bad-value many"]),
        ("needs: warm", "needs: warm, with: {}", ["duplicate-key with: {record"]),
        ("to: \"{{target}}\"", "to: {{target}}", ["yaml-syntax {target}"]),
        ("version: 1", "version: 1\n\tapplication: shop", ["yaml-syntax \t"]),
        ("version: 1", "version: !Sub 1", ["yaml-syntax !Sub"]),
        ("version: 1", "version: 1\n<<: {application: x}", ["yaml-syntax <<"]),
        ("version: 1", "version: *one", ["yaml-syntax *one"]),
        ("version: 1", "--- 1\n--- 2\nversion: 1", ["yaml-syntax --- 2"]),
    ]

    @Test(arguments: cases)
    func invalidValuesAreFoundWithTheirPlaces(old: String, new: String, expected: [String]) throws {
        let text = try SamplePlan.text(replacing: old, with: new)
        let reading = PlanFile.read(text: text, fileName: "x")
        #expect(reading.plan == nil)
        let found = reading.findings.map { "\($0.finding.code) \($0.place.rest(in: text))" }
        #expect(found.count == expected.count && zip(found, expected).allSatisfy { $0.hasPrefix($1) }, "\(found)")
    }

    @Test func everythingWrongIsFoundAtOnce() {
        var text = SamplePlan.text
        for (old, new) in [
            ("role: witness", "role: boss"), ("critical: true", "critical: 1"), ("mode: auto", "mode: aut"),
        ] {
            text.replace(old, with: new)
        }
        let lines = PlanFile.read(text: text, fileName: "x").findings.map(\.place.line)
        #expect(lines == [6, 8, 17])
    }

    @Test func aFindingIsOneLineThatEditorsUnderstand() throws {
        let text = SamplePlan.text.replacing("role: witness", with: "role: boss")
        let finding = try #require(PlanFile.read(text: text, fileName: "shop.yaml").findings.first)
        #expect(
            finding.description
                == "shop.yaml:6:17: error: regions.north.role: boss is not one of active, standby, witness [bad-value]"
        )
    }

    @Test func keyThatStandsTooFarLeftIsFound() {
        var text = SamplePlan.text
        text.replace("    runbook:\n      - {id: warm", with: "runbook:\n      - {id: warm")
        let reported = PlanFile.read(text: text, fileName: "x").findings.map(\.description)
        let advice = "runbook is missing; indent the one in line 18 more, so that it belongs here"
        #expect(reported.contains { $0.contains(advice) }, "\(reported)")
    }

    @Test func ambiguousYAMLIsAWarningAndThePlanLoads() {
        let text = "version: 1\napplication: &a shop\nobjectives: {rto: 1h}\nregions: {home: {role: active}}\n"
        let reading = PlanFile.read(text: text, fileName: "x")
        #expect(reading.plan != nil && reading.findings.first?.description.hasPrefix("x:2:14: warning: ") == true)
    }

    @Test(arguments: ["", "# nothing", "just text", "[1, 2]", "\u{0}", "{", "&a [*a]"])
    func valueInsteadOfATableIsRefused(text: String) {
        let reading = PlanFile.read(text: text, fileName: "x")
        #expect(reading.plan == nil && reading.findings.count == 1)
    }

    @Test(arguments: [
        ("a:\n\tb: 1\n", "2:1: error: not YAML: there is a tab; indent with spaces"),
        ("a:\r\n\tb: 1\r\n", "2:1: error: not YAML: there is a tab; indent with spaces"),
        ("a: b: c\n", "1:5: error: not YAML: two colons in one line"),
        ("a: {b: c: d}\n", "1:9: error: not YAML: a comma or a } is missing, or quotes around a value that has"),
        ("a: [b, c\nd: e\n", "a comma or a ] is missing"),
        ("a: @home\n", "1:4: error: not YAML: put quotes around a value that begins with @"),
        ("a: *home\n", "1:4: error: not YAML: no anchor &home stands above; put quotes around a value that begins"),
        ("a: &move [b]\nc: *mov\n", "2:4: error: not YAML: no anchor &mov stands above; did you mean \"move\"?"),
        ("a:\n  b: 1\n c: 2\n", "3:2: error: not YAML: this line is indented by 1, and line 2 by 2"),
        ("a: 1\nb: \"x\nc: d\n", "2:4: error: not YAML: the quotes that open in line 2 are never closed"),
        ("a: 1\nb 2\nc: 3\n", "2:1: error: not YAML: a colon is missing"),
        ("a: {b: 1\nc: 2\nd: 3\n", "1:4: error: not YAML: a comma or a } is missing"),
        ("a:1\n  b: 2\n", "2:4: error: not YAML: this line continues the value above"),
        ("a:\n   b: 1\n    c: 2\n", "3:6: error: not YAML: this line is indented by 4, and the one above by 3"),
        ("a: \"x\nb: \"c\"\nd: 1\n", "1:1: error: not YAML: the quotes that open in line 1 are not closed there"),
        ("a: {b: \u{201C}{c}\u{201D}}\n", "1:8: error: not YAML: \u{201C} is a typographic quotation mark"),
        ("a:\n  b: 1\n \u{A0}c: 2\n", "3:2: error: not YAML: there is a no-break space"),
        ("a:\n  - b: 1\n  -c: 2\n", "3:3: error: not YAML: write a space after the -"),
        ("a:\n- b: 1\n  c: 2\n  b: 3\n  c: 4\n", "4:3: error: b, c are here more than once; merge them, or"),
        ("a: 'it's'\n", "1:8: error: not YAML: the value ends before this"),
        ("a: 1\nb:\n  a: 2\n# a\na: 3\n", "1:1: error: a is here more than once, also in line 5; keep one"),
        ("a: 1\nb: é\u{7}\n", "2:5: error: not YAML: control characters are not allowed"),
        ("a: 1\n---\nb: 1\n", "2:1: error: not YAML: a second document begins here; remove it"),
        ("a: !x 1\n", "1:4: error: YAML drops a leading ! as a tag; put quotes around"),
        ("x:\n  a: 1\n  a: 3\ny:\n  a: 2\n", "2:3: error: a is here more than once, also in line 3; keep one"),
    ])
    func yamlMistakeComesWithAdvice(text: String, advice: String) {
        let reported = PlanFile.read(text: text, fileName: "plan.yaml").findings.map(\.description)
        #expect(reported.first?.contains(advice) == true, "\(reported)")
    }
}
