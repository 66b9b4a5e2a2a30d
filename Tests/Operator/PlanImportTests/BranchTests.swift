import PlanImport
import Testing

/// Each alternative and each independent procedure can be picked, and has all of its steps.
struct BranchTests {
    private static let options = "#### Option A: warm\n1. Fence\n2. Promote\n#### Option B: cold\n1. Load"
    private static let cases = "#### Disk loss\n1. Swap\n#### Host loss\n1. Boot"

    private static let structures: [(String, String)] = [
        (framed(options), "site-loss-warm: stop fence promote start; site-loss-cold: stop load start"),
        (framed(cases), "disk-loss: stop swap start; host-loss: stop boot start"),
        (
            framed("#### From tape\n1. Wind\n#### From disk\n1. Copy"),
            "from-tape: stop wind start; from-disk: stop copy start"
        ),
        (framed("1. Try\n" + cases), "site-loss: stop mend start"),
        (framed(options + "\n" + options), "site-loss: stop mend start"),
        (framed("**Option A**\n1. Promote\n\n**Option B**\n1. Load\n\nReindex it."), "site-loss: stop mend start"),
        (
            "## Outage\n### Disk loss\n1. Swap\n### Host loss\n1. Boot\n### Slow mail\n1. Wait",
            "disk-loss: swap; host-loss: boot; slow-mail: wait"
        ),
        ("## Viat\n### Vika: levy\n1. Yksi\n### Vika: verkko\n1. Kaksi", "vika-levy: yksi; vika-verkko: kaksi"),
        ("## Viat\n### Levy\n**Ohje**\n1. Yksi\n### Verkko\n**Ohje**\n1. Kaksi", "levy: yksi; verkko: kaksi"),
        ("## Disk loss\nIf it is gone:\n1. Swap\n2. Load", "disk-loss: swap load"),
        (
            "## Site loss\n1. Move\n### Failback\n1. Sync\n2. Switch",
            "site-loss: move failback; manual-failback: sync switch"
        ),
        ("## Disk loss\n```sh\n# 1. Swap\na\n# or\nb\n# 2. Load\nc\n```", "disk-loss: swap load"),
        ("## Disk loss\n```sh\n# 1. Swap\na\n# or\n# 2. Load\nc\n```", "disk-loss: disk-loss"),
        ("## Disk loss\n```sh\n# 1. Swap\na <<E\n# 7. Text\nE\n# 2. Load\nc\n```", "disk-loss: swap load"),
        ("## Disk loss\n1. Swap\n## Appendix A: Commands\n```sh\nmake all\n```", "disk-loss: swap"),
        (
            "## Boot order after power loss\n1. Boot\n## Disk loss\n1. Swap",
            "boot-order-after-power-loss: boot; disk-loss: swap"
        ),
    ]

    private static func framed(_ body: String) -> String {
        "## Site loss\n### Step 1: Stop\nNow.\n### Step 2: Mend\n\(body)\n### Step 3: Start\nNow."
    }

    @Test(arguments: structures) func onlyIndependentPartsBecomeSeparateScenarios(body: String, expected: String) throws
    {
        #expect(try outline(of: draft(body)) == expected)
    }

    @Test func guessedForkNamesItsBranchesAndCanBeUndone() throws {
        let body = Self.framed(Self.cases)
        let guessed = try draft(body)
        #expect(guessed.plan.contains("REVIEW: These branches") && guessed.plan.contains("- \"Host loss\" (line 9)"))
        let question = try #require(guessed.questions.first)
        #expect(try draft(body, answers: [question: 1]).summary.scenarios.count == 1)
    }
}
