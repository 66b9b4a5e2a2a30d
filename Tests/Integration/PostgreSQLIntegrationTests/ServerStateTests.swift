import Domain
import Foundation
import TestSupport
import Testing

@testable import PostgreSQL
@testable import PostgresFixtures

/// What one probe of a real PostgreSQL server reports.
@Suite(.serialized, aFewAtOnce) struct ServerStateTests {
    private static let server = Result { try PostgresServer(settings: ["max_connections": "20"]) }

    private func probe(_ place: String, writes: Bool = true, within limit: Duration = .seconds(20))
        throws(PostgresFailure)
        -> ServerState
    { try ServerState(of: place, writes: writes, within: limit) }

    @Test func aPrimaryTakesAWriteAndReportsHowManyAreConnected() async throws {
        let server = try Self.server.get()
        let before = try server.execute("SELECT pg_current_wal_flush_lsn()")
        let state = try probe(server.place())
        #expect(!state.isStandby && !state.isReadOnly && state.writing != nil)
        // The server may still be ending the connections of those who asked before.
        let isAlone = try await eventually { try probe(server.place()).connections == 1 }
        #expect(isAlone)
        #expect(state.maxConnections == 17)
        #expect(state.oldestTransaction == nil)
        #expect(try server.execute("SELECT pg_current_wal_flush_lsn()") != before)
    }

    @Test func checkWithoutWritesWritesNothing() async throws {
        // No other client writes there. The server writes WAL itself, but outside any transaction.
        let server = try PostgresServer(settings: ["autovacuum": "off"])
        let transactions = "SELECT pg_snapshot_xmax(pg_current_snapshot())"
        let before = try server.execute(transactions)
        #expect(try probe(server.place(), writes: false).writing == nil)
        #expect(try server.execute(transactions) == before)
        #expect(try probe(server.place(), writes: true).writing != nil)
        #expect(try server.execute(transactions) != before)
    }

    @Test func roleWithoutRightsCanWriteButSeesNoOtherConnections() async throws {
        let server = try Self.server.get()
        try server.execute("DROP ROLE IF EXISTS plain; CREATE ROLE plain LOGIN")
        let state = try probe(server.place(user: "plain"))
        #expect(state.writing != nil)
        #expect(state.connections == nil)
        try server.execute("GRANT pg_monitor TO plain")
        let isAlone = try await eventually { try probe(server.place(user: "plain")).connections == 1 }
        #expect(isAlone)
    }

    @Test func readOnlyServerIsReported() async throws {
        let server = try PostgresServer(settings: ["default_transaction_read_only": "on"])
        let state = try probe(server.place())
        #expect(state.isReadOnly && !state.isStandby && state.writing == nil)
    }

    /// A read-only role is no reason to replace a server that accepts writes.
    @Test(arguments: [
        "default_transaction_read_only = on", "search_path = trap, pg_catalog",
        "default_transaction_isolation = serializable",
    ])
    func settingsOfTheAgentsRoleSayNothingAboutTheServer(setting: String) throws {
        let server = try Self.server.get()
        try server.execute(
            "DROP SCHEMA IF EXISTS trap CASCADE",
            "CREATE SCHEMA trap CREATE TABLE pg_stat_activity (trap int) CREATE TABLE pg_settings (trap int)",
            "DROP ROLE IF EXISTS looker",
            "CREATE ROLE looker LOGIN IN ROLE pg_monitor",
            "GRANT USAGE ON SCHEMA trap TO looker",
            "ALTER ROLE looker SET \(setting)"
        )
        let state = try probe(server.place(user: "looker"))
        #expect(!state.isReadOnly && state.writing != nil && state.connections != nil)
        _ = try ReplicationState(of: server.place(user: "looker"), within: .seconds(20))
    }

    @Test func shortTimeoutOfTheAgentsRoleCancelsNoQuery() throws {
        let server = try Self.server.get()
        try server.execute(
            "DROP ROLE IF EXISTS hasty",
            "CREATE ROLE hasty LOGIN",
            "ALTER ROLE hasty SET statement_timeout = 400"
        )
        let connection = try PostgresConnection(server.place(user: "hasty"), until: .now + .seconds(20))
        #expect(try connection.simpleQuery("SELECT pg_sleep(1), 1 AS answer").first?.text("answer") == "1")
    }

    /// `serializable` does not work there, and the whole cluster may have it.
    @Test func standbyOfASerializableClusterCanBeAsked() throws {
        let source = try PostgresServer(settings: ["default_transaction_isolation": "serializable"])
        let server = try PostgresServer(following: source)
        #expect(try probe(server.place()).isStandby)
        guard case .standby = try ReplicationState(of: server.place(), within: .seconds(20)) else {
            Issue.record("it is not seen as a standby")
            return
        }
    }

