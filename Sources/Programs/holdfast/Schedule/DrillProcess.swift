import Client
import Glibc
import Host
import Ports

/// A scheduled drill. It holds the journal's lock, so it runs in a process of its own, which any operator can stop.
struct DrillProcess: Sendable {
    let paths: StandalonePaths

    /// - Returns: `nil` if it has yielded to an operator.
    func run(_ arguments: [String]) async -> HostAnswer? {
        guard let lock = try? FileLock.take(runningFile, .exclusive, within: .milliseconds(100)) else { return nil }
        defer { lock.release() }
        let command: Command = Command(
            ["setpriv", "--pdeathsig", "TERM", "--"] + arguments,
            environment: [Self.mark: "1"]
        )
        return await withTaskGroup(of: HostAnswer?.self, returning: HostAnswer?.self) { group in
            group.addTask { await command.answer(within: CommandLimits.day, grace: Self.grace) }
            group.addTask {
                while Self.isFree(yieldFile), (try? await Task.sleep(for: .milliseconds(200))) != nil {}
                return nil
            }
            defer { group.cancelAll() }
            guard let first = await group.next() else { return nil }
            return first
        }
    }

    /// As ``StandaloneHost/interruptScheduledDrill(_:)``.
    func interrupt() -> Bool {
        guard getenv(Self.mark) == nil, access(runningFile, W_OK) == 0, !Self.isFree(runningFile),
            let request = try? FileLock.take(yieldFile, .exclusive, within: .seconds(1))
        else { return false }
        defer { request.release() }
        return (try? FileLock.take(runningFile, .shared, within: Self.grace * 3)) != nil
    }

    private static func isFree(_ path: String) -> Bool {
        guard let lock = try? FileLock.take(path, .shared) else { return false }
        lock.release()
        return true
    }

    /// Locked while the drill runs.
    private var runningFile: String { "\(paths.schedule)/drill.lock" }
    /// Locked while an operator waits for the journal.
    private var yieldFile: String { "\(paths.schedule)/yield.lock" }

    /// Keeps the drill from interrupting itself.
    private static let mark: String = "HOLDFAST_SCHEDULED"
    /// For deleting its copy of the data. The next drill deletes what is left.
    private static let grace: Duration = .seconds(15)
}
