import Domain

/// Finds a secret that a shell, a URL, JSON, SQL or XML has escaped, which leaves it readable.
///
/// Programs disagree on which characters to escape, so each character may have any of its spellings.
struct SecretPattern: Sendable {
    /// The spellings of each character, as UTF-8.
    private let characters: [[[UInt8]]]
    /// Indexed by byte.
    private let canStartWith: [Bool]

    init(_ secret: String) {
        characters = secret.unicodeScalars.map { Self.spellings(of: $0).map { Array($0.utf8) } }
        let firstBytes: [UInt8] = characters.first?.compactMap(\.first) ?? []
        canStartWith = (UInt8.min...UInt8.max).map { firstBytes.contains($0) }
    }

    /// The end of the longest match that begins at `start`.
    func end(in bytes: [UInt8], from start: Int) -> Int? {
        guard canStartWith[Int(bytes[start])] else { return nil }
        var ends: [Int] = [start]
        for spellings in characters {
            var next: [Int] = []
            for end in ends {
                for spelling in spellings where bytes[end...].starts(with: spelling) {
                    if !next.contains(end + spelling.count) { next.append(end + spelling.count) }
                }
            }
            guard !next.isEmpty else { return nil }
            ends = next
        }
        return ends.max()
    }

    private static func spellings(of scalar: Unicode.Scalar) -> [String] {
        let plain = String(scalar)
        // Bash's trace of `[[ … == "$secret" ]]` escapes every character.
        if scalar.isASCII, Character(scalar).isLetter || Character(scalar).isNumber { return [plain, "\\" + plain] }
        var spellings: [String] = [plain, "\\" + plain] + special[scalar, default: []]
        spellings.append(plain.utf8.map { "\\" + digits($0, count: 3, radix: 8) }.joined())
        spellings += ["&#\(scalar.value);", "&#0\(scalar.value);"]
        for uppercase in [false, true] {
            spellings.append("&#x\(String(scalar.value, radix: 16, uppercase: uppercase));")
            spellings.append(plain.utf8.map { "%" + digits($0, count: 2, uppercase: uppercase) }.joined())
            spellings.append(plain.utf8.map { "\\x" + digits($0, count: 2, uppercase: uppercase) }.joined())
            spellings.append(plain.utf16.map { "\\u" + digits($0, count: 4, uppercase: uppercase) }.joined())
        }
        // JSON inside JSON, as in a logged request, is escaped again.
        func nested(_ text: String) -> String { text.escaping(["\\": "\\\\", "\"": "\\\""]) }
        return Array(Set(spellings.flatMap { [$0, nested($0), nested(nested($0))] }))
    }

    private static func digits(_ code: some BinaryInteger, count: Int, radix: Int = 16, uppercase: Bool = false)
        -> String
    {
        String(("000" + String(code, radix: radix, uppercase: uppercase)).suffix(count))
    }

    private static let special: [Unicode.Scalar: [String]] = [
        "'": [#"'\''"#, #"'"'"'"#, "''", "&apos;"], "\"": ["\"\"", "&quot;"],
        " ": ["+"], "&": ["&amp;"], "<": ["&lt;"], ">": ["&gt;"],
    ]
}
