import Domain
import Ports
import TestSupport
import Testing

@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// A further standby after a failover.
@Suite(aFewAtOnce) struct DatabaseFollowTests {
    private let host: ServerHost
    private var printed: ServerHost.Printed { host.printed }

    init() throws { host = try ServerHost() }

    /// A primary and two standbys, which have the same.
    private func servers() async throws -> (old: PostgresServer, new: PostgresServer, further: PostgresServer) {
        let old = try PostgresServer(settings: ServerHost.hints)
        try old.execute(ServerHost.role, ServerHost.grant)
        try old.execute("CREATE TABLE orders (number int)", "INSERT INTO orders VALUES (1)")
        let (new, further) = (try PostgresServer(following: old), try PostgresServer(following: old))
        for standby in [new, further] {
            #expect(try await eventually { try standby.execute("SELECT count(*) FROM orders") == "1" })
        }
        return (old, new, further)
    }

    @Test func standbyFollowsTheNewPrimary() async throws {
        let (old, new, further) = try await servers()
        old.remove()
        try new.execute("SELECT pg_promote()")
        let follow = try DatabaseFollow(try host.operation(on: further, source: new))
        #expect(await follow.isDone() == false)
        let start = try further.execute("SELECT pg_postmaster_start_time()")
        try await follow.run()
        try await host.requireEqual(further, new)
        #expect(try further.execute("SELECT pg_postmaster_start_time()") == start, "readers are not interrupted")
        #expect(await follow.isDone() == true && printed.output("timeline") == "2")
    }

    /// It went on with the old primary when the new one had already left.
    @Test func standbyThatIsAheadMustRejoin() async throws {
        let (old, new, further) = try await servers()
        try new.execute("SELECT pg_promote()", "CHECKPOINT")
        try old.execute("INSERT INTO orders VALUES (1000)")
        #expect(try await eventually { try further.execute("SELECT count(*) FROM orders") == "2" })
        let operation = try host.operation(on: further, source: new)
        let refusal = await #expect(throws: PortError.self) { try await DatabaseFollow(operation).run() }
        #expect(
            refusal?.message.contains("use postgres.rejoin, which first says how many") == true,
            "\(refusal?.message ?? "")"
        )
        #expect(try further.execute("SELECT status FROM pg_stat_wal_receiver") == "streaming", "it is as it was")
        try await DatabaseRejoin(operation, keeping: "1").mustRun()
        try await host.requireEqual(further, new)
    }

    /// Its primary is lost too, and its last checkpoint was on the timeline before: no other server has these rows.
    @Test func writesThatOnlyAStandbyHasAreKept() async throws {
        let (old, lost, further) = try await servers()
        old.remove()
        try lost.execute("SELECT pg_promote()")
        try await DatabaseFollow(try host.operation(on: further, source: lost)).run()
        let new = try PostgresServer(following: lost)
        try new.execute("SELECT pg_promote()")
        for number in 0..<5 { try lost.execute("INSERT INTO orders VALUES (\(1000 + number))") }
        #expect(try await eventually { try further.execute("SELECT count(*) FROM orders") == "6" })
        lost.remove()
        let operation = try host.operation(on: further, source: new)
        #expect(try await DatabaseRejoin(operation).isDone() == false)
        #expect(printed.output("lone_commits") == "5", "\(printed.text)")
        try await DatabaseRejoin(operation, keeping: "5").mustRun()
        #expect(printed.output("lone_commits") == "5" && printed.output("kept") != nil, "\(printed.text)")
        try await host.requireEqual(further, new)
    }

    /// Such a connection begins and ends at once, over and over.
    @Test func standbyWhoseNextWALSegmentIsGoneMustRejoin() async throws {
        let (_, new, further) = try await servers()
        try new.execute("SELECT pg_promote()")
        try host.dropLog(of: new, behind: further)
        let operation = try host.operation(on: further, source: new)
        let refusal = await #expect(throws: PortError.self) { try await DatabaseFollow(operation).run() }
        #expect(refusal?.message.contains("no longer has the WAL") == true, "\(refusal?.message ?? "")")
    }

    @Test func primaryIsRefusedWithoutWaitingForTheSource() async throws {
        let (old, new, _) = try await servers()
        let operation = try host.operation(on: old, source: new)
        new.remove()
        let refusal = await #expect(throws: PortError.self) { try await DatabaseFollow(operation).run() }
        #expect(refusal?.message.contains("is not a standby") == true, "\(refusal?.message ?? "")")
    }

    @Test func onlyAStandbyOfTheSameClusterFollows() async throws {
        let (old, new, further) = try await servers()
        let outsider = try PostgresServer(isUnrelated: true)
        try outsider.execute(ServerHost.role)
        for (server, source, message) in [
            (further, outsider, "another cluster"), (old, old, "is not a standby"),
            (further, new, "it is a standby itself"),
        ] {
            let operation = try host.operation(on: server, source: source)
            let refusal = await #expect(throws: PortError.self) { try await DatabaseFollow(operation).run() }
            #expect(refusal?.message.contains(message) == true, "\(refusal?.message ?? "")")
        }
    }
}
