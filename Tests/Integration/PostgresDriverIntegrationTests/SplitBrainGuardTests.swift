import Domain
import Synchronization
import TestSupport
import Testing

@testable import PostgreSQL
@testable import PostgresDriver
@testable import PostgresFixtures

/// A real primary whose clients bypass its closed fence.
@Suite(aFewAtOnce) final class SplitBrainGuardTests: Sendable {
    private let server: PostgresServer
    private let host: ServerHost
    private let standing = Mutex(SplitBrainGuard.Standing.holdsLease)

    init() throws {
        server = try PostgresServer(settings: ServerHost.hints)
        host = try ServerHost()
        try server.execute("CREATE TABLE orders (number int)")
    }

    private func makeGuard(_ first: SplitBrainGuard.Standing) throws -> SplitBrainGuard {
        standing.withLock { $0 = first }
        return SplitBrainGuard(try host.operation(on: server)) { self.standing.withLock { $0 } }
    }

    private func review(_ guarding: SplitBrainGuard) async {
        let place = server.place()
        _ = await guarding.review { try? ActivityProbe { place }.sample(within: .seconds(30)) }
    }

    private func write(overriding: Bool = false) -> Bool {
        let start = overriding ? ["SET default_transaction_read_only = off"] : []
        return (try? server.execute(start + ["INSERT INTO orders VALUES (1)"])) != nil
    }

    private func stopsWrites(_ guarding: SplitBrainGuard, overriding: Bool = false) async -> Bool {
        await eventually {
            await review(guarding)
            return !write(overriding: overriding)
        }
    }

    @Test func aCutOffPrimaryIsReadOnlyUntilTheLeaseIsBack() async throws {
        let guarding = try makeGuard(.fenced(since: 5, isDeposed: false))
        #expect(await stopsWrites(guarding))
        #expect(await guarding.breach?.summary.contains("read-only until it holds the lease again") == true)
        standing.withLock { $0 = .holdsLease }
        await review(guarding)
        #expect(await eventually { write() })
    }

    @Test(arguments: [false, true])
    func aDeposedOrOverriddenPrimaryIsFenced(isDeposed: Bool) async throws {
        let guarding = try makeGuard(.fenced(since: 5, isDeposed: isDeposed))
        #expect(await stopsWrites(guarding, overriding: true))
        #expect(await guarding.breach?.summary.hasSuffix("the agent has fenced the server") == true)
        #expect(try server.execute("SELECT pg_is_in_recovery()") == "t")
    }

    @Test func probesAndMaintenanceAreNoBreach() async throws {
        try server.execute("INSERT INTO orders VALUES (1)", "VACUUM FULL pg_statistic")
        let guarding = try makeGuard(.fenced(since: 5, isDeposed: true))
        let end = ContinuousClock.now + .seconds(2)
        var roundsAfterGrace = 0
        while roundsAfterGrace < 3 {
            try server.execute(
                "SELECT pg_logical_emit_message(true, 'holdfast', '')",
                "VACUUM ANALYZE",
                "CREATE TEMPORARY TABLE scratch AS SELECT 1",
                "BEGIN; INSERT INTO orders VALUES (1); ROLLBACK"
            )
            await review(guarding)
            if ContinuousClock.now > end { roundsAfterGrace += 1 }
        }
        #expect(await guarding.breach == nil)
        #expect(await stopsWrites(guarding), "it was watching all the time")
    }
}
