import Domain

/// A command with what the API adds to it for a program.
package struct OperatorCall: Codable, Sendable {
    package var command: OperatorCommand
    /// The command is given in the name of this token, and neither its role nor that of the certificate is exceeded.
    package var token: String?
    /// The order is carried out once, however often it comes with this key.
    package var key: String?

    package init(_ command: OperatorCommand, token: String? = nil, key: String? = nil) {
        (self.command, self.token, self.key) = (command, token, key)
    }
}

/// Why a call was refused before its command was looked at.
package enum CallRefusal: String, Hashable, Codable, Sendable {
    /// The token is unknown, was removed, or has ended.
    case token
    case role
    /// The key belongs to another order.
    case keyReused
    /// The first order with the key has no answer yet.
    case keyInUse
}
