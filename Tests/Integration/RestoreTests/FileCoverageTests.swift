import Driver
import DriverFactory
import TestSupport
import Testing

/// What an intact archive may lack: files, the data behind links and mounts, and ACLs.
struct FileCoverageTests {
    private let host: RestoreHost
    private let files = "files: {path: data, tar: {directory: backups}}"
    private let nextSecond = "now=$(date +%s); until touch clock; [ $(stat -c %Y clock) -gt $now ]; do sleep 0.1; done"
    private let matches = "matches production"

    init() async throws {
        host = try RestoreHost()
        try host.configure("{\(files)}")
        try await host.sh("mkdir backups data volume; touch $(seq -f data/%g 20) $(seq -f volume/%g 30)")
    }

    private func backUp(_ members: String = "data") async throws {
        try await host.sh("tar -cf backups/1.tar \(members); touch -d '1 hour ago' backups/1.tar")
    }

    private func comparison(_ options: String = "") async throws -> String {
        try await host.succeed("test \(options)")["comparison"] ?? ""
    }

    private func notes() async throws -> String {
        let backups = BackupSet(try host.definition.makeDriver(named: "main"), in: host.directories)
        return try await backups.judge(by: BackupLimits(), within: .seconds(120)).get().findings.map(\.text).joined()
    }

    @Test(arguments: [
        ("touch data/a.x data/b.x data/c.x", "the top directory has 20 files"),
        ("for d in a b c; do mkdir data/$d; touch data/$d/1.x; done", "it has 20 files, and production at least 23"),
        (#"mkdir data/$(printf '\344').x"#, #"it lacks \344.x"#),
    ])
    func fewerFilesAreReported(change: String, message: String) async throws {
        try await host.sh(change)
        try await backUp("--exclude '*.x' data")
        #expect(try await comparison().contains(message))
    }

    @Test(arguments: [(".env", "it lacks .env"), ("a.x b.x c.x", "has 20 files, and in production at least 23")])
    func whatProductionHadAllAlongFailsTheDrill(names: String, message: String) async throws {
        try await host.sh("cd data; echo text | tee \(names)")
        _ = try await notes()
        try await host.sh("\(nextSecond); tar -cf backups/1.tar --exclude '*.x' data/*")
        await host.fail("test", with: message)
    }

    @Test func missedChangeFailsTheDrill() async throws {
        try await host.sh(
            "echo old > data/1; tar -cf old.tar data; cp -p data/1 .; echo new > data/1; touch -r 1 data/1"
        )
        try await host.sh("\(nextSecond); cp old.tar backups/1.tar")
        await host.fail("test", with: "1 has other content")
        #expect(try await host.succeed("restore").text.contains("warning: in the last drill, 1 has other content"))
        try await host.sh("touch -r 1 data/1")
        #expect(try await comparison() == matches)
    }

    @Test func linkToMostOfTheDataNeedsAnotherSet() async throws {
        try await host.sh("mkdir data/a; ln -s ../../volume data/a/media")
        try await backUp()
        #expect(try await notes().contains("the link a/media -> "))
        await host.fail("test", with: "the link a/media -> ")
        try host.configure("{\(files)}, b: {files: {path: volume, tar: {directory: other}}}")
        #expect(try await comparison() == matches)
    }

    @Test(arguments: ["$PWD/volume/1", "../data.holdfast-main@a/kept/1"])
    func linkToLittleDataIsOnlyReported(target: String) async throws {
        try await host.sh("ln -s \(target) data/link")
        try await backUp()
        #expect(try await comparison().contains("the link link -> "))
    }

    @Test func backupOfNothingButALinkIsSuspect() async throws {
        try await host.sh("rm -r data; mkdir data; ln -s $PWD/lost data/link")
        try await backUp()
        await host.fail("test", with: "the link link -> ")
    }

    @Test func copiesAreClosedToOtherUsers() async throws {
        try await backUp()
        try await host.succeed("restore --copy a")
        try await host.succeed("switch --copy a")
        #expect(try await host.sh("stat -c %a data.*") == "700")
    }

    @Test func lostDirectoryGetsTheOwnerOfItsEntries() async throws {
        try await host.sh("chown -R 700:700 data")
        try await backUp("data/*")
        try await host.sh("rm -r data")
        let copy = try #require(try await host.succeed("restore")["connection"])
        #expect(try await host.sh("stat -c %u \(copy)") == "700")
    }

    @Test func harmlessLinksAreNotReported() async throws {
        try host.configure("{ignore: [volume], \(files)}")
        try await host.sh("ln -s data alias; mkdir data/a; ln -s ../1 $PWD/data/2 $PWD/alias/3 /usr $PWD/volume data/a")
        try await backUp()
        #expect(try await !notes().contains("link"))
        #expect(try await comparison() == matches)
    }

    @Test func followedLinkHasABackup() async throws {
        try await host.sh("ln -s ../volume data/media")
        try await backUp("-h data")
        #expect(try await comparison() == matches)
    }

    @Test func skippedMountIsReported() async throws {
        try await host.sh("mkdir data/disk")
        let disk = try SmallDisk(at: host.scratch.file("data/disk"), size: "1m")
        defer { disk.remove() }
        try await host.sh("touch data/disk/1")
        try await backUp("--one-file-system data")
        #expect(try await notes().contains("mounted at disk"))
        // No switch can replace a directory that contains a mount point.
        let accepting = "--override server-misconfigured:main"
        #expect(try await comparison(accepting).contains("mounted at disk"))
        try await backUp()
        #expect(try await comparison(accepting) == matches)
    }

    @Test(arguments: [
        ("access", 2, "data", "access for uid 700"), ("access", 8, "data/*", "gid 700 to its files"),
        ("default", 2, "data", "uid 700 to new files"),
    ])
    func lostACLFailsTheDrill(kind: String, tag: Int, paths: String, message: String) async throws {
        let setfacl = """
            import os, struct, sys
            entries = sorted([(1, 7, -1), (\(tag), 7, 700), (4, 5, -1), (16, 7, -1), (32, 0, -1)])
            value = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
            for path in sys.argv[1:]: os.setxattr(path, "system.posix_acl_\(kind)", value)
            """
        try await host.sh("python3 -c '\(setfacl)' \(paths)")
        try await backUp()
        await host.fail("test", with: message)
        for members in ["data", "data/*"] {
            try await backUp("--acls \(members)")
            #expect(try await comparison() == matches)
        }
    }

    @Test func attributeThatCannotBeRestoredIsNamed() async throws {
        try await backUp("--format=pax --pax-option=SCHILY.xattr.none.x:=1 data")
        await host.fail("test", with: "Cannot set 'none.x'")
        #expect(
            try await host.succeed("test --override attributes-lost:main").text.contains("accepted attributes-lost")
        )
    }

    @Test func lostSetgidFailsTheDrill() async throws {
        try await host.sh("chgrp 700 data; chmod 2770 data")
        try await backUp("--mode g-s data")
        await host.fail("test", with: "gid 700 to new files")
    }
}
