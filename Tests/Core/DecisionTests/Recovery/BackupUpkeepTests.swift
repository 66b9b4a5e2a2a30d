import Decision
import Domain
import OperatorAPI
import Testing

/// Backups and discards on request (safety contract, 3.7).
@Suite struct BackupUpkeepTests {
    let cluster = Cluster.healthy(
        RestoreInPlaceTests.plan(),
        more: Dictionary(
            uniqueKeysWithValues: ["a1", "b1"].map { ($0, RestoreInPlaceTests.hooks + [BackupName("main").takeHook]) }
        )
    )

    private func run(_ upkeep: BackupUpkeep) -> [String] {
        cluster.run(for: .seconds(5))
        #expect(cluster.ask(.upkeep(upkeep, application: "app", reason: "x"))?.outcome == .done)
        return RestoreInPlaceTests.ran(cluster)
    }

    @Test func aBackupNeedsNoScenarioAndIsNoRecovery() throws {
        #expect(run(.take) == ["backup.take.main"])
        #expect(cluster.agents["a1"]?.hookParameters["expires_only"] == nil)
        let execution = try #require(cluster.controller.cluster.executions["app-1"])
        #expect(execution.ending != nil && execution.judgement == nil)
    }

    @Test func expiringTakesNoBackup() {
        #expect(run(.expire(isPreview: true)) == ["backup.take.main"])
        #expect(cluster.agents["a1"]?.hookParameters["expires_only"] == "true")
        #expect(cluster.agents["a1"]?.hookParameters["preview"] == "true")
    }

    @Test(arguments: [false, true]) func aDiscardReachesTheStandbyToo(deletesKept: Bool) {
        let ran = run(.discard(copy: nil, deletesKept: deletesKept, isPreview: false))
        #expect(ran == ["backup.discard.main", "backup.discard.main"])
        for agent in ["a1", "b1"] as [AgentID] {
            #expect(cluster.agents[agent]?.hookParameters["copy"] == "+all")
            #expect(cluster.agents[agent]?.hookParameters["deletes_kept"] == "\(deletesKept)")
        }
    }

    @Test func backupsThatNoAgentTakesAreRefused() {
        let answer = RestoreInPlaceTests.cluster().ask(.upkeep(.take, application: "app", reason: "x"))
        #expect(answer?.outcome == .usage)
    }
}
