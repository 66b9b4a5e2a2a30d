/// One record set to be rewritten, together with its token.
package struct DNSChange: Hashable, Sendable {
    /// The exact present state that the change requires.
    package var expected: DNSRecordSnapshot
    /// Never empty.
    package var values: [String]
    package var ttl: Duration
    package var token: DNSToken

    package init(expected: DNSRecordSnapshot, values: [String], ttl: Duration, token: DNSToken) {
        self.expected = expected
        self.values = values
        self.ttl = ttl
        self.token = token
    }
}

/// The fencing token beside every managed record set in DNS, as the text of `_holdfast.NAME`
/// (safety contract, 3.4).
package struct DNSToken: Hashable, Codable, Sendable, CustomStringConvertible {
    package var application: ApplicationID
    package var epoch: Epoch
    package var region: RegionID

    package init(application: ApplicationID, epoch: Epoch, region: RegionID) {
        self.application = application
        self.epoch = epoch
        self.region = region
    }

    /// The epoch of every token that a standalone run writes. Those of clusters begin at 1 (safety contract, 3.8).
    package static let standaloneEpoch: Epoch = 0

    package var isStandalone: Bool { epoch == Self.standaloneEpoch }

    /// The canonical form: `v=1;app=printapp;epoch=2;region=us-west-2`.
    package var description: String { "v=1;app=\(application);epoch=\(epoch);region=\(region)" }

    /// Reads the form that ``description`` writes; `nil` for anything else.
    package init?(_ text: some StringProtocol) {
        let fields = text.split(separator: ";", omittingEmptySubsequences: false).map {
            $0.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        }
        guard fields.allSatisfy({ $0.count == 2 }), fields.map({ $0[0] }) == ["v", "app", "epoch", "region"],
            let epoch = UInt64(fields[2][1])
        else { return nil }
        self.init(application: ApplicationID(fields[1][1]), epoch: Epoch(epoch), region: RegionID(fields[3][1]))
        guard description == text else { return nil }
    }

    /// The name of the record that carries the token.
    package static func recordName(for name: some StringProtocol) -> String { "_holdfast.\(name)" }
}

/// Identifies the exact content of a group of DNS records, short enough to be typed.
///
/// An override carries it, so an operator approves exactly the records they saw (safety contract, 3.4). It guards
/// against change, not against forgery: the write is still conditional on the exact old values.
package struct DNSFingerprint: Hashable, Codable, Sendable, CustomStringConvertible {
    private let digest: UInt64

    /// Of names, types, values, routing and tokens; the order of the snapshots does not matter.
    package init(of snapshots: [DNSRecordSnapshot]) {
        let lines = snapshots.map { snapshot in
            let texts = [snapshot.key.name, snapshot.key.type.rawValue, snapshot.token ?? "none"]
            return (texts + snapshot.values + snapshot.routing).map { "\($0.utf8.count):\($0)" }.joined()
        }
        digest = lines.sorted().joined(separator: "\n").fingerprint
    }

    /// Sixteen hexadecimal digits.
    package var description: String {
        let digits = String(digest, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    /// Reads the form that ``description`` writes; `nil` for anything else.
    package init?(_ text: some StringProtocol) {
        guard text.utf8.count == 16, let digest = UInt64(text, radix: 16) else { return nil }
        self.digest = digest
        guard description == text else { return nil }
    }
}
