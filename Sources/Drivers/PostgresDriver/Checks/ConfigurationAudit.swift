import AgentFile
import Domain
import Driver
import Glibc
import Host
import Ports
import PostgreSQL
import Synchronization

/// Finds what in the configuration of this host's server would spoil a move (safety contract, 3.12).
final class ConfigurationAudit: Sendable {
    /// The evidence of each finding continues "database NAME in REGION".
    private struct State {
        var findings: [RecoveryFinding] = []
        /// Why the findings may be outdated.
        var failure: String? = "its first audit has not finished"
        var programDefect: String?
        var isRunning: Bool = false
        var scan: (dueAt: Instant, isStandby: Bool, findings: [RecoveryFinding])?
    }

    private let database: ConfiguredDatabase
    private let state: Mutex<State> = Mutex(State())
    private let programs: ProgramAudit = ProgramAudit()
    private let comparison: SourceComparison
    private let clock = SystemTime()

    init(_ database: ConfiguredDatabase) {
        self.database = database
        comparison = SourceComparison(database)
    }

    /// Repeats the audit, which may take longer than a check. If the server does not answer, the last findings stay.
    func refresh() async {
        if begin() { await run() }
    }

    /// Starts an audit if there is no current result, and waits for it for a while. A standalone run has no other.
    func catchUp(within limit: Duration) async {
        guard database.definition.application != nil, state.withLock({ $0.failure != nil }) else { return }
        if begin() { Task { await run() } }
        let deadline: Instant = clock.instant + limit
        while state.withLock({ $0.isRunning }), clock.instant < deadline,
            (try? await Task.sleep(for: .milliseconds(10))) != nil
        {}
    }

    /// The observation with the findings.
    func annotate(_ observation: Observation, in region: RegionID) -> Observation {
        guard database.definition.application != nil, !observation.figures.isEmpty else { return observation }
        let known: State = state.withLock { $0 }
        var (result, found): (Observation, [RecoveryFinding]) = (observation, known.findings)
        let prefix: String = "database \(database.name) in \(region) "
        if let failure = known.failure {
            found.append(unchecked("configuration errors: \(failure)", remedy: "try again in a moment"))
        }
        if let defect = known.programDefect {
            if observation.figure(.end) == nil {
                // A standby can still take over.
                result.notes = [prefix + defect] + (observation.notes ?? [])
            } else {
                found.append(misconfigured(defect, remedy: "repair PostgreSQL's installation there"))
            }
        }
        for index in found.indices { found[index].evidence = prefix + found[index].evidence }
        if !found.isEmpty { result.findings = found + (observation.findings ?? []) }
        return result
    }

    /// - Returns: whether none was running.
    private func begin() -> Bool { state.withLock { !exchange(&$0.isRunning, with: true) } }

    private func run() async {
        defer { state.withLock { $0.isRunning = false } }
        guard let server = database.definition.localServer, let place = try? database.place() else { return }
        let defect: String? = await programs.defect(of: server)
        state.withLock { $0.programDefect = defect }
        do {
            let found: [RecoveryFinding] = try await DedicatedThread.run { try self.audit(server, at: place) }
            state.withLock { ($0.findings, $0.failure) = (found, nil) }
        } catch {
            state.withLock { $0.failure = "\(error)" }
        }
    }

    private func audit(_ server: ServerDefinition, at place: String) throws(PostgresFailure) -> [RecoveryFinding] {
        let configuration = try ServerConfiguration(of: place, within: Self.timeLimit * 5)
        let isStandby: Bool = try configuration.isUnfencedStandby()
        var found: [RecoveryFinding] = []
        let mayReadFiles: Bool = try configuration.mayReadFiles()
        if !mayReadFiles {
            let functions: String = ServerConfiguration.functions.joined(separator: ", ")
            let remedy: String = "on the primary, GRANT EXECUTE ON FUNCTION \(functions) TO the agent's role"
            found.append(unchecked("configuration errors", remedy: remedy))
        } else if let error = try configuration.firstError() ?? server.missingStartupFile.map({ "\($0) is missing" }) {
            found.append(misconfigured("would not start again: \(error)", remedy: "correct that"))
        }
        if isStandby, try configuration.isReadOnly() {
            let remedy: String = "turn default_transaction_read_only off there, and reload"
            found.append(misconfigured("would take no writes once promoted", remedy: remedy))
        }
        if isStandby {
            found += try comparison.findings(at: place, configuration, comparesFiles: mayReadFiles)
        } else {
            comparison.forgetSettings()
            // Patroni points its replicas at their leader.
            if database.definition.patroni == nil { found += try unknownReplicas(among: configuration.replicas()) }
        }
        return found + scanDatabases(of: server, at: place, isStandby: isStandby)
    }

