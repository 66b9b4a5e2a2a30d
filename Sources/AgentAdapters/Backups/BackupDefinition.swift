import ConfigurationFile
import Glibc
import HTTP
import Ports

/// Backups of this region, as agent.yaml defines them. Plans use their name only.
package struct BackupDefinition: Sendable, Codable {
    /// Exactly one of these says where they are kept. Every entry there is one backup.
    var directory: ConfiguredPath?
    var s3: SideBySide<BucketDefinition, AWSServiceDefinition>?
    /// The automated backups of an instance of Amazon RDS. They are no entries, and need none of the settings below.
    var rds: SideBySide<RDSBackupDefinition, AWSServiceDefinition>?
    /// Which entries count, with `*` and `?` (glob(7)); `nil` for all.
    var names: String?
    /// The directory to which the backed up server archives its log; `nil` where it does not. For a bucket, `s3` says it.
    var log: ConfiguredPath?
    /// How to test a restore; `nil` where that is not configured.
    var restore: RestoreDefinition?
}

extension BackupDefinition {
    /// Refuses settings that contradict each other, or that name no place.
    ///
    /// - Parameter key: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    package func validate(at key: String) throws(PortError) {
        guard [directory != nil, s3 != nil, rds != nil].count(where: { $0 }) == 1 else {
            throw PortError(.rejected, "\(key): write one of directory, s3 or rds")
        }
        if let rds {
            guard names == nil, log == nil, restore == nil else {
                throw PortError(.rejected, "\(key): names, log and restore are for files; remove them beside rds")
            }
            return try rds.own.validate(at: "\(key).rds", rds.shared)
        }
        guard let s3 else { return }
        guard log == nil else {
            throw PortError(.rejected, "\(key).log: is a directory; write a prefix in the bucket as s3.log")
        }
        try s3.shared.validate(at: "\(key).s3")
        try s3.own.validate(at: "\(key).s3")
    }

    /// Where the files are kept; other hosts are asked over `web`.
    func makeStore(over web: WebClient) -> any BackupStore {
        if let s3 { return BucketBackups(self, in: s3.own, asking: S3Client(s3.own, of: s3.shared, over: web)) }
        return LocalBackups(BackupDirectory(definition: self, directory: directory?.path ?? "", log: log?.path))
    }

    /// Whether an entry with that name can be a backup.
    func isMeant(_ name: String) -> Bool {
        guard !name.hasPrefix("."), name != "lost+found", !Self.unfinished.contains(where: name.hasSuffix) else {
            return false
        }
        return names.map { fnmatch($0, name, 0) == 0 } ?? true
    }

    /// Suffixes that backup and copy programs give to unfinished files.
    private static let unfinished = [".tmp", ".part", ".partial", ".new"]
}

/// Where, and as which user, a backup of PostgreSQL is restored to test it.
package struct RestoreDefinition: Hashable, Sendable, Codable {
    /// A directory with room for one restored copy.
    var scratch: ConfiguredPath
    /// The directory of PostgreSQL's programs.
    var programs: ConfiguredPath
    /// The user that reads the backups and runs the server. The superuser in the server has the same name.
    var user: String?
    /// The database in which the queries run.
    var database: String?

    var owner: String { user ?? "postgres" }
    var queried: String { database ?? "postgres" }
}
