import Ports

/// Finds valid YAML that drops or changes a part of what its author wrote, such as the `!` of `run: ! test -e pid`.
///
/// What is almost surely wrong is refused. What may be meant gets a warning, because a file that works must keep working.
/// The messages quote no value, which might be a secret.
struct Pitfalls {
    private let source: SourceLines
    private let isConfiguration: Bool
    private var found: YAMLSyntaxError?
    private var doubts: [YAMLSyntaxError] = []
    /// Anchors that may be the first word of a text, until an alias uses them.
    private var unusedAnchors: [String: YAMLEvent] = [:]

    private static let scriptKeys: Set<String> = ["run", "by_hand"]
    /// Keys of a program with its arguments.
    private static let commandKeys: Set<String> = [
        "command", "run", "inspect", "start", "stop", "open", "close", "extend", "decrypt",
    ]
    /// Keys of text that is only shown. A comment or a fold there must not keep a recovery from starting.
    private static let shownKeys: Set<String> = [
        "by_hand", "instructions", "checklist", "question", "message", "text", "over", "description",
    ]
    /// Keys of free text, as opposed to a name or a number.
    private static let textKeys: Set<String> = shownKeys.union(commandKeys).union(["value", "default", "contains"])
    /// Tags that leave a value's text as it is.
    private static let harmlessTags: Set<String> = Set(
        ["str", "int", "float", "bool", "null", "timestamp", "seq", "map"].map { "tag:yaml.org,2002:\($0)" }
    )

    init(in text: String, isConfiguration: Bool) {
        (source, self.isConfiguration) = (SourceLines(text), isConfiguration)
    }

    /// Known once the whole document has been checked.
    var refusal: YAMLSyntaxError? { found ?? anchors(leavingNothing: true).first }

    var warnings: [YAMLSyntaxError] { doubts + anchors(leavingNothing: false) }

    private func anchors(leavingNothing: Bool) -> [YAMLSyntaxError] {
        let message: String =
            "YAML drops the word after & as an anchor, and no alias uses it; put quotes around the value, or remove the anchor"
        let places: [TextPlace] = unusedAnchors.values.filter { $0.text?.isEmpty == leavingNothing }.map(\.place)
        return places.sorted().map { YAMLSyntaxError(.syntax, at: $0, message) }
    }

    /// Checks any node, given the keys that lead to it.
    mutating func check(_ event: YAMLEvent, under keys: [String]) {
        if let tag = event.tag, !Self.harmlessTags.contains(tag) {
            let isCommand: Bool = event.style == .plain && Self.commandKeys.contains(keys.last ?? "")
            let isWrong: Bool =
                isCommand || event.text == ""
                || (tag == "!" ? keys.last == "run" || event.style == .plain : !isConfiguration)
            let message: String = "YAML drops a leading ! as a tag; put quotes around the value, or remove the tag"
            if isWrong { refuse(at: event.place, message) } else { warn(at: event.place, message) }
        }
        if case .alias(let name) = event.kind { unusedAnchors[name] = nil }
        guard let text = event.text else { return }
        if event.style == .doubleQuoted { checkEscapes(in: text, of: event) }
        guard event.style == .plain else { return }
        if let anchor = event.anchor, text.first?.isNumber != true { unusedAnchors[anchor] = event }
        if text.isEmpty, keys.dropLast(2).last == "hooks", let key = keys.last, ["ssh", "user"].contains(key) {
            let problem: String = "\(key) is empty, so the hook runs here, as Holdfast's own user"
            warn(at: event.place, "\(problem); write a value, or remove the key")
        }
        let isParameter: Bool = keys.dropLast().last == "parameters"
        let isText: Bool = isParameter || Self.textKeys.contains(keys.last ?? "")
        checkComment(
            after: text,
            of: event,
            isText: isText,
            isShown: !isParameter && Self.shownKeys.contains(keys.last ?? "")
        )
        if isConfiguration, !isText, text.first == "0", let octal = UInt16(text, radix: 8), octal > 7 {
            warn(at: event.place, "a leading 0 makes a number octal; remove it, or put quotes around a text")
        }
        if isParameter || keys.last == "value", keys.contains("with"), event.tag == nil,
            ["True", "TRUE", "False", "FALSE"].contains(text)
        {
            warn(at: event.place, "this is passed on in lower case; write it so, or put quotes around it")
        }
    }

    mutating func check(key: YAMLEvent, value: YAMLEvent) {
        guard let name = key.text else { return }
        if Self.scriptKeys.contains(name) { checkFolding(of: value, isShown: Self.shownKeys.contains(name)) }
        guard value.place == value.end, source.rest(from: key.end).first(where: { !$0.isBlank }) != ":" else { return }
        let comma: String =
            "a comma ends a value inside { }, so put quotes around one that has a comma; for several values write [ONE, OTHER]"
        let advice: String = name.contains(":") && !name.contains(" ") ? "write a space after the colon" : comma
        refuse(at: key.place, "YAML takes this for a key without a value; \(advice)")
    }

