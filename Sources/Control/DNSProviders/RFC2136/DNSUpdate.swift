import DNS
import Domain
import Ports

/// One update message under the fencing token: the exact old records and tokens are its prerequisites, and it writes
/// all of them again (safety contract, 3.4; RFC 2136, 2.4 and 2.5).
package struct DNSUpdate: Hashable, Sendable {
    package let zone: DNSName
    package private(set) var prerequisites: [DNSRecord] = []
    package private(set) var updates: [DNSRecord] = []

    var message: DNSMessage {
        var message = DNSMessage(.update, DNSQuestion(name: zone, type: .soa))
        (message.prerequisites, message.updates) = (prerequisites, updates)
        return message
    }

    /// The records that it writes, for error messages: a server may authorise the key for only some of them.
    var subject: String {
        let records = updates.filter { $0.recordClass == .any }.map { "\($0.name) \($0.type)" }
        let rest = records.count - Self.maxNamed
        return records.prefix(Self.maxNamed).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }

    private static let maxNamed = 4

    /// - Throws: ``PortError`` `.rejected` for what must not be sent: no values, a name outside the zone, one record twice.
    package init(of changes: [DNSChange], in zone: DNSName) throws(PortError) {
        self.zone = zone
        let ids = try changes.recordSets(in: zone)
        for (change, id) in zip(changes, ids) { try append(change, to: id) }
        for (name, sharing) in Dictionary(grouping: zip(ids, changes), by: \.0.tokenName).sorted(by: {
            $0.key.description < $1.key.description
        }) {
            try appendToken(named: name, of: sharing.map(\.1))
        }
    }

    /// Prerequisites only: it changes nothing, and the response shows whether the zone has exactly these records.
    init(requiring values: [DNSRecordData], of name: DNSName, _ type: DNSTypeCode, in zone: DNSName) {
        self.zone = zone
        requireExactly(values, name, type)
    }

    /// Requires exactly these records and tokens, and writes the same values again, which needs the permissions of a move.
    init(keeping snapshots: [DNSRecordSnapshot], in zone: DNSName) throws(PortError) {
        self.zone = zone
        var tokenNames: Set<DNSName> = []
        for snapshot in snapshots {
            let id = try DNSRecordSetID(snapshot.key, in: zone)
            let ttl: UInt32 = try Self.seconds(snapshot.ttl ?? .zero, of: id.name)
            keep(try id.data(of: snapshot.values), id.name, id.type, ttl: ttl)
            guard tokenNames.insert(id.tokenName).inserted else { continue }
            keep(snapshot.tokenData, id.tokenName, .txt, ttl: ttl)
        }
    }

    /// The same update, with another TTL for one of its record sets.
    func settingTTL(_ ttl: UInt32, of name: DNSName, _ type: DNSTypeCode) -> DNSUpdate {
        let set: [DNSRecord] = updates.filter { $0.name == name && $0.type == type && $0.recordClass == .internet }
        var update: DNSUpdate = self
        update.updates.removeAll { $0.name == name && $0.type == type }
        update.replace(name, type, with: set.map(\.data), ttl: ttl)
        return update
    }

    private mutating func keep(_ values: [DNSRecordData], _ name: DNSName, _ type: DNSTypeCode, ttl: UInt32) {
        requireExactly(values, name, type)
        replace(name, type, with: values, ttl: ttl)
    }

    private mutating func append(_ change: DNSChange, to id: DNSRecordSetID) throws(PortError) {
        requireExactly(try id.data(of: change.expected.values), id.name, id.type)
        replace(id.name, id.type, with: try id.data(of: change.values), ttl: try Self.seconds(change.ttl, of: id.name))
    }

    /// The record sets of one name share its token.
    private mutating func appendToken(named name: DNSName, of changes: [DNSChange]) throws(PortError) {
        guard let first = changes.first else { return }
        let ttl = try Self.seconds(changes.map(\.ttl).min() ?? first.ttl, of: name)
        requireExactly(first.expected.tokenData, name, .txt)
        replace(name, .txt, with: [.text([Array(first.token.description.utf8)])], ttl: ttl)
    }

    /// Requires exactly this record set. An empty set also requires that there is no CNAME: a server silently ignores
    /// records added next to one (RFC 2136, 3.4.2.2), and would apply the rest of the update without them.
    private mutating func requireExactly(_ values: [DNSRecordData], _ name: DNSName, _ type: DNSTypeCode) {
        prerequisites += values.map {
            DNSRecord(name: name, type: type, recordClass: .internet, ttl: 0, data: $0)
        }
        guard values.isEmpty else { return }
        for absent in type == .cname ? [.any] : [type, .cname] {
            prerequisites.append(DNSRecord(name: name, type: absent, recordClass: .none, ttl: 0, data: .empty))
        }
    }

    private mutating func replace(_ name: DNSName, _ type: DNSTypeCode, with values: [DNSRecordData], ttl: UInt32) {
        updates.append(DNSRecord(name: name, type: type, recordClass: .any, ttl: 0, data: .empty))
        updates += values.map { DNSRecord(name: name, type: type, recordClass: .internet, ttl: ttl, data: $0) }
    }

    /// A TTL as it is sent: whole seconds, 31 bits (RFC 2181, 8).
    static func seconds(_ ttl: Duration, of name: DNSName) throws(PortError) -> UInt32 {
        guard ttl.components.attoseconds == 0, let seconds = Int32(exactly: ttl.components.seconds), seconds >= 0 else {
            throw PortError(.rejected, "\(name) cannot have the TTL \(ttl.text); it must be whole seconds")
        }
        return UInt32(seconds)
    }
}

