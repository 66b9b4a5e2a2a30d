import Domain

/// What the path of a backup says, such as `daily/shop-2026-11-23-0815.sql.gz`.
struct BackupFileName: Hashable, Sendable {
    struct Date: Hashable, Sendable {
        /// The time on the clock of the backup job, read as UTC.
        var clock: Timestamp
        var precision: Duration
        var isUTC: Bool = false
    }

    /// The words that all backups of one job share: `shop`.
    let series: [String]
    /// The suffixes: `sql.gz`.
    let format: String
    /// `nil` if it has none, or if day and month could be confused.
    let date: Date?
    /// Whether it has a date in any spelling.
    let isDated: Bool

    init(_ path: String) {
        var stem: Substring = path.lowercased()[...]
        var suffixes: [Substring] = []
        while let dot = stem.lastIndex(of: "."), Self.suffixes.contains(stem[dot...].dropFirst()) {
            suffixes.insert(stem[dot...].dropFirst(), at: 0)
            stem = stem[..<dot]
        }
        format = suffixes.joined(separator: ".")
        var scanner = DateScanner(stem)
        let (before, after): ([UInt8], [UInt8]) = scanner.removeDates()
        (date, isDated) = (scanner.date, scanner.hasFound)
        // A number tells databases apart, unless it counts rotations or is a process ID that follows the date.
        let tail: [String] = Self.words(in: after)
        let rest: [String] = isDated ? Array(tail.drop(while: Self.isNumber)) : tail.filter { !Self.isNumber($0) }
        let kept: [String] = (Self.words(in: before) + rest).filter { !Self.isCommit($0) }
        var seen: Set<String> = []
        series = kept.filter { !Self.schedule.contains($0) && seen.insert($0).inserted }
    }

    /// Whether the series has that name, apart from words such as "backup".
    func isNamed(_ subject: String) -> Bool {
        let words: Set<String> = Set(Self.words(in: Array(subject.lowercased().utf8)))
        return words.isSubset(of: series) && Set(series).subtracting(Self.generic).isSubset(of: words)
    }

    private static func words(in bytes: [UInt8]) -> [String] {
        bytes.split { !$0.isDigit && !$0.isLetter }.map { String(decoding: $0, as: UTF8.self) }
    }

    private static func isNumber(_ word: String) -> Bool { word.utf8.allSatisfy(\.isDigit) }

    private static func isCommit(_ word: String) -> Bool {
        word.utf8.count >= 7 && word.allSatisfy(\.isHexDigit) && !isNumber(word)
    }

    private static let suffixes: Set<Substring> = Set(
        """
        sql psql pgsql dump dmp pgdump pg_dump pgc custom backup bak dir tar tgz gz gzip zst zstd lz4 xz bz2 zip gpg pgp \
        age enc asc tbz tbz2 txz tzst lz lzo lzma z
        """.split(separator: " ")
    )
    private static let generic: Set<String> = [
        "backup", "backups", "bak", "dump", "dumps", "db", "database", "pg", "pgdump", "postgres", "postgresql", "full",
        "files", "archive",
    ]
    private static let schedule: Set<String> = Set(
        """
        hourly daily nightly weekly monthly yearly week last latest monday tuesday wednesday thursday friday saturday \
        sunday january february march april may june july august september october november december
        """.split(separator: " ").enumerated().flatMap { [String($1), String($0 < 9 ? $1 : $1.prefix(3))] }
    )
}

/// Finds dates in a path in lower case. A regular expression would take seconds for 10,000 names.
private struct DateScanner {
    /// The most precise one.
    private(set) var date: BackupFileName.Date?
    private(set) var hasFound: Bool = false
    private var rest: ArraySlice<UInt8>

    init(_ text: Substring) { rest = Array(text.utf8)[...] }

    /// Returns the text before the last date, and after it.
    mutating func removeDates() -> (before: [UInt8], after: [UInt8]) {
        var (before, after): ([UInt8], [UInt8]) = ([], [])
        while let next = rest.first {
            guard next.isDigit else {
                after.append(rest.removeFirst())
                continue
            }
            let found: BackupFileName.Date? = attempt { $0.calendarDate() } ?? attempt { $0.epochSeconds() }
            guard found != nil || attempt({ $0.yearOfAmbiguousDate() }) != nil else {
                while rest.first?.isDigit == true { after.append(rest.removeFirst()) }
                continue
            }
            if let found, found.precision <= date?.precision ?? found.precision { date = found }
            (before, after, hasFound) = (before + after + " ".utf8, [], true)
        }
        return (before, after)
    }

