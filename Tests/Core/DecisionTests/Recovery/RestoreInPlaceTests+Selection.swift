import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

extension Cluster {
    func backup(_ name: String, minutesAgo: Int) -> RecoveryPoint {
        RecoveryPoint(backup: name, time: wall + .seconds(-60 * minutesAgo))
    }

    /// A parameter of the first step of the last execution.
    func pinned(_ name: String) -> String? {
        let state = controller.cluster.executions[ExecutionID("app-\(controller.cluster.executions.count)")]?.state
        return state?.header.runbook[0].action.with[name]?.scalarText
    }
}

// Which backups a restore announces.
extension RestoreInPlaceTests {
    private static func suspicious() -> Cluster {
        let cluster = cluster()
        cluster.backups.points = [cluster.backup("good", minutesAgo: 10)]
        cluster.backups.skipped = [
            SkippedBackup(cluster.backup("small", minutesAgo: 600), reason: "it is empty", isSuspect: true),
            SkippedBackup(
                cluster.backup("tried", minutesAgo: 5),
                reason: "no rows",
                isSuspect: true,
                hasFailedRestore: true
            ),
            SkippedBackup(cluster.backup("staging", minutesAgo: 3), reason: "another database", isSuspect: true),
            SkippedBackup(cluster.backup("cut", minutesAgo: 1), reason: "it is truncated", isSuspect: false),
        ]
        cluster.run(for: .seconds(5))
        return cluster
    }

