import Domain
import OperatorAPI
import Runbook
import Testing

@testable import Decision

/// An RTO is met only if it is met however early the outage began (safety contract, 3.13).
@Suite struct LastHealthyTests {
    @Test(arguments: [Fencing.lease, .none])
    func anObservedOutageHasOneRecoveryTime(fencing: Fencing) throws {
        let cluster = Cluster.serving(rto: 30, fencing: fencing)
        cluster.kill("a")
        let rto = try cluster.recover().rto
        #expect(rto.atLeast == nil && rto.claim.isConfirmed)
    }

    @Test(arguments: [(30, ObjectiveFigure.Result.notMeasured), (3600, .met), (2, .missed)])
    func stalledControllersBlockWritesBeforeTheRegionFails(objective: Int, result: ObjectiveFigure.Result) throws {
        let cluster = Cluster.serving(rto: objective)
        let stalledAt = cluster.wall
        cluster.stallController {
            cluster.run(for: .seconds(40))
            #expect(cluster.agents.values.allSatisfy { !$0.mayWrite })
            cluster.kill("a")
            cluster.run(for: .seconds(3))
        }
        let (rto, servedAt) = try cluster.recover()
        #expect(rto.result == result && rto.claim.isConfirmed == (result == .met))
        let atLeast = try #require(rto.atLeast)
        #expect(atLeast < .seconds(30))
        let history = try #require(cluster.recoveries.first)
        #expect(history.took == rto.measured ?? atLeast && history.atLeast == atLeast)
        guard result == .met, let longest = rto.measured else { return }
        #expect((Duration.zero ... .seconds(2)).contains(longest - (servedAt - stalledAt)), "\(longest)")
    }

    @Test func queuedReportsDoNotShowThatAFenceWasStillOpen() throws {
        let cluster = Cluster.serving(rto: 3600)
        let delayedAt = cluster.wall
        cluster.messageDelay = .seconds(20)
        cluster.run(for: .seconds(10))
        try #require(cluster.agents.values.allSatisfy { !$0.mayWrite })
        cluster.kill("a")
        cluster.run(for: .seconds(25))
        cluster.messageDelay = .milliseconds(10)
        let (rto, servedAt) = try cluster.recover()
        #expect(try #require(rto.measured) >= servedAt - delayedAt)
    }

    @Test func reportsThatWaitedOutAStallProveNothingWithoutLeasesEither() throws {
        let cluster = Cluster.serving(rto: 30, fencing: .none)
        cluster.stallController {
            cluster.run(for: .seconds(5))
            cluster.kill("a")
            cluster.run(for: .seconds(40))
            cluster.restartAgents(in: ["b", "c"])
            cluster.run(for: .seconds(2))
        }
        let rto = try cluster.recover().rto
        #expect(rto.result == .notMeasured && rto.atLeast != nil)
    }

