import Domain
import Testing

@testable import Runbook

struct HookAgentTests {
    /// On other hosts agents name the database too, only to probe it.
    @Test func leaseHolderOfTheServerPromotesIt() {
        let promote = DatabaseEngine.postgres.hook(.promote, for: "main")
        let agents = [
            HookAgent(id: "west-1", region: "west", hooks: [promote], ledger: nil),
            HookAgent(
                id: "west-2",
                region: "west",
                hooks: [promote, DatabaseEngine.postgres.hook(.fence, for: "main")],
                ledger: nil
            ),
            HookAgent(id: "west-3", region: "west", hooks: ["redeploy"], ledger: nil),
        ]
        let promotion = Action(uses: "postgres.promote", with: ["region": "west", "database": "main"])
        #expect(agents.agent(for: promotion)?.id == "west-2")
        #expect(Array(agents.prefix(1)).agent(for: promotion)?.id == "west-1")
        let hook = Action(uses: "hook", with: ["region": "west", "hook": "redeploy"])
        #expect(agents.agent(for: hook)?.id == "west-3")
    }
}
