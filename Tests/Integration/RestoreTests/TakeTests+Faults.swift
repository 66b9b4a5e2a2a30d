import AgentState
import Domain
import DriverFactory
import Host
import TestSupport
import Testing

@testable import Driver

/// Damaged, full and lost repositories, and interrupted backups.
extension TakeTests {
    @Test func damagedRepositoryStopsRetentionAndKeepsFailing() async throws {
        try configure("")
        let sound = try await take("--init")
        try await host.sh("head -c 100000 /dev/urandom >data/large")
        _ = try await take()
        try await host.sh("rm $(ls -S east/data/*/* | head -n 1)")
        #expect(try await judge().problems.joined().contains("restic check has found damage"))
        try configure("retention: {daily: 1}")
        await host.fail("take", with: "restic check")
        try configure("")
        await host.fail("take", with: "restic check")
        let damaged = try await judge()
        #expect(damaged.points.isEmpty && damaged.skipped.count == 4)
        await host.fail("restore", with: "is suspect")
        try await host.succeed("restore --to \(sound) --override suspect-backup")

        // The guide's repair. restic fails the backup in which it stores the lost data again.
        try await host.sh("\(restic("east")) rebuild-index")
        _ = await host.attempt("take")
        let repaired = try await take()
        #expect(try await judge().points.last?.backup == repaired)
    }

    @Test func damageOfOneRepositoryDoesNotCountAgainstItsCopy() async throws {
        try configure("copies: [\(repository("west"))]")
        try await host.sh("head -c 100000 /dev/urandom >data/large")
        _ = try await take("--init")
        try await host.sh("rm $(ls -S east/data/*/* | head -n 1)")
        await host.fail("take", with: "has found damage")
        try configure("", in: "west")
        let copy = try #require(try await host.succeed("restore")["connection"])
        try await host.sh("cmp data/large \(copy)/large")
    }

    @Test func corruptDataInACopyFailsUntilItIsReplaced() async throws {
        try configure("allow_local: true, copies: [\(repository("west"))]")
        try await host.sh("head -c 100000 /dev/urandom >data/large")
        _ = try await take("--init")
        let pack = try await host.sh("cd west/data; ls -S */* | head -n 1")
        try await host.sh("printf XXXX | dd of=west/data/\(pack) bs=1 seek=500 conv=notrunc")
        // Skips to the day of that pack, which restic chooses by the first byte of its name.
        let byte: Int = try #require(Int(pack.prefix(2), radix: 16))
        let records = BackupRecords(of: "main", in: host.directories)
        var record: TakeRecord = records.take
        #expect(record.readSubset == 1)
        record.readSubset = byte % RepositoryCheck.subsets
        record.readAt = SystemTime().wall + .seconds(-86_400)
        try records.store(record)

        let finding = "has found damage in \(home)/west"
        for _ in 1...2 { await host.fail("take", with: finding) }
        let judgement = try await judge()
        #expect(judgement.points.count == 3 && judgement.problems.joined().contains(finding))
        try await host.sh("mv west damaged")
        _ = try await take("--init")
    }

    @Test func repositoryIsReportedBeforeItOutgrowsAListing() async throws {
        try configure("retention: {daily: 1}")
        _ = try await take("--init")
        let multiply = "import json, sys; print(json.dumps(json.load(sys.stdin) * 10001))"
        _ = try host.scratch.script(
            "bin/restic",
            #"[ "$2" = snapshots ] || exec /usr/bin/restic "$@"; /usr/bin/restic "$@" | python3 -c '\#(multiply)'"#
        )
        await host.fail("expire", with: "over 20000 snapshots")
    }

    @Test func initExplainsWhyARepositoryCannotBeOpened() async throws {
        try configure("")
        _ = try await take("--init")
        try await host.sh("echo other >password")
        await host.fail("take --init", with: "wrong password")
        // As restic 0.18 behaves.
        let retry = "Stat(<config/>) returned error, retrying after 8.3174s: connection refused"
        _ = try host.scratch.script("bin/restic", "echo '\(retry)' >&2; sleep 900")
        await host.fail("take --init", with: "gave up: \(retry)")
    }

    @Test(arguments: ["east", "west"]) func fullRepositoryIsPrunedWithoutAnOperator(name: String) async throws {
        try await host.sh("mkdir \(name)")
        let disk = try SmallDisk(at: "\(home)/\(name)", size: "8m")
        defer { disk.remove() }
        try configure("retention: {daily: 1}, copies: [\(repository("west"))]")
        for round in 1...3 {
            try await host.sh("head -c 3000000 /dev/urandom >data/large")
            let run = try await host.succeed(round == 1 ? "take --init" : "take")
            #expect(run.text.contains("may be full") == (round == 3))
        }
        try configure("", in: name)
        let copy = try #require(try await host.succeed("restore")["connection"])
        try await host.sh("cmp data/large \(copy)/large")
    }

