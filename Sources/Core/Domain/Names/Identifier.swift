/// A user-chosen name: of a region, an agent, a step.
///
/// Two names of different kinds never mix, because each kind is its own type.
package protocol Identifier:
    RawRepresentable, Hashable, Comparable, Codable, CodingKeyRepresentable, Sendable, CustomStringConvertible,
    ExpressibleByStringLiteral
where RawValue == String {
    init(rawValue: String)
}

extension Identifier {
    package init(_ name: some StringProtocol) { self.init(rawValue: String(name)) }
    package init(stringLiteral name: String) { self.init(rawValue: name) }
    package var description: String { rawValue }
    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

    /// Whether the name may be used in a file name, a DNS TXT record and a SPIFFE path without escaping: 1 to 63 letters,
    /// digits, `-`, `_` or `.`, beginning with a letter or a digit.
    package var isWellFormed: Bool {
        let bytes = rawValue.utf8
        guard (1...Self.maxNameLength).contains(bytes.count), let first = bytes.first, first.isLetterOrDigit else {
            return false
        }
        return bytes.allSatisfy {
            $0.isLetterOrDigit || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_") || $0 == UInt8(ascii: ".")
        }
    }

    /// The length of a DNS label (RFC 1035, 2.3.4), so that a name may become one.
    private static var maxNameLength: Int { 63 }
}

extension UInt8 {
    fileprivate var isLetterOrDigit: Bool {
        (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(self)
            || (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(self)
    }
}

// Classes of ASCII, since names in files and protocols are ASCII and Unicode's classes are wider.
extension UInt8 {
    package var isDigit: Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) }
    package var isLowercase: Bool { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(self) }
    package var isUppercase: Bool { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(self) }
    package var isLetter: Bool { isLowercase || isUppercase }
}

extension String {
    /// A hint for this unknown name: the name that was probably meant, or else the list of valid names.
    package func remedy(among names: [String]) -> String {
        if let suggestion = suggestion(among: names) { return suggestion }
        if let template = wholeMatch(of: /\{\s*([^{}]+?)\s*\}/) {
            return "write {{\(template.1)}}, with two braces each"
        }
        let parts = split(separator: ",").map { $0.filter { !$0.isWhitespace } }
        if parts.count > 1, parts.allSatisfy(names.contains) {
            return "write a list: [\(parts.joined(separator: ", "))]"
        }
        let shown = names.prefix(Self.maxNames).joined(separator: ", ")
        guard names.count > 1 else { return names.isEmpty ? "there is none" : "write \(shown)" }
        return "write one of \(shown)\(names.count > Self.maxNames ? ", …" : "")"
    }

    /// A question with the name that was probably meant by this text; `nil` if none is similar.
    package func suggestion(among names: some Sequence<String>) -> String? {
        likelyName(among: names).map { "did you mean \"\($0)\"?" }
    }

    /// The name that this unknown text probably means; `nil` if none is similar, or several are. A different number
    /// means a different thing: `us-east-2` is not `us-east-1`, and `us-west-1` is not `us-east-1` when `us-west-2`
    /// exists.
    package func likelyName(among names: some Sequence<String>) -> String? {
        let most = Swift.min((count + 1) / 3, 3)
        let similar = Set(names).map { (name: $0, typos: typos(in: $0)) }.filter { $0.typos <= most }
        guard let least = similar.map(\.typos).min() else { return onlyName(withPartIn: names.filter(hasSameNumber)) }
        let nearest = similar.filter { $0.typos == least }.map(\.name)
        return nearest.count == 1 ? nearest.first(where: hasSameNumber) : nil
    }

    private func hasSameNumber(_ name: String) -> Bool {
        let digits = filter(\.isNumber).sorted()
        return digits.isEmpty || name.filter(\.isNumber).sorted() == digits
    }

    /// More would not be readable in one line.
    private static var maxNames: Int { 20 }

    /// `us-east-1` for `east`, and `postgres.promote` for `promote`.
    private func onlyName(withPartIn names: [String]) -> String? {
        let longer = names.filter { name in
            name.split { !$0.isLetter && !$0.isNumber }.contains { $0.lowercased() == lowercased() }
        }
        return Set(longer).count == 1 ? longer.first : nil
    }

    /// The case-insensitive edit distance: insertions, deletions, substitutions and adjacent transpositions.
    private func typos(in name: String) -> Int {
        let (written, meant) = (Array(lowercased()), Array(name.lowercased()))
        var last: [Int] = []
        var row = Array(0...meant.count)
        for i in written.indices {
            var next = [i + 1]
            for j in meant.indices {
                let changed = row[j] + (written[i] == meant[j] ? 0 : 1)
                let isSwapped = i > 0 && j > 0 && written[i] == meant[j - 1] && written[i - 1] == meant[j]
                next.append(Swift.min(changed, row[j + 1] + 1, next[j] + 1, isSwapped ? last[j - 1] + 1 : changed))
            }
            (last, row) = (row, next)
        }
        return row[meant.count]
    }
}
