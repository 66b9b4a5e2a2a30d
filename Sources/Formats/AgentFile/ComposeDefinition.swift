import ConfigurationFile
import Ports

/// The Docker Compose application on this host that a set of backups belongs to.
package struct ComposeDefinition: Sendable, Codable {
    /// An HTTP request that the restored application must answer.
    package struct Check: Sendable, Codable {
        package var url: String
        package var contains: String?

        /// `nil` if the URL is invalid.
        package var server: (host: String, port: Int)? {
            guard let match = url.wholeMatch(of: #/http(s?)://([\w.-]+|\[[0-9a-f:]+\])(?::([0-9]{1,5}))?([/?]\S*)?/#)
            else {
                return nil
            }
            return (String(match.2), match.3.flatMap { Int($0) } ?? (match.1.isEmpty ? 80 : 443))
        }
    }

    package var directory: ConfiguredPath
    /// Needed only if several projects share the directory.
    package var project: String?
    /// Volumes and paths that are neither backed up nor replaced.
    package var exclude: [String]?
    /// Services that must be shut down before their files are copied. The whole application is then stopped, not frozen.
    package var coldCopy: [String]?
    /// Services that cannot run in isolation.
    package var untested: [String]?
    package var checks: [Check]?
    var stop: Bool?
    var maxDowntime: ConfiguredDuration?
    var startTimeout: ConfiguredDuration?

    private enum CodingKeys: String, CodingKey {
        case directory, project, exclude, untested, checks, stop
        case coldCopy = "cold_copy"
        case maxDowntime = "max_downtime"
        case startTimeout = "start_timeout"
    }

    package init(directory: String) { self.directory = ConfiguredPath(directory) }

    /// Whether a backup freezes or stops the services for its cut.
    package var holdsServices: Bool { stop ?? true }
    package var downtimeLimit: Duration { maxDowntime?.value ?? .seconds(900) }
    /// Most proxies give up on a request after a minute.
    package var freezeLimit: Duration { maxDowntime?.value ?? .seconds(50) }
    package var startLimit: Duration { startTimeout?.value ?? .seconds(300) }

    /// The variables that find the engine. Others, such as DOCKER_AUTH_CONFIG, are secret.
    package static let dockerVariables: [String] = [
        "DOCKER_API_VERSION", "DOCKER_CONFIG", "DOCKER_CONTEXT", "DOCKER_HOST",
    ]

    package func validate(at key: String) throws(PortError) {
        guard !directory.path.pathSegments.isEmpty else {
            throw PortError(.rejected, "\(key).directory: move the project to a directory below /")
        }
        for check in checks ?? [] where check.server == nil {
            throw PortError(.rejected, "\(key).checks: write each url like http://127.0.0.1:8080/posts")
        }
        guard downtimeLimit > .zero, startLimit > .zero else {
            throw PortError(.rejected, "\(key): max_downtime and start_timeout must be above zero")
        }
    }
}
