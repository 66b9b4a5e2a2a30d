import AWS
import Domain
import PostgreSQL

/// Reads the names of an archived log in a bucket.
struct BucketLogReader {
    struct Page {
        var segments: [(segment: LogArchive.Segment, archived: Timestamp)]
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
        from start: LogArchive.Segment,
        _ take: (Page) async throws(AWSFailure) -> Bool
    ) async throws(AWSFailure) {
        // A list begins after a key. No log begins with segment 0.
        let before = LogArchive.Segment(timeline: start.timeline, number: max(start.number, 1) - 1)
        let key = prefix + before.name(segmentBytes: segmentBytes)
        try await client.list(prefix, after: key, until: deadline) { page throws(AWSFailure) in
            let files = page.objects.map { (name: String($0.key.dropFirst(prefix.count)), object: $0) }
            let segments = files.compactMap { file in
                // A segment of another size was not archived completely.
                file.object.bytes != Int64(segmentBytes) || file.object.isInGlacier
                    ? nil : LogArchive.Segment(file.name, segmentBytes: segmentBytes).map { ($0, file.object.modified) }
            }
            let histories = files.compactMap { name, object in
                LogArchive.timeline(ofHistory: name).map { (timeline: $0, file: object) }
            }
            return try await take(Page(segments: segments, histories: histories, isLast: page.next == nil))
        }
    }

    /// `nil` for objects that are too long for a history, or archived.
    func history(in file: S3Page.Object) async throws(AWSFailure) -> TimelineHistory? {
        guard (1...Self.longestHistory).contains(file.bytes) else { return nil }
        do throws(AWSFailure) {
            let text = try await client.read(file.key, 0..<file.bytes, until: deadline)
            return TimelineHistory(String(decoding: text, as: UTF8.self))
        } catch {
            guard error.isArchived else { throw error }
            return nil
        }
    }

    private static let longestHistory: Int64 = 65_536
}
