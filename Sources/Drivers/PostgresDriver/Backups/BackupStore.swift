import AgentFile
import ConfigurationFile
import Domain
import Driver
import HTTP
import Ports

/// Where backups are kept, with the WAL that continues them.
protocol BackupSource: Sendable {
    /// For display.
    var description: String { get }

    /// What is there now, or why that is unknown. It always returns in time.
    func scan(within limit: Duration) async throws(BackupFault) -> BackupInventory

    /// How long before its time in the archive a segment is assumed to have ended.
    var archivingDelay: Duration { get }

    /// Creates the copy's data directory from a base backup, and verifies its checksums.
    ///
    /// - Returns: a shell command that copies the archived file `$1`, which is among `wal`, to `$2`.
    func unpack(_ backup: Backup, wal: [StoredFile], into copy: CopyDirectory) async throws(PortError) -> String
}

/// A directory or a bucket. It knows names, sizes and times; ``StoredBackups`` reads the content.
protocol BackupStore: Sendable {
    /// For display.
    var description: String { get }
    /// What precedes the name of a backup in its key.
    var prefix: String { get }
    /// Whether keys are paths on this host.
    var isLocal: Bool { get }

    /// What is there now, or why that is unknown. It always returns in time.
    func scan(at now: Timestamp, within limit: Duration) async throws(BackupFault) -> StoreListing

    /// The files in a backup that is a directory, by their names in it.
    func files(of backup: Backup, until deadline: Instant) async throws(BackupFault) -> [String: StoredFile]

    /// Reads a part of a file. The range must not be empty.
    func read(_ key: String, _ range: Range<Int64>, until deadline: Instant) async throws(BackupFault) -> [UInt8]

    /// Makes the backup and these files of the WAL archive available on this host.
    func fetch(_ backup: Backup, wal: [StoredFile], into copy: CopyDirectory) async throws(PortError) -> ReadableBackup
}

extension BackupStore {
    func file(of backup: Backup) -> StoredFile {
        StoredFile(key: prefix + backup.name, name: backup.name, bytes: backup.bytes, modified: backup.end)
    }
}

struct StoreListing: Sendable {
    var backups: [Backup]
    /// The files of the WAL archive; `nil` if none is configured.
    var wal: [StoredFile]?
}

/// One version of a file or object.
struct StoredFile: Hashable, Sendable {
    var key: String
    /// Its path below the backups, or below the WAL archive.
    var name: String
    var bytes: Int64
    var modified: Timestamp
}

/// A backup as programs of this host can read it.
struct ReadableBackup: Hashable {
    var path: String
    /// The directory of the archived WAL.
    var log: String?
}

extension BackupDefinition {
    /// Where the files are kept; other hosts are asked over `web`.
    func makeStore(over web: WebClient) -> any BackupStore {
        let layout = BackupLayout(self)
        if let s3 { return BucketBackups(layout, in: s3.own, of: s3.shared, over: web) }
        return LocalBackups(BackupDirectory(layout: layout, directory: directory?.path ?? "", log: log?.path))
    }
}
