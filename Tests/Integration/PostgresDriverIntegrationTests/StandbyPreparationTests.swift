import Domain
import Foundation
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgresDriver
@testable import PostgresFixtures

/// Standbys that do not apply what they have received, and are promoted all the same.
@Suite(aFewAtOnce) struct StandbyPreparationTests {
    private let host: ServerHost
    private var printed: ServerHost.Printed { host.printed }

    init() throws { host = try ServerHost() }

    private func promote(_ standby: PostgresServer) async throws {
        let server = try host.operation(on: standby).definition
        try await DatabasePromotion(
            of: ConfiguredDatabase(
                DatabaseDefinition(dsnVariable: "DSN", server: server),
                named: "main",
                environment: ["DSN": standby.place()]
            ),
            after: nil,
            context: host.context()
        ).run()
    }

    private func received(by standby: PostgresServer, from source: PostgresServer) async throws -> Bool {
        let end = try source.execute("SELECT pg_current_wal_flush_lsn()")
        return try await eventually { try standby.execute("SELECT pg_last_wal_receive_lsn() >= '\(end)'") == "t" }
    }

    /// PostgreSQL pauses such a standby, and shuts it down when it is promoted, or when an operator resumes it.
    @Test(arguments: [false, true]) func lowerSettingsThanAtTheSourceAreRaised(hasShutDown: Bool) async throws {
        let source = try PostgresServer()
        try source.execute("CREATE TABLE orders (number int)")
        let standby = try PostgresServer(following: source)
        try source.execute("ALTER SYSTEM SET max_connections = 200")
        try host.control(source, "restart").expectSuccess()
        try source.execute("INSERT INTO orders SELECT generate_series(1, 1000)")
        #expect(try await eventually { try standby.execute("SELECT pg_is_wal_replay_paused()") == "t" })
        #expect(try await received(by: standby, from: source))
        let end = try #require(LogPosition(try standby.execute("SELECT pg_last_wal_receive_lsn()")))
        source.remove()
        if hasShutDown {
            // The server may be gone before it has answered.
            _ = try? standby.execute("SELECT pg_wal_replay_resume()")
            #expect(await eventually { (try? standby.execute("SELECT 1")) == nil })
        }
        try await promote(standby)
        #expect(try standby.execute("SELECT count(*) FROM orders") == "1000")
        #expect(try standby.execute("SELECT current_setting('max_connections')") == "200")
        let received = try #require(printed.output("received").flatMap { LogPosition($0) })
        #expect(received >= end || hasShutDown, "\(printed.text)")
        #expect(printed.output("summary")?.contains("max_connections from 100 to 200") == true, "\(printed.text)")
    }

    @Test(arguments: ["walreceiver", "startup"]) func suspendedProcessIsResumed(type: String) async throws {
        let source = try PostgresServer()
        let standby = try PostgresServer(following: source)
        try source.execute("CREATE TABLE orders (number int)")
        #expect(try await received(by: standby, from: source))
        let pid = try #require(
            Int32(standby.execute("SELECT pid FROM pg_stat_activity WHERE backend_type = '\(type)'"))
        )
        kill(pid, SIGSTOP)
        source.remove()
        try await promote(standby)
        #expect(try standby.execute("SELECT count(*) FROM orders") == "0")
        #expect(printed.text.contains("resumed the suspended \(type) process"))
    }

    @Test func sessionThatReadsWhatWasRemovedIsEnded() async throws {
        let source = try PostgresServer()
        let (standby, reader) = try await host.heldUpStandby(of: source)
        try source.execute("CREATE TABLE orders (number int)")
        #expect(try await received(by: standby, from: source))
        source.remove()
        try await promote(standby)
        reader.waitUntilExit()
        #expect(reader.terminationStatus != 0)
        #expect(try standby.execute("SELECT count(*) FROM orders") == "0")
        #expect(printed.output("summary") == "ended 1 session that held up the replay", "\(printed.text)")
    }

    /// Rows were removed that an old snapshot still sees. A session that has begun since is in nobody's way.
    @Test func onlySessionsWithOldSnapshotsAreEnded() async throws {
        let source = try PostgresServer(settings: ["autovacuum": "off"])
        try source.execute("CREATE TABLE old AS SELECT generate_series(1, 1000) AS number")
        let standby = try PostgresServer(following: source, settings: ["max_standby_streaming_delay": "-1"])
        let sleeping = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
        func session(reading table: String) throws -> Process {
            let reading = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM \(table); SELECT pg_sleep(60)"
            return try host.session(on: standby, doing: reading)
        }
        let readers = try (1...2).map { _ in try session(reading: "old") }
        #expect(try await eventually { try standby.execute(sleeping) == "2" })
        try source.execute("DELETE FROM old", "VACUUM old", "CREATE TABLE orders (number int)")
        let replay = "SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'"
        #expect(try await eventually { try standby.execute(replay) == "RecoveryConflictSnapshot" })
        let other = try session(reading: "pg_class")
        #expect(try await eventually { try standby.execute(sleeping) == "3" })
        #expect(try await received(by: standby, from: source))
        source.remove()
        try await promote(standby)
        for reader in readers { reader.waitUntilExit() }
        #expect(other.isRunning)
        #expect(printed.output("summary") == "ended 2 sessions that held up the replay", "\(printed.text)")
        #expect(try standby.execute("SELECT count(*) FROM orders") == "0")
        other.terminate()
    }
}
