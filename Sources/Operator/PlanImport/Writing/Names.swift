/// Makes unique identifiers from titles.
struct Names {
    var taken: Set<String> = []
    /// The last number that each name was given.
    var numbers: [String: Int] = [:]

    /// The first free name that one of the titles gives, or else a numbered one.
    mutating func make(from titles: String..., fallback: String) -> String {
        let candidates: [String] = titles.compactMap(Self.slug)
        let base: String = candidates.first ?? fallback
        var name: String = candidates.first { !taken.contains($0) } ?? base
        while !taken.insert(name).inserted {
            numbers[base, default: 1] += 1
            name = "\(base)-\(numbers[base, default: 1])"
        }
        return name
    }

    /// The first words of a title without its numbering; `nil` if it has no Latin letters.
    static func slug(_ title: String) -> String? {
        let phrase = Phrase(
            title.withoutAsides.prefix(200).split(separator: /[:.,;] +(?=[a-z.\/])/).first {
                Phrase($0).words.count > 1
            } ?? title.withoutAsides.prefix(200)
        )
        var words: ArraySlice<String> = phrase.tokens.drop { $0.allSatisfy(\.isNumber) }
        if phrase.isStep || phrase.begins(with: "section scenario runbook szenario escenario cenário") {
            words = words.dropFirst()
        }
        let latin: [String] = words.flatMap {
            $0.unicodeScalars.map(ascii).joined().split(separator: " ").map(String.init)
        }
        var kept: [String] = []
        for word in latin.drop(while: { $0.count == 1 || $0.first?.isNumber == true })
        where !["a", "an", "the"].contains(word) {
            guard (kept + [word]).joined(separator: "-").count <= maxLength else { break }
            kept.append(word)
        }
        while kept.last.map(Terms.filler.matches) == true { kept.removeLast() }
        return kept.isEmpty ? nil : kept.joined(separator: "-")
    }

    /// Short enough to type, and to fit into the ID of a question.
    private static let maxLength: Int = 32

    /// Unicode names the base of a letter: é is LATIN SMALL LETTER E WITH ACUTE.
    private static func ascii(_ scalar: Unicode.Scalar) -> String {
        if scalar.isASCII { return String(scalar) }
        if scalar == "ß" { return "ss" }
        let name: [Substring] = scalar.properties.name?.split(separator: " ") ?? []
        if name.first == "COMBINING" { return "" }
        return name.first == "LATIN" ? name.first { $0.count <= 2 }?.lowercased() ?? " " : " "
    }
}
