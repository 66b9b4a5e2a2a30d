import ArgumentParser

/// A command line inside a message. The parser's grammar says where it ends and the sentence continues.
package struct PrintedCommand {
    package let syntax: CommandSyntax
    /// As written, with their quotes.
    package private(set) var positionals: [String] = []
    /// With their values, as written.
    package private(set) var options: [String] = []
    /// Includes the program's name.
    package private(set) var range: Range<String.Index>

    /// The commands of the program in the text, in order.
    package static func all(of root: any ParsableCommand.Type, in text: String) -> [PrintedCommand] {
        var found: [PrintedCommand] = []
        for name in text.mentions(of: root._commandName)
        where name.lowerBound >= found.last?.range.upperBound ?? text.startIndex {
            if let command = PrintedCommand(name, text[name.upperBound...].shellWords, root) { found.append(command) }
        }
        return found
    }

    private init?(_ name: Range<String.Index>, _ words: [Substring], _ root: any ParsableCommand.Type) {
        guard let syntax = CommandSyntax(of: words.map { String($0) }, in: root) else { return nil }
        (self.syntax, range) = (syntax, name)
        var rest: ArraySlice<Substring> = words.dropFirst(syntax.path.count)
        while let word = rest.first.map({ String($0) }) {
            if word.hasPrefix("--") || syntax.option(word) != nil {
                let count: Int = syntax.option(word)?.takesValue == true && !word.contains("=") ? 2 : 1
                options += rest.prefix(count).map { String($0) }
                rest = rest.dropFirst(count)
                continue
            }
            guard let next = syntax.positionals.dropFirst(positionals.count).first, !Self.prose.contains(word),
                !next.isOptional || !next.isRepeating && Self.isArgument(word, before: rest.dropFirst().first)
            else { break }
            positionals.append(word)
            rest = rest.dropFirst()
        }
        range = name.lowerBound..<words[words.count - rest.count - 1].endIndex
    }

    /// Whether it has every required argument. If not, the text only refers to the command.
    package var isComplete: Bool {
        let given: [(name: String, value: String?)] = syntax.options(in: options)
        return positionals.count >= syntax.positionals.count(where: { !$0.isOptional })
            && syntax.arguments.filter { $0.takesValue && !$0.isOptional }.allSatisfy { required in
                given.contains { required.spellings.contains($0.name) && $0.value != nil }
            }
    }

    private static func isArgument(_ word: String, before next: Substring?) -> Bool {
        guard let next else { return true }
        return next.hasPrefix("-") || !word.allSatisfy(\.isLowercase)
    }

    /// Words that follow a command in a sentence, where an argument could stand too.
    private static let prose: Set<String> = ["and", "or", "again", "first", "instead", "later", "says", "shows"]
}

/// Makes the `holdfast-agent` commands in a message work for one configuration file.
package struct AgentInvocation: Sendable {
    private let program: String
    private let configuration: String

    /// - Parameters:
    ///   - isEmbedded: whether the agent is that of a standalone plan, where only `holdfast` is installed.
    ///   - configuration: the file, quoted for a shell.
    package init(isEmbedded: Bool, configuration: String) {
        (program, self.configuration) = (isEmbedded ? "holdfast agent" : "holdfast-agent", configuration)
    }

    package func completing(_ text: String) -> String {
        var result: String = ""
        var position: String.Index = text.startIndex
        for name in text.mentions(of: "holdfast-agent") where name.lowerBound >= position {
            // Every step is written GROUP ACTION NAME.
            let words: [Substring] = text[name.upperBound...].shellWords
            guard words.count >= 3, Self.actions[words[0]]?.contains(words[1]) == true else { continue }
            result += "\(text[position..<name.lowerBound])\(program) \(words.prefix(3).joined(separator: " "))"
            if !words.contains("--config") { result += " --config \(configuration)" }
            position = words[2].endIndex
        }
        return result + text[position...]
    }

    /// Those that messages suggest. The CLI cannot import the agent's commands.
    private static let actions: [Substring: Set<Substring>] = [
        "database": ["promote", "rejoin"], "backup": ["take", "list", "restore", "switch", "undo", "discard"],
        "parameter": ["set"], "service": ["rollback", "move_alias", "restore", "scale"], "files": ["accept"],
    ]
}

extension String {
    /// Where the program's name stands as a word, followed by a space.
    fileprivate func mentions(of program: String) -> [Range<Index>] {
        ranges(of: "\(program) ").filter { self[..<$0.lowerBound].last.map { " \n(`".contains($0) } ?? true }
    }
}

extension Substring {
    /// The words up to the first punctuation mark or column gap outside quotes.
    fileprivate var shellWords: [Substring] {
        var words: [Substring] = []
        var rest: Substring = self
        while words.count < Self.maxWords {
            let word: Substring = rest.firstShellWord
            let endsClause: Bool = word.last.map { ".,:".contains($0) } == true && !word.allSatisfy { $0 == "." }
            if word.count > (endsClause ? 1 : 0) { words.append(endsClause ? word.dropLast() : word) }
            rest = rest[word.endIndex...]
            guard !word.isEmpty, !endsClause, rest.popFirst() == " " else { break }
        }
        return words
    }

    private var firstShellWord: Substring {
        var rest: Substring = self
        while let character = rest.first, !character.isWhitespace, !";()`|&<>·".contains(character) {
            if character == "'" || character == "\"" {
                let quoted: Substring = rest.dropFirst().prefix { $0 != character && !$0.isNewline }
                guard rest[quoted.endIndex...].first == character else { break }
                rest = rest[quoted.endIndex...]
            }
            rest = rest.dropFirst(character == "\\" ? 2 : 1)
        }
        return self[..<rest.startIndex]
    }

    /// More than any command has. It keeps the search linear in a long line.
    private static let maxWords: Int = 200
}
