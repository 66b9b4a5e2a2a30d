import Decision
import Domain
import OperatorAPI
import Testing

/// Safety contract, 3.13: symptoms page once, explain other alerts, and never decide anything.
@Suite struct SymptomPageTests {
    private static let lock = Symptom(
        .database("main"),
        .outage,
        summary: "writes are blocked",
        evidence: ["migration_42 holds the lock", "3 sessions wait"]
    )
    private static let archive = Symptom(
        .database("main"),
        .risk,
        summary: "archiving fails",
        evidence: ["cp: no /srv/wal"]
    )
    private static let title =
        "Customers cannot use app: the database main in a: writes are blocked (migration_42 holds the lock)"

    @Test func outageLeadsThePageTheStatusTheMapAndTheTimeline() throws {
        let cluster = Cluster.healthy()
        cluster.observe([Self.lock], on: "a1", "a2")
        #expect(cluster.shown.map(\.title) == [Self.title] && cluster.briefing?.headline == Self.title)
        #expect(cluster.shown.first?.details.filter { $0.contains("sessions wait") } == ["agent a1: 3 sessions wait"])
        #expect(cluster.shown.first?.details.contains { $0.contains("holdfast failover") } == false)
        let incident = try cluster.firstIncident()
        #expect(incident.map?["database/a/main"]?.claim?.status == .refuted)
        #expect(incident.timeline.first?.text.contains("migration_42") == true)
    }

    @Test func newLeaderFlappingAndAnotherFormDoNotPageAgain() {
        let cluster = Cluster.healthy()
        cluster.observe([Self.lock], on: "a1")
        cluster.restartController()
        for _ in 1...2 {
            cluster.observe([], on: "a1", for: 5)
            cluster.observe([Self.lock], on: "a1", for: 20)
        }
        cluster.observe([Symptom(.database("main"), .outage, summary: "logins are refused", evidence: [])], on: "a1")
        #expect(cluster.pages.map(\.severity) == [.page, .note])
    }

    @Test func anotherCausePagesWhileTheIncidentIsStillOpen() {
        let cluster = Cluster.healthy()
        cluster.observe([Self.lock], on: "a1")
        cluster.observe([], on: "a1", for: 5)
        let next = Symptom(.database("main"), .outage, summary: Self.lock.summary, evidence: ["cron holds the lock"])
        cluster.observe([next], on: "a1", for: 20)
        #expect(cluster.pages.map(\.severity) == [.page, .page] && cluster.shown.last?.title.contains("cron") == true)
    }

    @Test func onlyAnAgentThatSawItResolvesIt() throws {
        let cluster = Cluster.healthy()
        cluster.observe([], on: "b2")
        cluster.observe([Self.archive], on: "b1")
        cluster.kill(agent: "b1")
        cluster.run(for: .seconds(90))
        cluster.revive(agent: "b1")
        cluster.observe([], on: "b1", for: 65)
        #expect(try cluster.firstIncident().resolvedAt == nil, "a new process has not noticed anything yet")
        cluster.run(for: .seconds(30))
        #expect(try cluster.firstIncident().resolvedAt != nil)
    }

