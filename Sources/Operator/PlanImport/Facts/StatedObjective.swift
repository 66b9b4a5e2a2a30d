import Domain

/// A recovery objective that the document states.
struct StatedObjective {
    /// The raw values are the plan's keys.
    enum Kind: String, CaseIterable {
        case rto, rpo
        case downtime = "max_tolerable_downtime"

        fileprivate var names: [String] {
            switch self {
            case .rto: ["rto", "recovery time objective"]
            case .rpo: ["rpo", "recovery point objective"]
            case .downtime: ["mtd", "mtpd", "maximum tolerable downtime", "max tolerable downtime"]
            }
        }
    }

    let kind: Kind
    let value: Duration
    let line: Int
    /// The component or scenario, in a table with a row for each.
    var subject: String?

    /// Those in sentences, lists, headings and tables, in the order of the document.
    static func all(in outline: Section, of document: Markdown) -> [StatedObjective] {
        var topic: Kind?
        return outline.allBlocks.flatMap { block -> [StatedObjective] in
            if case .row(let header, let cells) = block.kind {
                return inRow(header, cells, at: block.lines.lowerBound, topic: topic)
            }
            let named: [Kind] = kinds(in: block.title)
            if case .heading = block.kind { topic = nil }
            let found: [StatedObjective] = block.lines.flatMap { inLine(document.lines[$0], at: $0, topic: topic) }
            if !found.isEmpty {
                topic = nil
            } else if named.count == 1, case .heading = block.kind {
                topic = named.first
            }
            return found
        }
    }

    /// `topic` is the objective that the heading names.
    private static func inLine(_ text: String, at line: Int, topic: Kind?) -> [StatedObjective] {
        guard text.contains(where: \.isNumber), !Phrase(text.withoutAsides.prefix { !$0.isNumber }).has(results) else {
            return []
        }
        let tokens: [String] = tokens(of: text)
        let mentions: [(kind: Kind, index: Int)] = mentions(in: tokens)
        guard let first = mentions.first else {
            guard let topic, let value = durations(in: tokens[...]).first else { return [] }
            return [StatedObjective(kind: topic, value: value, line: line)]
        }
        // "RTO/RPO: 4h/1h", and "a 4-hour RTO and a 1-hour RPO".
        let values: [Duration] = durations(in: tokens[...])
        if values.count == mentions.count, Set(mentions.map(\.kind)).count == values.count,
            values.count > 1 || !durations(in: tokens[..<first.index].suffix(2)).isEmpty
        {
            return zip(mentions, values).map { StatedObjective(kind: $0.kind, value: $1, line: line) }
        }
        return zip(mentions, mentions.dropFirst().map(\.index) + [tokens.count]).compactMap { mention, end in
            durations(in: tokens[mention.index..<end]).first.map {
                StatedObjective(kind: mention.kind, value: $0, line: line)
            }
        }
    }

    private static func inRow(_ header: [String], _ cells: [String], at line: Int, topic: Kind?) -> [StatedObjective] {
        let columns: [(name: String, value: Duration)] = zip(header, cells).compactMap { name, cell in
            Phrase(name).has(results) ? nil : durations(in: tokens(of: cell)[...]).first.map { (name, $0) }
        }
        let byColumn: [StatedObjective] = columns.compactMap { name, value in
            (kinds(in: name).first ?? (Phrase(name).has("target") ? topic : nil)).map {
                StatedObjective(kind: $0, value: value, line: line, subject: cells.first)
            }
        }
        guard let kind = kinds(in: cells.first ?? "").first,
            let column = columns.first(where: { Phrase($0.name).has("prod*") }) ?? columns.first
        else { return byColumn }
        return [StatedObjective(kind: kind, value: column.value, line: line)]
    }

    /// Figures of the past, and wishes.
    private static let results: Terms = "achieved actual measured observed reduce improve"

    private static func kinds(in text: String) -> [Kind] {
        let named: [Kind] = mentions(in: tokens(of: text)).map(\.kind)
        return Kind.allCases.filter(named.contains)
    }

    private static func mentions(in tokens: [String]) -> [(kind: Kind, index: Int)] {
        let names: [(kind: Kind, words: [String])] = Kind.allCases.flatMap { kind in
            kind.names.map { (kind, $0.fields(separatedBy: " ")) }
        }
        return tokens.indices.compactMap { index in
            names.first { tokens[index...].starts(with: $0.words) }.map { ($0.kind, index) }
        }
    }

    /// Words, numbers and dashes.
    private static func tokens(of text: String) -> [String] {
        var tokens: [String] = []
        var previous: Character = " "
        for character in text.lowercased() {
            defer { previous = character }
            let isInNumber: Bool = tokens.last?.last?.isNumber == true && character.isNumber
            if isInNumber, previous.isNumber || ".,".contains(previous) {
                tokens[tokens.count - 1] += previous.isNumber ? "\(character)" : ".\(character)"
            } else if character.isLetter, previous.isLetter, character.isCased == previous.isCased {
                tokens[tokens.count - 1].append(character)
            } else if character.isLetter || character.isNumber || "-–/".contains(character) && !previous.isNumber {
                tokens.append(String(character))
            }
        }
        return tokens
    }

    /// A range counts as its upper end, and "1h 30m" as one duration.
    private static func durations(in tokens: ArraySlice<String>) -> [Duration] {
        var (found, end): ([Duration], Int) = ([], tokens.startIndex)
        for index in tokens.indices.dropLast() {
            guard let number = Double(tokens[index]) ?? numerals[tokens[index]], (0.01..<10_000).contains(number),
                let unit = units.first(where: { $0.names.matches(tokens[index + 1]) }),
                number * unit.seconds <= maxSeconds
            else { continue }
            let value: Duration = .seconds(Int((number * unit.seconds).rounded(.up)))
            if let last = found.last, index == end, value < last, unit.seconds <= 60, number < 60 {
                found[found.count - 1] += value
            } else if let last = found.last, index == end + 1, ["-", "–", "to"].contains(tokens[end]), value > last {
                found[found.count - 1] = value
            } else {
                found.append(value)
            }
            end = index + 2
        }
        return found
    }

    /// Anything longer is a retention period.
    private static let maxSeconds: Double = 31 * 86_400
    private static let numerals: [String: Double] = [
        "one": 1, "two": 2, "three": 3, "four": 4, "five": 5, "six": 6, "eight": 8, "ten": 10, "twelve": 12,
        "fifteen": 15, "thirty": 30,
    ]

    private static let units: [(names: Terms, seconds: Double)] = [
        ("s sec secs second seconds secondes sekund* segundo* сек* 秒 초", 1), ("m min mins minut* мин* 分 분", 60),
        ("h hr hrs hour hours hora* heure* stunde* std uur ore godz* час* ч 小时 時間 시간", 3600),
        ("d day days día* dia dias jour jours tag tage dag dagen дн* день 天", 86_400), ("week weeks", 604_800),
    ]
}

extension [StatedObjective] {
    /// One of each kind: the first general statement, or else a table's row for production, for the database, or its longest.
    var chosen: [StatedObjective] {
        StatedObjective.Kind.allCases.compactMap { kind in
            let stated: [StatedObjective] = filter { $0.kind == kind }
            return stated.first { $0.subject == nil } ?? stated.first {
                Phrase($0.subject ?? "").has("prod production overall")
            } ?? stated.first { Phrase($0.subject ?? "").has("database db postgres*") }
                ?? stated.max { $0.value < $1.value }
        }
    }
}
