import Domain

/// A token with which a program uses the API; never its secret.
package struct TokenView: Hashable, Codable, Sendable {
    /// The token's name.
    package var name: TokenName
    package var may: OperatorRole
    /// When it expires.
    package var until: Timestamp
    /// Who created it.
    package var addedBy: OperatorName
    /// When it was created.
    package var addedAt: Timestamp

    package init(name: TokenName, may: OperatorRole, until: Timestamp, addedBy: OperatorName, addedAt: Timestamp) {
        (self.name, self.may, self.until, self.addedBy, self.addedAt) = (name, may, until, addedBy, addedAt)
    }
}
