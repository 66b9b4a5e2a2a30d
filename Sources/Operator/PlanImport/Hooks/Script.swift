import Domain

/// The commands of a step, without those that the document warns of or only mentions.
struct Script {
    /// Why the commands would do something else than the document means.
    enum Obstacle: Hashable {
        case example(String)
        case variable(String)
        /// The line, counted from 0, that may name another host or region.
        case location(Int)
        case irreversible
        case choice, comments, context, partial, login, session, interactive, typography, replacement, sql
        /// Nothing is known to be wrong, but nothing shows that the commands are meant as they stand.
        case unproven

        var remedy: String {
            switch self {
            case .example(let value):
                "replace example values such as \(value.prefix(60).filter { !"'\\".contains($0) })"
            case .variable(let name): "set \(name)"
            case .unproven: "check the values, the host and the order against the document"
            case .location(let line): "check where it must run (see line \(line + 1) of the document)"
            case .irreversible: "confirm the target, because this cannot be undone"
            case .choice: "keep only the commands that always apply"
            case .comments: "check whether its comments mark alternatives, conditions or examples"
            case .context: "check in the text of the step that each command is meant to run"
            case .partial: "add the parts of the step that are missing here"
            case .login: "replace the login by ssh: USER@HOST"
            case .session: "repeat the cd, export or login of earlier steps"
            case .interactive: "replace the commands that need a terminal or never end"
            case .sql: "pass the SQL to a database client"
            case .typography: "replace the typographic quotes and dashes"
            case .replacement: "list all variables, because those that are missing get deleted"
            }
        }
    }

    private(set) var lines: [String] = []
    private(set) var obstacles: [Obstacle] = []
    /// Whether a command was left out because it stands in a warning.
    private(set) var hasWarnedCommand: Bool = false
    /// Whether the operator chooses among its commands. Then it has no lines, because a hook would run them all.
    private(set) var hasAlternatives: Bool = false
    /// Whether it may destroy data, and the text states a condition for that.
    private(set) var isDestructiveFallback: Bool = false
    /// Whether it may destroy data, and is not shown to be always due. Then it has no lines.
    private(set) var isDestructiveGuess: Bool = false
    /// Whether a warning took commands out of a listing. Then it has no lines, because the rest may rely on them.
    private(set) var isTorn: Bool = false
    /// Whether the text so far has stated a condition, which may cover the commands that follow.
    private var isConditional: Bool
    /// The commands that are left out as mentions or alternatives. The operator may still type them.
    private(set) var omitted: [String] = []
    /// Whether any further command may replace the earlier ones.
    private var isAtFork: Bool = false
    private let isChoice: Bool
    /// Whether the text so far ends in a prohibition, which then covers what follows.
    private var isForbidding: Bool = false
    private var sentenceCount: Int = 0
    /// Whether words follow a command in its sentence. They may say where or how to run it.
    private var isQualified: Bool = false

    /// An operator types all steps into one shell, but each hook has its own.
    var changesSession: Bool {
        (lines + omitted).contains { line in
            Self.isLogin(line) || Phrase(line).has("chroot nixos_enter")
                || line.split(whereSeparator: "&;".contains).contains {
                    ["cd", "export", "source", "alias", "."].contains($0.split(separator: " ").first)
                }
        }
    }

    /// Whether it is one command of lower-case words, options and paths. Any number, capital or address may be an
    /// example, a second command may be an alternative, and a comment after the first may stand for a step.
    var isPlain: Bool {
        let rest: ArraySlice<String> = lines.drop { $0.stripped.hasPrefix("#") }
        guard rest.count == 1, let command = rest.first, !command.contains("://") else { return false }
        return !isQualified && command.allSatisfy { $0.isASCII && $0.isLowercase || " -_./:=".contains($0) }
    }

