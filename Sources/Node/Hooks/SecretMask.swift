import Cryptography
import Domain
import Host

/// Hides the values of secret inputs in what a hook prints.
struct SecretMask: Sendable {
    private let values: [SecretPattern]

    init(_ secrets: [String]) {
        // A shell drops the blanks around an unquoted value, and collapses those inside it.
        let forms: [String] = secrets.map(\.trimmed).flatMap {
            [$0, $0.split(separator: " ").joined(separator: " ")] + Self.base64Forms(of: $0)
        }
        values = Set(forms).filter { !$0.isEmpty }.map(SecretPattern.init)
    }

    /// The base64 digits that depend on the secret alone. They differ with its offset in the encoded text, such as the
    /// `user:password` of HTTP's basic authentication.
    private static func base64Forms(of secret: String) -> [String] {
        let aligned: [String] = (0..<3).map { (offset: Int) -> String in
            let bytes: [UInt8] = [UInt8](repeating: 0, count: offset) + Array(secret.utf8)
            let (start, end): (Int, Int) = ((offset * 8 + 5) / 6, bytes.count * 8 / 6)
            return String(Base64.encode(bytes).prefix(end).dropFirst(start))
        }
        let wrapped: [String] = stride(from: 0, to: aligned[0].count, by: Base64.lineLength).map {
            String(aligned[0].dropFirst($0).prefix(Base64.lineLength))
        }
        return (aligned + wrapped).filter { $0.count >= minEncodedLength }.flatMap {
            [$0, $0.escaping(["+": "-", "/": "_"])]
        }
    }

    /// Six bytes give as many at any offset. Fewer digits would turn up in other text by chance.
    private static let minEncodedLength: Int = 7

    func hide(in text: String) -> String { values.isEmpty ? text : joined(visibleParts(of: text)) }

    /// The line for operators: without secrets and control sequences, and cut only after that.
    func shown(_ line: String) -> String {
        // A colour code may interrupt a secret, as in the output of grep.
        let text: String =
            values.isEmpty ? line.asShown : joined(visibleParts(of: line).map { hide(in: $0.asShown) })
        guard text.utf8.count > LineCutter.usualLength else { return text }
        return String(decoding: text.utf8.prefix(LineCutter.usualLength), as: UTF8.self) + "…"
    }

    private func visibleParts(of text: String) -> [String] {
        text.parts { bytes, start in
            // Secrets may contain or overlap each other.
            var (index, end): (Int, Int) = (start, start)
            repeat {
                for value in values { end = max(end, value.end(in: bytes, from: index) ?? end) }
                index += 1
            } while index < end
            return end > start ? end : nil
        }
    }

    private func joined(_ parts: [String]) -> String { parts.joined(separator: ScenarioInput.secretMark) }
}

extension Base64 {
    /// Where base64(1) wraps its output.
    static let lineLength: Int = 76
}

extension String {
    /// Splits by bytes, so that a combining character cannot hide the separator, which must not be empty.
    func parts(around separator: String, maxSplits: Int = .max) -> [String] {
        let wanted: [UInt8] = Array(separator.utf8)
        return parts(maxSplits: maxSplits) { bytes, index in
            bytes[index] == wanted[0] && bytes[index...].starts(with: wanted) ? index + wanted.count : nil
        }
    }

    /// `endOfMatch` returns the end of the separator that begins at an index, if one does.
    fileprivate func parts(maxSplits: Int = .max, aroundMatches endOfMatch: ([UInt8], Int) -> Int?) -> [String] {
        let bytes: [UInt8] = Array(utf8)
        var (parts, start, index): ([String], Int, Int) = ([], 0, 0)
        while index < bytes.count, parts.count < maxSplits {
            guard let end = endOfMatch(bytes, index) else {
                index += 1
                continue
            }
            parts.append(String(decoding: bytes[start..<index], as: UTF8.self))
            index = end
            start = index
        }
        return parts.isEmpty ? [self] : parts + [String(decoding: bytes[start...], as: UTF8.self)]
    }
}