/// Identifies a record set of one zone, and its token record, by their wire names.
struct DNSRecordSetID: Hashable, CustomStringConvertible {
    let name: DNSName
    let tokenName: DNSName
    private let kind: DNSRecordType

    /// - Throws: ``PortError`` `.rejected` for what is not a name in the zone.
    init(_ key: DNSRecordKey, in zone: DNSName) throws(PortError) {
        guard let name = DNSName(key.name), let tokenName = name.tokenName else {
            throw PortError(.rejected, "\(key.name) is not a name that can be managed in DNS; correct the plan")
        }
        guard name.isWithin(zone) else {
            throw PortError(.rejected, "\(key.name) is not in zone \(zone); put it into a DNS group of its own zone")
        }
        self.name = name
        self.tokenName = tokenName
        kind = key.type
    }

    var description: String { "\(name) \(kind.rawValue)" }

    var type: DNSTypeCode {
        switch kind {
        case .a: .a
        case .aaaa: .aaaa
        case .cname: .cname
        }
    }

    /// The values as they are sent, each once.
    func data(of values: [String]) throws(PortError) -> [DNSRecordData] {
        var data: [DNSRecordData] = []
        for value in values {
            guard let one = self.data(of: value) else {
                throw PortError(.rejected, "\(self) cannot have the value \(value); correct the plan")
            }
            if !data.contains(one) { data.append(one) }
        }
        return data
    }

    private func data(of value: String) -> DNSRecordData? {
        guard let canonical = kind.canonical(value) else { return nil }
        switch kind {
        case .a, .aaaa: return InternetAddress(canonical).map(DNSRecordData.address)
        case .cname: return DNSName(canonical).map(DNSRecordData.alias)
        }
    }
}

extension [DNSChange] {
    /// Their record sets, in this order.
    ///
    /// - Throws: ``PortError`` `.rejected` for an invalid change: no values, a name outside the zone, one record twice.
    func recordSets(in zone: DNSName) throws(PortError) -> [DNSRecordSetID] {
        guard !isEmpty else { throw PortError(.rejected, "a DNS update of \(zone) without changes is refused") }
        var ids: [DNSRecordSetID] = []
        var sharing: [DNSName: DNSChange] = [:]
        for change in self {
            let id = try DNSRecordSetID(change.expected.key, in: zone)
            guard !ids.contains(id) else {
                throw PortError(.rejected, "\(id) is in one DNS update twice; name it once in the plan")
            }
            guard !ids.contains(where: { $0.name == id.name && [$0.type, id.type].contains(.cname) }) else {
                throw PortError(.rejected, "\(id.name) cannot be a CNAME and have other records; correct the plan")
            }
            ids.append(id)
            try change.requireValues(of: id)
            _ = try DNSUpdate.seconds(change.ttl, of: id.name)
            let first = sharing[id.tokenName] ?? change
            guard change.token == first.token, change.expected.token == first.expected.token else {
                let remedy = "must have one token, old and new, in a DNS update"
                throw PortError(.rejected, "the records beside \(id.tokenName) \(remedy)")
            }
            sharing[id.tokenName] = first
        }
        return ids
    }
}

