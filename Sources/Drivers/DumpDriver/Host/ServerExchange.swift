import Domain
import Driver
import FileDriver
import Host
import Ports

/// Puts a copy into production. How depends on what its dump contains.
package protocol ServerSwitch: Sendable {
    /// Fails if the switch is known to be impossible. It changes nothing.
    func preflight() async throws(PortError)
    /// What the application would lack afterwards. Production must be running.
    func doubts(_ request: RestoreRequest) async throws(PortError) -> [String]
    func rehearse() async throws(PortError)
    /// Returns where the original is kept.
    func switchOver(_ context: StepContext) async throws(PortError) -> String
    /// Returns where the copy is kept.
    func undo(_ context: StepContext) async throws(PortError) -> String
    /// Fails while the kept directory has something that production may lack.
    func requireSettled() async throws(PortError)
    /// Deletes what it keeps outside that directory.
    func dropKept() async throws(PortError)
}

/// Replaces the whole server: stops it, exchanges its data directory with the copy's, and starts it.
struct ServerExchange: ServerSwitch {
    let server: any DumpedServer
    let protected: [ProtectedPath]
    let environment: [String: String]

    private var site: ServerSite { server.site }
    private var places: DirectorySwitch { site.places }
    private var data: Directory { places.production }
    /// That of the copy's directory.
    private var identity: String { site.details["identity"] ?? "" }

    func requireSettled() {}
    func dropKept() {}

    func preflight() async throws(PortError) {
        let setting: String = site.setting
        let conflict: String? = await ProtectedPath.conflict(of: protected, with: data)
        if let defect = data.exchangeDefect ?? conflict { throw PortError(.rejected, "\(setting).data: \(defect)") }
        for words in [site.control.stop, site.control.start] {
            guard let defect = Command(words).defect(in: environment) else { continue }
            throw PortError(.rejected, "\(defect); set stop and start in \(setting)")
        }
        if case .refusesLogin = try await server.state() { try await server.requireProduction() }
        if let obstacle = try await server.exchangeObstacle() { throw PortError(.rejected, obstacle) }
    }

    func doubts(_ request: RestoreRequest) async throws(PortError) -> [String] {
        let (restored, logins): ([String], [String: String]) = (
            try await server.databases(of: .copy), try await server.accounts(of: .copy)
        )
        let databases: [String] = try await server.databases(of: .production).filter {
            !restored.contains($0) && !request.ignores("\($0).*")
        }
        let accounts: [String] = try await server.accounts(of: .production).filter {
            logins[$0.key] != $0.value && !request.ignores($0.key)
        }.keys.sorted()
        let removed: [String] = databases.map { "a switch would remove the database \($0), which the backup lacks" }
        return removed + accounts.map { "the backup lacks the account \($0), or has another password for it" }
    }

    func rehearse() async throws(PortError) {
        try await server.copy.stop(killing: true)
        try await places.rehearse(with: identity)
    }

    func switchOver(_ context: StepContext) async throws(PortError) -> String {
        let isPending: Bool = data.identity != identity
        if isPending {
            guard places.restored.identity == identity || places.kept.identity == identity else {
                let problem: String = "the verified copy is no longer at \(places.restored)"
                throw PortError(.rejected, "\(problem); undo this switch, and restore again")
            }
            try await preflight()
            try await server.requireNoReplica()
            try await server.copy.stop()
        }
        try await context.mutate { () async throws(PortError) in
            let wasRunning: Bool = site.isInUse(data) == true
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
            let wasRunning: Bool = site.isInUse(data) == true
            // Without the original, the undo is refused, and the server keeps running.
            if data.identity == identity, places.kept.identity != nil { try await stop() }
            do throws(PortError) { return try await places.undoSwitch(to: identity) } catch {
                if wasRunning { await restartAfterFailure(context) }
                throw error
            }
        }
        // A new region had no server.
        if data.hasContent { try await start(context) }
        return kept?.path ?? ""
    }

    private func stop() async throws(PortError) {
        for directory in [places.restored, places.kept] where site.isInUse(directory) == true {
            throw PortError(.rejected, "a server is running on \(directory); stop it")
        }
        _ = try await server.state()
        try await run(site.control.stop, as: "stop")
        guard site.isInUse(data) != false else { return }
        // The command may have stopped another server.
        try? await run(site.control.start, as: "start")
        let remedy: String = "it must stop that server, and wait until it has ended"
        throw PortError(.rejected, "a server still uses \(data) after \(site.setting).stop; \(remedy)")
    }

    /// An exchange is atomic, so the data directory is complete even if it has failed.
    private func restartAfterFailure(_ context: StepContext) async {
        guard site.isInUse(data) == false else { return }
        do throws(PortError) { try await run(site.control.start, as: "start") } catch {
            context.print("warning: the server is still stopped: \(error.message)")
        }
    }

    private func start(_ context: StepContext) async throws(PortError) {
        if site.isInUse(data) != true { try await run(site.control.start, as: "start") }
        try await context.wait(.server, within: .seconds(900)) { () async throws(PortError) -> String? in
            try await server.state() == .down ? "waiting for the server at \(server.address)" : nil
        }
        // Without a login, nothing shows that it serves the data.
        try await server.requireProduction()
        try await server.resume(context)
    }

    private func run(_ words: [String], as key: String) async throws(PortError) {
        _ = try await BackupTool(Command(words), named: "\(site.setting).\(key)").output(atMost: 0)
    }
}
