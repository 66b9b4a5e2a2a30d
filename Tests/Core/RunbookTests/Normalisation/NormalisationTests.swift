import Domain
import Ports
import Runbook
import Testing

@testable import PlanFile
@testable import PlanFixtures

@Suite struct NormalisationTests {
    /// The sample's runbook replaced, as `id(needs)`.
    private func steps(_ runbook: String) throws -> [String] {
        let head = try #require(SamplePlan.text.firstRange(of: "    runbook:")).lowerBound
        let text = SamplePlan.text[..<head] + "    runbook: [\(runbook)]"
        let reading = PlanFile.read(text: String(text), fileName: "x")
        let plan = try #require(reading.plan, "\(reading.findings)")
        return try #require(plan.scenarios.first).runbook.map {
            "\($0.id)(\($0.needs.map(\.rawValue).joined(separator: " ")))"
        }
    }

    @Test(arguments: [
        ("{id: a, uses: hook}, {id: d, uses: dns.failover, needs: a}", ["a()", "activate(a)", "d(a activate)"]),
        ("{id: d, uses: dns.failover}", ["activate()", "d(activate)"]),
        // The first by the order of work, not by the order of writing; and no DNS step goes before it.
        (
            "{id: e, uses: dns.failover, needs: d}, {id: d, uses: dns.failover, needs: a}, {id: a, uses: hook}",
            ["e(d activate)", "activate(a)", "d(a activate)", "a()"]
        ),
        (
            "{id: d, uses: dns.failover}, {id: e, uses: dns.failover}", ["activate()", "d(activate)", "e(activate)"]
        ),
        ("{id: a, uses: hook}, {id: b, uses: hook}", ["a()", "b()", "activate(a b)"]),
        // The activation does not wait until the old server follows, unless another step does.
        (
            "{id: p, uses: postgres.promote}, {id: r, uses: postgres.rejoin, needs: p}, {id: n, uses: notify, needs: r}",
            ["p()", "r(p)", "n(r)", "activate(p)"]
        ),
        (
            "{id: p, uses: postgres.promote}, {id: f, uses: postgres.follow, needs: p}, {id: a, uses: hook, needs: f}",
            ["p()", "f(p)", "a(f)", "activate(a)"]
        ),
        ("{id: activate, uses: hook}, {id: d, uses: dns.failover}", ["activate()", "activate-2()", "d(activate-2)"]),
        ("{id: on, uses: activate}, {id: d, uses: dns.failover}", ["on()", "d()"]),
    ])
    func aRunbookThatMovesTheApplicationActivatesTheTarget(runbook: String, expected: [String]) throws {
        #expect(try steps(runbook) == expected)
    }

    @Test func aRunbookThatMovesNothingIsLeftAlone() throws {
        let text = SamplePlan.text.replacing("mode: automatic", with: "failover: false")
        let plan = try #require(PlanFile.read(text: text, fileName: "x").plan)
        #expect(plan.scenarios.first?.runbook.map(\.id) == ["warm", "dns"])
    }

    @Test(arguments: [
        ("scenarios.region-failure.runbook.0.with.hook", "warm}}"),
        ("scenarios.region-failure.runbook.1.uses", "{id: dns,"),
        ("scenarios.region-failure.runbook.2.with.record", "public, to"),
        ("scenarios.region-failure.runbook.2.retry.attempts", "{id: dns,"),
        ("dns.public.records.0.ttl", "5, values"),
        ("dns.public.records.0.values.east.0", "192.0.2.1]"),
        ("dns.public.records.0.values.north", "values: {"),
    ])
    func placesFollowWhatNormalisationMoved(path: String, expected: String) {
        let path = PlanPath(
            path.split(separator: ".").map { part in Int(part).map { .index($0) } ?? .name(String(part)) }
        )
        let place = PlanFile.read(text: SamplePlan.text, fileName: "x").places.place(of: path)
        #expect(place.rest(in: SamplePlan.text).hasPrefix(expected), "\(place)")
    }

    /// A reader who counts the steps in the file finds the one that is meant.
    @Test func findingsCountTheStepsOfTheText() {
        let reading = PlanFile.read(text: SamplePlan.text, fileName: "x")
        let runbook = PlanPath.root["scenarios"]["region-failure"]["runbook"]
        let findings = [0, 1, 2].map { Finding(.note, .unknownHook, at: runbook[$0]["uses"], "\($0)") }
        let shown = Set(reading.locate(findings).map { "\($0.finding.message) \($0.finding.path)" })
        #expect(shown == ["0 \(runbook[0]["uses"])", "1 \(runbook)", "2 \(runbook[1]["uses"])"])
    }
}

/// What checks of backups mean where the plan does not say.
@Suite struct BackupDefaultsTests {
    private func checks(_ text: String, rpo: String = "objectives: {rpo: 15m}\n") throws -> [CheckDefinition] {
        let text = rpo + SamplePlan.text.replacing("checks:\n", with: "checks:\n" + text)
        let reading = PlanFile.read(text: text, fileName: "x")
        return try #require(reading.plan, "\(reading.findings)").checks
    }

    @Test(arguments: [("statuses: 204", "statuses: [204]"), ("statuses: [204, 200]", "statuses: [204, 200]")])
    func oneParameterStandsForAListOfItself(written: String, meant: String) throws {
        let old = #"with: {url: "{{region.endpoints.web}}"#
        let plans = try [written, meant].map { statuses in
            let text = try SamplePlan.text(replacing: old + "\"}", with: old + "\", \(statuses)}")
            return try #require(PlanFile.read(text: text, fileName: "x").plan)
        }
        #expect(plans[0] == plans[1])
        #expect(Lint.findings(in: plans[0]).filter { $0.severity == .error }.isEmpty)
    }

    @Test(arguments: [("true", true), ("192.0.2.7", ["192.0.2.7"])] as [(String, Parameter)])
    func whatMayBeOneValueStaysOne(pinned: String, parameter: Parameter) throws {
        let step = "{id: look, uses: http.verify, with: {url: \"https://x.example\", pinned: \(pinned)}}"
        let text = try SamplePlan.text(replacing: "- {id: warm", with: "- \(step)\n      - {id: warm")
        let plan = try #require(PlanFile.read(text: text, fileName: "x").plan)
        #expect(plan.scenarios[0].runbook[0].action.with["pinned"] == parameter)
    }

    @Test func backupsAreAllowedToLoseWhatThePlanAllows() throws {
        let backups = "  b: {uses: backup, with: {backup: main}}\n"
        let check = try #require(try checks(backups).first { $0.id == "b" })
        #expect(check.with["age_above"] == "15m" && check.every == .seconds(30))
        #expect(try checks(backups, rpo: "").first { $0.id == "b" }?.with["age_above"] == nil)
        let own = "  b: {uses: backup, with: {backup: main, age_above: 5m}, every: 1m}\n"
        #expect(try checks(own).first { $0.id == "b" }?.with["age_above"] == "5m")
    }

    @Test func backupsMeasureTheLossWithoutReplication() throws {
        let backups = "  b: {uses: backup, with: {backup: main}}\n"
        #expect(try checks(backups).first { $0.id == "b" }?.measures == .replicationLag)
        let replica = "  lag: {uses: postgres.replication, with: {database: main}}\n"
        #expect(try checks(backups + replica).first { $0.id == "b" }?.measures == nil)
    }
}