    private mutating func calendarDate() -> BackupFileName.Date? {
        guard let year = number(4, in: Self.years), let month = number(2, in: 1...12, after: "-_./"),
            let day = number(2, in: 1...31, after: "-_./")
        else { return nil }
        var date: BackupFileName.Date = timeOfDay()
        date.clock = date.clock + .seconds(CivilDate(year: year, month: month, day: day).daysSince1970 * 86_400)
        return rest.first?.isDigit == true ? nil : date
    }

    /// A number by itself may be an hour or a counter, so it does not narrow the day.
    private mutating func timeOfDay() -> BackupFileName.Date {
        var time = BackupFileName.Date(clock: Timestamp(milliseconds: 0), precision: .seconds(86_400))
        let start: ArraySlice<UInt8> = rest
        guard let hour = number(2, in: 0...23, after: "-_./ t"), let minute = number(2, in: 0...59, after: "-_.:h")
        else {
            if rest.first?.isDigit == true { rest = start }
            return time
        }
        let second: Int64? = attempt { scanner in
            let value: Int64? = scanner.number(2, in: 0...59, after: "-_.:m")
            return scanner.rest.first?.isDigit == true ? nil : value
        }
        guard rest.first?.isDigit != true else {
            rest = start
            return time
        }
        _ = skip(word: "m") || skip(word: "s")
        time.isUTC = ["z", "utc", "-utc", "_utc", "+0000", "+00:00"].contains { skip(word: $0) }
        time.clock = time.clock + .seconds(hour * 3600 + minute * 60 + (second ?? 0))
        time.precision = .seconds(second == nil ? 60 : 1)
        return time
    }

    private mutating func epochSeconds() -> BackupFileName.Date? {
        guard let seconds = number(10, in: 1_400_000_000...2_400_000_000), rest.first?.isDigit != true else {
            return nil
        }
        return BackupFileName.Date(clock: Timestamp(milliseconds: seconds * 1000), precision: .seconds(1), isUTC: true)
    }

    /// Such as 03-11-2026.
    private mutating func yearOfAmbiguousDate() -> Int64? {
        guard number(2, in: 1...31) != nil, number(2, in: 1...31, after: "-_.") != nil,
            let year = number(4, in: Self.years, after: "-_.")
        else { return nil }
        _ = timeOfDay()
        return rest.first?.isDigit == true ? nil : year
    }

    /// Consumes so many digits, and one optional separator before them.
    private mutating func number(_ width: Int, in range: ClosedRange<Int64>, after separators: String = "") -> Int64? {
        let text: ArraySlice<UInt8> = rest.dropFirst(rest.first.map(separators.utf8.contains) == true ? 1 : 0)
        guard text.count >= width, text.prefix(width).allSatisfy(\.isDigit) else { return nil }
        let value: Int64 = text.prefix(width).reduce(0) { $0 * 10 + Int64($1 - UInt8(ascii: "0")) }
        guard range.contains(value) else { return nil }
        rest = text.dropFirst(width)
        return value
    }

    private mutating func skip(word: String) -> Bool {
        guard rest.starts(with: word.utf8), rest.dropFirst(word.utf8.count).first?.isLetter != true else {
            return false
        }
        rest = rest.dropFirst(word.utf8.count)
        return true
    }

    private mutating func attempt<Value>(_ read: (inout DateScanner) -> Value?) -> Value? {
        let start: ArraySlice<UInt8> = rest
        if let value = read(&self) { return value }
        rest = start
        return nil
    }

    private static let years: ClosedRange<Int64> = 2013...2099
}

extension UInt8 {
    fileprivate var isDigit: Bool { self >= 0x30 && self <= 0x39 }
    /// Lower case ASCII, or a part of any other script.
    fileprivate var isLetter: Bool { self >= 0x61 && self <= 0x7A || self >= 0x80 }
}
