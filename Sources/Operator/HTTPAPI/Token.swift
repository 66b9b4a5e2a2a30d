import Cryptography
import Domain
import OperatorAPI

/// An API token: 256 random bits after a prefix that secret scanners can recognise.
package struct Token: Sendable {
    /// The JSON output for a new token.
    package struct Report: Codable {
        /// Always `done`.
        let outcome: String
        /// What was done, as the command line says it.
        let message: String
        /// The secret, which is shown only once.
        let token: String
    }

    package let text: String

    package init() { text = "holdfast_\(RandomSecret.make())" }

    /// Returns `nil` for a malformed token.
    package init?(_ text: some StringProtocol) {
        guard String(text).wholeMatch(of: /holdfast_[0-9a-f]{64}/) != nil else { return nil }
        self.text = String(text)
    }

    package var digest: String { SHA256(of: text.utf8).hex }

    package func report(_ answer: OperatorAnswer) -> Report {
        Report(outcome: "done", message: answer.message, token: text)
    }
}

/// Unguessable values for tokens, cookies and idempotency keys.
package enum RandomSecret {
    /// 256 bits from the system's secure generator, in hexadecimal.
    package static func make() -> String {
        var generator = SystemRandomNumberGenerator()
        return Hex.encode((0..<4).flatMap { _ in withUnsafeBytes(of: generator.next()) { Array($0) } })
    }
}
