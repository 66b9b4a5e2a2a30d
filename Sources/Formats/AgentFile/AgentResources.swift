import Domain

/// The sections of agent.yaml that give names to what the agent's own steps and checks work on. Reading them needs none of the
/// files that they name, so operators' commands read them too.
package typealias AgentResources = ResourceSections<BackupDefinition>

/// The same, with the type that reads a set of backups.
package struct ResourceSections<Backup: Sendable & Codable>: Sendable, Codable {
    package var databases: [DatabaseName: DatabaseDefinition]?
    package var backups: [BackupName: Backup]?
    package var parameters: [ParameterName: ParameterDefinition]?
    package var services: [ServiceName: ServiceDefinition]?

    package init() {}

    private enum CodingKeys: String, CodingKey, CaseIterable { case databases, backups, parameters, services }

    /// With a region's own definitions in place of those of the same name.
    package func overridden(by own: Self?) -> Self {
        var result = Self()
        result.databases = (databases ?? [:]).merging(own?.databases ?? [:]) { $1 }
        result.backups = (backups ?? [:]).merging(own?.backups ?? [:]) { $1 }
        result.parameters = (parameters ?? [:]).merging(own?.parameters ?? [:]) { $1 }
        result.services = (services ?? [:]).merging(own?.services ?? [:]) { $1 }
        return result
    }

    /// Their keys in the file.
    package static var sections: [String] { CodingKeys.allCases.map(\.rawValue) }
}
