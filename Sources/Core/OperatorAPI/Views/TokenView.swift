import Domain

/// A token with which a program uses the API; never its secret.
package struct TokenView: Hashable, Codable, Sendable {
    package var name: TokenName
    package var may: OperatorRole
    package var until: Timestamp
    package var addedBy: OperatorName
    package var addedAt: Timestamp

    package init(name: TokenName, may: OperatorRole, until: Timestamp, addedBy: OperatorName, addedAt: Timestamp) {
        (self.name, self.may, self.until, self.addedBy, self.addedAt) = (name, may, until, addedBy, addedAt)
    }
}
