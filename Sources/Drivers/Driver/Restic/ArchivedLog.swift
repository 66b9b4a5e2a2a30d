import Domain
import Ports

/// One file of a server's log.
package struct LogFile: Hashable, Sendable {
    package let path: String
    /// Distinguishes it from every other file that has had its name. It contains no slash.
    package let mark: String
    /// Whether it is known to continue the file before it. After a restart, the server may have had unlogged writes.
    package let isContinuation: Bool
    package let modified: Timestamp
    package let bytes: UInt64

    package init(path: String, mark: String, isContinuation: Bool, modified: Timestamp, bytes: UInt64) {
        (self.path, self.mark, self.isContinuation) = (path, mark, isContinuation)
        (self.modified, self.bytes) = (modified, bytes)
    }
}

/// The log files in a repository, and the backups that they continue (safety contract, 3.16). It does no I/O.
///
/// A backup names the file that was open when it began. Each batch names its files, and the one that was open after
/// them. Only these links form a chain: neither the numbers of files nor their times do.
package struct ArchivedLog: Sendable {
    /// Files that were saved together.
    package struct Batch: Hashable, Sendable {
        package var name: String = ""
        package let marks: [String]
        /// `nil` if the log ends here.
        let next: String?
        /// It has every commit before this time.
        package let until: Timestamp
        package let bytes: UInt64
    }

    /// The fact of a backup that names its first file.
    package static let startKey: String = "log_from"

    /// For each file, the batch that leads furthest from it.
    private var best: [String: (batch: Batch, following: Int)] = [:]

    init(batches: [Batch]) { for batch in batches { add(batch) } }

    mutating func add(_ batch: Batch) {
        for (index, mark) in batch.marks.enumerated() {
            let following: Int = batch.marks.count - index
            if let known = best[mark], (known.following, known.batch.until) >= (following, batch.until) { continue }
            best[mark] = (batch, following)
        }
    }

    /// The batches that continue a file without a gap. The first may also have earlier files.
    package func chain(from start: String) -> [Batch] {
        var (chain, seen): ([Batch], Set<String>) = ([], [])
        var mark: String? = start
        while let current = mark, seen.insert(current).inserted, let batch = best[current]?.batch {
            chain.append(batch)
            mark = batch.next
        }
        return chain
    }

    /// Whether the chain from `start` has all of the server's files but the last, which is still open.
    func isCurrent(from start: String, with files: [LogFile]) -> Bool {
        files.last.map { $0.mark == chain(from: start).last?.next } ?? false
    }

    /// What extends the chain from `start`; `nil` if nothing does. The last of the server's `files` was opened at `rotation`.
    func nextBatch(from start: String, among files: [LogFile], rotatedAt rotation: Timestamp)
        -> (batch: Batch, paths: [String])?
    {
        let previous: Batch? = chain(from: start).last
        guard let wanted = previous == nil ? start : previous?.next,
            let first = files.dropLast().firstIndex(where: { $0.mark == wanted })
        else { return nil }
        var end: Int = first + 1
        while end < files.count - 1, files[end].isContinuation, end - first < Self.maxFiles { end += 1 }
        let isWhole: Bool = end == files.count - 1 && files[end].isContinuation
        let until: Timestamp = isWhole ? rotation : min(files[end - 1].modified, rotation)
        var chosen: ArraySlice<LogFile> = files[first..<end]
        // A restore opens the repository once for each batch, so a small one includes the last. restic stores no file twice.
        if let previous, previous.bytes < Self.maxRepeatedBytes, previous.marks.count + chosen.count <= Self.maxFiles,
            files[..<first].suffix(previous.marks.count).map(\.mark) == previous.marks
        {
            chosen = files[(first - previous.marks.count)..<end]
        }
        let batch = Batch(
            marks: chosen.map(\.mark),
            next: files[end].isContinuation ? files[end].mark : nil,
            until: max(until, previous?.until ?? until),
            bytes: chosen.reduce(0) { $0 &+ $1.bytes }
        )
        return (batch, chosen.map(\.path))
    }

    /// Every listing of the repository repeats their names.
    private static let maxFiles: Int = 24
    /// These are read again for each batch.
    private static let maxRepeatedBytes: UInt64 = 16 << 20
}

// MARK: In restic

extension ArchivedLog {
    /// A batch is stored like a backup of the set that ``BackupName/log`` names.
    package init(_ stored: [ResticBackup]) { self.init(batches: stored.compactMap { Batch($0) }) }
}

extension ArchivedLog.Batch {
    /// `nil` if it is incomplete, stale or altered.
    fileprivate init?(_ stored: ResticBackup) {
        guard let point = stored.point, stored.alteration == nil, let files = stored["files"],
            let until = stored["until"].flatMap({ Timestamp($0) })
        else { return nil }
        let marks: [String] = files.split(separator: "/").map { String($0) }
        self.init(name: stored.name, marks: marks, next: stored["next"], until: until, bytes: point.bytes ?? 0)
    }

    /// For its manifest.
    var facts: [String: String] {
        var facts: [String: String] = ["files": marks.joined(separator: "/"), "until": until.description]
        facts["next"] = next
        return facts
    }
}

extension BackupName {
    /// The set that has the archived log of this one.
    package var log: BackupName { BackupName("\(self)+log") }
}
