import ConfigurationFile
import Ports

/// How to reach a service of AWS, or one with the same API, as agent.yaml defines it.
package struct AWSServiceDefinition: Sendable, Codable {
    package var region: String?
    /// The URL of a service that is not AWS itself.
    var endpoint: String?
    /// The authorities of its certificate, where they are not the system's.
    package var trust: ConfiguredPath?
    /// A file in the format of the AWS command line. Without it the agent's own environment applies, and then the role
    /// of its instance.
    package var credentialsFile: ConfiguredPath?
    package var profile: String?

    private enum CodingKeys: String, CodingKey {
        case region, endpoint, trust, profile
        case credentialsFile = "credentials_file"
    }

    package var regionCode: String { region ?? "us-east-1" }

    /// Scheme, host and port of the endpoint.
    package var origin: String? { endpoint?.prefixMatch(of: /(https?:\/\/[^\/?#@\s]+)\/?$/).map { String($0.1) } }

    /// - Parameter key: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at key: String) throws(PortError) {
        guard regionCode.wholeMatch(of: /[A-Za-z0-9-]+/) != nil else {
            throw PortError(.rejected, "\(key).region: write its code, such as eu-west-1")
        }
        guard endpoint == nil || origin != nil else {
            throw PortError(.rejected, "\(key).endpoint: write the service's URL, such as https://minio.example:9000")
        }
        guard profile == nil || credentialsFile != nil else {
            throw PortError(.rejected, "\(key).profile: is one of a credentials_file; name that too")
        }
    }
}
