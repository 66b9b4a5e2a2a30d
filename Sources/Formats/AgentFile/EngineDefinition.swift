import Ports

/// The section of a set of backups that names its database, such as `mysql`. Its driver defines the keys.
package protocol EngineDefinition: Codable, Sendable {
    /// The key of the section.
    static var key: String { get }

    /// - Parameter key: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at key: String) throws(PortError)
}

/// What `holdfast init` learns from a running server of such a database.
package struct FoundServer: Sendable {
    /// Those with the application's data.
    package let databases: [String]
    /// The keys of its section.
    package let settings: [String: String]
    package let commands: [String: [String]]

    package init(databases: [String], settings: [String: String], commands: [String: [String]]) {
        (self.databases, self.settings, self.commands) = (databases, settings, commands)
    }
}
