import Domain
import Testing

@testable import PostgreSQL
@testable import PostgresDriver

/// What a move compares of its source and its target (safety contract, 3.20).
@Suite struct ClientActivityTests {
    private func promoted(_ event: @escaping @Sendable (inout Round) -> Void) -> Story {
        Story("promoted", event, always: { if $0.second < 0 { $0.sample.isStandby = true } })
    }

    @Test func steadyCommitsEndSoonAfterTheLastOne() {
        let story = Story("idle") { $0.idle() }
        #expect(story.activity(at: -5) == ClientActivity(committed: ["shop"], steady: ["shop"], writers: ["shop"]))
        #expect(story.activity(at: 10) == ClientActivity(committed: ["shop"], writers: ["shop"]))
    }

    @Test func countersFromBeforeThePromotionProveNoCommit() {
        let story = promoted { $0.idle() }
        #expect(story.activity(at: -5) == nil && story.activity(at: 55) == ClientActivity())
        #expect(story.activity(at: 60)?.committed == ["shop"] && story.activity(at: 60)?.steady == [])
    }

    @Test(arguments: [true, false]) func onlyARoleWithoutSessionsIsRefused(disconnects: Bool) {
        let story = promoted {
            $0.idle()
            $0.refuse(disconnects: disconnects)
        }
        #expect(story.activity(at: 5)?.refused == (disconnects ? ["shop"] : []))
        #expect(story.activity(at: 60)?.refused == [] && story.activity(at: 85)?.suspect == ["shop"])
    }
}
