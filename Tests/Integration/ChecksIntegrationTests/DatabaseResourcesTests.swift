import Domain
import Foundation
import TestSupport
import Testing

@testable import AgentFile
@testable import AgentState
@testable import Checks
@testable import PostgresFixtures

/// Resource exhaustion on a real server.
@Suite(aFewAtOnce) struct DatabaseResourcesTests {
    private func resources(of server: PostgresServer) -> ResourceMonitor {
        let nowhere = AgentDirectories(state: "/nonexistent", runtime: "/nonexistent")
        let database = DatabaseDefinition(dsnVariable: "DSN")
        return ResourceMonitor(of: nowhere, databases: ["main": database], environment: ["DSN": server.place()])
    }

    private func shortages(of resources: ResourceMonitor) async -> [String: String] {
        var watch = ResourceTracker()
        let found = watch.shortages(of: await resources.sample())
        return Dictionary(found.map { ($0.subject, $0.text) }) { first, _ in first }
    }

    @Test func connectionsAreReportedBeforeTheLastIsTaken() async throws {
        let server = try PostgresServer(settings: ["max_connections": "5", "superuser_reserved_connections": "2"])
        let subject = "the connections of database main"
        let resources = resources(of: server)
        #expect(await eventually { await shortages(of: resources)[subject] == nil })
        let clients = try (0..<2).map { _ in
            let client = Process()
            client.executableURL = URL(fileURLWithPath: "/usr/bin/env")
            client.arguments = ["psql", "-Xq", "-d", server.place(), "-c", "SELECT pg_sleep(120)"]
            try client.run()
            return client
        }
        defer { for client in clients { client.terminate() } }
        #expect(await eventually { await shortages(of: resources)[subject]?.contains("raise max_connections") == true })
        server.remove()
        #expect(await shortages(of: resources)[subject] != nil, "that it does not answer is no good news")
    }

    /// A lagging consumer loses its WAL at that limit, and a standby then needs a new base backup.
    @Test func slotAtRiskOfLosingWALIsReportedBeforehand() async throws {
        let server = try PostgresServer(settings: ["max_slot_wal_keep_size": "64MB", "min_wal_size": "32MB"])
        try server.execute("SELECT pg_create_physical_replication_slot('west', true)")
        let subject = "the log for slot west of database main"
        let resources = resources(of: server)
        #expect(await shortages(of: resources)[subject] == nil)
        for _ in 0..<3 {
            try server.execute("SELECT pg_logical_emit_message(false, 'x', '')::text || pg_switch_wal()::text")
        }
        #expect(await shortages(of: resources)[subject]?.contains("raise max_slot_wal_keep_size") == true)
    }
}
