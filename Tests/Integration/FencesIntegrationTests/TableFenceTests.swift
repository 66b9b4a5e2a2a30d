import Domain
import Foundation
import Host
import Logging
import Ports
import TestSupport
import Testing

@testable import Fences
@testable import PostgreSQL
@testable import PostgresFixtures

/// The fence in a database, with real servers.
@Suite(aFewAtOnce) struct TableFenceTests {
    private let scratch: Scratch
    private let clock = SystemTime()

    init() throws { scratch = try Scratch() }

    /// A server with a table and the fence, and the fence as an agent has it.
    private func guarded(limit: String = "30s") throws -> (PostgresServer, PostgresFence) {
        let server = try PostgresServer()
        try server.execute("CREATE TABLE orders (number int)", "CREATE ROLE agent LOGIN")
        try install(on: server)
        return (server, try fence(of: server, limit: limit))
    }

    private func install(on server: PostgresServer) throws {
        try TableFenceSetup(at: server.place()).install(for: "shop", operatedBy: "agent") { Issue.record("\($0)") }
    }

    // The request timeout is long: a busy machine must not be taken for a server that is away.
    private func fence(of server: PostgresServer, in region: RegionID = "east", limit: String = "30s") throws
        -> PostgresFence
    {
        let file = "\(server.port).dsn"
        try scratch.write(file, server.place(user: "agent"))
        let text = #"{"kind": "postgres", "dsn_file": "\#(scratch.file(file))", "limit": "\#(limit)"}"#
        let definition = try JSONDecoder().decode(FenceDefinition.self, from: Data(text.utf8))
        let made = try definition.makeFence(
            for: "shop",
            in: region,
            supervision: .failure(SupervisionDefect("none")),
            log: silent
        )
        return try #require(made as? PostgresFence)
    }

    private let silent = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private func refusal(_ work: () throws -> Void) -> PostgresFailure.Kind? {
        do { try work() } catch { return (error as? PostgresFailure)?.kind }
        return nil
    }

    private let readOnly = PostgresFailure.Kind.refused(state: "25006")

    @Test func writesArePossibleOnlyWhileTheLeaseIsHeld() async throws {
        let (server, fence) = try guarded()
        try server.execute("INSERT INTO orders VALUES (1)")
        await fence.close()
        #expect(refusal { try server.execute("INSERT INTO orders VALUES (2)") } == readOnly)
        #expect(refusal { try server.execute("TRUNCATE orders") } == readOnly)
        #expect(await fence.open(until: clock.instant + .seconds(60)))
        try server.execute("INSERT INTO orders VALUES (3)", "UPDATE orders SET number = 4 WHERE number = 3")
        await fence.close()
        #expect(refusal { try server.execute("DELETE FROM orders") } == readOnly)
        #expect(try server.execute("SELECT string_agg(number::text, ',' ORDER BY number) FROM orders") == "1,4")
    }

    /// Safety contract, 3.9.
    @Test func aSuccessorEndsAPermissionWithoutDeadlineButNotALease() async throws {
        let (server, first) = try guarded()
        let write = { refusal { try server.execute("INSERT INTO orders VALUES (1)") } }
        #expect(await first.open(until: .never))
        let successor = try fence(of: server)
        await successor.close()
        #expect(write() == nil)
        #expect(await successor.endFailOpen())
        #expect(write() == readOnly)
        #expect(await successor.open(until: .never))
        #expect(write() == nil)
        #expect(await successor.open(until: clock.instant + .seconds(60)))
        #expect(await successor.endFailOpen())
        #expect(write() == nil)
        await successor.close()
        #expect(write() == readOnly)
    }

    /// Safety contract, 3.9: an agent that never saw the old primary learns of it from the new one.
    @Test func aFormerPrimaryHoldsTheReleaseUntilConfirmedStopped() async throws {
        let (old, first) = try guarded()
        #expect(await first.open(until: .never))
        let new = try PostgresServer(following: old)
        let (successor, other) = (try fence(of: new), try fence(of: new))
        let setup = TableFenceSetup(at: new.place(user: "agent"))
        #expect(!(await successor.endFailOpen()))
        #expect(refusal { _ = try setup.confirmFormerPrimariesStopped() } == .unfit)
        try new.execute("SELECT pg_promote()")
        #expect(await successor.open(until: .never))
        try new.execute("INSERT INTO orders VALUES (1)")
        #expect(await successor.uncoveredWrites().first?.contains("fence confirm-stopped shop") == true)
        #expect(await successor.open(until: clock.instant + .seconds(600)))
        #expect(!(await successor.endFailOpen()))
        #expect(!(await other.endFailOpen()))
        try old.execute("INSERT INTO orders VALUES (1)")
        old.remove()
        #expect(try setup.confirmFormerPrimariesStopped())
        #expect(await successor.endFailOpen())
        #expect(await other.endFailOpen())
        #expect(await successor.uncoveredWrites().isEmpty)
    }

