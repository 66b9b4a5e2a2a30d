import Domain

/// The sections of agent.yaml that give names to what the agent's own steps and checks work on. Reading them needs none of the
/// files that they name, so operators' commands read them too.
package struct AgentResources: Sendable, Codable {
    package var databases: [DatabaseName: DatabaseDefinition]?
    package var backups: [BackupName: BackupDefinition]?
    package var parameters: [ParameterName: ParameterDefinition]?
    package var services: [ServiceName: ServiceDefinition]?

    package init() {}

    private enum CodingKeys: String, CodingKey, CaseIterable { case databases, backups, parameters, services }

    /// Their keys in the file.
    package static var sections: [String] { CodingKeys.allCases.map(\.rawValue) }
}
