import Domain
import PlanImport
import Testing

/// Where a document has two readings, the draft says so.
struct AmbiguityTests {
    private let incidents: String = "### Disk loss\n1. Swap\n### Site loss\n1. Move\n"

    @Test(
        arguments: [
            ("Via the panel", "Via tillctl"), ("Rewind using Barman", "Rewind through the portal"),
            ("Rewind (Barman)", "Rewind (CLI)"), ("**Rewind** (GUI)", "**Rewind** (CLI)"),
            ("Rewind in the console", "Rewind with tillctl"), ("Console: press Rewind", "CLI: type it"),
        ],
        ["", "### ", "### Step "]
    )
    func stepsThatDifferInMeansAreNotBothRequired(titles: (String, String), mark: String) throws {
        let body = "\(mark)1. \(titles.0)\n   - Run one\n\(mark)2. \(titles.1)\n   - Run two"
        let steps = try draft("## Ledger loss\n" + body).plan.split(separator: "- id: ")
        #expect(
            steps.contains { step in ["Run one", "Run two", "only what applies"].allSatisfy { step.contains($0) } }
        )
    }

    @Test(arguments: [
        ("Stop via the CLI", "Load via the CLI"), ("From the bastion, stop it", "From the spare, load it"),
        ("Deploy to staging", "Deploy to production"), ("Via SSH: stop it", "Via SSH: load it"),
        ("Check the till from home", "Check the till from the shop"),
    ])
    func similarStepsThatAreAllNeededStayInOrder(first: String, second: String) throws {
        #expect(try outline(of: draft("## Ledger loss\n1. \(first)\n2. \(second)")).split(separator: " ").count == 3)
    }

    @Test(arguments: [
        ("RTO: 1h", false), ("| Case | RTO |\n|-|-|\n| Storage fault | 1h |", false), ("RTO: 20m", true),
        ("Staging RTO: 1h", true), ("| Case | RTO |\n|-|-|\n| Site loss | 1h |", true),
        ("| Case | RTO |\n|-|-|\n| Disk loss | 20m |\n| Flood | 1h |", true),
    ])
    func scenarioGetsOnlyAnObjectiveThatNothingContradicts(other: String, isSet: Bool) throws {
        let plan = try draft("## Goals\n\(other)\n## Disk loss\nRTO: 20m\n1. Swap\n## Site loss\n1. Move").plan
        #expect(try linted(plan).scenarios.first?.objectives?.rto == (isSet ? .seconds(1200) : nil))
        #expect(isSet || plan.contains(/"Disk loss" is unclear.*20m.*1h/))
    }

    @Test(arguments: [
        "RTO: ~~8 hours~~ 2 hours", "RTO: ~~1 day~~ 2 hours", "RTO: ~~8 hours~~", "~~RTO: 8 hours~~", "RTO: ~8h~ 2h",
        "RTO: <del>8 hours</del> 2 hours", "RTO: <s>1 day</s> 2 hours", "RTO: -8 hours- 2 hours",
        "RTO: {--1d--}{++2h++}",
        "RTO: **8 hours** 2 hours", "RTO: 8 hours, 2 hours", "RTO: 8 hours<br>2 hours", "RTO: 2 hours 90 minutes",
        "RTO: 2 hours?", "RTO: 2h+", "RTO: 3 x 8 hours", "RTO: 8h + 30m", "RTO/RPO: ~~8h/1h~~",
        "| Objective | Target |\n|-|-|\n| RTO | ~~8 hours~~ 2 hours |",
    ])
    func valueThatIsNotFullyUnderstoodStaysAGap(text: String) throws {
        let plan = try draft("## Goals\n\(text)\n## Disk loss\n1. Swap").plan
        #expect(try linted(plan).objectives.rto == nil)
        #expect(
            plan.contains(/The rto of .* is unclear, and is not set/) && !plan.contains("10h") && !plan.contains("26h")
        )
    }

    @Test(arguments: ["RTO: 1h30m", "**RTO:** `1 hour 30 minutes`", "RTO = 90 minutes!", "RTO: < 1.5 hours."])
    func valueInHarmlessMarkupIsTaken(text: String) throws {
        #expect(try linted(draft("## Goals\n\(text)\n## Disk loss\n1. Swap").plan).objectives.rto == .seconds(5400))
    }

    @Test(arguments: [("Incidents", "Billing automation incident"), ("障害シナリオ", "レジが動かない")])
    func entryAmongIncidentsGetsItsOwnScenario(chapter: String, title: String) throws {
        #expect(try draft("## \(chapter)\n\(incidents)### \(title)\n- Stop the till").summary.scenarios.count == 3)
    }

    @Test(arguments: [
        "1. Via a dump: `pg_restore a`\n2. Via restic: `restic restore b`",
        "```sh\n# 1. Via Barman\nbarman recover a\n# 2. Via restic\nrestic restore b\n```",
    ])
    func noHookRunsBothOfTwoMeans(steps: String) throws {
        #expect(try draft("## Ledger loss\n" + steps).commands == nil)
    }

    @Test func entryAmongIncidentsIsNotLeftOutSilently() throws {
        let plan = try draft("## Incidents\n\(incidents)### Odd configuration\n- Stop the till").plan
        #expect(plan.contains("REVIEW: \"Odd configuration\" has instructions"))
        #expect(
            try !draft("## Incidents\n\(incidents)2. Load\n\n```sh\npg_restore x\n```").plan.contains("became no steps")
        )
    }

    @Test(arguments: [("Restore acceptance", 2), ("Recovery exit criteria", 2), ("Risk acceptance", 1)])
    func acceptanceChecksEndEachOfTheRecoveries(title: String, steps: Int) throws {
        let text = try outline(of: draft("## Incidents\n\(incidents)## \(title)\n- Tills ring"))
        #expect(text.split(separator: ";").map { $0.split(separator: " ").count - 1 } == [steps, steps])
    }

    @Test(arguments: [
        ("'''sh\nls\n'''", true), ("\\\\\\sh\nls", true), ("```sh\nls", true),
        ("```sh\nls\n\nThen:\n```sh\ndf\n```", true),
        ("```sh\nls\n```", false), ("````md\n```sh\nls\n```\n````", false),
    ])
    func brokenCodeFencesAreNotedInTheScenario(code: String, isBroken: Bool) throws {
        #expect(try draft("## Disk loss\n1. Swap\n\n\(code)").plan.contains("  REVIEW: The code fences") == isBroken)
    }
}
