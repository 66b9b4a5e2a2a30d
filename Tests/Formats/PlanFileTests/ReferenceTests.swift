import TestSupport
import Testing

@Suite struct ReferenceTests {
    @Test func theGuideListsEveryKeyAndKind() throws {
        try Golden(in: "deploy/guide").check(PlanReference.text, against: "reference/plan.md")
    }
}
