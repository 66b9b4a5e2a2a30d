import ConfigurationFile
import Ports

/// A restic repository, as agent.yaml defines it.
package struct ResticDefinition: Sendable, Codable {
    /// An absolute path, or a location with its back end, such as `s3:…`.
    package var repository: String
    package var passwordFile: ConfiguredPath
    /// Only snapshots of this host count.
    package var host: String?
    /// Only snapshots with this tag count.
    package var tag: String?
    /// Whether Holdfast runs `restic check`; it does by default.
    package var check: Bool?
    /// Additional variables for restic.
    package var environment: [String: String]?

    private enum CodingKeys: String, CodingKey {
        case repository, host, tag, check, environment
        case passwordFile = "password_file"
    }

    /// The options that select its snapshots.
    package var filters: [String] { [host.map { "--host=\($0)" }, tag.map { "--tag=\($0)" }].compactMap(\.self) }

    /// `nil` if the repository has another back end.
    package var directory: String? {
        let path: Substring = repository.trimmingPrefix("local:")
        return path.hasPrefix("/") ? String(path) : nil
    }

    func validate(at key: String) throws(PortError) {
        guard !repository.hasPrefix("/"), !repository.contains(":") else { return }
        throw PortError(.rejected, "\(key).repository: write an absolute path, or a location such as s3:…")
    }
}
