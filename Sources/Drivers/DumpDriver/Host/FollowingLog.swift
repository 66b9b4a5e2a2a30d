import Domain
import Driver
import FileDriver
import Host
import Ports

/// The archived log that continues a physical backup or a dump.
struct FollowingLog {
    private let stored: ResticBackup
    /// The latest moment whose data the backup may have.
    private let cut: Timestamp

    /// `nil` for a dump without a position in the log.
    init?(_ stored: ResticBackup) {
        guard let cut = (stored[ServerSite.cutKey] ?? stored[ServerSite.snapshotKey]).flatMap({ Timestamp($0) }) else {
            return nil
        }
        (self.stored, self.cut) = (stored, cut)
    }

    /// With a log, the backup is restored to any time from its cut on.
    func describe(_ facts: inout BackupFacts, in log: ArchivedLog) {
        let chain: [ArchivedLog.Batch] = chain(in: log)
        guard !chain.isEmpty else { return }
        facts.space = chain.reduce(facts.space ?? 0) { $0 + min($1.bytes, 1 << 48) * 2 }
        (facts.point.time, facts.point.ended) = (cut, cut)
        facts.point.until = chain.last?.until
    }

    /// Empty unless it reaches the cut.
    private func chain(in log: ArchivedLog) -> [ArchivedLog.Batch] {
        let chain: [ArchivedLog.Batch] = stored[ArchivedLog.startKey].map(log.chain) ?? []
        return chain.last?.until ?? cut > cut ? chain : []
    }

    /// Returns the files in order. `known` are the batches from which the time was selected.
    func fetch(_ request: RestoreRequest, among known: [ResticBackup], from restic: Restic, into work: Directory) async
        -> Result<[String], PortError>
    {
        let reaches: Timestamp = request.selection.reaches
        guard reaches > cut else { return .success([]) }
        do throws(PortError) {
            let chain: [ArchivedLog.Batch] = chain(in: ArchivedLog(known))
            guard let last = chain.firstIndex(where: { $0.until >= reaches }) else {
                throw PortError(
                    .rejected,
                    "the log after \(stored.name) no longer reaches \(reaches); choose another time"
                )
            }
            let target: Directory = work.appending("archive")
            try await BackupTool.run("mkdir", "-m", "711", "--", work.path)
            try await BackupTool.run("mkdir", "-m", "700", "--", target.path)
            var paths: [String] = []
            for batch in chain[...last] {
                guard let part = known.first(where: { $0.name == batch.name })?.parts.first else { continue }
                try await restic.restore(part, into: target.path)
                paths += batch.marks.compactMap { mark in
                    part.paths.first { mark.hasPrefix("\($0.lastPathPart)@") }.map { target.path + $0 }
                }
            }
            return .success(paths.unique)
        } catch {
            return .failure(error)
        }
    }
}

extension RestoreRequest {
    /// Where a replay stops; `nil` at the end of the log.
    var replayEnd: Timestamp? { selection.reaches < selection.point.latest ? selection.reaches : nil }
}

extension ServerSite {
    /// The fact of a dump that names its position in the log: the time after which it has no commit.
    package static let snapshotKey: String = "snapshot"
}
