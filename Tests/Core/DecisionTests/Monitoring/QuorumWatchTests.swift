import Decision
import Domain
import OperatorAPI
import Testing

/// Safety contract, 3.5: operators are paged when nothing can be decided, and the journal has it afterwards.
struct QuorumWatchTests {
    private func bench() -> LeaderBench {
        var bench = LeaderBench()
        bench.answer(for: .seconds(60), leader: "c1")
        return bench
    }

    private func incidents(_ bench: LeaderBench) -> [String] {
        bench.records.compactMap { if case .incident = $0 { $0.summary } else { nil } }
    }

    @Test func withAStoreAndALeaderThereIsNoPage() {
        #expect(bench().cries.isEmpty)
    }

    @Test func aStoreThatIsSilentForLongIsPagedOnceWithoutIt() {
        var bench = bench()
        bench.run(for: .seconds(19))
        #expect(bench.cries.isEmpty)
        bench.run(for: .seconds(60))
        #expect(bench.cries.map(\.deduplicationKey) == ["holdfast/quorum"])
        #expect(bench.cries.first?.severity == .page)
        #expect(bench.cries.first?.details.first?.contains("the coordination store does not answer") == true)
    }

    @Test func theStoresOwnReasonIsReported() {
        var bench = bench()
        bench.refuse(because: "no space on the disk of /srv")
        bench.run(for: .seconds(60))
        let reason = "the coordination store does not answer: no space on the disk of /srv"
        #expect(bench.cries.first?.details.first?.contains(reason) == true, "\(bench.cries)")
    }

    @Test func everyControllerPagesAboutAMissingLeader() {
        var bench = bench()
        bench.loseLeadership()
        bench.answer(for: .seconds(19), leader: nil)
        #expect(bench.cries.isEmpty)
        bench.answer(for: .seconds(3), leader: nil)
        #expect(bench.cries.first?.details.first?.contains("no controller leads") == true)
        bench.answer(for: .seconds(1), leader: "c2")
        #expect(bench.cries.map(\.severity) == [.page, .resolved])
    }

    @Test func aShortSilenceIsForgotten() {
        var bench = bench()
        for _ in 0..<5 {
            bench.run(for: .seconds(15))
            bench.answer(for: .seconds(1), leader: "c1")
        }
        #expect(bench.cries.isEmpty)
    }

    @Test func theNextLeaderJournalsTheTimeWithoutAQuorum() {
        var bench = bench()
        bench.run(for: .seconds(40))
        bench.answer(for: .seconds(1), leader: "c1")
        let reported = incidents(bench)
        #expect(reported.count { $0.contains("no decisions possible") } == 1, "\(reported)")
        #expect(reported.contains { $0.contains("on-call was paged without the store") })
        #expect(bench.cries.map(\.severity) == [.page, .resolved])
    }

    @Test func statusSaysThatNothingCanBeDecided() throws {
        var bench = bench()
        bench.run(for: .seconds(31))
        guard case .status(let view)? = bench.ask(.status)?.body else { throw Failure() }
        #expect(view.undecided?.reason == "the coordination store does not answer")
        #expect(view.undecided.map { $0.since < view.at } == true)
    }

    /// Operators are paged later. Until then, no client may be sent to a leader that may be dead.
    @Test func aSilentStoreLeavesTheLeaderUnknownAfterSomeSeconds() throws {
        var bench = bench()
        bench.run(for: .seconds(4))
        #expect(bench.ask(.status)?.outcome == .done)
        bench.run(for: .seconds(2))
        let answer = bench.ask(.status)
        guard case .status(let view)? = answer?.body else { throw Failure() }
        #expect(answer?.outcome == .noQuorumOrLeader)
        #expect(answer?.message.contains("the coordination store does not answer") == true)
        #expect(view.leader == nil && view.leaderSince == nil)
        #expect(view.undecided?.lastLeader == "c1")
        #expect(view.undecided?.lastLeaderHeardAt.map { $0 < view.at } == true)
        #expect(view.controllers.allSatisfy { !$0.isLeader })
        #expect(bench.ask(.controllers)?.outcome == .noQuorumOrLeader)
        #expect(
            bench.ask(.someAgents(AgentFilter()))?.outcome == .done,
            "what has nothing to do with leading is told as ever"
        )
    }

    @Test func theStatusNamesASilenceBeforeAnythingFollowsFromIt() throws {
        var bench = bench()
        bench.answer(ago: .seconds(0))
        bench.run(for: .seconds(1))
        guard case .status(let early)? = bench.ask(.status)?.body else { throw Failure() }
        bench.run(for: .seconds(2))
        guard case .status(let view)? = bench.ask(.status)?.body else { throw Failure() }
        #expect(early.storeSilentSince == nil && view.storeSilentSince == view.at + .seconds(-3))
        #expect(view.undecided == nil && view.leader == "c1")
    }

    @Test func theSilenceCountsFromWhenTheStoreWasLastHeard() {
        var bench = bench()
        bench.run(for: .seconds(4))
        bench.answer(ago: .seconds(4))
        bench.run(for: .seconds(1))
        #expect(bench.ask(.status)?.outcome == .noQuorumOrLeader)
    }

    @Test func aFollowerWithoutItsStoreNamesNoLeader() {
        var bench = bench()
        bench.loseLeadership()
        bench.answer(for: .seconds(10), leader: "c2")
        let request = OperatorCommand.freeze(application: nil, reason: "storm", duration: nil)
        #expect(bench.ask(request)?.message == "c1 does not lead; ask c2, which leads")
        bench.run(for: .seconds(6))
        let message = bench.ask(request)?.message ?? ""
        #expect(message.contains("the coordination store does not answer, since"), "\(message)")
        #expect(message.contains("last leader: c2"), "\(message)")
    }

    private struct Failure: Error {}
}
