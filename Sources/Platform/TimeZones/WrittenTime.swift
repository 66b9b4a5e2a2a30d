import Domain

/// The date, time of day and zone in a text. Programs print them in every order, so each is cut out wherever it is.
struct WrittenTime {
    private var rest: String
    private var year: Int64?
    private var month: Int64?
    private var day: Int64?
    private var mayBeMonthFirst: Bool = false
    /// For `today` and `yesterday`.
    private var daysAgo: Int64?
    /// An index of ``weekdays``.
    private var weekday: Int?
    private var clock: Duration?
    private var zone = WrittenZone()
    private var isMalformed: Bool = false

    /// `nil` if the text is not meant as a time, as with `shop-2026-11-23.tar`.
    init?(_ text: String) {
        rest = text.lowercased()
        // Go's monotonic clock, and JavaScript's long name of the zone.
        _ = take(/\sm=[+-][0-9.]+$|\([a-z ]+ time\)$/)
        zone.name = take(/[a-z]+(?:\/[a-z][a-z0-9_+-]*)+/).map(String.init)
        takeDate()
        takeClock()
        takeOffsets()
        let words: [String] = rest.split { " ,()[]".contains($0) }.map(String.init)
        var isComplete: Bool = true
        for word in words where !take(word: word) { isComplete = false }
        let hasTime: Bool = clock != nil || month != nil || daysAgo != nil || weekday != nil || words.last == "ago"
        guard hasTime, isComplete || text.contains(" ") else { return nil }
        isMalformed = isMalformed || !isComplete
    }

    func instant(now: Timestamp?) throws(TypedTime.Problem) -> Timestamp {
        guard !isMalformed else { throw .unreadable }
        guard !mayBeMonthFirst else {
            throw .init("may have the day or the month first; write a time such as \(TypedTime.Problem.example)")
        }
        guard let clock else { throw .init("has no time of day; write a time such as \(TypedTime.Problem.example)") }
        let days: Int64 = try days(now: now)
        if let weekday, Int64(weekday) != days % 7 { throw .init("has the wrong day of the week; check the date") }
        return try zone.instant(of: Timestamp(milliseconds: days * Self.dayLength) + clock)
    }

    private func days(now: Timestamp?) throws(TypedTime.Problem) -> Int64 {
        if let daysAgo {
            guard year == nil, month == nil, day == nil else { throw .unreadable }
            guard let now else { throw .relative }
            return try zone.clock(at: now).milliseconds / Self.dayLength - daysAgo
        }
        guard let year, let month, let day else {
            throw .init("has no complete date; write a time such as \(TypedTime.Problem.example)")
        }
        let days: Int64 = CivilDate(year: year, month: month, day: day).daysSince1970
        let actual = CivilDate(daysSince1970: days)
        guard days >= 0, actual.month == month, actual.day == day else { throw .unreadable }
        return days
    }

    // MARK: Parts

    private mutating func take<Output>(_ pattern: Regex<Output>) -> Output? {
        guard let match = rest.firstMatch(of: pattern.asciiOnlyDigits()) else { return nil }
        let output: Output = match.output
        rest.replaceSubrange(match.range, with: " ")
        return output
    }

    /// A date in separate words is left to ``take(word:)``.
    private mutating func takeDate() {
        if let date = take(/(\d{4})[-\/.](\d\d?)[-\/.](\d\d?)(?!\d)[t_-]?/) ?? take(/^(20\d\d)([01]\d)([0-3]\d)[t_-]?/)
        {
            (year, month, day) = (Int64(date.1), Int64(date.2), Int64(date.3))
        } else if let date = take(/(\d\d?)[-\/]([a-z]{3})[-\/](\d{4}):?/) {
            (year, month, day) = (Int64(date.3), Self.month(String(date.2)), Int64(date.1))
        } else if let date = take(/(\d\d?)([-\/.])(\d\d?)[-\/.](\d{4})/), let first = Int64(date.1),
            let second = Int64(date.3)
        {
            year = Int64(date.4)
            (month, day) = second > 12 ? (first, second) : (second, first)
            // With dots, the day comes first.
            mayBeMonthFirst = date.2 != "." && first != second && max(first, second) <= 12
        }
    }

