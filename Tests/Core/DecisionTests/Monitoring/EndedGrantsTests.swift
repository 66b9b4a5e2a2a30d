import Domain
import Testing

@testable import Decision
@testable import LeaseFixtures

/// The controllers' own delay must neither add to the data loss nor hide any (safety contract, 3.2).
struct EndedGrantsTests {
    private var grants = EndedGrants()

    init() { grants.note([:], at: .at(10)) }

    /// The publisher's clock is far ahead.
    private mutating func see(expiry: Double, published: Double, at now: Double) -> Instant? {
        let expiries = GrantExpiries(times: ["app": .at(5000 + expiry)], publishedAt: .at(5000 + published))
        grants.note(["c2": expiries], at: .at(now))
        return grants.ends(of: "app", among: ["c2"])["c2"]
    }

    @Test mutating func aLatePublicationAddsOnlyTheClockError() {
        #expect(see(expiry: 20, published: 121, at: 121) == .at(22), "101 s on a fast clock are 99 s on a slow one")
    }

    @Test mutating func aPublicationThatIsSeenAgainKeepsItsTime() {
        #expect(see(expiry: 20, published: 20, at: 20) == .at(20))
        #expect(see(expiry: 20, published: 20, at: 200) == .at(20))
    }

    @Test mutating func aPermitEndsWhenItsRecordIsFirstSeenWhateverItsWallTime() {
        let (first, second) = (Timestamp(milliseconds: 9000), Timestamp(milliseconds: 1000))
        for now in [50.0, 60] { grants.noteEndOfPermit(for: "app", recordedAt: first, at: .at(now)) }
        #expect(grants.endOfPermit(for: "app", recordedAt: first) == .at(50))
        #expect(grants.endOfPermit(for: "app", recordedAt: second) == nil)
        grants.noteEndOfPermit(for: "app", recordedAt: second, at: .at(70))
        #expect(grants.endOfPermit(for: "app", recordedAt: second) == .at(70))
    }

    @Test mutating func aGrantBetweenTwoPublicationsCounts() {
        _ = see(expiry: 20, published: 20, at: 20)
        #expect(see(expiry: 90, published: 90, at: 91) == .at(91))
        grants.note([:], at: .at(95))
        #expect(grants.ends(of: "app", among: ["c2"]).isEmpty)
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
        #expect(bench.writesEnded == nil, "c2 may have granted again, together with c3")
        bench.show(votesOf: ["c1", "c2", "c3"])
        #expect(bench.writesEnded == ended)
    }

    @Test func aLateFailoverWaitsForTheVoteThatBoundsItsLoss() throws {
        let cluster = Cluster.withPostgres()
        cluster.addPeers(["c2": ControllerPlace(region: "b"), "c3": ControllerPlace(region: "b")], beside: "c")
        cluster.peers["c3"]?.publishesExpiries = false
        cluster.run(for: .seconds(20))
        cluster.isStoreAnswering = false
        cluster.kill("a")
        cluster.run(for: .seconds(120))
        cluster.isStoreAnswering = true
        var application: ApplicationSnapshot? { cluster.store.snapshot.applications["app"] }
        _ = try #require(cluster.run(atMost: .seconds(30)) { application?.votes["c1"] != nil })
        func vote(as controller: ControllerID) throws {
            var vote = try #require(application?.votes["c1"])
            vote.controller = controller
            cluster.changeSnapshot { $0.applications["app"]?.votes[controller] = vote }
            cluster.run(for: .seconds(5))
        }
        try vote(as: "c3")
        #expect(cluster.epoch == 1 && application?.openProposal?.number == 1)
        try vote(as: "c2")
        #expect(cluster.epoch == 2)
    }

    @Test func controllerWithoutPublishedTimesCountsAsStillGranting() throws {
        var bench = LeaderBench()
        bench.answer(for: .seconds(2), leader: "c1")
        bench.show(try #require(bench.published), of: "c1")
        bench.show(Publication(number: 1, opinions: [], withoutGrant: ["app"]), of: "c2")
        #expect(bench.writesEnded == nil)
    }

    /// The store has missed both the expiry and its retraction, so it seems to show the newest publication.
    @Test func aRetractionIsRepeatedUntilItIsStored() throws {
        var bench = LeaderBench(longestTerms: Sample.terms)
        /// Long enough for the verdicts to settle, whose changes are published too.
        func keepGranting() {
            for _ in 1...60 {
                bench.grantLease(to: "a1")
                bench.answer(for: .milliseconds(500), leader: "c1")
            }
        }
        for _ in 1...2 {
            bench.answer(for: .seconds(20), leader: "c1")
            keepGranting()
        }
        let stored = try #require(bench.published)
        bench.show(stored, of: "c1")
        bench.answer(for: .seconds(20), leader: "c1")
        try #require(stored.grantExpiries == nil && bench.published?.grantExpiries != nil)
        keepGranting()
        let lost = try #require(bench.published)
        keepGranting()
        let repeated = try #require(bench.published)
        for var publication in [lost, repeated] {
            publication.number = stored.number
            try #require(publication == stored)
        }
        #expect(repeated.number > lost.number + 20, "once a second")
        bench.show(repeated, of: "c1")
        keepGranting()
        #expect(bench.published == repeated)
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
