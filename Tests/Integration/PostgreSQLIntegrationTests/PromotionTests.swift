import Domain
import Foundation
import PostgreSQL
import Synchronization
import TestSupport
import Testing

@testable import PostgresFixtures

/// A standby becomes the server that takes writes.
@Suite(aFewAtOnce) struct PromotionTests {
    private let lines = Lines()

    private final class Lines: Sendable {
        private let all = Mutex<[String]>([])
        func add(_ line: String) { all.withLock { $0.append(line) } }
        var text: [String] { all.withLock { $0 } }
    }

    private func promotion(
        of server: PostgresServer,
        after end: LogPosition? = nil,
        user: String = "postgres"
    ) -> Promotion {
        let lines = lines
        return Promotion(at: server.place(user: user), after: end, note: { lines.add("noted") }, report: lines.add)
    }

    private final class Outcome: Sendable {
        private let result = Mutex<Result<Promotion.Outcome, any Error>?>(nil)
        var value: Result<Promotion.Outcome, any Error>? { result.withLock { $0 } }

        init(of promotion: Promotion) {
            Task {
                let result: Result<Promotion.Outcome, any Error>
                do { result = .success(try await promotion.run(wasRequested: false)) } catch {
                    result = .failure(error)
                }
                self.result.withLock { $0 = result }
            }
        }
    }

    @Test func aStandbyTakesWritesWithEverythingThatItHadReceived() async throws {
        let source = try PostgresServer()
        try source.execute("CREATE TABLE orders (number int)")
        let server = try PostgresServer(following: source)
        try source.execute("INSERT INTO orders SELECT generate_series(1, 1000)")
        let end = LogPosition(try source.execute("SELECT pg_current_wal_flush_lsn()"))
        let isThere = try await eventually { try server.execute("SELECT count(*) FROM orders") == "1000" }
        #expect(isThere)
        #expect(try promotion(of: server).outcome() == nil, "it follows another")

        let outcome = try await promotion(of: server).run(wasRequested: false)
        #expect(outcome.timeline == 2)
        #expect(try #require(outcome.received) >= #require(end))
        #expect(outcome.position > end ?? outcome.position)
        #expect(lines.text.first == "noted", "a later run knows that it was ordered: \(lines.text)")
        #expect(lines.text[1].hasPrefix("promoting a standby that has everything up to "), "\(lines.text)")
        #expect(try server.execute("INSERT INTO orders VALUES (1001)", "SELECT count(*) FROM orders") == "1001")
        #expect(try promotion(of: server).outcome()?.timeline == 2)
    }

    @Test func roleWhoseSessionsAreReadOnlyCanPromote() async throws {
        let source = try PostgresServer()
        try source.execute("CREATE ROLE looker LOGIN SUPERUSER")
        try source.execute("ALTER ROLE looker SET default_transaction_read_only = on")
        let server = try PostgresServer(following: source)
        #expect(try await promotion(of: server, user: "looker").run(wasRequested: false).timeline == 2)
    }

    /// As after a crash of the requesting process: a server is promoted only once.
    @Test func promotedServerIsNotPromotedAgain() async throws {
        let server = try PostgresServer()
        let outcome = try await promotion(of: server).run(wasRequested: true)
        #expect(outcome.timeline == 1 && outcome.received == nil)
        #expect(lines.text.isEmpty)
    }

    /// An old primary that is not a standby yet lacks everything that was written since it was replaced.
    @Test func serverThatWasNeverAStandbyIsNotPromoted() async throws {
        let server = try PostgresServer()
        let failure = await #expect(throws: PostgresFailure.self) {
            try await promotion(of: server).run(wasRequested: false)
        }
        #expect(failure?.message.hasPrefix("the server is not a standby") == true)
        #expect(lines.text.isEmpty)
    }

    /// If replay stayed paused, the data of the last minutes would be missing.
    @Test func standbyWithPausedReplayAppliesEverything() async throws {
        let source = try PostgresServer()
        try source.execute("CREATE TABLE orders (number int)")
        let server = try PostgresServer(following: source)
        try server.execute("SELECT pg_wal_replay_pause()")
        try source.execute("INSERT INTO orders SELECT generate_series(1, 1000)")
        let end = try source.execute("SELECT pg_current_wal_flush_lsn()")
        let isThere = try await eventually { try server.execute("SELECT pg_last_wal_receive_lsn() >= '\(end)'") == "t" }
        #expect(isThere)
        #expect(try await promotion(of: server).run(wasRequested: false).timeline == 2)
        #expect(try server.execute("SELECT count(*) FROM orders") == "1000")
    }

    @Test func missingRightIsNamed() async throws {
        let source = try PostgresServer()
        try source.execute("CREATE ROLE plain LOGIN IN ROLE pg_monitor")
        let server = try PostgresServer(following: source)
        let plain = promotion(of: server, user: "plain")
        let failure = await #expect(throws: PostgresFailure.self) { try await plain.run(wasRequested: false) }
        #expect(failure?.message.contains("GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer)") == true)
        try source.execute("GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer) TO plain")
    }

    @Test func readOnlyServerDoesNotCountAsPromoted() async throws {
        let source = try PostgresServer()
        let server = try PostgresServer(following: source, settings: ["default_transaction_read_only": "on"])
        let failure = await #expect(throws: PostgresFailure.self) {
            try await promotion(of: server).run(wasRequested: false)
        }
        #expect(failure?.message.contains("default_transaction_read_only is on") == true)
    }

    @Test func unreachableServerIsWaitedFor() async throws {
        let source = try PostgresServer()
        let server = try PostgresServer(following: source)
        try server.signal(SIGSTOP)
        let outcome = Outcome(of: promotion(of: server))
        let isReported = await eventually { lines.text.contains("waiting for the server: it did not answer in time") }
        #expect(isReported)
        try server.signal(SIGCONT)
        #expect(await eventually { outcome.value != nil })
        #expect(try outcome.value?.get().timeline == 2)
    }

    /// In a planned move its source has ended, and what it wrote last may still be under way.
    @Test func aStandbyThatLacksTheLastWritesGetsThemFirst() async throws {
        let source = try PostgresServer()
        try source.execute("CREATE TABLE orders (number int)")
        let server = try PostgresServer(following: source)
        let end = try #require(LogPosition(try source.execute("SELECT pg_current_wal_flush_lsn() + 4096")))
        let outcome = Outcome(of: promotion(of: server, after: end))
        #expect(await eventually { lines.text.contains("waiting for the rest of the source's WAL, up to \(end)") })
        #expect(try server.execute("SELECT pg_is_in_recovery()") == "t")
        try source.execute("INSERT INTO orders SELECT generate_series(1, 1000)")
        #expect(await eventually { outcome.value != nil })
        #expect(try #require(outcome.value?.get().received) >= end)
        #expect(try server.execute("SELECT count(*) FROM orders") == "1000")
    }
}
