import AgentFile
import Client
import Domain
import Ports

/// How `holdfast init` backs up a database other than PostgreSQL: the best method that its server offers, unless the
/// operator or an existing plan has chosen another.
struct ServerMethod {
    private let engine: String
    private(set) var server: FoundServer
    private var restarts: Bool = false
    /// Whether its log is archived.
    private(set) var hasLog: Bool = false
    /// Why it is not, although this kind of database has one.
    private(set) var warning: String?

    init(of engine: String, _ found: FoundServer, paths: StandalonePaths, for job: BackupInit) async {
        (self.engine, server) = (engine, found)
        if let existing = try? TextFile.read(paths.commands) {
            if !existing.contains("method:") { server.settings["method"] = nil }
            hasLog = existing.contains("log_every:")
            if hasLog, found.log == .needsRestart { restarts = await job.mayRestart() }
            return
        }
        guard !job.command.backups.dumps else {
            server.settings["method"] = nil
            return
        }
        let obstacle: String?
        switch found.log {
        case .unsupported: return
        case .ready: obstacle = nil
        case .unavailable(let reason): obstacle = reason
        case .needsRestart:
            restarts = await job.mayRestart()
            obstacle = restarts ? nil : "its log must be set up first; add --restart, which restarts it once"
        }
        hasLog = obstacle == nil
        let repetition: String = "Then delete \(paths.plan) and \(paths.commands), and repeat this command"
        warning = obstacle.map { "the database has no point-in-time recovery: \($0). \(repetition)" }
    }

    /// Returns a sentence for each change of the server.
    func prepare(on host: any StandaloneHost) async throws(CommandFailure) -> [String] {
        do throws(PortError) { return try await host.prepareServer(of: engine, server, enablingLog: restarts) } catch {
            throw CommandFailure(.failed, error.message)
        }
    }
}
