import AgentFile
import Client
import Domain
import Ports

/// What ``HostScript/findDatabase`` reports about the database to back up.
struct FoundDatabase: Sendable {
    enum Engine: String { case postgres, hosted, other }

    private let lines: [String]
    /// For ``Engine/other``: the key of its section in agent.yaml, and what goes there.
    private(set) var other: (key: String, server: FoundServer)?

    static let absent = FoundDatabase(lines: [])

    /// `nil` if no server is running.
    var engine: Engine? { other != nil ? .other : self["engine"].first.flatMap { Engine(rawValue: $0) } }

    /// Those with the application's data.
    var databases: [String] {
        if let other { return other.server.databases }
        let all: [String] = self["database"]
        return all.count > 1 ? all.filter { $0 != "postgres" } : all
    }

    subscript(key: String) -> [String] {
        let prefix: String = "fact \(key) "
        return lines.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
    }

    /// Calls a function of the script. Its arguments go through standard input, so they may be secret.
    static func call(_ words: [String], of script: HostScript = .findDatabase, on host: any StandaloneHost)
        async throws(CommandFailure) -> FoundDatabase
    {
        let line: String = words.map(ShellText.word).joined(separator: " ")
        let answer: HostAnswer = await host.run(["sh"], input: "\(script.text)\(line)\n")
        guard answer.hasSucceeded else {
            throw CommandFailure(.failed, answer.lines.filter { !$0.hasPrefix("fact ") }.joined(separator: "\n"))
        }
        return FoundDatabase(lines: answer.lines)
    }

    static func find(for command: InitCommand, on host: any StandaloneHost) async throws(CommandFailure)
        -> FoundDatabase
    {
        guard command.composeDirectory == nil else { return absent }
        let options: BackupInitOptions = command.backups
        if let server = command.answers.settings.postgres {
            let isCluster: Bool = server.wholeMatch(of: #/[0-9]+(/[^/]+)?/#) != nil
            let cluster: String = server.contains("/") ? server : "\(server)/main"
            return try await call(["postgres", isCluster ? cluster : server.asAbsolutePath], on: host)
        }
        if let file = options.dsnFile {
            let text: String = try TextFile.read(file).trimming(while: \.isWhitespace)
            let login: (connection: String, password: String?) = try host.splitPassword(from: text)
            return try await call(["hosted", login.connection, login.password ?? ""], on: host)
        }
        let named: String? = options.engine ?? (options.namesMySQL ? "mysql" : nil)
        if let named, host.engines[named] == nil {
            throw CommandFailure(
                .usage,
                "--engine: \(named) is not known; \(named.remedy(among: host.engines.keys.sorted()))"
            )
        }
        let running: [String] = named == nil ? host.engines.filter(\.value).keys.sorted() : []
        var found: FoundDatabase = named == nil ? try await call(["any_server"] + running, on: host) : absent
        guard let engine = named ?? found["other"].first else { return found }
        let given: [String: String] = try options.engineSettings
        do throws(PortError) {
            var server: FoundServer = try await host.findServer(of: engine, settings: given)
            server.settings.merge(given) { $1 }
            found.other = (engine, server)
        } catch {
            throw CommandFailure(
                .failed,
                "\(error.message)\nto set its address or login, add --engine \(engine) --engine-setting KEY=VALUE"
            )
        }
        return found
    }
}
