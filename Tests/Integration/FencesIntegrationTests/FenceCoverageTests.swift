import ConfigurationFile
import Domain
import Foundation
import Host
import Logging
import TestSupport
import Testing

@testable import AgentFile
@testable import Fences
@testable import PostgreSQL
@testable import PostgresDriver
@testable import PostgresFixtures

/// A real server beside a real packet filter that none of its clients pass, as with containers on a bridge that the fence does not name.
@Suite(aFewAtOnce) struct FenceCoverageTests {
    private let server: PostgresServer
    private let thread = PriorityThread(named: "coverage")
    private let clock = SystemTime()

    init() async throws {
        server = try PostgresServer(settings: [
            "unix_socket_directories": "'/dev/shm'", "listen_addresses": "'LOCALHOST'",
        ])
        try server.execute(
            "CREATE ROLE shop LOGIN",
            "CREATE ROLE reports LOGIN",
            "CREATE ROLE agent LOGIN IN ROLE pg_monitor",
            "CREATE TABLE orders (number int)",
            "GRANT ALL ON orders TO shop",
            "GRANT SELECT ON orders TO reports"
        )
        try #require(await thread.run { NetworkNamespace.enterEmpty() })
    }

    private func audited(
        port: UInt16? = nil,
        ignoring ignored: [String]? = nil,
        as role: String = "agent"
    ) async throws -> (fence: LayeredFence, audit: FenceAudit) {
        let definition = FenceDefinition(
            kind: .nftables,
            fenceTimeout: ConfiguredDuration(.seconds(60)),
            ports: [port ?? server.port],
            ignoredClients: ignored,
            limit: ConfiguredDuration(.seconds(20))
        )
        let log = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let fence = LayeredFence(NFTablesFence(definition, for: "app", in: FilterThread(thread), log: log), log: log)
        #expect(await fence.open(until: clock.instant + .seconds(300)))
        let database = DatabaseDefinition(dsnVariable: "DSN", server: try ServerHost().operation(on: server).definition)
        let environment = ["DSN": server.place(user: role)]
        return (fence, FenceAudit(of: fence, definition, databases: ["main": database], environment: environment))
    }

    private func session(_ role: String, bySocket: Bool = true, program: String = "gitea") throws -> PostgresConnection
    {
        let place = server.place(user: role) + (bySocket ? " host=/dev/shm" : "")
        let session = try PostgresConnection(place, until: .now + .seconds(300))
        _ = try session.ask("SET application_name = '\(program)'")
        return session
    }

    @Test(arguments: [(true, "by the Unix socket"), (false, "from 127.0.0.1")])
    func aClientThatBypassesTheFenceIsNamedWithItsFix(bySocket: Bool, path: String) async throws {
        let (_, audit) = try await audited()
        #expect(await audit.run().gaps.isEmpty)
        let client = try session("shop", bySocket: bySocket)
        let gaps = await audit.run().gaps
        #expect(
            gaps.count == 1 && gaps[0].hasPrefix("role shop (gitea) bypasses the fence in database postgres, \(path)")
        )
        #expect(gaps.first?.hasSuffix("holdfast-agent fence install app --database postgres") == true)
        _ = try client.ask("SELECT 1")
    }

    @Test func readersAdministratorsAndIgnoredRolesAreNoGap() async throws {
        let (_, audit) = try await audited(ignoring: ["shop"])
        let clients = [try session("reports"), try session("postgres", program: "psql"), try session("shop")]
        #expect(await audit.run() == FenceAudit.Findings())
        for client in clients { _ = try client.ask("SELECT 1") }
    }

    @Test func aSuperuserWhoKeepsWritingWithPsqlIsAGap() async throws {
        let (_, audit) = try await audited()
        let job = try session("postgres", program: "psql")
        var found: [Int] = []
        for _ in 1...3 {
            _ = try job.ask("INSERT INTO orders VALUES (1)")
            found.append(await audit.run().gaps.count)
        }
        #expect(found == [0, 0, 1])
    }

    @Test func theFenceInsideTheDatabaseCoversTheSocket() async throws {
        let (fence, audit) = try await audited()
        let client = try session("shop")
        #expect(await audit.run().gaps.count == 1)
        let setup = TableFenceSetup(at: server.place())
        try setup.install(for: "app", operatedBy: "agent") { Issue.record("\($0)") }
        try setup.mark(for: "app", operatedBy: "agent")
        #expect(await audit.run().gaps.isEmpty)
        #expect(await fence.extend(until: clock.instant + .seconds(300)) == .inTime)
        _ = try client.ask("INSERT INTO orders VALUES (1)")
        await fence.close()
        #expect(throws: PostgresFailure.self) { try client.ask("INSERT INTO orders VALUES (2)") }
        #expect(await fence.open(until: clock.instant + .seconds(300)))
        _ = try client.ask("INSERT INTO orders VALUES (3)")
        try setup.remove()
        #expect(await audit.run().gaps.count == 1)
        #expect(try server.execute("SELECT sum(number) FROM orders") == "4")
    }

    @Test func aPortThatTheFenceLeavesOpenIsAGap() async throws {
        let gaps = try await audited(port: 1).audit.run().gaps
        #expect(gaps.count == 1 && gaps[0].contains("add \(server.port) to fences.app.ports"))
    }

    @Test func aRoleThatCannotSeeSessionsSaysSo() async throws {
        #expect(try await audited(as: "reports").audit.run().blindSpots.first?.contains("GRANT pg_monitor") == true)
    }
}
