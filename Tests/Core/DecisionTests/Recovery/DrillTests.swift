import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// Runbooks are tried while all is well, and every real recovery comes first (safety contract, 3.2; failure F14).
@Suite struct DrillTests {
    // MARK: Beginning

    @Test func drillRunsSoonAfterThePlanAndThenOnSchedule() throws {
        let cluster = Cluster.drilled()
        _ = try #require(cluster.run(atMost: .seconds(500)) { cluster.drills.count == 3 })
        let (applied, begun) = (try #require(cluster.planAppliedAt), cluster.drills.map(\.at))
        #expect(begun[0] - applied >= Plan.drillDistance && begun[0] - applied < .seconds(30))
        for (first, second) in zip(begun, begun.dropFirst()) {
            #expect(second - first >= Plan.drillPeriod && second - first < Plan.drillPeriod + .seconds(1))
        }
        #expect(cluster.drills.allSatisfy { $0.header.drill == "restore" && $0.header.order == nil })
        #expect(cluster.pages.isEmpty)
        #expect(cluster.outcomes.prefix(2) == [.succeeded, .succeeded])
    }

    @Test func applicationsAreNotDrilledInTheSameMoment() throws {
        let cluster = Cluster()
        cluster.serving = ["a", "b"]
        for region in ["a", "b", "c"] as [RegionID] {
            for number in 1...2 { cluster.addAgent(AgentID("\(region)\(number)"), in: region, guarding: nil) }
        }
        for name in ["app", "other", "third"] as [ApplicationID] {
            var plan = Plan.drilled()
            (plan.application, plan.fencing) = (name, .none)
            cluster.apply(plan)
        }
        _ = try #require(cluster.run(atMost: .seconds(400)) { cluster.drills.count == 6 })
        let begun = cluster.drills.map(\.at)
        #expect(zip(begun, begun.dropFirst()).allSatisfy { $1 - $0 >= Plan.drillDistance }, "\(begun)")
        #expect(Set(cluster.drills.prefix(3).map(\.header.application)).count == 3)
    }

    @Test func noDrillStartsDuringAnIncident() throws {
        let cluster = Cluster.drilled(isKnownHealthy: false)
        cluster.run(for: .seconds(60))
        #expect(cluster.verdict("a") == .degraded && cluster.drills.isEmpty)
        let refused = cluster.ask(.drill("restore", application: "app", reason: "now"))
        #expect(refused?.outcome == .refused && refused?.message.contains("a is degraded") == true)
        cluster.unready = []
        _ = try #require(cluster.run(atMost: .seconds(30)) { !cluster.drills.isEmpty })
        #expect(cluster.verdict("a") == .healthy)
    }

    /// A possible failure takes precedence over a drill, even before there is a verdict.
    @Test func noDrillStartsWhileTheActiveRegionIsSuspected() {
        let cluster = Cluster.drilled()
        cluster.unready = ["a"]
        cluster.run(for: .seconds(2))
        #expect(cluster.verdict("a") == .healthy)
        let refused = cluster.ask(.drill("restore", application: "app", reason: "now"))
        #expect(refused?.outcome == .refused && refused?.message.contains("a may be degraded") == true)
    }

    @Test func operatorCanStartAnUnscheduledDrill() throws {
        let cluster = Cluster.drilled()
        #expect(cluster.ask(.drill("restore", application: "app", reason: "the auditor asks"))?.outcome == .done)
        let drill = try #require(cluster.drills.first)
        #expect(drill.header.order?.by == "ada" && drill.header.order?.reason == "the auditor asks")
        #expect(cluster.ask(.drill("restore", application: "app", reason: "again"))?.outcome == .refused)
        #expect(cluster.ask(.drill("other", application: "app", reason: "typo"))?.outcome == .usage)
        _ = try #require(cluster.run(atMost: .seconds(200)) { cluster.drills.count == 2 })
        #expect(cluster.drills[1].at - drill.at >= Plan.drillPeriod)
    }

    // MARK: Ending

    @Test func aScenarioThatWasDrilledStillStartsWhenItIsNeeded() throws {
        var plan = Plan.drilled()
        plan.scenarios[1].when = Trigger(verdicts: [.degraded], standing: .seconds(5))
        plan.scenarios[1].mode = .automatic
        let cluster = Cluster.drilled(plan)
        _ = try #require(cluster.run(atMost: .seconds(30)) { cluster.outcomes == [.succeeded] })
        cluster.unready = ["a"]
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.started.last?.header.kind == .automatic })
    }

    @Test func aRegionThatDiesInADrillIsFailedOverAsFastAsAnyOther() throws {
        let cluster = try Cluster.inTheMiddleOfADrill(in: "b")
        cluster.kill("a")
        let took = try #require(cluster.run(atMost: .seconds(20)) { cluster.epoch == 2 })
        #expect(took < .seconds(7))
        #expect(cluster.outcomes.first == .aborted)
        #expect(!cluster.pages.contains { $0.title.contains("held") || $0.title.contains("drill") })
        #expect(!cluster.happened { if case .failover(.held) = $0 { true } else { false } })
    }

    @Test func aFaultWithoutARepairEndsTheDrillAtOnce() throws {
        let cluster = try Cluster.inTheMiddleOfADrill(in: "b")
        cluster.unready = ["a"]
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.verdict("a") == .degraded })
        #expect(cluster.outcomes == [.aborted])
    }

    /// It begins in the very moment of the verdict, and no hook is waited for.
    @Test func aRecoveryInItsPlaceWaitsForNoDrill() throws {
        var plan = Plan.drilled()
        plan.scenarios[0].when = Trigger(verdicts: [.unreachable])
        var recovery = plan.scenarios[1]
        (recovery.id, recovery.when, recovery.mode) = ("mend", Trigger(verdicts: [.failed]), .automatic)
        plan.scenarios.append(recovery)
        let cluster = try Cluster.inTheMiddleOfADrill(plan, in: "a")
        cluster.serving.remove("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.started.last?.header.scenario == "mend" })
        let judged = cluster.journal.last { if case .failover(.verdictTaken) = $0.event { true } else { false } }
        #expect(cluster.started.last?.at == judged?.at)
        #expect(cluster.outcomes == [.aborted])
    }

    @Test func aDrillIsNoObstacleToAFailover() throws {
        let cluster = try Cluster.inTheMiddleOfADrill(in: "b")
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else {
            Issue.record("no answer")
            return
        }
        #expect(views.map(\.isReady) == [true], "\(views)")
    }

    @Test func anOperatorsMoveWaitsForNoDrill() throws {
        let cluster = try Cluster.inTheMiddleOfADrill(in: "b")
        let request = MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works")
        #expect(cluster.ask(.move(request))?.outcome == .done)
        #expect(cluster.outcomes == [.aborted])
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.epoch == 2 })
    }

    @Test func aFreezeEndsItAndKeepsTheNextFromBeginning() throws {
        let cluster = try Cluster.inTheMiddleOfADrill(in: "b")
        #expect(cluster.ask(.freeze(application: "app", reason: "audit", duration: nil))?.outcome == .done)
        cluster.run(for: .seconds(60))
        #expect(cluster.outcomes == [.aborted] && cluster.drills.count == 1)
        #expect(cluster.ask(.unfreeze(application: "app", reason: "done"))?.outcome == .done)
        _ = try #require(cluster.run(atMost: .seconds(2)) { cluster.drills.count == 2 }, "it is made good at once")
    }

    @Test func theNextLeaderGoesOnWithIt() throws {
        let cluster = try Cluster.inTheMiddleOfADrill(in: "b")
        cluster.restartController()
        cluster.run(for: .seconds(20))
        #expect(cluster.outcomes.isEmpty && cluster.drills.count == 1)
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = nil }
        _ = try #require(cluster.run(atMost: .seconds(30)) { cluster.outcomes == [.succeeded] })
    }

    @Test func anotherPlanIsAppliedMeanwhileAndOneWithoutTheDrillEndsIt() throws {
        let cluster = try Cluster.inTheMiddleOfADrill(in: "b")
        var plan = Plan.drilled()
        plan.priority = 7
        cluster.apply(plan)
        #expect(cluster.controller.cluster.applications["app"]?.plan.priority == 7 && cluster.outcomes.isEmpty)
        plan.drills = []
        cluster.apply(plan)
        #expect(cluster.outcomes == [.aborted])
    }

    /// Adoption and repair wait for a move to end, but this drill is not a move.
    @Test func dnsRecordsAreMaintainedDuringADrill() throws {
        var plan = Plan.drilled()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        let cluster = try Cluster.inTheMiddleOfADrill(plan, in: "b")
        _ = cluster.ask(.adoptDNS(application: "app", group: "public", override: nil, reason: "ours"))
        cluster.run(for: .seconds(1))
        #expect(cluster.happened { if case .dns(.adopted) = $0 { true } else { false } } && cluster.outcomes.isEmpty)
    }

    // MARK: Notifications

    @Test func failedDrillPagesAndTheNextSuccessResolvesIt() throws {
        let cluster = Cluster.drilled()
        cluster.stepResults["look"] = .failed(reason: "no customers in the copy")
        _ = try #require(cluster.run(atMost: .seconds(30)) { cluster.outcomes == [.failed] })
        let page = try #require(cluster.pages.first { $0.severity == .page })
        #expect(page.title == "app: drill restore failed (app-1)")
        #expect(page.details.dropLast(2) == ["look failed: no customers in the copy"])
        _ = try #require(cluster.run(atMost: .seconds(200)) { cluster.outcomes == [.failed, .succeeded] })
        cluster.run(for: .seconds(1))
        #expect(cluster.pages.map(\.severity) == [.page, .resolved])
        #expect(cluster.controller.cluster.incidents.values.allSatisfy { $0.resolvedAt != nil })
    }

    @Test func toleratedFailureOfTheVerificationStillFailsTheDrill() throws {
        var plan = Plan.drilled()
        plan.scenarios[1].runbook[1].onFailure = .continue
        let cluster = Cluster.drilled(plan)
        cluster.stepResults["look"] = .failed(reason: "503")
        try cluster.drillNow()
        #expect(cluster.outcomes == [.succeededWithFailures] && cluster.drillView?.succeededAt == nil)
        #expect(cluster.pages.map(\.title) == ["app: drill restore failed (app-1)"] && cluster.proof == .refuted)
        try cluster.drillNow()
        #expect(cluster.pages.map(\.severity) == [.page, .resolved] && cluster.proof == .confirmed)
        #expect(cluster.drillView?.earlier?.map(\.verdict?.status) == [.refuted] && cluster.drillView?.passedAt != nil)
        plan.scenarios[1].runbook[0].action.with["region"] = "a"
        cluster.apply(plan)
        #expect(cluster.proof == .notChecked, "other steps need another proof")
    }

    @Test func missedObjectiveOutlastsALaxerPlanAndANewLeader() throws {
        var plan = Plan.drilled()
        plan.objectives.rto = .seconds(1)
        let cluster = try Cluster.inTheMiddleOfADrill(plan, in: "b")
        cluster.apply(.drilled())
        cluster.restartController()
        cluster.run(for: .seconds(5))
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = nil }
        _ = try #require(cluster.run(atMost: .seconds(30)) { !cluster.pages.isEmpty })
        #expect(cluster.pages.contains { $0.details.contains { $0.hasPrefix("missed the RTO of 1s") } })
        let run = try #require(cluster.drillView?.last)
        #expect(run.outcome == .succeeded && run.verdict?.status == .refuted)
        cluster.restartController()
        cluster.run(for: .seconds(5))
        #expect(cluster.drillView?.last == run && cluster.drillView?.succeededAt == nil)
    }

    @Test func unverifiedDrillNeitherPassesNorPages() throws {
        var plan = Plan.drilled()
        plan.scenarios[1].runbook.removeLast()
        let cluster = Cluster.drilled(plan)
        cluster.run(for: .seconds(210))
        let view = try #require(cluster.drillView)
        #expect(cluster.pages.isEmpty && !view.isOverdue && view.passedAt == nil && cluster.proof == .notChecked)
        #expect(view.last?.verdict?.evidence.contains("verifies: true") == true)
        #expect(try cluster.readiness().obstacles.contains { $0.finding?.code == .drillUnverified })
    }

    @Test func acceptedFindingsOfThePlanAndOfTheRunReachTheAgent() throws {
        var plan = Plan.drilled()
        plan.scenarios[1].runbook[0].action = Action(uses: "backup.test", with: ["region": "b", "backup": "main"])
        plan.accepted = [try #require(FindingPattern(rawValue: "rows-omitted:shop.carts"))]
        let cluster = Cluster.drilled(plan)
        cluster.introduce("b1") { $0.hooks.append(BackupAction.test.hook(for: "main")) }
        let shrunk = try #require(FindingPattern(rawValue: "data-shrunk:main"))
        _ = cluster.ask(.drill("restore", application: "app", reason: "purged", accepting: [shrunk]))
        cluster.run(for: .seconds(2))
        let sent = cluster.agents["b1"]?.requests.last?.parameters[BackupAction.acceptedFindings]
        #expect(sent == "rows-omitted:shop.carts,data-shrunk:main")
    }

    @Test func historyKeepsOnlyTheNewestRuns() throws {
        let cluster = Cluster.drilled()
        for _ in 1...23 { try cluster.drillNow() }
        #expect(cluster.drillView?.earlier?.map(\.execution.rawValue) == (3...22).map { "app-\($0)" })
    }

    @Test func recipientsOfDrillMessagesAreNotifiedOfItsAbort() throws {
        var plan = Plan.drilled()
        let message = Action(uses: "notify", with: ["channel": "ops", "text": "the restore begins"])
        plan.scenarios[1].runbook.append(Step(id: "tell", action: message))
        let cluster = try Cluster.inTheMiddleOfADrill(plan, in: "b")
        #expect(cluster.ask(.freeze(application: "app", reason: "audit", duration: nil))?.outcome == .done)
        cluster.run(for: .seconds(1))
        #expect(cluster.outcomes == [.aborted])
        #expect(cluster.pages.map(\.title) == ["Drill: app: drill restore was cut short"])
        #expect(cluster.pages.first?.details.first?.contains("frozen by ada: audit") == true, "\(cluster.pages)")
    }

    @Test func overdueDrillPagesOnceWithTheReason() throws {
        let cluster = Cluster.drilled()
        cluster.kill("b")
        let isPaged = { cluster.pages.contains { $0.title == "app: drill restore is overdue" } }
        cluster.run(for: .seconds(180))
        #expect(!isPaged() && cluster.drills.isEmpty)
        _ = try #require(cluster.run(atMost: .seconds(30), until: isPaged))
        cluster.run(for: .seconds(60))
        let pages = cluster.pages.filter { $0.title.contains("drill") }
        #expect(
            pages.count == 1 && pages[0].details.contains { $0.hasPrefix("it cannot start: b has failed") },
            "\(pages)"
        )
        guard case .drills(let views)? = cluster.ask(.drills)?.body else {
            Issue.record("no drills")
            return
        }
        #expect(views.map(\.isOverdue) == [true] && views[0].last == nil && !views[0].obstacles.isEmpty)
        cluster.revive("b")
        _ = try #require(cluster.run(atMost: .seconds(60)) { cluster.pages.last?.severity == .resolved })
    }
}