    @Test func latestAnnouncesTheNewerBackupsThatItSkips() throws {
        let cluster = Self.suspicious()
        let message = try Self.run(cluster).message
        #expect(
            message.contains("from good") && message.contains("cut is skipped: it is truncated")
                && !message.contains("small")
        )
        #expect(["accept_suspect", "base", "precedes_switch"].map(cluster.pinned) == [nil, nil, "true"])
    }

    @Test func aSuspectBackupNeedsItsOverrideAndItsLossAccepted() throws {
        let cluster = Self.suspicious()
        let denials = Self.denials(try Self.run(cluster, to: "small"))
        #expect(denials.map(\.code) == [.backupSuspect, .lossExceedsRPO] && denials.first?.override == .suspectBackup)
        #expect(try Self.run(cluster, to: "cut") { $0.overrides = GateOverride.gates }.outcome == .refused)
        try Self.run(cluster, to: "small") {
            ($0.overrides, $0.acceptedLoss) = ([.suspectBackup, .readiness], .seconds(86_400))
        }
        #expect(["accept_suspect", "base", "precedes_switch"].map(cluster.pinned) == ["true", "small", nil])
    }

    @Test func theOverrideReturnsToTheBackupWhoseRestoreFailed() throws {
        let cluster = Self.suspicious()
        try Self.run(cluster) { $0.overrides = [.suspectBackup] }
        #expect(cluster.pinned("base") == "tried")
    }

    @Test func theAgentChoosesAmongSuspectBackupsWithWAL() throws {
        let cluster = Self.cluster()
        let doubted = SkippedBackup(cluster.backups.points[0], reason: "two timelines", isSuspect: true)
        (cluster.backups.points, cluster.backups.skipped) = ([], [doubted, doubted])
        cluster.run(for: .seconds(5))
        #expect(Self.denials(try Self.run(cluster) { $0.overrides = [.suspectBackup] }).map(\.code) == [.lossUnknown])
    }

    @Test func aCopyOfASuspectBackupNeedsNoOverride() throws {
        let cluster = Self.suspicious()
        try Self.run(cluster, to: "small") { $0.restoreOnly = true }
        #expect(Self.ran(cluster) == ["backup.restore.main"])
        #expect(
            cluster.agents["a1"]?.hookParameters["accept_suspect"] == "true" && cluster.pinned("precedes_switch") == nil
        )
    }

    @Test(arguments: [("main", "true"), ("files", nil)] as [(String, String?)])
    func aTestRehearsesOnlyASwitchThatThePlanHas(name: String, flag: String?) {
        var plan = Self.plan()
        let runbook = [Self.step("test", "backup.test", ["backup": .text(name)])]
        plan.scenarios.append(
            Scenario(id: "test", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: runbook)
        )
        let cluster = Self.cluster(plan)
        #expect(
            cluster.ask(RunRequest("test", application: "app", reason: "x", dryRun: false).command)?.outcome == .done
        )
        #expect(cluster.pinned("precedes_switch") == flag)
    }

    @Test func aBackupThatAStepMayFetchIsAnUnknownLoss() throws {
        let cluster = Self.cluster(
            Self.plan { ($0.runbook[0].needs, $0.runbook[1].needs, $0.runbook[2].needs) = (["stop"], [], ["restore"]) }
        )
        #expect(Self.denials(try Self.run(cluster, to: "offsite")).map(\.override) == [.unknownLoss])
    }

    @Test func aTimeAmongOmittedBackupsIsPricedNearThatTime() throws {
        let cluster = Self.cluster()
        cluster.backups.points = (1...500).map { cluster.backup("hourly-\($0)", minutesAgo: 60 * $0) }
        cluster.run(for: .seconds(5))
        let time = (cluster.wall + .seconds(-40 * 3600)).description
        let offer = try #require(Self.denials(try Self.run(cluster, to: time)).first?.acceptLoss)
        #expect(offer > .seconds(41 * 3600) && offer < .seconds(49 * 3600))
        try Self.run(cluster, to: time) { $0.acceptedLoss = offer }
        let bound = try #require(cluster.pinned("not_before").flatMap { Timestamp(written: $0) })
        #expect(cluster.wall - bound < offer + .seconds(5))
    }

    /// The last backup of the files has failed.
    private static func skewed(_ skew: Duration? = nil) -> Cluster {
        var plan = plan().adding("files", "backup", with: ["backup": "files"])
        let steps = ["main", "files"].flatMap { name in
            [
                step(StepID(name), "backup.restore", ["backup": .text(name), "to": "{{inputs.to}}"]),
                step(StepID("switch-\(name)"), "backup.switch", ["backup": .text(name)], after: StepID(name)),
            ]
        }
        let last = plan.scenarios.count - 1
        (plan.scenarios[last].runbook, plan.scenarios[last].skew, plan.objectives.rpo) = (
            steps, skew, .seconds(172_800)
        )
        plan.scenarios[0].runbook += steps.map { original in
            var step = original
            (step.action.with["region"], step.action.with["to"]) = ("{{target}}", nil)
            return step
        }
        plan.regions[1].standby = .cold
        let cluster = cluster(plan)
        cluster.backups.points = [cluster.backup("first", minutesAgo: 1480), cluster.backup("second", minutesAgo: 40)]
        cluster.backups.own["files"] = [cluster.backup("uploads", minutesAgo: 1470)]
        cluster.run(for: .seconds(5))
        return cluster
    }

    @Test func mismatchedSetsAreRefusedWithATimeThatMatches() throws {
        let cluster = Self.skewed()
        let denial = try #require(Self.denials(try Self.run(cluster)).first)
        let time = try #require(cluster.backups.own["files"]).map(\.time.description)[0]
        #expect(denial.override == .skew && denial.reason.contains("--input to=\(time) "))
        #expect(try cluster.readiness().notes.contains { $0.contains("scenarios.restore.skew") })
        #expect(try Self.run(cluster) { ($0.overrides, $0.dryRun) = ([.skew], true) }.outcome == .done)
        #expect(try Self.run(cluster, to: time).message.contains("from first"))
        #expect(try Self.run(Self.skewed(.seconds(86_400))).outcome == .done)
    }

    @Test func anAutomaticFailoverRestoresMismatchedSetsAndPages() throws {
        let cluster = Self.skewed()
        #expect(try cluster.failOver().message.contains("--override skew"))
        #expect(try cluster.readiness().obstacles.contains { $0.code == .backupsSkewed })
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        #expect(
            cluster.epoch == 2 && cluster.pages.contains { $0.title.contains("backups do not match") },
            "\(cluster.pages)"
        )
    }
}
