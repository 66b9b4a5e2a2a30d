import Domain
import Testing

@testable import Decision
@testable import LeaseFixtures

/// The controllers' own delay must neither add to the data loss nor hide any (safety contract, 3.2).
struct EndedGrantsTests {
    private var grants = EndedGrants()

    init() { grants.note([:], at: .at(10)) }

    /// The publisher's clock is far ahead.
    private mutating func see(expiry: Double?, published: Double = 0, at now: Double) -> Instant? {
        var publication = Publication(number: 1, opinions: [], withoutGrant: ["app"])
        publication.grantExpiries = expiry.map {
            GrantExpiries(times: ["app": .at(5000 + $0)], publishedAt: .at(5000 + published))
        }
        grants.note(["c2": publication], at: .at(now))
        return grants.ends(of: "app", trusting: ["c2"])["c2"]
    }

    @Test mutating func aLatePublicationAddsOnlyTheClockError() {
        #expect(see(expiry: 20, published: 121, at: 121) == .at(22), "101 s on a fast clock are 99 s on a slow one")
    }

    @Test mutating func aGapInTheSnapshotsForgetsOnlyWhatHasNoTime() {
        #expect(see(expiry: 20, published: 20, at: 20) == .at(20))
        grants.noteGap()
        #expect(see(expiry: 20, published: 20, at: 200) == .at(20))
        #expect(see(expiry: nil, at: 210) == .at(210))
        #expect(see(expiry: nil, at: 220) == .at(210))
        grants.noteGap()
        #expect(see(expiry: nil, at: 300) == .at(300))
    }

    @Test mutating func aGrantBetweenTwoPublicationsCounts() {
        _ = see(expiry: 20, published: 20, at: 20)
        #expect(see(expiry: 90, published: 90, at: 91) == .at(91))
        grants.note(["c2": Publication(number: 2, opinions: [], withoutGrant: [])], at: .at(95))
        #expect(grants.ends(of: "app", trusting: ["c2"]).isEmpty)
    }

    @Test mutating func anImplausibleTimeCountsFromNow() {
        #expect(see(expiry: 20, published: 1e12, at: 50) == .at(50))
    }

    @Test mutating func nothingEndsBeforeTheControllerSetWasFirstSeen() {
        #expect(see(expiry: 1, published: 50, at: 50) == .at(10))
    }

    @Test func aGrantorRemembersTheExpiryOfAHolderThatItHasDropped() throws {
        var bench = GrantorBench.granting()
        bench.report(1, at: 100)
        let expiry = try #require(bench.grantor.grantsEnd)
        #expect(expiry == .at(100) + Sample.terms.maxHold)
        bench.report(1, by: AgentProcess(agent: "standby", process: 1), region: Sample.west, at: 200)
        #expect(bench.grantor.grantsEnd == expiry)
    }

    @Test func writesWithoutLeasesEndNoEarlierThanLeasesBegin() {
        var bench = GrantorBench.granting()
        bench.handle(.guardingChanged(.nothing), at: 10)
        bench.handle(.guardingChanged(.leases(Sample.terms, handOver: Sample.handOver)), at: 100)
        #expect(bench.grantor.grantsEnd == .at(100))
    }

    @Test func aControllerPublishesTheExpiryOnceAndKeepsItAcrossAStoreOutage() throws {
        var bench = LeaderBench()
        bench.answer(for: .seconds(2), leader: "c1")
        let own = try #require(bench.published)
        #expect(own.grantExpiries?.times["app"] != nil)
        bench.show(own, of: "c1")
        bench.show(own, of: "c2")
        bench.answer(for: .seconds(2), leader: "c1")
        let ended = try #require(bench.writesEnded)
        #expect(bench.published == own)
        bench.run(for: .seconds(120))
        bench.answer(for: .seconds(2), leader: "c1")
        #expect(bench.writesEnded == ended)
    }

    @Test func aCommitTrustsOnlyThePublishedTimesOfVoters() throws {
        var bench = LeaderBench()
        bench.answer(for: .seconds(2), leader: "c1")
        let own = try #require(bench.published)
        for controller: ControllerID in ["c1", "c2"] { bench.show(own, of: controller) }
        let ended = try #require(bench.writesEnded)
        bench.run(for: .seconds(120))
        bench.open(proposal: 1)
        bench.show(votesOf: ["c1", "c2"])
        #expect(bench.writesEnded == ended)
        bench.show(votesOf: ["c1", "c3"])
        #expect(try #require(bench.writesEnded) >= ended + .seconds(120), "c2 may have granted during the outage")
    }

    @Test func aControllerThatGrantedAgainVotesOnlyAfterItsCorrectionIsStored() throws {
        var bench = LeaderBench(longestTerms: Sample.terms)
        bench.answer(for: .seconds(20), leader: "c1")
        let stale = try #require(bench.published)
        bench.show(stale, of: "c1")
        bench.grantLease(to: "a1")
        bench.answer(for: .seconds(20), leader: "c1")
        try #require(bench.published?.grantExpiries?.times != stale.grantExpiries?.times)
        bench.open(proposal: 1, cause: .failover(Attribution(by: "ada", reason: "test")))
        bench.answer(for: .seconds(2), leader: "c1")
        #expect(!bench.hasVoted)
        bench.show(try #require(bench.published), of: "c1")
        #expect(bench.hasVoted)
    }
}