extension Plan {
    fileprivate static let drillPeriod = Duration.seconds(160)
    /// Between the plan and the first one, and between any two of several applications.
    fileprivate static let drillDistance = Duration.seconds(20)

    /// The example with a runbook that restores a backup in `b`, and checks it; `ready` counts for the verdict.
    fileprivate static func drilled(in region: RegionID = "b") -> Plan {
        var plan = Plan.example()
        plan.checks[1].isCritical = true
        let hook = Action(uses: "hook", with: ["region": .text(region.rawValue), "hook": "deploy"])
        plan.scenarios.append(
            Scenario(
                id: "restore-test",
                when: Trigger(verdicts: []),
                mode: .approval,
                movesRegion: false,
                runbook: [
                    Step(id: "restore", action: hook),
                    Step(id: "look", action: Action(uses: "http.verify"), needs: ["restore"]),
                ]
            )
        )
        plan.drills = [Drill(id: "restore", scenario: "restore-test", every: drillPeriod)]
        return plan
    }
}

extension Cluster {
    /// Just before its first drill is due.
    fileprivate static func drilled(_ plan: Plan = .drilled(), isKnownHealthy: Bool = true) -> Cluster {
        let cluster = Cluster()
        cluster.serving = ["a", "b"]
        cluster.unready = isKnownHealthy ? [] : ["a"]
        for region in ["a", "b", "c"] as [RegionID] {
            for number in 1...2 { cluster.addAgent(AgentID("\(region)\(number)"), in: region) }
        }
        cluster.apply(plan)
        cluster.run(for: .seconds(15))
        return cluster
    }

