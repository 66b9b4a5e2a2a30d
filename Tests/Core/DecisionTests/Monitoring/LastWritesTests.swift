import Domain
import Testing

@testable import Decision
@testable import LeaseFixtures

/// When a lost region has written for the last time: a lease needs grants of a majority (safety contract, 3.1).
struct LastWritesTests {
    private static func ended(
        _ moments: [ControllerID: Double],
        set: ControllerSetDescription = ControllerSetDescription(version: 1, members: ["c1", "c2", "c3"])
    ) -> Instant? {
        set.writesEnded(after: moments.mapValues { .at($0) })
    }

    @Test func theRestMustBeNoMajority() {
        #expect(Self.ended([:]) == nil)
        #expect(Self.ended(["c1": 10]) == nil, "two may still grant")
        #expect(Self.ended(["c1": 10, "c3": 20]) == .at(20))
        #expect(Self.ended(["c1": 10, "c3": 20, "c2": 30]) == .at(20))
    }

    @Test func whileTheSetChangesNothingIsCertain() {
        let set = ControllerSetDescription(version: 2, members: ["c1"], outgoing: ["c1", "c2", "c3"])
        #expect(Self.ended(["c1": 10, "c2": 10, "c3": 10], set: set) == nil)
    }
}
