import AgentFile
import Domain
import Driver
import Ports

/// An entry of `restic snapshots --json`.
struct ResticSnapshot: Decodable {
    /// Since restic 0.17.
    struct Summary: Decodable {
        let start: String?
        let end: String?
        let files: UInt64?
        let bytes: UInt64?

        private enum CodingKeys: String, CodingKey {
            case start = "backup_start"
            case end = "backup_end"
            case files = "total_files_processed"
            case bytes = "total_bytes_processed"
        }
    }

    let id: String
    /// Its start, unless `--time` has set it.
    let time: String
    let paths: [String]
    let hostname: String?
    let tags: [String]?
    /// Set if it was tagged, rewritten or copied.
    let original: String?
    let summary: Summary?

    /// Only `--time` gives whole seconds. Other clocks then say nothing about its data.
    var hasMeasuredTime: Bool { time.contains(".") }

    func facts(about directory: [Substring]) throws(PortError) -> BackupFacts {
        guard let start = Timestamp(written: time) else {
            throw PortError(.rejected, "restic: snapshot \(id) has the invalid time \(time)")
        }
        var point = RecoveryPoint(backup: String(id.prefix(8)), time: start)
        let span: [Timestamp] = [summary?.start, summary?.end].compactMap { $0.flatMap { Timestamp(written: $0) } }
        if span.count == 2 { point.ended = max(start, hasMeasuredTime ? span[1] : start + (span[1] - span[0])) }
        // The summary covers all paths, as they were before any rewrite.
        if paths.map(\.pathSegments) == [directory], original == nil, let files = summary?.files,
            let bytes = summary?.bytes
        {
            point.bytes = Restic.size(files: files, bytes: bytes)
        }
        return BackupFacts(point)
    }
}

/// A summary of `restic ls --long` in UTC: a header, and lines of `MODE UID GID SIZE DATE TIME PATH`.
struct ResticListing {
    /// restic 0.14 exits with 0 if it cannot load the snapshot (restic issue 3951).
    private(set) var hasHeader: Bool = false
    private(set) var lastMessage: String = "no output"
    private(set) var space: UInt64 = 0
    private let root: [Substring]
    private let horizon: String?
    private var files: UInt64 = 0
    private var bytes: UInt64 = 0
    private var hasLinks: Bool = false
    private var newest: String = ""

    /// Modification times after `horizon`, a time in ISO 8601, are not from this backup's clock.
    init(of root: [Substring], horizon: String?) { (self.root, self.horizon) = (root, horizon) }

    var size: UInt64 { Restic.size(files: max(files, hasLinks ? 1 : 0), bytes: bytes) }

    /// The second of the last modification that it contains.
    var lastChange: Timestamp? { Timestamp(written: "\(newest)Z") }

    /// Returns whether the line is part of the listing.
    mutating func read(_ line: String) -> Bool {
        let fields: [Substring] = line.utf8.split(separator: UInt8(ascii: " "), maxSplits: 6).map { Substring($0) }
        if fields.count > 2, fields[0] == "snapshot", fields[2] == "of" {
            hasHeader = true
            return true
        }
        guard fields.count == 7, UInt32(fields[1]) != nil, let size = UInt64(fields[3]) else {
            lastMessage = line
            return false
        }
        guard fields[6].pathSegments.starts(with: root) else { return true }
        space.addEntry(ofSize: size)
        bytes.add(size)
        if fields[0].first == "L" { hasLinks = true } else if fields[0].first != "d" { files += 1 }
        if let horizon {
            let modified: String = "\(fields[4])T\(fields[5])"
            if modified > newest, modified < horizon { newest = modified }
        }
        return true
    }
}
