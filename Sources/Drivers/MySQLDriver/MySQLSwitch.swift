import AgentFile
import Domain
import Driver
import FileDriver
import Host
import Ports

/// Puts a copy into production. How depends on what its dump contains.
protocol MySQLSwitch {
    /// Fails if the switch is known to be impossible. It changes nothing.
    func preflight() async throws(PortError)
    /// What the application would lack afterwards. Production must be running.
    func doubts(_ request: RestoreRequest) async throws(PortError) -> [String]
    func rehearse() async throws(PortError)
    /// Returns where the original is kept.
    func switchOver(_ context: StepContext) async throws(PortError) -> String
    /// Returns where the copy is kept.
    func undo(_ context: StepContext) async throws(PortError) -> String
}

/// Replaces the whole server: stops it, exchanges its data directory with the copy's, and starts it.
struct ServerExchange: MySQLSwitch {
    let servers: MySQLServers
    /// That of the copy's directory.
    let identity: String
    let protected: [ProtectedPath]
    let environment: [String: String]

    private var data: Directory { servers.places.production }

    func preflight() async throws(PortError) {
        let setting: String = servers.setting
        let others: [ProtectedPath] = protected.filter {
            !$0.purpose.hasSuffix(".mysql.data") && !$0.purpose.hasSuffix(".mysql.socket")
        }
        let conflict: String? = await ProtectedPath.conflict(of: others, with: data)
        if let defect = data.exchangeDefect ?? conflict { throw PortError(.rejected, "\(setting).data: \(defect)") }
        for words in [servers.definition.stopCommand, servers.definition.startCommand] {
            guard let defect = Command(words).defect(in: environment) else { continue }
            throw PortError(.rejected, "\(defect); set stop and start in \(setting)")
        }
        if try await servers.state() == .refusesLogin { try await servers.requireProduction() }
        guard let obstacle = try await servers.ask("directory_obstacles").first?.first else { return }
        throw PortError(.rejected, "\(obstacle); change that, or restore a dump of one database")
    }

    func doubts(_ request: RestoreRequest) async throws(PortError) -> [String] {
        let databases: [String] = try await missing("databases").filter { !request.ignores("\($0).*") }
        let accounts: [String] = try await missing("accounts").filter { !request.ignores($0) }
        let removed: [String] = databases.map { "a switch would remove the database \($0), which the dump lacks" }
        return removed + accounts.map { "the dump lacks the account \($0), or has another password for it" }
    }

    func rehearse() async throws(PortError) {
        try await servers.run(["stop_copy", "KILL"])
        try await servers.places.rehearse(with: identity)
    }

    func switchOver(_ context: StepContext) async throws(PortError) -> String {
        let places: DirectorySwitch = servers.places
        let isPending: Bool = data.identity != identity
        if isPending {
            guard places.restored.identity == identity || places.kept.identity == identity else {
                let problem: String = "the verified copy is no longer at \(places.restored)"
                throw PortError(.rejected, "\(problem); undo this switch, and restore again")
            }
            try await preflight()
            try await servers.requireNoReplica()
            try await servers.run(["stop_copy", "TERM"])
        }
        try await context.mutate { () async throws(PortError) in
            let wasRunning: Bool = data.hasRunningServer == true
            if isPending { try await stop() }
            do throws(PortError) { try await places.switchOver(to: identity) } catch {
                if wasRunning { await restartAfterFailure(context) }
                throw error
            }
        }
        try await start(context)
        return places.kept.path
    }

    func undo(_ context: StepContext) async throws(PortError) -> String {
        let kept: Directory? = try await context.mutate { () async throws(PortError) -> Directory? in
            let wasRunning: Bool = data.hasRunningServer == true
            // Without the original, the undo is refused, and the server keeps running.
            if data.identity == identity, servers.places.kept.identity != nil { try await stop() }
            do throws(PortError) { return try await servers.places.undoSwitch(to: identity) } catch {
                if wasRunning { await restartAfterFailure(context) }
                throw error
            }
        }
        // A new region had no server.
        if data.hasContent { try await start(context) }
        return kept?.path ?? ""
    }

    /// The names in the rows that only production has.
    private func missing(_ list: String) async throws(PortError) -> [String] {
        let present: Set<[String]> = Set(try await servers.ask(list, "copy"))
        let wanted: [[String]] = try await servers.ask(list, "production")
        return wanted.filter { !present.contains($0) }.map { $0[0] }
    }

