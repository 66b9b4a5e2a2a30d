import Domain
import Foundation
import Ports
import TestSupport
import Testing

@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// After a switch the application can log in, or the restore has stopped beforehand.
@Suite(aFewAtOnce) struct RestoredAccessTests {
    private let site: RestoreSite
    private let backups: PostgresBackups

    init() throws {
        site = try RestoreSite()
        backups = try site.backups(database: "shop")
        try site.server.execute("CREATE ROLE app LOGIN PASSWORD 'old'", "CREATE DATABASE shop OWNER app")
        _ = try site.query("CREATE TABLE orders AS SELECT 1", at: "dbname=shop user=app")
        try site.shell(#"sed -i '1i host all app,web all scram-sha-256' "$PGDATA/pg_hba.conf"; pg_ctl reload"#)
    }

    private func run(_ operation: RestoreOperation = .restore(RestoreOptions())) async throws {
        try await RestoreWorkflow(of: "main", driver: backups, context: site.context()).run(operation)
    }

    private func loseData() throws { try site.shell(#"pg_ctl -m immediate stop; rm -r "$PGDATA"/*"#) }

    @Test(arguments: [
        ("pg_dump shop >one", true), ("pg_dumpall >one", true), ("pg_basebackup -c fast -D one", true),
        ("pg_basebackup -c fast -D one", false),
    ])
    func loginsThatAreNewerThanTheBackupKeepWorking(job: String, isLost: Bool) async throws {
        try site.backUp(job)
        try site.server.execute(
            "ALTER ROLE app PASSWORD 'new'; CREATE ROLE web LOGIN PASSWORD 'new' IN ROLE app",
            "ALTER ROLE web SET work_mem = '7MB'; GRANT SET ON PARAMETER log_statement TO web",
            "ALTER SYSTEM SET work_mem = '6MB'"
        )
        if isLost {
            _ = try await backups.profileProduction()
            #expect(try site.shell(#"find "$1" -mindepth 1 -perm /077"#, site.path("scratch")) == "")
            try loseData()
        }
        try await run(.restore(RestoreOptions(.backup("one"))))
        try await run(.switchOver)
        for (user, memory) in [("app", "6MB"), ("web", "7MB")] {
            let work = "CREATE TABLE \(user) AS TABLE orders; SHOW work_mem"
            #expect(try site.query(work, at: "dbname=shop user=\(user) password=new") == memory)
        }
        #expect(try site.server.execute("SELECT has_parameter_privilege('web', 'log_statement', 'SET')") == "t")
        #expect(
            try site.server.execute("SELECT current_setting('archive_mode')") == (job.contains("dump") ? "off" : "on")
        )
    }

    @Test(arguments: ["pg_dump shop >one", "pg_basebackup -c fast -D one"])
    func recordOutlivesAProvisionedReplacement(job: String) async throws {
        try site.backUp(job)
        try site.server.execute("ALTER ROLE app PASSWORD 'new'")
        _ = try await backups.profileProduction()
        try site.shell(
            #"""
            pg_ctl -m immediate stop; cp "$PGDATA"/*.conf "$1"; rm -r "$PGDATA"/*; initdb --no-sync; cp "$1"/*.conf "$PGDATA"
            echo 'archive_mode = off' >>"$PGDATA/postgresql.auto.conf"
            """#,
            site.path("scratch")
        )
        try site.host.control(site.server, "start").expectSuccess()
        try site.shell("createdb shop; psql shop -c 'CREATE TABLE migrations AS SELECT 1'")
        for _ in 1...2 { try await backups.recordAccess() }
        _ = try await backups.switchOver(to: try await site.restore(backups, to: .backup("one")), site.context())
        #expect(try site.query("TABLE orders", at: "dbname=shop user=app password=new") == "1")
    }

    @Test func blankHostNeedsAClusterOrTheOverride() async throws {
        try site.backUp("pg_dump -Fc shop >one")
        try loseData()
        #expect(try await backups.list(ListingRequest(isForCheck: true)).notes.joined().contains("has no cluster"))
        await site.expectRefusal("no logins for app, and no postgresql.conf") { try await run() }
        var options = RestoreOptions()
        options.acceptsSuspect = true
        try await run(.restore(options))
    }

    @Test func retryAcceptsTheCopyOnceTheRoleExists() async throws {
        try site.backUp("pg_dump -Fc shop >one; dropdb shop; dropuser app")
        await site.expectRefusal("lacks the roles app") { try await run() }
        try site.server.execute("CREATE ROLE app LOGIN")
        try await run()
        #expect(site.host.printed.text.contains("restored already"))
    }

    @Test func switchFailsUntilTheConnectionStringWorks() async throws {
        try site.backUp()
        try await run()
        try site.shell(#"sed -i '1i host all all all reject' "$PGDATA/pg_hba.conf""#)
        await site.expectRefusal("the copy is in production, but") { try await run(.switchOver) }
        try site.shell(#"sed -i 1d "$PGDATA/pg_hba.conf"; pg_ctl stop"#)
        try await run(.switchOver)
    }
}
