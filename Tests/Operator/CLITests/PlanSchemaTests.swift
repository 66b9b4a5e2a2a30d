import TestSupport
import Testing

@testable import OperatorFixtures

struct PlanSchemaTests {
    @Test func thePublishedSchemaIsWhatTheCommandPrints() async throws {
        let run = try await Bench().run(["plan", "schema"])
        try Golden(in: "deploy").check(run.output, against: "plan.schema.json")
    }
}
