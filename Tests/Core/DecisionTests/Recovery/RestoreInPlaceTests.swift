import Decision
import Domain
import OperatorAPI
import Testing

/// Restores in the active region (safety contract, 3.7).
@Suite struct RestoreInPlaceTests {
    static let hooks: [HookName] =
        BackupAction.allCases.flatMap { [$0.hook(for: "main"), $0.hook(for: "files")] } + ["stop", "start"]

    static func step(_ id: StepID, _ kind: Use<StepKind>, _ more: Parameters, after: StepID? = nil) -> Step {
        Step(
            id: id,
            action: Action(uses: kind, with: more.merging(["region": "{{source}}"]) { $1 }),
            needs: after.map { [$0] } ?? [],
            timeout: .seconds(600)
        )
    }

    static func plan(_ change: (inout Scenario) -> Void = { _ in }) -> Plan {
        var plan = Plan.example().adding("backups", "backup", with: ["backup": "main"])
        let runbook = [
            step("restore", "backup.restore", ["backup": "main", "to": "{{inputs.to}}"]),
            step("stop", "hook", ["hook": "stop"], after: "restore"),
            step("switch", "backup.switch", ["backup": "main"], after: "stop"),
            step("start", "hook", ["hook": "start"], after: "switch"),
        ]
        var scenario = Scenario(
            id: "restore",
            when: Trigger(verdicts: []),
            mode: .approval,
            movesRegion: false,
            runbook: runbook
        )
        scenario.inputs = [ScenarioInput(id: "to", defaultValue: "latest")]
        change(&scenario)
        plan.scenarios.append(scenario)
        return plan
    }

    /// The RPO is 15 minutes. `old` is two hours old, and its WAL reaches the present.
    static func cluster(_ plan: Plan = plan()) -> Cluster {
        let cluster = Cluster.healthy(plan, more: ["a1": hooks, "b1": hooks])
        cluster.backups.points = [
            RecoveryPoint(backup: "old", time: cluster.wall + .seconds(-7200), until: cluster.wall)
        ]
        cluster.run(for: .seconds(5))
        return cluster
    }

    @discardableResult
    static func run(
        _ cluster: Cluster,
        to target: String = "latest",
        _ change: (inout RunRequest) -> Void = { _ in }
    ) throws -> OperatorAnswer {
        var request = RunRequest("restore", application: "app", reason: "dropped table", dryRun: false)
        request.inputs = ["to": target]
        change(&request)
        return try #require(cluster.ask(request.command))
    }

    static func denials(_ answer: OperatorAnswer) -> [Denial] {
        if case .run(let view)? = answer.body { view.denials } else { [] }
    }

    static func ran(_ cluster: Cluster) -> [String] {
        cluster.run(for: .seconds(5))
        defer { cluster.deeds = [] }
        return cluster.deeds.filter { $0.hasPrefix("run hook") }.map { String($0.split(separator: " ")[2]) }
    }

    @Test func lossBeyondTheObjectiveMustBeAccepted() throws {
        let cluster = Self.cluster()
        let denial = try #require(Self.denials(try Self.run(cluster, to: "old")).first)
        #expect(denial.gate == .dataLoss)
        #expect(try Self.run(cluster, to: "old") { $0.acceptedLoss = .seconds(7000) }.outcome == .refused)
        #expect(Self.ran(cluster).isEmpty)
        try Self.run(cluster, to: "old") { $0.acceptedLoss = denial.acceptLoss }
        #expect(Self.ran(cluster) == ["backup.restore.main", "stop", "backup.switch.main", "start"])
    }

    /// Each has a new journal, so both executions have the same ID.
    @Test func standaloneRunsInOneSecondNameTheirCopiesDifferently() throws {
        var settings = ControllerSettings(id: "c1", region: "c")
        settings.isStandalone = true
        let names = try [0, 1].map { offset in
            let cluster = Cluster(settings: settings)
            cluster.clockAhead = .milliseconds(offset)
            for region in ["a", "b", "c"] as [RegionID] {
                cluster.addAgent(AgentID("\(region)1"), in: region, hooks: ["deploy"] + Self.hooks)
            }
            cluster.backups.points = [RecoveryPoint(backup: "old", time: cluster.wall, until: cluster.wall)]
            cluster.apply(Self.plan())
            cluster.run(for: .seconds(15))
            try Self.run(cluster) { $0.restoreOnly = true }
            #expect(Self.ran(cluster) == ["backup.restore.main"])
            return try #require(cluster.agents["a1"]?.hookParameters["copy"])
        }
        #expect(names[0] != names[1])
    }

    @Test func theScenariosOwnObjectiveDecides() throws {
        let cluster = Self.cluster(Self.plan { $0.objectives = Objectives(rpo: .seconds(86_400)) })
        #expect(try Self.run(cluster, to: "old").outcome == .done)
    }

