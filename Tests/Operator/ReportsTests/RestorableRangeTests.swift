import Domain
import OperatorAPI
import Reports
import Testing

/// What a list of recovery points shows about its continuous log.
struct RestorableRangeTests {
    /// Each point is `TIME`, `TIME-UNTIL` or `TIME-UNTIL-LINEAGE`. Periods are `FROM-UNTIL`, with `!` for a gap and `?`
    /// for what is unknown.
    @Test(
        arguments: [
            ("1 5", 0, ""),
            ("1 5", 3, ""),
            ("1-9 3-4 5-9", 0, "1-9"),
            ("1-3 3-5", 0, "1-5"),
            ("1-2 4-6 5-7 9-9", 0, "1-2 !2-4 4-7 !7-9 9-9"),
            ("1 2-3 4 5-6 7", 0, "2-3 !3-5 5-6"),
            ("1-9 5-9", 3, "1-9"),
            ("1-2 5-6 8-9", 3, "1-2 ?2-5 5-6 !6-8 8-9"),
            ("1 5-9", 3, "?1-5 5-9"),
            ("1-2 4 6-9", 3, "1-2 ?2-6 6-9"),
            ("1-6-1 5-6-1 8-9-2", 3, "1-6 ?6-8 8-9"),
            ("1-6-1 5-6-1 8-9-2", 0, "1-6 !6-8 8-9"),
        ] as [(String, Int, String)]
    )
    func onlyKnownRangesAndGapsAreClaimed(points: String, omitted: Int, expected: String) {
        let listed: [RecoveryPoint] = points.split(separator: " ").map { (text: Substring) -> RecoveryPoint in
            let numbers: [Int64] = text.split(separator: "-").compactMap { Int64($0) }
            let times: [Timestamp] = numbers.map { Timestamp(milliseconds: $0) }
            var point = RecoveryPoint(backup: String(text), time: times[0], until: times.dropFirst().first)
            point.lineage = numbers.dropFirst(2).first.map { "\($0)" }
            return point
        }
        var set = BackupSetView(application: "shop", region: "home", name: "main")
        set.show(RecoveryPointList(listed, omitted: omitted))
        let marks: [BackupSetView.Coverage: String] = [.gap: "!", .unknown: "?"]
        let shown: [String] = set.timeline.reversed().map {
            "\(marks[$0.coverage] ?? "")\($0.period.from.milliseconds)-\($0.period.until.milliseconds)"
        }
        #expect(shown.joined(separator: " ") == expected)
        #expect((set.ranges == nil) == expected.isEmpty)
    }
}
