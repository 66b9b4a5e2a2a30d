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
        #expect(busy.notes.contains { $0.contains("is busy") })
        #expect(!busy.obstacles.contains { $0.code == .controllerFaulty })
        #expect(readiness(under: .overloaded)?.obstacles.contains { $0.code == .controllerFaulty } == true)
        #expect(cluster.pages.contains { $0.details.joined().contains("it is overloaded") })
        #expect(readiness(under: .normal)?.notes.contains { $0.contains("is busy") } == false)
    }

    @Test(arguments: ["app", "another"] as [ApplicationID])
    func readyAndPlanApplyWarnOfTheApplicationsLaggingGuardian(guarded: ApplicationID) {
        var bench = LeaderBench()
        let fence = FenceDescription(application: guarded, kind: "test", bound: .seconds(1))
        let hello = AgentHello(process: 1, version: "test", hooks: ["deploy"], fences: [fence])
        bench.handle(.agentConnected("a1", "a"))
        bench.handle(.agentMessageReceived("a1", "a", .hello(hello)))
        for number: UInt64 in 1...20 {
            let report = AgentReport(process: 1, number: ReportNumber(number), host: HostReport(loopLag: .seconds(0.4)))
            bench.handle(.agentMessageReceived("a1", "a", .report(report)))
        }
        let warning = "agent a1 is overloaded"
        func readyWarns() -> Bool? {
            guard case .readiness(let views)? = bench.ask(.ready)?.body else { return nil }
            return views.first?.notes.contains { $0.contains(warning) }
        }
        let answer = bench.offer(.example())
        #expect(answer?.message.contains(warning) == (guarded == "app"))
        #expect(readyWarns() == (guarded == "app"))
        bench.handle(.agentDisconnected("a1"))
        #expect(readyWarns() == false)
    }

    @Test func onlyLastingLagCountsAsAnAgentsOverload() {
        var lag = AgentLag()
        func isHigh(after count: Int, of sample: Duration) -> Bool {
            for _ in 0..<count { lag.note(sample) }
            return lag.isHigh
        }
        #expect(!isHigh(after: 1, of: .seconds(600)))
        #expect(!isHigh(after: 100, of: .milliseconds(200)))
        #expect(isHigh(after: 10, of: .milliseconds(400)))
        #expect(isHigh(after: 100, of: .milliseconds(200)))
        #expect(!isHigh(after: 10, of: .zero))
    }

    @Test(arguments: [true, nil]) func aControllerThatWasBusyIsNotSaidToBeDown(isBusy: Bool?) {
        let cluster = Cluster.ofThree()
        cluster.peers["c2"]?.change = { $0.isBusy = isBusy }
        cluster.run(for: .seconds(5))
        cluster.peers["c2"]?.isOnline = false
        cluster.run(for: .seconds(40))
        let remedy = "systemctl \(isBusy == true ? "status" : "start") holdfast-controller"
        #expect(cluster.briefing?.causes?.map(\.remedy?.command) == [remedy])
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
