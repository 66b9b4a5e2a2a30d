import Domain
import Foundation
import PostgreSQL
import TestSupport
import Testing

@testable import PostgresFixtures

/// The replication state that a real primary and its standby report.
@Suite(aFewAtOnce) struct ReplicationStateTests {
    private func standby(_ server: PostgresServer) throws -> ReplicationState.Standby? {
        guard case .standby(let standby) = try ReplicationState(of: server.place(), within: .seconds(20)) else {
            return nil
        }
        return standby
    }

    private func primary(_ server: PostgresServer) throws -> ReplicationState.Primary? {
        guard case .primary(let primary) = try ReplicationState(of: server.place(), within: .seconds(20)) else {
            return nil
        }
        return primary
    }

    @Test func aStandbyReportsWhatItHasReceivedAndWhereItsSourceIs() async throws {
        let source = try PostgresServer()
        try source.execute("SELECT pg_create_physical_replication_slot('west', true)")
        let server = try PostgresServer(following: source, settings: ["primary_slot_name": "west"])
        #expect(try await eventually { try standby(server)?.receiver?.status == "streaming" })
        try source.execute("CREATE TABLE orders (id int); INSERT INTO orders SELECT generate_series(1, 1000)")
        let isSo = try await eventually {
            guard let seen = try standby(server), let end = try primary(source)?.end else { return false }
            return seen.received == end && seen.receiver?.sourceEnd == end && seen.replayed == end
        }
        #expect(isSo)
        let seen = try #require(try standby(server))
        #expect(seen.receiver?.timeline == 1 && seen.receiver?.slot == "west")
        #expect(seen.receiver?.source == "127.0.0.1:\(source.port)")
        #expect(seen.replayedAgo.map { $0 >= .zero } == true && seen.receiver?.heardAgo.map { $0 >= .zero } == true)
        #expect(try primary(source)?.standbys == 1)
        #expect(try primary(source)?.slots.map(\.isActive) == [true])

        server.remove()
        #expect(try await eventually { try primary(source)?.slots.map(\.isActive) == [false] })
        try source.execute("INSERT INTO orders SELECT generate_series(1, 1000)")
        #expect(try primary(source)?.slots.first.map { $0.retainedBytes > 0 && !$0.isLost } == true)
        #expect(try primary(source)?.standbys == 0)
    }

    /// Replaying after a crash takes it further than where it left its source.
    @Test func promotedServerKnowsItsForkUntilItIsRestarted() async throws {
        let source = try PostgresServer()
        #expect(try primary(source)?.fork == nil)
        let server = try PostgresServer(following: source)
        try source.execute("CREATE TABLE orders (id int)")
        try server.execute("SELECT pg_promote()", "CREATE TABLE more (id int)")
        let history = TimelineHistory(try server.execute("SELECT pg_read_file('pg_wal/00000002.history')"))
        #expect(try #require(try primary(server)?.fork) == history.end(of: 1))

        let worker = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'"
        // It starts only after the promotion has returned.
        #expect(try await eventually { try server.execute(worker) != "" })
        kill(try #require(Int32(try server.execute(worker))), SIGKILL)
        #expect(await eventually { (try? primary(server)?.fork == nil) == true })
    }

    @Test func aStandbyWhoseSourceIsGoneKeepsWhatItHas() async throws {
        let source = try PostgresServer()
        let server = try PostgresServer(following: source)
        #expect(try await eventually { try standby(server)?.receiver?.status == "streaming" })
        try source.execute("CREATE TABLE orders (id int)")
        let end = try #require(try primary(source)?.end)
        // The server also writes WAL in the background.
        #expect(try await eventually { try standby(server)?.received.map { $0 >= end } == true })
        source.remove()
        #expect(try await eventually { try standby(server)?.receiver == nil })
        #expect(try standby(server)?.received.map { $0 >= end } == true)
        try server.execute("SELECT pg_promote()")
        #expect(try primary(server)?.timeline == 2)
    }
}
