import ArgumentParser
import FoundationEssentials
import Synchronization

/// What one command accepts, according to its parser.
package struct CommandSyntax: Sendable {
    /// A positional argument, an option or a flag.
    package struct Argument: Decodable, Sendable {
        fileprivate enum Kind: String, Decodable { case positional, option, flag }

        private struct Name: Decodable {
            let kind: String
            let name: String
        }

        fileprivate let kind: Kind
        private let names: [Name]?
        package let valueName: String?
        package let isOptional: Bool
        package let isRepeating: Bool

        package var takesValue: Bool { kind == .option }
        /// With their dashes; none for a positional argument.
        package var spellings: [String] { (names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name } }
    }

    private struct Dump: Decodable {
        struct Command: Decodable { let arguments: [Argument]? }

        let command: Command
    }

    /// The subcommands that were named. A default subcommand is not among them.
    package let path: [String]
    package let arguments: [Argument]

    /// The command that the first words select; `nil` if they name none, or only a group.
    package init?(of words: [String], in root: any ParsableCommand.Type) {
        var command: any ParsableCommand.Type = root
        var path: [String] = []
        for word in words {
            guard let next = command.configuration.subcommands.first(where: { $0._commandName == word }) else { break }
            command = next
            path.append(word)
        }
        command = command.configuration.defaultSubcommand ?? command
        guard !path.isEmpty, command.configuration.subcommands.isEmpty else { return nil }
        (self.path, arguments) = (path, Self.arguments(of: command))
    }

    private static func arguments(of command: any ParsableCommand.Type) -> [Argument] {
        let key = ObjectIdentifier(command)
        if let known = cache.withLock({ $0[key] }) { return known }
        let dump: Dump? = try? JSONDecoder().decode(Dump.self, from: Data(command._dumpHelp().utf8))
        let arguments: [Argument] = dump?.command.arguments ?? []
        cache.withLock { $0[key] = arguments }
        return arguments
    }

    /// A live screen shows the same commands many times a second.
    private static let cache: Mutex<[ObjectIdentifier: [Argument]]> = Mutex([:])

    package var positionals: [Argument] { arguments.filter { $0.kind == .positional } }

    /// The option or flag that a word such as `--to` or `--to=west` names.
    package func option(_ word: String) -> Argument? {
        let name = String(word.prefix { $0 != "=" })
        return arguments.first { $0.spellings.contains(name) }
    }

    /// The options among the words, in order, each by its first spelling. A flag has no value.
    package func options(in words: [String]) -> [(name: String, value: String?)] {
        var found: [(name: String, value: String?)] = []
        var rest: ArraySlice<String> = words.prefix { $0 != "--" }
        while let word = rest.popFirst() {
            guard let option = option(word), let name = option.spellings.first else { continue }
            let attached: String? = word.firstIndex(of: "=").map { String(word[$0...].dropFirst()) }
            found.append((name, option.takesValue ? attached ?? rest.popFirst() : nil))
        }
        return found
    }

    /// Rejects what the parser would accept and lose, such as the first value of a repeated option.
    package func checkOptions(in words: [String]) throws(ValidationError) {
        var seen: [String: String] = [:]
        for case ("--input", let value?) in options(in: words) where value.unicodeScalars.contains("\u{FFFD}") {
            throw ValidationError("--input \(value.prefix { $0 != "=" }) is not valid UTF-8; encode it with base64")
        }
        for (name, value) in options(in: words) where option(name)?.isRepeating == false {
            let opposite: String = name.hasPrefix("--no-") ? "--\(name.dropFirst(5))" : "--no-\(name.dropFirst(2))"
            guard seen[opposite] == nil else { throw ValidationError("\(name) contradicts \(opposite); remove one") }
            if value == "", name == "--config" || name == "--state-dir" {
                throw ValidationError("\(name) is empty; check for an unset shell variable")
            }
            guard let earlier = seen.updateValue(value ?? "", forKey: name), earlier != value ?? "" else { continue }
            throw ValidationError("\(name) is given twice, but takes one value; remove one")
        }
    }
}
