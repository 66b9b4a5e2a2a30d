import Ports

/// A shell script whose lines YAML joins with spaces. That suits one long command, but turns a second command into
/// arguments of the first.
struct FoldedScript {
    private let event: YAMLEvent
    private let lines: [SourceLines.Line]

    /// PyYAML and libyaml, and so Ansible, wrap a value at the first space after this column.
    private static let emitterWidth: Int = 80

    /// Common programs that take no command as their arguments, unlike `sudo` or `docker`.
    private static let simplePrograms: Set<String> = [
        "cat", "cd", "chmod", "chown", "cp", "curl", "echo", "exit", "export", "false", "grep", "ln", "mkdir", "mv",
        "pg_ctl",
        "pg_dump", "pg_restore", "printf", "psql", "rm", "rsync", "sed", "set", "sleep", "systemctl", "tar", "test",
        "touch", "true",
    ]

    /// `nil` if no lines are joined.
    init?(_ event: YAMLEvent, in source: SourceLines) {
        guard let style = event.style, style != .literal, event.end.line > event.place.line else { return nil }
        var lines: [SourceLines.Line] = source.lines(of: event)
        if style == .folded {
            lines[0] = []
        } else if style != .plain {
            lines[0] = lines[0].drop { $0 != "'" && $0 != "\"" }.dropFirst()
            lines[lines.count - 1] = lines[lines.count - 1].dropLast()
        } else if event.anchor != nil {
            lines[0] = lines[0].drop { !$0.isBlank }
        }
        (self.event, self.lines) = (event, lines)
    }

    /// A line that is joined to the one above without plainly continuing it, and whether that is surely a mistake.
    var worstFold: (place: TextPlace, isWrong: Bool)? {
        var doubtful: TextPlace?
        var program: String?
        let margins: [Int?] = lines.map { line in line.firstIndex { !$0.isBlank } }
        let blockMargin: Int? = margins.compactMap(\.self).first
        var quotes = ShellQuotes()
        for index in lines.indices.dropFirst() {
            let above: SourceLines.Line = lines[index - 1]
            quotes.read(above)
            program = margins[index - 1] == nil ? nil : program ?? Self.words(of: above).first
            // An empty line keeps the break, and so does deeper indentation after `>`.
            guard let upper = margins[index - 1], let lower = margins[index],
                event.style != .folded || (upper == blockMargin && lower == blockMargin)
            else { continue }
            if quotes.open == nil, !isWrapped(above), !continues(above, with: lines[index]) {
                let place = TextPlace(line: event.place.line + index, column: lower + 1)
                if Self.cannotBeJoined(above) || Self.beginsCommand(lines[index], below: above, of: program ?? "") {
                    return (place, true)
                }
                doubtful = doubtful ?? place
            }
        }
        return doubtful.map { ($0, false) }
    }

    /// A backslash would escape the space, and a comment would swallow the next line.
    private static func cannotBeJoined(_ line: SourceLines.Line) -> Bool {
        var quotes = ShellQuotes()
        for word in line.split(whereSeparator: \.isBlank) {
            if quotes.open == nil, word.first == "#" { return true }
            quotes.read(word)
        }
        return line.last == "\\"
    }

    private static func beginsCommand(_ line: SourceLines.Line, below above: SourceLines.Line, of program: String)
        -> Bool
    {
        let next: [String] = words(of: line)
        guard let first = next.first, next.count > 1 else { return false }
        // These pass a command on, as in `ssh bastion` above `ssh db1 reboot`.
        guard !words(of: above).contains(where: { $0 == "ssh" || $0 == "exec" || $0 == "run" }) else { return false }
        let isSimple: Bool = simplePrograms.contains(program) && !above.contains { "|&;".unicodeScalars.contains($0) }
        return first == program || (isSimple && (simplePrograms.contains(first) || ["sudo", "ssh"].contains(first)))
    }

    /// Whether the line ends just where a program that writes YAML would end it.
    private func isWrapped(_ line: SourceLines.Line) -> Bool {
        // Such a program begins a value beside its key, so further right than the lines that follow.
        let margin: Int = lines.last?.prefix(while: \.isBlank).count ?? 0
        return event.style != .folded && event.place.column - 1 > margin && line.last != "\\"
            && line.endIndex > Self.emitterWidth && (line.lastIndex(of: " ") ?? 0) <= Self.emitterWidth
    }

    private func continues(_ above: SourceLines.Line, with line: SourceLines.Line) -> Bool {
        let before: [String] = Self.words(of: above)
        guard let last = before.last, let next = Self.words(of: line).first else { return true }
        if event.style == .doubleQuoted, last.hasSuffix("\\") || last.hasSuffix("\\n") { return true }
        if Self.cannotBeJoined(above) { return false }
        let expectsMore: Bool =
            ["|", "&", ";", "(", "{", ">", "<"].contains { last.hasSuffix($0) }
            || ["then", "else", "do"].contains(last)
        let isOperator: Bool = ["|", "&", ";", ")", ">", "2>", "<"].contains { next.hasPrefix($0) }
        let isArgument: Bool =
            next.hasPrefix("-") || next.prefixMatch(of: /["'][^$\/.]|[\w@.-]+:.|[^=]*\/$/) != nil
        return expectsMore || isOperator || isArgument
    }

    private static func words(of line: SourceLines.Line) -> [String] {
        line.split(whereSeparator: \.isBlank).map { String(String.UnicodeScalarView($0)) }
    }
}

/// Follows the quotation marks of a command or a sentence.
struct ShellQuotes {
    /// The mark that is not closed yet.
    private(set) var open: Unicode.Scalar?

    mutating func read(_ line: some Sequence<Unicode.Scalar>) {
        var previous: Unicode.Scalar = " "
        for character in line {
            let isEscaped: Bool = previous == "\\" && open != "'"
            // After a letter, it is an apostrophe.
            let mayOpen: Bool = character == "\"" || (character == "'" && !previous.properties.isAlphabetic)
            if !isEscaped, character == open {
                open = nil
            } else if !isEscaped, open == nil, mayOpen {
                open = character
            }
            previous = isEscaped ? " " : character
        }
    }
}
