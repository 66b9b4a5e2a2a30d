import AgentFile
import AgentState
import Domain
import Driver
import Hooks
import Host
import TestSupport
import Testing

/// The rules that hold for every store, shown on tar.
struct WorkflowTests {
    private let step: [String: String] = [
        "HOLDFAST_EXECUTION": "shop-7", "HOLDFAST_APPLICATION": "shop", "HOLDFAST_EPOCH": "2",
    ]

    private func withHost(_ test: (RestoreHost) async throws -> Void) async throws {
        let tar: TestedSource = .tar
        try await tar.withHost { host in
            for day in 1...2 { try await host.sh("\(tar.write("day\(day)")); \(tar.backUp(day: day))") }
            try await host.sh(tar.write("original"))
            try await test(host)
        }
    }

    @Test func repeatedStepReturnsTheSameCopyAndOutputs() async throws {
        try await withHost { host throws in
            let step: [String: String] = step.merging(["HOLDFAST_TO": "1.tar.gz", "HOLDFAST_QUERY_1": "value"]) { $1 }
            #expect(await host.attempt("restore --inspect", step).end == .exited(1))
            let first: RestoreHost.Run = try await host.succeed("restore", step)
            #expect(
                [first["copy"], first["backup"], first["reaches"]] == [
                    "shop-7", "1.tar.gz", "2020-01-01T12:00:00.000Z",
                ]
            )
            let list: String = try await host.succeed("list").text
            #expect(list.contains("shop-7  verified") && list.contains("2.tar.gz  2020-01-02T12:00:00.000Z"))
            try await host.sh("rm -r backups")
            for command in ["restore", "restore --inspect"] {
                let again: RestoreHost.Run = try await host.succeed(command, step)
                for name in ["connection", "took", "bytes", "summary"] {
                    #expect(again[name] != nil && again[name] == first[name])
                }
            }
            await host.fail("restore --to latest", step, with: "exists already")
            await host.fail("restore --query large", step, with: "exists already")
        }
    }

    @Test func manualRestoresInOneSecondGetDifferentNames() async throws {
        try await withHost { host throws in
            let now = Timestamp(milliseconds: 1_700_000_000_000)
            let restore = RestoreOperation.restore(RestoreOptions())
            for _ in 1...3 {
                let name = try restore.defaultCopy(among: host.records, at: now)
                try await host.succeed("restore --copy \(name)")
            }
            #expect(try host.phases == [.verified, .verified, .verified])
        }
    }

    @Test func invalidRequestsAreRefusedAndLeaveNothing() async throws {
        try await withHost { host throws in
            await host.fail("restore --to 2019-01-01T00:00:00Z", with: "is before the oldest backup")
            await host.fail("restore --to yesterday", with: "yesterday")
            await host.fail("restore --copy a/b", with: "is not a valid name")
            await host.fail("restore --query ../data", with: "is invalid for files")
            await host.fail("restore", ["HOLDFAST_NOT_BEFORE": "2020-01-02T12:00:01Z"], with: "was announced")
            await host.fail("restore", ["HOLDFAST_NOT_BEFORE": "noon"], with: "is not a time")
            await host.fail("switch", step, with: "there is no copy shop-7")
            await host.fail("undo --copy typo", with: "there is no copy typo")
            #expect(try host.copies == [])
            #expect(try host.phases == [])
        }
    }

    @Test func cleanupStepsSucceedWhereNothingWasSwitched() async throws {
        try await withHost { host throws in
            for command in ["undo", "discard", "restore", "undo"] { try await host.succeed(command, step) }
            #expect(try host.phases == [.verified])
            try await host.succeed("discard", step)
            #expect(try host.copies == [])
        }
    }

    @Test func switchesAreUndoneNewestFirst() async throws {
        try await withHost { host throws in
            for command in ["restore --copy b", "restore --copy a --to 1.tar.gz"] { try await host.succeed(command) }
            await host.fail("switch", with: "name the copy with --copy")
            #expect(try await host.crash("switch --copy a"))
            await host.fail("switch --copy b", with: "is incomplete")
            await host.fail("discard --copy a --delete-kept", with: "is incomplete")
            for command in ["switch --copy a", "switch --copy b"] { try await host.succeed(command) }
            await host.fail("undo --copy a", with: "has been replaced by b")
            await host.fail("discard --copy b", step, with: "has been in production")
            #expect(try await host.crash("undo"))
            await host.fail("switch --copy b", step, with: "only a verified copy")
            for _ in 1...2 { try await host.succeed("undo") }
            #expect(host.scratch.text("data/value") == "day1\n")
            await host.fail("switch --copy b", with: "only a verified copy")
            await host.fail("discard --copy b", step, with: "has been in production")
            try await host.succeed("undo --copy a")
            #expect(host.scratch.text("data/value") == "original\n")
        }
    }

    @Test func deletingTheOriginalPreventsEveryEarlierUndo() async throws {
        try await withHost { host throws in
            for command in [
                "restore --copy a", "switch", "restore --copy b", "switch", "discard --copy b --delete-kept",
            ] {
                try await host.succeed(command)
            }
            for copy in ["a", "b"] { await host.fail("undo --copy \(copy)", step, with: "cannot be undone") }
        }
    }

    @Test func switchAndUndoRefuseAStaleEpoch() async throws {
        try await withHost { host throws in
            try await host.succeed("restore", step)
            let state = LeaseStateFiles(host.directories)
            _ = try await state.recall()
            try await state.remember(HighestSeen(application: "shop", epoch: 3))
            await host.fail("switch", step, with: "epoch 3 has begun")
            #expect(try host.phases == [.verified])
            try await host.succeed("switch")
            await host.fail("undo", step, with: "epoch 3 has begun")
            #expect(try host.phases == [.switched])
        }
    }

    @Test func lockedDamagedOrLostLedgerLosesNoData() async throws {
        try await withHost { host throws in
            for command in ["restore", "switch"] { try await host.succeed(command, step) }
            let lock: FileLock? = try FileLock.take(host.scratch.file("state/restores/main.lock"), .exclusive)
            await host.fail("undo", step, with: "another process")
            lock?.release()
            try await host.sh("sed -i s/switched/verified/ state/restores/main.json")
            await host.fail("discard", step, with: "is damaged")
            try await host.sh("rm -r state")
            await host.fail("restore", step, with: "holds data from an earlier switch")
            #expect(try await host.sh("cat data.holdfast-*/kept/value") == "original")
        }
    }

    @Test(arguments: [
        ("{command: {run: [x]}}", 48, 5, 5), ("{command: {run: [x]}}", 49, 5, 1), ("{command: {run: [x]}}", 4, 4, 1),
        ("{command: {run: [x], switches: false}}", 4, 5, 3), ("{directory: x}", 4, 5, 1),
        ("{directory: x, restore: {scratch: y, programs: z}}", 4, 5, 3),
        ("{pgbackrest: {stanza: x}, restore: {scratch: y, programs: z, replaces: main}}", 4, 5, 5),
    ])
    func hooksStayWithinSettingsAndProtocolLimits(backup: String, nameLength: Int, limit: Int, count: Int) throws {
        let host = try RestoreHost()
        try host.configure(backup)
        let backups: [BackupName: BackupDefinition] = [
            BackupName(String(repeating: "a", count: nameLength)): try host.definition
        ]
        let hooks: [HookName: HookDefinition] = BuiltinActions(program: ["agent"], configuration: "agent.yaml")
            .definitions(databases: [:], backups: backups, parameters: [:], services: [:], limit: limit)
        #expect(hooks.count == count)
    }
}
