import Domain
import Testing

@testable import Decision

/// Safety contract, 3.1 rule 2: whose fence a controller trusts enough to grant a lease. The example's plan allows for
/// 1 s.
struct SoundFenceTests {
    @Test(
        arguments: [
            ("app", 1.0, nil, true), ("app", 1.001, nil, false), ("app", 0.5, "no watchdog", false),
            ("another", 0.5, nil, false),
        ] as [(ApplicationID, Double, String?, Bool)]
    )
    func onlyAFenceThatKeepsThePlansBoundIsSound(
        application: ApplicationID,
        bound: Double,
        defect: String?,
        isSound: Bool
    ) {
        let fence = FenceDescription(application: application, kind: "test", bound: .seconds(bound), defect: defect)
        var agent = AgentView(id: "a1", region: "a", waitingSince: .boot)
        agent.take(AgentHello(process: 1, version: "test", hooks: [], fences: [fence], ledger: "first"), at: .boot)
        #expect(agent.hasSoundFence(for: .example()) == isSound)
    }
}
