import Domain
import Ports
import TestSupport
import Testing

@testable import PostgreSQL
@testable import PostgresFixtures

/// The fence in a database, without agents: whatever a client sends, nothing is committed after the lease.
@Suite(aFewAtOnce) struct TableFenceCommitTests {
    /// Messages of a client that writes a row into `orders`. The lease ends at ``end``.
    private static let ways: KeyValuePairs<String, [String]> = [
        "a slow client": ["BEGIN", row, end, "COMMIT"],
        "one statement": ["INSERT INTO orders SELECT lapse()"],
        "all checks asked for": ["BEGIN", row, check, check, end, "COMMIT"],
        "twice in a function": ["BEGIN", "DO $$ BEGIN \(row); \(check); \(check); END $$", end, "COMMIT"],
        "thrice in a function": ["BEGIN", "DO $$ BEGIN \(row); \(check); \(check); \(check); END $$", end, "COMMIT"],
        "twice in a message": ["BEGIN", row, "\(check); \(check)", end, "COMMIT"],
        "all in a message": ["BEGIN; \(row); \(check); \(check)", end, "COMMIT"],
        "immediate from the start": ["BEGIN", check, row, "\(check); \(check)", end, "COMMIT"],
        "one snapshot": ["BEGIN ISOLATION LEVEL REPEATABLE READ", row, "\(check); \(check)", end, "COMMIT"],
        "serializable": ["BEGIN ISOLATION LEVEL SERIALIZABLE", row, "\(check); \(check)", end, "COMMIT"],
        "back to a savepoint": ["BEGIN", row, "SAVEPOINT a", "\(check); \(check)", "ROLLBACK TO a", end, "COMMIT"],
        "a released savepoint": ["BEGIN", "SAVEPOINT a", row, "\(check); \(check)", "RELEASE a", end, "COMMIT"],
        "an error on the way": [
            "BEGIN",
            "DO $$ BEGIN \(row); BEGIN \(check); RAISE 'no'; EXCEPTION WHEN OTHERS THEN \(check); END; \(check); END $$",
            end, "COMMIT",
        ],
        "a block that commits": ["DO $$ BEGIN COMMIT; \(row); \(check); \(check); PERFORM lapse(); COMMIT; END $$"],
        "a deferred trigger": ["INSERT INTO late VALUES (0)"],
        "deferred triggers in a row": ["INSERT INTO late VALUES (3)"],
        "a cursor that is read at the commit": [
            "BEGIN", row, "DECLARE c CURSOR WITH HOLD FOR SELECT lapse()", "COMMIT",
        ],
        "triggers of a temporary table in a row": [
            "CREATE TEMP TABLE own (more int)",
            "CREATE CONSTRAINT TRIGGER own AFTER INSERT ON own DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION own()",
            "BEGIN", row, "INSERT INTO own VALUES (3)", "COMMIT",
        ],
        "settings reset": ["BEGIN", row, "RESET ALL", "\(check); \(check)", end, "COMMIT"],
        "a setting left behind": ["SET holdfast.lease = 'watched'", "BEGIN", row, end, "COMMIT"],
        "the role of a replica": ["SET session_replication_role = replica", "BEGIN", row, end, "COMMIT"],
        "triggers turned off": [
            "BEGIN", "ALTER TABLE orders DISABLE TRIGGER ALL", row, "ALTER TABLE orders ENABLE TRIGGER ALL", end,
            "COMMIT",
        ],
        "TRUNCATE": ["BEGIN", "TRUNCATE orders", row, end, "COMMIT"],
        "a view": ["BEGIN", "INSERT INTO seen VALUES (1)", end, "COMMIT"],
    ]
    private static let row = "INSERT INTO orders VALUES (1)"
    private static let check = "SET CONSTRAINTS ALL IMMEDIATE"
    private static let end = "SELECT lapse()"

    private func guarded(settings: [String: String] = [:]) throws -> (PostgresServer, TableFence) {
        let server = try PostgresServer(settings: settings)
        try server.execute("CREATE TABLE orders (number int)", "CREATE ROLE agent LOGIN", "CREATE ROLE shop LOGIN")
        try server.execute("GRANT ALL ON orders TO shop")
        try install(on: server)
        return (server, fence(of: server))
    }

