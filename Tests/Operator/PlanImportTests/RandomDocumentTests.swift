import Domain
import PlanFile
import PlanImport
import TestSupport
import Testing
import YAML

struct RandomDocumentTests {
    /// Each § becomes a word that occurs only once.
    private static let pieces = [
        "### Option A: §", "### Alternatively §", "## Before you begin §", "### Verify §", "## Rollback §", "If §:",
        "Never do §:", "   1. §",
        "# §", "## § failure", "### Step 1: §", "### Symptoms §", "### Recovery steps", "## Contacts §", "## Backups §",
        "#### 🔥 恢复 [§](http://§)",
        "§\n===", "##", "## true", "## Failover", "**§**", "**Step 2: §**\n§", "Step 3 §", "1. §", "2) **§**: `rm §`",
        "1.", "1. No", "   - §", "- Run §",
        "- [ ] §", "- [x] §\n  §", "- [§](#§)", "> §", "> ```\n> §", "---", "\t§", "    § #: '", "[§]: http://§",
        "<!-- § -->", "<details>§", "```",
        "```sh §\n# 1. §\n\t§\n# 2. §\npg_restore §\n```", "   ```bash\n     $ § \\\n   §\n   ```", "```sh\n```",
        "1. ```sh\n   §\n   ```",
        "| Step | § |\n|-|-|\n| 1 | § | § |", "| Scenario | Action |\n|-|-|\n| § | [§](§) |",
        "| Role | Email |\n|-|-|\n| § | §@example.com |",
        "- §: +1 555 0100", "RTO: 2 hours §", "MTD 1 min §", "RPO 0 s, RTO 99999999999999999999 days", "{{§}} {{ \"§\\",
        "\u{1B}§\u{85}\u{2028}\u{FFFF}§",
        "https://a:$B@§/?token=$C §", "§ AKIAABCDEFGHIJKLMNOP", "\u{301}§ {{\u{301}",
    ]

    @Test(arguments: 0..<100 as Range<UInt64>)
    func draftLintsAndDropsNoTextSilently(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var count = 0
        let text = (0..<Int.random(in: 1...30, using: &random)).map { _ in
            (Self.pieces.randomElement(using: &random) ?? "") + (Bool.random(using: &random) ? "\n" : "\n\n")
        }.joined().replacing(/§/) { _ in
            count += 1
            return "w\(count)w"
        }
        let source = Source(seed % 2 == 0 ? text : "\u{FEFF}" + text.replacing("\n", with: "\r\n"))
        let draft = Draft(
            try #require(source),
            path: "/dr.md",
            application: "shop"
        )
        let plan = try linted(draft.plan)
        _ = try draft.commands.map { try Tree(yaml: $0) }
        #expect(
            !plan.scenarios.isEmpty && plan.scenarios.flatMap(\.runbook).allSatisfy { $0.action.uses.kind == .manual }
        )

        let kept = words(in: draft.plan)
        let placed = words(in: draft.plan.split(separator: "# The rest of the document")[0])
        let lines = text.fields(separatedBy: "\n")
        for (number, line) in zip(1..., lines) {
            #expect(words(in: line).subtracting(kept) == [], "\(text.debugDescription)")
            let isListed = draft.summary.unplaced.contains { ($0.firstLine...$0.lastLine).contains(number) }
            let isHeading =
                ["#", "**"].contains(where: line.hasPrefix)
                || lines[number...].prefix { !$0.isEmpty }.contains { ["===", "---"].contains($0) }
            #expect(
                isListed || isHeading || words(in: line).isSubset(of: placed),
                "\(line) in \(text.debugDescription)"
            )
        }
    }

    private func words(in text: some StringProtocol) -> Set<String> {
        Set(
            text.utf8.split { !$0.isLetter && !$0.isDigit }.map { String(decoding: $0, as: UTF8.self) }.filter {
                $0.hasPrefix("w") && $0.hasSuffix("w")
            }
        )
    }
}
