import BackupStorage
import Domain
import PostgreSQL

/// The usable files of a WAL archive.
struct ArchivedWAL: Sendable {
    var segmentBytes: UInt64 = 16 << 20
    var segments: [WALArchive.Segment: StoredFile] = [:]
    var histories: [Int: (file: StoredFile, content: TimelineHistory)] = [:]
    /// The names of the segments in which standbys were promoted, which they archive as `NAME.partial`.
    var partials: Set<String> = []
    /// The highest timeline of any file, usable or not.
    var newestTimeline: Int = 0
    /// The cluster that has written it, if that is known.
    var system: UInt64?
    /// Why some files cannot be used, so that a restore would end early.
    var defect: String?
    /// Why files are left out that could add nothing to a restore.
    var omission: String?

    /// `nil` while there is no segment.
    func archive(without strays: Set<Int> = []) -> WALArchive? {
        guard !segments.isEmpty else { return nil }
        let own: [Int: TimelineHistory] = histories.filter { !strays.contains($0.key) }.mapValues(\.content)
        return WALArchive(Set(segments.keys), own, segmentBytes: segmentBytes)
    }

    mutating func noteIfPartial(_ name: String) {
        if name.dropFirst(24).hasPrefix(".partial") { partials.insert(String(name.prefix(24))) }
    }

    /// The timeline to restore instead of `old`, which the times of its files suggest for the target.
    ///
    /// Those times mislead after a failover: a former primary archives its last WAL when it returns, and a lost
    /// repository catches up then too. The new primary's timeline also has everything before the fork.
    func survivor(of old: Int, at target: Timestamp, among timelines: [Int]) -> Int {
        let forks: [(position: UInt64, timeline: Int)] = timelines.filter { $0 > old }.compactMap { timeline in
            histories[timeline]?.content.end(of: old).map { ($0.bytes, timeline) }
        }
        let furthest: UInt64? = forks.map(\.position).max()
        guard let (position, next) = forks.first(where: { $0.position == furthest }),
            let promotion = histories[next]?.file.modified, segments.keys.contains(where: { $0.timeline == next })
        else { return old }
        let fork = WALArchive.Segment(timeline: old, number: position / segmentBytes)
        let diverged: [Timestamp] = segments.filter { $0.key.timeline == old && $0.key >= fork }.map(\.value.modified)
        let timely: [Timestamp] = diverged.filter { $0 <= promotion }
        // A restore forks from WAL that is already archived, and leaves no partial segment.
        guard timely.isEmpty || partials.contains(fork.name(segmentBytes: segmentBytes)) else { return old }
        // The standby lagged, and the archive has the writes that it missed.
        if timely.contains(where: { $0 <= target }), timely.contains(where: { $0 >= target }) { return old }
        return survivor(of: next, at: target, among: timelines)
    }

    /// The history files, and the segments from one to another.
    func files(from start: Backup.Log, through last: WALArchive.Segment?) -> [StoredFile] {
        let first = WALArchive.Segment(at: start, segmentBytes: segmentBytes)
        let needed: [StoredFile] = segments.compactMap { segment, file in
            guard let last, segment >= first, segment <= last else { return nil }
            return segment.number >= first.number && segment.number <= last.number ? file : nil
        }
        return (needed + histories.values.map(\.file)).sorted { $0.name < $1.name }
    }
}

/// The name of a segment or history file in an archive, such as `00000002.history.gz`.
struct WALFileName {
    /// Its name in PostgreSQL.
    let stem: String
    let suffix: String

    /// `nil` for any other file, such as a backup label, a partial segment or a checksum.
    init?(_ name: String) {
        let length: Int = name.utf8.dropFirst(8).starts(with: ".history".utf8) ? 16 : 24
        stem = String(decoding: name.utf8.prefix(length), as: UTF8.self)
        suffix = String(decoding: name.utf8.dropFirst(length), as: UTF8.self)
        guard WALArchive.isSegment(stem) || WALArchive.timeline(ofHistory: stem) != nil else { return nil }
        if suffix.isEmpty { return }
        guard suffix.hasPrefix("."), suffix.allSatisfy({ $0 == "." || $0.isLetter || $0.isNumber }),
            suffix.split(separator: ".").allSatisfy({ $0.count <= 5 }), !Self.isAuxiliary(name)
        else { return nil }
    }

    var timeline: Int { Int(stem.prefix(8), radix: 16) ?? 0 }
    var isSegment: Bool { stem.utf8.count == 24 }

    /// Whether such a file is normal in an archive, and no restore needs it.
    static func isAuxiliary(_ name: String) -> Bool {
        !name.isVisibleBackup || name.isSidecar || name.hasPrefix("archive_status")
            || name.split(separator: ".").contains { ["backup", "partial", "tmp"].contains($0) }
    }
}

/// The beginning of a segment (PostgreSQL 15, `XLogLongPageHeaderData`).
struct WALHeader: Sendable {
    let system: UInt64
    let segmentBytes: UInt64

    init?(_ bytes: [UInt8]) {
        guard let system = bytes.number(at: 24, bytes: 8), let size = bytes.number(at: 32, bytes: 4),
            bytes[1] & 0xF0 == 0xD0, WALArchive.segmentSizes.contains(Int64(size))
        else { return nil }
        (self.system, segmentBytes) = (system, size)
    }
}

extension [UInt8] {
    /// A little-endian number.
    func number(at offset: Int, bytes: Int) -> UInt64? {
        guard offset + bytes <= count else { return nil }
        return self[offset..<offset + bytes].reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
