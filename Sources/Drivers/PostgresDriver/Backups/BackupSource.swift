import AgentFile
import BackupStorage
import ConfigurationFile
import Domain
import Driver
import HTTP
import Host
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

/// Finds PostgreSQL's backups and WAL among the files of a store. ``StoredBackups`` reads their content.
protocol BackupScanner: Sendable {
    var store: any BackupStore { get }

    /// What is there now, or why that is unknown. It always returns in time.
    func scan(at now: Timestamp, within limit: Duration) async throws(BackupFault) -> StoreListing

    /// The files in a backup that is a directory, by their names in it.
    func files(of backup: Backup, until deadline: Instant) async throws(BackupFault) -> [String: StoredFile]

    /// Makes the backup and these files of the WAL archive available on this host.
    func fetch(_ backup: Backup, wal: [StoredFile], into copy: CopyDirectory) async throws(PortError) -> ReadableBackup
}

extension BackupStore {
    func file(of backup: Backup) -> StoredFile {
        StoredFile(key: prefix + backup.name, name: backup.name, bytes: backup.bytes, modified: backup.end)
    }
}

/// For a store without support for base backups and WAL: each file is one dump.
struct DumpScanner: BackupScanner {
    let store: any BackupStore

    func scan(at _: Timestamp, within limit: Duration) async throws(BackupFault) -> StoreListing {
        do throws(PortError) {
            let files: [StoredFile] = try await store.list(StoreFilter { !$0.isSidecar }, within: limit)
            return StoreListing(
                backups: files.map { Backup(name: $0.name, begin: $0.modified, end: $0.modified, bytes: $0.bytes) }
            )
        } catch {
            throw BackupFault(message: error.message, isOurs: error.code != .damaged)
        }
    }

    func files(of _: Backup, until _: Instant) -> [String: StoredFile] { [:] }

    func fetch(_ backup: Backup, wal _: [StoredFile], into copy: CopyDirectory) async throws(PortError)
        -> ReadableBackup
    {
        let sink: String = ShellText.line(try copy.enclosed.command(["sh", "-c", "cat >fetched"]).arguments)
        let deadline: Instant = SystemTime().instant + CommandLimits.day
        try await store.open(store.file(of: backup), until: deadline) { stream async throws(PortError) in
            try await stream.run(sink, named: "fetching \(backup.name)")
        }
        return ReadableBackup(path: "\(copy.path)/fetched")
    }
}

struct StoreListing: Sendable {
    var backups: [Backup]
    /// The files of the WAL archive; `nil` if none is configured.
    var wal: [StoredFile]?
}

/// A backup as programs of this host can read it.
struct ReadableBackup: Hashable {
    var path: String
    /// The directory of the archived WAL.
    var log: String?
}

extension BackupDefinition {
    /// Other hosts are asked over `web`.
    func makeScanner(of store: StoreDefinition, over web: WebClient) -> any BackupScanner {
        let layout = BackupLayout(self)
        return switch store {
        case .directory(let path): LocalBackups(BackupDirectory(layout: layout, directory: path, log: log?.path))
        case .bucket(let bucket): BucketBackups(layout, in: bucket, over: web)
        case .restic: DumpScanner(store: store.makeStore(over: web))
        }
    }
}