    @Test func nobodyKnowsTheStartAfterControllersAndObserversHaveRestarted() throws {
        let cluster = Cluster.serving(rto: 30)
        cluster.killController()
        cluster.kill("a")
        cluster.run(for: .seconds(50))
        cluster.restartAgents(in: ["b", "c"])
        cluster.restartController()
        cluster.run(for: .seconds(15))
        try #require(cluster.verdict("a") == .unknown)
        _ = cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: "b", reason: "test")))
        let rto = try cluster.recover().rto
        #expect(rto.result == .notMeasured && rto.atLeast != nil && !rto.claim.isConfirmed)
    }

    @Test(arguments: [true, false])
    func aManualFailoverWithoutAVerdictCountsFromTheLastReport(isLost: Bool) throws {
        var plan = Plan.example()
        plan.regions.removeLast()
        plan.objectives.rto = .seconds(30)
        let cluster = Cluster(settings: ControllerSettings(id: "c1", region: "b"))
        cluster.serving = ["a", "b"]
        for region in ["a", "b"] as [RegionID] { cluster.addAgent(AgentID("\(region)1"), in: region) }
        cluster.apply(plan)
        cluster.run(for: .seconds(45))
        var request = MoveRequest(kind: .failover, application: "app", target: "b", reason: "test")
        if isLost {
            cluster.kill("a")
            request.stoppedRegion = "a"
        }
        cluster.run(for: .seconds(50))
        try #require(cluster.verdict("a") == .healthy)
        // The execution that finishes the move has to count from the same time.
        cluster.agents["b1"]?.hookEnding = .failed(exitCode: 1, summary: "no")
        _ = cluster.ask(.move(request))
        try #require(cluster.run(atMost: .seconds(20)) { cluster.epoch == 2 } != nil)
        cluster.run(for: .seconds(1))
        _ = cluster.ask(.abort("app-1", reason: "enough"))
        cluster.run(for: .seconds(2))
        try #require(cluster.epoch == 2 && cluster.dnsRegion != "b")
        cluster.agents["b1"]?.hookEnding = .succeeded(outputs: [:])
        _ = cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: "b", reason: "again")))
        let rto = try cluster.recover().rto
        #expect(rto.result == (isLost ? .notMeasured : .met) && (rto.atLeast != nil) == isLost)
    }

    enum DatabaseFault: CaseIterable {
        case failedProbes, briefPass, restartedAgents, blockedClients, refusedWrites, oneAgentsProbes
    }

    @Test(arguments: DatabaseFault.allCases, [MoveRequest.Kind.failover, .switchover, nil])
    func aDatabaseThatFailedInAHealthyRegionStartsTheRange(fault: DatabaseFault, move: MoveRequest.Kind?) throws {
        var plan = Plan.example().adding("db", "postgres", with: ["database": "main"])
        plan.objectives.rto = .seconds(30)
        let hooks = DatabaseAction.allCases.flatMap { $0.hooks(for: "main") }
        let cluster = Cluster.healthy(plan, more: ["a1": hooks, "a2": hooks, "b1": hooks])
        cluster.introduce("a1") {
            $0.databases = [DatabaseDescription(name: "main", application: "app", takesWrites: true)]
        }
        cluster.run(for: .seconds(30))
        switch fault {
        case .failedProbes, .briefPass, .restartedAgents: cluster.failingOn = ["a1": "db", "a2": "db"]
        case .oneAgentsProbes: cluster.failingOn = ["a2": "db"]
        case .refusedWrites: cluster.introduce("a1") { $0.databases[0].takesWrites = false }
        case .blockedClients:
            cluster.introduce("a1") {
                $0.symptoms = [Symptom(.database("main"), .outage, summary: "locked", evidence: [])]
            }
        }
        // An agent reports blocked clients long after they were first affected.
        cluster.run(for: .seconds(fault == .blockedClients ? 1 : 40))
        if fault == .briefPass {
            cluster.failingOn = [:]
            cluster.run(for: .seconds(2))
            cluster.failingOn = ["a1": "db", "a2": "db"]
        }
        if fault == .restartedAgents { cluster.restartAgents(in: ["a"]) }
        cluster.run(for: .seconds(8))
        try #require(cluster.verdict("a") == .healthy)
        if let move {
            let answer = cluster.ask(.move(MoveRequest(kind: move, application: "app", target: "b", reason: "test")))
            try #require(answer?.outcome == .done, "\(answer?.message ?? "")")
        } else {
            cluster.kill("a")
        }
        #expect(try cluster.recover().rto.result == (fault == .oneAgentsProbes ? .met : .notMeasured))
    }

    @Test func aDatabaseThatHasRecoveredIsNoPartOfALaterOutage() throws {
        let hooks = DatabaseAction.allCases.flatMap { $0.hooks(for: "main") }
        let plan = Plan.example().adding("db", "postgres", with: ["database": "main"])
        let cluster = Cluster.healthy(plan, more: ["a1": hooks, "a2": hooks, "b1": hooks])
        cluster.failingOn = ["a1": "db", "a2": "db"]
        cluster.run(for: .seconds(10))
        cluster.failingOn = [:]
        cluster.run(for: .seconds(12))
        cluster.kill("a")
        #expect(try cluster.recover().rto.atLeast == nil)
    }

    @Test func aStallLongBeforeAnOutageIsNoPartOfIt() throws {
        let cluster = Cluster.serving(rto: 30)
        cluster.stallController { cluster.run(for: .seconds(3)) }
        cluster.run(for: .seconds(30))
        cluster.kill("a")
        #expect(try cluster.recover().rto.atLeast == nil)
    }

    @Test func aLeaderThatStartsDuringAnObservedOutageAddsNoDoubt() {
        let time = Timestamp(milliseconds: 1_700_000_000_000)
        let observed = OutageStart(firstSymptom: time, lastHealthy: nil)
        let later = OutageStart(firstSymptom: time + .seconds(60), lastHealthy: time + .seconds(-600))
        #expect(later.continuing(observed) == observed)
    }
}

extension Cluster {
    /// Healthy for longer than the shorter objectives, so that the journal's last verdict proves none of them.
    fileprivate static func serving(rto: Int, fencing: Fencing = .lease) -> Cluster {
        var plan = Plan.example()
        (plan.objectives.rto, plan.fencing) = (.seconds(rto), fencing)
        let cluster = Cluster()
        cluster.serving = ["a", "b"]
        for region in plan.regions.map(\.id) {
            cluster.addAgent(AgentID("\(region)1"), in: region, guarding: fencing == .none ? nil : "app")
        }
        cluster.apply(plan)
        cluster.run(for: .seconds(45))
        return cluster
    }

    fileprivate var recoveries: [ObjectivesHistoryView.Recovery] {
        if case .objectivesHistory(let view)? = ask(.objectivesHistory("app"))?.body { view.recoveries } else { [] }
    }

    fileprivate func restartAgents(in regions: [RegionID]) {
        for id in agents.keys.sorted() where regions.contains(where: { $0 == agents[id]?.region }) {
            kill(agent: id)
            revive(agent: id)
        }
    }

    fileprivate func recover() throws -> (rto: ObjectiveFigure, servedAt: Timestamp) {
        try #require(run(atMost: .seconds(90)) { dnsRegion == "b" } != nil)
        let servedAt = wall
        run(for: .seconds(10))
        let state = try #require(controller.cluster.applications["app"])
        return (try #require(controller.cluster.presentMove(of: state)?.judgement?.rto), servedAt)
    }
}
