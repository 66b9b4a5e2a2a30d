import AgentFile
import DatabaseKinds
import DumpDriver
import FoundationEssentials
import Ports

/// The sections of agent.yaml, as the programs that have the drivers read them.
package typealias ConfiguredResources = ResourceSections<ConfiguredBackup>

/// A set of backups, with the section of whichever registered kind of database it names.
package struct ConfiguredBackup: Codable, Sendable {
    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue _: Int) { nil }
    }

    package private(set) var definition: BackupDefinition

    package init(from decoder: any Decoder) throws {
        definition = try BackupDefinition(from: decoder)
        let container: KeyedDecodingContainer<Key> = try decoder.container(keyedBy: Key.self)
        for kind in DatabaseKinds.all {
            let key = Key(stringValue: kind.key)
            guard let section = try container.decodeIfPresent(kind, forKey: key) else { continue }
            guard definition.engine == nil else {
                let message: String = "a set has one kind of database; give this one a set of its own"
                throw DecodingError.dataCorruptedError(forKey: key, in: container, debugDescription: message)
            }
            definition.engine = section
        }
    }

    /// It names the absent sections too, so that a misspelt key gets a suggestion.
    package func encode(to encoder: any Encoder) throws {
        try definition.encode(to: encoder)
        var container: KeyedEncodingContainer<Key> = encoder.container(keyedBy: Key.self)
        for kind in DatabaseKinds.all {
            if let engine = definition.engine, type(of: engine).key == kind.key {
                try container.encode(engine, forKey: Key(stringValue: kind.key))
            } else {
                try container.encodeIfPresent(String?.none, forKey: Key(stringValue: kind.key))
            }
        }
    }
}

/// What `holdfast init` finds out about the registered kinds of databases on this host.
package enum ServerDiscovery {
    /// Whether a server is running at the usual socket, by the key of each kind.
    package static var kinds: [String: Bool] {
        DatabaseKinds.all.reduce(into: [:]) { $0[$1.key] = FileManager.default.fileExists(atPath: $1.usualSocket) }
    }

    /// `settings` are the keys that the operator has given.
    package static func find(_ key: String, settings: [String: String]) async throws(PortError) -> FoundServer {
        try await section(key, settings: settings).discover()
    }

    /// As `DatabaseKind.prepare`.
    package static func prepare(_ key: String, _ found: FoundServer, enablingLog: Bool) async throws(PortError)
        -> [String]
    {
        try await section(key, settings: found.settings).prepare(found, enablingLog: enablingLog)
    }

    private static func section(_ key: String, settings: [String: String]) throws(PortError) -> any DatabaseKind {
        guard let kind = DatabaseKinds.all.first(where: { $0.key == key }),
            let section = try? JSONDecoder().decode(kind, from: JSONEncoder().encode(settings))
        else {
            throw PortError(
                .rejected,
                "these are not settings of \(key) with one value each; see the reference of agent.yaml"
            )
        }
        try section.validate(at: key)
        return section
    }
}
