import ConfigurationFile
import Domain
import Driver
import Foundation
import MockAWS
import Ports
import Synchronization
import TestSupport
import Testing

@testable import AgentFile
@testable import Checks
@testable import PostgresDriver
@testable import PostgresFixtures

/// Backups in an S3-compatible store that authenticates requests.
@Suite(aFewAtOnce) struct BucketBackupTests {
    /// One for all tests, each of which has a bucket of its own.
    private static let store = Result { try LocalAWS() }

    private let store: LocalAWS
    private let scratch: Scratch
    private let bucket = "b-\(UUID().uuidString.lowercased())"

    init() throws {
        store = try Self.store.get()
        scratch = try Scratch()
        try scratch.write(
            "credentials",
            "[default]\naws_access_key_id = \(store.accessKey)\naws_secret_access_key = \(store.secretKey)\n"
        )
        try upload("main/", bytes: 0, minutesAgo: 10_000)
    }

    private func definition(
        log: String? = nil,
        bucket: String? = nil,
        endpoint: String? = nil,
        credentials: String = "credentials",
        restore: RestoreDefinition? = nil
    ) -> BackupDefinition {
        let service = AWSServiceDefinition(
            endpoint: endpoint ?? store.endpoint,
            credentialsFile: ConfiguredPath(scratch.file(credentials))
        )
        let bucket = BucketDefinition(bucket: bucket ?? self.bucket, prefix: "main", log: log)
        return BackupDefinition(s3: SideBySide(bucket, service), restore: restore)
    }

    private func probe(
        _ runner: LocalCheckRunner,
        _ parameters: Parameters = [:],
        within timeout: Duration = .seconds(20)
    ) async -> Observation {
        let parameters = parameters.merging(["backup": "main"]) { own, _ in own }
        return await runner.run(.sample("backup", parameters, id: "backups", timeout: timeout))
    }

    private func probe(
        _ definition: BackupDefinition,
        _ parameters: Parameters = [:],
        within timeout: Duration = .seconds(20)
    ) async -> Observation {
        await probe(LocalCheckRunner(backups: ["main": definition]), parameters, within: timeout)
    }

    private func upload(_ key: String, bytes: Int = 1000, minutesAgo: Int) throws {
        try Data(count: bytes).write(to: URL(fileURLWithPath: scratch.file("object")))
        try store.upload(scratch.file("object"), to: "\(bucket)/\(key)", minutesAgo: minutesAgo)
    }

    /// A base backup as far as its names and its manifest tell.
    private func uploadBase(_ name: String, begun minutesAgo: Int, at start: String) throws {
        let time = Timestamp(milliseconds: Int64(Date().timeIntervalSince1970 * 1000) - Int64(minutesAgo) * 60_000)
        let text = time.description.replacing("T", with: " ").prefix { $0 != "." }
        try upload("main/\(name)/base.tar.gz", minutesAgo: minutesAgo)
        try scratch.write(
            "manifest",
            """
            { "PostgreSQL-Backup-Manifest-Version": 1,
            "Files": [
            { "Path": "backup_label", "Size": 227, "Last-Modified": "\(text) GMT" }
            ],
            "WAL-Ranges": [
            { "Timeline": 1, "Start-LSN": "\(start)", "End-LSN": "\(start)" }
            ]}
            """
        )
        let place = "\(bucket)/main/\(name)/backup_manifest"
        try store.upload(scratch.file("manifest"), to: place, minutesAgo: minutesAgo)
    }

    @Test func objectsAndFoldersAreBackups() async throws {
        #expect(await probe(definition()).summary == "there is no backup")
        try upload("main/a b+c.dump", minutesAgo: 50)
        try upload("main/two/part", bytes: 600, minutesAgo: 20)
        try upload("main/two/sub/part", bytes: 500, minutesAgo: 20)
        try upload("main/two/SHA256SUMS", bytes: 0, minutesAgo: 20)
        try upload("main/six/part", minutesAgo: 50)
        try upload("main/three.part", minutesAgo: 1)
        try upload("main/four/part", minutesAgo: 0)
        try upload("other/five", minutesAgo: 1)
        let seen = await probe(definition(), ["age_above": "30m"])
        #expect(seen.outcome == .passed, "\(seen.summary)")
        #expect(seen.figures["backups"] == 2 && seen.figures["newest_bytes"] == 1100, "\(seen.figures)")
        #expect(seen.figures["unfinished_backups"] == 2, "more of them may come for an hour")
        let loss = try #require(seen.figures["backup_loss_seconds"])
        #expect((1200..<1260).contains(loss))
    }