    private mutating func takeClock() {
        if let time = take(/(?:^|[ ,])(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?!\d)(?: ?([ap])\.?m\.?(?![a-z]))?/)
        {
            setClock(time.1, time.2, time.3, fraction: time.4, half: time.5)
        } else if let time = take(/(?:^|\s)(\d\d?) ?([ap])\.?m\.?(?![a-z])/) {
            setClock(time.1, nil, nil, half: time.2)
        } else if day != nil,
            let time = take(/^ +(\d\d)(\d\d)(?:(\d\d)(?:[.,](\d{1,9}))?)?(?!\d)/)
                ?? take(/^ +(\d\d)[-.](\d\d)(?:[-.](\d\d)(?:[.,](\d{1,9}))?)?(?!\d)/)
        {
            setClock(time.1, time.2, time.3, fraction: time.4)
        } else if take(/(?:^|\s)noon/) != nil {
            setClock("12", nil, nil)
        }
    }

    private mutating func setClock(
        _ hour: Substring,
        _ minute: Substring?,
        _ second: Substring?,
        fraction: Substring? = nil,
        half: Substring? = nil
    ) {
        var hours: Int64 = Self.number(hour)
        let (minutes, seconds): (Int64, Int64) = (Self.number(minute), Self.number(second))
        if hours > (half == nil ? 23 : 12) || minutes > 59 || seconds > 59 { isMalformed = true }
        if let half { hours = hours % 12 + (half == "p" ? 12 : 0) }
        let whole: Int64 = hours * 3600 + minutes * 60 + seconds
        clock = .milliseconds(whole * 1000 + Self.number("\(fraction ?? "")000".prefix(3)))
    }

    /// Go prints two where a zone has no abbreviation.
    private mutating func takeOffsets() {
        while clock != nil, let offset = take(/(?:(?:utc|gmt) ?)?([+-])(\d\d?)(?::?([0-5]\d))?(?![\d:])/) {
            let minutes: Int64 = Self.number(offset.2) * 60 + Self.number(offset.3)
            if minutes > 14 * 60 { isMalformed = true }
            zone.offsets.insert(offset.1 == "-" ? minutes * -60 : minutes * 60)
        }
    }

    /// Returns whether the word is a part that was still missing.
    private mutating func take(word: String) -> Bool {
        if month == nil, let number = Self.month(word) {
            month = number
        } else if weekday == nil, let index = Self.index(of: word, in: Self.weekdays) {
            weekday = index
        } else if daysAgo == nil, let index = ["today", "yesterday"].firstIndex(of: word) {
            daysAgo = Int64(index)
        } else if year == nil, word.wholeMatch(of: /[0-9]{4}/) != nil {
            year = Int64(word)
        } else if day == nil, let number = word.wholeMatch(of: /([0-9][0-9]?)(?:st|nd|rd|th|\.)?/) {
            day = Int64(number.1)
        } else {
            return ["at", "on", "of", "@"].contains(word) || clock != nil && zone.take(word)
        }
        return true
    }

    private static func number(_ digits: Substring?) -> Int64 { digits.flatMap { Int64($0) } ?? 0 }

    private static func month(_ word: String) -> Int64? { index(of: word, in: months).map { Int64($0 + 1) } }

    private static func index(of word: String, in names: [String]) -> Int? {
        let stem: String = word.trimming(while: { $0 == "." })
        return stem.count < 3 ? nil : names.firstIndex { $0.hasPrefix(stem) }
    }

    /// In milliseconds.
    private static let dayLength: Int64 = 86_400_000
    /// 1 January 1970 was a Thursday.
    private static let weekdays: [String] = [
        "thursday", "friday", "saturday", "sunday", "monday", "tuesday", "wednesday",
    ]
    private static let months: [String] = [
        "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
        "december",
    ]
}
