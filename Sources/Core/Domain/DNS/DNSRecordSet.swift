/// Identifies a record set.
package struct DNSRecordKey: Hashable, Sendable {
    package var name: String
    package var type: DNSRecordType

    package init(name: String, type: DNSRecordType) {
        self.name = name
        self.type = type
    }
}

extension DNSRecordKey: CustomStringConvertible {
    package var description: String { "\(name) \(type.rawValue)" }
}

/// The desired state of a record set.
package struct DNSWantedRecord: Hashable, Sendable {
    package var key: DNSRecordKey
    /// As written in the plan, not canonicalised.
    package var values: [String]
    package var ttl: Duration

    package init(key: DNSRecordKey, values: [String], ttl: Duration) {
        self.key = key
        self.values = values
        self.ttl = ttl
    }
}

extension DNSGroup {
    /// The desired records while the region is active. Values that are missing in the plan are empty, and refused
    /// later.
    package func wantedRecords(whileActive region: RegionID) -> [DNSWantedRecord] {
        records.map { record in
            DNSWantedRecord(
                key: DNSRecordKey(name: record.name, type: record.type),
                values: record.values[region] ?? [],
                ttl: record.ttl
            )
        }
    }
}

/// The current state of a record set and its token.
package struct DNSRecordSnapshot: Hashable, Sendable {
    package var key: DNSRecordKey
    /// Values in canonical form, sorted; empty if there is no such record set.
    package var values: [String]
    /// Also `nil` for an alias, which inherits its target's TTL.
    package var ttl: Duration?
    /// The text of `_holdfast.NAME`; `nil` if there is none.
    package var token: String?
    /// Record sets with a routing policy, such as weights: their values, with the policy in brackets. Plans have no
    /// routing policies, so a change leaves one plain record set.
    package var routing: [String] = []

    package init(key: DNSRecordKey, values: [String], ttl: Duration?, token: String?) {
        self.key = key
        self.values = values
        self.ttl = ttl
        self.token = token
    }
}

/// An Amazon Route 53 alias: instead of having values, the record set resolves to the addresses of another AWS name,
/// such as a load balancer's.
///
/// Wherever values are expected, its ``description`` is the single value.
package struct DNSAlias: Hashable, Sendable, CustomStringConvertible {
    package var name: DNSName
    /// The id of the hosted zone that AWS has for that name, such as `Z35SXDOTRQ7X7K`.
    package var zone: String

    package init(name: DNSName, zone: String) {
        self.name = name
        self.zone = zone
    }

    /// The canonical form: `alias lb-1.example.net. Z35SXDOTRQ7X7K`.
    package var description: String { "\(Self.word) \(name) \(zone)" }

    /// Reads the form that ``description`` writes, with the name in any spelling; `nil` for anything else.
    package init?(_ text: some StringProtocol) {
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        guard words.count == 3, words[0] == Self.word, let name = DNSName(words[1]), Self.isZone(words[2]) else {
            return nil
        }
        self.init(name: name, zone: String(words[2]))
    }

    /// Whether a text looks like the id of a hosted zone.
    package static func isZone(_ text: some StringProtocol) -> Bool {
        !text.isEmpty && text.utf8.allSatisfy { $0.isUppercase || $0.isDigit }
    }

    private static let word = "alias"
}

/// A record set at a managed name that is not in the plan but also routes traffic. It does not change when the
/// application moves.
package struct DNSNeighbour: Hashable, Sendable {
    package var name: String
    /// `AAAA`, or a type that no plan can have, such as `HTTPS`.
    package var type: String
    /// Addresses, or the names of other hosts, in canonical form and sorted; never empty.
    package var values: [String]

    package init(name: String, type: String, values: [String]) {
        self.name = name
        self.type = type
        self.values = values
    }
}

extension DNSNeighbour: CustomStringConvertible {
    package var description: String { "\(name) \(type) \(values.joined(separator: ", "))" }
}

extension DNSRecordType {
    /// The canonical form of a value of this type, so values can be compared as strings.
    ///
    /// - Returns: `nil` when the text is not a value of this type.
    package func canonical(_ value: String) -> String? {
        if self != .cname, let alias = DNSAlias(value) { return alias.description }
        switch self {
        case .a:
            guard case .v4? = InternetAddress(value) else { return nil }
            return value
        case .aaaa:
            guard let address = InternetAddress(value), case .v6 = address else { return nil }
            return address.description
        case .cname:
            return DNSName(value)?.description
        }
    }
}
