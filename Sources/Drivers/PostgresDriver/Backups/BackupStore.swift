import Driver
import AgentFile
import AgentState
import ConfigurationFile
import Domain
import Glibc
import HTTP
import Host
import Ports

/// Where backups are kept, with the WAL that continues them.
protocol BackupStore: Sendable {
    /// For display.
    var description: String { get }

    /// What is there now, or why that is unknown. It always returns in time.
    func scan(at now: Timestamp, within limit: Duration) async -> Result<BackupInventory, BackupFault>

    /// Where programs of this host can read the backup; `nil` if it must be fetched first.
    func path(of backup: Backup) -> String?

    /// Makes the backup readable, with as much of the archived WAL as its restore needs.
    ///
    /// - Parameters:
    ///   - backup: one that a scan has found.
    ///   - archive: the WAL archive that a scan has found.
    ///   - scratch: a temporary directory for this only.
    ///   - user: the owner of that directory, who will read the backup.
    ///   - print: receives lines about the progress.
    /// - Returns: where it can be read.
    /// - Throws: why there is no complete copy.
    func fetch(
        _ backup: Backup,
        _ archive: WALArchive?,
        into scratch: String,
        for user: String,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) -> ReadableBackup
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

/// Base backups and archived WAL of PostgreSQL, in a directory or a bucket.
package struct PostgresBackups: BackupDriver {
    private let definition: BackupDefinition
    private let name: BackupName
    private let store: any BackupStore
    private let clock = SystemTime()

    package init(_ definition: BackupDefinition, named name: BackupName, over web: WebClient) {
        self.definition = definition
        self.name = name
        store = definition.makeStore(over: web)
    }

    package func judge(by limits: BackupLimits, within limit: Duration) async -> Result<BackupJudgement, BackupFault> {
        let now = clock.wall
        return await store.scan(at: now, within: limit).map { BackupJudgement($0, by: limits, at: now) }
    }

    package var restoreDefect: String? { nil }

    package func testRestore(
        queries: [String],
        noting _: AgentDirectories,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) {
        try await BackupTest(of: definition, named: name, queries: queries, print: print).run()
    }
}

extension BackupJudgement {
    fileprivate init(_ inventory: BackupInventory, by limits: BackupLimits, at now: Timestamp) {
        self.init(
            problems: inventory.problems(by: limits, at: now),
            summary: inventory.summary(at: now),
            figures: inventory.figures(at: now)
        )
    }
}
