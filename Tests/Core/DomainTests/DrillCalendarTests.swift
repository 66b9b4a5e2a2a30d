import Domain
import Testing

/// When a drill may begin. 14 November 2023 was a Tuesday.
struct DrillCalendarTests {
    private static func time(_ text: String) -> Timestamp? { Timestamp("2023-11-\(text):00.000Z") }

    private static let openings: [(window: String?, blocked: String?, from: String, first: String, last: String)] = [
        ("Sat 02:00-05:00", nil, "14T12:00", "18T02:00", "18T04:00"),
        ("Sat 02:00-05:00", nil, "18T03:30", "18T03:30", "18T04:00"),
        ("Sat 02:00-05:00", nil, "18T04:01", "25T02:00", "25T04:00"),
        ("Sat,Sun 23:00-01:00", nil, "19T00:30", "19T23:00", "20T00:00"),
        ("22:00-23:30", nil, "14T23:00", "15T22:00", "15T22:30"),
        ("22:00-23:30", "2023-11-15..2023-11-16", "14T23:00", "17T22:00", "17T22:30"),
        // It would run into the blocked day.
        ("23:00-02:00", "2023-11-15", "14T23:30", "16T00:00", "16T01:00"),
        (nil, "2023-11-14", "14T12:00", "15T00:00", "16T00:00"),
    ]

    @Test(arguments: openings)
    func itBeginsWhileItsWindowHasTimeLeftAndNoDayIsBlocked(
        window: String?,
        blocked: String?,
        from: String,
        first: String,
        last: String
    ) throws {
        let drill = Drill(
            id: "drill",
            scenario: "move",
            every: .seconds(86_400),
            window: try window.map { try #require(WeeklyWindow($0)) },
            blocked: try blocked.map { [try #require(DayRange($0))] }
        )
        let opening = drill.opening(from: try #require(Self.time(from)), taking: .seconds(3600))
        #expect(opening?.lowerBound == Self.time(first) && opening?.upperBound == Self.time(last))
    }

    @Test func drillLongerThanItsWindowNeverStarts() {
        let drill = Drill(id: "drill", scenario: "move", every: .seconds(1), window: WeeklyWindow("Sat 02:00-05:00"))
        #expect(drill.opening(from: Timestamp(milliseconds: 0), taking: .seconds(3 * 3600 + 1)) == nil)
    }

    @Test(arguments: ["Sat 02:00-05:00", "Sat,Sun 23:00-01:00", "00:00-00:00"])
    func aWindowIsWrittenAsItIsRead(text: String) { #expect(WeeklyWindow(text)?.description == text) }

    @Test(arguments: ["", "Sat", "Sat 2:00-5:00", "Sat 02:00", "Sat 24:00-25:00", "Caturday 02:00-05:00"])
    func invalidTextIsNotParsedAsAWindow(text: String) { #expect(WeeklyWindow(text) == nil) }

    @Test(arguments: ["2026-12-20..2027-01-02", "2026-12-24"])
    func daysAreWrittenAsTheyAreRead(text: String) { #expect(DayRange(text)?.description == text) }

    @Test(arguments: ["", "2026-12-24..2026-12-20", "2026-13-01", "2026-12-20.2026-12-24", "2026-12-20.."])
    func invalidTextIsNotParsedAsDays(text: String) { #expect(DayRange(text) == nil) }
}
