import AgentFile
import AgentState
import CDriverScripts
import ConfigurationFile
import Domain
import Driver
import FoundationEssentials
import Host
import Ports
import PostgreSQL

/// The production server that a switch replaces, and the conditions under which it may accept writes afterwards.
struct ReplacedServer: Sendable {
    let operation: ServerOperation
    let files: ServerFiles

    init(_ database: ConfiguredDatabase, _ context: StepContext) throws(PortError) {
        var resolved: ConfiguredDatabase = database
        resolved.definition = Self.resolvingData(of: database.definition)
        operation = try ServerOperation(on: resolved, context: context)
        files = operation.files()
    }

    static func resolvingData(of database: DatabaseDefinition) -> DatabaseDefinition {
        var database: DatabaseDefinition = database
        if let data = database.server?.data.path { database.server?.data = ConfiguredPath(resolved(data)) }
        return database
    }

    /// Resolves links also while the directory is missing, as in the middle of a switch.
    private static func resolved(_ path: String) -> String {
        var path = path
        for _ in 0..<maxLinks {
            let parts = path.split(separator: "/")
            let parent = ServerFiles.resolved("/" + parts.dropLast().joined(separator: "/"))
            path = "\(parent == "/" ? "" : parent)/\(parts.last ?? "")"
            guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path) else { break }
            path = target.hasPrefix("/") ? target : "\(parent)/\(target)"
        }
        return path
    }

    private static let maxLinks: Int = 8

    var production: ProductionServer { ProductionServer(name: operation.name, files: files, place: operation.place) }

    func createDirectoryForCopies() async throws(PortError) {
        let copies: String = production.copies
        guard try !files.exists(copies), (try? await files.programs.run(["mkdir", "-p", copies])) == nil else { return }
        try await files.makeDirectory(copies)
    }

    /// Does the work while no rejoin, unfence or other switch can.
    func locked<Value>(_ work: () async throws(PortError) -> Value) async throws(PortError) -> Value {
        if try !files.exists(files.aside) { try await files.makeDirectory(files.aside) }
        let lock = try await files.lock()
        defer { lock.release() }
        let value = try await work()
        await files.unlock(lock)
        return value
    }

    /// Reads the result of a switch or an undo. One that is complete must be recorded, even if its epoch has ended since.
    func readResult<Value: Sendable>(_ read: @escaping @Sendable () async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        try await StepContext.cleanUp(read)
    }

    /// Refuses to put writable data where that could make a second primary (rule S1).
    func requireMayBecomePrimary() throws(PortError) {
        guard try !files.exists(files.mark) else {
            throw PortError(.rejected, "a rejoin of \(files.data) was interrupted: finish it first")
        }
        let hasLease = try operation.holdsLease()
        // The old primary of a failover may still answer behind its closed fence.
        if hasLease, operation.context.origin?.isInPlace == false { return }
        let remedy = "restore on the host of the primary, or stop this server and move \(files.data) away"
        if try files.isUnchangedStandby { throw PortError(.rejected, "this server is a standby: \(remedy)") }
        if !hasLease, let reason = try files.fence {
            let lease = "this host does not hold the write lease of \(files.definition.application)"
            throw PortError(.rejected, "this server is fenced (\(reason)), and \(lease): \(remedy)")
        }
        if hasLease, try production.hasData, try !files.isFenced { return }
        for other in (try? operation.others().servers) ?? [] {
            guard case .primary? = try? ReplicationState(of: other.text, within: Self.probeTimeout) else { continue }
            // The list may name this server too.
            let starts = [operation.place, other.text].map { try? ServerState.start(of: $0, within: Self.probeTimeout) }
            guard starts[0] == nil || starts[0] != starts[1] else { continue }
            let address = "\(other.host ?? "localhost"):\(other.port)"
            throw PortError(.rejected, "the server at \(address) takes writes: restore there, or fence it first")
        }
    }

    /// A lost region may not even refuse the connection.
    private static let probeTimeout: Duration = .seconds(3)

    /// Stops the server, also one that its supervisor keeps restarting or whose files are damaged.
    func stop() async throws(PortError) {
        if try await files.isRunning() { try await files.stop() } else { try await files.leaveStopped() }
        try await ServerProcesses(data: files.data).end()
    }

    /// Starts the server and waits until it accepts connections. A closed fence may still refuse them.
    ///
    /// If it fails, the error has the server's reason, followed by `remedy`.
    func start(remedy: String? = nil) async throws(PortError) {
        let begin: Timestamp = SystemTime().wall
        do throws(PortError) { try await operation.context.mutate(startAndWait) } catch {
            let parts: [String?] = [error.message, await loggedFailure(since: begin), remedy]
            throw PortError(error.code, parts.compactMap { $0 }.joined(separator: "; "))
        }
    }

    /// From the file of `pg_ctl -l`, Debian's, or the default directory of the logging collector.
    private func loggedFailure(since begin: Timestamp) async -> String? {
        let command: String = files.definition.start.words.joined(separator: " ")
        let named: [String] = command.matches(of: #/ (?:-l ?|--log[= ])['"]?(/[^ '";]+)/#).map { String($0.1) }
        let logs: [String] = named + DebianCluster.all(in: command).map(\.log) + ["\(files.data)/log"]
        let script = String(cString: script_logged_failures)
        let (end, line): (CommandEnd, String) = await files.programs.end(of: ["sh", "-c", script, "\(begin)"] + logs)
        return end == .exited(0) ? "the server has logged \(line)" : nil
    }

    private func startAndWait() async throws(PortError) {
        if !production.isReady { try await files.startPromptly() }
        // A switch that was stopped at this point still counts as complete.
        if production.isReady { return }
        var lastSeen: Instant = SystemTime().instant
        try await operation.context.wait(.server) { () async throws(PortError) -> String? in
            if !ServerProcesses(data: files.data).isEmpty {
                if ["ready", "standby"].contains(files.pidFileLines.dropFirst(7).first) { return nil }
                lastSeen = SystemTime().instant
            }
            guard SystemTime().instant - lastSeen < Self.maxAbsence else {
                throw PortError(.rejected, "the server in \(files.data) has not started: its log says why")
            }
            return "waiting for the server to accept connections"
        }
    }

    /// The start command may return before the server has a process.
    private static let maxAbsence: Duration = .seconds(30)

    /// Refuses a copy that lacks a commit before its target because archiving lags, if this server's WAL shows that.
    func requireNoCommit(after end: Backup.Log, upTo time: Timestamp, _ control: ControlData) async throws(PortError) {
        guard control.timeline == end.timeline,
            let first = try? await files.divergedCommits(after: end.start, control)?.first, first <= time.inSQL
        else { return }
        let remedy = "run SELECT pg_switch_wal() on the primary, check pg_stat_archiver, and try again"
        throw PortError(.rejected, "the commit at \(first) is not in the WAL archive yet: \(remedy)")
    }
}

extension ReplacedServer: SwitchDestination {
    func openSession(isSwitching: Bool) async throws(PortError) -> SuperuserSession {
        try await production.requireOwnData()
        try requireMayBecomePrimary()
        guard try !files.exists(files.signal) else {
            throw PortError(
                .rejected,
                "a dump cannot be loaded into a fenced server or a standby: unfence or promote it first"
            )
        }
        let remedy: String = """
            if it is beyond repair, move \(files.data) away and retry the switch: the copy then becomes the server, \
            with only the databases and roles of the dump (see restore/postgresql.md)
            """
        try await start(remedy: isSwitching ? remedy : nil)
        return try await production.session()
    }

    func requireCapacity(for copy: CopyDirectory) async throws(PortError) {
        try FreeSpace(path: files.data).require(await DatabaseLoad.space(for: copy))
    }
}
