// Shells, SQL, HTML and paths give meaning to single code points, but `String` compares grapheme clusters: a quote before a combining
// mark, or after a prefix such as U+0600, is part of another `Character`, and `replacing`, `contains` and `split` do not see it. CR LF
// is one `Character` too. So whatever escapes, splits or validates text for another language uses these.
extension StringProtocol {
    /// The text with each of these scalars replaced. Replacements are not escaped again.
    package func escaping(_ replacements: [Unicode.Scalar: String]) -> String {
        var escaped = ""
        for scalar in unicodeScalars {
            if let replacement = replacements[scalar] {
                escaped += replacement
            } else {
                escaped.unicodeScalars.append(scalar)
            }
        }
        return escaped
    }

    /// The text with a backslash before each of these scalars.
    package func backslashing(_ scalars: String) -> String {
        escaping(Dictionary(scalars.unicodeScalars.map { ($0, "\\\($0)") }) { first, _ in first })
    }

    /// Whether it has at least one of these scalars.
    package func contains(anyOf scalars: String) -> Bool {
        unicodeScalars.contains(where: scalars.unicodeScalars.contains)
    }

    /// The text before the first of these scalars; all of it if there is none.
    package func prefix(before scalars: String) -> String {
        String(String.UnicodeScalarView(unicodeScalars.prefix { !scalars.unicodeScalars.contains($0) }))
    }

    /// The text without its first `count` scalars.
    package func dropFirstScalars(_ count: Int) -> String {
        String(String.UnicodeScalarView(unicodeScalars.dropFirst(count)))
    }

    /// The parts between the separators, empty ones included: there is always at least one.
    package func fields(separatedBy separator: Unicode.Scalar, maxSplits: Int = .max) -> [String] {
        unicodeScalars.split(separator: separator, maxSplits: maxSplits, omittingEmptySubsequences: false)
            .map { String(String.UnicodeScalarView($0)) }
    }
}
