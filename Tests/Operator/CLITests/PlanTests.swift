import Domain
import Foundation
import OperatorAPI
import PlanFile
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Reports

struct PlanTests {
    static let examples = repositoryFile("deploy/examples").path
    static let example = "\(examples)/printapp.yaml"

    @Test func lintWarnsOfNothingInTheExamples() async throws {
        let names = try FileManager.default.contentsOfDirectory(atPath: Self.examples).filter { $0.hasSuffix(".yaml") }
        #expect(names.count > 2)
        for name in names {
            let run = await (try Bench()).run(["plan", "lint", "\(Self.examples)/\(name)"])
            let codes = run.output.split(separator: "\n").filter { $0.contains(" warning: ") }
                .compactMap { $0.split(separator: " ").last.map { String($0) } }
            #expect(run.code == 0 && codes.isEmpty, "\(run.output)\(run.error)")
        }
    }

    @Test func kindsAndTheirParametersAreListed() async throws {
        let all = await (try Bench()).run(["plan", "kinds"])
        #expect(all.output.contains("\nstep") && all.output.contains("\ncheck") && all.output.contains("dns.failover"))
        let one = await (try Bench()).run(["plan", "kinds", "tcp"])
        #expect(one.output.hasPrefix("check tcp: ") && one.output.contains("either host and port, or address"))
        let unknown = await (try Bench()).run(["plan", "kinds", "tpc"])
        #expect(unknown.code == 2 && unknown.error.contains("did you mean \"tcp\"?"), "\(unknown)")
    }

    @Test(arguments: [([], "plan-render.md"), (["--html"], "plan-render.html")] as [([String], String)])
    func aPlanIsADocumentForOperatorsToo(options: [String], file: String) async throws {
        let run = await (try Bench()).run(["plan", "render", Self.example] + options)
        #expect(run.code == 0, "\(run.error)")
        try golden.check(run.output, against: file)
    }

    @Test func theDocumentHasCommandsAndNeitherPlaceholdersNorKeyFiles() async throws {
        let run = await (try Bench()).run(["plan", "render", "\(Self.examples)/print-on-demand.yaml"])
        #expect(!run.output.contains("{{") && !run.output.contains("/etc/holdfast"))
        try golden.check(run.output, against: "plan-render-aws.md")
    }

    @Test func aControllerReportsTheVersionAndTheLastDrills() async throws {
        let text = try String(contentsOfFile: Self.example, encoding: .utf8)
        let plan = try #require(PlanFile.read(text: text, fileName: "x").plan)
        let controller = FakeController { command in
            let view: OperatorView =
                switch command {
                case .showPlan: .plan(PlanView(version: 7, source: text, plan: plan))
                case .drills: .drills(Samples.drills)
                default: .followUps(Samples.followUps)
                }
            return OperatorAnswer(.done, "", body: view)
        }
        let bench = try Bench([controller])
        let same = try await bench.runAsOperator(["plan", "render", Self.example, "--live"])
        #expect(same.output.contains("- Version: 7\n- Last review: "), "\(same)")
        try bench.write(text + "owner: Ada\n", to: "plan.yaml")
        let newer = try await bench.runAsOperator(["plan", "render", bench.path("plan.yaml"), "--live"])
        #expect(newer.output.contains("Version: not applied; version 7 is in force"), "\(newer)")
    }

    /// User-written text may look like markup.
    @Test func theTextOfAPlanStaysTextInItsDocument() async throws {
        let bench = try Bench()
        let hostile = "<b>*a* `b` | [c](d) & \\\"e\\\"</b>"
        let example = try String(contentsOfFile: Self.example, encoding: .utf8)
        let text = example.replacing("printapp now runs", with: hostile)
        #expect(text != example)
        try bench.write(text, to: "plan.yaml")
        let html = await bench.run(["plan", "render", bench.path("plan.yaml"), "--html"])
        #expect(html.output.contains("&lt;b&gt;*a* `b` | [c](d) &amp; &quot;e&quot;&lt;/b&gt;"), "\(html.output)")
        let markdown = await bench.run(["plan", "render", bench.path("plan.yaml")])
        #expect(markdown.output.contains(#"\<b\>\*a\* \`b\` \| \[c\](d) \& "e"\</b\> in"#), "\(markdown.output)")
    }

    @Test func textsOfSeveralLinesKeepThemInTheDocument() async throws {
        let bench = try Bench()
        let example = try String(contentsOfFile: Self.example, encoding: .utf8)
        let news = "news: {uses: mastodon, with: {url: 'https://example.com', token_file: /etc/token}}"
        let announcement = "announcements: {news: {text: \"We are\\ndown.\\n\", over: \"We are\\nback.\"}}"
        let text = example.replacing("  channels:\n", with: "  \(announcement)\n  channels:\n    \(news)\n")
        try bench.write(text, to: "plan.yaml")
        for options in [[], ["--html"]] {
            let run = await bench.run(["plan", "render", bench.path("plan.yaml")] + options)
            #expect(run.output.contains("We are<br>down.") && run.output.contains("We are<br>back."), "\(run)")
            #expect(!run.output.contains("down.<br>"))
        }
    }

    @Test func errorsFailWithTheirPlaces() async throws {
        let bench = try Bench()
        try bench.write("version: 1\napplication: a\nregoins: {}\n", to: "plan.yaml")
        let run = await bench.run(["plan", "lint", bench.path("plan.yaml")])
        #expect(run.code == 1)
        #expect(run.output.contains("plan.yaml:3:1: error: "), "\(run.output)")
        let json = await bench.run(["plan", "lint", bench.path("plan.yaml"), "--output", "json"])
        #expect(json.code == 1)
        #expect(json.output.contains("\"line\" : 3"), "\(json.output)")
    }