    init(of step: Instruction, in document: Markdown, isEnglish: Bool) {
        (isChoice, isConditional) = (step.isChoice, step.condition != nil)
        if isChoice || isConditional || step.isUnproven { obstacles.append(.choice) }
        for range in Set(step.source).sorted(by: { $0.lowerBound < $1.lowerBound }) {
            var rest: Range<Int> = range
            for listing in document.listings(in: range) {
                read(prose: rest.prefix { $0 < listing.firstLine }, in: document, isEnglish: isEnglish)
                read(listing, isQuoted: document.lines[listing.firstLine].stripped.hasPrefix(">"))
                rest = rest.drop { $0 < listing.range.upperBound }
            }
            read(prose: rest, in: document, isEnglish: isEnglish)
        }
        isDestructiveGuess = isDestructiveFallback || (isChoice || step.isUnproven) && lines.contains(where: \.destroys)
        if hasAlternatives || isDestructiveGuess || isTorn { (lines, omitted) = ([], omitted + lines) }
        let code: [String] = lines.filter(\.isShellCode)
        if code.isEmpty { lines = [] }
        if hasWarnedCommand, sentenceCount == 0 { obstacles.append(.context) }
        obstacles = (Self.obstacles(in: code) + obstacles).unique
    }

    private mutating func read(prose range: Range<Int>, in document: Markdown, isEnglish: Bool) {
        var (isInWarning, isListing): (Bool, Bool) = (false, false)
        for sentence in document.sentences(in: range) {
            let (phrase, commands): (Phrase, [String]) = (sentence.phrase, sentence.spans.filter(\.isCommand))
            let forbids: Bool =
                phrase.forbids || sentence.text.marksCounterexample
            isInWarning =
                isInWarning || phrase.has(.warning)
                || [">", "~~", "<!--"].contains(where: sentence.text.stripped.hasPrefix)
                || sentence.text.contains("~~") || sentence.text.unicodeScalars.contains("⚠")
            isListing =
                isListing || isForbidding && !commands.isEmpty && phrase.words.isEmpty
                || forbids && sentence.text.endsWithColon
            isForbidding = isListing || forbids && commands.isEmpty
            sentenceCount += 1
            noteFork(at: phrase)
            if forbids || isInWarning || isListing {
                if commands.isEmpty { obstacles.append(.context) } else { hasWarnedCommand = true }
                if commands.count > 1 { obstacles.append(.partial) }
                continue
            }
            if phrase.has(.condition) || phrase.has(.choice) || phrase.isBranch
                || commands.count > 1 && phrase.has(.otherwise)
            {
                obstacles.append(.choice)
            }
            if phrase.has(Self.examples) { obstacles.append(.context) }
            if sentence.spans.contains(where: { $0.contains(" ") && $0.first?.isLowercase == true && !$0.isCommand }) {
                obstacles.append(.partial)
            }
            guard !commands.isEmpty else { continue }
            let given: [String] = sentence.givenCommands(opensStep: sentenceCount == 1)
            if given.count < commands.count { obstacles.append(.partial) }
            omitted += commands.filter { !given.contains($0) }
            if sentence.offersAlternatives { hasAlternatives = true }
            guard !given.isEmpty else { continue }
            // A command in running text may be forbidden in words that are unknown here.
            let isSetOff: Bool = String(sentence.text.prefix { $0 != "`" }).endsWithColon || phrase.words.isEmpty
            let isOrdered: Bool =
                phrase.isImperative || phrase.words == ["do"]
                || isSetOff && (sentenceCount == 1 || isEnglish && lines.isEmpty)
            let isInOrder: Bool =
                commands.count == 1 && lines.isEmpty || phrase.has("then and") && !phrase.has("after before first but")
            if !isOrdered || !isInOrder || phrase.has(.negation) { obstacles.append(.context) }
            if sentence.text.reversed().prefix(while: { $0 != "`" }).contains(where: \.isLetter) { isQualified = true }
            for command in given { append(String(command.trimmingPrefix("$ "))) }
            isAtFork = isAtFork || isChoice
        }
    }

