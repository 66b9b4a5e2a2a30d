import Ports

/// The section of a set of backups that names its database, such as `mysql`. Its driver defines the keys.
package protocol EngineDefinition: Codable, Sendable {
    /// The key of the section.
    static var key: String { get }

    /// Whether its server can have a log that rolls backups forward.
    var supportsLog: Bool { get }

    /// - Parameter key: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at key: String) throws(PortError)
}

extension EngineDefinition {
    package var supportsLog: Bool { false }
}

/// What `holdfast init` learns from a running server of such a database.
package struct FoundServer: Sendable {
    /// Whether the server can be restored to any second.
    package enum Log: Equatable, Sendable {
        /// This kind of database has no log that Holdfast archives.
        case unsupported
        case ready
        /// The server must be restarted once, with its log enabled.
        case needsRestart
        /// Why it cannot, with the remedy.
        case unavailable(String)
    }

    /// Those with the application's data.
    package let databases: [String]
    /// The keys of its section.
    package var settings: [String: String]
    package let commands: [String: [String]]
    package var log: Log = .unsupported

    package init(databases: [String], settings: [String: String], commands: [String: [String]]) {
        (self.databases, self.settings, self.commands) = (databases, settings, commands)
    }
}
