import Domain
import Ports

/// One value of a record set. Cloudflare has no record sets: each value has its own id, TTL and proxy status.
struct CloudflareRecord: Decodable, Sendable {
    let id: String
    let name: String
    let type: String
    let content: String?
    let ttl: Int64
    let proxied: Bool?

    /// In canonical form for the types that a plan can have, otherwise as in a zone file.
    var value: String { DNSRecordType(rawValue: type)?.canonical(content ?? "") ?? content ?? "" }

    /// The TTL that resolvers get.
    var effectiveTTL: Duration { .seconds(ttl == Self.automaticTTL ? 300 : ttl) }

    /// "Auto" in the dashboard, and the only TTL of a proxied record.
    static let automaticTTL: Int64 = 1
}

/// The records at some names of a Cloudflare zone.
struct CloudflareRecords {
    private let byName: [DNSName?: [CloudflareRecord]]

    init(_ records: [CloudflareRecord]) {
        byName = Dictionary(grouping: records.sorted { $0.id < $1.id }) { DNSName($0.name) }
    }

    func records(at name: DNSName, _ type: String) -> [CloudflareRecord] {
        (byName[name] ?? []).filter { $0.type == type }
    }

    /// One proxied record makes Cloudflare proxy the whole name. `nil` if the name has no record that can be proxied.
    func isProxied(_ name: DNSName) -> Bool? {
        let candidates: [CloudflareRecord] = DNSRecordType.allCases.flatMap { records(at: name, $0.rawValue) }
        return candidates.isEmpty ? nil : candidates.contains { $0.proxied == true }
    }

    /// Why Holdfast cannot replace the records at a name. Cloudflare allows MX and TXT records beside a CNAME.
    func obstacle(to type: DNSRecordType, at id: DNSRecordSetID) -> String? {
        let conflicting: [String] = type == .cname ? ["A", "AAAA"] : ["CNAME"]
        let others: [CloudflareRecord] =
            conflicting.flatMap { records(at: id.name, $0) } + records(at: id.tokenName, "CNAME")
        return others.first.map { other in
            "\(other.name) has a record \(other.type) at Cloudflare, and a CNAME must stand alone: delete that record, then try again"
        }
    }

    /// A proxied name reports no TTL: it cannot be set, so it must not count as drift.
    func snapshot(of key: DNSRecordKey, at id: DNSRecordSetID) -> DNSRecordSnapshot {
        let own: [CloudflareRecord] = records(at: id.name, key.type.rawValue)
        let tokens: [String] = records(at: id.tokenName, "TXT").map(\.value)
        return DNSRecordSnapshot(
            key: key,
            values: Set(own.map(\.value)).sorted(),
            ttl: isProxied(id.name) == true ? nil : own.map(\.effectiveTTL).max(),
            token: tokens.isEmpty ? nil : DNSTokenText.text(ofQuoted: tokens)
        )
    }

    /// - Throws: ``PortError`` `.conditionFailed` unless exactly these values and this token exist.
    func require(_ expected: DNSRecordSnapshot, at id: DNSRecordSetID) throws(PortError) {
        let type: DNSRecordType = expected.key.type
        let found: DNSRecordSnapshot = snapshot(of: expected.key, at: id)
        guard obstacle(to: type, at: id) == nil, found.token == expected.token,
            Set(found.values) == Set(expected.values.compactMap(type.canonical))
        else {
            throw PortError(
                .conditionFailed,
                "Cloudflare: \(id) or its token is no longer what was read; it was not changed"
            )
        }
    }
}