    /// The replicas beyond the servers that agent.yaml lists. They are counted, because a server may connect from
    /// another address than it is reached at.
    private func unknownReplicas(among replicas: [ServerConfiguration.Replica]) -> [RecoveryFinding] {
        let listed: [ConnectionString] = database.source.flatMap { try? ConnectionString($0).servers } ?? []
        let known: [ServerConfiguration.Replica] =
            replicas.filter { replica in listed.contains { $0.host == replica.address } }
            + replicas.filter { replica in listed.contains { $0.user == replica.role } }
        return (known + replicas).unique.dropFirst(max(listed.count, 1)).map {
            RecoveryFinding(
                .replicationStops,
                "\($0.name)@\($0.address)",
                "sends its WAL to \($0.name) at \($0.address), which Holdfast would not point at a new primary",
                remedy:
                    "list it in server.source_dsn_file and add a postgres.follow step, or accept this if it follows by itself"
            )
        }
    }

    /// A scan connects to every database, so it runs for a hundredth of the time, and at least once a minute.
    private func scanDatabases(of server: ServerDefinition, at place: String, isStandby: Bool) -> [RecoveryFinding] {
        let start: Instant = clock.instant
        if let last = state.withLock({ $0.scan }), start < last.dueAt, last.isStandby == isStandby {
            return last.findings
        }
        do throws(PostgresFailure) {
            let gaps = try StandbyGaps(at: place, within: Self.timeLimit * 2)
            let found: [RecoveryFinding] = gaps.collationFindings + (isStandby ? gaps.standbyFindings(on: server) : [])
            let pause: Duration = min((clock.instant - start) * 100, .seconds(60))
            state.withLock { $0.scan = (start + pause, isStandby, found) }
            return found
        } catch {
            let subject: String = "extensions, collations and unlogged tables: \(error.message)"
            return [unchecked(subject, remedy: "let the agent's role query it")]
        }
    }

    private func misconfigured(_ evidence: String, remedy: String) -> RecoveryFinding {
        RecoveryFinding(.serverMisconfigured, database.name.rawValue, evidence, remedy: remedy)
    }

    private func unchecked(_ what: String, remedy: String) -> RecoveryFinding {
        RecoveryFinding(.notChecked, database.name.rawValue, "is not checked for \(what)", remedy: remedy)
    }

    private static let timeLimit: Duration = .seconds(2)
}

// Each evidence continues "database NAME in REGION".
extension StandbyGaps {
    /// They stay after a move, until the indexes are rebuilt.
    var collationFindings: [RecoveryFinding] {
        changedCollations.map { database, indexes in
            RecoveryFinding(
                .collationChanged,
                database,
                "has another collation version than these indexes of \(database), which may miss rows and admit duplicates: "
                    + indexes.excerpt(separator: ", "),
                remedy:
                    "run the same glibc and ICU on all servers; on a primary, REINDEX and then REFRESH COLLATION VERSION"
            )
        }
    }

    func standbyFindings(on server: ServerDefinition) -> [RecoveryFinding] {
        let extensions: [RecoveryFinding] = missingExtensions.map { name, database in
            let evidence: String = "lacks the extension \(name), which database \(database) uses"
            return RecoveryFinding(.extensionMissing, name, evidence, remedy: "install its package")
        }
        let tables: [RecoveryFinding] = unloggedTables.map {
            let evidence: String = "lacks the rows of the unlogged table \($0), so a move empties it"
            return RecoveryFinding(.unloggedTable, $0, evidence, remedy: "use ALTER TABLE … SET LOGGED")
        }
        let files: [RecoveryFinding] =
            libraries.filter { server.lacksLibrary($0.path) }.map { path, database in
                let evidence: String = "lacks the library \(path), which database \(database) uses"
                let name: String = path.split(separator: "/").last.map(String.init) ?? path
                return RecoveryFinding(.extensionMissing, name, evidence, remedy: "install its package")
            }
            + brokenDictionaries.map { reason, database in
                let evidence: String = "cannot load a text search dictionary of database \(database): \(reason)"
                return RecoveryFinding(.extensionMissing, database, evidence, remedy: "copy its files from the primary")
            }
        return extensions + files + tables
            + skipped.map { database, reason in
                let evidence: String =
                    "is not checked for extensions and unlogged tables in database \(database): \(reason)"
                return RecoveryFinding(.notChecked, database, evidence, remedy: "let the agent's role query it")
            }
    }
}

extension ServerDefinition {
    /// False where that is uncertain, as for a server in a container, or a name that `dynamic_library_path` resolves.
    fileprivate func lacksLibrary(_ name: String) -> Bool {
        guard let pid = ServerProcesses(data: data.path).first,
            DirectoryIdentity("/proc/\(pid)/root") == DirectoryIdentity("/")
        else { return false }
        let directory: String = programs.path.replacing("/bin", with: "/lib")
        let isDefault: Bool = name.hasPrefix("$libdir/") && access("\(directory)/plpgsql.so", F_OK) == 0
        let path: String = isDefault ? directory + name.dropFirst("$libdir".count) : name
        let files: [String] = [path, "\(path).so"]
        return path.hasPrefix("/") && files.allSatisfy { access($0, F_OK) != 0 && errno == ENOENT }
    }
}