extension DNSRecordSnapshot {
    fileprivate var tokenData: [DNSRecordData] {
        token.map { DNSTokenText(text: $0).strings.map(DNSRecordData.text) } ?? []
    }
}

extension DNSChange {
    fileprivate func requireValues(of id: DNSRecordSetID) throws(PortError) {
        guard !values.isEmpty else { throw PortError(.rejected, "\(id) would be left without values; this is refused") }
        if let wrong = (expected.values + values).first(where: { expected.key.type.canonical($0) == nil }) {
            throw PortError(.rejected, "\(id) cannot have the value \(wrong); correct the plan")
        }
        guard values.count == 1 || id.type != .cname && !values.contains(where: { DNSAlias($0) != nil }) else {
            throw PortError(.rejected, "\(id) can have one value only, not \(values.count)")
        }
    }
}

/// A set of TXT records as one text and back, without loss: the exact old token is a prerequisite of every change.
///
/// A token of ours is one record with one plain string, and is that string. Anything else is written as in a zone file: each
/// string in quotation marks, records one a line.
struct DNSTokenText: Hashable {
    let text: String
    /// The strings of each record.
    let strings: [[[UInt8]]]

    init(strings: [[[UInt8]]]) {
        self.strings = strings.sorted { $0.lexicographicallyPrecedes($1) { $0.lexicographicallyPrecedes($1) } }
        if strings.count == 1, strings[0].count == 1, Self.isPlain(strings[0][0]) {
            text = String(decoding: strings[0][0], as: UTF8.self)
        } else {
            text = Self.quoted(self.strings)
        }
    }

    /// The text as in a zone file.
    var quoted: String { Self.quoted(strings) }

    init(text: String) {
        self.text = text
        strings =
            text.hasPrefix("\"")
            ? text.split(separator: "\n").map { Self.unquoted($0.utf8) } : [[Array(text.utf8)]]
    }

    /// One plain string is the token's text. Anything else stays as in a zone file, records one a line.
    static func text(ofQuoted values: [String]) -> String {
        guard values.count == 1, let quoted = values.first, quoted.count > 2, quoted.hasPrefix("\""),
            quoted.hasSuffix("\"")
        else {
            return values.sorted().joined(separator: "\n")
        }
        let text = quoted.dropFirst().dropLast()
        return text.contains { $0 == "\"" || $0 == "\\" } ? quoted : String(text)
    }

    private static let quote = UInt8(ascii: "\"")
    private static let escape = UInt8(ascii: "\\")

    private static func isPlain(_ string: [UInt8]) -> Bool {
        !string.isEmpty && string.first != quote && string.allSatisfy { (0x20...0x7E).contains($0) }
    }

    private static func quoted(_ records: [[[UInt8]]]) -> String {
        records.map { $0.map(quoted).joined(separator: " ") }.joined(separator: "\n")
    }

    private static func quoted(_ string: [UInt8]) -> String {
        "\"" + string.map(escaped).joined() + "\""
    }

    private static func escaped(_ byte: UInt8) -> String {
        guard (0x20...0x7E).contains(byte), byte != quote, byte != escape else {
            let digits = String(byte)
            return "\\" + String(repeating: "0", count: 3 - digits.count) + digits
        }
        return String(UnicodeScalar(byte))
    }

    /// The strings of a line that ``quoted(_:)`` made.
    private static func unquoted(_ line: some Sequence<UInt8>) -> [[UInt8]] {
        var strings: [[UInt8]] = []
        var string: [UInt8]?
        var bytes = line.makeIterator()
        while let byte = bytes.next() {
            if byte == quote {
                if let finished = string { strings.append(finished) }
                string = string == nil ? [] : nil
            } else if byte == escape {
                let digits = [bytes.next(), bytes.next(), bytes.next()].compactMap(\.self)
                string?.append(UInt8(String(decoding: digits, as: UTF8.self)) ?? 0)
            } else {
                string?.append(byte)
            }
        }
        return strings
    }
}
