import AWS
import Domain
import PostgreSQL

/// The needed part of the archived WAL in a bucket. It may have 100,000 segments, so only parts that may have changed
/// are read again: its end, its gaps, and its beginning, where old segments are removed.
struct BucketWAL {
    private struct Entry {
        var segment: WALArchive.Segment
        var archived: Timestamp
    }

    /// In the order of the names of their files.
    private var entries: [Entry] = []
    private var histories: [Int: TimelineHistory] = [:]
    private var segmentBytes: UInt64?
    /// The WAL before it is unknown.
    private var beginning: WALArchive.Segment?

    /// `nil` while there is none.
    var archive: WALArchive? {
        guard let segmentBytes, !entries.isEmpty else { return nil }
        return WALArchive(Set(entries.map(\.segment)), histories, segmentBytes: segmentBytes)
    }

    /// When a segment was archived.
    func time(of segment: WALArchive.Segment) -> Timestamp? {
        let index = index(of: segment)
        return index < entries.count && entries[index].segment == segment ? entries[index].archived : nil
    }

    /// Reads what may have changed.
    ///
    /// - Parameters:
    ///   - logs: the WAL that the backups need; anything older is skipped.
    ///   - prefix: the common beginning of the segments' keys.
    ///   - client: asks the bucket.
    ///   - deadline: when to give up.
    /// - Throws: why it is unknown. What was read is kept.
    mutating func refresh(
        for logs: [Backup.Log],
        below prefix: String,
        _ client: S3Client,
        until deadline: Instant
    ) async throws(AWSFailure) {
        if segmentBytes == nil { segmentBytes = try await Self.segmentBytes(below: prefix, client, until: deadline) }
        guard let segmentBytes else { return }
        guard let first = logs.map({ WALArchive.Segment(at: $0, segmentBytes: segmentBytes) }).min() else { return }
        // An older backup than all before has appeared.
        if let beginning, first < beginning { entries = [] }
        beginning = first
        entries.removeSubrange(..<index(of: first))
        let reader = BucketWALReader(prefix: prefix, segmentBytes: segmentBytes, client: client, deadline: deadline)
        guard let last = entries.last?.segment else { return try await read(from: first, reader, isToEnd: true) }
        try await read(from: first, reader, isToEnd: false)
        for hole in holes.suffix(Self.maxHoles) { try await read(from: hole, reader, isToEnd: false) }
        try await read(from: last.next, reader, isToEnd: true)
    }

    /// Reads one page from there on, or all of them, and replaces what was known.
    private mutating func read(
        from start: WALArchive.Segment,
        _ reader: BucketWALReader,
        isToEnd: Bool
    ) async throws(AWSFailure) {
        var start = start
        try await reader.read(from: start) { page throws(AWSFailure) in
            let found = page.segments.map { Entry(segment: $0.segment, archived: $0.archived) }
            let begin = index(of: start)
            let end = page.isLast ? entries.count : found.last.map { index(of: $0.segment.next) } ?? begin
            entries.replaceSubrange(begin..<max(end, begin), with: found)
            start = found.last?.segment.next ?? start
            for (timeline, file) in page.histories where histories[timeline] == nil {
                histories[timeline] = try await reader.history(in: file)
            }
            guard entries.count <= Self.maxSegments else {
                let remedy = "make backups more often, or remove old ones"
                throw AWSFailure("more than \(Self.maxSegments) WAL segments since the oldest backup: \(remedy)")
            }
            return isToEnd
        }
    }

    /// The missing segments, the first of each gap.
    private var holes: [WALArchive.Segment] {
        zip(entries, entries.dropFirst()).compactMap { before, after in
            after.segment.number == before.segment.number + 1 ? nil : before.segment.next
        }
    }

    /// The index of the first that is not before it.
    private func index(of segment: WALArchive.Segment) -> Int {
        var (low, high) = (0, entries.count)
        while low < high {
            let middle = (low + high) / 2
            if entries[middle].segment < segment { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// The first segment decides.
    private static func segmentBytes(
        below prefix: String,
        _ client: S3Client,
        until deadline: Instant
    ) async throws(AWSFailure) -> UInt64? {
        var bytes: UInt64?
        try await client.list(prefix, until: deadline) { page throws(AWSFailure) in
            bytes = page.objects.first { object in
                WALArchive.isSegment(String(object.key.dropFirst(prefix.count)))
                    && WALArchive.segmentSizes.contains(object.bytes)
            }.map { UInt64($0.bytes) }
            return bytes == nil
        }
        return bytes
    }

    private static let maxHoles = 3
    private static let maxSegments = 500_000
}

/// Reads the names of archived WAL files in a bucket.
struct BucketWALReader {
    struct Page {
        var segments: [(segment: WALArchive.Segment, archived: Timestamp)]
        var histories: [(timeline: Int, file: S3Page.Object)]
        /// No name comes after it.
        var isLast: Bool
    }

    let prefix: String
    let segmentBytes: UInt64
    let client: S3Client
    let deadline: Instant

    /// Reads page by page from a segment on, until `take` has enough.
    func read(
        from start: WALArchive.Segment,
        _ take: (Page) async throws(AWSFailure) -> Bool
    ) async throws(AWSFailure) {
        // A list begins after a key. No WAL begins with segment 0.
        let before = WALArchive.Segment(timeline: start.timeline, number: max(start.number, 1) - 1)
        let key = prefix + before.name(segmentBytes: segmentBytes)
        try await client.list(prefix, after: key, until: deadline) { page throws(AWSFailure) in
            let files = page.objects.map { (name: String($0.key.dropFirst(prefix.count)), object: $0) }
            let segments = files.compactMap { file in
                // A segment of another size was not archived completely.
                file.object.bytes != Int64(segmentBytes) || file.object.isInGlacier
                    ? nil : WALArchive.Segment(file.name, segmentBytes: segmentBytes).map { ($0, file.object.modified) }
            }
            let histories = files.compactMap { name, object in
                WALArchive.timeline(ofHistory: name).map { (timeline: $0, file: object) }
            }
            return try await take(Page(segments: segments, histories: histories, isLast: page.next == nil))
        }
    }

    /// `nil` for objects that are too long for a history, or archived.
    func history(in file: S3Page.Object) async throws(AWSFailure) -> TimelineHistory? {
        guard (1...Self.maxHistorySize).contains(file.bytes) else { return nil }
        do throws(AWSFailure) {
            let text = try await client.read(file.key, 0..<file.bytes, until: deadline)
            return TimelineHistory(String(decoding: text, as: UTF8.self))
        } catch {
            guard error.isArchived else { throw error }
            return nil
        }
    }

    private static let maxHistorySize: Int64 = 65_536
}