    @Test func aPlanWithErrorsIsNotEvenSent() async throws {
        let controller = FakeController { _ in OperatorAnswer(.done, "") }
        let bench = try Bench([controller])
        try bench.write("version: 1\n", to: "plan.yaml")
        let run = try await bench.runAsOperator(["plan", "apply", bench.path("plan.yaml"), "--reason", "first"])
        #expect(run.code == 1)
        #expect(controller.asked.isEmpty)
    }

    @Test func applySendsTheTextAsItIs() async throws {
        let view = PlanChangeView(application: "printapp", version: 4, isApplied: false, findings: ["a: warning: b"])
        let controller = FakeController { _ in OperatorAnswer(.done, "would become version 4", body: .planChange(view))
        }
        let bench = try Bench([controller])
        let run = try await bench.runAsOperator(["plan", "apply", Self.example, "--reason", "first", "--dry-run"])
        let text = try String(contentsOfFile: Self.example, encoding: .utf8)
        #expect(controller.asked == [.applyPlan(source: text, fileName: Self.example, reason: "first", dryRun: true)])
        #expect(run.output == "a: warning: b\nwould become version 4\n")
    }

    @Test func applyPrintsOnlyTheNotesThatAreNewAndPassesOnItsOverride() async throws {
        let findings = ["a: note: old", "a: note: new"]
        let view = PlanChangeView(
            application: "printapp",
            version: 4,
            isApplied: true,
            findings: findings,
            knownNotes: [findings[0]]
        )
        let controller = FakeController { _ in OperatorAnswer(.done, "applied", body: .planChange(view)) }
        let run = try await Bench([controller]).runAsOperator([
            "plan", "apply", Self.example, "--reason", "x", "--override", "during-outage",
        ])
        #expect(
            run.output.hasPrefix("a: note: new\nunchanged notes: 1; to read them: holdfast plan check "),
            "\(run.output)"
        )
        guard case .applyPlan(_, _, _, _, let overrides)? = controller.asked.first else { throw CancellationError() }
        #expect(overrides == [.duringOutage])
    }

    @Test func textsInFilesBesideThePlanAreSentWithIt() async throws {
        let controller = FakeController { _ in OperatorAnswer(.done, "applied") }
        let bench = try Bench([controller])
        let example = try String(contentsOfFile: "\(Self.examples)/print-on-demand.yaml", encoding: .utf8)
        let text = "The shop is not available. We are working on it."
        let plan = example.replacing("text: \(text)", with: "text: {file: outage.txt}")
        #expect(plan != example)
        try bench.write(plan, to: "plan.yaml")
        let missing = await bench.run(["plan", "lint", bench.path("plan.yaml")])
        #expect(missing.code == 1 && missing.output.contains("outage.txt: No such file"), "\(missing.output)")
        try bench.write("Sorry.\n\n\(text)\n", to: "outage.txt")
        let preview = await bench.run(["notify", "preview", bench.path("plan.yaml")])
        #expect(preview.output.contains(" Sorry.\n\n") && preview.output.contains("  \(text)\n"), "\(preview)")
        try bench.write(text + "\n", to: "outage.txt")
        let run = try await bench.runAsOperator(["plan", "apply", bench.path("plan.yaml"), "--reason", "first"])
        #expect(run.code == 0, "\(run.error)")
        guard case .applyPlan(let source, _, _, _, _)? = controller.asked.first else {
            Issue.record("nothing was applied")
            return
        }
        #expect(source == example.replacing("text: \(text)", with: "text: \"\(text)\""))
        try bench.write("Back after\n{{downtme}}", to: "outage.txt")
        let lint = await bench.run(["plan", "lint", bench.path("plan.yaml")])
        #expect(lint.output.contains("/outage.txt:2:1: error: "), "\(lint.output)")
    }

    @Test func diffIgnoresFormatting() async throws {
        let text = try String(contentsOfFile: Self.example, encoding: .utf8)
        let plan = try #require(PlanFile.read(text: text, fileName: "x").plan)
        let view = PlanView(version: 4, source: "", plan: plan)
        let bench = try Bench([FakeController { _ in OperatorAnswer(.done, "", body: .plan(view)) }])
        let same = try await bench.runAsOperator(["plan", "diff", Self.example])
        #expect(same.output.hasSuffix("is the same as the applied plan, version 4\n"))
        try bench.write("# a comment\n" + text.replacing("confirm: 4s", with: "confirm: 6s"), to: "plan.yaml")
        let run = try await bench.runAsOperator(["plan", "diff", bench.path("plan.yaml")])
        try golden.check(run.output, against: "plan-diff.txt")
    }

    @Test func aDifferenceKeepsBothTextsWhole() {
        var random = SystemRandomNumberGenerator()
        for _ in 0..<200 {
            let texts = (0..<2).map { _ in
                (0..<Int.random(in: 0...12, using: &random)).map { _ in
                    ["a", "b", "c", ""].randomElement(using: &random) ?? ""
                }
            }
            let (old, new) = (texts[0], texts[1])
            let join = { (lines: [String]) in lines.map { $0 + "\n" }.joined() }
            let lines = PlanDifference(from: join(old), to: join(new), context: 100).parts.joined()
            guard old != new else { continue }
            #expect(lines.filter { $0.kind != .added }.map(\.text) == old)
            #expect(lines.filter { $0.kind != .removed }.map(\.text) == new)
        }
    }
}
