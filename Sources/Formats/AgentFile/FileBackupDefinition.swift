import ConfigurationFile
import Ports

/// Backups of a directory of files, as agent.yaml defines them.
package struct FileBackupDefinition: Sendable, Codable {
    /// A directory in which each archive is one backup.
    package struct Tar: Sendable, Codable {
        package var directory: ConfiguredPath
        /// Which files count (glob(7)); `nil` for those with the usual suffixes.
        package var names: String?
    }

    /// A repository in which each snapshot is one backup.
    package struct Restic: Sendable, Codable {
        /// An absolute path, or a location with its back end, such as `s3:…`.
        package var repository: String
        package var passwordFile: ConfiguredPath
        /// Only snapshots of this host count.
        package var host: String?
        /// Only snapshots with this tag count.
        package var tag: String?
        /// Whether the backup check runs `restic check`; it does by default.
        package var check: Bool?
        /// Additional variables for restic.
        package var environment: [String: String]?

        private enum CodingKeys: String, CodingKey {
            case repository, host, tag, check, environment
            case passwordFile = "password_file"
        }
    }

    /// The directory in production.
    package var path: ConfiguredPath
    /// The path of that directory inside a backup; `nil` to detect it.
    package var root: String?
    /// Exactly one of these is set.
    package var tar: Tar?
    package var restic: Restic?

    func validate(at key: String) throws(PortError) {
        guard (tar == nil) != (restic == nil) else { throw PortError(.rejected, "\(key): write one of tar or restic") }
        let directory: [Substring] = path.path.pathSegments
        guard !directory.isEmpty, !directory.contains("..") else {
            throw PortError(.rejected, "\(key).path: write a directory below /, without ..")
        }
        guard root?.pathSegments.contains("..") != true else {
            throw PortError(.rejected, "\(key).root: write a directory inside the backup, without ..")
        }
        if let repository = restic?.repository, !repository.hasPrefix("/"), !repository.contains(":") {
            throw PortError(.rejected, "\(key).restic.repository: write an absolute path, or a location such as s3:…")
        }
        if (tar?.directory.path ?? restic?.repository)?.pathSegments.starts(with: directory) == true {
            throw PortError(.rejected, "\(key).path: contains the backups, and a switch would replace them; move them")
        }
    }
}

extension StringProtocol {
    /// The names in a path, without `.` and empty ones.
    package var pathSegments: [Substring] {
        String(self).unicodeScalars.split(separator: "/").map { Substring($0) }.filter { $0 != "." }
    }
}
