import ConfigurationFile
import Ports

/// Backups of a directory of files, as agent.yaml defines them.
package struct FileBackupDefinition: Sendable, Codable {
    /// A store in which each archive is one backup.
    package struct Tar: Sendable, Codable, StoreKeys {
        package var directory: ConfiguredPath?
        package var s3: BackupDefinition.Bucket?
        package var restic: ResticDefinition?
        /// Which files count (glob(7)); `nil` for those with the usual suffixes.
        package var names: String?
    }

    /// The directory in production.
    package var path: ConfiguredPath
    /// The path of that directory inside a backup; `nil` to detect it.
    package var root: String?
    /// Exactly one of these is set.
    package var tar: Tar?
    package var restic: ResticDefinition?

    func validate(at key: String) throws(PortError) {
        guard (tar == nil) != (restic == nil) else { throw PortError(.rejected, "\(key): write one of tar or restic") }
        let directory: [Substring] = path.path.pathSegments
        guard !directory.isEmpty, !directory.contains("..") else {
            throw PortError(.rejected, "\(key).path: write a directory below /, without ..")
        }
        guard root?.pathSegments.contains("..") != true else {
            throw PortError(.rejected, "\(key).root: write a directory inside the backup, without ..")
        }
        try restic?.validate(at: "\(key).restic")
        if let tar {
            guard tar.store != nil, tar.storeCount == 1 else {
                throw PortError(.rejected, "\(key).tar: write one of directory, s3, or restic with names")
            }
            try tar.validateStore(at: "\(key).tar")
        }
        if (tar?.directory?.path ?? (tar?.restic ?? restic)?.repository)?.pathSegments.starts(with: directory) == true {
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
