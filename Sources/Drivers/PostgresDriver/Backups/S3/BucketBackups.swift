import Driver
import AWS
import AgentFile
import Domain
import Host
import Ports
import Synchronization

/// Backups in a bucket. It remembers the archived WAL, and the backups that no longer change.
final class BucketBackups: BackupStore {
    private struct Memory {
        var known: [String: (backup: Backup, seen: Timestamp)] = [:]
        var log = BucketWAL()
    }

    let definition: BackupDefinition
    private let bucket: String
    /// The prefix below which every entry is one backup.
    let prefix: String
    /// The prefix of the archived WAL; `nil` if there is none.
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

    var archivingDelay: Duration { .seconds(2) }

    func files(of backup: Backup, until deadline: Instant) async throws(BackupFault) -> [String: Int64] {
        do throws(AWSFailure) {
            let folder = try await BucketFolder("\(prefix)\(backup.name)/", in: client, until: deadline)
            return folder.objects.reduce(into: [:]) { $0[String($1.key.dropFirst(folder.prefix.count))] = $1.bytes }
        } catch {
            throw fault(error)
        }
    }

    func read(_ name: String, _ range: Range<Int64>, until deadline: Instant) async throws(BackupFault) -> [UInt8] {
        do throws(AWSFailure) { return try await client.read(prefix + name, range, until: deadline) } catch {
            throw fault(error)
        }
    }

    private func fault(_ failure: AWSFailure) -> BackupFault {
        BackupFault(message: "\(description): \(failure.message)", isOurs: failure.isOurs)
    }

    func scan(at now: Timestamp, within limit: Duration) async -> Result<BackupInventory, BackupFault> {
        // What was read before the timeout speeds up the next scan.
        var memory = memory.withLock { $0 }
        defer { self.memory.withLock { $0 = memory } }
        do throws(AWSFailure) {
            return .success(try await inventory(at: now, &memory, until: clock.instant + limit))
        } catch {
            return .failure(fault(error))
        }
    }

    private func inventory(
        at now: Timestamp,
        _ memory: inout Memory,
        until deadline: Instant
    ) async throws(AWSFailure) -> BackupInventory {
        var inventory = BackupInventory(whole: [], unfinished: [])
        let entries = try await entries(until: deadline)
        memory.known = memory.known.filter { entries.folders.contains($0.key) }
        // Their objects may have been removed since, or moved to Glacier, so each scan checks another one again.
        if let next = memory.known.min(by: { $0.value.seen < $1.value.seen })?.key { memory.known[next] = nil }
        inventory.whole = entries.files
        for name in entries.folders {
            if let known = memory.known[name] {
                inventory.whole.append(known.backup)
                continue
            }
            let folder = try await BucketFolder("\(prefix)\(name)/", in: client, until: deadline)
            guard let backup = try await folder.backup(name, at: now, client, until: deadline) else {
                let hint = folder.isOutOfOrder ? ", whose \(BackupManifest.name) was not uploaded last," : ""
                inventory.unfinished.append(name + hint)
                continue
            }
            inventory.whole.append(backup)
            if now - backup.end >= Backup.unchanging { memory.known[name] = (backup, now) }
        }
        inventory.whole.sort()
        inventory.leaveOutBrokenChains()
        guard let log else { return inventory }
        try await memory.log.refresh(for: inventory.whole.compactMap(\.log), below: log, client, until: deadline)
        inventory.log = BackupInventory.Log(memory.log.archive, after: inventory.whole) { memory.log.time(of: $1) }
        return inventory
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
            guard files.count + folders.count <= Self.maxEntries else {
                throw AWSFailure("there are more than \(Self.maxEntries) backups: remove old ones")
            }
            return true
        }
        return (files, folders)
    }

    private static let maxEntries = 10_000

    func fetch(
        _ backup: Backup,
        _ archive: WALArchive?,
        into scratch: String,
        for user: String,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) -> ReadableBackup {
        guard let owner = Account(name: user) else {
            throw PortError(.rejected, "there is no user \(user) on this host")
        }
        let deadline = clock.instant + CommandLimits.day
        let readable = ReadableBackup(path: "\(scratch)/fetched", log: log.map { _ in "\(scratch)/archive" })
        do throws(AWSFailure) {
            let prefix = "\(self.prefix)\(backup.name)/"
            let folder = try await BucketFolder(prefix, in: client, until: deadline)
            var files = folder.objects.compactMap { FetchedFile($0, below: prefix, in: readable.path) }
            if !backup.isDirectory {
                files = [FetchedFile(key: self.prefix + backup.name, bytes: backup.bytes, path: readable.path)]
            }
            if let log = readable.log, let prefix = self.log {
                let segments = try await segments(for: backup, archive, below: prefix, until: deadline)
                files += segments.compactMap { FetchedFile($0, below: prefix, in: log) }
            }
            try await BucketFetch(client: client, owner: owner, deadline: deadline, print: print).run(files)
        } catch {
            throw PortError(error.isTransient ? .unavailable : .rejected, "\(description): \(error.message)")
        }
        return readable
    }

    /// The WAL that a restore from the backup needs: everything from its first to its last segment.
    private func segments(
        for backup: Backup,
        _ archive: WALArchive?,
        below prefix: String,
        until deadline: Instant
    ) async throws(AWSFailure) -> [S3Page.Object] {
        guard let log = backup.log, let archive else { return [] }
        let timelines = archive.timelines(after: log)
        let ends = timelines.compactMap { archive.run(from: log, to: $0).last.map(archive.name) }
        guard let last = (ends + timelines.map(WALArchive.history)).max() else { return [] }
        let first = archive.name(of: archive.segment(at: log))
        // The history of the backup's own timeline sorts before its segments.
        var objects = try await BucketFolder(prefix + WALArchive.history(of: log.timeline), in: client, until: deadline)
            .objects
        // A name without its last digit sorts before all names that begin with it.
        try await client.list(prefix, after: prefix + first.dropLast(), until: deadline) { page throws(AWSFailure) in
            objects += page.objects.filter { object in
                let name = String(object.key.dropFirst(prefix.count))
                let isNeeded = WALArchive.isSegment(name) || WALArchive.timeline(ofHistory: name) != nil
                return isNeeded && name >= first && name <= last
            }
            return (page.objects.last?.key ?? "") < prefix + last
        }
        return objects
    }

}

