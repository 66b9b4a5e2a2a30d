import Domain
import Ports

/// A zone as its primary keeps it, by the rules of dynamic updates (safety contract, 3.4; RFC 2136).
///
/// A pure value: a simulator puts its own network, delays and losses around it. Invalid requests are
/// rejected, and a change is refused, with nothing written, if the records are no longer as they were read.
package struct DNSZoneModel: Hashable, Sendable {
    package let name: DNSName
    private var sets: [SetName: RecordSet] = [:]
    /// The texts of the records `_holdfast.NAME`, by that name.
    private var tokens: [DNSName: String] = [:]

    private struct SetName: Hashable {
        var owner: DNSName
        var type: DNSRecordType
    }

    private struct RecordSet: Hashable {
        /// Canonical and sorted.
        var values: [String]
        var ttl: Duration
    }

    package init(_ name: DNSName) { self.name = name }

    // MARK: Changes by hand

    /// Puts a record set there, or removes it if there are no values. Invalid values are left out.
    package mutating func put(_ values: [String], at key: DNSRecordKey, ttl: Duration = .seconds(300)) {
        guard let owner = DNSName(key.name) else { return }
        let canonical = Set(values.compactMap(key.type.canonical)).sorted()
        sets[SetName(owner: owner, type: key.type)] = canonical.isEmpty ? nil : RecordSet(values: canonical, ttl: ttl)
    }

    /// Puts a token beside the records of a name, or removes it.
    package mutating func putToken(_ text: String?, beside name: String) {
        guard let token = DNSName(name)?.tokenName else { return }
        tokens[token] = text
    }

    /// The current values, canonical and sorted.
    package func values(of key: DNSRecordKey) -> [String] {
        DNSName(key.name).flatMap { sets[SetName(owner: $0, type: key.type)] }?.values ?? []
    }

    /// The token beside the records of a name.
    package func token(beside name: String) -> String? { DNSName(name)?.tokenName.flatMap { tokens[$0] } }
}

// MARK: - What a provider does

extension DNSZoneModel {
    /// See ``DNSProvider/read(_:)``.
    package func read(_ records: [DNSRecordKey]) throws(PortError) -> [DNSRecordSnapshot] {
        var snapshots: [DNSRecordSnapshot] = []
        for record in records { snapshots.append(try snapshot(of: record)) }
        return snapshots
    }

    /// See ``DNSProvider/neighbours(of:)``.
    package func neighbours(of records: [DNSRecordKey]) -> [DNSNeighbour] {
        let known = Set(records.compactMap { key in DNSName(key.name).map { SetName(owner: $0, type: key.type) } })
        let names = Set(known.map(\.owner))
        return sets.filter { names.contains($0.key.owner) && !known.contains($0.key) }.map { set, recordSet in
            DNSNeighbour(name: set.owner.description, type: set.type.rawValue, values: recordSet.values)
        }.sorted { $0.description < $1.description }
    }

    /// See ``DNSProvider/replace(_:)``. All of it, or nothing.
    package mutating func replace(_ changes: [DNSChange]) throws(PortError) {
        let updates = try updates(for: changes)
        for update in updates { try require(update) }
        for update in updates {
            sets[update.set] = update.wanted
            tokens[update.tokenName] = update.token
        }
    }

    private func snapshot(of key: DNSRecordKey) throws(PortError) -> DNSRecordSnapshot {
        let (owner, tokenName) = try place(of: key)
        if key.type != .cname, sets[SetName(owner: owner, type: .cname)] != nil {
            throw PortError(
                .rejected,
                "\(owner) is a CNAME, and a CNAME must stand alone: delete that record, then try again"
            )
        }
        let set = sets[SetName(owner: owner, type: key.type)]
        return DNSRecordSnapshot(key: key, values: set?.values ?? [], ttl: set?.ttl, token: tokens[tokenName])
    }

    private func place(of key: DNSRecordKey) throws(PortError) -> (owner: DNSName, tokenName: DNSName) {
        guard let owner = DNSName(key.name), let tokenName = owner.tokenName, owner.isWithin(name) else {
            throw PortError(.rejected, "\(key.name) is not a name that can be managed in zone \(name)")
        }
        return (owner, tokenName)
    }

    /// A validated change.
    private struct Update {
        var set: SetName
        var tokenName: DNSName
        var expected: [String]
        var expectedToken: String?
        var wanted: RecordSet
        var token: String
    }

    private func updates(for changes: [DNSChange]) throws(PortError) -> [Update] {
        guard !changes.isEmpty else { throw PortError(.rejected, "an update of \(name) without changes is refused") }
        var updates: [Update] = []
        for change in changes {
            let update = try update(for: change)
            try requireCompatible(update, with: updates)
            updates.append(update)
        }
        return updates
    }

    private func update(for change: DNSChange) throws(PortError) -> Update {
        let key = change.expected.key
        let (owner, tokenName) = try place(of: key)
        let wanted = try canonical(change.values, of: key)
        guard !wanted.isEmpty, key.type != .cname || wanted.count == 1 else {
            throw PortError(.rejected, "\(key) cannot have \(wanted.count) values")
        }
        guard change.ttl.components.attoseconds == 0, Int32(exactly: change.ttl.components.seconds) ?? -1 >= 0 else {
            throw PortError(.rejected, "\(key) cannot have the TTL \(change.ttl.text)")
        }
        return Update(
            set: SetName(owner: owner, type: key.type),
            tokenName: tokenName,
            expected: try canonical(change.expected.values, of: key),
            expectedToken: change.expected.token,
            wanted: RecordSet(values: wanted, ttl: change.ttl),
            token: change.token.description
        )
    }

    private func canonical(_ values: [String], of key: DNSRecordKey) throws(PortError) -> [String] {
        let canonical = values.map(key.type.canonical)
        guard !canonical.contains(nil) else { throw PortError(.rejected, "\(key) cannot have one of \(values)") }
        return Set(canonical.compactMap(\.self)).sorted()
    }

    /// One message names a record set once, gives a name one token, and never an alias beside other records.
    private func requireCompatible(_ update: Update, with others: [Update]) throws(PortError) {
        for other in others where other.set.owner == update.set.owner {
            guard other.set.type != update.set.type, ![other.set.type, update.set.type].contains(.cname) else {
                throw PortError(
                    .rejected,
                    "\(update.set.owner) stands twice in one update, or as an alias beside records"
                )
            }
            guard (other.token, other.expectedToken) == (update.token, update.expectedToken) else {
                throw PortError(.rejected, "the records of \(update.set.owner) must have one token, old and new")
            }
        }
    }

    private func require(_ update: Update) throws(PortError) {
        let current = sets[update.set]?.values ?? []
        let conflicts = DNSRecordType.allCases.contains { type in
            let isOther = type != update.set.type && (type == .cname || update.set.type == .cname)
            return isOther && sets[SetName(owner: update.set.owner, type: type)] != nil
        }
        guard current == update.expected, !conflicts, tokens[update.tokenName] == update.expectedToken else {
            throw PortError(.conditionFailed, "a record or token of \(update.set.owner) is no longer what was read")
        }
    }
}
