/// The same hours on some days of every week, in UTC, such as `Sat 02:00-05:00`.
package struct WeeklyWindow: Hashable, Sendable {
    package enum Day: String, Hashable, Sendable, CaseIterable {
        // 1 January 1970 was a Thursday.
        case thursday = "Thu"
        case friday = "Fri"
        case saturday = "Sat"
        case sunday = "Sun"
        case monday = "Mon"
        case tuesday = "Tue"
        case wednesday = "Wed"
    }

    /// The days on which it begins; empty for every day.
    private let days: [Day]
    /// Since midnight.
    private let begin: Duration
    /// More than 0 and at most a day.
    package let length: Duration

    /// The first occurrence that ends at the given moment or later, whether or not it has begun.
    package func next(endingAfter time: Timestamp) -> ClosedRange<Timestamp>? {
        let today: Timestamp = time.floored(to: Self.day)
        for offset: Int in -1...7 {
            let midnight: Timestamp = today + Self.day * offset
            let start: Timestamp = midnight + begin
            let end: Timestamp = start + length
            if end >= time, days.isEmpty || days.contains(midnight.weekday) { return start...end }
        }
        return nil
    }

    fileprivate static let day = Duration.seconds(86_400)
}

extension WeeklyWindow: LosslessStringConvertible {
    /// Reads `Sat 02:00-05:00`, `Sat,Sun 02:00-05:00`, or `02:00-05:00` for every day. An end that is not after the beginning is on
    /// the next day.
    package init?(_ text: String) {
        let words = text.split(separator: " ")
        let names = words.dropLast().flatMap { $0.split(separator: ",") }
        let days = names.compactMap { Day(rawValue: String($0)) }
        let times = words.last?.split(separator: "-").compactMap { Duration(timeOfDay: $0) } ?? []
        guard (1...2).contains(words.count), days.count == names.count, times.count == 2 else { return nil }
        self.days = days
        begin = times[0]
        length = times[1] > times[0] ? times[1] - times[0] : times[1] + Self.day - times[0]
    }

    package var description: String {
        let hours = [begin, begin + length].map(\.timeOfDay).joined(separator: "-")
        return days.isEmpty ? hours : "\(days.map(\.rawValue).joined(separator: ",")) \(hours)"
    }
}

extension WeeklyWindow: Codable {
    package init(from decoder: any Decoder) throws { self = try decoder.decodeText() }
    package func encode(to encoder: any Encoder) throws { try encoder.encodeText(description) }
}

/// Days from the first to the last, in UTC, such as `2026-12-20..2027-01-02`.
package struct DayRange: Hashable, Sendable {
    private let first: Timestamp
    private let last: Timestamp

    /// The midnight after the last day.
    var end: Timestamp { last + WeeklyWindow.day }

    package func overlaps(_ span: ClosedRange<Timestamp>) -> Bool { span.lowerBound < end && first <= span.upperBound }
}

extension DayRange: LosslessStringConvertible {
    /// Reads also a single day.
    package init?(_ text: String) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        let days = [parts.first, parts.last].compactMap { $0 }.compactMap { Timestamp("\($0)T00:00:00.000Z") }
        guard days.count == 2, days[0] <= days[1], parts.count == 1 || parts.count == 3 && parts[1].isEmpty else {
            return nil
        }
        (first, last) = (days[0], days[1])
    }

    package var description: String {
        let days = [first, last].map { String($0.description.prefix { $0 != "T" }) }
        return first == last ? days[0] : days.joined(separator: "..")
    }
}

extension DayRange: Codable {
    package init(from decoder: any Decoder) throws { self = try decoder.decodeText() }
    package func encode(to encoder: any Encoder) throws { try encoder.encodeText(description) }
}

extension Decoder {
    fileprivate func decodeText<Value: LosslessStringConvertible>() throws -> Value {
        let container = try singleValueContainer()
        let text = try container.decode(String.self)
        guard let value = Value(text) else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "\(text) is not understood")
        }
        return value
    }
}

extension Encoder {
    fileprivate func encodeText(_ text: String) throws {
        var container = singleValueContainer()
        try container.encode(text)
    }
}

extension Timestamp {
    var weekday: WeeklyWindow.Day {
        let days = floored(to: WeeklyWindow.day).milliseconds / WeeklyWindow.day.wholeMilliseconds
        return WeeklyWindow.Day.allCases[Int((days % 7 + 7) % 7)]
    }
}

extension Duration {
    /// Reads `05:30`.
    fileprivate init?(timeOfDay text: Substring) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        let numbers = parts.compactMap { $0.count == 2 && $0.allSatisfy(\.isWholeNumber) ? UInt8($0) : nil }
        guard parts.count == 2, numbers.count == 2, numbers[0] < 24, numbers[1] < 60 else { return nil }
        self = .seconds(Int(numbers[0]) * 3600 + Int(numbers[1]) * 60)
    }

    fileprivate var timeOfDay: String {
        let minutes = components.seconds / 60 % (24 * 60)
        return [minutes / 60, minutes % 60].map { $0 < 10 ? "0\($0)" : "\($0)" }.joined(separator: ":")
    }
}
