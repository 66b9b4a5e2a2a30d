import AWS
import Domain
import Host

/// The objects of one backup.
struct BucketFolder {
    let prefix: String
    let objects: [S3Page.Object]

    /// - Throws: why they cannot all be listed.
    init(_ prefix: String, in client: S3Client, until deadline: Instant) async throws(AWSFailure) {
        var objects: [S3Page.Object] = []
        try await client.list(prefix, until: deadline) { page throws(AWSFailure) in
            objects += page.objects
            guard objects.count <= Self.mostObjects else {
                let remedy = "upload archives, as pg_basebackup --format=tar makes them"
                throw AWSFailure("\(prefix) has more than \(Self.mostObjects) objects: \(remedy)")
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

    /// Where the predecessor of this incremental backup began; `nil` where its label is compressed.
    private func predecessor(_ client: S3Client, until deadline: Instant) async throws(AWSFailure) -> Backup.Log? {
        let labels = Backup.Log.labels.lazy.compactMap { name in objects.first { $0.key == prefix + name } }
        guard let label = labels.first(where: { $0.bytes > 0 }) else { return nil }
        let text = try await client.read(label.key, 0..<min(label.bytes, Self.longestLabel), until: deadline)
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
    private static let longestLabel: Int64 = 4096
    private static let mostObjects = 200_000
}
