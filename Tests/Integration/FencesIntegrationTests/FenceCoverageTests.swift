import ConfigurationFile
import Domain
import Foundation
import Host
import Logging
import TestSupport
import Testing

@testable import AgentFile
@testable import AgentState
@testable import Fences
@testable import PostgreSQL
@testable import PostgresDriver
@testable import PostgresFixtures

/// A real server beside a real packet filter that none of its clients pass, so only the fence inside the server can stop them.
@Suite(aFewAtOnce) struct FenceCoverageTests {
    private let server: PostgresServer
    private let host: ServerHost
    private let thread = PriorityThread(named: "coverage")
    private let clock = SystemTime()

    private static let row = "INSERT INTO orders VALUES (1)"
    private static let writes = [
        row, "ALTER TABLE orders ADD note text", "DROP TABLE spare", "REFRESH MATERIALIZED VIEW totals",
        "SELECT setval('numbers', 100)", "SELECT lo_create(0)", "CREATE ROLE intruder", "CREATE DATABASE other",
    ]

    init() async throws {
        server = try PostgresServer(settings: [
            "unix_socket_directories": "'/dev/shm'", "max_prepared_transactions": "2",
        ])
        host = try ServerHost()
        try server.execute(
            "CREATE ROLE agent LOGIN IN ROLE pg_monitor",
            "CREATE TABLE orders (number int); CREATE TABLE spare (); CREATE SEQUENCE numbers",
            "CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM orders"
        )
        try #require(await thread.run { NetworkNamespace.enterEmpty() })
    }

    private var definition: ServerDefinition { get throws { try host.operation(on: server).definition } }

    private func opened(isManaged: Bool = true) async throws -> (fence: LayeredFence, audit: FenceAudit) {
        let ports = FenceDefinition(
            kind: .nftables,
            fenceTimeout: ConfiguredDuration(.seconds(60)),
            ports: [server.port],
            limit: ConfiguredDuration(.seconds(20))
        )
        let log = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let fence = LayeredFence(NFTablesFence(ports, for: "app", in: FilterThread(thread), log: log), log: log)
        let audit = FenceAudit(
            of: fence,
            ports,
            databases: ["main": DatabaseDefinition(dsnVariable: "DSN", server: isManaged ? try definition : nil)],
            environment: ["DSN": server.place(user: "agent")],
            directories: host.directories
        )
        _ = await audit.run()
        #expect(await fence.open(until: clock.instant + .seconds(300)))
        return (fence, audit)
    }