/// The objects of one backup.
struct BucketFolder {
    let prefix: String
    let objects: [S3Page.Object]

    /// - Throws: why they cannot all be listed.
    init(_ prefix: String, in client: S3Client, until deadline: Instant) async throws(AWSFailure) {
        var objects: [S3Page.Object] = []
        try await client.list(prefix, until: deadline) { page throws(AWSFailure) in
            objects += page.objects
            guard objects.count <= Self.maxObjects else {
                let remedy = "upload archives, as pg_basebackup --format=tar makes them"
                throw AWSFailure("\(prefix) has more than \(Self.maxObjects) objects: \(remedy)")
            }
            return true
        }
        (self.prefix, self.objects) = (prefix, objects)
    }

    /// Whether the manifest was uploaded before other files, so that it does not prove that all are there.
    var isOutOfOrder: Bool {
        manifest.map { manifest in objects.contains { $0.modified > manifest.modified } } ?? false
    }

    private var manifest: S3Page.Object? { objects.first { $0.key == prefix + BackupManifest.name } }

    /// `nil` while it is incomplete, or must first be restored from an archive.
    func backup(
        _ name: String,
        at now: Timestamp,
        _ client: S3Client,
        until deadline: Instant
    ) async throws(AWSFailure) -> Backup? {
        let times = objects.map(\.modified)
        guard let begin = times.min(), let end = times.max(), !objects.contains(where: \.isInGlacier) else {
            return nil
        }
        var backup = Backup(name: name, begin: begin, end: end, bytes: objects.reduce(0) { $0 + $1.bytes })
        let sums = objects.first { $0.key == prefix + Backup.sums }
        backup.isDirectory = true
        backup.hasSums = sums != nil
        let isDatabase = objects.contains { Backup.isOfDatabase($0.key.dropFirst(prefix.count)) }
        guard let manifest else {
            // Only the checksums show that no file is missing. A large file appears when all of it is there.
            let pause = sums?.modified == end ? Backup.settled : Backup.unchanging
            return isDatabase || now - end < pause ? nil : backup
        }
        guard isDatabase, !isOutOfOrder, let content = try await read(manifest, client, until: deadline) else {
            return nil
        }
        (backup.begin, backup.log) = (content.begin, content.log)
        if content.isIncremental { backup.kind = .incremental(since: try await predecessor(client, until: deadline)) }
        return backup
    }

    /// Where the predecessor of this incremental backup began; `nil` if its label is compressed.
    private func predecessor(_ client: S3Client, until deadline: Instant) async throws(AWSFailure) -> Backup.Log? {
        let labels = Backup.Log.labels.compactMap { name in objects.first { $0.key == prefix + name } }
        guard let label = labels.first(where: { $0.bytes > 0 }) else { return nil }
        let text = try await client.read(label.key, 0..<min(label.bytes, Self.maxLabelLength), until: deadline)
        return Backup.Log(before: String(decoding: text, as: UTF8.self))
    }

    /// `nil` for a label without that, or one that must first be restored from an archive.
    private func read(
        _ manifest: S3Page.Object,
        _ client: S3Client,
        until deadline: Instant
    ) async throws(AWSFailure) -> BackupManifest? {
        do throws(AWSFailure) { return try await content(of: manifest, client, until: deadline) } catch {
            guard error.isArchived else { throw error }
            return nil
        }
    }

    private func content(
        of manifest: S3Page.Object,
        _ client: S3Client,
        until deadline: Instant
    ) async throws(AWSFailure) -> BackupManifest? {
        let (size, tail) = (manifest.bytes, Int64(BackupManifest.tail))
        guard size > 0 else { return nil }
        let end = try await client.read(manifest.key, max(0, size - tail)..<size, until: deadline)
        var (lines, offset) = (LineCutter(), Int64(0))
        while offset < size {
            let next = min(offset + Self.piece, size)
            let piece = try await client.read(manifest.key, offset..<next, until: deadline)
            if let (begin, isIncremental) = BackupManifest.begin(in: lines.cut(piece)) {
                return BackupManifest(begin: begin, isIncremental: isIncremental, end: end)
            }
            offset = next
        }
        return nil
    }

    private static let piece: Int64 = 65_536
    private static let maxLabelLength: Int64 = 4096
    private static let maxObjects = 200_000
}