    private func install(on server: PostgresServer) throws {
        try TableFenceSetup(at: server.place()).install(for: "shop", operatedBy: "agent") { Issue.record("\($0)") }
    }

    private func fence(of server: PostgresServer) -> TableFence {
        let place = server.place(user: "agent")
        return TableFence { place }
    }

    private func permit(_ fence: TableFence, _ holder: Int64 = 5_000) throws -> TableFence.Answer.Result {
        let clock = try fence.inspect(within: timeLimit).clock
        return try fence.permit(holder, until: clock + 600_000, within: timeLimit).result
    }

    private let timeLimit = Duration.seconds(30)

    private func refusal(_ work: () throws -> Void) -> PostgresFailure.Kind? {
        do { try work() } catch { return (error as? PostgresFailure)?.kind }
        return nil
    }

    /// Each message by itself, over one connection.
    private func send(_ messages: [String], to server: PostgresServer, as user: String = "postgres") throws {
        let connection = try PostgresConnection(server.place(user: user), until: .now + .seconds(60))
        for message in messages { _ = try connection.ask(message) }
    }

    private let readOnly = PostgresFailure.Kind.refused(state: "25006")

    /// Rule S1, by the server's clock alone.
    @Test(arguments: [true, false]) func noClientCanCommitAfterTheLeaseExpires(ends: Bool) throws {
        let (server, fence) = try guarded()
        try server.execute(
            "CREATE VIEW seen AS SELECT * FROM orders",
            "CREATE FUNCTION lapse() RETURNS bigint LANGUAGE sql AS '\(ends ? "SELECT setval(''holdfast.lease_end'', 1)" : "SELECT 1::bigint")'",
            "CREATE TABLE late (more int)",
            """
            CREATE FUNCTION late() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                IF NEW.more > 0 THEN INSERT INTO late VALUES (NEW.more - 1); ELSE \(Self.row); PERFORM lapse(); END IF;
                RETURN NULL;
            END $$
            """,
            """
            CREATE FUNCTION own() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                IF NEW.more > 0 THEN INSERT INTO own VALUES (NEW.more - 1); ELSE PERFORM lapse(); END IF;
                RETURN NULL;
            END $$
            """,
            "CREATE CONSTRAINT TRIGGER late AFTER INSERT ON late DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION late()"
        )
        for (way, messages) in Self.ways {
            #expect(try permit(fence) == .done)
            let kind = refusal { try send(messages, to: server) }
            #expect(kind == (ends ? readOnly : nil), "\(way)")
            #expect(try permit(fence) == .done)
            #expect(try server.execute("SELECT count(*) FROM orders") == (ends ? "0" : "1"), "\(way)")
            try server.execute("TRUNCATE orders")
        }
        #expect(try server.execute("SELECT count(*) FROM holdfast.writing") == "0", "rows stay behind")
    }

