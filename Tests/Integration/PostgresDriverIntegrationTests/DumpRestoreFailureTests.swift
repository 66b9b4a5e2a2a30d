import ConfigurationFile
import Domain
import Driver
import Foundation
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgresDriver
@testable import PostgresFixtures

/// Dumps that do not load, and servers that cannot take them.
@Suite(aFewAtOnce) struct DumpRestoreFailureTests {
    @Test(arguments: [
        ("could not create unique index \"i\"", true), ("relation \"t\" does not exist", true),
        ("extension \"postgis\" is not available", false), ("collation \"de_DE\" does not exist", false),
        ("out of memory | Command was: SELECT 'syntax error'", false),
    ])
    func faultsOfTheHostAreNotBlamedOnTheDump(error: String, isBlamed: Bool) {
        #expect(DumpLoad.blamesDump("pg_restore: error: could not execute query: ERROR:  \(error)") == isBlamed)
    }

    @Test(arguments: ["-Fc", "-Fp"])
    func brokenViewIsSkippedOnlyInANamedDump(format: String) async throws {
        let site = try RestoreSite()
        try site.server.execute(
            "CREATE FUNCTION total() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM orders'",
            "CREATE MATERIALIZED VIEW broken AS SELECT total()",
            "CREATE MATERIALIZED VIEW sound AS TABLE orders"
        )
        try site.backUp("pg_dump \(format) >one")
        let backups = try site.backups(database: "postgres")
        let failure = await #expect(throws: PortError.self) { _ = try await site.restore(backups) }
        #expect(failure?.code == .damaged)
        _ = try await site.restore(backups, to: .backup("one"), query: "SELECT count(*) FROM sound")
        #expect(site.host.printed.text.contains("can be read: postgres.public.broken"))
    }

    @Test func drillRefusesSQLThatNamesNoDatabaseToReplace() async throws {
        let site = try RestoreSite()
        try site.backUp("pg_dump -Fp >one")
        var restore = site.restoreDefinition()
        restore.replaces = "main"
        let definition = BackupDefinition(directory: ConfiguredPath(site.path("backups")), restore: restore)
        let backups = definition.postgres(replacing: try site.database(), at: site.server.place())
        await site.expectRefusal("set backups.main.restore.database") { try await site.drill(backups) }
    }

    @Test func omittedSequencesAndLargeObjectsAreFound() async throws {
        let site = try RestoreSite()
        try site.server.execute(
            "CREATE TABLE docs (id serial, body oid)",
            "INSERT INTO docs (body) VALUES (lo_create(0))"
        )
        try site.backUp("pg_dump -Fc -n public --exclude-table-data='docs_*' >one")
        await site.expectRefusal("pg_dump --blobs") {
            try await site.drill(site.backups(), "SELECT is_called FROM docs_id_seq")
        }
        #expect(site.host.printed.text.contains("no value for public.docs_id_seq"))
    }

    @Test func serverThatCannotStartGivesItsReasonAndARemedy() async throws {
        let site = try RestoreSite()
        try site.backUp("pg_dump -Fc >one")
        let start = ["\(site.host.bin)/pg_ctl", "-D", site.server.directory, "-l", site.path("scratch/log"), "start"]
        let backups = try site.backups(start: ServerHost.asPostgres + start)
        let copy = try await site.restore(backups)
        try site.shell(#"pg_ctl stop; rm "$PGDATA"/pg_wal/0*"#)
        for message in ["could not locate a valid checkpoint", "away and retry the switch"] {
            await site.expectRefusal(message) { try await backups.switchOver(to: copy, site.context()) }
        }
        try site.shell(#"mv "$PGDATA" "$1""#, site.path("scratch/damaged"))
        await site.expectRefusal("the dump has no logins") { try await backups.switchOver(to: copy, site.context()) }
    }

    @Test func longOutputIsSummarizedInWholeLines() {
        let statement = Array(repeating: "column text,", count: 200)
        #expect(ScratchPrograms.summary(of: statement).hasPrefix("column text, | "))
        #expect(ScratchPrograms.summary(of: ["noise", "ERROR:  cause"] + statement).hasPrefix("ERROR:  cause | "))
    }
}