    @Test(arguments: ["2001-01-01T00:00:00Z", "2099-01-01T00:00:00Z", "missing", "2023-11-14 22:00:00"])
    func anUnavailableRecoveryPointIsRefusedBeforeAnythingRuns(target: String) throws {
        let cluster = Self.cluster()
        let answer = try Self.run(cluster, to: target) { $0.overrides = GateOverride.gates }
        #expect(Self.denials(answer).map(\.gate) == [.readiness] && Self.ran(cluster).isEmpty)
    }

    @Test func anUnknownLossNeedsItsOverride() throws {
        let cluster = Self.cluster()
        cluster.backups.points = []
        cluster.run(for: .seconds(5))
        #expect(Self.denials(try Self.run(cluster)).map(\.override) == [.unknownLoss])
        #expect(try Self.run(cluster) { $0.overrides = [.unknownLoss] }.outcome == .done)
    }

    @Test func aSwitchThatWouldFailStopsNoWriters() throws {
        let cluster = Self.cluster()
        cluster.introduce("a1") { $0.hookDefects = ["backup.switch.main": "another file system"] }
        cluster.run(for: .seconds(2))
        #expect(Self.denials(try Self.run(cluster)).map(\.gate) == [.readiness])
    }

    @Test func aCopyNeedsNoAcceptedLossAndGetsTheAnnouncedPoint() throws {
        let cluster = Self.cluster()
        cluster.agents["a1"]?.hookEnding = .succeeded(outputs: ["backup": "old"])
        try Self.run(cluster, to: "old") { $0.restoreOnly = true }
        #expect(Self.ran(cluster) == ["backup.restore.main"])
        #expect(cluster.agents["a1"]?.hookParameters["not_before"] == cluster.backups.points[0].time.description)
        guard case .recoveryPoints(let sets)? = cluster.ask(.recoveryPoints("app"))?.body else {
            throw CancellationError()
        }
        #expect(sets.map(\.region) == ["a", "b"] && sets.map { $0.tests.map(\.backup) } == [["old"], []])
        #expect(cluster.ask(.undo("app-1", reason: "x", dryRun: false))?.outcome == .usage)
    }

    /// The writers are stopped first here, so the order must survive the step that an undo leaves out.
    @Test func undoStopsTheWritersAndReversesTheSwitchOnce() throws {
        let cluster = Self.cluster(
            Self.plan { ($0.runbook[0].needs, $0.runbook[1].needs, $0.runbook[2].needs) = (["stop"], [], ["restore"]) }
        )
        #expect(try Self.run(cluster) { $0.restoreOnly = true }.outcome == .refused)
        try Self.run(cluster)
        _ = Self.ran(cluster)
        #expect(cluster.ask(.undo("app-1", reason: "wrong time", dryRun: false))?.outcome == .done)
        _ = try #require(cluster.run(atMost: .seconds(5)) { cluster.agents["a1"]?.hookParameters["copy"] == "app-1" })
        #expect(cluster.controller.cluster.executions["app-2"]?.state.hasSucceeded("stop") == true)
        #expect(Self.ran(cluster) == ["stop", "backup.undo.main", "start"])
        #expect(cluster.ask(.undo("app-1", reason: "again", dryRun: false))?.outcome == .refused)
    }

    @Test func onlyTheAgentThatHasTheCopySwitches() throws {
        let cluster = Self.cluster(Self.plan { $0.runbook[1].action = Action(uses: "wait", with: ["for": "10s"]) })
        cluster.introduce("a2") { $0.hooks += Self.hooks }
        try Self.run(cluster)
        #expect(Self.ran(cluster) == ["backup.restore.main"])
        cluster.kill(agent: "a1")
        cluster.run(for: .seconds(30))
        #expect(Self.ran(cluster).isEmpty && cluster.controller.cluster.executions["app-1"]?.halt?.step.id == "switch")
    }

    @Test(arguments: [("start", "true"), ("restore", nil)] as [(StepID, String?)])
    func onlyARejoinAfterTheSwitchSetsTransactionsAside(after: StepID, restored: String?) throws {
        let rejoin = Action(uses: "postgres.rejoin", with: ["region": "b", "database": "main"])
        let cluster = Self.cluster(Self.plan { $0.runbook.append(Step(id: "rejoin", action: rejoin, needs: [after])) })
        cluster.introduce("b1") { $0.hooks += DatabaseAction.rejoin.hooks(for: "main") }
        cluster.run(for: .seconds(2))
        try Self.run(cluster)
        #expect(Self.ran(cluster).count == 5 && cluster.agents["b1"]?.hookParameters["restored"] == restored)
    }

