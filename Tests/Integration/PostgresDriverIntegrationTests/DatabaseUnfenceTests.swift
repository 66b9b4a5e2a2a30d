import Domain
import Ports
import TestSupport
import Testing

@testable import PostgresDriver
@testable import PostgresFixtures

/// A fenced primary takes writes again, unless another server has taken its place.
@Suite(aFewAtOnce) struct DatabaseUnfenceTests {
    private let host: ServerHost
    private var printed: ServerHost.Printed { host.printed }

    init() throws { host = try ServerHost() }

    private func fenced() async throws -> (server: PostgresServer, standby: PostgresServer) {
        let server = try PostgresServer(settings: ServerHost.hints)
        try server.execute(ServerHost.role, "CREATE TABLE orders (number int)", "INSERT INTO orders VALUES (1)")
        let standby = try PostgresServer(following: server)
        try await DatabaseFence(try host.operation(on: server), stops: false).run()
        return (server, standby)
    }

    private func unfence(_ server: PostgresServer, _ other: PostgresServer?, alone: Bool = false) throws
        -> DatabaseUnfence
    {
        DatabaseUnfence(try host.operation(on: server, source: other), isAlone: alone)
    }

    private func expectRefusal(_ message: String, _ unfence: DatabaseUnfence) async throws {
        let refusal = await #expect(throws: PortError.self) { try await unfence.run() }
        #expect(refusal?.message.contains(message) == true, "\(refusal?.message ?? "")")
    }

    @Test func limitThatWasLoweredWithoutARestartStopsNoRollback() async throws {
        let server = try PostgresServer(settings: ServerHost.hints)
        try server.execute("ALTER SYSTEM SET max_connections = 30")
        try await DatabaseFence(try host.operation(on: server), stops: true).run()
        try host.holdLease()
        try await unfence(server, nil, alone: true).run()
        #expect(try server.execute("SELECT pg_is_in_recovery()") == "f")
        #expect(printed.text.contains("max_connections is 30 here"))
    }

    @Test func fencedPrimaryTakesWritesAgainUnderTheLease() async throws {
        let (server, standby) = try await fenced()
        try await expectRefusal("does not hold the write lease", try unfence(server, standby))
        try host.holdLease()
        #expect(try await unfence(server, standby).isDone() == false)
        try await unfence(server, standby).run()
        #expect(printed.output("timeline") == "2", "\(printed.text)")
        #expect(try server.execute("INSERT INTO orders VALUES (2)", "SELECT count(*) FROM orders") == "2")
        #expect(try await unfence(server, standby).isDone() == true)
        // What kept it from following anybody is gone too, and it starts as what it is.
        try host.control(server, "restart").expectSuccess()
        #expect(
            try server.execute("INSERT INTO orders VALUES (3)", "SELECT current_setting('recovery_target_timeline')")
                == "latest"
        )
        #expect(try await eventually { try standby.execute("SELECT count(*) FROM orders") == "3" })
        try await unfence(server, standby).run()
    }

    @Test func replacedServerStaysFenced() async throws {
        let (server, standby) = try await fenced()
        try host.holdLease()
        try standby.execute("SELECT pg_promote()")
        try await expectRefusal("the other server takes writes", try unfence(server, standby, alone: true))
        // As it is after a restart of that one, or while it is fenced itself.
        try await DatabaseFence(try host.operation(on: standby), stops: false).run()
        try await expectRefusal("on timeline 2, and this one on 1", try unfence(server, standby, alone: true))
    }

    @Test func unknownStateNeedsTheOptionAlone() async throws {
        let (server, standby) = try await fenced()
        try host.holdLease()
        standby.remove()
        try await expectRefusal(
            "it is unknown whether another server was promoted in this one's place",
            try unfence(server, standby)
        )
        try await expectRefusal("does not say where the other server is", try unfence(server, nil))
        try await unfence(server, standby, alone: true).run()
        try server.execute("INSERT INTO orders VALUES (2)")
    }

    @Test func serverWhoseReplacementWasRequestedStaysFenced() async throws {
        let server = try PostgresServer(settings: ServerHost.hints)
        try server.execute(ServerHost.role)
        let (standby, reader) = try await host.heldUpStandby(of: server)
        defer { reader.terminate() }
        try standby.execute("SELECT pg_promote(wait => false)")
        try await DatabaseFence(try host.operation(on: server), stops: false).run()
        try host.holdLease()
        try await expectRefusal("it may have been instructed to take writes", try unfence(server, standby))
        #expect(try server.execute("SELECT pg_is_in_recovery()") == "t")
    }

    /// One operator unfences the server while another fences it.
    @Test func serverFencedDuringAnUnfenceStaysFenced() async throws {
        let server = try PostgresServer(settings: ServerHost.hints)
        try server.execute(ServerHost.role)
        let (standby, reader) = try await host.heldUpStandby(of: server)
        defer { reader.terminate() }
        try await DatabaseFence(try host.operation(on: server), stops: false).run()
        try host.holdLease()
        async let refusal: Void = expectRefusal("the server was fenced again meanwhile", try unfence(server, standby))
        #expect(await eventually { printed.text.contains("waiting for the other server to follow this one") })
        try await DatabaseFence(try host.operation(on: server, by: "app-9"), stops: false).run()
        try standby.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
        try await refusal
        #expect(try server.execute("SELECT pg_is_in_recovery()") == "t")
    }

    /// The server was promoted, and then the requesting process was killed.
    @Test func interruptedRunIsFinished() async throws {
        let (server, standby) = try await fenced()
        try host.holdLease()
        try server.execute("SELECT pg_promote()")
        #expect(try await unfence(server, standby).isDone() == false)
        try await unfence(server, standby).run()
        #expect(try host.operation(on: server).files().fence == nil)
        try server.execute("INSERT INTO orders VALUES (2)")
    }
}
