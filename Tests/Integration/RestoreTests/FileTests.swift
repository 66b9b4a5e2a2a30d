import Domain
import Driver
import DriverFactory
import Hooks
import TestSupport
import Testing

/// What is particular to directories of files.
struct FileTests {
    private let host: RestoreHost

    init() async throws {
        host = try RestoreHost()
        try host.configure("{files: {path: data, tar: {directory: backups}}}")
        try await host.sh("mkdir backups; install -d -o nobody -m 2750 data; echo old > data/value")
    }

    private func backUp(_ members: String = "-C data .") async throws {
        try await host.sh(
            "tar -cf backups/1.tar \(members); touch -d '1 hour ago' backups/1.tar; echo new > data/value"
        )
    }

    @Test(arguments: ["-C data .", "data", "$PWD/data"])
    func usualLayoutsKeepOwnersModesAndLinks(members: String) async throws {
        try await host.sh("cd data; install -o daemon -m 604 value 'ä b'; ln 'ä b' hard; ln -s value soft")
        let describe: String = "stat -c '%N %U %a %h' data data/*; cat data/value"
        let before: String = try await host.sh(describe)
        try await backUp(members)
        try await host.sh("chown -R root data")
        for command in ["restore --query 'ä b'", "switch"] { try await host.succeed(command) }
        #expect(try await host.sh(describe) == before)
    }

    @Test func snapshotsOfSeveralHostsNeedAFilter() async throws {
        let restic: String = "restic --repo backups --password-file password --no-cache"
        let directory: String = try await host.sh("pwd")
        try await host.sh(
            "echo secret > password; \(restic) init; for name in web staging; do \(restic) backup --host $name $PWD/data; done"
        )
        let settings: String =
            "repository: \(directory)/backups, password_file: password, environment: {RESTIC_CACHE_DIR: \(directory)/cache}"
        try host.configure("{files: {path: data, restic: {\(settings)}}}")
        await host.fail("restore", with: "both staging and web")
    }

    @Test func unknownLayoutNeedsAnExplicitRoot() async throws {
        try await backUp("-C data value")
        await host.fail("restore", with: "set files.root")
        try host.configure("{files: {path: data, root: ., tar: {directory: backups}}}")
        for command in ["restore", "switch"] { try await host.succeed(command) }
        #expect(try await host.sh("stat -c '%U %a' data; cat data/value") == "nobody 2750\nold")
    }

    @Test(arguments: ["link", "missing/parent/data"])
    func pathMayBeALinkOrLackItsParents(path: String) async throws {
        try await backUp()
        try await host.sh("ln -s data link")
        try host.configure("{files: {path: \(path), tar: {directory: backups}}}")
        for command in ["restore", "switch"] { try await host.succeed(command) }
        #expect(try await host.sh("test -L link; cat \(path)/value") == "old")
    }

    @Test func emptyEntriesAndLinksToProductionFailQueries() async throws {
        try await host.sh("touch data/file; mkdir data/folder; ln -s $PWD/data/value data/link")
        try await backUp()
        for query in ["f*", "link"] { await host.fail("test --query '\(query)'", with: "is missing or empty") }
        #expect(try host.copies == [])
    }

    @Test func checkSkipsTruncatedAndUnfinishedArchives() async throws {
        try await backUp()
        try await host.sh("cd backups; head -c 512 1.tar > 2.tar; touch -d '5 min ago' 2.tar 3.tar.part; touch 4.tar")
        let judgement: BackupJudgement = try await host.judge()
        #expect(judgement.problems == ["2.tar cannot be restored: the archive is truncated"])
        #expect(judgement.points.map(\.backup) == ["1.tar"])
        try await host.sh("rm backups/4.tar")
        #expect(try await host.succeed("restore")["backup"] == "1.tar")
    }

    @Test func mountPointAndSmallDiskAreReportedBeforehand() async throws {
        try await host.sh("head -c 2000000 /dev/zero > data/large")
        try await backUp("-z -C data .")
        let disk = try SmallDisk(at: host.scratch.file("data"), size: "1m")
        defer { disk.remove() }
        let defects: [HookName: String] = await BuiltinActions.defects(
            databases: [:],
            backups: ["main": try host.definition],
            parameters: [:],
            services: [:],
            in: [:]
        )
        #expect(defects.mapValues { $0.contains("is a mount point") } == ["backup.switch.main": true])
        try await host.succeed("restore --copy a")
        await host.fail("switch", with: "is a mount point")
        #expect(try host.phases == [.verified])
        try host.configure("{files: {path: data/below, tar: {directory: backups}}}")
        await host.fail("restore", with: "are needed there")
        #expect(try await host.sh("ls -A data; mkdir data/below") == "")
        #expect(try await host.judge().problems.first?.contains("would not fit") == true)
    }

