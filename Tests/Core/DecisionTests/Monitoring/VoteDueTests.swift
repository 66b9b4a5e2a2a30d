import Domain
import Testing

struct VoteDueTests {
    @Test func onlyGrantsThatAProposalAwaitsCauseAnExtraTick() {
        let terms = LeaseTerms(ttl: .seconds(2), fenceTimeout: .seconds(1))
        var bench = LeaderBench(longestTerms: terms)
        #expect(bench.timeToVote(within: .seconds(10)) == nil)
        bench.open(proposal: 1)
        #expect(bench.timeToVote(within: .seconds(10)) == terms.maxHold)
        #expect(bench.timeToVote(within: .seconds(3)) == nil)
        bench.run(for: .seconds(4))
        #expect(bench.timeToVote(within: .seconds(10)) == nil)
    }
}
