import BackupStorage
import Driver
import AWS
import AgentFile
import Domain
import HTTP
import Host
import Ports
import Synchronization

/// Backups in a bucket. It remembers the archived WAL, and the backups that no longer change.
final class BucketBackups: BackupScanner {
    private struct Memory {
        var known: [String: (backups: [Backup], seen: Timestamp)] = [:]
        var log = BucketWAL()
    }

    private let layout: BackupLayout
    private let bucket: BucketStore
    /// The prefix of the archived WAL; `nil` if there is none.
    private let log: String?
    private let clock = SystemTime()
    private let memory = Mutex(Memory())

    init(_ layout: BackupLayout, in definition: BackupDefinition.Bucket, over web: WebClient) {
        (self.layout, bucket, log) = (layout, BucketStore(definition, over: web), definition.own.logFolder)
    }

    var store: any BackupStore { bucket }
    private var prefix: String { bucket.prefix }

    func files(of backup: Backup, until deadline: Instant) async throws(BackupFault) -> [String: StoredFile] {
        try await bucket.asking(until: deadline) {
            (client: S3Client) async throws(AWSFailure) -> [String: StoredFile] in
            let folder = try await BucketFolder("\(prefix)\(backup.name)/", in: client)
            return folder.objects.files(below: prefix).reduce(into: [:]) {
                $0[String($1.key.dropFirst(folder.prefix.count))] = $1
            }
        }
    }

    func scan(at now: Timestamp, within limit: Duration) async throws(BackupFault) -> StoreListing {
        try await bucket.asking(until: clock.instant + limit) { client async throws(AWSFailure) in
            try await listing(at: now, client)
        }
    }

    private func listing(at now: Timestamp, _ client: S3Client) async throws(AWSFailure) -> StoreListing {
        // What was read before the timeout speeds up the next scan.
        var memory = memory.withLock { $0 }
        defer { self.memory.withLock { $0 = memory } }
        let entries = try await entries(client)
        let folders: Set<String> = Set(entries.folders)
        memory.known = memory.known.filter { folders.contains($0.key) }
        // Their objects may have been removed since, or moved to Glacier, so each scan checks another one again.
        if let next = memory.known.min(by: { $0.value.seen < $1.value.seen })?.key { memory.known[next] = nil }
        var listing = StoreListing(backups: entries.files)
        for name in entries.folders {
            if let known = memory.known[name] {
                listing.backups += known.backups
                continue
            }
            let folder = try await BucketFolder("\(prefix)\(name)/", in: client)
            let found: [Backup] = try await backups(in: folder, at: now)
            listing.backups += found
            guard let end = found.map(\.end).max(), found.allSatisfy({ $0.condition == .unread }) else { continue }
            // The folder of a day stops growing, unlike that of a year or a database.
            let isPast: Bool = BackupLayout.isDated(name) && now - end >= CommandLimits.day
            if isPast || found[0].name == name && now - end >= Backup.unchanging { memory.known[name] = (found, now) }
        }
        guard let log else { return listing }
        try await memory.log.refresh(for: listing.backups.compactMap(\.log), below: log, client)
        listing.wal = memory.log.files
        return listing
    }

    private func backups(in folder: BucketFolder, at now: Timestamp) async throws(AWSFailure) -> [Backup] {
        let name = String(folder.prefix.dropFirst(prefix.count).dropLast())
        let entries: [String: [S3Page.Object]] = Dictionary(grouping: folder.objects) {
            String($0.key.dropFirst(folder.prefix.count).prefix { $0 != "/" })
        }
        if layout.isOneBackup(entries.keys) {
            guard layout.matches(name) else { return [] }
            return [try await folder.backup(name, at: now)].compactMap(\.self)
        }
        var found: [Backup] = []
        for (entry, objects) in entries {
            let key: String = folder.prefix + entry
            found += backups(among: objects.filter { $0.key == key })
            let inner = BucketFolder(
                client: folder.client,
                prefix: "\(key)/",
                objects: objects.filter { $0.key != key }
            )
            guard !inner.objects.isEmpty, layout.enters("\(name)/\(entry)") else { continue }
            found += try await backups(in: inner, at: now)
        }
        return found
    }

    private func backups(among objects: [S3Page.Object]) -> [Backup] {
        objects.files(below: prefix).filter { layout.admits(file: $0.name) }.map {
            Backup(name: $0.name, begin: $0.modified, end: $0.modified, bytes: $0.bytes)
        }
    }

    /// The top-level objects that match. An object appears all at once, so each is complete.
    private func entries(_ client: S3Client) async throws(AWSFailure) -> (files: [Backup], folders: [String]) {
        var (files, folders) = ([Backup](), [String]())
        try await client.list(prefix, by: "/") { page throws(AWSFailure) in
            files += backups(among: page.objects)
            folders += page.prefixes.filter { log?.hasPrefix($0) != true }
                .map { String($0.dropFirst(prefix.count).dropLast()) }
                .filter(layout.enters)
            guard files.count + folders.count <= BackupFacts.maxListed else {
                throw AWSFailure("there are more than \(BackupFacts.maxListed) backups: remove old ones")
            }
            return true
        }
        return (files, folders)
    }

