import AgentFile
import Domain
import Ports
import PostgreSQL

/// Lets a standby that is to take over apply everything that it has received. Customers wait for it.
actor StandbyPreparation {
    private let files: ServerFiles
    /// The connection string of the server.
    private let place: String
    /// The settings that were lower than at the source, with both values.
    private var raised: [String] = []
    private var endedSessions = 0

    init(_ server: ServerDefinition, at place: String, tell: @escaping @Sendable (String) -> Void) {
        files = ServerFiles(server, tell: tell)
        self.place = place
    }

    /// What was done; `nil` where nothing was needed.
    var summary: String? {
        let settings = raised.isEmpty ? [] : ["restarted the standby to raise \(raised.joined(separator: ", "))"]
        let sessions = endedSessions == 0 ? [] : [Self.news(ofEnding: endedSessions)]
        return settings.isEmpty && sessions.isEmpty ? nil : (settings + sessions).joined(separator: "; ")
    }

    /// - Returns: whether the server was started again.
    func help(_ trouble: Promotion.Trouble) async throws(PostgresFailure) -> Bool {
        do throws(PortError) {
            switch trouble {
            case .paused: return try await raiseSettings()
            case .heldUp:
                endSessions()
                return false
            case .silent: return try await startAgain()
            }
        } catch {
            throw PostgresFailure(error.code == .unavailable ? .late : .unfit, error.message)
        }
    }

    /// A standby pauses when its source has raised settings that it has not, and shuts down when it is promoted like that
    /// (PostgreSQL 15, 27.4.3).
    private func raiseSettings() async throws(PortError) -> Bool {
        guard let least = try? await files.control().leastSettings,
            let own = try? ReplayObstacles(of: place, within: ServerOrder.patience).settings
        else { return false }
        let isLower = least.contains { name, value in own[name].map { $0 < value } ?? false }
        if isLower { try await restart(with: least) }
        return isLower
    }

    /// It may have shut down for that reason, or an earlier run was interrupted. Any other server stays as it is.
    private func startAgain() async throws(PortError) -> Bool {
        guard (try? await files.isRunning()) == false, let control = try? await files.control(),
            try files.isStandby(control), try !files.isFenced
        else { return false }
        try await restart(with: control.leastSettings)
        return true
    }

    private func restart(with settings: [String: Int]) async throws(PortError) {
        let lock = try await files.lock()
        raised += try await files.raiseSettings(to: settings)
        try await files.stop()
        try await files.start()
        await files.unlock(lock)
    }

    /// A new `max_standby_streaming_delay` would not help: the replay reads its settings only when it goes on.
    private func endSessions() {
        guard let sessions = try? ReplayObstacles(of: place, within: ServerOrder.patience).sessions, !sessions.isEmpty
        else { return }
        let count = ServerProcesses(data: files.data).end(sessions: sessions)
        endedSessions += count
        if count > 0 { files.tell(Self.news(ofEnding: count)) }
    }

    private static func news(ofEnding count: Int) -> String {
        "ended \(count == 1 ? "1 session" : "\(count) sessions") that held up the replay"
    }
}
