import Domain
import Ports
import Runbook
import Testing

@testable import PlanFile
@testable import PlanFixtures

/// Prose may be kept in files beside the plan. Controllers get a plan that is self-contained.
@Suite struct WrittenPlanTests {
    private static let outage = "Orders cannot be placed: \"sorry\".\n\n{{application}} is back soon. \u{2014} The shop"

    /// The sample with announcements, written in one of the ways that YAML has.
    private static func plan(_ announcements: String, _ files: [String: String]) throws -> (WrittenPlan, String) {
        let channels = "  channels:\n    news: {uses: webhook, with: {url: \"https://news.example.net/x\"}}\n"
        let text = try SamplePlan.text(replacing: "  channels:\n", with: announcements + channels)
        let plan = WrittenPlan(text: text, fileName: "plans/shop.yaml") { path throws(PortError) in
            guard let text = files[path] else { throw PortError(.unavailable, "cannot read \(path): no such file") }
            return text
        }
        return (plan, text)
    }

    @Test(
        arguments: [
            "  announcements: {news: {text: {file: texts/outage.txt}, over: It is over., after: 5m}}\n",
            "  announcements: {news: {over: It is over., after: 5m, text: { file: \"texts/outage.txt\" }}} # so\n",
            "  announcements:\n    news:\n      text: {'file': 'texts/outage.txt'}\n      over: It is over.\n      after: 5m\n",
            "  announcements:\n    news:\n      text:\n        file: texts/outage.txt   # so\n      over: It is over.\n      after: 5m\n",
        ]
    )
    func theTextOfAFileStandsWhereThePlanNamesIt(announcements: String) throws {
        for lineEnd in ["\n", "\r\n"] {
            let file = "\u{FEFF}\(Self.outage)\n".replacing("\n", with: lineEnd)
            let (written, text) = try Self.plan(announcements, ["plans/texts/outage.txt": file])
            #expect(written.reading.findings.isEmpty, "\(written.reading.findings)")
            let expected = Announcement(channel: "news", text: Self.outage, over: "It is over.", after: .seconds(300))
            #expect(written.reading.plan?.communications.announcements == [expected])
            #expect(PlanFile.read(text: written.source, fileName: "x").plan == written.reading.plan)
            #expect(written.source.count { $0.isNewline } == text.count { $0.isNewline }, "all else keeps its line")
        }
    }

    @Test func theMessageOfAStepCanStandInAFileToo() throws {
        let step = "- {id: tell, uses: notify, with: {channel: on-call, text: {file: a.txt}}}\n"
        let text = try SamplePlan.text(replacing: "- {id: warm,", with: "\(step)      - {id: warm,")
        let written = WrittenPlan(text: text, fileName: "shop.yaml") { "\($0) for {{target}}\n" }
        #expect(written.reading.plan?.scenarios[0].runbook[0].action.with["text"] == "a.txt for {{target}}")
        #expect(PlanFile.read(text: written.source, fileName: "x").plan == written.reading.plan)
    }

    @Test(
        arguments: [
            ("{file: none.txt}", "cannot read plans/none.txt: no such file"),
            ("{file: ../outage.txt}", "../outage.txt is not below the directory of the plan; move it there"),
            ("{file: /etc/motd}", "/etc/motd is not below the directory of the plan; move it there"),
            ("{file: empty.txt}", "plans/empty.txt is empty; write the text into it"),
            ("{file: long.txt}", "plans/long.txt is longer than 16 KiB; shorten it"),
            ("{file: [a.txt]}", "write the name of the file in one line, as in {file: outage.txt}"),
            ("{file:\n      a.txt}", "write the name of the file in one line, as in {file: outage.txt}"),
            ("{file: a.txt, line: 3}", "must be a single value, not a table"),
        ]
    )
    func aFileThatCannotBeUsedIsOneClearError(reference: String, message: String) throws {
        let files = [
            "plans/empty.txt": "\n", "plans/a.txt": "a", "plans/long.txt": String(repeating: "a\n", count: 9000),
        ]
        let (written, text) = try Self.plan("  announcements: {news: {text: \(reference), over: over}}\n", files)
        #expect(written.reading.plan == nil)
        #expect(written.reading.findings.map(\.message) == ["communications.announcements.news.text: \(message)"])
        #expect(written.reading.findings.allSatisfy { $0.place.rest(in: text).hasPrefix("{file:") })
    }

    @Test func aMistakeInATextHasItsPlaceInThatFile() throws {
        let file = "Sorry.\n\nBack after {{ downtme }}, or {{downtime}}."
        let announcements = "  announcements: {news: {text: {file: a.txt}, over: \"{{x}}\"}}\n"
        let (written, _) = try Self.plan(announcements, ["plans/a.txt": file])
        let plan = try #require(written.reading.plan)
        let places = written.locate(Lint.findings(in: plan)).filter { $0.finding.code == .badTemplate }.map {
            "\($0.fileName):\($0.place.line)"
        }
        #expect(places == ["plans/a.txt:3", "plans/shop.yaml:22"])
    }
}
