import BackupStorage
import Domain
import Ports

/// What a database contains, in a form that shows whether a restored copy contains the same. Backups store its ``text``.
package struct Fingerprints: Hashable, Sendable {
    /// Backups store these names.
    package enum Kind: String, Sendable {
        /// The definition of an object, with its owner and privileges.
        case schema
        case rows
        /// Rows that a dump leaves to the installation of an extension.
        case installed
        /// The position of a sequence, which no snapshot holds still.
        case counter
    }

    package struct Entry: Hashable, Sendable {
        package let kind: Kind
        /// In hexadecimal, because a name may have any bytes. `ignore` matches it once it is decoded.
        package let name: String
        /// What the copy's number of rows, or its position, must lie in.
        package var amount: ClosedRange<Int128>
        /// An order-independent checksum, without white space.
        package let digest: String
        /// What the digest depends on besides the content, such as a version. Only equal dialects have comparable digests.
        package let dialect: String

        /// From the kind, the name, the amount as `N` or `LOW..HIGH`, the digest and the dialect.
        package init?(fields: [String]) {
            guard fields.count == 5, let kind = Kind(rawValue: fields[0]) else { return nil }
            let bounds: [Int128] = fields[2].split(separator: ".").compactMap { Int128($0) }
            guard let low = bounds.first, let high = bounds.last, low <= high else { return nil }
            (self.kind, name, amount, digest, dialect) = (kind, fields[1], low...high, fields[3], fields[4])
        }

        package var key: String { "\(kind.rawValue) \(name)" }

        package var line: String {
            let (low, high): (Int128, Int128) = (amount.lowerBound, amount.upperBound)
            return "\(key) \(low == high ? "\(low)" : "\(low)..\(high)") \(digest) \(dialect)"
        }

        fileprivate var decodedName: String {
            let digits: [Character] = Array(name)
            let bytes: [UInt8] = stride(from: 1, to: digits.count, by: 2).compactMap {
                UInt8(String(digits[($0 - 1)...$0]), radix: 16)
            }
            return String(decoding: bytes, as: UTF8.self)
        }

        /// What is wrong with its counterpart in a copy.
        fileprivate func difference(in copy: Entry?) -> (code: RecoveryFinding.Code, evidence: String)? {
            let isAltered: Bool = copy.map { $0.dialect == dialect && $0.digest != digest } ?? false
            let (found, expected): (Int128, Int128) = (copy?.amount.lowerBound ?? 0, amount.lowerBound)
            if kind == .installed {
                return isAltered || found < expected
                    ? (.rowsOmitted, "belongs to an extension, and lacks its changes") : nil
            }
            guard copy != nil else { return (.dataMissing, "is missing") }
            switch kind {
            case .schema: return isAltered ? (.valuesAltered, "has another definition, owner or privilege") : nil
            case .counter: return amount.contains(found) ? nil : (.valuesAltered, "is at another value")
            case .rows, .installed:
                guard !amount.contains(found) else { return isAltered ? (.valuesAltered, "has other values") : nil }
                return (found < expected ? .dataMissing : .valuesAltered, "has \(found) rows instead of \(expected)")
            }
        }
    }

    package var entries: [Entry]

    package init(_ entries: [Entry] = []) { self.entries = entries }

    /// Skips the kinds of a later release. `nil` if the text is incomplete.
    package init?(lines: [String]) {
        guard lines.last == "\(Self.trailer) \(lines.count - 1)" else { return nil }
        entries = lines.compactMap { Entry(fields: $0.fields(separatedBy: " ")) }
    }

    package init?(text: String) { self.init(lines: text.fields(separatedBy: "\n").filter { !$0.isEmpty }) }

    /// In ASCII, each of them shorter than ``Host/LineCutter/usualLength``.
    package var lines: [String] { entries.map(\.line).sorted() + ["\(Self.trailer) \(entries.count)"] }
    package var text: String { lines.map { "\($0)\n" }.joined() }

    /// One finding for each object that a restored copy lacks or has changed. `prefix` begins their names, as in `shop.`.
    package func findings(about copy: Fingerprints, prefix: String) -> [RecoveryFinding] {
        let restored: [String: Entry] = Dictionary(copy.entries.map { ($0.key, $0) }) { $1 }
        var reported: Set<String> = []
        return entries.compactMap { entry in
            guard let (code, evidence) = entry.difference(in: restored[entry.key]), reported.insert(entry.name).inserted
            else { return nil }
            let name: String = prefix + entry.decodedName
            let remedy: String = "a dump does not bring it back as it was: change it, or take physical backups"
            return RecoveryFinding(code, name, "in the restored copy, \(name) \(evidence)", remedy: remedy)
        }
    }

    /// The keys of the entries whose digests were compared with those of a copy, and are equal.
    package func confirmed(by copy: Fingerprints) -> Set<String> {
        Set(Set(entries).intersection(copy.entries).map(\.key))
    }

    /// Without the objects whose names, after `prefix`, satisfy the test.
    package func ignoring(prefix: String, _ isIgnored: (String) -> Bool) -> Fingerprints {
        Fingerprints(entries.filter { !isIgnored(prefix + $0.decodedName) })
    }

    private static let trailer: String = "end"
}

/// An engine whose dumps carry their own ``Fingerprints``.
package protocol FingerprintingEngine: DumpEngine {
    /// As ``DumpEngine/load(_:into:settings:in:)``, which fails on any difference. This returns them instead.
    static func loadAndCompare(
        _ dump: BackupStream,
        into data: String,
        settings: [String],
        in container: Place,
        ignoring isIgnored: (String) -> Bool
    ) async throws(PortError) -> (counts: [String: UInt64], findings: [RecoveryFinding])
}

extension FingerprintingEngine {
    package static func load(_ dump: BackupStream, into data: String, settings: [String], in container: Place)
        async throws(PortError) -> [String: UInt64]
    {
        let loaded = try await loadAndCompare(dump, into: data, settings: settings, in: container) { _ in false }
        if let finding = loaded.findings.first { throw container.refusal(finding.text) }
        return loaded.counts
    }
}

/// An engine whose fingerprints are stored beside its dumps, from ``DumpRecord/fingerprints``.
package protocol SurveyingEngine: DumpEngine {
    /// As ``DumpEngine/load(_:into:settings:in:)``. It also returns the fingerprints of the loaded server.
    static func loadAndSurvey(_ dump: BackupStream, into data: String, settings: [String], in container: Place)
        async throws(PortError) -> (counts: [String: UInt64], fingerprints: Fingerprints)
}

extension PrivateServer {
    /// In ``work``: the fingerprints of the copy's dump. A backup that has them beside its dump uses the same name.
    package static let fingerprintsFile: String = "fingerprints"

    /// `nil` if the dump has none.
    package func recordedFingerprints() async throws(PortError) -> Fingerprints? {
        let text: String = try await read(Self.fingerprintsFile)
        guard !text.isEmpty else { return nil }
        guard let found = Fingerprints(text: text) else {
            throw place.refusal("the fingerprints of the dump cannot be read")
        }
        return found
    }
}