    /// An agent of the region has been given the drill's hook, and does not come to an end with it.
    fileprivate static func inTheMiddleOfADrill(_ plan: Plan? = nil, in region: RegionID) throws -> Cluster {
        var plan = plan ?? .drilled()
        plan.scenarios[1].runbook[0].action.with["region"] = .text(region.rawValue)
        let cluster = drilled(plan)
        for agent in cluster.agents.values where agent.region == region { agent.openHook = .running }
        _ = try #require(cluster.run(atMost: .seconds(30)) { cluster.deeds.contains { $0.hasPrefix("run hook") } })
        return cluster
    }

    fileprivate func drillNow() throws {
        let ended = outcomes.count
        #expect(ask(.drill("restore", application: "app", reason: "test"))?.outcome == .done)
        _ = try #require(run(atMost: .seconds(10)) { self.outcomes.count > ended })
        run(for: .seconds(1))
    }

    fileprivate var proof: Claim.Status? { controller.cluster.applications["app"]?.proof(of: "restore-test").status }

    fileprivate var planAppliedAt: Timestamp? {
        journal.first { if case .plan = $0.event { true } else { false } }?.at
    }

    fileprivate var started: [(at: Timestamp, header: ExecutionHeader)] {
        journal.compactMap { record in
            if case .execution(.started(let header)) = record.event { (record.at, header) } else { nil }
        }
    }

    fileprivate var drills: [(at: Timestamp, header: ExecutionHeader)] { started.filter { $0.header.kind == .drill } }

    /// How executions have ended, in their order.
    fileprivate var outcomes: [ExecutionOutcome] {
        journal.compactMap { record in
            if case .execution(.ended(_, let outcome, _, _)) = record.event { outcome } else { nil }
        }
    }
}
