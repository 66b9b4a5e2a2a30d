import Domain
import Foundation
import Host
import Ports
import TestSupport
import Testing

@testable import Driver
@testable import PostgreSQL
@testable import PostgresDriver
@testable import PostgresFixtures

/// A restore loads Holdfast's own dump once, and its switch only renames (safety contract, 3.7).
@Suite(aFewAtOnce) struct StagedDatabaseTests {
    private let site: DumpSite

    init() throws {
        site = try DumpSite()
        try site.sql(
            """
            CREATE ROLE app LOGIN; ALTER DATABASE shop OWNER TO app; ALTER DATABASE shop SET search_path = sales;
            CREATE SCHEMA sales AUTHORIZATION app; CREATE TABLE sales.orders AS SELECT generate_series(1, 100) AS n;
            ALTER TABLE sales.orders OWNER TO app, ENABLE ROW LEVEL SECURITY
            """
        )
    }

    @Test func switchRenamesWhatTheRestoreHasLoaded() async throws {
        let backups = try await damaged()
        try await run(.restore(options("SELECT count(*) = 100 FROM orders;")), backups)
        let loaded = try staged()
        #expect(try site.sql("SELECT count(*) FROM sales.orders") == "99")
        #expect(throws: (any Error).self) {
            try PostgresConnection(
                "\(site.restore.server.place(user: "app")) dbname=\(loaded)",
                until: .now + .seconds(60)
            )
        }
        let identity = try site.sql("SELECT oid FROM pg_database WHERE datname = '\(loaded)'")
        try await run(.switchOver, backups)
        #expect(try site.sql("SELECT oid FROM pg_database WHERE datname = 'shop'") == identity)
        #expect(try site.sql("SELECT count(*) FROM orders", in: "dbname=shop user=app") == "100")
        #expect(try site.sql("SELECT rolname FROM pg_roles WHERE rolname ~ 'reader'") == "")
        try await run(.undo, backups)
        #expect(try site.sql("SELECT count(*) FROM orders") == "99")
        #expect(try staged() == loaded)
        try await run(.discard(deletesKeptData: true), backups)
        #expect(try staged() == "")
    }

    /// As far as the server can tell, the agent dies before each `psql` of the switch in turn.
    @Test func interruptedSwitchIsFinishedWithTheFence() async throws {
        let (bin, programs) = (site.restore.host.bin, site.restore.path("backups/bin"))
        let counting =
            #"echo >>\#(programs)/calls; [ $(wc -l <\#(programs)/calls) -le $(cat \#(programs)/limit) ] && exec \#(bin)/psql "$@""#
        try site.restore.shell(
            #"mkdir bin; cd bin; ln -s "$1"/* .; rm psql; printf '#!/bin/sh\n%s\n' "$2" >psql; chmod +x psql; echo 9999 >limit"#,
            bin,
            counting
        )
        let backups = try await damaged(programs: programs)
        try TableFenceSetup(at: "\(site.restore.server.place()) dbname=shop").install(for: "app", operatedBy: "rejoin")
        { _ in }
        try await run(.restore(options()), backups)
        var limit = 0
        repeat {
            limit += 1
            try #require(limit < 60)
            try site.restore.shell("rm bin/calls; echo \(limit) >bin/limit")
        } while (try? await run(.switchOver, backups)) == nil
        #expect(limit > 10)
        #expect(try site.sql("SELECT count(*) FROM orders") == "100")
        #expect(try site.sql("SELECT count(*) FROM pg_trigger WHERE tgname = 'holdfast_lease'") == "1")
    }

    @Test func unfinishedRestoreLeavesNothingInTheServer() async throws {
        let backups = try await damaged()
        // As if the agent had died before it recorded the copy.
        let preparation = CopyPreparation(backups, options(), site.restore.context())
        for _ in 1...2 { _ = try await preparation.restore(preparation.plan()) }
        #expect(try staged().wholeMatch(of: #/shop_restored_\w+/#) != nil)
        try await backups.discard(nil, site.restore.context())
        #expect(try staged() == "")
    }

    @Test func lostDatabaseIsNeverReplacedByTheBareSchema() async throws {
        let backups = try await damaged()
        try await run(.restore(options()), backups)
        try site.restore.server.execute("DROP DATABASE \(try staged())")
        await site.restore.expectRefusal("restore again") { try await run(.switchOver, backups) }
        try site.restore.shell(#"pg_ctl stop; mv "$PGDATA" "$1""#, site.restore.path("scratch/lost"))
        await site.restore.expectRefusal("restore again") { try await run(.switchOver, backups) }
        try await run(.undo, backups)
        try await run(.discard(deletesKeptData: true), backups)
    }

    @Test func viewThatNeedsRowsIsRestored() async throws {
        try site.sql("CREATE MATERIALIZED VIEW share AS SELECT 200 / count(*) AS n FROM sales.orders")
        let backups = try await damaged()
        try await run(.restore(options()), backups)
        #expect(try staged() != "")
        try await run(.switchOver, backups)
        #expect(try site.sql("TABLE share") == "2")
    }

    @Test func queryCannotActAsTheSuperuser() async throws {
        let backups = try await damaged()
        let query = "SELECT set_config('session_authorization', 'postgres', false) = 'postgres'"
        await site.restore.expectRefusal("permission denied") { try await run(.restore(options(query)), backups) }
        #expect(try staged() == "")
    }

    @Test(arguments: [
        "SELECT", "CREATE UNLOGGED TABLE cache ()", "CREATE ROLE gone; GRANT USAGE ON SCHEMA sales TO gone",
    ])
    func otherRestoresLeaveTheServerAlone(change: String) async throws {
        try site.sql(change)
        let backups = try await damaged()
        if change.contains("gone") { try site.sql("DROP OWNED BY gone; DROP ROLE gone") }
        var options = options("SELECT count(*) = 100 FROM orders")
        options.precedesSwitch = change != "SELECT"
        try await run(.restore(options), backups)
        #expect(try staged() == "")
        try await run(.switchOver, backups)
        #expect(try site.sql("SELECT count(*) FROM orders") == "100")
    }

    private func damaged(programs: String? = nil) async throws -> PostgresBackups {
        let backups = try await site.taken(programs: programs)
        try site.sql("DELETE FROM orders WHERE n = 1")
        return backups
    }

    private func options(_ queries: String...) -> RestoreOptions {
        var options = RestoreOptions(queries: queries)
        options.precedesSwitch = true
        return options
    }

    private func run(_ operation: RestoreOperation, _ backups: PostgresBackups) async throws {
        try await RestoreWorkflow(of: "main", driver: backups, context: site.restore.context()).run(operation)
    }

    private func staged() throws -> String {
        try site.sql("SELECT datname FROM pg_database WHERE datname ~ '_restored_'", in: "postgres")
    }
}
