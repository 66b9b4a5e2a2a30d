import CTimeZones
import Domain
import Synchronization

/// Reads the embedded `tzdata.zi`, whose lines are described in zic(8):
///
///     R NAME FROM TO - MONTH DAY TIME SAVING LETTER    a daylight saving rule
///     Z NAME OFFSET RULES FORMAT [UNTIL]               a zone's first era; later ones follow without `Z NAME`
///     L TARGET NAME                                    an alias
final class ZoneDatabase: Sendable {
    static let shared = ZoneDatabase()

    private let rules: [Substring: [Substring]]
    private let eras: [Substring: [Substring]]
    private let links: [Substring: Substring]
    /// A calendar names its zone in every event. Only zones that exist are cached.
    private let cache: Mutex<[String: NamedZone]> = Mutex([:])

    private init() {
        var rules: [Substring: [Substring]] = [:]
        var eras: [Substring: [Substring]] = [:]
        var links: [Substring: Substring] = [:]
        var zone: Substring = ""
        for line in String(cString: holdfast_time_zones()).split(separator: "\n") {
            let fields: [Substring] = line.split(separator: " ", maxSplits: 2)
            guard fields.count == 3, line.first != "#" else { continue }
            switch fields[0] {
            case "R": rules[fields[1], default: []].append(fields[2])
            case "L": links[fields[2]] = fields[1]
            case "Z":
                zone = fields[1]
                eras[zone] = [fields[2]]
            default: eras[zone]?.append(line)
            }
        }
        (self.rules, self.eras, self.links) = (rules, eras, links)
    }

    var names: [String] { eras.keys.map(String.init) + links.keys.map(String.init) }

    /// `nil` if there is no such zone, or one of its lines cannot be read.
    func zone(_ name: String) -> NamedZone? {
        if let known = cache.withLock({ $0[name] }) { return known }
        if let target = links[name[...]] { return zone(String(target)) }
        guard let lines = eras[name[...]] else { return nil }
        let parsed: [ZoneEra] = lines.compactMap { ZoneEra($0, rules: rules) }
        guard parsed.count == lines.count else { return nil }
        let zone = NamedZone(eras: parsed)
        cache.withLock { $0[name] = zone }
        return zone
    }
}

/// A period in which a zone has one standard offset and one set of rules. Offsets are in seconds.
struct ZoneEra {
    let standard: Int64
    /// The daylight saving before the first change.
    let saving: Int64
    /// Every change of its rules, in order, including those outside the era.
    private(set) var changes: [(time: ZoneTime, saving: Int64)] = []
    /// `nil` for the current era.
    let until: ZoneTime?

    fileprivate init?(_ line: Substring, rules: [Substring: [Substring]]) {
        let fields: [Substring] = line.split(separator: " ")
        guard fields.count >= 3, let standard = fields[0].seconds else { return nil }
        self.standard = standard
        saving = fields[1].seconds ?? 0
        until = fields.dropFirst(3).first.flatMap { Int64($0) }.flatMap { ZoneTime(year: $0, fields.dropFirst(4)) }
        guard until != nil || fields.count == 3 else { return nil }
        for rule in rules[fields[1], default: []] {
            let parts: [Substring] = rule.split(separator: " ")
            guard parts.count == 8, let first = Int64(parts[0]), let saving = parts[6].seconds else { return nil }
            let last: Int64 = Int64(parts[1]) ?? ("only".hasPrefix(parts[1]) ? first : NamedZone.lastYear)
            for year in stride(from: first, through: last, by: 1) {
                guard let time = ZoneTime(year: year, parts[3...5]) else { return nil }
                changes.append((time, saving))
            }
        }
        changes.sort { $0.time.clock < $1.time.clock }
    }
}

/// A time such as `Mar lastSu 1u` in a given year.
struct ZoneTime {
    /// Seconds since 1970-01-01 00:00 on the clock that `suffix` names.
    fileprivate let clock: Int64
    private let suffix: Character?

    /// Month, day and time default to the earliest.
    fileprivate init?(year: Int64, _ fields: ArraySlice<Substring>) {
        let time: Substring = fields.dropFirst(2).first ?? "0"
        guard let month = CivilDate.monthAbbreviations.firstIndex(where: { $0.hasPrefix(fields.first ?? "Jan") }),
            let day = Self.day(fields.dropFirst().first ?? "1", year: year, month: Int64(month + 1)),
            let seconds = time.prefix(while: { !$0.isLetter }).seconds
        else { return nil }
        clock = day * 86_400 + seconds
        suffix = time.last
    }

    /// In seconds since 1970, given the offsets that apply just before it.
    func instant(standard: Int64, saving: Int64) -> Int64 {
        switch suffix {
        case "u", "g", "z": clock
        case "s": clock - standard
        default: clock - standard - saving
        }
    }

    /// Reads `5`, `lastSu`, `Su>=8` or `Su<=25` as days since 1970.
    private static func day(_ text: Substring, year: Int64, month: Int64) -> Int64? {
        func days(_ day: Int64) -> Int64 { CivilDate(year: year, month: month, day: day).daysSince1970 }
        func first(_ weekday: Substring, from day: Int64) -> Int64? {
            guard let index = WeeklyWindow.Day.allCases.firstIndex(where: { $0.rawValue.hasPrefix(weekday) }) else {
                return nil
            }
            let ahead: Int64 = (Int64(index) - day) % 7
            return day + (ahead + 7) % 7
        }
        if let day = Int64(text) { return days(day) }
        if text.hasPrefix("last") {
            let nextMonth = CivilDate(year: year + month / 12, month: month % 12 + 1, day: 1)
            return first(text.dropFirst(4), from: nextMonth.daysSince1970 - 7)
        }
        guard let bound = Int64(text.drop { !$0.isNumber }) else { return nil }
        return first(text.prefix(while: \.isLetter), from: days(bound) - (text.contains("<") ? 6 : 0))
    }
}

extension Substring {
    /// Reads `2`, `5:30` or `-0:25:21`.
    fileprivate var seconds: Int64? {
        let parts: [Substring] = drop { $0 == "-" }.split(separator: ":")
        var total: Int64 = 0
        for (part, unit) in zip(parts, [3600, 60, 1] as [Int64]) {
            guard let number = Int64(part) else { return nil }
            total += number * unit
        }
        return first == "-" ? -total : total
    }
}
