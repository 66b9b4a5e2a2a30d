import Domain

/// A command with what the API adds to it for a program.
package struct OperatorCall: Codable, Sendable {
    package var command: OperatorCommand
    /// The command runs as this token, limited by both the token's role and the certificate's.
    package var token: String?
    /// The idempotency key: the command runs once, however often it is sent with this key.
    package var key: String?

    package init(_ command: OperatorCommand, token: String? = nil, key: String? = nil) {
        (self.command, self.token, self.key) = (command, token, key)
    }
}

/// Why a call was refused before its command was evaluated.
package enum CallRefusal: String, Hashable, Codable, Sendable {
    /// The token is unknown, was removed, or has expired.
    case token
    case role
    /// The key belongs to another command.
    case keyReused
    /// The first command with the key has no answer yet.
    case keyInUse
}