    @Test func anAgentRemembersAPermissionThatWasNotReplicated() async throws {
        let (old, fence) = try guarded()
        let new = try PostgresServer(following: old)
        try new.execute("SELECT pg_promote()")
        #expect(await fence.open(until: .never))
        try scratch.write("\(old.port).dsn", new.place(user: "agent"))
        old.remove()
        #expect(!(await fence.endFailOpen()))
        let successor = try self.fence(of: new)
        #expect(!(await successor.endFailOpen()))
    }

    @Test(arguments: [false, true])
    func promotionAfterAReleaseOrElsewhereNeedsNoConfirmation(isReleased: Bool) async throws {
        let (old, first) = try guarded()
        #expect(await first.open(until: .never))
        if isReleased { #expect(await first.endFailOpen()) }
        let new = try PostgresServer(following: old)
        try new.execute("SELECT pg_promote()")
        let next = try fence(of: new, in: isReleased ? "east" : "west")
        #expect(await next.open(until: .never))
        #expect(await next.uncoveredWrites().isEmpty)
        #expect(await next.endFailOpen())
    }

    @Test func aRestartOfTheSameServerNeedsNoConfirmation() async throws {
        let (server, fence) = try guarded()
        #expect(await fence.open(until: .never))
        try ServerHost().control(server, "restart").expectSuccess()
        #expect(await fence.endFailOpen())
    }

    /// Rule S1: nothing is there any more that could close it.
    @Test func writesEndWithTheLeaseWithoutAnyAgent() async throws {
        let (server, fence) = try guarded()
        let end = clock.instant + .seconds(4)
        #expect(await fence.open(until: end))
        var last = clock.instant
        let isOver = await eventually {
            let began = clock.instant
            if refusal({ try server.execute("INSERT INTO orders VALUES (1)") }) == readOnly { return true }
            last = began
            return false
        }
        #expect(isOver)
        #expect(last < end, "a write that began after the end of the lease was taken")
        #expect(try server.execute("SELECT count(*) > 0 FROM orders") == "t")
    }

    /// It would be written under the lease, and be there after it.
    @Test(arguments: ["READ COMMITTED", "SERIALIZABLE"])
    func transactionThatCommitsAfterTheLeaseIsRefused(isolation: String) async throws {
        let (server, fence) = try guarded()
        #expect(await fence.open(until: clock.instant + .seconds(60)))
        let connection = try PostgresConnection(server.place(), until: .now + .seconds(60))
        _ = try connection.ask("BEGIN ISOLATION LEVEL \(isolation)")
        _ = try connection.ask("INSERT INTO orders VALUES (1)")
        await fence.close()
        #expect(refusal { _ = try connection.ask("COMMIT") } == readOnly)
        #expect(try server.execute("SELECT count(*) FROM orders") == "0")
    }

    @Test func tablesCanBeChangedInTheTransactionThatWritesThem() async throws {
        let (server, fence) = try guarded()
        #expect(await fence.open(until: clock.instant + .seconds(60)))
        let connection = try PostgresConnection(server.place(), until: .now + .seconds(60))
        for statement in [
            "BEGIN", "INSERT INTO orders VALUES (1)", "ALTER TABLE orders ADD PRIMARY KEY (number)",
            "CREATE TABLE parts (one int REFERENCES orders, two int REFERENCES orders)",
            "INSERT INTO parts VALUES (1, 1)",
            "CREATE INDEX ON parts (one)", "COMMIT",
        ] { _ = try connection.ask(statement) }
        #expect(try TableFenceSetup(at: server.place()).inspect().tablesWithout.isEmpty)
    }

    /// What was checked before a savepoint is checked again after a rollback to it.
    @Test func writeAfterASavepointIsCheckedAtCommitToo() async throws {
        let (server, fence) = try guarded()
        #expect(await fence.open(until: clock.instant + .seconds(60)))
        let connection = try PostgresConnection(server.place(), until: .now + .seconds(60))
        for statement in [
            "BEGIN", "SAVEPOINT a", "INSERT INTO orders VALUES (1)", "ROLLBACK TO a", "INSERT INTO orders VALUES (2)",
        ] { _ = try connection.ask(statement) }
        await fence.close()
        #expect(refusal { _ = try connection.ask("COMMIT") } == readOnly)
    }

    /// Rule S1: it may have its source's lease in its data, with time left.
    @Test func promotedStandbyTakesNoWritesBeforeItsOwnLease() async throws {
        let (server, fence) = try guarded()
        #expect(await fence.open(until: clock.instant + .seconds(600)))
        let standby = try PostgresServer(following: server)
        let own = try self.fence(of: standby)
        #expect(await own.open(until: clock.instant + .seconds(600)), "a standby takes no writes, fence or not")
        try standby.execute("SELECT pg_promote()")
        #expect(refusal { try standby.execute("INSERT INTO orders VALUES (1)") } == readOnly)
        #expect(await own.extend(until: clock.instant + .seconds(600)) != .failed)
        try standby.execute("INSERT INTO orders VALUES (1)")
    }

    /// Rule S1: a failover within the region has moved the address, and the deposed primary still answers on the kept connection.
    @Test func theFenceFollowsAnAddressToAnotherPrimary() async throws {
        let (old, fence) = try guarded()
        #expect(await fence.open(until: clock.instant + .seconds(600)))
        let new = try PostgresServer(following: old)
        try new.execute("SELECT pg_promote()")
        try scratch.write("\(old.port).dsn", new.place(user: "agent"))
        #expect(await fence.extend(until: clock.instant + .seconds(600)) == .inTime)
        try new.execute("INSERT INTO orders VALUES (1)")
        #expect(refusal { try old.execute("INSERT INTO orders VALUES (1)") } == readOnly)
    }

    @Test func aClosedFenceFollowsItsAddressBeforeItOpens() async throws {
        let (old, fence) = try guarded()
        await fence.close()
        let new = try PostgresServer(following: old)
        try new.execute("SELECT pg_promote()")
        try scratch.write("\(old.port).dsn", new.place(user: "agent"))
        _ = await fence.closeAgain()
        #expect(await fence.open(until: clock.instant + .seconds(600)))
        #expect(fence.isReachable)
        try new.execute("INSERT INTO orders VALUES (1)")
        #expect(refusal { try old.execute("INSERT INTO orders VALUES (1)") } == readOnly)
    }

    /// A request may be delayed until the fence has closed.
    @Test func requestFromBeforeTheFenceClosedPermitsNothing() async throws {
        let (server, _) = try guarded()
        let place = server.place(user: "agent")
        let tables = TableFence { place }
        let later = try tables.inspect(within: .seconds(10)).clock + 600_000
        #expect(try tables.permit(7_000, until: later, within: .seconds(10)).result == .done)
        #expect(try tables.close(7_000, within: .seconds(10)).result == .done)
        #expect(try tables.permit(7_000, until: later, within: .seconds(10)).result == .refused)
        #expect(refusal { try server.execute("INSERT INTO orders VALUES (1)") } == readOnly)
    }

    @Test func anotherAgentOfTheRegionKeepsItsPermission() async throws {
        let (server, fence) = try guarded()
        let other = try self.fence(of: server)
        #expect(await fence.open(until: clock.instant + .seconds(60)))
        #expect(await other.open(until: clock.instant + .seconds(60)))
        await fence.close()
        try server.execute("INSERT INTO orders VALUES (1)")
        // Where the one that closes was the last to permit writes, the other does it again with its next report.
        #expect(await fence.open(until: clock.instant + .seconds(60)))
        await fence.close()
        #expect(await other.extend(until: clock.instant + .seconds(60)) != .failed)
        try server.execute("INSERT INTO orders VALUES (1)")
        await other.close()
        #expect(refusal { try server.execute("INSERT INTO orders VALUES (1)") } == readOnly)
    }

    /// The owner of the tables is rarely a superuser.
    @Test func anOwnerWithoutMoreRightsCanInstallIt() async throws {
        let server = try PostgresServer()
        try server.execute(
            "CREATE ROLE agent LOGIN",
            "CREATE ROLE owner LOGIN",
            "GRANT CREATE ON DATABASE postgres TO owner",
            "CREATE TABLE orders (number int)",
            "ALTER TABLE orders OWNER TO owner"
        )
        var reported: [String] = []
        let setup = TableFenceSetup(at: server.place(user: "owner"))
        try setup.install(for: "shop", operatedBy: "agent") { reported.append($0) }
        #expect(reported.count == 1 && reported[0].contains("event triggers"), "\(reported)")
        let inspection = try setup.inspect()
        #expect(inspection.tablesWithout.isEmpty && !inspection.coversNewTables)
        await (try fence(of: server)).close()
        #expect(refusal { try server.execute("INSERT INTO orders VALUES (1)") } == readOnly)
    }

    @Test func aRoleThatMayNotInstallItLearnsWhichRightsItLacks() throws {
        let server = try PostgresServer()
        try server.execute("CREATE ROLE agent LOGIN")
        let setup = TableFenceSetup(at: server.place(user: "agent"))
        let refusal = #expect(throws: PostgresFailure.self) {
            try setup.install(for: "shop", operatedBy: "agent") { _ in }
        }
        #expect(refusal?.message.contains("permission denied for database") == true, "\(String(describing: refusal))")
        #expect(refusal?.message.contains("the right CREATE on the database, and to own the tables") == true)
    }

