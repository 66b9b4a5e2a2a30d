import Client
import Domain
import FoundationEssentials

/// Recovers the model of a host from a bundle that an earlier release has written, or an operator has edited.
///
/// It keeps the files and settings that the bundle has now. A command that no release generates is an operator's, and stays.
struct BundleReader {
    private(set) var model: HostModel
    private let path: String
    private var lines: ArraySlice<String>
    private var program: HostProgram?
    private var stage: HostModel.CustomCommands.Stage = .beforeFiles
    /// How many generated `if`s of its part are around the current line.
    private var depth: Int = 0
    /// Of the next server.
    private var variables: [String: String] = [:]
    private var dumps: ServerSetUp.Dumps?

    /// `application` is the cluster's first, which early releases did not name.
    init(_ text: String, at path: String, host: String, application: ApplicationID?) throws(CommandFailure) {
        let cluster: Substring? = text.firstMatch(of: #/, in the cluster (\S+)\. /#)?.1
        (self.path, model) = (path, HostModel(host: host, cluster: String(cluster ?? "")))
        lines = text.replacing("\r\n", with: "\n").fields(separatedBy: "\n")[...]
        guard lines.contains(Self.opening) else { throw failure("it has no line \"\(Self.opening)\"") }
        // Earlier releases of holdfast add-controllers appended a second script.
        while let start = lines.firstIndex(of: Self.opening) {
            (lines, program, stage) = (lines[(start + 1)...], nil, .beforeFiles)
            try readMain(application)
        }
        (program, stage) = (nil, .afterStart)
        for line in lines.dropFirst() where !line.isEmpty { keep(line) }
    }

    private static let opening: String = "main() {"

    private mutating func readMain(_ application: ApplicationID?) throws(CommandFailure) {
        while let line = lines.popFirst() {
            if line == "}", lines.first?.hasPrefix("main") == true { return }
            let command: String = line.trimming(while: \.isWhitespace)
            if try readFile(command) || readStructure(command) || readServer(command, application) { continue }
            if Self.generated.contains(where: { command == $0 || $0.last == " " && command.hasPrefix($0) }) { continue }
            try keepCommand(beginningWith: line)
        }
        throw failure("it is cut off")
    }

    /// With its here-documents and, for a compound command, its body.
    private mutating func keepCommand(beginningWith first: String) throws(CommandFailure) {
        var (line, open): (String?, Int) = (first, 0)
        while let current = line {
            keep(current)
            let command: String = current.trimming(while: \.isWhitespace)
            guard !command.contains(/^(set_up_server|start holdfast-\w+|put (agent|controller)\.)/) else {
                throw failure("\"\(command)\" is inside a command of yours")
            }
            if let end = command.firstMatch(of: #/^[^#]*?<<-? *(?:'([^']+)'|"([^"]+)"|(\w+))/#) {
                while let text = lines.popFirst() {
                    keep(text)
                    if text.drop(while: { $0 == "\t" }) == end.1 ?? end.2 ?? end.3 { break }
                }
            }
            if command.contains(#/^(if|for|while|until|case) /#) { open += 1 }
            if command.contains(#/(^|; *)(fi|done|esac)($|[ ;])/#) { open -= 1 }
            line = open > 0 ? lines.popFirst() : nil
        }
    }

    private mutating func keep(_ line: String) {
        if model.commands.last.map({ $0.program == program && $0.stage == stage }) != true {
            if line.allSatisfy(\.isWhitespace) { return }
            model.commands.append(HostModel.CustomCommands(program: program, stage: stage, lines: []))
        }
        model.commands[model.commands.count - 1].lines.append(line)
    }

    /// Commands that the model implies; with a space at the end, their beginnings.
    private static let generated: [String] = [
        "need_root", "unexpired ", "same_host ", "own ", "need ", "need_etcd", "report ", "replace_lost_member ",
        "start holdfast-etcd", "try_agent", "adopt_archiving", "choose_backups", #"mkdir -p "$folder/commands""#,
        #"mkdir -p "$folder""#, "# Application ", ": # See below.", ": # The journal is in etcd.",
        #"filling="$filling; $(added_server)""#, #"[ -n "$root" ] || [ "$(id -u)" "#,
        #"[ -n "$root" ] || { command -v rsync "#, #">/dev/null 2>&1 || fail "rsync "#,
        #"if [ -n "$changed" ]; then echo "#,
    ]

    // MARK: Structure

    private mutating func readStructure(_ command: String) -> Bool {
        if let match = command.wholeMatch(of: /if wants (\w+); then/), let named = HostProgram(rawValue: "\(match.1)") {
            (program, stage) = (named, stage == .beforeFiles ? stage : .beforeStart)
        } else if command == "fi" {
            if depth > 0 { depth -= 1 } else { program = nil }
        } else if command.contains(/^if \[ "\$(part" = prepare-postgres|method" = dumps) \]; then$/) {
            depth += 1
        } else if command.hasPrefix(#"if [ -e "$folder/etcd-issuer.key" ] && "#) {
            lines = lines.drop { $0.trimming(while: \.isWhitespace) != "fi" }.dropFirst()
        } else if command == "has_part || return 0" || command.hasPrefix(#"[ -n "$wanted" ] || "#) {
            stage = .beforeStart
        } else if command.contains(/^start holdfast-(agent|controller)\b/) {
            stage = .afterStart
        } else if command.hasPrefix(#"[ -s "$root\#(StandaloneHistory.database)" ] || "#) {
            model.needsJournal = true
        } else {
            return command.hasPrefix("echo \"\(model.host) is set up")
        }
        return true
    }

    // MARK: Files

    private mutating func readFile(_ command: String) throws(CommandFailure) -> Bool {
        guard let match = command.firstMatch(of: /^(.*?) <<'(end of [^']+)'/) else { return false }
        let (words, end): ([String], String) = (Self.words(of: String(match.1)), String(match.2))
        guard let count = lines.firstIndex(of: end).map({ $0 - lines.startIndex }) else {
            throw failure("it lacks the line \"\(end)\"")
        }
        let text: String = lines.prefix(count).map { $0 + "\n" }.joined()
        func decoded() throws(CommandFailure) -> Data {
            guard let data = Data(base64Encoded: text.filter { !$0.isWhitespace }) else {
                throw failure("the text before \"\(end)\" is not base64")
            }
            return data
        }
        var file: HostFile?
        switch (words.first ?? "", words.count) {
        case ("put", 3): file = HostFile(words[1], text, owner: words[2] == "root" ? nil : words[2])
        case ("put_der", 2): file = HostFile(words[1], text)
        case ("unpack", 3...4):
            file = HostFile(words[1], copying: try decoded(), mode: words[2], owner: words.dropFirst(3).first)
        case ("base64", 2): file = HostFile(HostFile.sharedArchive, copying: try decoded(), mode: "600")
        case ("install", 9) where words[1] == "-m" && words[8].hasPrefix("$folder/"):
            let name = String(words[8].trimmingPrefix("$folder/"))
            file = HostFile(name, copying: Data(text.utf8), mode: words[2], owner: "\(words[4]):\(words[6])")
        case (let assignment, 1) where assignment.hasSuffix("=$(cat"):
            if assignment.hasPrefix("configuration=") { file = HostFile(ClusterArchiving.fileName, text) }
            lines.removeFirst()
        case _: return false
        }
        lines = lines.dropFirst(count + 1)
        if let file, file.name != "host" { model.add([file], for: program ?? Self.program(of: file.name)) }
        return true
    }

    /// The bundles of format 2 have no parts.
    private static func program(of name: String) -> HostProgram? {
        if name.hasPrefix("agent.") || name.hasSuffix(".dsn") { return .agent }
        return name.contains(/^(controller\.|etcd|dns\.key$)/) ? .controller : nil
    }

    // MARK: Servers

    private mutating func readServer(_ command: String, _ application: ApplicationID?) -> Bool {
        let words: [String] = Self.words(of: command)
        let pairs: [[String]] = words.map { $0.fields(separatedBy: "=", maxSplits: 1) }
        switch words.first {
        case "added_server()": lines = lines.drop { !$0.contains(/^ {8}(application|agent_\w+)=/) }
        case "need_restic": dumps = dumps ?? ServerSetUp.Dumps()
        case "need_database": dumps?.database = words.last
        case "create_repository": dumps?.repositories.append(Array(words.dropFirst()))
        case "set_up_server":
            variables["application"] = variables["application"] ?? application?.rawValue ?? ""
            let kind: ServerSetUp.Kind = variables["patroni_user"] == nil ? .postgres : .patroni
            model.servers.append(ServerSetUp(kind: kind, variables: variables, dumps: dumps))
            (variables, dumps) = ([:], nil)
            // The end of a subshell.
            if words.count > 1 { lines = lines.dropFirst(2) }
        case _:
            guard !pairs.isEmpty, pairs.allSatisfy({ $0.count == 2 && Self.settings.contains($0[0]) }) else {
                return false
            }
            for pair in pairs { variables[pair[0]] = pair[1] }
        }
        return true
    }

    private static let settings: Set<String> = [
        "application", "version", "name", "port", "role", "here", "other", "agent_hosts", "agent_password",
        "rejoin_password", "prefix", "config", "patroni_user", "programs", "uses_tcp", "peers", "sources",
        "source_port", "stanza", "archive_timeout", "minimum_minor", "only_database", "may_restart",
    ]

    /// Splits a command at its spaces, and removes its quotes. It expands nothing.
    private static func words(of command: String) -> [String] {
        command.matches(of: #/(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+/#).map { word in
            word.0.replacing(#/'([^']*)'|"([^"]*)"|\\(.)/#) { $0.1 ?? $0.2 ?? $0.3 ?? "" }
        }.map(String.init)
    }

    private func failure(_ problem: String) -> CommandFailure {
        CommandFailure(.failed, "\(path) cannot be read, because \(problem): restore it from your copy")
    }
}