    /// The fault begins just before one write, and lasts until the command has ended.
    @Test(arguments: ["east", "west"], [true, false])
    func storageFaultAtAnyWriteKeepsListedBackupsRestorable(name: String, isFull: Bool) async throws {
        try await host.sh("mkdir disk; ln -s disk \(name)")
        let disk = try SmallDisk(at: "\(home)/disk", size: "8m")
        defer { disk.remove() }
        let settings = "retention: {daily: 1}, copies: [\(repository("west"))]"
        try configure(settings)
        let verified = try await take("--init")
        try await host.succeed("test")
        var values: [String: String] = [verified: "1"]
        var newest: [String: String] = [:]
        let fault = isFull ? "cat /dev/zero >disk/filler 2>/dev/null" : "rm \(name)"
        let writes: [String] = name == "east" ? ["holdfast-data", "holdfast-manifest"] : ["copy"]
        for write in writes + ["forget", "prune"] {
            let script = """
                case "$RESTIC_REPOSITORY $*" in '\(home)/\(name) '*\(write)*)
                    (cd \(home); mkdir struck 2>/dev/null && \(fault)) || :;;
                esac
                exec /usr/bin/restic "$@"
                """
            _ = try host.scratch.script("bin/restic", script)
            try configure(settings)
            try await host.sh("echo \(write) >data/value")
            // Retention needs something to delete.
            var run = await host.attempt("take")
            if run.end == .exited(0) { run = await host.attempt("take") }
            #expect(run.end != .exited(0), "\(write): \(run.text)")
            try await host.sh("rmdir struck; rm -f bin/restic disk/filler; ln -sfn disk \(name)")

            for place in ["east", "west"] {
                try configure("", in: place)
                let listed: [String] = try await judge().points.map(\.backup)
                let (last, previous): (String, String) = (listed.last ?? "", newest[place] ?? verified)
                #expect(listed.first == verified && last >= previous, "\(write), \(place): \(listed)")
                if write.hasPrefix("holdfast") { #expect(listed == [verified]) }
                newest[place] = last
                for backup in listed {
                    let expected: String = values[backup] ?? write
                    values[backup] = expected
                    let dump = "\(restic(place)) dump --tag holdfast-data,backup=\(backup) latest $PWD/data/value"
                    #expect(try await host.sh(dump) == expected)
                }
            }
        }
        try configure(settings)
        let last = try await take()
        #expect(try await judge().points.map(\.backup) == [verified, last])
    }

    @Test func alteredSnapshotNeverPassesForItsOriginal() async throws {
        try configure("copies: [\(repository("west"))]")
        let name = try await take("--init")
        let driver: any BackupDriver = try host.definition.makeDriver(named: "main")
        let east: Restic = try #require(driver.taker?.checkedRepository)
        let listed: [ResticBackup] = try await east.backups(of: "main", within: .seconds(120))
        let original = try #require(listed.first?.parts.first)
        // What restic rewrite leaves, which 0.14 lacks: the same tags and path with other content.
        let tags: String = (original.tags ?? []).joined(separator: ",")
        try await host.sh(
            "echo 2 >data/value; \(restic("east")) backup --time '2020-01-01 00:00:00' --tag \(tags) $PWD/data"
        )
        let copy = try #require(try await host.succeed("restore")["connection"])
        #expect(try await host.sh("cat \(copy)/value") == "1")
        try await host.sh("\(restic("east")) forget \(original.id)")
        #expect(try await judge().problems.joined().contains("restic rewrite or repair"))
        let next = try await take()
        #expect(try await judge().points.map(\.backup) == [name, next])
    }

    @Test func killAfterAnyWriteLeavesARestorableBackup() async throws {
        try configure("retention: {daily: 1}")
        _ = try await take("--init")
        for (write, value) in [("holdfast-data", "1"), ("holdfast-manifest", "2"), ("forget", "2")] {
            _ = try host.scratch.script(
                "bin/restic",
                #"/usr/bin/restic "$@" || exit; case "$*" in *\#(write)*) kill -KILL $AGENT;; esac"#
            )
            try await host.sh("echo 2 >data/value")
            #expect(await host.attempt("take").end == .signalled(9))
            try await host.sh("rm bin/restic")
            let copy = try #require(try await host.succeed("restore --copy \(write)")["connection"])
            #expect(try await host.sh("cat \(copy)/value") == value)
        }
        #expect(try await host.sh("ls east/snapshots | wc -l") == "2")
    }
}
