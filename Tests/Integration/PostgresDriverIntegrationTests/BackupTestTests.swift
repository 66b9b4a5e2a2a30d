import ConfigurationFile
import Domain
import Driver
import Foundation
import Host
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgresDriver
@testable import PostgresFixtures

/// Backups of a real server are restored, queried and cleaned up.
@Suite(aFewAtOnce) struct BackupTestTests {
    private static let asPostgres = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
    private let bin: String
    private let server: PostgresServer
    private let host: ServerHost
    private var printed: ServerHost.Printed { host.printed }

    private typealias Drill = @Sendable () async throws -> Void

    /// A server that archives its WAL, with 100 rows.
    init() throws {
        host = try ServerHost()
        bin = try #require(PostgresServer.programs)
        server = try PostgresServer(settings: [
            "archive_mode": "on", "archive_command": #"'mkdir -p "$PWD.archive" && cp %p "$PWD.archive/%f"'"#,
        ])
        try asPostgres("mkdir", place("backups"), place("scratch"))
        try server.execute("CREATE TABLE orders (number int)", "INSERT INTO orders SELECT generate_series(1, 100)")
    }

    private func place(_ name: String) -> String { "\(server.directory).\(name)" }

    @discardableResult
    private func asPostgres(_ arguments: String...) throws -> String {
        let done = try Program(Self.asPostgres + arguments)
        try #require(done.status == 0, "\(done.output)")
        return done.output
    }

    /// Makes a backup that was finished a while ago.
    private func back(up options: String...) throws {
        let arguments = ["\(bin)/pg_basebackup", "-D", place("backups/one"), "-c", "fast", "-d", server.place()]
        let done = try Program(Self.asPostgres + arguments + options)
        try #require(done.status == 0, "\(done.output)")
        try age()
    }

    /// Recently modified files would count as incomplete.
    private func age() throws {
        try asPostgres("find", place("backups/one"), "-exec", "touch", "-h", "-d", "10 minutes ago", "{}", "+")
    }

    /// Waits until all that was written up to now is archived.
    private func archive() async throws {
        let segment = try server.execute("SELECT pg_walfile_name(pg_switch_wal())")
        let isThere = await eventually { FileManager.default.fileExists(atPath: place("archive/\(segment)")) }
        try #require(isThere)
        let isWhole = try await eventually {
            try server.execute("SELECT last_archived_wal >= '\(segment)' FROM pg_stat_archiver") == "t"
        }
        try #require(isWhole)
    }

    private func test(_ queries: String...) -> Drill {
        let definition = BackupDefinition(
            directory: ConfiguredPath(place("backups")),
            log: ConfiguredPath(place("archive")),
            restore: RestoreDefinition(scratch: ConfiguredPath(place("scratch")), programs: ConfiguredPath(bin))
        )
        let test = RestoreTest(of: definition.postgres(), context: host.context())
        return { try await test.run(RestoreOptions(queries: queries)) }
    }

    private func expectFailure(_ message: String, of test: Drill) async throws {
        let failure = await #expect(throws: PortError.self) { try await test() }
        #expect(failure?.message.contains(message) == true, "\(failure?.message ?? "")\n\(printed.text)")
        try expectNothingLeft()
    }

    private func expectNothingLeft() throws {
        let left = try FileManager.default.contentsOfDirectory(atPath: place("scratch"))
        #expect(left == ["holdfast-restore-main.lock"])
        let running = "ls -l /proc/[0-9]*/cwd 2>/dev/null | grep -F \(place("scratch"))"
        #expect(try Program("sh", "-c", running).output.isEmpty)
    }

    @Test func aBackupIsRestoredWithItsSubsequentWAL() async throws {
        try back()
        try server.execute("INSERT INTO orders SELECT generate_series(101, 150)")
        let last = try server.execute("SELECT floor(extract(epoch FROM clock_timestamp()) * 1000)")
        try await archive()
        try await test("SELECT count(*) = 150 FROM orders;", "SELECT max(number) FROM orders")()
        let reaches = try #require(printed.output("reaches").flatMap { Timestamp($0) }, "\(printed.text)")
        #expect(reaches.milliseconds > (Int64(last) ?? 0) - 5000 && reaches <= SystemTime().wall, "\(reaches)")
        #expect(printed.output("took").flatMap { Duration(text: $0) } ?? .zero > .zero)
        #expect(printed.output("backup") == "one")
        try expectNothingLeft()
    }