    mutating func check(items: [YAMLEvent], under keys: [String]) {
        guard Self.commandKeys.contains(keys.last ?? "") else { return }
        let pairs: [(YAMLEvent, YAMLEvent)] = Array(zip(items, items.dropFirst()))
        if let shell = items.firstIndex(where: { $0.text?.hasSuffix("sh") == true }) {
            for (option, script) in pairs.dropFirst(shell) where option.text?.first == "-" && option.text?.last == "c" {
                checkFolding(of: script)
            }
        }
        // In `[psql, --host=a,b]`, the spacing shows that the last comma is no separator.
        let tight: [(YAMLEvent, YAMLEvent)] = pairs.filter {
            $1.place == TextPlace(line: $0.end.line, column: $0.end.column + 1)
        }
        guard tight.count < pairs.count, let pair = tight.first(where: { $0.style == .plain && $1.style == .plain })
        else { return }
        warn(at: pair.0.end, "this comma splits the argument; put quotes around it, or a space after the comma")
    }

    /// A comment is suspect if it begins inside quotation marks, or reads like the next word, as in `Tell #ops`.
    private mutating func checkComment(after text: String, of event: YAMLEvent, isText: Bool, isShown: Bool) {
        let rest: SourceLines.Line = source.rest(from: event.end)
        let comment: SourceLines.Line = rest.drop(while: \.isBlank)
        guard comment.first == "#" else { return }
        let place = TextPlace(line: event.end.line, column: comment.startIndex + 1)
        let problem: String = "YAML drops the rest of this line as a comment; put quotes around the whole value"
        var quotes = ShellQuotes()
        quotes.read(text.unicodeScalars)
        if let open = quotes.open, comment.contains(open) {
            if isShown { warn(at: place, problem) } else { refuse(at: place, problem) }
        } else if isText || text.contains(" "), rest.count == comment.count + 1,
            comment.first(where: { $0 != "#" })?.isBlank == false
        {
            warn(at: place, "\(problem), or a space after the # if it is a comment")
        }
    }

    /// Hardly anyone means a backspace by `"\bword"`, or by `"D:\backups"`.
    private mutating func checkEscapes(in text: String, of event: YAMLEvent) {
        let advice: String = #"write \\ for a backslash, or use single quotes"#
        if text.utf8.contains(0) { refuse(at: event.place, "a NUL character would cut this value short; \(advice)") }
        for line in source.lines(of: event) {
            var isEscaped: Bool = false
            for character in line {
                if isEscaped, "abfvLNP_".unicodeScalars.contains(character) {
                    warn(at: event.place, "in double quotes, \\\(character) is an invisible character; \(advice)")
                }
                isEscaped = !isEscaped && character == "\\"
            }
        }
    }

    private mutating func checkFolding(of script: YAMLEvent, isShown: Bool = false) {
        guard let fold = FoldedScript(script, in: source)?.worstFold else { return }
        let advice: String = #"write the script as a block after |, with \ at the end of a line that continues"#
        let message: String = "YAML joins this line to the command above; \(advice)"
        if fold.isWrong, !isShown { refuse(at: fold.place, message) } else { warn(at: fold.place, message) }
    }

    private mutating func warn(at place: TextPlace, _ message: String) {
        if doubts.last?.place != place { doubts.append(YAMLSyntaxError(.syntax, at: place, message)) }
    }

    private mutating func refuse(at place: TextPlace, _ message: String) {
        found = found ?? YAMLSyntaxError(.syntax, at: place, message)
    }
}

/// A text in lines and columns, as libyaml counts them.
struct SourceLines {
    /// A part of a line. Its indices are columns, counted from 0.
    typealias Line = ArraySlice<Unicode.Scalar>

    private var lines: [[Unicode.Scalar]] = [[]]

    init(_ text: String) {
        var previous: Unicode.Scalar = " "
        for character in text.unicodeScalars {
            switch character {
            case "\n" where previous == "\r": break
            case "\n", "\r", "\u{85}", "\u{2028}", "\u{2029}": lines.append([])
            default: lines[lines.count - 1].append(character)
            }
            previous = character
        }
    }

    func rest(from place: TextPlace) -> Line { line(place.line).dropFirst(place.column - 1) }

    /// A scalar as it is written.
    func lines(of event: YAMLEvent) -> [Line] {
        stride(from: event.place.line, through: event.end.line, by: 1).map { number in
            let whole: Line = number == event.end.line ? line(number).prefix(event.end.column - 1) : line(number)
            return number == event.place.line ? whole.dropFirst(event.place.column - 1) : whole
        }
    }

    private func line(_ number: Int) -> Line { lines.indices.contains(number - 1) ? lines[number - 1][...] : [] }
}

extension Unicode.Scalar {
    var isBlank: Bool { self == " " || self == "\t" }
}
