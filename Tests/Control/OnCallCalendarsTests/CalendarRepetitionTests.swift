import Foundation
import TestSupport
import Testing

@testable import OnCallCalendars

/// How events repeat.
struct CalendarRepetitionTests {
    /// With python-dateutil, by which many calendars are read.
    @Test func randomRulesGiveTheDaysThatAnotherProgramFinds() throws {
        var random = SeededGenerator(seed: 34)
        let cases = (0..<400).map { _ in
            (rule: Self.rule(&random), start: Int64.random(in: 0..<(900 * 24), using: &random))
        }
        let starts = cases.map { Self.begin + $0.start * 3600 }
        let lines = zip(cases, starts).map { "\($0.rule) \($1)" }
        let expected = try ServerProcess.output(venvPython, ["-c", Self.program] + lines)
            .split(separator: "\n", omittingEmptySubsequences: false).dropLast()
        try #require(expected.count == cases.count)
        for ((rule, _), (start, days)) in zip(cases, zip(starts, expected)) {
            let first = try #require(CalendarTime(Self.stamp(start), in: .floating))
            // Beginning somewhere in between changes nothing.
            for earliest in [start, start + 40 * 86_400] {
                let found = try CalendarRepetition(rule).clocks(from: first, since: earliest, to: start + Self.span)
                    .filter { $0 <= start + Self.span }
                let right = days.split(separator: " ").compactMap { Int64($0) }.filter { $0 >= earliest }
                #expect(found == right, "\(rule) from \(Self.stamp(start))")
            }
        }
    }

    /// Beyond these, programs for calendars offer nothing.
    private static func rule(_ random: inout SeededGenerator) -> String {
        func some(_ items: [String]) -> String { items.randomElement(using: &random) ?? "" }
        let days = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"].shuffled(using: &random)
        let several = days.prefix(Int.random(in: 1...4, using: &random)).joined(separator: ",")
        let rest =
            switch some(["DAILY", "WEEKLY", "MONTHLY", "YEARLY"]) {
            case "DAILY": some(["DAILY", "DAILY;BYDAY=\(several)", "DAILY;BYMONTH=3,4"])
            case "WEEKLY": some(["WEEKLY", "WEEKLY;BYDAY=\(several)", "WEEKLY;WKST=SU;BYDAY=\(several)"])
            case "MONTHLY":
                some([
                    "MONTHLY", "MONTHLY;BYDAY=\(some(["1", "2", "3", "4", "5", "-1", "-2"]))\(days[0])",
                    "MONTHLY;BYMONTHDAY=\(some(["1", "15,16", "31", "-1"]))",
                    "MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=\(some(["1", "-1", "2,-2"]))",
                ])
            case _:
                some([
                    "YEARLY", "YEARLY;BYMONTH=2,10", "YEARLY;BYMONTH=10;BYDAY=-1SU", "YEARLY;BYMONTHDAY=29;BYMONTH=2",
                    "YEARLY;BYMONTH=3;BYDAY=2SU",
                ])
            }
        let end = some(["", "", ";COUNT=7", ";UNTIL=20250704", ";UNTIL=20251231T120000Z"])
        return "FREQ=\(rest)\(some(["", ";INTERVAL=2", ";INTERVAL=3"]))\(end)"
    }

    private static func stamp(_ clock: Int64) -> String {
        Date(timeIntervalSince1970: Double(clock)).ISO8601Format().filter { $0 != "-" && $0 != ":" && $0 != "Z" }
    }

    /// Midnight on 1 January 2024.
    private static let begin: Int64 = 1_704_067_200
    private static let span: Int64 = 1500 * 86_400

    /// Prints a line for each rule: when it takes place.
    private static let program = """
        import sys
        from datetime import datetime, timedelta, timezone
        from dateutil.rrule import rrulestr
        for line in sys.argv[1:]:
            rule, start = line.split()
            begin = datetime.fromtimestamp(int(start), timezone.utc).replace(tzinfo=None)
            if "UNTIL" in rule and "T" not in rule.split("UNTIL=")[1]:
                rule += "T235959"
            days = rrulestr(rule.replace("Z", ""), dtstart=begin).between(begin, begin + timedelta(days=1500), inc=True)
            print(*[int(day.replace(tzinfo=timezone.utc).timestamp()) for day in days])
        """
}
