import FoundationEssentials

/// Reads a file's bytes as text, in the encodings that YAML files may have (YAML 1.2.2, 5.2).
package enum YAMLText {
    /// UTF-8 or UTF-16, as Windows writes it, with a byte-order mark or without; `nil` for anything else.
    package static func decode(_ bytes: some Collection<UInt8>) -> String? {
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return String(validating: bytes.dropFirst(3), as: UTF8.self) }
        return switch (bytes.first, bytes.dropFirst().first) {
        case (0xFF, 0xFE), (0xFE, 0xFF): utf16(bytes, .utf16)
        case (_, 0): utf16(bytes, .utf16LittleEndian)
        case (0, _?): utf16(bytes, .utf16BigEndian)
        default: String(validating: bytes, as: UTF8.self)
        }
    }

    private static func utf16(_ bytes: some Collection<UInt8>, _ encoding: String.Encoding) -> String? {
        bytes.count.isMultiple(of: 2) ? String(bytes: Array(bytes), encoding: encoding) : nil
    }
}

/// JSON is YAML, but writes a character beyond U+FFFF as two escapes (`\ud83c\udf89`, RFC 8259, 7), which libyaml refuses.
enum SurrogatePairs {
    private typealias Pair = (start: Int, value: UInt32)

    /// The text with one escape of YAML (`\U0001F389`) for each pair between double quotes. Anywhere else a pair is text, and stays.
    static func joined(in text: String) -> String {
        let bytes = Array(text.utf8)
        let pairs = bytes.indices.compactMap { pair(at: $0, in: bytes) }
        guard !pairs.isEmpty else { return text }
        // Only the parser knows where quotes are. So it reads the text with a character of its own for each pair.
        let marked = pairs.enumerated().map { Pair($1.start, firstMark + UInt32($0)) }
        let events = EventStream(replacing(marked, in: bytes))
        var (decoded, depth) = (Set<UInt32>(), 0)
        // After a syntax error, which the real parse reports too, the remaining pairs do not matter.
        while depth <= TreeBounds.deepest, let event = try? events.next(), !events.isAtEnd {
            switch event.kind {
            case .scalar(let text, _):
                decoded.formUnion(text.unicodeScalars.lazy.map(\.value).filter { $0 >= firstMark })
            case .listStart, .tableStart: depth += 1
            case .end: depth -= 1
            case .alias, .other: break
            }
        }
        let quoted = zip(pairs, marked).filter { decoded.contains($1.value) }.map(\.0)
        let unread = events.isAtEnd ? [] : pairs.filter { $0.start > quoted.last?.start ?? -1 }
        return replacing(quoted + unread, in: bytes)
    }

    /// The planes for private use have more characters than a text of the largest size has pairs.
    private static let firstMark: UInt32 = 0xF0000
    private static let length = 12

    private static func pair(at start: Int, in bytes: [UInt8]) -> Pair? {
        func unit(at index: Int) -> UInt32? {
            guard bytes[index] == UInt8(ascii: "\\"), bytes[index + 1] == UInt8(ascii: "u") else { return nil }
            return UInt32(String(decoding: bytes[index + 2..<index + 6], as: UTF8.self), radix: 16)
        }
        guard start + length <= bytes.count, let high = unit(at: start), (0xD800...0xDBFF).contains(high),
            let low = unit(at: start + 6), (0xDC00...0xDFFF).contains(low)
        else { return nil }
        return (start, 0x10000 + (high - 0xD800) << 10 + (low - 0xDC00))
    }

    private static func replacing(_ pairs: [Pair], in bytes: [UInt8]) -> String {
        var (result, rest) = ([UInt8](), 0)
        for (start, value) in pairs {
            let digits = String(value, radix: 16)
            result += bytes[rest..<start] + "\\U\(String(repeating: "0", count: 8 - digits.count))\(digits)".utf8
            rest = start + length
        }
        return String(decoding: result + bytes[rest...], as: UTF8.self)
    }
}
