import AgentFile
import Domain
import Glibc
import Host
import Ports
import PostgreSQL
import Synchronization

/// Probes one database, and remembers where the WAL of its source ended.
final class ReplicationSampler: Sendable {
    private let database: ConfiguredDatabase
    private let clock = SystemTime()
    private let samples = Mutex(SourceSamples())
    private let stop = Mutex<StoppedStream?>(nil)
    private let writes = Mutex(0)

    init(_ database: ConfiguredDatabase) { self.database = database }

    /// Finds out why a standby receives nothing from its source. That may take longer than a check can wait.
    func diagnoseStream() async {
        // From another host, the route to the source and the source's login rules are different.
        guard isOnThisHost else { return }
        let found = await database.probe { place throws(PostgresFailure) in
            StoppedStream(at: place, within: .seconds(3))
        }
        stop.withLock { $0 = try? found.get() }
    }

    /// What ``diagnoseStream()`` has found, if it still applies.
    func stoppedStream(of standby: ReplicationState.Standby) -> StoppedStream? {
        standby.isQuiet ? stop.withLock { $0 } : nil
    }

    /// Counts a probe's test write, which is not a customer's.
    func countTestWrite(_ state: ServerState) {
        if state.writing != nil { writes.withLock { $0 += 1 } }
    }

    var testWrites: Int { writes.withLock { $0 } }

    /// Whether a promotion can remove what holds up the replay of a standby: the agent of its own host must know how to restart it.
    /// Agents of other hosts leave that to it.
    var mayPrepare: Bool { database.definition.server != nil || isLocal == false }

    /// The command that starts a server of this host which does not run; `nil` also while it is rebuilt, and must stay down.
    var commandToStart: String? {
        guard let server = database.definition.server else { return nil }
        let files = ServerFiles(server)
        let isLeftAlone = [files.mark, "\(files.aside)/lock"].allSatisfy { (try? files.exists($0)) == false }
        guard isLeftAlone, ServerProcesses(data: files.data).isEmpty else { return nil }
        return server.start.words.map(ShellText.word).joined(separator: " ")
    }

    /// Why a start would not bring this host's server back as it was.
    var obstacleToStart: String? {
        guard let server = database.definition.server else { return nil }
        let data: String = server.data.path
        if access("\(data)/PG_VERSION", F_OK) != 0, errno == ENOENT { return "\(data) has no data: check its volume" }
        return ServerFiles(server).hasStraySignal
            ? "\(data)/standby.signal would make it start read-only: remove that first if holdfast status shows this region as active"
            : nil
    }

    /// Whether the server archives its WAL. A standby does not run its command, so the agent on its host looks for the program.
    func archiving(by settings: ArchiveSettings) -> WALArchiving {
        guard settings.state == .on, let program = settings.program, let server = database.definition.server else {
            return settings.state
        }
        let directories =
            ["\(server.programs)"] + Self.defaultPath
            + (database.environment["PATH"] ?? "").split(separator: ":").map(String.init)
        let paths = program.hasPrefix("/") ? [program] : directories.map { "\($0)/\(program)" }
        func isMissing(below root: String) -> Bool {
            paths.allSatisfy { access(root + $0, F_OK) != 0 && errno == ENOENT }
        }
        // The server may run in a container.
        guard isMissing(below: ""), let process = ServerProcesses(data: server.data.path).first else { return .on }
        return isMissing(below: "/proc/\(process)/root") ? .missingProgram : .on
    }

    private static let defaultPath = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]

    /// The server's data directory on this host, given the one that it reports.
    func localDirectory(_ reported: String?) -> String? {
        database.definition.server?.data.path ?? (isOnThisHost ? reported : nil)
    }

    var isOnThisHost: Bool {
        database.definition.server != nil || database.definition.patroni != nil || isLocal == true
    }

    /// Whether its connection string leads to this host; `nil` if it has none.
    private var isLocal: Bool? { try? ConnectionString(database.place()).isLocal }

    /// How far the standby may be behind its source at worst, `nil` if that is unknown; and its timeline.
    func lag(of standby: ReplicationState.Standby, probeTook: Duration) -> (ReplicationLag?, timeline: Int?) {
        let now = clock.now.instant
        return samples.withLock { known in
            if let receiver = standby.receiver, let end = receiver.sourceEnd, let ago = receiver.heardAgo {
                // The server may have answered at any moment since it was asked.
                known.note(end: end, at: now - probeTook - max(ago, .zero), timeline: receiver.timeline)
            }
            guard let received = standby.received else { return (nil, known.timeline) }
            let gap = known.newest.map { received.gap(to: $0.end) }
            // Everything that the source committed before the last replayed transaction is here. On a source with few
            // writes that is long ago, so it counts only where nothing better is known.
            let ago = known.complete(with: received).map { now - $0 } ?? standby.replayedAgo.map { max($0, .zero) }
            return (ago.map { ReplicationLag(behind: $0, gapBytes: gap) }, known.timeline)
        }
    }
}

/// The writes of its source that a standby may lack.
struct ReplicationLag: Hashable, Sendable {
    /// It certainly has everything from before then.
    var behind: Duration
    /// The WAL that it had not received when the source last reported its end.
    var gapBytes: UInt64?
}