    @Test func stoppingTheApplicationStartsNoFailoverButLosingTheRegionDoes() throws {
        let cluster = Self.cluster(Self.plan { $0.runbook[3].action = Action(uses: "wait", with: ["for": "1h"]) })
        try Self.run(cluster)
        _ = Self.ran(cluster)
        cluster.serving = ["b"]
        cluster.run(for: .seconds(60))
        #expect(cluster.epoch == 1 && cluster.controller.cluster.executions["app-1"]?.ending == nil)
        _ = cluster.ask(.abort("app-1", reason: "to undo it"))
        cluster.run(for: .seconds(30))
        #expect(cluster.epoch == 1)
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(30)) { cluster.epoch == 2 } != nil)
    }

    @Test(arguments: [(3600, false), (10_800, true)])
    func aVerdictOffersOnlyARestoreWithinTheObjective(rpo: Int, isOffered: Bool) {
        var plan = Self.plan {
            ($0.when, $0.objectives) = (Trigger(verdicts: [.failed]), Objectives(rpo: .seconds(rpo)))
            $0.inputs?[0].defaultValue = "old"
        }
        plan.scenarios.removeFirst()
        let cluster = Self.cluster(plan)
        cluster.serving = ["b"]
        cluster.run(for: .seconds(60))
        #expect(
            cluster.controller.cluster.questions.values.contains { $0.question.text.contains("from old") } == isOffered
        )
        #expect(cluster.pages.count { $0.title.contains("restore is held") } == (isOffered ? 0 : 1))
    }

    /// The standby has a replica, and restores its files in a failover.
    private static func warmStandby() -> Cluster {
        var plan = Plan.measured().adding("backups", "backup", with: ["backup": "main"])
        plan.scenarios[0].runbook[0].action = Action(
            uses: "backup.restore",
            with: ["region": "{{target}}", "backup": "main"]
        )
        let cluster = cluster(plan)
        cluster.gauges = ["b": 1]
        return cluster
    }

    @Test func aWarmStandbysLossIncludesTheBackupsThatItRestores() {
        let cluster = Self.warmStandby()
        cluster.backups.loss = 86_400
        cluster.run(for: .seconds(5))
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        #expect(cluster.epoch == 1)
        cluster.backups.loss = 60
        #expect(cluster.run(atMost: .seconds(30)) { cluster.epoch == 2 } != nil)
    }

    @Test func finishingAMoveKeepsItsCopyAndAnnouncedPoint() {
        let cluster = Self.warmStandby()
        let announced = cluster.backups.points[0].latest.description
        cluster.agents["b1"]?.hookEnding = .failed(exitCode: 1, summary: "the WAL is gone")
        cluster.run(for: .seconds(5))
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        cluster.backups.points[0].until = nil
        _ = cluster.ask(.abort("app-1", reason: "stuck"))
        cluster.run(for: .seconds(5))
        _ = cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: "b", reason: "finish")))
        cluster.run(for: .seconds(5))
        #expect(
            cluster.agents["b1"]?.hookParameters["copy"] == "app-1"
                && cluster.agents["b1"]?.hookParameters["not_before"] == announced
        )
    }

    private static func singleSite(restores: [BackupName]?) -> Plan {
        var plan = plan { ($0.runbook, $0.restores) = ([step("load", "hook", ["hook": "start"])], restores) }
        plan.scenarios.removeFirst()
        (plan.regions, plan.fencing) = ([plan.regions[0]], .none)
        plan.checks[2].measures = .replicationLag
        return plan
    }

    @Test(arguments: [(["main"], true), (nil, false), ([], false)] as [([BackupName]?, Bool)])
    func hooksThatRestorePassTheLossGateToo(restores: [BackupName]?, isDenied: Bool) throws {
        let cluster = Self.cluster(Self.singleSite(restores: restores))
        #expect(try Self.run(cluster) { $0.dryRun = true }.outcome == .done)
        cluster.backups.loss = 5000
        cluster.run(for: .seconds(5))
        #expect(Self.denials(try Self.run(cluster)).map(\.gate) == (isDenied ? [.dataLoss] : []))
    }

    @Test func aSingleSiteIsReadyWhileItsBackupsAre() throws {
        let cluster = Cluster()
        cluster.serving = ["a"]
        cluster.addAgent("a1", in: "a", guarding: nil, hooks: Self.hooks)
        cluster.apply(Self.singleSite(restores: nil))
        func reasons() -> [String]? {
            guard case .readiness(let views)? = cluster.ask(.ready)?.body, views[0].doubt == nil else { return nil }
            return views[0].obstacles.map(\.reason)
        }
        cluster.run(for: .seconds(400))
        #expect(reasons() == [] && cluster.pages.isEmpty, "\(cluster.pages)")
        cluster.backups.bad = ["a"]
        cluster.run(for: .seconds(5))
        #expect(reasons() == ["backups main: too old"])
    }
}
