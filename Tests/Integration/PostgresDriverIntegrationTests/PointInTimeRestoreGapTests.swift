import Domain
import Foundation
import Host
import Ports
import TestSupport
import Testing

@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// What a base backup and its WAL lack, although they restore without an error.
@Suite(aFewAtOnce) struct PointInTimeRestoreGapTests {
    private let site: RestoreSite

    init() throws { site = try RestoreSite() }

    @Test(arguments: [
        ("DROP DATABASE shop", true), ("DROP DATABASE shop", false), ("DROP TABLESPACE spare", true),
        ("ALTER DATABASE shop SET TABLESPACE spare", true),
    ])
    func statementAfterTheTargetRemovesNothing(statement: String, hasCommit: Bool) async throws {
        try site.shell(#"mkdir "$1""#, site.path("spare"))
        try site.server.execute("CREATE DATABASE shop", "CREATE TABLESPACE spare LOCATION '\(site.path("spare"))'")
        try site.backUp("pg_basebackup -c fast -Ft -D one")
        if hasCommit { try await site.order() }
        try site.server.execute("CHECKPOINT")
        try await site.archive(after: .seconds(1))
        let time = SystemTime().wall
        try site.server.execute(statement)
        try await site.archive()
        let copy = try await site.restore(site.backups(), to: .time(time))
        #expect(try site.query("SELECT count(*) FROM orders", at: copy.connection) == (hasCommit ? "101" : "100"))
        #expect(try site.query("CREATE TABLE t () TABLESPACE spare", at: "\(copy.connection) dbname=shop") == "")
    }

    @Test func drillNamesUnloggedTablesInvalidDatabasesAndOldPasswords() async throws {
        let (backups, request) = (try site.backups(), ListingRequest(isForCheck: true))
        try site.backUp()
        #expect(try await !backups.list(request).notes.joined().contains("unlogged"))
        try site.server.execute(
            "CREATE UNLOGGED TABLE carts ()",
            "CREATE DATABASE old",
            "UPDATE pg_database SET datconnlimit = -2 WHERE datname = 'old'"
        )
        try await site.archive()
        #expect(try await backups.list(request).notes.joined().contains("unlogged"))
        try site.server.execute("ALTER ROLE rejoin PASSWORD 'rotated'")
        try await site.drill(backups)
        let output = site.host.printed.text
        #expect(output.contains("postgres.public.carts") && output.contains("the database old is unusable"))
        #expect(output.contains("current passwords: rejoin"))
        #expect(!output.contains("restoring again"))
    }

    @Test func unloggedRowsFailTheDrillUntilTheyAreIgnored() async throws {
        try site.server.execute("CREATE UNLOGGED TABLE carts AS SELECT 1")
        try site.backUp()
        await site.expectRefusal("unlogged-table:postgres.public.carts") { try await site.drill(site.backups()) }
        #expect(try await BackupSet(site.backups(), in: site.host.directories).catalog().skipped == [])
        try await site.drill(site.backups(), ignoring: ["*.carts"])
    }

    @Test func drillOfAnIdleDatabaseReachesTheEndOfTheArchive() async throws {
        try site.backUp()
        let idle = try await site.order()
        try await site.archive()
        try await site.drill(site.backups())
        #expect(try #require(site.host.printed.output("reaches").flatMap { Timestamp(written: $0) }) >= idle)
    }

    @Test func otherCollationVersionFailsTheDrillOnANewHost() async throws {
        try site.server.execute(
            "CREATE DATABASE shop",
            "UPDATE pg_database SET datcollversion = '2.17' WHERE datname = 'shop'"
        )
        try site.backUp()
        try await site.drill(site.backups())
        try site.shell(#"pg_ctl -m immediate stop; rm -r "$PGDATA"/* "$1"/.holdfast-*"#, site.path("scratch"))
        await site.expectRefusal("another collation version") { try await site.drill(site.backups()) }
    }

    @Test func backupThatFailsItsDrillBecomesSuspect() async throws {
        try site.backUp("pg_basebackup -c fast -D one; rm one/global/1*")
        await site.expectRefusal("pg_verifybackup") { try await site.drill(site.backups()) }
        #expect(try await BackupSet(site.backups(), in: site.host.directories).catalog().points == [])
    }

    @Test func drillFindsALinkedIncludeFile() async throws {
        try site.shell(#"cd "$PGDATA"; ln -s /dev/null more.conf; echo "include 'more.conf'" >>postgresql.conf"#)
        try site.backUp()
        await site.expectRefusal("lacks \(site.server.directory)/more.conf") { try await site.drill(site.backups()) }
    }

    @Test func startupFilesComeFromTheHostOrTheCopy() throws {
        try site.shell(
            """
            mkdir -p copy/conf.d live; touch copy/server.key copy/present.so live/server.crt
            echo "ssl = off\ninclude_dir 'conf.d'\ninclude_if_exists 'none'\n#ssl_ca_file = 'ca'" >copy/postgresql.conf
            echo "SSL on # on\nshared_preload_libraries = 'present, absent'" >copy/conf.d/a.conf
            echo 'local all all peer map=staff' >copy/pg_hba.conf
            """
        )
        let (live, copy) = (site.path("backups/live"), site.path("backups/copy"))
        var files = StartupFiles(
            data: live,
            copy: copy,
            systemSettings: "",
            keepsHostFiles: true,
            command: "",
            libraries: copy
        )
        #expect(files.missing == ["\(live)/pg_ident.conf", "\(copy)/absent.so"])
        files.keepsHostFiles = false
        #expect(files.missing.contains("\(live)/server.crt"))
    }
}