    @Test func aMissingScratchDirectoryIsNamed() async throws {
        try back()
        try asPostgres("rmdir", place("scratch"))
        let failure = await #expect(throws: PortError.self) { try await test()() }
        #expect(
            failure?.message.contains("backups.main.restore.scratch: \(place("scratch")) is not a directory") == true
        )
    }

    @Test func archivesWithTablespacesAreRestoredToo() async throws {
        try asPostgres("mkdir", place("space"))
        try server.execute("CREATE TABLESPACE space LOCATION '\(place("space"))'")
        try server.execute("CREATE TABLE users TABLESPACE space AS SELECT generate_series(1, 7) AS number")
        try back(up: "--format=tar", "--gzip")
        try await archive()
        try await test("SELECT count(*) = 7 FROM users")()
        #expect(try server.execute("SELECT count(*) FROM users") == "7")
        try expectNothingLeft()
    }

    /// Replaying CREATE TABLESPACE deletes the files at that location, which belong to the production server.
    @Test func walReplayCannotChangeOtherFilesOnTheHost() async throws {
        try back()
        try asPostgres("mkdir", place("space"))
        try server.execute("CREATE TABLESPACE space LOCATION '\(place("space"))'")
        try server.execute("CREATE TABLE users TABLESPACE space AS SELECT 7 AS number", "CHECKPOINT")
        try await archive()
        try server.execute("UPDATE users SET number = 8", "CHECKPOINT")
        let files = #"find "$0" -type f -printf '%i %T@ %s %p\n' | sort"#
        let before = try asPostgres("sh", "-c", files, place("space"))
        try await test("SELECT number = 7 FROM users")()
        #expect(try asPostgres("sh", "-c", files, place("space")) == before && !before.isEmpty)
        try expectNothingLeft()
    }

    @Test func damagedBackupFailsTheTest() async throws {
        try back()
        let file = place("backups/one/global/pg_filenode.map")
        try asPostgres("sh", "-c", #"printf x | dd of="$0" bs=1 seek=100 conv=notrunc 2>&1"#, file)
        try age()
        try await expectFailure(#"checksum mismatch for file "global/pg_filenode.map""#, of: test())
    }

    @Test func dataThatFailAQueryFailTheTest() async throws {
        try back()
        let query = "SELECT count(*) FROM orders WHERE number > 100"
        try await expectFailure("the restored data fail a query of the plan: \(query)", of: test("SELECT true", query))
        try await expectFailure("permission denied", of: test("SELECT pg_read_file('/etc/passwd')"))
    }

    @Test func missingOrCorruptWALFailsTheTest() async throws {
        try back()
        for number in 1...3 {
            try server.execute("INSERT INTO orders VALUES (\(1000 + number))")
            try await archive()
        }
        let names = try FileManager.default.contentsOfDirectory(atPath: place("archive"))
        let second = try #require(names.filter(WALArchive.isSegment).sorted().dropLast().last)
        try asPostgres("dd", "if=/dev/zero", "of=\(place("archive/\(second)"))", "bs=1M", "count=16")
        try await expectFailure("the WAL archive can be read only up to", of: test())
        try asPostgres("rm", place("archive/\(second)"))
        try await expectFailure("the WAL archive lacks \(second)", of: test())
    }

    @Test func stoppedTestLeavesNothingBehind() async throws {
        try back()
        // An earlier one was killed.
        try asPostgres("mkdir", "-p", place("scratch/holdfast-restore-main/data/base"))
        let test = test("SELECT pg_sleep(600) IS NULL")
        let copy = CopyDirectory(
            path: place("scratch/holdfast-restore-main"),
            backups: "main",
            definition: RestoreDefinition()
        ) { _ in }.session.connection(to: "postgres")
        let sleepers = "SELECT wait_event FROM pg_stat_activity"
        await withTaskGroup(of: Bool.self) { group in
            group.addTask { (try? await test()) == nil }
            let isOpen = await eventually {
                (try? Program("psql", "-XAt", "-d", copy, "-c", sleepers))?.output.contains("PgSleep") == true
            }
            #expect(isOpen, "\(printed.text)")
            group.cancelAll()
            #expect(await group.next() == true)
        }
        try expectNothingLeft()
    }
}
