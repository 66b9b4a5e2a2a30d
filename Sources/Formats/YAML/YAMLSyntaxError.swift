import Domain
import Ports

/// Why a text cannot be read as YAML, where, and how to fix it. Only the first mistake is found: the rest may follow from it.
package struct YAMLSyntaxError: Error, Hashable {
    package enum Kind: Hashable, Sendable {
        case syntax
        case repeatedKey
        case tooLarge
    }

    package let kind: Kind
    package let place: TextPlace
    /// One line.
    package let message: String

    init(_ kind: Kind, at place: TextPlace, _ message: String) {
        self.kind = kind
        self.place = place
        self.message = message
    }

    /// - Parameters:
    ///   - complaint: the parser's error.
    ///   - text: all that it read.
    init(_ complaint: ParserProblem, in text: String) {
        let (problem, mark, context) = (complaint.problem, complaint.place, complaint.context)
        let first = min(context?.place.line ?? mark.line, max(mark.line - 1, 1))
        if let stray = StrayCharacter(in: text, from: first, to: mark.line) {
            self.init(.syntax, at: stray.place, "not YAML: \(stray.advice)")
        } else if let start = OpenQuote.line(before: mark, in: text) {
            let message = "not YAML: the quotes that open in line \(start) are not closed there"
            self.init(.syntax, at: TextPlace(line: start, column: 1), message)
        } else {
            let advice = Self.advice(on: problem, in: context, before: mark, in: text)
            let message = advice ?? (context.map { "\($0.text), " } ?? "") + problem
            self.init(.syntax, at: Self.place(of: problem, noticedAt: mark, in: context), "not YAML: \(message)")
        }
    }

    /// Says which keys a table has more than once; `nil` if there are none.
    init?(repeatedKeysIn table: [Tree.Entry]) {
        guard Set(table.map(\.key)).count < table.count else { return nil }
        let places = Dictionary(grouping: table, by: \.key).mapValues { $0.map(\.keyPlace) }.filter { $1.count > 1 }
            .sorted { $0.key < $1.key }
        let keys = places.map(\.key).joined(separator: ", ")
        // A second item of a list repeats the keys of the first.
        if places.count > 1, let next = places.map({ $0.value[1] }).min() {
            self.init(
                .repeatedKey,
                at: next,
                "\(keys) are here more than once; merge them, or in a list, start the next item with -"
            )
        } else {
            let others = places[0].value.dropFirst().map { "\($0.line)" }.joined(separator: ", ")
            let message = "\(keys) is here more than once, also in line \(others); keep one"
            self.init(.repeatedKey, at: places[0].value[0], message)
        }
    }

    /// Advice on common mistakes, by libyaml's message.
    private static func advice(
        on problem: String,
        in context: ParserProblem.Context?,
        before mark: TextPlace,
        in text: String
    ) -> String? {
        let above = mark.line > 1 ? lines(of: text).dropFirst(mark.line - 2).first ?? "" : ""
        let line = lines(of: text).dropFirst(mark.line - 1).first ?? ""
        let (before, character) = (line.prefix(mark.column - 1), line.dropFirst(mark.column - 1).first)
        if character == "\t" { return "there is a tab; indent with spaces" }
        return switch problem {
        case "mapping values are not allowed in this context":
            if before.contains(": ") {
                "two colons in one line; put quotes around a value with a colon, or the second key on a new line"
            } else if above.contains(": ") {
                "this line is indented by \(indent(of: line)), and the one above by \(indent(of: above)); keys of one table need the same"
            } else {
                "this line continues the value above; write a space after the colon there, or indent this line less"
            }
        case "could not find expected ':'": "a colon is missing; write key: value"
        case "found character that cannot start any token":
            character.map { "put quotes around a value that begins with \($0)" }
        case "found undefined alias": advice(onAlias: line.dropFirst(mark.column), below: before, mark, in: text)
        case "did not find expected ',' or '}'":
            "a comma or a } is missing, or quotes around a value that has a comma or a colon"
        case "did not find expected ',' or ']'":
            "a comma or a ] is missing, or quotes around a value that has a comma or a colon"
        case "did not find expected key", "did not find expected '-' indicator":
            if !before.allSatisfy({ $0 == " " }) {
                "the value ends before this; put quotes around all of it, and write '' for a ' inside '…'"
            } else if line.trimmingPrefix(while: { $0 == " " }).prefixMatch(of: /-\w/) != nil {
                "write a space after the -"
            } else {
                unevenness(of: mark.line, in: text) ?? "this line is not indented like the lines that it belongs to"
            }
        case "found unexpected end of stream":
            context.map { "the quotes that open in line \($0.place.line) are never closed" }
        default: nil
        }
    }

    /// The name that follows the `*` is that of no `&name` before it.
    private static func advice(
        onAlias rest: Substring,
        below before: Substring,
        _ mark: TextPlace,
        in text: String
    ) -> String {
        let above = lines(of: text).prefix(mark.line - 1) + [before]
        let anchors = above.flatMap { $0.matches(of: /(?:^|[\s\[{,])&([\w-]+)/).map { String($0.1) } }
        let alias = String(rest.prefix { $0.isLetter || $0.isNumber || $0 == "_" || $0 == "-" })
        let remedy = alias.suggestion(among: anchors) ?? "put quotes around a value that begins with *"
        return "no anchor &\(alias) stands above; \(remedy)"
    }

    /// A line that has no line of its own indentation above it, and the nearest one that it may belong beside.
    private static func unevenness(of number: Int, in text: String) -> String? {
        let lines = Array(lines(of: text).prefix(number))
        guard let own = lines.last.map(indent) else { return nil }
        let above = lines.indices.dropLast().reversed().filter { index in
            !lines[index].drop { $0 == " " }.isEmpty && lines[index].drop { $0 == " " }.first != "#"
        }
        let deeper = above.prefix { indent(of: lines[$0]) > own }
        // Where a line above has the same indentation, one of those between them is wrong.
        let between = above.prefix { indent(of: lines[$0]) != own }
        let doubtful = between.count < above.count ? between : deeper
        let nearest = doubtful.min { indent(of: lines[$0]) < indent(of: lines[$1]) } ?? above.first
        guard let other = nearest else { return nil }
        let indents = "this line is indented by \(own), and line \(other + 1) by \(indent(of: lines[other]))"
        return "\(indents); keys of one table need the same"
    }

    private static func indent(of line: Substring) -> Int { line.prefix { $0 == " " }.count }

    /// The actual location of the mistake. The parser notices something missing only lines later.
    private static func place(
        of problem: String,
        noticedAt mark: TextPlace,
        in context: ParserProblem.Context?
    ) -> TextPlace {
        guard let context, context.place.line < mark.line else { return mark }
        return switch problem {
        case "could not find expected ':'", "found unexpected end of stream", "did not find expected ',' or '}'",
            "did not find expected ',' or ']'":
            context.place
        default: mark
        }
    }

    static func lines(of text: String) -> [Substring] {
        text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    }
}

/// An error that libyaml reports.
struct ParserProblem {
    typealias Context = (text: String, place: TextPlace)

    var problem: String
    var place: TextPlace
    /// What was being read, and where that began.
    var context: Context?
}

/// Finds a quotation mark that was not closed. YAML then reads on to the next one, lines below, and reports the error
/// there.
enum OpenQuote {
    /// Where the text in quotes begins that ends just before the mark, if that is on an earlier line.
    static func line(before mark: TextPlace, in text: String) -> Int? {
        var (open, start, previous) = (Character?.none, 1, Character("\n"))
        for (index, line) in YAMLSyntaxError.lines(of: text).prefix(mark.line).enumerated() {
            var isComment = false
            let seen = index + 1 == mark.line ? line.prefix(mark.column - 1) : line[...]
            // What ended on this line began on an earlier one.
            var ended: Int?
            for character in seen where !isComment {
                if let quote = open {
                    guard character == quote, quote == "'" || previous != "\\" else {
                        previous = character
                        continue
                    }
                    open = nil
                    if start <= index { ended = start }
                } else if character == "#", previous.isWhitespace {
                    isComment = true
                } else if character == "\"" || character == "'", !previous.isLetter, !previous.isNumber {
                    (open, start) = (character, index + 1)
                }
                previous = character
            }
            previous = "\n"
            if index + 1 == mark.line { return ended }
        }
        return nil
    }
}

/// A character that looks like one of YAML's but is another, as word processors, web pages and chats make them.
struct StrayCharacter {
    let place: TextPlace
    let advice: String

    /// The first one in these lines; `nil` if there is none.
    init?(in text: String, from first: Int, to last: Int) {
        for (index, line) in YAMLSyntaxError.lines(of: text).enumerated().prefix(last).dropFirst(first - 1) {
            var isQuoted = false
            for (column, character) in line.enumerated() {
                if character == "\"" { isQuoted.toggle() }
                // In quotes and comments they do no harm.
                if character == "#", !isQuoted { break }
                guard !isQuoted, let advice = Self.advice(on: character) else { continue }
                (place, self.advice) = (TextPlace(line: index + 1, column: column + 1), advice)
                return
            }
        }
        return nil
    }

    private static func advice(on character: Character) -> String? {
        switch character {
        case "“", "”", "„", "‘", "’": "\(character) is a typographic quotation mark; write a plain \" instead"
        case "\u{A0}", "\u{202F}", "\u{2007}", "\u{3000}": "there is a no-break space; write a plain one"
        case "\u{200B}", "\u{FEFF}", "\u{2060}": "there is an invisible character; type the line again"
        default: nil
        }
    }
}
