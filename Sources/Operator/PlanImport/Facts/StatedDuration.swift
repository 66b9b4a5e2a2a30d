/// A length of time in a text, such as "1 hour and 30 minutes". A range counts as its upper end.
struct StatedDuration {
    private(set) var value: Duration
    /// Its tokens.
    private(set) var range: Range<Int>
    private(set) var isUpperEnd: Bool = false

    /// Of its last part.
    private var unit: Duration

    /// Words, numbers with their separators, and every symbol that is not known to leave their meaning alone.
    static func tokens(of text: String) -> [String] {
        var (tokens, rest): ([String], Substring) = ([], text.lowercased()[...])
        while let first = rest.first {
            var token: Substring = rest.prefix(1)
            if first.isASCII, first.isNumber {
                token = rest.prefix { $0.isASCII && $0.isNumber || ".,/:".contains($0) }
                while token.last?.isNumber == false { token.removeLast() }
            } else if first.isLetter {
                token = rest.prefix { $0.isLetter && $0.isEastAsian == first.isEastAsian }
            }
            rest = rest[token.endIndex...]
            if first.isLetter || first.isNumber || "–≥→".contains(first) || first.isASCII && !harmless.contains(first) {
                tokens.append(String(token))
            }
            if let plain = wide[first] { tokens.append(plain) }
        }
        return tokens
    }

    static func all(in tokens: [String]) -> [StatedDuration] {
        var (found, index): ([StatedDuration], Int) = ([], 0)
        while index < tokens.count {
            guard let next = StatedDuration(tokens, at: index) else {
                index += 1
                continue
            }
            index = next.range.upperBound
            guard var last = found.popLast() else {
                found.append(next)
                continue
            }
            let gap: String = tokens[last.range.upperBound..<next.range.lowerBound].joined(separator: " ")
            let isSum: Bool = ["", "and", "und", "y", "et", "e"].contains(gap) && next.value < last.unit
            guard isSum || spans.contains(gap) && next.value > last.value else {
                found += [last, next]
                continue
            }
            last.value = isSum ? last.value + next.value : next.value
            last.unit = next.unit
            last.isUpperEnd = last.isUpperEnd || next.isUpperEnd || !isSum
            last.range = last.range.lowerBound..<index
            found.append(last)
        }
        return found
    }

    static func isUnit(_ token: String) -> Bool { units.contains { $0.names.matches(token) } }

    private init?(_ tokens: [String], at start: Int) {
        var rest: ArraySlice<String> = tokens[start...]
        guard var number = rest.popFirst().flatMap(Self.number) else { return nil }
        if rest.first.map(Self.spans.contains) == true, let other = rest.dropFirst().first.flatMap(Self.number) {
            // "twenty-four", or "2-4".
            guard other > number || Self.numerals[tokens[start]] != nil else { return nil }
            isUpperEnd = other > number
            number = isUpperEnd ? other : number + other
            rest = rest.dropFirst(2)
        }
        if rest.first == "-" || number == 0.5 && ["a", "an"].contains(rest.first) { rest.removeFirst() }
        guard let word = rest.popFirst(), let unit = Self.units.first(where: { $0.names.matches(word) }),
            number * unit.seconds <= Self.maxSeconds
        else { return nil }
        (value, range) = (.seconds(Int((number * unit.seconds).rounded(.up))), start..<rest.startIndex)
        self.unit = .seconds(Int(unit.seconds))
    }

    /// "1,440" and "1.440" mean different things in different countries, and are not read.
    private static func number(_ token: String) -> Double? {
        guard token.first?.isNumber == true else { return numerals[token] }
        let parts: [Substring] = token.split(whereSeparator: ".,".contains)
        return parts.count > 1 && parts[1].count == 3 ? nil : Double(parts.joined(separator: "."))
    }

    /// Spaces, emphasis, quotes, links, and what separates a name from its value.
    private static let harmless: Set<Character> = Set(" \t*_`'\"[]#|:,=<&!\\")
    /// Anything longer is a retention period.
    private static let maxSeconds: Double = 31 * 86_400
    private static let wide: [Character: String] = ["（": "(", "）": ")", "。": ".", "；": ";"]
    private static let spans: Set<String> = ["-", "–", "to", "and", "bis", "a", "à"]
    private static let numerals: [String: Double] = [
        "half": 0.5, "one": 1, "two": 2, "three": 3, "four": 4, "five": 5, "six": 6, "seven": 7, "eight": 8, "nine": 9,
        "ten": 10,
        "twelve": 12, "fifteen": 15, "twenty": 20, "thirty": 30, "forty": 40, "sixty": 60, "seventy": 70, "ninety": 90,
    ]

    private static let units: [(names: Terms, seconds: Double)] = [
        ("s sec secs second seconds secondes sekund* segundo* сек* 秒 초", 1),
        ("m min mins minut* menit dakika phút мин* 分 분", 60),
        (
            """
            h hr hrs hour hours hora* hores heure* stunde* std uur ora ore godz* timm* saat jam giờ час* ч
            小时 小時 時間 시간
            """, 3600
        ),
        ("d day days día* dia dias jour jours tag tage dag dagen giorn* дн* день 天", 86_400), ("week weeks", 604_800),
    ]
}