    @Test func aChangeOfTheSchemaIsAWriteToo() throws {
        let (server, fence) = try guarded()
        try server.execute("CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM orders")
        let changes = [
            "CREATE TABLE copied AS SELECT 1 AS number", "ALTER TABLE orders ADD note text",
            "REVOKE ALL ON orders FROM shop",
            "CREATE INDEX CONCURRENTLY ON orders (number)", "REFRESH MATERIALIZED VIEW totals",
            "DROP TABLE orders CASCADE",
        ]
        #expect(try permit(fence) == .done)
        let lapse = "SELECT setval('holdfast.lease_end', 1)"
        #expect(refusal { try send(["BEGIN", changes[1], lapse, "COMMIT"], to: server) } == readOnly)
        for change in changes { #expect(refusal { try server.execute(change) } == readOnly, "\(change)") }
        try server.execute("CREATE TEMP TABLE own AS SELECT 1 AS number", "DROP TABLE own")
        // As at the end of a dump.
        try server.execute("SET check_function_bodies = off", "SET row_security = off", changes[4])
        try install(on: server)
        #expect(try permit(fence) == .done)
        try server.execute(changes)
    }

    /// It could be committed at any time.
    @Test func aTransactionThatWroteCannotBePrepared() throws {
        let (server, fence) = try guarded(settings: ["max_prepared_transactions": "2"])
        #expect(try permit(fence) == .done)
        #expect(refusal { try send(["BEGIN", Self.row, "PREPARE TRANSACTION 'a'"], to: server) } != nil)
        #expect(try server.execute("SELECT count(*) FROM pg_prepared_xacts") == "0")
        try send(["BEGIN", Self.row, "COMMIT"], to: server)
        let gaps = try TableFenceSetup(at: server.place()).inspect().gaps
        #expect(gaps.count == 1 && gaps[0].contains("PREPARE TRANSACTION"), "\(gaps)")
    }

    @Test func databasesWithPreparedTransactionsGetNoFence() throws {
        let server = try PostgresServer(settings: ["max_prepared_transactions": "2"])
        try server.execute("CREATE ROLE agent LOGIN", "CREATE TABLE orders (number int)")
        try send(["BEGIN", Self.row, "PREPARE TRANSACTION 'a'"], to: server)
        let setup = TableFenceSetup(at: server.place())
        let failure = #expect(throws: PostgresFailure.self) {
            try setup.install(for: "shop", operatedBy: "agent") { _ in }
        }
        #expect(failure?.message.contains("end 'a' first") == true, "\(String(describing: failure))")
        #expect(try !setup.inspect().isInstalled)
    }

    /// Such databases give nothing to PUBLIC.
    @Test func rolesWithoutAnyRightToTheFenceCanWrite() throws {
        let server = try PostgresServer()
        try server.execute(
            "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC",
            "CREATE ROLE agent LOGIN",
            "CREATE ROLE shop LOGIN",
            "CREATE TABLE orders (number int)",
            "GRANT ALL ON orders TO shop",
            "GRANT CREATE ON SCHEMA public TO shop"
        )
        try install(on: server)
        let fence = fence(of: server)
        #expect(try permit(fence) == .done)
        try send([Self.row, "CREATE TABLE parts (number int)", "INSERT INTO parts VALUES (1)"], to: server, as: "shop")
        #expect(try fence.close(5_000, within: timeLimit).result == .done)
        #expect(refusal { try send(["INSERT INTO parts VALUES (2)"], to: server, as: "shop") } == readOnly)
    }

    /// A delayed request finds out what was closed meanwhile, whatever transactions are like there by default.
    @Test(arguments: [
        "default_transaction_isolation = 'repeatable read'", "default_transaction_isolation = 'serializable'",
    ])
    func closedFencesStayClosedUnderEveryDefault(setting: String) async throws {
        let (server, fence) = try guarded()
        try server.execute(
            "ALTER DATABASE postgres SET \(setting)",
            "ALTER ROLE agent SET default_transaction_read_only = on"
        )
        #expect(try permit(fence, 8_000) == .done)
        let commit = try PostgresConnection(server.place(), until: .now + .seconds(60))
        _ = try commit.ask("BEGIN; SELECT pg_advisory_xact_lock_shared(1752132708, 1)")
        let requests = [self.fence(of: server), self.fence(of: server)]
        let clock = try fence.inspect(within: timeLimit).clock
        async let closed = DedicatedThread.run { try requests[0].close(8_000, within: .seconds(60)) }
        let waits = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 2 AND granted ="
        #expect(try await eventually { try server.execute("\(waits) true") == "1" })
        async let late = DedicatedThread.run {
            try requests[1].permit(8_000, until: clock + 600_000, within: .seconds(60))
        }
        #expect(try await eventually { try server.execute("\(waits) false") == "1" })
        _ = try commit.ask("COMMIT")
        #expect(try await closed.result == .done)
        #expect(try await late.result == .refused)
        #expect(refusal { try server.execute(Self.row) } == readOnly)
    }

