import Domain
import Glibc
import Host
import Testing

struct SystemTimeTests {
    private let time = SystemTime()

    @Test func aSleepNeverEndsEarly() async throws {
        let goal = time.now.instant.advanced(by: .milliseconds(30))
        try await time.sleep(until: goal)
        #expect(time.now.instant >= goal)
    }

    @Test func aSleepUntilThePastReturnsAtOnce() async throws {
        let before = time.now.instant
        try await time.sleep(until: .boot)
        #expect(time.now.instant - before < .seconds(60))
    }

    @Test func aCancelledSleepEnds() async {
        let before = time.now.instant
        await withTaskGroup { group in
            group.addTask { try? await time.sleep(until: before.advanced(by: .seconds(600))) }
            group.cancelAll()
        }
        #expect(time.now.instant - before < .seconds(60))
    }

    @Test func suspensionIsTheDifferenceOfTheTwoClocks() {
        func awake() -> Duration {
            var monotonic = timespec()
            clock_gettime(CLOCK_MONOTONIC, &monotonic)
            return .seconds(monotonic.tv_sec) + .nanoseconds(monotonic.tv_nsec)
        }
        // No two clocks are read at the same moment: the difference lies between one that is too small and one that is too large.
        let (before, awakeBefore) = (time.instant.sinceBoot, awake())
        let suspended = time.suspended
        #expect(suspended >= max(.zero, before - awake()))
        #expect(suspended <= time.instant.sinceBoot - awakeBefore)
    }

    @Test func theBootIDIsTheSameAsLongAsTheHostRuns() throws {
        #expect(try BootID.current() == BootID.current())
        #expect(try BootID.current().description.count == 36)
    }
}