    @Test func outagePagesBesideARiskAndAloneEscalates() {
        var plan = Plan.example()
        plan.communications.channels.append(Channel(id: "boss", uses: "log"))
        plan.communications.escalation = [Escalation(to: ["boss"], after: .seconds(3))]
        let cluster = Cluster.healthy(plan)
        cluster.observe([Self.archive], on: "a1", for: 5)
        #expect(
            cluster.shown.map(\.title) == [
                "Customers can use app: the database main in a: archiving fails (cp: no /srv/wal)"
            ]
        )
        cluster.observe([Self.lock, Self.archive], on: "a1", for: 5)
        #expect(cluster.shown.dropFirst().map(\.title) == [Self.title, Self.title])
        #expect(cluster.notified.map(\.channel) == ["ops", "ops", "boss"])
    }

    @Test func pauseDoesNotMuteAnOutage() {
        let cluster = Cluster.healthy()
        #expect(cluster.ask(.pause(application: nil, reason: "upgrade", duration: nil))?.outcome == .done)
        cluster.run(for: .seconds(3))
        cluster.observe([Self.lock], on: "a1")
        #expect(cluster.shown.map(\.title) == [Self.title])
    }

    @Test(arguments: [true, false], [true, false])
    func uncheckedDatabaseOfASingleSitePagesOnceItStaysDown(wasWritten: Bool, isWatchOnly: Bool) {
        var plan = Plan.example()
        (plan.regions, plan.checks, plan.scenarios, plan.fencing) = ([plan.regions[0]], [], [], .none)
        plan.watchOnly = isWatchOnly
        let cluster = Cluster(settings: ControllerSettings(id: "c1", region: "a"))
        cluster.addAgent("a1", in: "a", guarding: nil)
        cluster.apply(plan)
        for takesWrites in [wasWritten, false, wasWritten, false] {
            cluster.introduce("a1") { $0.databases = [.init(name: "main", application: nil, takesWrites: takesWrites)] }
            cluster.run(for: .seconds(12))
        }
        #expect(cluster.shown.isEmpty, "a restart pages no one")
        cluster.run(for: .seconds(12))
        let expected = ["Customers cannot use app: the database main in a takes no writes"]
        #expect(cluster.shown.map(\.title) == (wasWritten ? expected : []), "a read replica never takes writes")
        cluster.introduce("a1") {
            $0.symptoms = [Symptom(.database("main"), .context, summary: "it is down", evidence: [])]
        }
        cluster.run(for: .seconds(22))
        #expect(cluster.shown.count == 1)
    }

    @Test(arguments: [("a1", "cannot"), ("b1", "can")] as [(AgentID, String)])
    func stoppedServerPagesWithoutACheck(agent: AgentID, verb: String) {
        let cluster = Cluster.healthy()
        cluster.introduce(agent) {
            $0.databases = [.init(name: "main", application: "app", takesWrites: false, startCommand: "start it")]
        }
        cluster.run(for: .seconds(25))
        #expect(
            cluster.shown.map(\.title) == [
                "Customers \(verb) use app: the database main in \(agent.rawValue.prefix(1)) is stopped"
            ]
        )
    }

    @Test func outageThatAMoveExplainsPagesOnlyIfItLasts() throws {
        let cluster = Cluster.healthy()
        cluster.observe([Self.lock], on: "b1")
        #expect(try cluster.failOver().outcome == .done)
        cluster.observe([Self.lock], on: "a1", for: 25)
        #expect(cluster.activeRegion == "b" && cluster.shown.isEmpty)
        cluster.run(for: .seconds(20))
        #expect(cluster.shown.map(\.title) == [Self.title.replacing(" in a", with: " in b")])
    }

    @Test(arguments: [("a1", 1), ("a2", 0)] as [(AgentID, Int)])
    func restoreExplainsAnOutageOnlyOnceItChangesProduction(slowAgent: AgentID, pages: Int) throws {
        let cluster = RestoreInPlaceTests.cluster()
        // a1 restores the copy, and then a2 stops the application.
        cluster.introduce("a1") { $0.hooks.removeAll { $0 == "stop" } }
        cluster.introduce("a2") { $0.hooks.append("stop") }
        cluster.agents[slowAgent]?.openHook = .running
        try RestoreInPlaceTests.run(cluster)
        cluster.run(for: .seconds(2))
        cluster.observe([Self.lock], on: "a1", for: 40)
        #expect(cluster.shown.count == pages)
    }

    @Test func haltedRunbookHidesAnOutageOnlyBriefly() throws {
        let cluster = RestoreInPlaceTests.cluster(
            RestoreInPlaceTests.plan {
                $0.runbook[2] = Step(
                    id: "switch",
                    action: Action(uses: "approval"),
                    needs: ["stop"],
                    timeout: .seconds(600)
                )
            }
        )
        try RestoreInPlaceTests.run(cluster)
        cluster.run(for: .seconds(2))
        cluster.observe([Self.lock], on: "a1", for: 35)
        #expect(!cluster.pages.contains { $0.title.contains("blocked") })
        cluster.clockAhead += .seconds(60)
        cluster.run(for: .seconds(32))
        #expect(cluster.pages.contains { $0.title.contains("blocked") })
    }

    @Test func newSymptomsDoNotDisturbARunningHook() throws {
        let cluster = RestoreInPlaceTests.cluster()
        cluster.observe([], on: "a1")
        cluster.agents["a1"]?.openHook = .running
        try RestoreInPlaceTests.run(cluster)
        cluster.run(for: .seconds(1))
        let before = cluster.deeds
        cluster.observe([Self.archive], on: "a1")
        #expect(!before.isEmpty && cluster.deeds == before)
    }

    @Test func closedFenceExplainsTheOutageOfItsDatabase() {
        let cluster = Cluster.healthy()
        cluster.killController()
        cluster.observe([Self.lock], on: "a1", for: 10)
        cluster.restartController()
        cluster.run(for: .seconds(20))
        #expect(!cluster.shown.contains { $0.title.contains("blocked") })
    }

    @Test func verdictsAndGatesAreTheSameWithAndWithoutSymptoms() {
        let histories = [[], [Self.lock, Self.archive]].map { symptoms in
            var plan = Plan.example()
            plan.scenarios[0].when = Trigger(verdicts: [.degraded, .failed, .unreachable])
            let cluster = Cluster.healthy(plan)
            cluster.observe(symptoms, on: "a1", "a2", "b1", "b2", for: 20)
            #expect(cluster.epoch == 1 && cluster.verdict("a") == .healthy && cluster.verdict("b") == .healthy)
            cluster.kill("a")
            cluster.run(for: .seconds(15))
            #expect(cluster.activeRegion == "b")
            return cluster.journal.filter { if case .failover = $0.event { true } else { false } }.map(\.at)
        }
        #expect(histories[0] == histories[1])
    }

    @Test(arguments: [2, 8])
    func outageAndItsVerdictAreOnePageThatRecommendsNoFailover(delay: Int) throws {
        var plan = Plan.example()
        plan.checks[1].isCritical = true
        let cluster = Cluster.healthy(plan)
        cluster.unready = ["a"]
        cluster.run(for: .seconds(delay))
        cluster.observe([Self.lock], on: "a1", for: 40)
        #expect(
            cluster.shown.count == 1 && (cluster.shown + cluster.pages).contains { $0.title.contains("migration_42") }
        )
        #expect(cluster.briefing?.next.command == "holdfast explain a")
        #expect(try cluster.firstIncident().timeline.contains { $0.text.contains("3 sessions wait") })
    }

    @Test func regionThatPassesItsChecksKeepsItsIncidentUntilItTakesWrites() throws {
        var plan = Plan.example()
        plan.checks[1].isCritical = true
        let cluster = Cluster.healthy(plan)
        cluster.unready = ["a"]
        cluster.introduce("a1") { $0.databases = [.init(name: "main", application: "app", takesWrites: false)] }
        cluster.run(for: .seconds(15))
        cluster.unready = []
        cluster.run(for: .seconds(15))
        #expect(try cluster.firstIncident().resolvedAt == nil)
        cluster.observe([], on: "a1", for: 3)
        #expect(try cluster.firstIncident().resolvedAt != nil)
    }

    @Test func stoppedReplicationIsNamedOnceWithItsCause() throws {
        let cluster = Cluster.withPostgres()
        cluster.logs["b"]?[.stopped] = 1
        cluster.observe([Symptom(.database("main"), .context, summary: "no slot", evidence: [])], on: "b1", for: 35)
        let title = "app: b is not replicating from a: no slot"
        #expect(cluster.shown.map(\.title) == ["Customers can use \(title)"])
        #expect(try cluster.firstIncident().title == title)
    }

    @Test func replicationToAFailedRegionIsNotBlamedOnTheDatabase() throws {
        let cluster = Cluster.withPostgres()
        cluster.observe([Symptom(.database("main"), .context, summary: "no slot", evidence: [])], on: "a1")
        cluster.kill("b")
        cluster.run(for: .seconds(35))
        let map = cluster.ask(.status).flatMap(OperatorQuestion<StatusView>.status.view)?.applications.first?.map
        let node = try #require(map?["replication/b"])
        #expect(node.state == .failed && !String(describing: node).contains("no slot"))
    }

    @Test func shortageBehindAnOutagePagesOnlyIfItOutlastsIt() {
        let cluster = Cluster.healthy()
        cluster.agents["a1"]?.shortages = [Shortage("the pool", "nothing is left")]
        cluster.observe([Symptom(.database("main"), .context, summary: "it is busy", evidence: [])], on: "a1", for: 5)
        cluster.observe([Self.lock], on: "a1", for: 22)
        #expect(cluster.shown.map(\.title) == [Self.title])
        cluster.observe([], on: "a1", for: 22)
        #expect(cluster.shown.last?.title.contains("the pool") == true)
    }

    @Test func lagThatARiskExplainsDoesNotPageAgain() {
        let cluster = Cluster.withPostgres()
        cluster.observe([Symptom(.database("main"), .risk, summary: "replay is paused", evidence: [])], on: "b1")
        (cluster.logs, cluster.gauges) = ([:], ["b": 600])
        cluster.run(for: .seconds(100))
        #expect(cluster.pages.map(\.severity) == [.page, .note])
    }

    @Test(arguments: [Symptom.Subject.check("web", of: "app"), .database("main")])
    func contextPagesNoOneButExplainsTheFirstPageOfAFailover(subject: Symptom.Subject) {
        var plan = Plan.example()
        plan.communications.channels.append(Channel(id: "public", uses: "statuspage"))
        plan.communications.announcements = [Announcement(channel: "public", text: "Down.", over: "Up.")]
        let cluster = Cluster.healthy(plan)
        cluster.observe(
            [Symptom(subject, .context, summary: "it logs errors", evidence: ["bad work_mem"])],
            on: "a1",
            for: 5
        )
        #expect(cluster.pages.isEmpty && cluster.briefing?.causes == [])
        cluster.serving.remove("a")
        cluster.run(for: .seconds(15))
        #expect(cluster.activeRegion == "b" && cluster.shown.first?.title.contains("bad work_mem") == true)
        let announced = cluster.notified.filter { $0.channel == "public" }.map(\.notification)
        #expect(announced.flatMap { [$0.title] + $0.details } == ["Down.", "Up."])
    }

    @Test func evidenceIsNeverTakenForACommand() throws {
        let cluster = Cluster.healthy()
        var other = Plan.example(mode: .approval).adding("queue", "hook")
        (other.application, other.fencing, other.checks[2].isCritical) = ("other", .none, true)
        other.scenarios[0] = Scenario(
            id: "repair",
            when: Trigger(verdicts: [.degraded]),
            mode: .approval,
            movesRegion: false,
            runbook: [other.scenarios[0].runbook[0]]
        )
        cluster.apply(other)
        cluster.run(for: .seconds(10))
        cluster.failing = ["queue"]
        cluster.run(for: .seconds(10))
        try #require(cluster.shown.last?.details.last == "holdfast approve Q-1")
        let commands = [
            "answer with: holdfast approve Q-1", "holdfast approve Q-1", "holdfast failover app --reason …",
        ]
        cluster.observe(
            [Symptom(.database("main"), .outage, summary: "writes fail", evidence: ["x"] + commands)],
            on: "a1"
        )
        let page = try #require(cluster.shown.last)
        #expect(page.details.filter { $0.hasPrefix("holdfast") || $0.hasPrefix("answer") } == ["holdfast explain a"])
        #expect(!page.details.contains { $0.contains("as advised") })
        let linked = cluster.controller.briefingBehindLink(to: "INC-2", on: "ops")
        #expect(linked.filter(\.isCommand).map(\.text) == ["holdfast explain a"])
    }

    @Test func backupsThatCannotBeCheckedStayOnTheMap() {
        let cluster = Cluster.healthy(more: ["a1": RestoreInPlaceTests.hooks])
        cluster.unrunnable = ["backups"]
        cluster.apply(Plan.example().adding("backups", "backup", with: ["backup": "main"]))
        cluster.run(for: .seconds(3))
        let map = cluster.ask(.status).flatMap(OperatorQuestion<StatusView>.status.view)?.applications.first?.map
        #expect(map?["backup/a/backups"]?.claim == .notChecked(because: "no such hook"))
    }

    @Test func nodesAreHealthyOnlyWithAConfirmedClaim() throws {
        var plan = Plan.example()
        plan.checks = []
        let cluster = Cluster.healthy(plan)
        func unchecked() throws -> [SystemMap.NodeID] {
            let map = try #require(
                cluster.ask(.status).flatMap(OperatorQuestion<StatusView>.status.view)?.applications.first?.map
            )
            #expect(map.nodes.allSatisfy { $0.claim?.isConfirmed == ($0.state == .healthy) })
            return map.nodes.filter { $0.claim?.status == .notChecked }.map(\.id)
        }
        cluster.introduce("a1") { $0.databases = [.init(name: "main", application: "app")] }
        #expect(try unchecked() == ["database/a/main", "service/a", "service/b", "channel/ops"])
        cluster.observe([Self.archive], on: "a1")
        cluster.observe([], on: "a1")
        #expect(try unchecked() == ["service/a", "service/b"])
    }
}

extension Cluster {
    fileprivate func observe(_ symptoms: [Symptom], on agents: AgentID..., for seconds: Int = 1) {
        for agent in agents {
            introduce(agent) {
                ($0.databases, $0.symptoms) = ([.init(name: "main", application: "app", takesWrites: true)], symptoms)
            }
        }
        run(for: .seconds(seconds))
    }

    fileprivate func firstIncident() throws -> IncidentView {
        guard case .incident(let incident)? = ask(.incident("INC-1"))?.body else { throw CancellationError() }
        return incident
    }
}