    @Test func databaseWhoseSessionsAreReadOnlyIsDistinguishedFromSuchAServer() throws {
        let server = try Self.server.get()
        try server.execute("DROP DATABASE IF EXISTS archive", "CREATE DATABASE archive")
        try server.execute("ALTER DATABASE archive SET default_transaction_read_only = on")
        let state = try probe(server.place() + " dbname=archive")
        #expect(state.isDatabaseReadOnly && !state.isReadOnly && state.writing != nil)
        #expect(try !probe(server.place()).isDatabaseReadOnly)
    }

    @Test func anOpenTransactionHasAnAge() async throws {
        let server = try Self.server.get()
        let client = try Client(of: server, "BEGIN; SELECT pg_sleep(120)")
        defer { client.end() }
        #expect(try await eventually { try probe(server.place()).oldestTransaction ?? .zero > .milliseconds(100) })
    }

    /// Nothing ends the wait of a commit for a standby that is not there, so a probe must never wait for one.
    @Test func commitsThatWaitForAStandbyAreCounted() async throws {
        let server = try PostgresServer(settings: ["synchronous_standby_names": "nobody"])
        let client = try Client(of: server, "CREATE TABLE orders (id int)")
        #expect(try await eventually { try probe(server.place()).waitingCommits == 1 })
        let state = try probe(server.place())
        #expect(state.writing != nil && state.longestWait.map { $0 > .zero } == true)
        let areTwo = try await eventually { try probe(server.place()).connections == 2 }
        #expect(areTwo, "that one and the look itself")
        client.end()
    }

    @Test func agentsOwnFailuresAreDistinguishedFromTheServers() async throws {
        let server = try Self.server.get()
        func failure(_ place: String) -> PostgresFailure? {
            do throws(PostgresFailure) { _ = try probe(place, within: .seconds(5)) } catch { return error }
            return nil
        }
        let nobody = failure(server.place(user: "nobody"))
        #expect(nobody?.isOurs == true && nobody?.message.contains("nobody") == true, "\(nobody as Any)")
        let elsewhere = failure(server.place() + " dbname=elsewhere")
        #expect(elsewhere?.isOurs == true, "\(elsewhere as Any)")
        let string = failure("geheim=1 passw")
        #expect(string?.kind == .unusable && string?.message.contains("geheim") == false)
        let closed = failure("host=127.0.0.1 port=1 user=postgres")
        #expect(closed?.kind == .unreachable && closed?.isOurs == false)
        #expect(closed?.message.contains("refused") == true && closed?.message.contains("\n") == false)
    }

    @Test func hangingServerTimesOut() async throws {
        let server = try PostgresServer()
        try server.signal(SIGSTOP)
        let start = ContinuousClock.now
        let failure = #expect(throws: PostgresFailure.self) { try probe(server.place(), within: .milliseconds(300)) }
        #expect(failure?.kind == .late)
        #expect(ContinuousClock.now - start < .seconds(10))
        try server.signal(SIGCONT)
    }

    /// Applications may have their connections: nothing is gained by replacing it.
    @Test func aServerWithoutAFreeConnectionIsNotDown() async throws {
        let server = try PostgresServer(settings: ["max_connections": "4", "superuser_reserved_connections": "3"])
        try server.execute("CREATE ROLE plain LOGIN")
        let client = try Client(of: server, "SELECT pg_sleep(120)")
        defer { client.end() }
        let isSo = await eventually {
            do throws(PostgresFailure) { _ = try probe(server.place(user: "plain")) } catch {
                return error.isOurs && error.message.contains("connection slots")
            }
            return false
        }
        #expect(isSo)
    }

    /// Behind a pooler an application has the session next.
    @Test func checkLeavesNoSettingsBehind() throws {
        let server = try PostgresServer(settings: ["log_statement": "all"])
        #expect(try probe(server.place()).writing != nil)
        _ = try ReplicationState(of: server.place(), within: .seconds(20))
        let log = try String(contentsOfFile: "\(server.directory).log", encoding: .utf8)
        #expect(log.contains("SET LOCAL synchronous_commit"))
        let others = log.replacing("SET LOCAL ", with: "").replacing("SET TRANSACTION ", with: "")
        #expect(!others.contains("SET "), "\(log)")
    }
}

/// A client that is connected and busy.
private struct Client {
    private let process = Process()

    init(of server: PostgresServer, _ statements: String) throws {
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = ["psql", "-Xq", "-d", server.place(), "-c", statements]
        try process.run()
    }

    func end() {
        kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
    }
}