    private mutating func noteFork(at phrase: Phrase) {
        isConditional = isConditional || phrase.isLastResort || sentenceCount > 1 && phrase.statesCondition
        guard
            phrase.begins(with: .otherwise) || phrase.has(.instead) || phrase.tokens.last == "or"
                || phrase.begins(with: .option) && phrase.enumeration != nil
        else { return }
        isAtFork = isAtFork || lines.contains(where: \.isShellCode)
    }

    private mutating func append(_ line: String) {
        if isAtFork, line.isShellCode { hasAlternatives = true }
        if isConditional, line.destroys { isDestructiveFallback = true }
        lines.append(line)
    }

    private mutating func read(_ listing: Listing, isQuoted: Bool) {
        let commands: [String] = listing.commands
        guard !commands.isEmpty else { return obstacles += listing.language.isEmpty ? [] : [.partial] }
        guard !isForbidding, !isQuoted, !listing.hasCounterexample else {
            hasWarnedCommand = true
            return
        }
        if !lines.isEmpty { obstacles.append(.context) }
        var (isWarned, hasGap): (Bool, Bool) = (false, false)
        let start: Int = lines.count
        for line in commands {
            let comment: Phrase? = line.shellComment
            if line.stripped.isEmpty { isWarned = false }
            if line.stripped.hasPrefix("#"), comment?.forbids == true { isWarned = true }
            if let comment {
                if !line.isShellCode { noteFork(at: comment) }
                // A bare order, such as "# Run smoke tests", confirms the command.
                let isOrder: Bool =
                    line.stripped.wholeMatch(of: /# (?:Run|Execute)(?: [a-z]+){1,2}/) != nil && !comment.isBranch
                    && ![Terms.condition, .negation, "only"].contains(where: comment.has)
                if !line.hasPrefix("#!"), !isOrder { obstacles.append(.comments) }
            }
            if isWarned || comment?.forbids == true {
                hasWarnedCommand = true
                hasGap = hasGap || line.isShellCode
            } else {
                append(line)
            }
        }
        isTorn = isTorn || hasGap && lines[start...].contains(where: \.isShellCode)
        isAtFork = isAtFork || isChoice && !lines.isEmpty
    }

    private static func obstacles(in code: [String]) -> [Obstacle] {
        let text: String = code.joined(separator: "\n")
        let found: [Obstacle?] = [
            code.firstNonNil { ExampleValue.first(in: String($0.split(separator: " #").first ?? "")) }.map(
                Obstacle.example
            ),
            unsetVariable(in: text).map(Obstacle.variable),
            code.contains(where: isLogin) ? .login : nil,
            hasBareSQL(code) ? .sql : nil,
            [destructive, irreversible].contains(where: Phrase(text).has) ? .irreversible : nil,
            code.contains { Phrase($0).has(interactive) || $0.contains("kubectl get") && $0.hasSuffix(" -w") }
                ? .interactive : nil,
            text.contains(where: "“”‘’–—‑−".contains) ? .typography : nil,
            text.contains("update-function-configuration") && text.contains("--environment")
                || text.contains("--set-env-vars") ? .replacement : nil,
        ]
        return found.compactMap(\.self)
    }

    /// Whether a statement stands where the shell expects a command, before any string or here-document that spans
    /// lines.
    private static func hasBareSQL(_ code: [String]) -> Bool {
        code.prefix { line in
            !line.contains("<<") && "\"'".allSatisfy { quote in line.count { $0 == quote }.isMultiple(of: 2) }
        }
        .contains { line in statements.contains(line.stripped.prefix { $0 != " " }) }
    }

    private static func unsetVariable(in text: String) -> String? {
        let assigned: Set<Substring> = Set(
            text.split { (sign: Character) in !(sign.isLetter || sign.isNumber || "${_".contains(sign)) }
        )
        return text.fields(separatedBy: "$").dropFirst().firstNonNil { rest in
            let name: Substring = rest.trimmingPrefix("{").prefix { $0 == "_" || $0.isLetter || $0.isNumber }
            let isSet: Bool =
                assigned.contains(name) || ["HOME", "PATH", "PWD", "USER", "NF"].contains(name)
                || rest[name.endIndex...].hasPrefix(":-")
            return name.first?.isLetter == true && !isSet ? String(name) : nil
        }
    }

    /// The lines after it are meant for another host or user.
    private static func isLogin(_ line: String) -> Bool {
        line.stripped.hasPrefix("s")
            && line.prefix { $0 != "#" }.wholeMatch(
                of:
                    /\s*(?:ssh(?: +-[iplJoF] +\S+| +-\w+)* +\S+(?: +-[ip] +\S+)*|(?:sudo +)?su(?: +-)?(?: +\w+)?|sudo +-[is](?:(?: +-)?u +\w+)?)\s*/
            ) != nil
    }

    private static let statements: Set<Substring> = [
        "SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "ALTER", "DROP", "TRUNCATE", "RESTORE", "BACKUP",
    ]
    private static let examples: Terms = """
        for_example e_g example such_as substitut* adjust adapt replacing with_your z_b beispiel ejemplo exemple
        exemplo например 例 simulat* deliberately
        """
    static let destructive: Terms = """
        rm rmi dd mkfs shred wipe* delete destroy drop* truncate prune purge flush* forget remove uninstall terminate
        reset clean down_v down_volumes zfs_rollback reinit resetwal lvremove
        """
    private static let irreversible: Terms = "force down apply promote"
    private static let interactive: Terms =
        "vi vim nano watch tail_f logs_f follow exec_it run_it kubectl_edit crontab_e chroot nixos_enter"
}

extension Sentence {
    /// The text before, between and after the code spans.
    private var gaps: [Substring] { text.split(separator: "`", omittingEmptySubsequences: false) }

