import Decision
import Domain
import OperatorAPI
import Testing

/// The primary fails while its host and agent live (safety contract, 3.11).
@Suite struct DatabaseFailureTests {
    private func cluster(supervise: Parameter? = true, restartGrace: Duration? = .seconds(20)) -> Cluster {
        var parameters: Parameters = ["database": "main"]
        parameters["supervise"] = supervise
        var plan = Plan.postgres().adding("db", "postgres", with: parameters)
        plan.scenarios[0].when.restartGrace = restartGrace
        return Cluster.withPostgres(plan)
    }

    private func loss(of cluster: Cluster) throws -> Duration? {
        guard case .move(let view)? = try cluster.failOver("holdfast failover app --dry-run").body else { return nil }
        return view.loss?.loss
    }

    private func notes(of cluster: Cluster) throws -> [String] {
        try cluster.readiness().notes.filter { $0.hasPrefix("not covered") }
    }

    @Test func lostPrimaryFailsOverWithoutWaitingForTheRestartGrace() {
        let cluster = cluster()
        cluster.serverFaults["a"] = .lost
        let took = cluster.run(atMost: .seconds(19)) {
            #expect(cluster.writableRegions.count <= 1)
            return cluster.dnsRegion == "b"
        }
        #expect(took != nil)
    }

    @Test(arguments: [ServerFault.blocked, .recovering, .stopped])
    func applicationThatFailsWithItsServerPagesAndStays(fault: ServerFault) {
        let cluster = cluster()
        cluster.serverFaults["a"] = fault
        cluster.serving.remove("a")
        cluster.run(for: .seconds(35))
        #expect(cluster.epoch == 1 && !cluster.shown.isEmpty)
        #expect(cluster.briefing?.need == (fault == .recovering ? .patience : .action))
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" } != nil)
    }

    @Test(arguments: [ServerFault.blocked, .recovering], [true, false])
    func applicationGetsTimeToReconnectToItsServer(fault: ServerFault, reconnects: Bool) {
        let cluster = cluster(restartGrace: nil)
        cluster.serverFaults["a"] = fault
        cluster.serving.remove("a")
        cluster.run(for: .seconds(15))
        cluster.serverFaults["a"] = nil
        cluster.run(for: .seconds(20))
        #expect(cluster.epoch == 1)
        if reconnects { cluster.serving.insert("a") }
        cluster.run(for: .seconds(25))
        #expect(cluster.epoch == (reconnects ? 1 : 2))
    }

    @Test(arguments: [ServerFault.stopped, .lost, nil], [false, true])
    func verdictOfAnEarlierOutageMovesNoStoppedServer(fault: ServerFault?, isReportedLate: Bool) {
        let cluster = cluster(restartGrace: nil)
        _ = cluster.ask(.freeze(application: "app", reason: "reboot", duration: nil))
        cluster.serving.remove("a")
        cluster.run(for: .seconds(20))
        cluster.serving.insert("a")
        cluster.run(for: .seconds(5))
        _ = cluster.ask(.unfreeze(application: "app", reason: "done"))
        #expect(cluster.controller.cluster.applications["app"]?.verdicts["a"] != .healthy)
        cluster.serving.remove("a")
        if isReportedLate { cluster.run(for: Plan.postgres().detection.confirm / 2) }
        cluster.serverFaults["a"] = fault
        cluster.run(for: .seconds(30))
        #expect(cluster.epoch == (fault == .stopped ? 1 : 2))
    }

    @Test func locksThatDeadHostsLeaveHoldNoFailover() {
        let cluster = cluster()
        cluster.serverFaults["a"] = .blocked
        cluster.serving.remove("a")
        cluster.kill(agent: "a2")
        #expect(cluster.run(atMost: .seconds(40)) { cluster.dnsRegion == "b" } != nil)
    }

    @Test func lockWaitsOfAServingApplicationPageNoOne() throws {
        let cluster = cluster()
        cluster.serverFaults["a"] = .blocked
        cluster.run(for: .seconds(20))
        #expect(cluster.shown.isEmpty)
    }

    @Test func planWithoutSupervisionStaysAndReadyShowsTheFix() throws {
        let cluster = cluster(supervise: nil)
        #expect(try notes(of: cluster).map { $0.hasSuffix("add to checks.db.with: supervise: true") } == [true])
        cluster.serverFaults["a"] = .lost
        cluster.run(for: .seconds(30))
        #expect(cluster.epoch == 1)
        #expect(try notes(of: self.cluster(supervise: false)).isEmpty)
    }

    @Test func readyNamesTheRegionWhoseAgentCannotSupervise() throws {
        let cluster = cluster()
        #expect(try notes(of: cluster).isEmpty)
        cluster.unsupervised = ["b"]
        cluster.run(for: .seconds(3))
        #expect(try notes(of: cluster).map { $0.contains("no agent in b can restart") } == [true])
    }

    @Test(arguments: [5000, 5100, 4900, nil] as [Double?])
    func lossStopsGrowingAndIsZeroOnlyWithTheLastWAL(end: Double?) throws {
        let cluster = cluster(supervise: nil)
        cluster.logs["a"] = [.halted: 8, .timeline: 1]
        cluster.logs["a"]?[.finalEnd] = end
        cluster.run(for: .seconds(5))
        let first = try #require(try loss(of: cluster))
        cluster.run(for: .seconds(10))
        #expect(try loss(of: cluster) == first)
        #expect((first == .zero) == (end == 5000))
    }

    @Test func serverThatRanBetweenTwoSamplesMayHaveWrittenUntilThen() throws {
        let cluster = cluster(supervise: nil)
        cluster.logs["a"] = [.halted: 8]
        cluster.run(for: .seconds(10))
        cluster.logs["a"] = [.halted: 16]
        cluster.run(for: .seconds(3))
        #expect(try #require(try loss(of: cluster)) >= .seconds(10))
    }
}