    @Test(arguments: [
        ("chattr +i data/below", "chattr -ia"), ("chattr +a data", "chattr -ia"),
        ("mount -o remount,ro data", "read-write"),
    ])
    func directoryThatCannotBeRenamedIsReportedBeforehand(fault: String, remedy: String) async throws {
        let disk = try SmallDisk(at: host.scratch.file("data"), size: "1m")
        defer { disk.remove() }
        try host.configure("{files: {path: data/below, tar: {directory: backups}}}")
        let driver = try host.definition.makeDriver(named: "main")
        #expect(await driver.switchDefect() == nil)
        try await host.sh("mkdir data/below; \(fault)")
        #expect(await driver.switchDefect()?.contains(remedy) == true)
    }

    @Test(arguments: [
        ("state_dir: data/state", "", "state_dir"),
        ("state_dir: inward/state", "", "state_dir"),
        ("state_dir: data/outward/state", "", "state_dir"),
        ("state_dir: state, databases: {db: {dsn_file: data/dsn}}", "", "databases.db.dsn_file"),
        ("state_dir: state", ", db: {directory: inward/dumps}", "backups.db.directory"),
        ("state_dir: state", ", b: {files: {path: inward/b, tar: {directory: other}}}", "backups.b.files.path"),
        ("state_dir: state", ", b: {files: {path: data/outward/b, tar: {directory: other}}}", ""),
        ("state_dir: data/../data2", ", second: {files: {path: data, tar: {directory: other}}}", ""),
    ])
    func switchNeverReplacesWhatHoldfastNeeds(keys: String, sets: String, setting: String) async throws {
        try await backUp()
        try await host.sh("ln -s data inward; ln -s $PWD data/outward")
        let backups = "{main: {files: {path: data, tar: {directory: backups}}}\(sets)}"
        try host.scratch.write("agent.yaml", "{controllers: [], runtime_dir: run, \(keys), backups: \(backups)}")
        try await host.succeed("restore")
        if setting.isEmpty { try await host.succeed("switch") } else { await host.fail("switch", with: "(\(setting))") }
    }

    @Test func drillExchangesSiblingsAndSurvivesACrashThere() async throws {
        try await backUp()
        try await host.sh("mkdir bin")
        _ = try host.scratch.script(
            "bin/sync",
            "[ ! -e \(host.scratch.path)/data.holdfast-main@_test/restoring/value ] || kill -KILL $AGENT"
        )
        _ = await host.attempt("test", ["PATH": "\(host.scratch.path)/bin:/usr/bin:/bin"])
        #expect(try await host.sh("ls data.holdfast-main@_test").contains("kept"))
        try await host.succeed("test")
        #expect(try host.copies == [] && host.scratch.text("data/value") == "new\n")
    }

    @Test(arguments: [
        ("--owner=0 --group=0 data", "write access for uid"), ("--owner=0 data/value", "to its files"),
        ("--mode=a-w data", "write access for uid"), ("--exclude=value data", "it has 0 files"),
    ])
    func copyThatTheApplicationCannotUseFailsTheDrill(members: String, message: String) async throws {
        try await host.sh("chown -R nobody data")
        try await backUp(members)
        await host.fail("test", with: message)
    }

    @Test(arguments: [
        "chmod -R 777 data", "rm -r data/*", "mkdir data/c; cd data/c; seq 99 | xargs touch CACHEDIR.TAG",
        "mkdir -p data/var/tmp; cd data/var/tmp; seq 99 | xargs touch",
    ])
    func damageAndCachesInProductionCauseNoSuspicion(change: String) async throws {
        try host.configure("{ignore: [tmp], files: {path: data, tar: {directory: backups}}}")
        try await host.sh("chown -R nobody:daemon data")
        try await backUp("data/value")
        try await host.sh(change)
        try await host.succeed("restore")
    }

    @Test func undoNeverOverwritesManualChanges() async throws {
        try await backUp()
        try await host.succeed("restore")
        let kept: String = try #require(try await host.succeed("switch")["kept"])
        try await host.sh("mv \(kept) elsewhere")
        await host.fail("undo", with: "the original is no longer at")
        try await host.sh("mv elsewhere \(kept); mv data elsewhere; mkdir data")
        await host.fail("undo", with: "was replaced after the switch")
        try await host.sh("rmdir data")
        try await host.succeed("undo")
        #expect(host.scratch.text("data/value") == "new\n")
    }

    @Test func slowExtractionReportsProgressAndStopsCleanly() async throws {
        try await backUp()
        try await host.sh("mkdir bin")
        let stop: String =
            "until grep -q ^extracting: \(host.scratch.path)/out; do sleep 0.1; done; kill $AGENT; sleep 120"
        _ = try host.scratch.script("bin/tar", "/bin/tar \"$@\"; case $* in *--extract*) \(stop);; esac")
        _ = await host.attempt("test >out 2>&1", ["PATH": "\(host.scratch.path)/bin:/usr/bin:/bin"])
        #expect(host.scratch.text("out")?.contains("stopped by a signal") == true)
        #expect(try host.copies == [])
    }
}
