import Domain
import PlanImport
import Testing

/// What the document says in one place reaches each scenario that it may concern.
struct ContextTests {
    @Test(arguments: [
        "## Goals\n| Case | RTO |\n|-|-|\n| Flood | 5m |", "## Goals\n| Case | RTO |\n|-|-|\n| Flood | open |",
        "## Goals\n| Case | Remark |\n|-|-|\n| Flood | by hand, RTO days |", "## Site loss\nRTO: 2h\n1. Move",
        "## Site loss\nRTO: ask the vendor\n1. Move",
    ])
    func anyOtherValueKeepsAnObjectiveFromBeingInherited(other: String) throws {
        let summary = try draft("RTO: 1h, RPO: 5m\n## Disk loss\n1. Swap\n\(other)").summary
        #expect(summary.objectives == ["rpo": "5m"])
        #expect(
            summary.doubts.contains { $0.text.contains("the plan is unclear, and is not set. Candidates: 1h") }
        )
    }

    @Test(arguments: [
        "2. ⚠️ Kaikki katoaa\n3. Start", "2. Note: katoaa\n3. Start", "2. Wait\n   > Kaikki katoaa\n3. Start",
        "## Site loss\n1. Move\n\n---\n\n> [!CAUTION]\n> Kaikki katoaa", "## Verify\n1. Test\n\n> Kaikki katoaa",
    ])
    func lateCalloutIsSeenBeforeTheFirstStep(rest: String) throws {
        let plan = try draft("## Disk loss\n1. Swap\n\(rest)").plan
        #expect(plan.split(separator: "- id: swap")[0].contains("katoaa"))
    }

    @Test(arguments: ["### Prerequisites", "### Duties\nBefore you begin any recovery:"])
    func stepsDueFirstJoinEachProcedureFromAnIntroduction(lead: String) throws {
        let body = "## Overview\n\(lead)\n1. Call Ada\n## Disk loss\n1. Swap\n## Site loss\n1. Move"
        let id = lead.contains("Duties") ? "duties" : "prerequisites"
        #expect(try outline(of: draft(body)) == "disk-loss: \(id) swap; site-loss: \(id) move")
    }

    @Test func sectionOfAnotherDocumentIsNotResolvedHere() throws {
        #expect(
            try !draft("## 1. Disk loss\n1. Follow keys.md §2\n## 2. Site loss\n1. Move").plan.contains("For reference")
        )
    }
}
