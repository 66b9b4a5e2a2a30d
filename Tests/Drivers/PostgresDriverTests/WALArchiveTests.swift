import Domain
import PostgreSQL
import Testing

@testable import PostgresDriver

/// How far a restore can go in a WAL archive, judging by file names.
struct WALArchiveTests {
    private static let size: UInt64 = 16 << 20

    /// The names of segments are written without the zeros at the beginning of each part: `1.0.FF`.
    private func archive(
        _ names: [String],
        _ histories: [Int: String] = [:],
        segmentBytes: UInt64 = size
    ) -> WALArchive {
        let segments = names.map { name in
            name.split(separator: ".").map { String(repeating: "0", count: 8 - $0.count) + $0 }.joined()
        }
        let files = histories.keys.map { "0000000\($0).history" }
        return WALArchive(segments + files, segmentBytes: segmentBytes) { histories[$0] }
    }

    private func run(_ archive: WALArchive, _ timeline: Int, _ start: String) throws -> [String?] {
        let run = archive.run(from: Backup.Log(timeline: timeline, start: try #require(LogPosition(start))))
        return [run.last.map(archive.name), run.missing.map(archive.name)]
    }

    @Test func lastSegmentOfALogFileIsFollowedByTheFirstOfTheNext() throws {
        let archive = archive(["1.0.FE", "1.0.FF", "1.1.0", "1.1.1"])
        #expect(try run(archive, 1, "0/FE000028") == ["000000010000000100000001", nil])
        #expect(try run(archive, 1, "1/1000000") == ["000000010000000100000001", nil])
    }

    /// With segments of 1 GB a log has four.
    @Test func segmentSizeDeterminesSegmentsPerLogFile() throws {
        let archive = archive(["1.0.2", "1.0.3", "1.1.0"], segmentBytes: 1 << 30)
        #expect(try run(archive, 1, "0/80000028") == ["000000010000000100000000", nil])
    }

    @Test func missingSegmentBeforeLaterOnesIsAGap() throws {
        let archive = archive(["1.0.3", "1.0.4", "1.0.6"])
        #expect(try run(archive, 1, "0/3000028") == ["000000010000000000000004", "000000010000000000000005"])
        #expect(try run(archive, 1, "0/5000028") == [nil, "000000010000000000000005"])
        #expect(try run(archive, 1, "0/6000028") == ["000000010000000000000006", nil], "what is before is not needed")
        #expect(try run(archive, 1, "0/7000028") == [nil, nil], "it is not full yet")
    }

    /// The segment in which a standby was promoted is archived by the new timeline, with a copy of its beginning.
    @Test func walContinuesOnTheTimelineOfAPromotion() throws {
        let histories = [2: "1\t0/5800000\tno recovery target specified\n"]
        let whole = archive(["1.0.3", "1.0.4", "2.0.5", "2.0.6"], histories)
        #expect(try run(whole, 1, "0/3000028") == ["000000020000000000000006", nil])
        let lost = archive(["1.0.3", "1.0.4", "1.0.5", "2.0.6"], histories)
        #expect(try run(lost, 1, "0/3000028") == ["000000010000000000000004", "000000020000000000000005"])
        let young = archive(["1.0.3", "1.0.4"], histories)
        #expect(try run(young, 1, "0/3000028") == ["000000010000000000000004", nil])
    }

    /// The second timeline was given up: the third did not come along it.
    @Test func abandonedTimelineFillsNoGap() throws {
        let histories = [2: "1\t0/4800000\tx\n", 3: "1\t0/6000000\tx\n"]
        let archive = archive(["1.0.3", "1.0.4", "2.0.4", "2.0.5", "3.0.6"], histories)
        #expect(try run(archive, 1, "0/3000028") == ["000000010000000000000004", "000000010000000000000005"])
    }

    @Test func otherFilesAreNotSegments() throws {
        let names = [
            "000000010000000000000003", "000000010000000000000004.partial", "000000010000000000000004.00000028.backup",
            "00000001000000000000000g", "000000010000000000000104",
        ]
        let archive = WALArchive(names, segmentBytes: Self.size) { _ in nil }
        #expect(try run(archive, 1, "0/3000028") == ["000000010000000000000003", nil])
    }
}

extension WALArchive {
    /// With files of these names. `history` gives the content of a timeline's history file.
    init(_ names: [String], segmentBytes: UInt64, history: (Int) -> String?) {
        var histories: [Int: TimelineHistory] = [:]
        for timeline in names.compactMap(Self.timeline(ofHistory:)) {
            histories[timeline] = history(timeline).map { TimelineHistory($0) }
        }
        let segments = names.compactMap { Segment($0, segmentBytes: segmentBytes) }
        self.init(Set(segments), histories, segmentBytes: segmentBytes)
    }
}
