import Domain
import FoundationEssentials
import Ports
import Synchronization

/// Backups in a directory of this host. It remembers those that no longer change.
final class LocalBackups: BackupStore {
    private struct Memory {
        var known: [String: BackupDirectory.Known] = [:]
        /// Since when a look waits for the disk. A second one would only wait too.
        var waitingSince: Timestamp?
    }

    private let directory: BackupDirectory
    private let memory = Mutex(Memory())

    init(_ directory: BackupDirectory) { self.directory = directory }

    var description: String { directory.directory }

    /// It returns in time even where the disk does not answer.
    func look(at now: Timestamp, within limit: Duration) async -> Result<BackupSight, BackupTrouble> {
        let before = memory.withLock { memory in
            defer { memory.waitingSince = memory.waitingSince ?? now }
            return memory
        }
        let silence = BackupTrouble(
            message: "\(description) has not answered since \(before.waitingSince ?? now)",
            isOurs: false
        )
        guard before.waitingSince == nil else { return .failure(silence) }
        let answer = OneShot<Result<BackupSight, BackupTrouble>>()
        OwnThread.start { [self] in
            var known = before.known
            let seen = Result { () throws(BackupTrouble) in try directory.look(at: now, &known) }
            memory.withLock { $0 = Memory(known: known) }
            answer.fulfil(seen)
        }
        async let _ = Self.giveUp(answer, silence, after: limit)
        return await answer.value
    }

    /// Cancelled when there is an answer.
    private static func giveUp<Value>(
        _ answer: OneShot<Result<Value, BackupTrouble>>,
        _ silence: BackupTrouble,
        after limit: Duration
    ) async {
        try? await Task.sleep(for: limit)
        answer.fulfil(.failure(silence))
    }

    func path(of backup: Backup) -> String? { directory.path(of: backup.name) }

    func fetch(
        _ backup: Backup,
        _ archive: LogArchive?,
        into scratch: String,
        for user: String,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) -> ReadableBackup {
        ReadableBackup(path: directory.path(of: backup.name), log: directory.log)
    }
}
