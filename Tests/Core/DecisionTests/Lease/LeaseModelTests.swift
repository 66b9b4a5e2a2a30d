import Domain
import Testing

/// Safety contract, 3.1 as a whole: the real lease holders and grantors in a model with every fault that the contract
/// allows for.
struct LeaseModelTests {
    /// The first ones, and those that were the first to find a clause that had been left out.
    private static let seeds: [UInt64] =
        Array(0..<60) + [62, 65, 73, 85, 88, 91, 96, 118, 146, 177, 232, 364, 665, 892]

    @Test func noTwoRegionsCanWriteAtOnceAndWritesComeBackWhenAllIsCalm() {
        var total = LeaseStatistics()
        for seed in Self.seeds {
            let world = LeaseWorld(seed: seed)
            world.run()
            total = total + world.statistics
            if let violation = world.violation { Issue.record("seed \(seed): \(violation)\n\(Self.trace(of: seed))") }
        }
        expectThatMuchHappened(total)
    }

    /// Rule 6: controllers stop by plan too, and others remove their last grants from the store when those have expired.
    @Test func lastGrantsThatOthersHaveTimedLetNoTwoRegionsWrite() {
        let handOver = LeaseTerms(ttl: .seconds(12), fenceTimeout: .seconds(3))
        var total = LeaseStatistics()
        for seed in 0..<40 as Range<UInt64> {
            let world = LeaseWorld(seed: seed, handOver: handOver)
            world.run()
            total = total + world.statistics
            if let violation = world.violation {
                Issue.record("seed \(seed): \(violation)\n\(Self.trace(of: seed, handOver: handOver))")
            }
        }
        #expect(total.lastGrants > 40 && total.expiredHandOvers > 20 && total.commits > 40, "\(total)")
    }

    /// A run in which nothing happens is safe, and proves nothing.
    private func expectThatMuchHappened(_ total: LeaseStatistics) {
        #expect(total.commits > 300)
        #expect(total.opens > 300)
        #expect(total.confirmedVotes > 150)
        #expect(total.waitedVotes > 500)
        #expect(total.withdrawals > 80)
        #expect(total.closedProposals > 100)
        #expect(total.inheritedLeases > 4)
        #expect(total.controllerCrashes > 200)
        #expect(total.agentCrashes > 200)
    }

    @Test func equalSeedsGiveEqualHistories() {
        #expect(Self.trace(of: 7) == Self.trace(of: 7))
    }

    /// The last events of a seed, for the failure message.
    private static func trace(of seed: UInt64, handOver: LeaseTerms? = nil) -> String {
        let world = LeaseWorld(seed: seed, handOver: handOver, isTracing: true)
        world.run()
        return world.trace.suffix(60).joined(separator: "\n")
    }
}
