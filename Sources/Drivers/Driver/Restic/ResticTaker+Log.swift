import Domain
import Host
import Ports

/// Archives the server's log beside the backups, and finds what retention no longer needs of it.
extension ResticTaker {
    /// Saves, lists and copies the batches of the log.
    var logTaker: ResticTaker { ResticTaker(definition, named: name.log, of: source, into: own) }

    package func archiveLog(as author: BackupAuthor, _ context: StepContext, confirm: Confirmation)
        async throws(PortError) -> Bool
    {
        let stored: (backups: [ResticBackup], log: [ResticBackup]) = try await own.backupsAndLog(
            of: name,
            within: Self.listingLimit
        )
        // The backup before the newest must reach it, so that no second between them is missing. One that a fast clock
        // has dated ahead is not the newest.
        let now: Timestamp = SystemTime().wall
        let starts: [String?] = stored.backups.filter { $0.point != nil && $0.start <= now }.suffix(2).map {
            $0[ArchivedLog.startKey]
        }
        var log = ArchivedLog(stored.log)
        let rotation: Timestamp = SystemTime().wall
        let files: [LogFile] = try await source.rotateLog()
        for case let start? in starts {
            while let (batch, paths) = log.nextBatch(from: start, among: files, rotatedAt: rotation) {
                let content = ResticContent { (writer, _) async throws(PortError) in
                    try await writer.save(.paths(paths, excluding: []))
                    // restic skips a file that was gone before it began.
                    guard let purged = paths.first(where: { OpenFile(at: $0) == nil }) else { return batch.facts }
                    throw PortError(.unavailable, "\(purged) was deleted before it was archived")
                }
                _ = try await logTaker.save(as: author, context, confirm: confirm, isLog: true) { content }
                log.add(batch)
            }
        }
        guard case let newest?? = starts.last else { return false }
        return log.isCurrent(from: newest, with: files)
    }

    func unneededLog(in repository: Restic, of present: [ResticBackup], without expired: Set<String>)
        async throws(PortError) -> [ResticBackup]
    {
        guard !expired.isEmpty, present.contains(where: { $0[ArchivedLog.startKey] != nil }) else { return [] }
        return ArchivedLog.unneeded(try await logTaker.backups(in: repository), of: present, without: expired)
    }
}

extension ArchivedLog {
    /// The retention period starts from a later backup than any that expires. Earlier ones, such as monthly ones, are
    /// no longer rolled forward.
    static func unneeded(_ stored: [ResticBackup], of present: [ResticBackup], without expired: Set<String>)
        -> [ResticBackup]
    {
        guard let last = present.lastIndex(where: { expired.contains($0.name) && $0.point != nil }),
            let first = present[last...].dropFirst().first
        else { return [] }
        let log = ArchivedLog(stored)
        // The clock may have been set back.
        let linked: Set<String> = Set(
            present[last...].dropFirst().compactMap { $0[ArchivedLog.startKey] }.flatMap(log.chain).map(\.name)
        )
        return stored.filter { $0.start < first.start && !linked.contains($0.name) }
    }
}
