import AWS
import BackupStorage
import Domain
import PostgreSQL

/// The needed part of the archived WAL in a bucket. It may have 100,000 segments, so only parts that may have changed
/// are read again: the end of each timeline, its gaps, and its beginning, where old segments are removed.
struct BucketWAL {
    /// In the order of their names.
    private var entries: [StoredFile] = []
    /// That of the oldest backup's timeline, which sorts before ``beginning``.
    private var firstHistory: [StoredFile] = []
    /// The names before it are unknown.
    private var beginning: String?

    var files: [StoredFile] { firstHistory + entries }

    /// Reads what may have changed.
    ///
    /// - Parameters:
    ///   - logs: the WAL that the backups need; anything older is skipped.
    ///   - prefix: the common beginning of the segments' keys.
    ///   - client: asks the bucket.
    /// - Throws: why it is unknown. What was read is kept.
    mutating func refresh(for logs: [Backup.Log], below prefix: String, _ client: S3Client) async throws(AWSFailure) {
        guard let oldest = logs.min(by: { ($0.timeline, $0.start) < ($1.timeline, $1.start) }) else { return }
        // So much of a name does not depend on the size of segments.
        let first = String(oldest.start.segment(of: 1 << 24, on: oldest.timeline).prefix(16))
        if oldest.timeline > 1, first != beginning || firstHistory.isEmpty {
            let key: String = prefix + WALArchive.history(of: oldest.timeline)
            firstHistory = try await BucketFolder(key, in: client).objects.files(below: prefix)
        }
        // An older backup than all before has appeared.
        if let beginning, first < beginning { entries = [] }
        beginning = first
        entries.removeSubrange(..<index(after: first))
        let names: [String] = entries.map(\.name).filter { WALFileName($0)?.isSegment == true }
        let breaks: [(String, String)] = zip(names, names.dropFirst()).filter { !Self.follows($1, $0) }
        let gaps: [String] = breaks.filter { $0.prefix(8) == $1.prefix(8) }.suffix(Self.maxHoles).map(\.0)
        let ends: [String] = breaks.filter { $0.prefix(8) != $1.prefix(8) }.suffix(Self.maxTimelines).map(\.0)
        let starts: [String] = [[first], gaps, ends, Array(names.suffix(1))].flatMap(\.self)
        for (position, name) in starts.enumerated() {
            var start: String = name
            try await client.list(prefix, after: prefix + name) { page throws(AWSFailure) in
                let last: String = page.objects.last.map { String($0.key.dropFirst(prefix.count)) } ?? start
                let (begin, end): (Int, Int) = (
                    index(after: start), page.next == nil ? entries.count : index(after: last)
                )
                entries.replaceSubrange(begin..<max(begin, end), with: page.objects.files(below: prefix))
                start = last
                guard entries.count <= Self.maxSegments else {
                    let remedy: String = "make backups more often, or remove old ones"
                    throw AWSFailure("more than \(Self.maxSegments) WAL segments since the oldest backup: \(remedy)")
                }
                // It goes on until it meets known names.
                return position == starts.count - 1 || begin == end
            }
        }
    }

    /// Whether no segment is missing between the two, for some size of segments.
    private static func follows(_ later: String, _ earlier: String) -> Bool {
        func parts(_ name: String) -> [Int] { [0, 8, 16].map { Int(name.dropFirst($0).prefix(8), radix: 16) ?? 0 } }
        let (old, new): ([Int], [Int]) = (parts(earlier), parts(later))
        if new == old || new == [old[0], old[1], old[2] + 1] { return true }
        return new == [old[0], old[1] + 1, 0] && (old[2] + 1).nonzeroBitCount == 1
    }

    private func index(after name: String) -> Int {
        var (low, high): (Int, Int) = (0, entries.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if entries[middle].name <= name { low = middle + 1 } else { high = middle }
        }
        return low
    }

    private static let maxHoles: Int = 3
    /// Each test server that has archived adds one after production's.
    private static let maxTimelines: Int = 32
    private static let maxSegments: Int = 500_000
}
