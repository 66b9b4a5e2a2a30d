import AWS
import AgentFile
import Domain
import Host
import Ports
import Synchronization

/// Backups in a bucket. It remembers the archived log, and the backups that no longer change.
final class BucketBackups: BackupStore {
    private struct Memory {
        var known: [String: (backup: Backup, seen: Timestamp)] = [:]
        var log = BucketLog()
    }

    let definition: BackupDefinition
    private let bucket: String
    /// The prefix below which every entry is one backup.
    let prefix: String
    /// The prefix of the archived log; `nil` where there is none.
    let log: String?
    let client: S3Client
    let clock = SystemTime()
    private let memory = Mutex(Memory())

    init(_ definition: BackupDefinition, in place: BucketDefinition, asking client: S3Client) {
        (self.definition, self.client) = (definition, client)
        (bucket, prefix, log) = (place.bucket, place.backupFolder, place.logFolder)
    }

    var description: String { "s3://\(bucket)/\(prefix)" }

    func path(of backup: Backup) -> String? { nil }

    func look(at now: Timestamp, within limit: Duration) async -> Result<BackupSight, BackupTrouble> {
        // What was read before the time was up helps the next look.
        var memory = memory.withLock { $0 }
        defer { self.memory.withLock { $0 = memory } }
        do throws(AWSFailure) {
            return .success(try await sight(at: now, &memory, until: clock.instant + limit))
        } catch {
            return .failure(BackupTrouble(message: "\(description): \(error.message)", isOurs: error.isOurs))
        }
    }

    private func sight(
        at now: Timestamp,
        _ memory: inout Memory,
        until deadline: Instant
    ) async throws(AWSFailure) -> BackupSight {
        var sight = BackupSight(whole: [], unfinished: [])
        let entries = try await entries(until: deadline)
        memory.known = memory.known.filter { entries.folders.contains($0.key) }
        // Their objects may have been removed since, or moved to Glacier, so each look checks another one again.
        if let next = memory.known.min(by: { $0.value.seen < $1.value.seen })?.key { memory.known[next] = nil }
        sight.whole = entries.files
        for name in entries.folders {
            if let known = memory.known[name] {
                sight.whole.append(known.backup)
                continue
            }
            let folder = try await BucketFolder("\(prefix)\(name)/", in: client, until: deadline)
            guard let backup = try await folder.backup(name, at: now, client, until: deadline) else {
                let hint = folder.isOutOfOrder ? ", whose \(BackupManifest.name) was not uploaded last," : ""
                sight.unfinished.append(name + hint)
                continue
            }
            sight.whole.append(backup)
            if now - backup.end >= Backup.unchanging { memory.known[name] = (backup, now) }
        }
        sight.whole.sort()
        sight.leaveOutBrokenChains()
        guard let log else { return sight }
        try await memory.log.refresh(for: sight.whole.compactMap(\.log), below: log, client, until: deadline)
        sight.log = BackupSight.Log(memory.log.archive, after: sight.whole) { memory.log.time(of: $1) }
        return sight
    }

    /// The top-level objects that match. An object appears all at once, so each is complete.
    private func entries(until deadline: Instant) async throws(AWSFailure) -> (files: [Backup], folders: [String]) {
        var (files, folders) = ([Backup](), [String]())
        try await client.list(prefix, by: "/", until: deadline) { page throws(AWSFailure) in
            for object in page.objects {
                let name = String(object.key.dropFirst(prefix.count))
                // Consoles create an empty object for the folder itself.
                guard !name.isEmpty, definition.isMeant(name), !object.isInGlacier else { continue }
                let time = object.modified
                files.append(Backup(name: name, begin: time, end: time, bytes: object.bytes))
            }
            folders += page.prefixes.filter { log?.hasPrefix($0) != true }
                .map { String($0.dropFirst(prefix.count).dropLast()) }
                .filter(definition.isMeant)
            guard files.count + folders.count <= Self.mostEntries else {
                throw AWSFailure("there are more than \(Self.mostEntries) backups: remove old ones")
            }
            return true
        }
        return (files, folders)
    }

    private static let mostEntries = 10_000
}
