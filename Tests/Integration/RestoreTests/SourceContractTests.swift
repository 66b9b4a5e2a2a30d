import Domain
import Driver
import Testing

/// What every backup source must do, on the real tools. Setting one up is slow, so the parts share a host.
struct SourceContractTests {
    @Test(arguments: TestedSource.installed)
    func sourceRestoresSurvivesCrashesAndDetectsDamage(source: TestedSource) async throws {
        try await source.withHost { host in
            let history: [String] = [
                source.write("first"), source.backUp(day: 1), source.write("second"), source.backUp(day: 2),
                source.write("damaged"),
            ]
            try await host.sh(history.joined(separator: "\n"))
            try await checkAndTest(source, on: host)
            try await crashInEveryPhase(source, on: host)
            try await restoreIntoEmptyRegion(source, on: host)
            try await detectDamage(source, on: host)
        }
    }

    private func checkAndTest(_ source: TestedSource, on host: RestoreHost) async throws {
        let judgement: BackupJudgement = try await host.judge()
        #expect(judgement.problems == [])
        #expect(judgement.points.map(\.time.description) == ["2020-01-01T12:00:00.000Z", "2020-01-02T12:00:00.000Z"])
        let test: RestoreHost.Run = try await host.succeed("test --query '\(source.passingQuery)'")
        #expect(test["backup"] == judgement.points.last?.backup)
        await host.fail("restore --query '\(source.failingQuery)'", with: source.failingQuery)
        #expect(try host.copies == [])
        #expect(try host.phases == [])
    }

    private func crashInEveryPhase(_ source: TestedSource, on host: RestoreHost) async throws {
        let owner: String = try await host.sh("stat -c '%U %a' data")
        let restore: String = "restore --copy a --to 2020-01-02T00:00:00Z"
        #expect(try await host.crash(restore))
        await host.fail("switch --copy a", with: "only a verified copy")
        let connection: String = try #require(try await host.succeed(restore)["connection"])
        #expect(try await host.sh(source.read(at: connection)) == "first")
        #expect(try await host.sh(source.read) == "damaged")

        #expect(try await crashes(of: "switch --copy a", in: .switching, on: host) == 2)
        #expect(try await host.sh(source.read) == "first")
        #expect(try await host.sh("stat -c '%U %a' data") == owner)
        try await host.sh("echo later > data/note")

        #expect(try await crashes(of: "undo --copy a", in: .undoing, on: host) > 0)
        #expect(try await host.sh(source.read) == "damaged")
        let kept: String = try #require(try await host.succeed("undo --copy a")["kept"])
        #expect(try await host.sh("cat \(kept)/note") == "later")

        #expect(try await crashes(of: "discard --copy a --delete-kept", in: .discarding, on: host) > 0)
        #expect(try host.copies == [])

        // Half an undo and half a switch can be reversed too.
        try await host.succeed("restore --copy b")
        try await host.succeed("switch --copy b")
        #expect(try await host.crash("undo --copy b"))
        try await host.succeed("switch --copy b")
        #expect(try await host.sh(source.read) == "second")
        try await host.succeed("undo --copy b")
        try await host.succeed("discard --copy b --delete-kept")
        try await host.succeed("restore --copy b")
        #expect(try await host.crash("switch --copy b"))
        try await host.succeed("undo --copy b")
        try await host.succeed("discard --copy b --delete-kept")
        #expect(try await host.sh(source.read) == "damaged")
    }

    private func crashes(of command: String, in phase: RestoreRecord.Phase, on host: RestoreHost) async throws -> Int {
        var count: Int = 0
        while try await host.crash(command) {
            count += 1
            try #require(count < 10)
            #expect(try host.phases == [phase])
            #expect(await host.attempt("\(command) --inspect").end == .exited(1))
        }
        try await host.succeed("\(command) --inspect")
        return count
    }

    private func restoreIntoEmptyRegion(_ source: TestedSource, on host: RestoreHost) async throws {
        try await host.sh("./stop; rm -r data state")
        for command in ["restore", "switch", "discard --delete-kept"] { try await host.succeed(command) }
        #expect(try await host.sh(source.read) == "second")
        #expect(try host.copies == [])
    }

    private func detectDamage(_ source: TestedSource, on host: RestoreHost) async throws {
        try await host.sh(source.damage)
        let problem: String = try #require(try await host.judge().problems.first)
        #expect(problem.contains(source == .restic ? "restic check" : "cannot be restored"))
        // restic retries a missing pack file for about a minute.
        guard source != .restic else { return }
        await host.fail("test", with: "cannot be restored")
        await host.fail("restore --copy c", ["HOLDFAST_NOT_BEFORE": "2020-01-02T12:00:00Z"], with: "was announced")
        #expect(try host.copies == [])
    }
}
