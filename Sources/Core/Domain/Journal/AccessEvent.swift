/// Records about programs that use the API.
package enum AccessEvent: Hashable, Codable, Sendable {
    /// A token was created.
    /// - Parameter digest: SHA-256 of the token, which itself is kept nowhere.
    /// - Parameter name: the token's name.
    /// - Parameter until: when it expires.
    case tokenAdded(
        name: TokenName,
        digest: String,
        may: OperatorRole,
        until: Timestamp,
        by: OperatorName,
        reason: String
    )
    /// A token was revoked.
    /// - Parameter name: the token's name.
    case tokenRemoved(name: TokenName, by: OperatorName, reason: String)
    /// A command with an idempotency key was carried out, by the records of the same transaction.
    /// - Parameter answer: the response to a repeated request, as JSON.
    case orderTaken(key: IdempotencyKey, answer: String)
}

/// Distinguishes a repeated command from a new one.
package struct IdempotencyKey: Hashable, Codable, Sendable {
    /// Keys are scoped to the caller.
    package var by: OperatorName
    /// The key as the caller sent it.
    package var text: String
    /// A fingerprint of the command.
    package var order: String

    package init(by name: OperatorName, text: String, order: String) {
        (by, self.text, self.order) = (name, text, order)
    }
}

extension AccessEvent {
    var author: OperatorName {
        switch self {
        case .tokenAdded(_, _, _, _, let by, _), .tokenRemoved(_, let by, _): by
        case .orderTaken(let key, _): key.by
        }
    }

    var summary: String {
        switch self {
        case .tokenAdded(let name, _, let role, let until, let by, let reason):
            "token \(name) added by \(by), may \(role.rawValue) until \(until.text): \(reason)"
        case .tokenRemoved(let name, let by, let reason): "token \(name) removed by \(by): \(reason)"
        case .orderTaken(let key, _): "that request of \(key.by) had the key \(key.text)"
        }
    }
}