    /// Uploaded in another order, the manifest says nothing of what is still to come.
    @Test func baseBackupIsCompleteWhenItsManifestCameLast() async throws {
        // The large part is still on its way.
        try upload("main/one/pg_wal.tar.gz", minutesAgo: 90)
        #expect(
            await probe(definition()).summary
                == "there is no backup; one is ignored: it lacks the backup_manifest that comes last"
        )
        try store.remove("\(bucket)/main/one/pg_wal.tar.gz")
        try uploadBase("one", begun: 30, at: "0/2000028")
        #expect(await probe(definition()).outcome == .passed)
        try upload("main/one/pg_wal.tar.gz", minutesAgo: 20)
        let early = "one is ignored: its backup_manifest was not uploaded last"
        #expect(await probe(definition()).summary == "there is no backup; \(early)")
        try store.remove("\(bucket)/main/one/backup_manifest")
        #expect(
            await probe(definition()).summary
                == "there is no backup; one is ignored: it lacks the backup_manifest that comes last"
        )
    }

    /// One agent repeatedly checks an archive whose already checked part changes.
    @Test func checkTracksChangesInTheWALArchive() async throws {
        func archive(_ number: Int, minutesAgo: Int) throws {
            let name = "0000000100000000000000" + String(format: "%02X", number)
            try upload("log/\(name)", bytes: 1 << 20, minutesAgo: minutesAgo)
        }
        // Segments of 1 MiB: 0/200000 is in the second.
        try uploadBase("one", begun: 600, at: "0/200028")
        try uploadBase("two", begun: 300, at: "0/500028")
        for number in 1...6 { try archive(number, minutesAgo: 200 - number) }
        let runner = LocalCheckRunner(backups: ["main": definition(log: "log")])
        func expect(_ message: String) async {
            let seen = await probe(runner, ["age_above": "3h", "keep": "9h"]).summary
            #expect(seen.contains(message), "\(seen)")
        }
        await expect("a restore would lose 3h14m, the limit is 3h")
        try archive(8, minutesAgo: 10)
        await expect("the WAL archive lacks 000000010000000000000007")
        try archive(7, minutesAgo: 20)
        await expect("2 backups, the newest with")
        try store.remove("\(bucket)/log/000000010000000000000002")
        await expect("restores reach back only 5h, not 9h: the WAL archive lacks 000000010000000000000002")
    }

    /// A rule of the bucket takes what is old to Glacier.
    @Test func archivedObjectsDoNotHideOtherBackups() async throws {
        try uploadBase("one", begun: 600, at: "0/100028")
        try uploadBase("two", begun: 30, at: "0/200028")
        try upload("log/000000010000000000000002", bytes: 1 << 20, minutesAgo: 10)
        try upload("log/00000002.history", minutesAgo: 10)
        for name in ["main/one/base.tar.gz", "log/00000002.history"] { try store.archive("\(bucket)/\(name)") }
        let seen = await probe(definition(log: "log"), ["age_above": "15m"])
        #expect(seen.outcome == .passed && seen.figures["backups"] == 1, "\(seen.summary)")
    }

    /// The store lists 20 keys per page.
    @Test func onlyPartsOfTheArchiveThatMayHaveChangedAreReadAgain() async throws {
        try uploadBase("one", begun: 600, at: "0/100028")
        try Data(count: 1 << 20).write(to: URL(fileURLWithPath: scratch.file("segment")))
        for number in 1...100 {
            let name = "0000000100000000000000" + String(format: "%02X", number)
            try store.upload(scratch.file("segment"), to: "\(bucket)/log/\(name)", minutesAgo: 101 - number)
        }
        let runner = LocalCheckRunner(backups: ["main": definition(log: "log")])
        let before = try store.requests(of: bucket)
        #expect(await probe(runner, ["age_above": "2m"]).outcome == .passed)
        let between = try store.requests(of: bucket)
        #expect(between - before >= 9)
        #expect(await probe(runner, ["age_above": "2m"]).outcome == .passed)
        let again = try store.requests(of: bucket) - between
        #expect(again == 6, "the backups, one of them with both ends of its manifest, and both ends of the log")
    }

    @Test func reasonWhyABucketCannotBeReadIsOneLine() async throws {
        try scratch.write("wrong", "[default]\naws_access_key_id = \(store.accessKey)\naws_secret_access_key = x\n")
        let wrong = await probe(definition(credentials: "wrong"))
        #expect(
            wrong.outcome == .notRun && wrong.summary.contains("refused (SignatureDoesNotMatch)"),
            "\(wrong.summary)"
        )
        let none = await probe(definition(credentials: "none"))
        #expect(none.outcome == .notRun && none.summary.contains("No such file"), "\(none.summary)")
        let missing = await probe(definition(bucket: "nobody-has-it"))
        #expect(missing.outcome == .failed, "it is as bad as a directory that is gone")
        #expect(missing.summary == "s3://nobody-has-it/main/: there is no bucket nobody-has-it")
        let gone = await probe(definition(endpoint: "http://127.0.0.1:\(freePort())"), within: .seconds(5))
        #expect(gone.outcome == .failed && gone.summary.contains("connection refused"), "\(gone.summary)")
    }

    // MARK: Restores

    @Test(arguments: [["--format=tar", "--gzip"], []])
    func aBackupIsFetchedAndRestoredWithItsWAL(options: [String]) async throws {
        let bin = try #require(PostgresServer.programs)
        let server = try PostgresServer(settings: [
            "archive_mode": "on", "archive_command": #"'mkdir -p "$PWD.archive" && cp %p "$PWD.archive/%f"'"#,
        ])
        let (copy, archive) = ("\(server.directory).copy", "\(server.directory).archive")
        let place = "\(server.directory).scratch"
        let asPostgres = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        #expect(try Program(asPostgres + ["mkdir", place]).status == 0)
        // Hundreds of files less.
        try server.execute(
            "UPDATE pg_database SET datistemplate = false",
            "DROP DATABASE template0",
            "DROP DATABASE template1"
        )
        try server.execute("CREATE TABLE orders AS SELECT generate_series(1, 100) AS number")
        let back = ["\(bin)/pg_basebackup", "-D", copy, "-c", "fast", "-d", server.place()] + options
        #expect(try Program(asPostgres + back).status == 0)
        try server.execute("INSERT INTO orders SELECT generate_series(101, 150)")
        let segment = try server.execute("SELECT pg_walfile_name(pg_switch_wal())")
        let isArchived = try await eventually {
            try server.execute("SELECT last_archived_wal >= '\(segment)' FROM pg_stat_archiver") == "t"
        }
        try #require(isArchived)
        try store.upload(copy, to: "\(bucket)/main/one", minutesAgo: 5)
        if !options.isEmpty { #expect(try Program("zstd", "-qr", "--rm", archive).status == 0) }
        try store.upload(archive, to: "\(bucket)/log", minutesAgo: 1)

        let restore = RestoreDefinition(scratch: ConfiguredPath(place), programs: ConfiguredPath(bin))
        let definition = definition(log: "log", restore: restore)
        #expect(await probe(definition, ["age_above": "3m"]).outcome == .passed)
        let printed = Mutex("")
        let host = try ServerHost()
        let context = StepContext(directories: host.directories) { line in
            printed.withLock { $0 += line + "\n" }
        }
        let test = RestoreTest(of: definition.postgres(), context: context)
        try await test.run(RestoreOptions(queries: ["SELECT count(*) = 150 FROM orders"]))
        let text = printed.withLock { $0 }
        #expect(text.contains("\nfetched ") && text.contains("::output backup=one\n"), "\(text)")
        #expect(!text.contains(store.secretKey))
        #expect(try FileManager.default.contentsOfDirectory(atPath: place) == ["holdfast-restore-main.lock"])
    }

    @Test func dumpInABucketIsRecognisedAndRestored() async throws {
        let site = try RestoreSite()
        try site.backUp("pg_dump >a.sql; head -c 3000000 /dev/urandom >b; tar -c a.sql b | zstd >one")
        try store.upload(site.path("backups/one"), to: "\(bucket)/main/2025/01/02/one", minutesAgo: 5)
        let backups = definition(restore: site.restoreDefinition()).postgres()
        let copy = try await site.restore(backups)
        #expect(try site.query("SELECT count(*) FROM orders", at: copy.connection) == "100")
        try await backups.discard(copy, site.context())
        #expect(try FileManager.default.contentsOfDirectory(atPath: site.path("scratch")).isEmpty)
    }

    @Test func filesAreComparedWithTheirSums() async throws {
        let host = try ServerHost()
        func test(restore: RestoreDefinition? = nil) async throws {
            try await RestoreTest(of: definition(restore: restore).postgres(), context: host.context()).run()
        }
        try upload("main/one/sub/part", minutesAgo: 5)
        let sum = try Program("sha256sum", scratch.file("object")).output.prefix(64)
        try scratch.write("sums", "\(sum)  sub/part\n")
        try store.upload(scratch.file("sums"), to: "\(bucket)/main/one/SHA256SUMS", minutesAgo: 5)
        try await test()
        await #expect(throws: PortError.self) { try await test(restore: RestoreDefinition()) }
        try upload("main/one/sub/part", bytes: 999, minutesAgo: 6)
        await #expect(throws: PortError.self) { try await test() }
    }
}
