import Domain
import PostgreSQL

/// The archived WAL of a server, by the names of its segments (PostgreSQL 15, 70.2.4 and 26.3).
struct WALArchive: Hashable, Sendable {
    struct Segment: Hashable, Comparable, Sendable {
        var timeline: Int
        /// Counted from the beginning of the WAL, on any timeline.
        var number: UInt64

        /// In the order of their names.
        static func < (left: Segment, right: Segment) -> Bool {
            (left.timeline, left.number) < (right.timeline, right.number)
        }
    }

    /// How far a restore can go from a position in the WAL.
    struct Run: Hashable, Sendable {
        /// The last segment that it can use; `nil` if even the first is missing.
        var last: Segment?
        /// The missing next segment, where later ones exist.
        var missing: Segment?
    }

    private let segments: Set<Segment>
    private let histories: [Int: TimelineHistory]
    private let segmentBytes: UInt64

    init(_ segments: Set<Segment>, _ histories: [Int: TimelineHistory], segmentBytes: UInt64) {
        (self.segments, self.histories, self.segmentBytes) = (segments, histories, segmentBytes)
    }

    /// From there on it uses the WAL of one timeline after the other, up to the newest that descends from this one. The
    /// server does the same when it recovers as far as it can (26.3.5, `recovery_target_timeline = 'latest'`).
    func run(from log: Backup.Log, to timeline: Int? = nil) -> Run {
        let path = path(from: log.timeline, to: timeline ?? timelines(after: log).last ?? log.timeline)
        func segment(_ number: UInt64) -> Segment {
            // The segment in which a timeline ends belongs to the next timeline, which has a copy of its beginning.
            let timeline = path.first { number < $0.end }?.timeline ?? log.timeline
            return Segment(timeline: timeline, number: number)
        }
        var number = Segment(at: log, segmentBytes: segmentBytes).number
        var run = Run()
        while segments.contains(segment(number)) {
            run.last = segment(number)
            number += 1
        }
        let isMore = segments.contains { $0.number > number && $0 == segment($0.number) }
        if isMore { run.missing = segment(number) }
        return run
    }

    /// The timelines that a backup can be rolled forward to, in ascending order. One that forked before the backup
    /// ended, as after a restore, is not among them.
    func timelines(after log: Backup.Log) -> [Int] {
        let end = log.end ?? log.start
        let later = histories.filter { timeline, history in
            timeline > log.timeline && history.end(of: log.timeline).map { $0 >= end } ?? false
        }
        return [log.timeline] + later.keys.sorted()
    }

    /// Whether the later timeline lacks archived segments of the earlier one, as after a restore to an earlier time.
    func abandons(_ earlier: Int, for later: Int) -> Bool {
        guard let fork = histories[later]?.end(of: earlier) else { return true }
        return segments.contains { $0.timeline == earlier && $0.number > fork.bytes / segmentBytes }
    }

    /// Whether it has neither that segment nor a later one.
    func ends(before segment: Segment) -> Bool { segments.allSatisfy { $0 < segment } }

    /// The first and the last segment of each timeline.
    var extents: [Int: ClosedRange<Segment>] {
        segments.reduce(into: [:]) { extents, segment in
            let known = extents[segment.timeline] ?? segment...segment
            extents[segment.timeline] = min(known.lowerBound, segment)...max(known.upperBound, segment)
        }
    }

    /// The timelines from one to another, and the segment before which each ends.
    private func path(from first: Int, to last: Int) -> [(timeline: Int, end: UInt64)] {
        let left = (first..<last).compactMap { timeline in
            histories[last]?.end(of: timeline).map { (timeline: timeline, end: $0.bytes / segmentBytes) }
        }
        return left + [(last, .max)]
    }

    func name(of segment: Segment) -> String { segment.name(segmentBytes: segmentBytes) }

    /// The segment in which a restore begins.
    func segment(at log: Backup.Log) -> Segment { Segment(at: log, segmentBytes: segmentBytes) }

    func segment(named name: String) -> Segment? { Segment(name, segmentBytes: segmentBytes) }

    /// Where the segment begins.
    func start(of segment: Segment) -> LogPosition { LogPosition(bytes: segment.number * segmentBytes) }

    /// The sizes that a segment may have (PostgreSQL 15, `initdb --wal-segsize`).
    static let segmentSizes = Set((20...30).map { Int64(1) << $0 })

    /// The name of a timeline's history file.
    static func history(of timeline: Int) -> String {
        // It begins like the names of the timeline's segments, regardless of the segment size.
        "\(Segment(timeline: timeline, number: 0).name(segmentBytes: 1 << 24).prefix(8)).history"
    }

    /// The timeline whose history file has that name; `nil` for other files.
    static func timeline(ofHistory name: String) -> Int? {
        name.hasSuffix(".history") ? Int(name.dropLast(".history".count), radix: 16) : nil
    }

    /// Whether it is the name of a segment: 24 digits. Labels, and files that a promotion interrupted, have a suffix.
    static func isSegment(_ name: String) -> Bool {
        name.utf8.count == 24 && name.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x41...0x46).contains($0) }
    }
}

extension WALArchive.Segment {
    /// The one in which a restore begins.
    init(at log: Backup.Log, segmentBytes: UInt64) {
        self.init(timeline: log.timeline, number: log.start.bytes / segmentBytes)
    }

    func name(segmentBytes: UInt64) -> String {
        LogPosition(bytes: number * segmentBytes).segment(of: segmentBytes, on: timeline)
    }

    /// `nil` for the name of another file.
    init?(_ name: String, segmentBytes: UInt64) {
        guard WALArchive.isSegment(name) else { return nil }
        let perLog = (UInt64(1) << 32) / segmentBytes
        let parts = [0, 8, 16].compactMap { UInt64(name.dropFirst($0).prefix(8), radix: 16) }
        guard parts.count == 3, parts[2] < perLog else { return nil }
        timeline = Int(parts[0])
        number = parts[1] * perLog + parts[2]
    }
}
