import Domain
import Glibc
import Host
import Ports
import Synchronization

extension ServerFiles {
    /// Whether the server runs and has finished starting. The pid in its file may be that of another namespace.
    var isReady: Bool { pidFileLines.dropFirst(7).first == "ready" && !ServerProcesses(data: data).isEmpty }

    /// Starts the server while clients are waiting. Debian's command probes a ready server for two more seconds and does
    /// nothing else, so it is left to end by itself.
    func startPromptly() async throws(PortError) {
        guard unit != nil else { return try await start() }
        let stale: [String] = pidFileLines
        let result: Mutex<Result<Void, PortError>?> = Mutex(nil)
        let command: Task<Void, Never> = Task {
            let ended: Result<Void, PortError>
            do throws(PortError) { ended = .success(try await start()) } catch { ended = .failure(error) }
            result.withLock { $0 = ended }
        }
        while pidFileLines == stale || !isReady {
            if let ended = result.withLock({ $0 }) { return try ended.get() }
            if Task.isCancelled { command.cancel() }
            await DedicatedThread.pause(.milliseconds(10))
        }
    }

    /// Waits for a command that ``startPromptly()`` has left, in any process. Until it ends, systemd would skip the unit's
    /// stop command, and take another start for the same one.
    func awaitEarlierStart() async {
        guard let unit, access("/run/systemd/system", F_OK) == 0 else { return }
        let (query, deadline): (Command, Instant) = (
            Command(["systemctl", "is-active", unit]), SystemTime().instant + Self.maxProbing
        )
        while await query.run(within: Self.maxProbing, onOutput: { _ in }).1 == "activating",
            SystemTime().instant < deadline
        {
            await DedicatedThread.pause(.milliseconds(100))
        }
    }

    private var unit: String? { DebianCluster.unit(startedBy: definition.start.words) }
    private static let maxProbing: Duration = .seconds(5)
}
