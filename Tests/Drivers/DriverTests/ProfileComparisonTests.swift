import Domain
import Testing

@testable import Driver

struct ProfileComparisonTests {
    typealias Counts = [String: UInt64]

    private func profile(_ counts: Counts, _ properties: [String] = []) -> DataProfile {
        DataProfile(at: now, counting: "rows", counts.mapValues { .init(count: $0, properties: properties) })
    }

    private func doubts(_ before: Counts?, _ copy: Counts, _ after: Counts?, isRecent: Bool = true) -> [String] {
        let (before, after) = (before.map { profile($0) }, after.map { profile($0) })
        return ProfileComparison(of: profile(copy), before: before, after: after, isRecent: isRecent).doubts
    }

    @Test func copyMustHaveWhatProductionHadBeforeAndAfter() {
        let usual: Counts = ["a": 100, "b": 100]
        #expect(doubts(usual, ["a": 100], usual) == ["it lacks b"])
        #expect(doubts(usual, ["a": 100, "b": 49], usual) == ["b has 49 rows, and in production at least 100"])
        #expect(doubts(nil, ["a": 1, "b": 1], usual) == ["it has 2 rows, and production at least 200"])
        #expect(doubts(usual, ["a": 0], [:], isRecent: false) == ["it has 0 rows, and production at least 200"])
        #expect(doubts(nil, ["a": 900, "b": 0], ["a": 900, "b": 500]).count == 1)
        #expect(doubts(nil, ["a": 0], nil) == ["it has no rows"])
    }

    @Test func ordinaryChangesOfProductionRaiseNoDoubt() {
        #expect(doubts(["a": 100], ["a": 100], ["a": 9000, "new": 100]) == [])
        #expect(doubts(["a": 9000, "old": 100], ["a": 100], ["a": 100]) == [])
        #expect(doubts(nil, ["a": 100], ["a": 300, "new": 100]) == [])
        #expect(doubts(nil, ["a": 100], ["a": 9000], isRecent: false) == [])
        #expect(doubts(["a": 100, "queue": 5], ["a": 100, "queue": 0], ["a": 1, "queue": 5]) == [])
        #expect(doubts([:], [:], [:]) == [])
    }

    @Test func tableThatIsOlderThanTheBackupMustBeInIt() {
        func doubts(_ copy: Counts, old: [String]) -> [String] {
            var after = profile(["a": 100, "b": 5])
            for name in ["a", "b"] { after.items[name]?.existed = now + .seconds(old.contains(name) ? -1 : 1) }
            return ProfileComparison(of: profile(copy), before: nil, after: after, isRecent: true, start: now).doubts
        }
        #expect(doubts(["a": 100], old: ["a", "b"]) == ["it lacks b"])
        #expect(doubts(["a": 100], old: ["a"]) == [])
        #expect(doubts(["a": 100, "renamed": 5], old: ["a", "b"]) == [])
        // a has become b, and was created again.
        #expect(doubts(["a": 100], old: ["b"]) == [])
    }

    @Test func missingPrivilegeIsSuspectWithOneProfile() {
        let production = profile(["a": 1], ["SELECT for app"])
        let comparison = ProfileComparison(of: profile(["a": 1]), before: nil, after: production, isRecent: true)
        #expect(comparison.doubts == ["a lacks SELECT for app"])
    }

    @Test func copyWithFarMoreThanProductionIsNoMatchAndNotSuspect() {
        let production = profile(["a": 10])
        let comparison = ProfileComparison(of: profile(["a": 1000]), before: nil, after: production, isRecent: true)
        #expect(
            comparison.doubts.isEmpty && comparison.remarks == ["it has at least 1000 rows, and production only 10"]
        )
    }

    @Test func lostProductionIsNoComparison() {
        let comparison = ProfileComparison(of: profile(["a": 1]), before: nil, after: profile([:]), isRecent: true)
        #expect(!comparison.isCompared && comparison.doubts == [])
    }
}