    private func stop() async throws(PortError) {
        for directory in [servers.places.restored, servers.places.kept] { try directory.requireNoServer() }
        _ = try await servers.state()
        try await run(servers.definition.stopCommand, as: "stop")
        guard data.hasRunningServer != false else { return }
        // The command may have stopped another server.
        try? await run(servers.definition.startCommand, as: "start")
        let remedy: String = "it must stop that server, and wait until it has ended"
        throw PortError(.rejected, "a server still uses \(data) after \(servers.setting).stop; \(remedy)")
    }

    /// An exchange is atomic, so the data directory is complete even if it has failed.
    private func restartAfterFailure(_ context: StepContext) async {
        guard data.hasRunningServer == false else { return }
        do throws(PortError) { try await run(servers.definition.startCommand, as: "start") } catch {
            context.print("warning: the server is still stopped: \(error.message)")
        }
    }

    private func start(_ context: StepContext) async throws(PortError) {
        if data.hasRunningServer != true { try await run(servers.definition.startCommand, as: "start") }
        try await context.wait(.server, within: .seconds(900)) { () async throws(PortError) -> String? in
            let state: MySQLServers.State = try await servers.state()
            if state == .refusesLogin {
                context.print("warning: the server refuses Holdfast's login; update \(servers.setting).defaults_file")
            }
            return state == .down ? "waiting for the server at \(servers.definition.socketPath)" : nil
        }
    }

    private func run(_ words: [String], as key: String) async throws(PortError) {
        _ = try await BackupTool(Command(words), named: "\(servers.setting).\(key)").output(atMost: 0)
    }
}

/// Replaces one database inside the running server, and leaves the others and the accounts alone.
struct DatabaseExchange: MySQLSwitch {
    let servers: MySQLServers
    /// That of the copy's directory.
    let identity: String

    func preflight() async throws(PortError) {
        if let database = servers.database, database != servers.definition.database {
            let remedy: String = "to replace it, name it in \(servers.setting).database"
            throw PortError(.rejected, "the dump is of the database \(database); \(remedy)")
        }
        try await servers.requireProduction()
        try await servers.ask("require_switchable")
    }

    func doubts(_ request: RestoreRequest) async throws(PortError) -> [String] {
        let accounts: [String] = try await servers.ask("accounts", "production").map { $0[0] }
        let definers: [String] = try await servers.ask("definers").map { $0[0] }
        return definers.filter { !accounts.contains($0) && !request.ignores($0) }.map {
            "production lacks the account \($0), which defines views or stored programs; create it"
        }
    }

    /// The copy's own server stands in for production.
    func rehearse() async throws(PortError) {
        try await stage(on: .copy, in: servers.places.restored)
        for side in ["copy", "original"] { try await servers.run(call("activate", on: .copy) + [side]) }
    }

    func switchOver(_ context: StepContext) async throws(PortError) -> String {
        try await preflight()
        try await servers.requireNoReplica()
        try await stage(on: .production, in: servers.places.production)
        try await servers.run(["stop_copy", "TERM"])
        try await activate("copy", context)
        return "database \(prefix)_original and \(servers.places.kept)"
    }

    func undo(_ context: StepContext) async throws(PortError) -> String {
        try await servers.requireProduction()
        try await activate("original", context)
        let places: DirectorySwitch = servers.places
        return places.kept.exists ? "database \(prefix)_copy and \(places.kept)" : places.restored.path
    }

    /// Fails while the kept directory has views or stored programs that production may lack.
    func requireSettled() async throws(PortError) {
        try await servers.requireProduction()
        try await servers.run(call("require_settled", on: .production))
    }

    func dropKeptTables() async throws(PortError) { try await servers.run(call("drop_kept", on: .production)) }

    private var prefix: String { "holdfast_\(String((identity + servers.work.path).fingerprint, radix: 16))" }

    private func call(_ function: String, on side: MySQLServers.Side) -> [String] {
        [function, side.rawValue, prefix, servers.places.kept.path]
    }

    private func stage(on side: MySQLServers.Side, in directory: Directory) async throws(PortError) {
        let words: [String] = call("stage", on: side)
        try await FreeSpace(path: directory.path).bound { [servers] () async throws(PortError) -> Void in
            _ = try await servers.run(words)
        }
    }

    private func activate(_ side: String, _ context: StepContext) async throws(PortError) {
        try await context.mutate { () async throws(PortError) -> Void in
            _ = try await servers.run(call("activate", on: .production) + [side])
        }
    }
}

extension Directory {
    func requireNoServer() throws(PortError) {
        if hasRunningServer == true { throw PortError(.rejected, "a server is running on \(path); stop it") }
    }
}
