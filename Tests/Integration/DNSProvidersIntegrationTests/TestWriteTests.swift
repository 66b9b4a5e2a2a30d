import DNS
import Domain
import Foundation
import Ports
import TestSupport
import Testing

@testable import DNSProviders
@testable import NameServerFixtures
@testable import NetworkFixtures

/// Safety contract, 3.4: the preflight proves that the primary can store a change.
@Suite(.serialized) struct TestWriteTests {
    private static let name = "www.example.com"
    private static let addresses = ["192.0.2.1", "192.0.2.2"]
    private static let records = addresses.map { "www IN A \($0)" }.joined(separator: "\n")
    private static let token = "\(change(1).token)"
    private static let adopted = "\(records)\n_holdfast.www IN TXT \"\(token)\""
    private let factory = DNSGroupProviderFactory(time: WallClock())

    private static func change(_ epoch: Epoch) -> DNSChange {
        DNSRecordSnapshot(key: .a(name), values: addresses, ttl: nil, token: nil).change(to: addresses, epoch: epoch)
    }

    private func obstacles(at server: NameServer, epoch: Epoch = 1, isBeforeMove: Bool) async throws -> [String] {
        let file = server.directory.appending(path: "writer.key")
        try #"key "writer" { algorithm hmac-sha256; secret "\#(NameServer.secret)"; };"#
            .write(to: file, atomically: true, encoding: .utf8)
        let parameters: Parameters = [
            "server": .text("127.0.0.1:\(server.port)"), "zone": "example.com", "key_file": .text(file.path),
            "timeout": "60s",
        ]
        let group = DNSGroup(id: "public", uses: "rfc2136", with: parameters, records: [])
        return try #require(await factory.preflight([Self.change(epoch)], in: group, isBeforeMove: isBeforeMove))
            .obstacles
    }

    /// Whether a preflight, which must pass and leave the addresses alone, raises the serial.
    private func writes(to server: NameServer, epoch: Epoch = 1, isBeforeMove: Bool) async throws -> Bool {
        let before = try server.dig("example.com", "SOA")
        #expect(try await obstacles(at: server, epoch: epoch, isBeforeMove: isBeforeMove) == [])
        #expect(try server.dig(Self.name, "A") == Self.addresses)
        #expect(try server.digTTL(Self.name, "A") == 300)
        return try server.dig("example.com", "SOA") != before
    }

    @Test(arguments: NameServer.Kind.allCases)
    func zoneIsWrittenBeforeEveryMoveAndOtherwiseRarely(_ kind: NameServer.Kind) async throws {
        let server = try await NameServer(kind, Self.adopted)
        defer { server.stop() }
        for (isBeforeMove, expected) in [(false, true), (false, false), (true, true), (true, true)] {
            #expect(try await writes(to: server, isBeforeMove: isBeforeMove) == expected)
        }
        #expect(try server.dig("_holdfast.\(Self.name)", "TXT") == [Self.token])
    }

    @Test(arguments: NameServer.Kind.allCases)
    func onlyAStandaloneRunWritesRecordsWithoutAToken(_ kind: NameServer.Kind) async throws {
        let server = try await NameServer(kind, Self.records)
        defer { server.stop() }
        #expect(try await !writes(to: server, isBeforeMove: true))
        #expect(try await writes(to: server, epoch: DNSToken.standaloneEpoch, isBeforeMove: false))
        #expect(try server.dig("_holdfast.\(Self.name)", "TXT") == [])
    }

    @Test func recordsOfAnotherApplicationAreNotWritten() async throws {
        let token = DNSToken(application: "other", epoch: 1, region: "a")
        let server = try await NameServer(.bind, Self.adopted.replacing(Self.token, with: "\(token)"))
        defer { server.stop() }
        #expect(try await !writes(to: server, isBeforeMove: true))
    }

    @Test func unwritableJournalIsAnObstacleUntilItIsRepaired() async throws {
        let server = try await NameServer(.bind, Self.adopted)
        defer { server.stop() }
        #expect(try await writes(to: server, isBeforeMove: false))
        // Permissions would not stop a server that runs as root.
        let journal = server.directory.appending(path: "zone.jnl")
        try FileManager.default.removeItem(at: journal)
        try FileManager.default.createDirectory(at: journal, withIntermediateDirectories: false)
        for isBeforeMove in [true, false] {
            #expect(try await obstacles(at: server, isBeforeMove: isBeforeMove).first?.contains("SERVFAIL") == true)
        }
        try FileManager.default.removeItem(at: journal)
        #expect(try await writes(to: server, isBeforeMove: false))
        #expect(try await !writes(to: server, isBeforeMove: false))
    }

    @Test func groupsOfOneZoneShareTheirPeriodicWrite() throws {
        let zone = try RFC2136Settings(["server": "127.0.0.1", "zone": "example.com", "key_file": "/key"], of: "dns")
        let schedule = TestWriteSchedule()
        schedule.noteSuccess([.a("other.example.com")], in: zone, at: .boot)
        #expect(!schedule.isDue([.a(Self.name)], in: zone, at: Instant(sinceBoot: .seconds(899))))
        #expect(schedule.isDue([.a(Self.name)], in: zone, at: Instant(sinceBoot: .seconds(900))))
    }
}
