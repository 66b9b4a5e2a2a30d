import Domain
import Testing

struct RecoveryPointTests {
    private static func at(_ time: Int64) -> Timestamp { Timestamp(milliseconds: time) }

    @Test(
        arguments: [
            (.latest, "b 50"), (.backup("a"), "a 10"), (.time(at(20)), "a 20"), (.time(at(40)), "b 40"),
            (.time(at(7)), "dump 5"),
            (.time(at(25)), nil), (.time(at(51)), nil), (.time(at(4)), nil), (.backup("c"), nil),
        ] as [(RecoveryTarget, String?)]
    )
    func aTargetNeverSelectsLaterDataOrAGap(target: RecoveryTarget, expected: String?) {
        let points = [
            RecoveryPoint(backup: "b", time: Self.at(30), until: Self.at(50)),
            RecoveryPoint(backup: "dump", time: Self.at(5)),
            RecoveryPoint(backup: "a", time: Self.at(10), until: Self.at(20)),
        ]
        #expect((try? target.select(from: points)).map { "\($0.point.backup) \($0.reaches.milliseconds)" } == expected)
    }

    @Test func aShortenedListKnowsWhatItCannotAnswer() throws {
        let all = (0..<100).map { RecoveryPoint(backup: "\($0)", time: Self.at($0 * 10)) }
        let list = RecoveryPointList(all.reversed())
        #expect(list.points.count == 32 && list.omitted == 68)
        let targets = all.flatMap { [RecoveryTarget.backup($0.backup), .time($0.time + .milliseconds(1))] }.filter {
            !list.mayOmit($0)
        }
        #expect(targets.count == 63)
        for target in targets { #expect(try target.select(from: list.points) == target.select(from: all)) }
    }

    @Test(
        arguments: [
            (.time, "2026-12-20 03:00:01.123456+01", "2026-12-20T02:00:01.123Z"),
            (.time, "2026-12-20 02:00 UTC", "2026-12-20T02:00:00.000Z"),
            (.time, "2026-12-19T20:30:00.5-05:30", "2026-12-20T02:00:00.500Z"), (.time, "2026-12-20 02:00:00", nil),
            (.time, "2026-02-30T02:00:00Z", nil), (.duration, "90s", "1m30s"), (.number, "1.5", nil),
            (.boolean, "True", "true"),
            (.text, "a\nb", nil), (.text, "", nil), (.text, String(repeating: "ü", count: 251), nil),
            (.text, "it's $HOME", "it's $HOME"),
        ] as [(ScenarioInput.ValueType, String, String?)]
    )
    func anInputIsNormalisedOrRefused(type: ScenarioInput.ValueType, given: String, expected: String?) {
        #expect((try? [ScenarioInput(id: "x", type: type)].values(from: ["x": given]))?["x"] == expected)
    }
}
