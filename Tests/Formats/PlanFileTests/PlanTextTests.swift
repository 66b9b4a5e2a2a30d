import Domain
import Foundation
import Ports
import Runbook
import Testing

@testable import PlanFile
@testable import PlanFixtures

@Suite struct PlanTextTests {
    @Test(arguments: ["printapp", "shop"]) func examplesHaveNoErrorAndNoWarning(name: String) throws {
        let reading = PlanFile.read(text: try SamplePlan.example(name), fileName: name)
        let findings = reading.findings.map(\.finding) + Lint.findings(in: try #require(reading.plan))
        #expect(findings.filter { $0.severity != .note }.isEmpty, "\(findings)")
    }

    @Test func theTextOfAPlanReadsBackAsTheSamePlan() throws {
        let drilled =
            SamplePlan.text + "drills: {try: {scenario: region-failure, every: 1d12h, window: 'Sat 02:00-05:00', "
            + "blocked: [2026-12-24], stay: 15m, approval: false}}\n"
        let prepared = SamplePlan.text.replacing("{id: warm,", with: "{id: warm, prepares: true,")
        let alias = "{alias: {name: lb-1.example.net, zone: Z35SXDOTRQ7X7K}}"
        let aliased = SamplePlan.text.replacing("west: 192.0.2.2", with: "west: \(alias)")
        for text in [SamplePlan.text, drilled, prepared, aliased, try SamplePlan.example()] {
            let plan = try #require(PlanFile.read(text: text, fileName: "x").plan)
            let again = PlanFile.read(text: PlanText.text(of: plan), fileName: "y")
            #expect(again.plan == plan, "\(again.findings)")
        }
    }

    /// Texts that a careless writer would turn into something else.
    @Test(arguments: [
        "", " ", "5", "1.10", "true", "no", "null", "~", "- a", "a: b", "#x", "a #b", "{{target}}", "[x]", "*a", "&a",
        "!t",
        "\"", "\\", "'", "two\nlines\n", "tab\t", "%", "@", "`", "|", ">", "é", "\u{85}\u{2028}\u{FEFF}\u{7}", "0x10",
        "1e3",
        "2026-11-23", "5s", "=", "<<", "?", "a:", ":a", "192.0.2.1", "🚒",
    ])
    func everyTextSurvives(text: String) throws {
        var plan = try #require(PlanFile.read(text: SamplePlan.text, fileName: "x").plan)
        let value: Parameter = .table([
            "k": .text(text), "l": .list([.text(text), .list([.text(text)]), .nothing, 5, true]),
        ])
        plan.scenarios[0].runbook[0].action.with["parameters"] = value
        plan.regions[0].endpoints["e"] = text
        let again = PlanFile.read(text: PlanText.text(of: plan), fileName: "y")
        #expect(again.plan == plan, "\(again.findings)")
    }

    @Test func theDefaultActivationIsShown() throws {
        let plan = try #require(PlanFile.read(text: SamplePlan.text, fileName: "x").plan)
        #expect(PlanText.text(of: plan).contains("- id: activate\n"))
    }
}