    /// The commit is already in the WAL, and a standby may be down for hours.
    @Test func aCommitThatWaitsForAStandbyDoesNotHoldUpTheFence() async throws {
        let (server, fence) = try guarded(settings: [
            "synchronous_standby_names": "away", "synchronous_commit": "local",
        ])
        #expect(try permit(fence) == .done)
        DedicatedThread.start { try? send(["SET synchronous_commit = on", Self.row], to: server) }
        let waits = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
        #expect(try await eventually { try server.execute(waits) == "1" })
        #expect(try fence.close(5_000, within: timeLimit).result == .done)
        server.remove()
    }

    /// Their subscribers would stop at the first change of a table that they do not have.
    @Test func publicationsOfAllTablesHaveNothingOfTheFence() throws {
        let (server, _) = try guarded()
        try server.execute("CREATE PUBLICATION everything FOR ALL TABLES")
        #expect(try server.execute("SELECT string_agg(tablename, ',') FROM pg_publication_tables") == "orders")
    }

    /// Space is not free while an old snapshot lives.
    @Test func theTableOfTheFenceIsEmptiedWhenItIsLarge() throws {
        let (server, fence) = try guarded()
        try server.execute(
            "ALTER TABLE holdfast.writing DISABLE TRIGGER at_commit",
            "INSERT INTO holdfast.writing SELECT false FROM generate_series(1, 2000000)",
            "ALTER TABLE holdfast.writing ENABLE ALWAYS TRIGGER at_commit"
        )
        #expect(try permit(fence) == .done)
        #expect(try server.execute("SELECT pg_relation_size('holdfast.writing')") == "0")
        try server.execute(Self.row)
    }

    @Test func fenceOfTheFirstReleaseWorksAndIsBroughtUpToDate() throws {
        let server = try PostgresServer()
        try server.execute("CREATE ROLE agent LOGIN", "CREATE PUBLICATION everything FOR ALL TABLES")
        try server.execute(
            FirstTableFence.script,
            FirstTableFence.coverageOfNewTables,
            "CREATE TABLE orders (number int)"
        )
        let (fence, setup) = (fence(of: server), TableFenceSetup(at: server.place()))
        #expect(try permit(fence) == .done)
        try server.execute(Self.row)
        #expect(try fence.close(5_000, within: timeLimit).result == .done)
        #expect(refusal { try server.execute(Self.row) } == readOnly)
        let gaps = try setup.inspect().gaps
        #expect(gaps.count == 1 && gaps[0].contains("run holdfast-agent fence install shop"), "\(gaps)")

        let writer = try PostgresConnection(server.place(), until: .now + .seconds(60))
        _ = try writer.ask("BEGIN; \(Self.row)")
        let failure = #expect(throws: PostgresFailure.self) {
            try setup.install(for: "shop", operatedBy: "agent") { _ in }
        }
        #expect(failure?.message.contains("run this command again later") == true, "\(String(describing: failure))")
        _ = try writer.ask("ROLLBACK")

        var reported: [String] = []
        try setup.install(for: "shop", operatedBy: "agent") { reported.append($0) }
        #expect(reported.count == 1 && reported[0].contains("each subscriber of everything"), "\(reported)")
        #expect(try setup.inspect().gaps.isEmpty)
        #expect(refusal { try server.execute(Self.row) } == readOnly, "it opened the fence")
        #expect(try permit(fence) == .refused)
        #expect(try permit(fence, 5_001) == .done)
        let twice = ["BEGIN", "DO $$ BEGIN \(Self.row); \(Self.check); \(Self.check); END $$"]
        let end = ["SELECT setval('holdfast.lease_end', 1)", "COMMIT"]
        #expect(refusal { try send(twice + end, to: server) } == readOnly)
    }

    /// A dump of one table has its trigger, and not the function that this calls.
    @Test func tablesCanBeRestoredWithoutTheFence() throws {
        let (server, _) = try guarded()
        let trigger = try server.execute(
            "SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname = 'holdfast_lease'"
        )
        try server.execute("DROP SCHEMA holdfast CASCADE", TableFenceSetup.beforeRestoring, trigger, Self.row)
        #expect(try server.execute("SELECT count(*) FROM orders") == "1")
    }
}