    private func waitUntilCovered(by audit: FenceAudit, in database: String = "postgres") async throws {
        let place = server.place()
        try #require(
            await eventually {
                await audit.maintain()
                let found = try? TableFenceSetup(at: "\(place) dbname=\(database)").inspect()
                return found?.followsFile == true && found?.gaps == []
                    && (try? ActivityProbe { place }.survey(within: .seconds(30)).hasWatchdog) == true
            }
        )
    }

    private func isAcknowledged(_ statements: String...) -> Bool {
        (try? server.execute(["SET application_name = job"] + statements)) != nil
    }

    private func waitUntilReadOnly() async throws {
        try #require(await eventually { (try? server.execute("SELECT \(SystemSettings.fencesClientsQuery)")) == "t" })
    }

    /// Rule S1. Nothing of the agent runs after its last renewal.
    @Test func noWriteIsAcknowledgedAfterTheLeaseExpires() async throws {
        let (fence, audit) = try await opened()
        try await waitUntilCovered(by: audit)
        #expect(isAcknowledged("BEGIN", Self.row, "PREPARE TRANSACTION 'a'"))
        _ = await fence.extend(until: clock.instant + .seconds(1))
        try await waitUntilReadOnly()
        for write in Self.writes + ["SELECT nextval('numbers')"] { #expect(!isAcknowledged(write), "\(write)") }
        for write in Self.writes + ["COMMIT PREPARED 'a'"] {
            #expect(!isAcknowledged("SET default_transaction_read_only = off", write), "\(write)")
        }
        #expect(try !ServerState(of: server.place(user: "agent"), writes: true, within: .seconds(30)).isReadOnly)
        #expect(await fence.open(until: clock.instant + .seconds(300)))
        #expect(await eventually { isAcknowledged(Self.row, "CREATE ROLE welcome") })
    }

    @Test func theTriggersNeedNeitherTheAgentNorTheWatchdog() async throws {
        let (fence, audit) = try await opened()
        try await waitUntilCovered(by: audit)
        try server.execute(
            "SELECT pg_terminate_backend(pid, 30000) FROM pg_locks WHERE locktype = 'advisory' AND objid = 4 AND mode = 'ExclusiveLock'"
        )
        await fence.close()
        for write in Self.writes.prefix(4) { #expect(!isAcknowledged(write), "\(write)") }
        #expect(isAcknowledged("CREATE TEMP TABLE own (id serial PRIMARY KEY)", "DROP TABLE own"))
        try await ServerFence.close(try definition, in: host.directories)
        try await waitUntilReadOnly()
        try await ServerFence.remove(from: try definition, in: host.directories)
        #expect(await eventually { isAcknowledged(Self.row) })
    }

    @Test func aRestartUnderTheLeaseRefusesNoWrite() async throws {
        let (_, audit) = try await opened()
        try await waitUntilCovered(by: audit)
        try await host.operation(on: server).files().restart()
        #expect(isAcknowledged(Self.row))
    }

    @Test func aCopyOfTheServerIsNotFenced() async throws {
        let (fence, audit) = try await opened()
        try await waitUntilCovered(by: audit)
        let copy = try PostgresServer(following: server)
        await fence.close()
        try copy.execute("SELECT pg_promote()", Self.row)
    }

    @Test func aNewDatabaseIsCoveredAndCanBeDropped() async throws {
        let (_, audit) = try await opened()
        try server.execute("CREATE DATABASE later TEMPLATE template0")
        _ = try PostgresConnection("\(server.place()) dbname=later", until: .now + .seconds(60)).ask(
            "CREATE TABLE a ()"
        )
        try await waitUntilCovered(by: audit, in: "later")
        try server.execute("CREATE DATABASE clone TEMPLATE later", "DROP DATABASE later")
    }

    @Test func triggersThatNeedAConnectionAreReplaced() async throws {
        let setup = TableFenceSetup(at: server.place())
        try setup.install(for: "app", operatedBy: "agent") { Issue.record("\($0)") }
        try setup.mark(for: "app", operatedBy: "agent")
        let (fence, audit) = try await opened()
        #expect(fence.description.tableFences == 2)
        try await waitUntilCovered(by: audit)
        #expect(await audit.run().gaps.isEmpty && fence.description.tableFences == 1)
        #expect(isAcknowledged("SELECT setval('holdfast.lease_end', 1)", Self.row))
    }

    @Test func anInstallationThatFailsIsAGap() async throws {
        try server.execute("CREATE SCHEMA holdfast AUTHORIZATION agent")
        let (_, audit) = try await opened()
        #expect(
            await eventually {
                await audit.maintain()
                return await audit.run().gaps.first?.contains("does not belong to a superuser") == true
            }
        )
        #expect(isAcknowledged(Self.row))
    }

    @Test func aServerThatTheFileDoesNotDescribeIsFencedToo() async throws {
        let (fence, audit) = try await opened(isManaged: false)
        try await waitUntilCovered(by: audit)
        #expect(await audit.run().gaps.isEmpty)
        #expect(isAcknowledged(Self.row))
        await fence.close()
        #expect(!isAcknowledged(Self.row))
    }

    @Test func aServerThatRefusesItsOwnerIsAGapUntilItHasTriggers() async throws {
        let (rules, loaded) = (try server.execute("SELECT current_setting('hba_file')"), "SELECT pg_conf_load_time()")
        let before = try server.execute(loaded)
        try server.execute("COPY (VALUES ('host all all 127.0.0.1/32 trust')) TO '\(rules)'", "SELECT pg_reload_conf()")
        try #require(await eventually { (try? server.execute(loaded)).map { $0 != before } == true })
        let (fence, audit) = try await opened(isManaged: false)
        #expect(await audit.run().gaps.first?.hasSuffix("run holdfast-agent fence install app") == true)
        let setup = TableFenceSetup(at: server.place())
        try setup.install(for: "app", operatedBy: "agent") { Issue.record("\($0)") }
        try setup.mark(for: "app", operatedBy: "agent")
        #expect(await audit.run().gaps.isEmpty)
        #expect(await fence.extend(until: clock.instant + .seconds(300)) == .inTime)
        #expect(isAcknowledged(Self.row))
        await fence.close()
        #expect(!isAcknowledged(Self.row))
    }
}
