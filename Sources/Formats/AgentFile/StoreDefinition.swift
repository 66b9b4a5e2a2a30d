import ConfigurationFile
import Ports

/// Where the files of another backup job are kept.
package enum StoreDefinition: Sendable {
    case directory(String)
    case bucket(BackupDefinition.Bucket)
    /// The files in its snapshots that match the pattern.
    case restic(ResticDefinition, names: String)
}

/// The keys that name a store, wherever agent.yaml has them.
package protocol StoreKeys {
    var directory: ConfiguredPath? { get }
    var s3: BackupDefinition.Bucket? { get }
    var restic: ResticDefinition? { get }
    var names: String? { get }
}

extension StoreKeys {
    /// `nil` if they name none. Without `names`, a restic repository has the backups that Holdfast takes.
    package var store: StoreDefinition? {
        if let directory { return .directory(directory.path) }
        if let s3 { return .bucket(s3) }
        if let restic, let names { return .restic(restic, names: names) }
        return nil
    }

    var storeCount: Int { ([directory, s3, restic] as [Any?]).count { $0 != nil } }

    func validateStore(at key: String) throws(PortError) {
        try restic?.validate(at: "\(key).restic")
        try s3?.shared.validate(at: "\(key).s3")
        try s3?.own.validate(at: "\(key).s3")
    }
}
