import ConfigurationFile
import Ports

/// Backups of any store, behind a program that implements the contract in `deploy/guide/restore/mysql.md`.
package struct CommandBackupDefinition: Sendable, Codable {
    /// The verb is appended to these arguments.
    package var run: ConfiguredCommand
    /// The user that it runs as; the agent's own if `nil`.
    package var user: String?
    /// Additional variables for the program.
    package var environment: [String: String]?
    /// Whether it implements `switch` and `undo`; it does by default.
    package var switches: Bool?

    func validate(at key: String) throws(PortError) {
        guard run.words.first?.isEmpty == false else {
            throw PortError(.rejected, "\(key).run: write the program and its arguments")
        }
        if let name = environment?.keys.sorted().first(where: { $0.hasPrefix("HOLDFAST_") }) {
            throw PortError(.rejected, "\(key).environment.\(name): the prefix HOLDFAST_ is reserved; rename it")
        }
    }
}