    func fetch(_ backup: Backup, wal: [StoredFile], into copy: CopyDirectory) async throws(PortError) -> ReadableBackup
    {
        let (user, scratch): (String, String) = (copy.definition.owner, copy.path)
        guard let owner = Account(name: user) else {
            throw PortError(.rejected, "there is no user \(user) on this host")
        }
        let client: S3Client = bucket.client(until: clock.instant + CommandLimits.day)
        let readable = ReadableBackup(path: "\(scratch)/fetched", log: log.map { _ in "\(scratch)/archive" })
        do {
            let prefix = "\(self.prefix)\(backup.name)/"
            let folder = try await BucketFolder(prefix, in: client)
            var files: [FetchedFile] = folder.objects.compactMap { object in
                guard let name = FetchedFile.name(of: object.key, below: prefix) else { return nil }
                return FetchedFile(key: object.key, bytes: object.bytes, path: "\(readable.path)/\(name)")
            }
            if !backup.isDirectory {
                files = [FetchedFile(key: self.prefix + backup.name, bytes: backup.bytes, path: readable.path)]
            }
            if let log = readable.log {
                files += wal.map { FetchedFile(key: $0.key, bytes: $0.bytes, path: "\(log)/\($0.name)") }
            }
            try await BucketFetch(client: client, owner: owner, print: copy.print).run(files)
        } catch {
            let failure: AWSFailure = error as? AWSFailure ?? AWSFailure("\(error)")
            throw PortError(failure.isTransient ? .unavailable : .rejected, "\(bucket): \(failure.message)")
        }
        return readable
    }
}

/// The objects below one prefix.
struct BucketFolder {
    let client: S3Client
    let prefix: String
    let objects: [S3Page.Object]
}

extension BucketFolder {
    /// - Throws: why they cannot all be listed.
    init(_ prefix: String, in client: S3Client) async throws(AWSFailure) {
        var objects: [S3Page.Object] = []
        try await client.list(prefix) { page throws(AWSFailure) in
            objects += page.objects
            guard objects.count <= Self.maxObjects else {
                let remedy = "upload archives, as pg_basebackup --format=tar makes them"
                throw AWSFailure("\(prefix) has more than \(Self.maxObjects) objects: \(remedy)")
            }
            return true
        }
        (self.client, self.prefix, self.objects) = (client, prefix, objects)
    }

    /// `nil` if it has no objects.
    func backup(_ name: String, at now: Timestamp) async throws(AWSFailure) -> Backup? {
        let times = objects.map(\.modified)
        guard let begin = times.min(), let end = times.max() else {
            return nil
        }
        var backup = Backup(name: name, begin: begin, end: end, bytes: objects.reduce(0) { $0 + $1.bytes })
        let sums = objects.first { $0.key == prefix + Backup.sums }
        backup.isDirectory = true
        backup.hasSums = sums != nil
        func unfinished(_ reason: String) -> Backup {
            backup.condition = .unfinished(reason, settles: nil)
            return backup
        }
        if objects.contains(where: \.isInGlacier) { return unfinished("it must first be restored from Glacier") }
        let names: [String] = objects.map { String($0.key.dropFirst(prefix.count)) }
        let isDatabase: Bool = names.contains(where: Backup.isOfDatabase)
        guard let manifest = objects.first(where: { $0.key == prefix + BackupManifest.name }) else {
            if isDatabase {
                backup.condition = Backup.lackOfManifest(among: names)
                return backup
            }
            // Only the checksums show that no file is missing. A large file appears when all of it is there.
            let pause = sums?.modified == end ? BackupFacts.settling : Backup.unchanging
            guard now - end < pause else { return backup }
            guard names.contains(Dump.contents) else { return unfinished("more of its files may follow") }
            backup.settles = end + pause
            return backup
        }
        // A manifest that was uploaded before other files does not prove that all are there.
        let isOutOfOrder: Bool = objects.contains { $0.modified > manifest.modified && !$0.key.isSidecar }
        guard isDatabase, !isOutOfOrder else { return unfinished("its \(BackupManifest.name) was not uploaded last") }
        guard let content = try await read(manifest) else {
            return unfinished("its \(BackupManifest.name) cannot be read")
        }
        (backup.begin, backup.log) = (content.begin, content.log)
        if content.isIncremental { backup.kind = .incremental(since: try await predecessor()) }
        return backup
    }

    /// Where the predecessor of this incremental backup began; `nil` if its label is compressed.
    private func predecessor() async throws(AWSFailure) -> Backup.Log? {
        let labels = Backup.Log.labels.compactMap { name in objects.first { $0.key == prefix + name } }
        guard let label = labels.first(where: { $0.bytes > 0 }) else { return nil }
        let text = try await client.read(label.key, 0..<min(label.bytes, Self.maxLabelLength))
        return Backup.Log(before: String(decoding: text, as: UTF8.self))
    }

    /// `nil` for a label without that, or one that must first be restored from an archive.
    private func read(_ manifest: S3Page.Object) async throws(AWSFailure) -> BackupManifest? {
        let (size, tail) = (manifest.bytes, Int64(BackupManifest.tail))
        guard size > 0 else { return nil }
        do throws(AWSFailure) {
            let end = try await client.read(manifest.key, max(0, size - tail)..<size)
            var (lines, offset) = (LineCutter(), Int64(0))
            while offset < size {
                let next = min(offset + Self.piece, size)
                let piece = try await client.read(manifest.key, offset..<next)
                if let (begin, isIncremental) = BackupManifest.begin(in: lines.cut(piece)) {
                    return BackupManifest(begin: begin, isIncremental: isIncremental, end: end)
                }
                offset = next
            }
        } catch {
            guard error.isArchived else { throw error }
        }
        return nil
    }

    private static let piece: Int64 = 65_536
    private static let maxLabelLength: Int64 = 4096
    private static let maxObjects = 200_000
}
