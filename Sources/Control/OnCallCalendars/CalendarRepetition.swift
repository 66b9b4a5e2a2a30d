import Domain
import Ports

/// How an event repeats (RFC 5545, 3.3.10): every so many days, weeks, months or years, on some of their days.
///
/// Foundation's own `RecurrenceRule` takes the second Sunday for the third, and crashes on some rules.
struct CalendarRepetition {
    private enum Unit: String { case day = "DAILY", week = "WEEKLY", month = "MONTHLY", year = "YEARLY" }

    /// Such as `MO`, or `-1SU` for the last Sunday of a month.
    private struct Weekday {
        let number: Int64
        let place: Int64?

        init?(_ text: Substring) {
            guard let day = CalendarRepetition.weekdays.firstIndex(of: String(text.suffix(2))) else { return nil }
            number = Int64(day)
            place = Int64(text.dropLast(2))
            guard place != nil || text.count == 2 else { return nil }
        }
    }

    private let unit: Unit
    private let interval: Int64
    private let count: Int?
    private let end: CalendarTime?
    private let weekdays: [Weekday]
    private let monthDays: [Int64]
    private let months: [Int64]
    /// Which of a period's matching days to keep: 1 for the first, -1 for the last.
    private let places: [Int]
    private let firstWeekday: Int64

    /// - Throws: ``PortError/Code/rejected`` for rules that no rota needs.
    init(_ rule: String) throws(PortError) {
        let pairs = rule.uppercased().split(separator: ";").map { $0.split(separator: "=", maxSplits: 1) }
        let parts = Dictionary(pairs.filter { $0.count == 2 }.map { (String($0[0]), $0[1]) }) { first, _ in first }
        let known = ["FREQ", "INTERVAL", "COUNT", "UNTIL", "WKST", "BYDAY", "BYMONTHDAY", "BYMONTH", "BYSETPOS"]
        var isUnderstood = parts.keys.allSatisfy(known.contains)
        func list<Item>(_ name: String, _ item: (Substring) -> Item?) -> [Item] {
            let texts = (parts[name] ?? "").split(separator: ",")
            let items = texts.compactMap(item)
            if items.count != texts.count { isUnderstood = false }
            return items
        }
        weekdays = list("BYDAY") { Weekday($0) }
        (monthDays, months) = (list("BYMONTHDAY") { Int64($0) }, list("BYMONTH") { Int64($0) })
        places = list("BYSETPOS") { Int($0) }
        interval = list("INTERVAL") { Int64($0) }.first.map { min(max($0, 1), Self.maxInterval) } ?? 1
        count = list("COUNT") { Int($0) }.first
        end = list("UNTIL") { CalendarTime($0, in: .floating) }.first
        firstWeekday = list("WKST") { Weekday($0) }.first?.number ?? 1
        let unit = parts["FREQ"].flatMap { Unit(rawValue: String($0)) }
        let hasPlaces = weekdays.contains { $0.place != nil }
        guard let unit, isUnderstood, !hasPlaces || unit == .month || unit == .year && !months.isEmpty else {
            throw PortError(.rejected, "it repeats by \(rule.prefix(80)), which is not supported: write single events")
        }
        self.unit = unit
    }

    /// - Parameters:
    ///   - start: the first one.
    ///   - earliest: those before are left out.
    ///   - latest: the list ends with the first one after it, if that is within a year.
    /// - Returns: the occurrences, in local time.
    func clocks(from start: CalendarTime, since earliest: Int64, to latest: Int64) -> [Int64] {
        let (first, time) = (Self.day(of: start.clock), start.clock - Self.day(of: start.clock) * 86_400)
        let last = end.map { end in
            // A date includes its whole day. A UTC time is converted to local time.
            if case .known = end.zone { start.zone.clock(at: end.clock) } else { end.clock + (end.isDay ? 86_399 : 0) }
        }
        var (clocks, number) = ([Int64](), 0)
        // A rule with a count must be expanded from the first occurrence.
        var step = count == nil ? max(units(from: first, to: Self.day(of: earliest)) / interval - 1, 0) : 0
        while true {
            let (begin, days) = days(ofUnit: step * interval, after: first)
            guard begin <= Self.day(of: latest) + 366 else { return clocks }
            for clock in days.map({ $0 * 86_400 + time }) where clock >= start.clock {
                number += 1
                if let count, number > count { return clocks }
                if let last, clock > last { return clocks }
                if clock >= earliest { clocks.append(clock) }
                if clock > latest { return clocks }
            }
            step += 1
        }
    }

