import AWS
import Domain
import Host
import Ports

extension BucketBackups {
    func fetch(
        _ backup: Backup,
        _ archive: LogArchive?,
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
            if let log = readable.log, let prefix = self.log {
                let segments = try await segments(for: backup, archive, below: prefix, until: deadline)
                files += segments.compactMap { FetchedFile($0, below: prefix, in: log) }
            }
            try await BucketFetch(client: client, owner: owner, deadline: deadline, print: print).run(files)
        } catch {
            throw PortError(error.isPassing ? .unavailable : .rejected, "\(description): \(error.message)")
        }
        return readable
    }

    /// The log that a restore from the backup needs: everything from its first to its last segment.
    private func segments(
        for backup: Backup,
        _ archive: LogArchive?,
        below prefix: String,
        until deadline: Instant
    ) async throws(AWSFailure) -> [S3Page.Object] {
        guard let log = backup.log, let archive, let last = archive.run(from: log).last.map(archive.name) else {
            return []
        }
        let first = archive.name(of: archive.segment(at: log))
        var objects: [S3Page.Object] = []
        // A name without its last digit sorts before all names that begin with it.
        try await client.list(prefix, after: prefix + first.dropLast(), until: deadline) { page throws(AWSFailure) in
            objects += page.objects.filter { object in
                let name = String(object.key.dropFirst(prefix.count))
                let isNeeded = LogArchive.isSegment(name) || LogArchive.timeline(ofHistory: name) != nil
                return isNeeded && name >= first && name <= last
            }
            return (page.objects.last?.key ?? "") < prefix + last
        }
        return objects
    }

}
