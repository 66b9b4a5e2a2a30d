import ConfigurationFile
import Ports

/// A parameter of an application, as agent.yaml defines it. Plans use its name only.
package struct ParameterDefinition: Sendable, Codable {
    /// Exactly one of these says where applications read it.
    package var file: ConfiguredPath?
    package var parameterStore: SideBySide<StoredParameterDefinition, AWSServiceDefinition>?
    /// The key of the value, in a file with lines such as `DB_HOST=10.1.0.5`.
    package var key: String?

    private enum CodingKeys: String, CodingKey {
        case file, key
        case parameterStore = "parameter_store"
    }

    /// Refuses settings that contradict each other, or that name no place.
    ///
    /// - Parameter place: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    package func validate(at place: String) throws(PortError) {
        guard key?.wholeMatch(of: /[A-Za-z_][A-Za-z0-9_.]*/) != nil || key == nil, key == nil || file != nil else {
            throw PortError(.rejected, "\(place).key: write the name before the = in the file, such as DB_HOST")
        }
        guard (file == nil) != (parameterStore == nil) else {
            throw PortError(.rejected, "\(place): write one of file or parameter_store")
        }
        guard let service = parameterStore?.shared else { return }
        guard service.region != nil else {
            throw PortError(.rejected, "\(place).parameter_store.region: write where it is, such as eu-west-1")
        }
        try service.validate(at: "\(place).parameter_store")
    }
}

/// A parameter of AWS. How to reach its store stands beside it.
package struct StoredParameterDefinition: Sendable, Codable {
    /// The full name, with its path.
    package var name: String
}
