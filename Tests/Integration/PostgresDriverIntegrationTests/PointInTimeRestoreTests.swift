import ConfigurationFile
import Domain
import Driver
import Foundation
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgresDriver
@testable import PostgresFixtures

/// Base backups and pgBackRest: restore, switch, undo and discard on real servers.
@Suite(aFewAtOnce) struct PointInTimeRestoreTests {
    private let site: RestoreSite
    private var server: PostgresServer { site.server }

    init() throws { site = try RestoreSite() }

    @Test func standbyRejoinsAfterASwitchAndAfterItsUndo() async throws {
        let (backups, standby) = (try site.backups(), try PostgresServer(following: server))
        try site.backUp()
        let before = try await site.order()
        try server.execute("DELETE FROM orders", "ALTER SYSTEM SET work_mem = '7MB'")
        try await site.archive()
        try await site.host.requireEqual(standby, server)
        let copy = try await site.restore(backups, to: .time(before))
        #expect(
            try site.query("SELECT count(*), current_setting('listen_addresses') FROM orders", at: copy.connection)
                == "101|"
        )
        #expect(try site.orders() == "1")
        #expect(try !site.shell("ls \(site.path("archive"))").contains("history"))

        #expect(try await backups.switchOver(to: copy, site.context())["timeline"] == "2")
        #expect(try site.orders() == "101")
        #expect(
            try server.execute("SELECT current_setting('work_mem')", "SELECT to_regrole('holdfast_reader')") == "7MB\n"
        )
        try await site.rejoin(standby)

        _ = try await backups.undoSwitch(to: copy, site.context())
        #expect(try site.orders() == "1")
        try await site.rejoin(standby)
        try await site.archive()
        try await site.drill(backups, "SELECT count(*) = 2 FROM orders")
        #expect(try await backups.switchOver(to: copy, site.context())["timeline"] == "4")
        #expect(try site.orders() == "102")
        try await backups.discard(copy, site.context())
        #expect(try site.shell("ls \(site.path("restore"))") == "")
    }

    @Test func laterRestoresFollowTheTimelineThatWasInProduction() async throws {
        let backups = try site.backups()
        try site.backUp()
        let (first, second) = (try await site.order(), try await site.order())
        try server.execute("DROP TABLE orders")
        try site.backUp("sleep 1; pg_basebackup -c fast -D two")
        let copy = try await site.restore(backups, to: .time(first))
        let rival = try await site.restore(
            backups,
            to: .backup("one"),
            as: "b",
            query: "SELECT count(*) = 100 FROM orders"
        )
        _ = try await backups.switchOver(to: copy, site.context())
        await site.expectRefusal("timeline 2 has begun") { try await backups.switchOver(to: rival, site.context("b")) }
        await site.expectRefusal("has been in production") { try await site.restore(backups) }
        try server.execute("DELETE FROM orders WHERE number > 50")
        try await site.archive()
        #expect(try await site.problems(of: backups) == [])
        _ = try await site.restore(backups, as: "b", query: "SELECT count(*) = 51 FROM orders")
        let again = try await site.restore(backups, to: .time(second), as: "b")
        #expect(try await backups.switchOver(to: again, site.context("b"))["timeline"] == "3")
        #expect(try site.orders() == "102")
        await site.expectRefusal("undo the later switch") { try await backups.undoSwitch(to: copy, site.context()) }
    }

    @Test func quietDatabaseIsRestoredOnAHostWithoutData() async throws {
        let backups = try site.backups()
        try site.shell("mkdir \(site.path("space"))")
        try server.execute(
            "CREATE TABLESPACE space LOCATION '\(site.path("space"))'",
            "ALTER TABLE orders SET TABLESPACE space"
        )
        try site.backUp("pg_basebackup -c fast -Ft -Z1 -D one")
        let time = try await site.order()
        try await site.archive()
        try site.shell(#"pg_ctl -m immediate stop; rm -r "$PGDATA" "$PGDATA.space""#)
        let name = String(repeating: "long", count: 10)
        let copy = try await site.restore(backups, to: .time(time), as: name)
        #expect(site.host.printed.text.contains("no commit after the target"))
        #expect(try await backups.switchOver(to: copy, site.context(name))["kept"] == nil)
        try await backups.discard(copy, site.context(name))
        await site.expectRefusal("was discarded") { try await backups.undoSwitch(to: copy, site.context(name)) }
        #expect(try site.orders() == "101")
    }

    @Test(arguments: [true, false]) func tablespacesYoungerThanTheBackupAreRestored(areLost: Bool) async throws {
        let backups = try site.backups()
        try site.backUp()
        for (name, path) in [("one", "/a disk/inner"), ("two", "/other"), ("three", "/a disk")] {
            try site.shell("mkdir -p '\(site.path("disks"))\(path)'")
            try server.execute("CREATE TABLESPACE \(name) LOCATION '\(site.path("disks"))\(path)'")
            try server.execute("ALTER TABLE orders SET TABLESPACE \(name)")
        }
        let time = try await site.order()
        try await site.order()
        try await site.archive()
        if areLost { try site.shell(#"pg_ctl -m immediate stop; rm -r "$PGDATA" "$PGDATA.disks""#) }
        let copy = try await site.restore(backups, to: .time(time))
        _ = try await backups.switchOver(to: copy, site.context())
        #expect(try site.orders() == "101")
        guard !areLost else { return }
        try server.execute("TRUNCATE orders", "CHECKPOINT")
        _ = try await backups.undoSwitch(to: copy, site.context())
        #expect(try site.orders() == "102")
    }

    @Test func interruptedSwitchAndUndoFinishWhenRepeated() async throws {
        let (backups, broken) = (try site.backups(), try site.backups(start: ["false"]))
        try site.backUp()
        let copy = try await site.restore(backups)
        try await site.order()
        let betweenRenames = #"pg_ctl stop || :; mv "$PGDATA" "$PGDATA.restore/main+a/data""#
        await site.expectRefusal("start: ") { try await broken.switchOver(to: copy, site.context()) }
        try site.shell(betweenRenames)
        await site.expectRefusal("was interrupted") { try await backups.discard(copy, site.context()) }
        for _ in 1...2 { #expect(try await backups.switchOver(to: copy, site.context())["kept"] != nil) }
        #expect(try site.orders() == "100")
        await site.expectRefusal("start: ") { try await broken.undoSwitch(to: copy, site.context()) }
        try site.shell(#"mv "$PGDATA" "$PGDATA.restore/main+a/original""#)
        for _ in 1...2 { _ = try await backups.undoSwitch(to: copy, site.context()) }
        try await backups.discard(copy, site.context())
        #expect(try site.orders() == "101")
    }

    @Test func onlyTheLeaseHolderReplacesAFencedServer() async throws {
        let backups = try site.backups()
        try site.backUp()
        let copy = try await site.restore(backups)
        try site.shell(#"touch "$PGDATA/standby.signal""#)
        await site.expectRefusal("is a standby") { try await backups.switchOver(to: copy, site.context()) }
        try await site.host.operation(on: server).files().fence(because: "a test")
        await site.expectRefusal("does not hold the write lease") {
            try await backups.switchOver(to: copy, site.context())
        }
        try site.host.holdLease()
        _ = try await backups.switchOver(to: copy, site.context())
        try await site.order()
        _ = try await backups.undoSwitch(to: copy, site.context())
        #expect(try server.execute("SELECT pg_is_in_recovery()") == "t")
    }

    @Test func restoreThatCannotSucceedLeavesNothingBehind() async throws {
        let backups = try site.backups()
        try site.backUp()
        for _ in 1...2 {
            try await site.order()
            try await site.archive(after: .zero)
        }
        // As if the last segment had reached the archive long after it ended.
        let time = try await site.order()
        try site.shell(#"touch -d '1 minute' "$PGDATA".archive/*"#)
        await site.expectRefusal("is not in the WAL archive yet") { try await site.restore(backups, to: .time(time)) }
        try site.backUp("echo 9 >one/PG_VERSION")
        await site.expectRefusal("was made by PostgreSQL 9") { try await site.restore(backups) }
        try site.backUp("truncate -s 100T one/large")
        await site.expectRefusal("must stay free") { try await site.restore(backups) }
        try site.shell(#"rm "$(ls "$PGDATA".archive/* | tail -2 | head -1)""#)
        await site.expectRefusal("the WAL archive lacks") { try await site.restore(backups) }
        #expect(try site.shell("ls \(site.path("restore"))") == "")
    }

    @Test func standbyRejoinsASourceThatHasOvertakenItsWAL() async throws {
        let standby = try PostgresServer(following: server)
        try site.backUp()
        try await site.host.requireEqual(standby, server)
        try site.shell(#"pg_ctl -m immediate stop; rm -r "$PGDATA"; mv one "$PGDATA""#)
        try site.host.control(server, "-o", "-c archive_mode=off", "start").expectSuccess()
        try server.execute("INSERT INTO orders SELECT generate_series(1, 5000)")
        try await site.rejoin(standby)
    }

    @Test func pgBackRestRestoresToATimeAndAfterASwitch() async throws {
        let configuration = """
            [global]
            repo1-path=\(site.path("backups"))
            lock-path=\(site.path("lock"))
            log-level-file=off
            compress-type=lz4
            start-fast=y
            misspelt=y
            [main]
            pg1-path=\(server.directory)
            pg1-port=\(server.port)
            """
        try site.shell(#"echo "$1" >"$PGDATA.conf""#, configuration)
        let backups = BackupDefinition(
            pgbackrest: PgBackRestDefinition(stanza: "main", config: ConfiguredPath(site.path("conf"))),
            restore: site.restoreDefinition()
        ).postgres(replacing: try site.database(), at: server.place())
        await site.expectRefusal("missing stanza") { try await site.points(of: backups) }
        let tool = "pgbackrest --config=\(site.path("conf")) --stanza=main"
        try server.execute("ALTER SYSTEM SET archive_command = '\(tool) archive-push %p'", "SELECT pg_reload_conf()")
        try site.shell("\(tool) stanza-create; \(tool) backup")
        let before = try await site.order()
        try server.execute("DROP TABLE orders")
        try site.shell("sleep 1; \(tool) backup --type=incr")
        try await site.archive(after: .milliseconds(2100))
        let abandoned = try #require(try await site.points(of: backups).max { $0.time < $1.time })
        _ = try await backups.switchOver(to: try await site.restore(backups, to: .time(before)), site.context())
        try await site.order()
        try await site.archive(after: .zero)
        #expect(try await site.problems(of: backups) == [])
        #expect(try await backups.list(ListingRequest()).notes.joined().contains("invalid option 'misspelt'"))
        try await site.drill(backups, "SELECT count(*) = 102 FROM orders")

        // The switch was to a time before this backup. Only pgBackRest 2.55 and later refuse it without the option.
        #expect(PgBackRestRepository.recovery.contains("--target-timeline=current"))
        _ = try await site.restore(
            backups,
            to: .backup(abandoned.backup),
            as: "b",
            query: "SELECT to_regclass('orders') IS NULL"
        )
        let settings = try site.shell(#"cat "$PGDATA.restore/main+b/postgresql.auto.conf.saved""#)
        #expect(!settings.contains("restore_command") && !settings.contains("recovery_target"))
    }
}