    @Test func aFenceWithoutTablesGetsNoLease() async throws {
        let server = try PostgresServer()
        try server.execute("CREATE ROLE agent LOGIN")
        try install(on: server)
        let fence = try fence(of: server)
        #expect(!(await fence.open(until: clock.instant + .seconds(60))))
        #expect(fence.description.defect != nil)
        try server.execute("CREATE TABLE orders (number int)")
        #expect(await fence.open(until: clock.instant + .seconds(60)))
    }

    @Test func aDatabaseHasTheFenceOfOneApplication() throws {
        let (server, _) = try guarded()
        let setup = TableFenceSetup(at: server.place())
        #expect(throws: PostgresFailure.self) { try setup.install(for: "other", operatedBy: "agent") { _ in } }
        try setup.remove()
        try setup.install(for: "other", operatedBy: "agent") { _ in }
    }

    /// Only then is it certain that nothing is written there any more.
    @Test func unreachableServerCountsAsFencedOnceItsPermissionExpires() async throws {
        let (server, fence) = try guarded(limit: "5s")
        let end = clock.instant + .seconds(5)
        #expect(await fence.open(until: end))
        server.remove()
        await fence.close()
        #expect(clock.instant >= end)
    }

    @Test func newTablesAndPartitionsAreCovered() async throws {
        let (server, fence) = try guarded()
        try server.execute(
            "CREATE TABLE parts (number int) PARTITION BY RANGE (number)",
            "CREATE TABLE first PARTITION OF parts FOR VALUES FROM (0) TO (10)",
            "CREATE TABLE copied AS SELECT 1 AS number"
        )
        let inspection = try TableFenceSetup(at: server.place()).inspect()
        #expect(inspection.tablesWithout.isEmpty && inspection.tableCount == 4 && inspection.coversNewTables)
        await fence.close()
        for table in ["parts", "first", "copied"] {
            #expect(refusal { try server.execute("INSERT INTO \(table) VALUES (1)") } == readOnly, "\(table)")
        }
        try server.execute("CREATE TEMP TABLE own AS SELECT 1")
    }

