import AgentFile
import Domain
import Glibc
import Host
import Ports
import PostgreSQL
import Synchronization

/// Looks at this host's databases, and remembers for each where the log of its source ended.
package final class ReplicationSampler: Sendable {
    private let definitions: [DatabaseName: DatabaseDefinition]
    private let environment: [String: String]
    private let clock = SystemTime()
    private let samples = Mutex<[DatabaseName: SourceSamples]>([:])
    private let stops = Mutex<[DatabaseName: StoppedStream]>([:])
    private let testWrites = Mutex<[DatabaseName: Int]>([:])

    package init(_ definitions: [DatabaseName: DatabaseDefinition], environment: [String: String]) {
        self.definitions = definitions
        self.environment = environment
    }

    /// Does the work with the connection string on a thread of its own. Returns its result, or why the database cannot
    /// be asked.
    package func look<Value: Sendable>(
        at name: DatabaseName,
        _ work: @escaping @Sendable (String) throws(PostgresFailure) -> Value
    ) async -> Result<Value, DatabaseFault> {
        guard let definition = definitions[name] else {
            return .failure(.unknown("agent.yaml on this host defines no database \(name)"))
        }
        let place: String
        do throws(PortError) { place = try definition.place.connectionString(of: name, in: environment) } catch {
            return .failure(.unknown(error.message))
        }
        return await DedicatedThread.run {
            do throws(PostgresFailure) { return .success(try work(place)) } catch { return .failure(.failed(error)) }
        }
    }

    /// Finds out why standbys get nothing from their sources. That may take longer than a check can wait.
    package func lookAtStreams() async {
        // From another host the way to a source is another one, and so are its rules for logins.
        for (name, definition) in definitions where definition.server != nil || isLocal(name) == true {
            let found = await look(at: name) { place throws(PostgresFailure) in
                StoppedStream(at: place, within: .seconds(3))
            }
            stops.withLock { $0[name] = try? found.get() }
        }
    }

    /// What ``lookAtStreams()`` has found, if it is still so.
    package func stoppedStream(of standby: ReplicationState.Standby, named name: DatabaseName) -> StoppedStream? {
        standby.isQuiet ? stops.withLock { $0[name] } : nil
    }

    /// Counts the write of a look, which is no customer's.
    package func countTestWrite(_ state: ServerState, of name: DatabaseName) {
        if state.writing != nil { testWrites.withLock { $0[name, default: 0] += 1 } }
    }

    package func testWrites(of name: DatabaseName) -> Int { testWrites.withLock { $0[name, default: 0] } }

    /// The instance of RDS that the check looks at, where agents cannot log in to it.
    package func instanceWithoutLogin(_ check: AssignedCheck) -> DatabaseDefinition.RDS? {
        definition(of: check)?.hasPlace == false ? instance(check) : nil
    }

    /// The instance of RDS that a check is about; `nil` for other databases.
    package func instance(_ check: AssignedCheck) -> DatabaseDefinition.RDS? { definition(of: check)?.rds }

    private func definition(of check: AssignedCheck) -> DatabaseDefinition? {
        check.with["database"]?.scalarText.flatMap { definitions[DatabaseName($0)] }
    }

    /// Whether a promotion can remove what holds up the replay of a standby: the agent of its own host must know how to restart it.
    /// Agents of other hosts leave that to it.
    package func mayPrepare(_ name: DatabaseName) -> Bool {
        guard let definition = definitions[name], definition.server == nil else { return true }
        return isLocal(name) == false
    }

    /// The command that starts a server of this host which does not run; `nil` also while it is rebuilt, and must stay down.
    package func commandToStart(_ name: DatabaseName) -> String? {
        guard let server = definitions[name]?.server else { return nil }
        let files = ServerFiles(server) { _ in }
        let isLeftAlone = [files.mark, "\(files.aside)/lock"].allSatisfy { (try? files.exists($0)) == false }
        guard isLeftAlone, ServerProcesses(data: files.data).isEmpty else { return nil }
        return server.start.words.map(ShellText.word).joined(separator: " ")
    }

    /// Whether the server archives its WAL. A standby does not run its command, so the agent on its host looks for the program.
    package func archiving(by settings: ArchiveSettings, of name: DatabaseName) -> WALArchiving {
        guard settings.state == .on, let program = settings.program, let server = definitions[name]?.server else {
            return settings.state
        }
        let directories =
            ["\(server.programs)"] + Self.usualPath + (environment["PATH"] ?? "").split(separator: ":").map(String.init)
        let paths = program.hasPrefix("/") ? [program] : directories.map { "\($0)/\(program)" }
        func isMissing(below root: String) -> Bool {
            paths.allSatisfy { access(root + $0, F_OK) != 0 && errno == ENOENT }
        }
        // The server may run in a container.
        guard isMissing(below: ""), let process = ServerProcesses(data: server.data.path).first else { return .on }
        return isMissing(below: "/proc/\(process)/root") ? .missingProgram : .on
    }

    private static let usualPath = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]

    /// Whether its connection string leads to this host; `nil` where it has none.
    private func isLocal(_ name: DatabaseName) -> Bool? {
        let text = try? definitions[name]?.place.connectionString(of: name, in: environment)
        return text.flatMap { try? ConnectionString($0) }?.isLocal
    }

    /// How far the standby may be behind its source at worst, `nil` where that is unknown; and its timeline.
    package func lag(
        of standby: ReplicationState.Standby,
        of name: DatabaseName,
        lookTook: Duration
    ) -> (ReplicationLag?, timeline: Int?) {
        let now = clock.now.instant
        return samples.withLock { all in
            var known = all[name] ?? SourceSamples()
            if let receiver = standby.receiver, let end = receiver.sourceEnd, let ago = receiver.heardAgo {
                // The server may have answered at any moment since it was asked.
                known.note(end: end, at: now - lookTook - max(ago, .zero), timeline: receiver.timeline)
            }
            all[name] = known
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
package struct ReplicationLag: Hashable, Sendable {
    /// It certainly has everything from before then.
    package var behind: Duration
    /// The log that it had not received when the source last reported its end.
    package var gapBytes: UInt64?
}

/// Why nothing is known about a database.
package enum DatabaseFault: Error, Hashable, Sendable {
    /// The agent cannot ask it.
    case unknown(String)
    case failed(PostgresFailure)
}
