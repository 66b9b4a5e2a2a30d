import Domain
import Testing

@testable import Decision

struct DrillClockTests {
    @Test(arguments: [(365, true), (1, false)]) func runFromAFastClockPostponesNoDrill(daysAhead: Int, isDue: Bool) {
        let drill = Drill(id: "weekly", scenario: "restore-test", every: .seconds(7 * 86_400))
        let now = Timestamp(milliseconds: 1_795_396_303_250)
        var history = DrillHistory(plannedAt: now)
        history.begin("shop-1", at: now + .seconds(daysAhead * 86_400))
        history.succeededAt = history.last?.beganAt
        let corrected = history.corrected(for: drill, at: now)
        #expect((corrected.dueAt(drill) <= now) == isDue)
        #expect(corrected.overdueAt(drill) <= now + drill.every * 2)
    }
}
