/// The password that Holdfast generates for a backup repository. Its prefix tells it from one that a person has chosen.
package enum RepositoryPassword {
    /// It has 128 random bits.
    package static func generate() -> String { prefix + Hex.encode((0..<16).map { _ in .random(in: 0...255) }) }

    /// Whether it cannot be guessed, however quickly a guess is tested.
    package static func isGenerated(_ password: Secret) -> Bool {
        password.text.hasPrefix(prefix) && Hex.decode(password.text.dropFirst(prefix.count))?.count == 16
    }

    private static let prefix: String = "holdfast-random-"
}
