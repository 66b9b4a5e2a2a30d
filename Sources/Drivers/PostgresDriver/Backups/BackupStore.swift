import AgentFile
import ConfigurationFile
import Domain
import Glibc
import HTTP
import Host
import Ports

/// Where backups are kept, with the log that continues them.
protocol BackupStore: Sendable {
    /// For people.
    var description: String { get }

    /// What is there now, or why that is unknown. It always returns in time.
    func look(at now: Timestamp, within limit: Duration) async -> Result<BackupInventory, BackupFault>

    /// Where programs of this host can read the backup; `nil` where it must be fetched first.
    func path(of backup: Backup) -> String?

    /// Makes the backup readable, with as much of the archived log as its restore needs.
    ///
    /// - Parameters:
    ///   - backup: one that a look has found.
    ///   - archive: the log that a look has found.
    ///   - scratch: a temporary directory for this only.
    ///   - user: the owner of that directory, who will read the backup.
    ///   - print: receives lines about the progress.
    /// - Returns: where it can be read.
    /// - Throws: why there is no complete copy.
    func fetch(
        _ backup: Backup,
        _ archive: LogArchive?,
        into scratch: String,
        for user: String,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) -> ReadableBackup
}

/// A backup as programs of this host can read it.
struct ReadableBackup: Hashable {
    var path: String
    /// The directory of the archived log.
    var log: String?
}

/// Why backups cannot be judged.
package struct BackupFault: Error, Hashable {
    package var message: String
    /// The agent may not or cannot look, which says nothing about the backups.
    package var isOurs: Bool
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

/// Looks at the backups that agent.yaml defines.
package struct BackupInspector: Sendable {
    private enum Place {
        case store(any BackupStore)
        case instance(SideBySide<RDSBackupDefinition, AWSServiceDefinition>)
    }

    private let places: [BackupName: Place]
    private let web: WebClient
    private let clock = SystemTime()

    package init(_ definitions: [BackupName: BackupDefinition], over web: WebClient) {
        places = definitions.mapValues { $0.rds.map { .instance($0) } ?? .store($0.makeStore(over: web)) }
        self.web = web
    }

    /// How they are now, or why that is unknown. It always returns in time.
    package func judge(
        _ name: BackupName,
        by limits: BackupLimits,
        within limit: Duration
    ) async -> Result<BackupJudgement, BackupFault> {
        switch places[name] {
        case .store(let store):
            let now = clock.wall
            return await store.look(at: now, within: limit).map { BackupJudgement($0, by: limits, at: now) }
        case .instance(let definition):
            return await RDSBackups(definition, over: web, within: limit).judge(by: limits, on: clock)
        case nil:
            return .failure(BackupFault(message: "agent.yaml on this host defines no backups \(name)", isOurs: true))
        }
    }
}

/// How backups are, by what a check demands.
package struct BackupJudgement: Hashable, Sendable {
    /// Everything that is wrong with them.
    package var complaints: [String]
    /// For people, where nothing is.
    package var summary: String
    package var figures: [String: Double]
}

extension BackupJudgement {
    fileprivate init(_ sight: BackupInventory, by limits: BackupLimits, at now: Timestamp) {
        self.init(
            complaints: sight.complaints(by: limits, at: now),
            summary: sight.summary(at: now),
            figures: sight.figures(at: now)
        )
    }
}
