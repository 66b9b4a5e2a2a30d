import Domain
import Foundation
import InMemoryPorts
import Ports
import TestSupport
import Testing

@testable import NameServerFixtures
@testable import NetworkFixtures

/// The providers that keep the contract of the port.
enum TestedDNSProvider: String, CaseIterable, Sendable, CustomTestStringConvertible {
    case inMemory = "in memory"
    case bind = "BIND"
    case knot = "Knot"
    case route53 = "Route 53"
    case cloudflare = "Cloudflare"

    var testDescription: String { rawValue }

    /// A provider of a new zone `example.com`.
    func bench(_ sample: SampleZone) async throws -> DNSBench {
        switch self {
        case .inMemory: DNSBench(InMemoryDNSProvider(sample.model))
        case .bind: try DNSBench(try await NameServer(.bind, sample.lines))
        case .knot: try DNSBench(try await NameServer(.knot, sample.lines))
        case .route53: try DNSBench(try HostedZone(sample.sets))
        case .cloudflare: try DNSBench(try await CloudflareZone(sample.cloudflareRecords))
        }
    }
}

/// What stands in a zone at first.
struct SampleZone: Sendable {
    var records: [DNSRecordKey: [String]] = [:]
    var tokens: [String: String] = [:]

    /// As a zone file says it.
    fileprivate var lines: String {
        let sets = records.flatMap { key, values in values.map { "\(key.name). IN \(key.type.rawValue) \($0)" } }
        let texts = tokens.map { "_holdfast.\($0). IN TXT \"\($1)\"" }
        return (sets + texts).sorted().joined(separator: "\n")
    }

    /// As Route 53 has it.
    fileprivate var sets: [String] {
        records.map { key, values in "\(key.name). \(key.type.rawValue) 300 \(values.joined(separator: "|"))" }
            + tokens.map { "_holdfast.\($0). TXT 300 \"\($1)\"" }
    }

    fileprivate var cloudflareRecords: [CloudflareModel.Record] {
        records.flatMap { key, values in
            values.map { CloudflareModel.Record(name: key.name, type: key.type.rawValue, content: $0) }
        }
            + tokens.map { CloudflareModel.Record(name: "_holdfast.\($0)", type: "TXT", content: "\"\($1)\"") }
    }

    fileprivate var model: DNSZoneModel {
        var model = DNSZoneModel(DNSName("example.com") ?? .root)
        for (key, values) in records { model.put(values, at: key) }
        for (name, text) in tokens { model.putToken(text, beside: name) }
        return model
    }
}

/// A provider, and a witness of what stands in its zone.
struct DNSBench: Sendable {
    let provider: any DNSProvider
    private let witness: Witness

    private enum Witness: Sendable {
        case memory(InMemoryDNSProvider)
        case server(NameServer)
        case hosted(HostedZone)
        case cloudflare(CloudflareZone)
    }

    fileprivate init(_ memory: InMemoryDNSProvider) {
        provider = memory
        witness = .memory(memory)
    }

    fileprivate init(_ server: NameServer) throws {
        provider = try server.provider()
        witness = .server(server)
    }

    fileprivate init(_ zone: HostedZone) throws {
        provider = try zone.provider()
        witness = .hosted(zone)
    }

    fileprivate init(_ zone: CloudflareZone) throws {
        provider = try zone.provider()
        witness = .cloudflare(zone)
    }

    func stop() {
        if case .server(let server) = witness { server.stop() }
    }

    func values(_ key: DNSRecordKey) throws -> [String] {
        switch witness {
        case .memory(let memory): memory.zone.values(of: key)
        case .server(let server): try server.dig(key.name, key.type.rawValue)
        case .hosted(let zone): try zone.values(key.name, key.type.rawValue)
        case .cloudflare(let zone):
            zone.records(key.name, key.type.rawValue).compactMap { key.type.canonical($0.content) }
        }
    }

    func token(beside name: String) throws -> String? {
        switch witness {
        case .memory(let memory): memory.zone.token(beside: name)
        case .server(let server): try server.dig("_holdfast.\(name)", "TXT").first
        case .hosted(let zone): try zone.values("_holdfast.\(name)", "TXT").first?.trimmingCharacters(in: ["\""])
        case .cloudflare(let zone): zone.records("_holdfast.\(name)", "TXT").first?.content.filter { $0 != "\"" }
        }
    }

    /// The whole zone, to be compared.
    func everything() throws -> AnyHashable {
        switch witness {
        case .memory(let memory): return memory.zone
        case .server(let server):
            let lines = try server.dig(NameServer.zone, "AXFR")
            try #require(!lines.isEmpty, "the server does not show its zone")
            return lines
        case .hosted(let zone): return try zone.sets
        case .cloudflare(let zone): return zone.records
        }
    }
}
