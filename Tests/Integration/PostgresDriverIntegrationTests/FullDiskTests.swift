import Domain
import Foundation
import Ports
import TestSupport
import Testing

@testable import AgentState
@testable import PostgresDriver
@testable import PostgresFixtures

/// What steps do to a server whose disk is full.
@Suite(aFewAtOnce) struct FullDiskTests {
    private let host: ServerHost

    init() throws { host = try ServerHost() }

    /// Runs the body with the server's data directory on a small disk.
    private func onSmallDisk(_ server: PostgresServer, _ body: (SmallDisk) async throws -> Void) async throws {
        let (data, copy) = (server.directory, "\(server.directory).copy")
        try host.control(server, "stop").expectSuccess()
        try Program("cp", "-a", data, copy).expectSuccess()
        let disk = try SmallDisk(at: data, size: "150m")
        defer {
            _ = try? host.control(server, "-m", "immediate", "stop")
            disk.remove()
        }
        try Program("cp", "-aT", copy, data).expectSuccess()
        try host.control(server, "start").expectSuccess()
        try await body(disk)
    }

    /// The settings have room in their last block, or fill it.
    @Test(arguments: [100, 4096]) func aPrimaryIsFencedAlsoAcrossARestart(settingsBytes: Int) async throws {
        let server = try PostgresServer()
        try await onSmallDisk(server) { disk in
            try server.execute("CREATE TABLE orders (number int)", "INSERT INTO orders VALUES (1)")
            let settings =
                "work_mem = '5MB'\n#".padding(toLength: settingsBytes - 1, withPad: "#", startingAt: 0) + "\n"
            try settings.write(toFile: "\(server.directory)/postgresql.auto.conf", atomically: false, encoding: .utf8)
            try disk.fill()
            let fence = DatabaseFence(try host.operation(on: server), stops: true)
            try await fence.run()
            #expect(await fence.isDone() == true)

            let unfence = DatabaseUnfence(try host.operation(on: server), isAlone: true)
            let refusal = await #expect(throws: PortError.self) { try await unfence.run() }
            #expect(refusal?.message.contains("is full, and a new timeline needs") == true)

            try FileManager.default.removeItem(atPath: "\(server.directory)/filler")
            try host.control(server, "start").expectSuccess()
            #expect(throws: (any Error).self) { try server.execute("INSERT INTO orders VALUES (2)") }
            #expect(try server.execute("SELECT current_setting('work_mem') || count(*) FROM orders") == "5MB1")
            try await unfence.run()
            try server.execute("INSERT INTO orders VALUES (2)")
        }
    }

    @Test func aStandbyWithoutDiskSpaceIsNotCrashedByItsPromotion() async throws {
        let source = try PostgresServer()
        let standby = try PostgresServer(following: source)
        try await onSmallDisk(standby) { disk in
            // The first session after a start writes files.
            try standby.execute("SELECT 1")
            try disk.fill()
            let refusal = await #expect(throws: PortError.self) { try await host.promotion(of: standby).run() }
            #expect(refusal?.message.contains("is full, and a new timeline needs") == true)
            #expect(try standby.execute("SELECT pg_is_in_recovery()") == "t")
        }
    }

    @Test func aFullAgentDiskDoesNotBlockAPromotion() async throws {
        let source = try PostgresServer()
        let standby = try PostgresServer(following: source)
        let disk = try SmallDisk(at: host.directories.state, size: "64k")
        defer { disk.remove() }
        try disk.fill()
        try await host.promotion(of: standby).run()
        #expect(try await host.promotion(of: standby).isDone() == true)
    }
}
