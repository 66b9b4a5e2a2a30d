import Domain
import OperatorAPI
import Testing

@testable import Decision

struct OverloadTests {
    @Test func aBusyControllerWarnsAndAnOverloadedOneFailsReadyAndPages() throws {
        let cluster = Cluster.healthy()
        func readiness(under load: ControllerLoad) -> ReadinessView? {
            cluster.handle(.loadChanged(load))
            cluster.run(for: .seconds(30))
            guard case .readiness(let views)? = cluster.ask(.ready)?.body else { return nil }
            return views.first
        }
        let busy = try #require(readiness(under: .high))
        #expect(busy.notes?.contains { $0.contains("is busy") } == true)
        #expect(!busy.obstacles.contains { $0.code == .controllerFaulty })
        #expect(readiness(under: .overloaded)?.obstacles.contains { $0.code == .controllerFaulty } == true)
        #expect(cluster.pages.contains { $0.details.joined().contains("it is overloaded") })
        #expect(readiness(under: .normal)?.notes?.contains { $0.contains("is busy") } == false)
    }

    @Test func planApplyWarnsOfABusyFollower() {
        var bench = LeaderBench()
        bench.show(Publication(number: 1, opinions: [], health: ControllerHealth(isBusy: true)), of: "c2")
        let answer = bench.offer(.example())
        #expect(answer?.message.contains("controller c2 is busy") == true)
    }

    @Test func aStoreThatShowsAnEarlierCopyEndsTheRepetitions() throws {
        var bench = LeaderBench()
        bench.answer(for: .seconds(60), leader: "c1")
        let earlier = try #require(bench.published)
        bench.answer(for: .seconds(2), leader: "c1")
        let repeated = bench.published
        #expect(repeated?.number != earlier.number)
        bench.show(earlier, of: "c1")
        bench.answer(for: .seconds(5), leader: "c1")
        #expect(bench.published == repeated)
    }

    @Test func anAgentWhoseReportsWaitIsNotSilentButProvesNothing() {
        let start = Instant(sinceBoot: .seconds(100))
        var liveness = AgentLiveness(heardAt: start, hasReported: true)
        liveness.unreadAt = start + .seconds(9)
        #expect(!liveness.isMissing(after: .seconds(3), at: start + .seconds(10)))
        #expect(!liveness.isHeard(within: .seconds(3), at: start + .seconds(10)))
        #expect(liveness.isMissing(after: .seconds(3), at: start + .seconds(12)))
    }
}
