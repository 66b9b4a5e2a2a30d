import ConfigurationFile
import Domain
import Driver
import Foundation
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgresDriver
@testable import PostgresFixtures

/// What an agent finds out about production without restoring anything.
@Suite(aFewAtOnce) struct SwitchPreflightTests {
    private let site: RestoreSite

    init() throws {
        site = try RestoreSite(settings: ["max_prepared_transactions": "1"])
        try site.backUp("pg_dump -Fc >one")
    }

    private func expectDefect(_ message: String, of backups: PostgresBackups) async {
        let defect = await backups.switchDefect()
        #expect(defect?.contains(message) == true, "\(defect ?? "none")")
    }

    @Test func runningStoppedAndLostServersHaveNoDefect() async throws {
        for damage in [":", "pg_ctl -m immediate stop", #"rm -r "$PGDATA"/*"#, #"rmdir "$PGDATA""#] {
            try site.shell(damage)
            #expect(try await site.backups().switchDefect() == nil)
            #expect(try await site.backups().restoreDefect() == nil)
        }
    }

    @Test func readOnlyScratchDirectoryIsADefectOfDrills() async throws {
        #expect(try await site.backups().testDefect() == nil)
        try site.shell(#"chmod 500 "$PGDATA".scratch"#)
        #expect(try await site.backups().testDefect()?.contains("restore.scratch") == true)
    }

    /// The other server is a clone, with the same system identifier.
    @Test func noStatementReachesAnotherServer() async throws {
        let other = try PostgresServer()
        await expectDefect(
            "start controls the server in",
            of: try site.backups(start: ["env", "pg_ctl", "-D", other.directory])
        )
        let definition = BackupDefinition(
            directory: ConfiguredPath(site.path("backups")),
            restore: site.restoreDefinition()
        )
        await expectDefect(
            "another server",
            of: definition.postgres(replacing: try site.database(), at: other.place(user: try role(on: other)))
        )
        // As in a container, whose port is another server's on the host.
        try site.shell(#"sed -i "4s/.*/$1/" "$PGDATA/postmaster.pid""#, "\(other.port)")
        let backups = try site.backups()
        await expectDefect("leads to another server", of: backups)
        await site.expectRefusal("leads to another server") { try await backups.profileProduction() }
        await site.expectRefusal("leads to another server") {
            try await backups.production()?.session().drop("postgres")
        }
        #expect(try other.execute("SELECT 1") == "1")
    }

    /// It may not read the data directory's path.
    private func role(on server: PostgresServer) throws -> String {
        try server.execute("CREATE ROLE plain LOGIN")
        return "plain"
    }

    @Test func onlyDumpsNeedTheLoginOfASuperuser() async throws {
        try site.shell(#"echo 'host template1,postgres,replication all all trust' >"$PGDATA/pg_hba.conf""#)
        await expectDefect("cannot log in to new databases", of: try site.backups())
        try site.shell(#"sed -i '1i host template1 all all reject' "$PGDATA/pg_hba.conf"; pg_ctl reload"#)
        #expect(try await eventually { try site.shell("psql -Xc '' template1 || :").contains("reject") })
        await expectDefect("as a superuser", of: try site.backups())
        try site.backUp("rm one; pg_basebackup -c fast -D one")
        #expect(try await site.backups().switchDefect() == nil)
        #expect(try await site.backups().profileProduction()?.lineage?.hasSuffix(":1") == true)
        try Program("chown", "nobody", site.server.directory).expectSuccess()
        await expectDefect("does not belong to postgres", of: try site.backups())
        try Program("chown", "postgres", site.server.directory).expectSuccess()
    }

    @Test func drillNamesARestoredPreparedTransaction() async throws {
        try site.shell("rm one")
        try site.server.execute("BEGIN; CREATE TABLE pending (); PREPARE TRANSACTION 'lost'")
        try site.backUp()
        try await site.archive()
        try await site.drill(site.backups())
        #expect(site.host.printed.text.contains("commit them or roll them back: lost"))
    }

    @Test func preparedTransactionNeedsRoomInTheServer() async throws {
        try site.shell("rm one")
        try site.server.execute("BEGIN; CREATE TABLE pending (); PREPARE TRANSACTION 'lost'")
        try site.backUp()
        try await site.archive()
        try site.server.execute("ALTER SYSTEM SET max_prepared_transactions = 0")
        await site.expectRefusal("than max_prepared_transactions allows") { try await site.drill(site.backups()) }
    }

    @Test func drillNamesAMissingSynchronousStandby() async throws {
        try site.server.execute("ALTER SYSTEM SET synchronous_standby_names = 'gone'", "SELECT pg_reload_conf()")
        await site.expectRefusal("would wait for a synchronous standby") {
            try await site.drill(site.backups(database: "postgres"))
        }
    }

    @Test func preparedTransactionBlocksTheSwitchButNotTheProfile() async throws {
        try site.server.execute(
            "CREATE TABLE large AS SELECT generate_series(1, 10001); CREATE UNLOGGED TABLE cache AS SELECT 1",
            "BEGIN; LOCK orders; PREPARE TRANSACTION 'lost'"
        )
        await expectDefect("'lost' is prepared", of: try site.backups(database: "postgres"))
        #expect(try await site.backups(database: "shop").switchDefect() == nil)
        let items = try #require(try await site.backups().profileProduction()).items
        #expect(items.count == 3 && items.compactMapValues(\.count) == ["postgres.public.large": 10_000])
    }
}