    @Test func databaseWithoutTheFenceGetsNoLease() async throws {
        let server = try PostgresServer()
        try server.execute("CREATE TABLE orders (number int)", "CREATE ROLE agent LOGIN")
        let fence = try fence(of: server)
        await fence.inspect()
        #expect(fence.description.defect?.contains("holdfast-agent fence install shop") == true)
        #expect(!(await fence.open(until: clock.instant + .seconds(60))))
        #expect(try TableFenceSetup(at: server.place()).inspect().tablesWithout == ["orders"])
        try install(on: server)
        _ = await fence.closeAgain()
        #expect(fence.description.defect == nil)
        #expect(await fence.open(until: clock.instant + .seconds(60)))
        try TableFenceSetup(at: server.place()).remove()
        try server.execute("INSERT INTO orders VALUES (1)")
    }

    /// What `postgres.fence` reports for an RDS instance.
    @Test func theEndOfWritesIsReportedOnlyBehindAClosedFence() async throws {
        let (server, fence) = try guarded()
        func end() throws -> LogPosition? {
            try TableFence.endOfWrites(at: server.place(user: "agent"), within: .seconds(60))
        }
        #expect(await fence.open(until: clock.instant + .seconds(600)))
        #expect(try end() == nil)
        try server.execute("SET synchronous_commit = off; INSERT INTO orders VALUES (1)")
        let connection = try PostgresConnection(server.place(), until: .now + .seconds(60))
        let written = try #require(
            try connection.ask("SELECT pg_current_wal_insert_lsn() AS lsn").first?.position("lsn")
        )
        await fence.close()
        #expect(try #require(try end()) >= written)
    }
}
