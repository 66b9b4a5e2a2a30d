import Domain

/// Reads a time as programs print it and operators type it. It never guesses: that would restore the wrong hour.
package enum TypedTime {
    /// Why a text that is meant as a time does not identify one.
    package struct Problem: Error, Hashable {
        /// Follows the text in a sentence, and includes the fix.
        package let message: String

        init(_ message: String) { self.message = message }

        static let unreadable = Problem("is not a valid time; write one such as \(example)")
        static let relative = Problem(
            "is relative, which only the holdfast command accepts; write a time such as \(example)"
        )
        static let example: String = "2026-11-23 08:15 UTC"
    }

    /// JavaScript's spelling, the longest, has about 75.
    private static let maxBytes: Int = 200

    /// - Parameters:
    ///   - typed: any text.
    ///   - now: what a relative time counts from; `nil` to refuse those.
    /// - Returns: `nil` if the text does not look like a time.
    package static func read(_ typed: String, now: Timestamp?) -> Result<Timestamp, Problem>? {
        guard typed.utf8.count <= maxBytes else { return nil }
        let text: String = typed.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            .replacing("\u{2212}", with: "-").trimming(while: { "\"'[], ".contains($0) })
        if let time = unixTime(text) { return .success(time) }
        if let age = age(text) {
            return now.map { .success(($0 + (.zero - age)).floored(to: .seconds(1))) } ?? .failure(.relative)
        }
        guard duration(text[...]) == nil else { return .failure(Problem("is a duration; write \"\(text) ago\"")) }
        guard let written = WrittenTime(text) else { return nil }
        do { return .success(try written.instant(now: now)) } catch { return .failure(error) }
    }

    /// Seconds, or their thousandths and so on. Without `@`, a number that begins with 2 could be a date.
    private static func unixTime(_ text: String) -> Timestamp? {
        guard text.hasPrefix("@") || text.hasPrefix("1"),
            let parts = text.wholeMatch(of: /@?([0-9]{10})(?:\.([0-9]{1,9})|((?:[0-9]{3}){1,3}))?/)
        else { return nil }
        let fraction: Substring = parts.2 ?? parts.3 ?? ""
        return Int64("\(parts.1)\(fraction)000".prefix(13)).map(Timestamp.init(milliseconds:))
    }

    /// `3 hours ago`, systemd's `-3h`, or Grafana's `now-3h`.
    private static func age(_ text: String) -> Duration? {
        if text.lowercased() == "now" { return .zero }
        guard let parts = text.wholeMatch(of: /(?i)(?:now ?)?- ?(.+)|(.+) ago/) else { return nil }
        return (parts.1 ?? parts.2).flatMap(duration)
    }

    private static func duration(_ text: Substring) -> Duration? {
        // A snapshot's ID may look like 123d456d.
        guard text.count < 8 || !text.allSatisfy(\.isHexDigit) else { return nil }
        var (rest, seconds): (Substring, Double) = (text, 0)
        repeat {
            // To systemd and Grafana, M is a month.
            guard let part = rest.prefixMatch(of: /([0-9]{1,6}(?:\.[0-9]{1,3})?|[Aa]n? ) ?([A-Za-z]+),? ?(?:and )?/),
                part.2 != "M", let unit = units.first(where: { $0.names.contains(part.2.lowercased()) })
            else { return nil }
            seconds += (Double(part.1) ?? 1) * unit.seconds
            rest = rest[part.range.upperBound...]
        } while !rest.isEmpty
        return seconds <= maxAge ? .seconds(seconds) : nil
    }

    /// Fifty years, in seconds.
    private static let maxAge: Double = 50 * 365 * 86_400
    private static let units: [(names: [String], seconds: Double)] = [
        (["s", "sec", "secs", "second", "seconds"], 1), (["m", "min", "mins", "minute", "minutes"], 60),
        (["h", "hr", "hrs", "hour", "hours"], 3600), (["d", "day", "days"], 86_400), (["w", "week", "weeks"], 604_800),
    ]
}