    /// How many units lie between those of two days.
    private func units(from first: Int64, to day: Int64) -> Int64 {
        let (start, end) = (CivilDate(daysSince1970: first), CivilDate(daysSince1970: day))
        return switch unit {
        case .day: day - first
        case .week: (day - first) / 7
        case .month: (end.year - start.year) * 12 + end.month - start.month
        case .year: end.year - start.year
        }
    }

    /// - Returns: the first day of the unit that is so many after the one of `first`, and those of its days on which it takes place.
    private func days(ofUnit number: Int64, after first: Int64) -> (begin: Int64, days: [Int64]) {
        let start = CivilDate(daysSince1970: first)
        let (begin, end): (Int64, Int64)
        switch unit {
        case .day: (begin, end) = (first + number, first + number + 1)
        case .week:
            begin = first - (Self.weekday(of: first) - firstWeekday + 7) % 7 + number * 7
            end = begin + 7
        case .month:
            begin = Self.firstDay(ofMonth: start.year * 12 + start.month - 1 + number)
            end = Self.firstDay(ofMonth: start.year * 12 + start.month + number)
        case .year:
            begin = Self.firstDay(ofMonth: (start.year + number) * 12)
            end = Self.firstDay(ofMonth: (start.year + number + 1) * 12)
        }
        let days = (begin..<end).filter { takesPlace(on: $0, start) }
        guard !places.isEmpty else { return (begin, days) }
        let chosen = places.map { $0 > 0 ? $0 - 1 : days.count + $0 }.filter(days.indices.contains)
        return (begin, Set(chosen).sorted().map { days[$0] })
    }

    private func takesPlace(on day: Int64, _ start: CivilDate) -> Bool {
        let date = CivilDate(daysSince1970: day)
        guard months.isEmpty || months.contains(date.month) else { return false }
        let length = Self.firstDay(ofMonth: date.year * 12 + date.month) - (day - date.day + 1)
        guard monthDays.isEmpty || monthDays.contains(date.day) || monthDays.contains(date.day - length - 1) else {
            return false
        }
        let weekday = Self.weekday(of: day)
        guard weekdays.isEmpty else {
            return weekdays.contains {
                $0.number == weekday
                    && [nil, (date.day - 1) / 7 + 1, (date.day - length) / 7 - 1].contains($0.place)
            }
        }
        guard monthDays.isEmpty else { return true }
        // A rule without days uses the day of the first occurrence.
        return switch unit {
        case .day: true
        case .week: weekday == Self.weekday(of: start.daysSince1970)
        case .month: date.day == start.day
        case .year: date.day == start.day && (!months.isEmpty || date.month == start.month)
        }
    }

    private static func day(of clock: Int64) -> Int64 { (clock - (clock % 86_400 + 86_400) % 86_400) / 86_400 }

    /// 0 for Sunday. 1 January 1970 was a Thursday.
    private static func weekday(of day: Int64) -> Int64 { ((day + 4) % 7 + 7) % 7 }

    /// Months are counted from the January of the year 0.
    private static func firstDay(ofMonth month: Int64) -> Int64 {
        CivilDate(year: month / 12, month: month % 12 + 1, day: 1).daysSince1970
    }

    private static let weekdays = ["SU", "MO", "TU", "WE", "TH", "FR", "SA"]
    private static let maxInterval: Int64 = 1000
}
