import Domain

/// Decides from the primary name server's records whether they may be changed under the fencing token (safety contract,
/// 3.4).
///
/// The snapshots are the update's preconditions, so the server rejects it if anything changes between read and write.
package struct DNSChangeDecision: Hashable, Sendable {
    package enum Purpose: Hashable, Sendable {
        /// The first time: there is no token yet.
        case adopt
        /// A failover step.
        case change
        /// Under the committed epoch, after a change by others.
        case repair
    }

    package enum Outcome: Hashable, Sendable {
        /// All records are correct under our own token. An update of unknown outcome that succeeded ends here too.
        case alreadyDone
        /// Write these, in one message.
        case write([DNSChange])
        /// Every reason, not only the first.
        case refuse([DNSRefusal])
    }

    package var purpose: Purpose
    /// Our own value.
    package var token: DNSToken
    package var wanted: [DNSWantedRecord]
    /// An operator's consent to replace the records with this fingerprint, despite their tokens and routing rules.
    package var override: DNSFingerprint?

    package init(purpose: Purpose, token: DNSToken, wanted: [DNSWantedRecord], override: DNSFingerprint? = nil) {
        self.purpose = purpose
        self.token = token
        self.wanted = wanted
        self.override = override
    }

    /// - Parameter snapshots: the primary's answer for every wanted record.
    /// - Returns: what to do now. Only ``Outcome/write(_:)`` changes anything.
    package func outcome(given snapshots: [DNSRecordSnapshot]) -> Outcome {
        let pairs = wanted.map { record in (record, snapshots.first { $0.key == record.key }) }
        let refusals = afterOverride(pairs.flatMap { self.refusals(of: $0, standing: $1) }, snapshots)
        guard refusals.isEmpty else { return .refuse(refusals) }
        let due = pairs.filter { !isAsWanted($0, standing: $1) }
        guard !due.isEmpty else { return .alreadyDone }
        // A move writes the whole group. An adoption does too, which proves that it fits in one message, even after the
        // group has grown.
        return .write((purpose == .adopt ? pairs : due).compactMap { change(to: $0, standing: $1) })
    }

    private func afterOverride(_ refusals: [DNSRefusal], _ snapshots: [DNSRecordSnapshot]) -> [DNSRefusal] {
        guard let override, refusals.contains(where: \.isOverridable) else { return refusals }
        let found = DNSFingerprint(of: snapshots)
        guard override == found else { return refusals + [.overrideOutdated(given: override, found: found)] }
        return refusals.filter { !$0.isOverridable }
    }

    private func refusals(of record: DNSWantedRecord, standing snapshot: DNSRecordSnapshot?) -> [DNSRefusal] {
        var refusals = record.values.filter { record.key.type.canonical($0) == nil }
            .map { DNSRefusal.invalidValue(record.key, value: $0) }
        if record.key.type == .cname, record.values.count > 1 {
            refusals.append(.invalidValue(record.key, value: record.values.joined(separator: ", ")))
        }
        if record.values.isEmpty { refusals.append(.noValues(record.key)) }
        guard let snapshot else { return refusals + [.notRead(record.key)] }
        if let refusal = refusal(of: record.key, carrying: snapshot.token) { refusals.append(refusal) }
        // Only a failover overwrites routing rules: it has no time to ask.
        if purpose != .change || token.isStandalone, !snapshot.routing.isEmpty {
            refusals.append(.routed(record.key, snapshot.routing))
        }
        return refusals
    }

    /// The fencing itself: our own value may be written again, an older one of ours may be replaced, nothing else.
    private func refusal(of key: DNSRecordKey, carrying text: String?) -> DNSRefusal? {
        // A standalone run's token claims nothing.
        guard let text, DNSToken(text).map({ $0.isStandalone && $0.application == token.application }) != true else {
            return purpose == .adopt || token.isStandalone ? nil : .tokenMissing(key)
        }
        if text == token.description { return nil }
        if purpose == .adopt { return .tokenPresent(key, text: text) }
        guard let found = DNSToken(text), found.application == token.application else {
            return isPlanted(.foreignTokensAreReplaced) ? nil : .tokenForeign(key, text: text)
        }
        return found.epoch < token.epoch ? nil : .tokenNotOlder(key, found: found, ours: token)
    }

    private func isAsWanted(_ record: DNSWantedRecord, standing snapshot: DNSRecordSnapshot?) -> Bool {
        snapshot?.token == token.description && snapshot?.values == record.canonicalValues
            && snapshot?.routing == [] && snapshot?.ttl ?? record.ttl == record.ttl
    }

    private func change(to record: DNSWantedRecord, standing snapshot: DNSRecordSnapshot?) -> DNSChange? {
        snapshot.map { DNSChange(expected: $0, values: record.canonicalValues, ttl: record.ttl, token: token) }
    }
}

extension DNSWantedRecord {
    /// The values as a snapshot has them.
    package var canonicalValues: [String] { Set(values.compactMap(key.type.canonical)).sorted() }
}

/// Why a DNS record must not be changed now (safety contract, 3.4).
package enum DNSRefusal: Hashable, Sendable {
    /// There is no token beside the record: it was never adopted, or the token was removed.
    case tokenMissing(DNSRecordKey)
    /// The token is not one of ours, or another application's.
    case tokenForeign(DNSRecordKey, text: String)
    /// The token is of a higher epoch than ours, or of ours with another region: we are the stale side.
    case tokenNotOlder(DNSRecordKey, found: DNSToken, ours: DNSToken)
    /// `adopt` is for records without a token.
    case tokenPresent(DNSRecordKey, text: String)
    /// The name server's routing rules, which choose among several record sets, would be lost.
    case routed(DNSRecordKey, [String])
    /// The plan gives no values: a record set is never emptied.
    case noValues(DNSRecordKey)
    case invalidValue(DNSRecordKey, value: String)
    /// The primary's state is not known: that is not the same as absent.
    case notRead(DNSRecordKey)
    /// The records have changed since the operator gave the override.
    case overrideOutdated(given: DNSFingerprint, found: DNSFingerprint)

    /// Whether an operator may decide otherwise.
    package var isOverridable: Bool {
        switch self {
        case .tokenMissing, .tokenForeign, .tokenNotOlder, .tokenPresent, .routed: true
        case .noValues, .invalidValue, .notRead, .overrideOutdated: false
        }
    }
}

extension DNSRefusal: CustomStringConvertible {
    package var description: String {
        switch self {
        case .tokenMissing(let key):
            "\(key) has no token \(DNSToken.recordName(for: key.name)): adopt it first"
        case .tokenForeign(let key, let text):
            "\(key) carries a token that is not this application's: \(text)"
        case .tokenNotOlder(let key, let found, let ours):
            "\(key) carries a token that is not older than ours: \(found), ours is \(ours)"
        case .tokenPresent(let key, let text):
            "\(key) already carries a token: \(text)"
        case .routed(let key, let sets):
            "\(key) has weights or other rules that a plan cannot keep: \(sets.joined(separator: "; "))"
        case .noValues(let key):
            "\(key) would be left without values: add values for the region to the plan"
        case .invalidValue(let key, let value):
            "\(key) cannot have the value \(value): correct the plan"
        case .notRead(let key):
            "\(key) was not read from the primary"
        case .overrideOutdated(let given, let found):
            "the override is for \(given), but the records now have \(found): check them again"
        }
    }
}
