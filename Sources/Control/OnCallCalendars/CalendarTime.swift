import Domain
import TimeZones

/// A time as a calendar writes it.
struct CalendarTime {
    /// Local time, in seconds since 1970-01-01 00:00 local time.
    let clock: Int64
    /// Whether it is a whole day.
    let isDay: Bool
    let zone: CalendarZone

    /// In seconds since 1970.
    var instant: Int64 { zone.instant(of: clock) }

    /// Reads `20261221T090000`, with a `Z` for UTC, or `20261221`.
    init?(_ text: some StringProtocol, in zone: CalendarZone) {
        guard let parts = String(text).wholeMatch(of: /(\d{4})(\d\d)(\d\d)(?:T(\d\d)(\d\d)(\d\d)(Z)?)?/),
            let year = Int64(parts.1), let month = Int64(parts.2), let day = Int64(parts.3)
        else { return nil }
        let days = CivilDate(year: year, month: month, day: day).daysSince1970
        let clock = [parts.4, parts.5, parts.6].map { $0.flatMap { Int64($0) } ?? 0 }
        // 31 April is no day, and 23:59:60 is a leap second.
        guard "\(CivilDate(daysSince1970: days))" == "\(parts.1)-\(parts.2)-\(parts.3)", clock[0] < 24, clock[1] < 60,
            clock[2] < 61
        else { return nil }
        self.clock = days * 86_400 + clock[0] * 3600 + clock[1] * 60 + clock[2]
        isDay = parts.4 == nil
        self.zone = parts.7 == nil ? zone : .known(.utc)
    }

    /// Reads `2026-12-21T09:00`, as written in a plan.
    init?(written text: String, in zone: CalendarZone) {
        let digits = text.filter(\.isNumber)
        let time = digits.count == 8 ? "000000" : digits.dropFirst(8) + (digits.count == 12 ? "00" : "")
        self.init("\(digits.prefix(8))T\(time)", in: zone)
    }
}

/// The UTC offset of a time zone, in seconds.
enum CalendarZone: Sendable {
    case known(NamedZone)
    /// Defined in the calendar: the offset transitions, and the offset before the first.
    case defined([Change], before: Int64)
    /// Floating time: the reader's local time.
    case floating

    struct Change {
        let instant: Int64
        let offset: Int64
    }

    private func offset(at instant: Int64) -> Int64 {
        switch self {
        case .known(let zone): zone.offset(at: instant)
        case .defined(let changes, let before): changes.last { $0.instant <= instant }?.offset ?? before
        case .floating: 0
        }
    }

    /// Converts a local time to an instant. A repeated time is its first occurrence, and a skipped one uses the offset
    /// before the transition (RFC 5545, 3.3.5).
    func instant(of clock: Int64) -> Int64 {
        let (before, after) = (offset(at: clock - 86_400), offset(at: clock + 86_400))
        let (first, second) = (clock - before, clock - after)
        return offset(at: first) != before && offset(at: second) == after ? second : first
    }

    func clock(at instant: Int64) -> Int64 { instant + offset(at: instant) }
}

extension Timestamp {
    init(seconds: Int64) { self.init(milliseconds: seconds * 1000) }

    var seconds: Int64 { milliseconds / 1000 }
}

/// The time zones of a calendar: IANA's by their names, or else as the calendar defines them (`VTIMEZONE`; RFC 5545, 3.6.5).
struct CalendarZones {
    private var definitions: [String: CalendarZone] = [:]
    /// The default zone, for all-day events and times without a zone.
    private(set) var usual = CalendarZone.floating

    /// - Parameters:
    ///   - lines: the whole calendar's.
    ///   - zone: what the plan says of it.
    init(_ lines: [CalendarLine], _ zone: NamedZone?) {
        var (name, observances): (String?, [Observance]) = (nil, [])
        for line in lines {
            switch (line.name, line.value.uppercased()) {
            case ("BEGIN", "VTIMEZONE"): name = nil
            case ("BEGIN", "STANDARD"), ("BEGIN", "DAYLIGHT"): observances.append(Observance())
            case ("TZID", _): name = line.value
            case ("END", "VTIMEZONE"):
                if let name { definitions[name] = Observance.zone(of: observances) }
                observances = []
            case _: if !observances.isEmpty { observances[observances.count - 1].lines.append(line) }
            }
        }
        usual = zone.map { .known($0) } ?? .floating
        guard zone == nil else { return }
        let own = lines.first { $0.name == "X-WR-TIMEZONE" }?.value
        usual = self.zone(own ?? (definitions.count == 1 ? definitions.keys.first : nil))
    }

    /// The zone of that name, or the default if it is undefined.
    func zone(_ name: String?) -> CalendarZone {
        guard let name else { return usual }
        return NamedZone(WindowsZones.names[name] ?? name).map { .known($0) } ?? definitions[name] ?? usual
    }
}

/// Part of a zone definition: the transition dates, and the UTC offset from then on.
private struct Observance {
    var lines: [CalendarLine] = []

    /// `nil` if a part cannot be understood.
    static func zone(of observances: [Observance]) -> CalendarZone? {
        let parts = observances.compactMap(\.changes)
        guard parts.count == observances.count else { return nil }
        let first = parts.min { ($0.changes.first?.instant ?? .max) < ($1.changes.first?.instant ?? .max) }
        return first.map { .defined(parts.flatMap(\.changes).sorted { $0.instant < $1.instant }, before: $0.before) }
    }

    private var changes: (changes: [CalendarZone.Change], before: Int64)? {
        guard let before = offset("TZOFFSETFROM"), let after = offset("TZOFFSETTO"),
            let start = self["DTSTART"].flatMap({ CalendarTime($0, in: .defined([], before: before)) })
        else { return nil }
        var clocks = [start.clock]
        if let rule = self["RRULE"] {
            guard let repetition = try? CalendarRepetition(rule) else { return nil }
            clocks = repetition.clocks(from: start, since: Self.years.lowerBound, to: Self.years.upperBound)
        }
        for line in lines where line.name == "RDATE" {
            clocks += line.value.split(separator: ",").compactMap { CalendarTime($0, in: start.zone)?.clock }
        }
        return (clocks.map { CalendarZone.Change(instant: $0 - before, offset: after) }, before)
    }

    private subscript(name: String) -> String? { lines.first { $0.name == name }?.value }

    /// Such as `+0100`, in seconds.
    private func offset(_ name: String) -> Int64? {
        guard let parts = self[name]?.wholeMatch(of: /([+-])(\d\d)(\d\d)(\d\d)?/), let hours = Int64(parts.2),
            let minutes = Int64(parts.3)
        else { return nil }
        return (parts.1 == "-" ? -1 : 1) * (hours * 3600 + minutes * 60 + (parts.4.flatMap { Int64($0) } ?? 0))
    }

    /// From 1970 to 2100, in seconds: Outlook's definitions begin in 1601.
    private static let years: ClosedRange<Int64> = 0...4_102_444_800
}
