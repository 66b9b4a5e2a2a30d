import Domain
import Foundation
import Runbook
import TestSupport
import Testing

@testable import PlanFile
@testable import PlanFixtures

/// Compares the schema, as Python's jsonschema applies it, with the reader and lint.
struct SchemaTests {
    private let folder = URL(filePath: #filePath).deletingLastPathComponent()

    private func verdicts(on plans: [String]) throws -> [Substring] {
        let scratch = try Scratch()
        try JSONEncoder().encode(PlanSchema.json).write(to: URL(filePath: scratch.file("schema")))
        for (index, plan) in plans.enumerated() { try scratch.write("\(index)", plan) }
        let files = (["schema"] + plans.indices.map { "\($0)" }).map(scratch.file)
        let run = try withExtendedLifetime(scratch) { try Program([python, folder.path + "/validate.py"] + files) }
        let lines = run.output.split(separator: "\n")
        try #require(run.status == 0 && lines.count == plans.count, "\(run.output)")
        return lines
    }

    private func check(_ changes: [(String, String)], areValid: Bool) throws {
        let plans = try changes.map { try SamplePlan.text(replacing: $0, with: $1) }
        let syntax: [FindingCode] = [.unknownKind, .missingParameter, .unknownParameter, .wrongParameter]
        for (index, verdict) in try verdicts(on: plans).enumerated() {
            let plan = WrittenPlan(text: plans[index], fileName: "x") { _ in "a text" }.reading.plan
            let isAccepted =
                plan.map { !Lint.findings(in: $0, facts: LintFacts()).contains { syntax.contains($0.code) } } ?? false
            #expect(isAccepted == areValid, "Holdfast: \(changes[index])")
            #expect((verdict == "valid") == areValid, "schema: \(changes[index]): \(verdict)")
        }
    }

    private static func top(_ line: String) -> (String, String) { ("version: 1", "version: 1\n\(line)") }
    private static func step(_ keys: String) -> (String, String) { ("runbook:", "runbook:\n      - {id: x, \(keys)}") }

    @Test func everyExampleValidatesAsWrittenAndNormalised() throws {
        let examples = repositoryFile("deploy/examples")
        let files = try [examples, examples.appending(path: "standalone")].flatMap {
            try FileManager.default.contentsOfDirectory(at: $0, includingPropertiesForKeys: nil)
        }
        let written = try files.filter { $0.pathExtension == "yaml" && !$0.path.hasSuffix(".commands.yaml") }
            .map { try String(contentsOf: $0, encoding: .utf8) }
        let normalised = try written.map { text in
            let plan = WrittenPlan(text: text, fileName: "x") { _ in "a text" }.reading.plan
            return PlanText.text(of: try #require(plan))
        }
        #expect(Set(try verdicts(on: written + normalised)) == ["valid"])
    }

    @Test func everySpellingThatTheReaderAcceptsValidates() throws {
        let changes: [(String, String)] = [
            ("version: 1", "version: '1'"), ("application: shop", "application: 2048"),
            ("critical: true", "critical: TRUE"), ("critical: true", "critical: 'False'"),
            ("[local, vantage]", "local"), ("needs: warm", "needs: [warm]"), ("needs: warm", "needs: [], if: true"),
            ("when: {verdict: [failed, unreachable]}", "when:\n      verdict: failed, unreachable"),
            ("ttl: 5", "ttl: 1m30s"), ("ttl: 5", "ttl: '5'"),
            ("192.0.2.2", "{alias: {name: lb.example.net, zone: Z35SXDOTRQ7X7K}}"),
            ("192.0.2.2", "{alias: {name: '{{steps.warm.outputs.a}}', zone: '{{steps.warm.outputs.b}}'}}"),
            ("record: {name", "records:\n    - {name"), ("web}}\"}", "web}}\", statuses: 200, contains: 1.10}"),
            ("  channels:", "  escalation: {to: on-call, after: 5m}\n  channels:"),
            ("  channels:", "  contacts: {ann: {phone: +15550100}}\n  channels:"),
            ("  channels:", "  announcements: {on-call: {text: {file: a.txt}, over: fixed}}\n  channels:"),
            ("mode: automatic", "inputs: {n: {type: number, default: 2, choices: [1, 2]}}"),
            Self.top("priority: '+5'"), Self.top("objectives: {rto: &time 250ms, rpo: *time}"),
            Self.top("drills: {d: {scenario: x, every: 7d, window: 02:00-05:00, blocked: 2026-12-20..2026-12-21}}"),
            Self.step("uses: activate"), Self.step("uses: activate, with: {}"),
            Self.step("uses: wait, with: {for: '{{inputs.pause}}'}"),
            Self.step("uses: wait, with: {until: 2026-12-20T02:00:00Z}"),
            Self.step("uses: notify, with: {channel: on-call, text: {file: a.txt}}"),
            Self.step("uses: http.verify, with: {url: 'https://a.example', pinned: 192.0.2.1}"),
            ("hook: warm", "hook: warm, parameters: {a: 1, B_2: true, text: {file: a.txt}}"),
        ]
        try check(changes, areValid: true)
    }

    @Test func typicalMistakesDoNotValidate() throws {
        // Editors report what is not YAML before they apply a schema. Only the reader knows what a host name is.
        let ofKeys = RefusalTests.cases.filter { _, _, findings in
            !["yaml-syntax", "duplicate-key", "bad-value 'a b'"].contains(where: findings[0].hasPrefix)
        }
        let ofKinds: [(String, String)] = [
            ("uses: hook", "uses: shell"), ("uses: http", "uses: dns.failover"), ("hook: warm", "hook: warm, run: ls"),
            ("hook: warm", "hook: warm, everywhere: 'true'"), ("hook: warm", "hook: warm, parameters: {a-b: 1}"),
            ("/etc/key", "key"), ("https://alerts", "alerts"), ("web}}\"}", "web}}\", statuses: [2000]}"),
            ("web}}\"}", "web}}\", statuses: []}"), ("record: {name", "records: []\n    record: {name"),
            ("needs: warm", "compensate: {uses: hook, with: {region: east}}"),
            Self.step("uses: hook"), Self.step("uses: wait"), Self.step("uses: wait, with: {for: 10}"),
            Self.step("uses: wait, with: {for: 1m, check: web}"),
        ]
        try check(ofKeys.map { ($0.0, $0.1) } + ofKinds, areValid: false)
    }
}