    /// Whether "or" stands between two commands.
    fileprivate var offersAlternatives: Bool {
        guard let first = spans.firstIndex(where: \.isCommand), let last = spans.lastIndex(where: \.isCommand) else {
            return false
        }
        return gaps[first...last].dropFirst().contains { Phrase($0).has(.otherwise) }
    }

    /// The commands that an instruction introduces, or that punctuation sets apart. Any other is only mentioned.
    fileprivate func givenCommands(opensStep: Bool) -> [String] {
        let gaps: [Substring] = gaps
        var (given, isOrder): ([String], Bool) = ([], false)
        for (index, span) in spans.enumerated() {
            let (before, after): (String, String) = (String(gaps[index]).stripped, String(gaps[index + 1]).stripped)
            let (lead, rest): (Phrase, Phrase) = (Phrase(before), Phrase(after))
            isOrder = isOrder || !given.isEmpty || before.instructs || lead.words == ["do"]
            let isGiven: Bool
            if before.last?.isLetter == true, let word = lead.words.last {
                isGiven = isOrder && [Terms.verbs, .foreignVerbs, Self.introducers].contains { $0.matches(word) }
            } else {
                let isApart: Bool = after.first?.isLetter != true || rest.begins(with: Self.continuations)
                let isAnnounced: Bool = before.endsWithColon || index == 0 && lead.words.isEmpty
                isGiven = isApart && (isOrder || isAnnounced && (opensStep || rest.words.isEmpty))
            }
            if isGiven, span.isCommand { given.append(span) }
        }
        return given
    }

    private static let introducers: Terms = "do running command with using via and then con com avec"
    private static let continuations: Terms = "and then to on in from for with if until"
}

extension String {
    fileprivate var destroys: Bool { isShellCode && Phrase(self).has(Script.destructive) }
    fileprivate var isShellCode: Bool { !stripped.isEmpty && !stripped.hasPrefix("#") }
}
