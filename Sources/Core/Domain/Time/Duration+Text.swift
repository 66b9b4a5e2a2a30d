extension Duration {
    /// Truncated for display: to whole minutes, or to whole seconds below one minute.
    package var brief: Duration {
        let seconds = components.seconds
        return .seconds(seconds < 60 ? seconds : seconds / 60 * 60)
    }

    /// Rounded up to whole seconds.
    package var roundedUp: Duration {
        let seconds = Duration.seconds(components.seconds)
        return seconds < self ? seconds + .seconds(1) : seconds
    }

    /// The duration in whole milliseconds, rounded towards zero.
    package var wholeMilliseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds * 1000 + attoseconds / 1_000_000_000_000_000
    }

    /// The duration as written in a plan: `1h30m`, `15m`, `2s`, `250ms`.
    package var text: String {
        var rest = wholeMilliseconds
        guard rest > 0 else { return rest == 0 ? "0s" : "-" + (Duration.zero - self).text }
        var text = ""
        for (unit, length) in Self.units where rest >= length {
            text += "\(rest / length)\(unit)"
            rest %= length
        }
        return text
    }

    /// A measured duration, for display: `250ms`, `3.4s`, `1m20s`, `2h5m`. It is rounded up, so that "at most" stays true.
    /// Plans, commands and JSON use ``text``.
    package var roundedText: String {
        let exact: Int64 = wholeMilliseconds
        guard exact >= 1000 else { return exact < 0 ? "-" + (Duration.zero - self).roundedText : text }
        let step: Int64 = exact < 10_000 ? 100 : exact < 3_600_000 ? 1000 : 60_000
        let rounded: Int64 = ((min(exact, .max - step) - 1) / step + 1) * step
        return rounded % 1000 == 0 ? Duration.milliseconds(rounded).text : "\(rounded / 1000).\(rounded % 1000 / 100)s"
    }

    /// Reads what ``text`` writes: numbers, each with a unit of `d`, `h`, `m`, `s` or `ms`; `nil` for anything else.
    package init?(text: some StringProtocol) {
        var total: Int64 = 0
        var rest = Substring(text)
        guard !rest.isEmpty else { return nil }
        while !rest.isEmpty {
            let digits = rest.prefix { ("0"..."9").contains($0) }
            let unit = rest[digits.endIndex...].prefix { $0.isLetter }
            guard let number = Int64(digits), let length = Self.units.first(where: { $0.0 == unit })?.1 else {
                return nil
            }
            let (product, overflowed) = number.multipliedReportingOverflow(by: length)
            let (sum, overflowedToo) = total.addingReportingOverflow(product)
            guard !overflowed, !overflowedToo else { return nil }
            total = sum
            rest = rest[unit.endIndex...]
        }
        self = .milliseconds(total)
    }

    private static let units: [(String, Int64)] = [
        ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1000), ("ms", 1),
    ]
}

// In JSON a duration is a string such as "2s", everywhere. The standard library would write an unreadable pair of
// numbers; the compiler picks these overloads when it synthesises a `Codable` conformance in a file that imports this
// module.
extension KeyedEncodingContainer {
    package mutating func encode(_ value: Duration, forKey key: Key) throws {
        try encode(EncodedDuration(duration: value), forKey: key)
    }

    package mutating func encodeIfPresent(_ value: Duration?, forKey key: Key) throws {
        try encodeIfPresent(value.map(EncodedDuration.init), forKey: key)
    }
}

/// A duration being encoded to JSON. It becomes a string; an encoder can distinguish it from user text by its type.
package struct EncodedDuration: Encodable {
    package let duration: Duration

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(duration.text)
    }
}

extension KeyedDecodingContainer {
    package func decode(_ type: Duration.Type, forKey key: Key) throws -> Duration {
        let text = try decode(String.self, forKey: key)
        // The difference of two wall-clock times is negative if the clock was set back in between.
        let isNegative = text.hasPrefix("-")
        guard let duration = Duration(text: text.dropFirst(isNegative ? 1 : 0)) else {
            throw DecodingError.dataCorruptedError(forKey: key, in: self, debugDescription: "\(text) is not a duration")
        }
        return isNegative ? .zero - duration : duration
    }

    package func decodeIfPresent(_ type: Duration.Type, forKey key: Key) throws -> Duration? {
        contains(key) ? try decode(type, forKey: key) : nil
    }
}
