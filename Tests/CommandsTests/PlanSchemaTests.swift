import TestSupport
import Testing

struct PlanSchemaTests {
    @Test func thePublishedSchemaIsWhatTheCommandPrints() async throws {
        let run = try await Bench().run(["plan", "schema"])
        try Golden(below: "../../deploy").check(run.output, against: "plan.schema.json")
    }
}
