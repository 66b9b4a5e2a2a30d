import Domain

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
    /// The rules would be lost by which the name server chooses one of several record sets.
    case routed(DNSRecordKey, [String])
    /// The plan gives no values: a record set is never emptied.
    case noValues(DNSRecordKey)
    case invalidValue(DNSRecordKey, value: String)
    /// The primary's state is not known: that is not the same as absent.
    case notRead(DNSRecordKey)
    /// The records have changed since the person gave the override.
    case overrideOutdated(given: DNSFingerprint, found: DNSFingerprint)

    /// Whether a person may decide otherwise.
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
