import Domain
import Foundation
import Ports
import TestSupport
import Testing

@testable import Driver
@testable import PostgreSQL
@testable import PostgresDriver
@testable import PostgresFixtures

/// A restore of one table changes that table, or nothing (safety contract, 3.7).
@Suite(aFewAtOnce) struct TableSwitchTests {
    private let site: DumpSite

    init() throws {
        site = try DumpSite()
        try site.sql(
            #"""
            CREATE SCHEMA sales; CREATE TABLE sales.log (n int);
            CREATE TABLE sales."Order's" (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, note text,
                twice int GENERATED ALWAYS AS (id * 2) STORED) PARTITION BY RANGE (id);
            CREATE TABLE sales.all_orders PARTITION OF sales."Order's" DEFAULT;
            INSERT INTO sales."Order's" (note) VALUES (E'a\n\\.'), (NULL), ('é');
            CREATE TABLE sales.items (id int REFERENCES sales."Order's" ON DELETE CASCADE); INSERT INTO sales.items VALUES (1);
            CREATE FUNCTION sales.note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO sales.log VALUES (1); RETURN NULL; END';
            CREATE TRIGGER note AFTER INSERT ON sales."Order's" FOR EACH ROW EXECUTE FUNCTION sales.note()
            """#
        )
    }

    @Test func rowsComeBackOnceWithoutTriggersOrCascades() async throws {
        let (backups, original) = (try await site.taken(), try orders())
        try site.sql(#"DELETE FROM sales."Order's" WHERE id = 2; INSERT INTO sales."Order's" (note) VALUES ('new')"#)
        let damaged = try orders()
        try await restore("Order's", backups)
        try await run(.switchOver, backups)
        #expect(try orders() == original)
        #expect(
            try site.sql("SELECT count(*) FROM sales.items") == "1" && site.sql("SELECT count(*) FROM sales.log") == "1"
        )
        // As if the agent had died just after the commit.
        let record = try #require(try ledger.records().first)
        let copy = try #require(record.copy)
        try FileManager.default.removeItem(atPath: copy.connection.replacing("restored.sql", with: "switch.done"))
        _ = try await backups.switchOver(to: copy, site.restore.context())
        #expect(try site.sql(#"INSERT INTO sales."Order's" (note) VALUES ('later') RETURNING id"#) == "5")
        try await run(.undo, backups)
        #expect(try orders() == damaged)
        #expect(
            try String(contentsOfFile: try #require(try ledger.records().first?.place), encoding: .utf8).contains(
                "later"
            )
        )
        try await run(.discard(deletesKeptData: true), backups)
        #expect(!FileManager.default.fileExists(atPath: copy.connection))
    }

    @Test func aDroppedTableIsCreatedBehindTheFence() async throws {
        try TableFenceSetup(at: "\(site.restore.server.place()) dbname=shop").install(for: "app", operatedBy: "rejoin")
        { _ in }
        let (backups, original) = (try await site.taken(), try orders())
        try site.sql(#"SET holdfast.maintenance = on; DROP TABLE sales."Order's" CASCADE"#)
        try await restore("shop.sales.Order's", backups)
        try await run(.switchOver, backups)
        #expect(try orders() == original)
        #expect(try site.sql(#"SELECT count(*) FROM pg_trigger WHERE tgrelid = 'sales."Order''s"'::regclass"#) == "2")
        #expect(try site.sql("SELECT last_value FROM pg_sequences WHERE schemaname = 'sales'") == "3")
        try await run(.undo, backups)
        #expect(try site.sql("SELECT to_regclass('sales.all_orders') IS NULL") == "t")
    }

    @Test func aRestoreThatWouldOrphanRowsChangesNothing() async throws {
        let backups = try await site.taken()
        try site.sql(#"INSERT INTO sales."Order's" (note) VALUES ('new'); INSERT INTO sales.items VALUES (4)"#)
        let current = try orders()
        await site.restore.expectRefusal("has no table") { try await restore("missing", backups) }
        try await restore("sales.Order's", backups)
        await site.restore.expectRefusal("items_id_fkey") { try await run(.switchOver, backups) }
        #expect(try orders() == current)
        try site.restore.shell("pg_ctl stop")
        await site.restore.expectRefusal("does not run") { try await run(.switchOver, backups) }
        #expect(try ledger.records().map(\.phase) == [.verified])
    }

    private var ledger: RestoreLedger { RestoreLedger(of: "main", in: site.restore.context().directories) }

    private func orders() throws -> String {
        try site.sql(#"SELECT json_agg(o ORDER BY id)::text FROM sales."Order's" o"#)
    }

    private func restore(_ table: String, _ backups: PostgresBackups) async throws {
        var options = RestoreOptions()
        (options.precedesSwitch, options.part) = (true, .table(table))
        try await run(.restore(options), backups)
    }

    private func run(_ operation: RestoreOperation, _ backups: PostgresBackups) async throws {
        try await RestoreWorkflow(of: "main", driver: backups, context: site.restore.context()).run(operation)
    }
}
