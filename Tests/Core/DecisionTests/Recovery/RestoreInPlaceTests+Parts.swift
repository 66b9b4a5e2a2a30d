import Decision
import Domain
import OperatorAPI
import Testing

// Restores of one file or table.
extension RestoreInPlaceTests {
    @Test func aPartIsRestoredAndUndoneWhileTheApplicationRuns() throws {
        let cluster = Self.cluster()
        let part = RestorePart.file("/srv/{{inputs.to}}: a")
        #expect(Self.denials(try Self.run(cluster, to: "old") { $0.part = part }).map(\.gate) == [.dataLoss])
        try Self.run(cluster) { $0.part = part }
        #expect(Self.ran(cluster) == ["backup.restore.main", "backup.switch.main"])
        #expect(cluster.agents["a1"]?.hookParameters["part"].flatMap { RestorePart(rawValue: $0) } == part)
        #expect(cluster.agents["a1"]?.hookParameters["copy"] == "app-1+part")
        #expect(cluster.controller.cluster.applications["app"]?.proof(of: "restore").status == .notChecked)
        guard case .recoveryPoints(let sets)? = cluster.ask(.recoveryPoints("app"))?.body else {
            throw CancellationError()
        }
        #expect(sets.map(\.tests) == [[], []])
        #expect(cluster.ask(.undo("app-1", reason: "wrong file", dryRun: false))?.outcome == .done)
        #expect(Self.ran(cluster) == ["backup.undo.main"])
        #expect(cluster.agents["a1"]?.hookParameters["copy"] == "app-1+part")
    }

    @Test func restoresAreUndoneNewestFirst() throws {
        let cluster = Self.cluster()
        func undo(_ id: ExecutionID) -> OperatorAnswer.Outcome? {
            _ = Self.ran(cluster)
            return cluster.ask(.undo(id, reason: "wrong", dryRun: false))?.outcome
        }
        try Self.run(cluster)
        _ = Self.ran(cluster)
        try Self.run(cluster) { $0.part = .table("orders") }
        #expect(
            ["app-1", "app-2", "app-2", "app-1", "app-1"].map(undo) == [.refused, .done, .refused, .done, .refused]
        )
    }

    @Test func aPartTouchesOnlyTheNamedBackups() throws {
        let cluster = Self.cluster(
            Self.plan {
                $0.runbook += [
                    Self.step("restore-files", "backup.restore", ["backup": "files"]),
                    Self.step("switch-files", "backup.switch", ["backup": "files"], after: "restore-files"),
                ]
            }
        )
        #expect(try Self.run(cluster) { $0.part = .table("orders") }.outcome == .usage)
        try Self.run(cluster) { ($0.part, $0.backup) = (.table("orders"), "main") }
        #expect(Self.ran(cluster) == ["backup.restore.main", "backup.switch.main"])
    }

    @Test func aPartNeverLeavesTheApplicationStopped() throws {
        let cluster = Self.cluster(
            Self.plan { ($0.runbook[0].needs, $0.runbook[1].needs, $0.runbook[2].needs) = (["stop"], [], ["restore"]) }
        )
        #expect(try Self.run(cluster) { $0.part = .table("orders") }.outcome == .refused)
        #expect(Self.ran(cluster).isEmpty)
    }

    @Test func aPartWaitsForThePlansApproval() throws {
        let cluster = Self.cluster(
            Self.plan { $0.runbook[1].action = Action(uses: "approval", with: ["question": "Sure?"]) }
        )
        try Self.run(cluster) { $0.part = .table("orders") }
        #expect(Self.ran(cluster) == ["backup.restore.main"])
    }
}
