import Driver
import TestSupport
import Testing

/// What follows from comparing a copy with production, shown on tar.
struct SuspectCopyTests {
    /// The second archive has the size of the first, but lacks nearly all files.
    private func withHost(_ test: (RestoreHost) async throws -> Void) async throws {
        let tar: TestedSource = .tar
        try await tar.withHost { host in
            try await host.sh("\(tar.write("day1")); mkdir data/cache; (cd data/cache; seq 60 | xargs touch)")
            try await host.sh("\(tar.backUp(day: 1)); mv data/cache .; \(tar.write("day2")); \(tar.backUp(day: 2))")
            try await host.sh("mv cache data/; \(tar.write("original"))")
            try await test(host)
        }
    }

    @Test func suspectCopyReachesProductionOnlyWithTheOverride() async throws {
        try await withHost { host throws in
            for _ in 1...2 { await host.fail("restore --copy a", with: "2.tar.gz is suspect") }
            await host.fail("switch --copy a", with: "only a verified copy")
            await host.fail("restore --copy b --to 2.tar.gz", with: "--override suspect-backup")
            let run = try await host.succeed("restore --copy b --to 2.tar.gz --override suspect-backup")
            #expect(run.text.contains("restored already") && run["comparison"]?.hasPrefix("suspect") == true)
            await host.fail("restore --copy a", with: "exists already")
            try await host.succeed("switch --copy b")
            #expect(host.scratch.text("data/value") == "day2\n")
            for command in ["undo --copy b", "discard --copy b --delete-kept"] { try await host.succeed(command) }
            #expect(try host.copies == [] && host.scratch.text("data/value") == "original\n")
        }
    }

    @Test func latestSkipsWhatADrillHasRejectedUntilOnePasses() async throws {
        try await withHost { host throws in
            await host.fail("test", with: "2.tar.gz is suspect")
            let run = try await host.succeed("restore --copy a")
            #expect(run["backup"] == "1.tar.gz" && run.text.contains("skipped: 2.tar.gz"))
            try await host.sh(#"sed -i 's/main: {/main: {ignore: ["cache*"], /' agent.yaml"#)
            #expect(try await host.succeed("test")["comparison"] == "matches production")
            #expect(try await host.succeed("restore --copy b")["backup"] == "2.tar.gz")
        }
    }

    @Test func latestDoesNotFallBackToABackupWithTheSameFault() async throws {
        try await TestedSource.tar.withHost { host throws in
            let tar: TestedSource = .tar
            try await host.sh("\(tar.write("day1")); \(tar.backUp(day: 1)); mkdir data/logos; echo 1 >data/logos/a")
            try await host.succeed("test")
            try await host.sh("tar -C data --exclude=logos -czf backups/2.tar.gz .")
            await host.fail("test", with: "2.tar.gz is suspect")
            await host.fail("restore", with: "1.tar.gz is suspect")
        }
    }

    @Test func drillFailsIfASwitchWouldFail() async throws {
        try await TestedSource.tar.withHost { host throws in
            let tar: TestedSource = .tar
            try await host.sh("\(tar.write("day1")); mkdir data/disk; \(tar.backUp(day: 1))")
            let disk = try SmallDisk(at: host.scratch.file("data/disk"), size: "1m")
            defer { disk.remove() }
            await host.fail("test", with: "--override server-misconfigured:main")
            try await host.succeed("test --override server-misconfigured:main")
            try await host.succeed("restore")
        }
    }

    @Test func onlyAnOperatorAcceptsThatProductionHasShrunk() async throws {
        try await withHost { host throws in
            try await host.sh("rm -r data/cache data/large; \(TestedSource.tar.backUp(day: 3))")
            await host.fail("restore --to 3.tar.gz", with: "those before it")
            await host.fail("test", with: "--override data-shrunk:main")
            await host.fail("restore --to 3.tar.gz", with: "those before it")
            try await host.succeed("test --override data-shrunk:main")
            #expect(try await host.succeed("restore")["backup"] == "3.tar.gz")
        }
    }
}
