import AgentFile
import AgentState
import Domain
import Host
import Ports
import PostgreSQL

/// An operation on a server of this host, with everything that is needed to run it.
package struct ServerOperation: Sendable {
    /// The connection string of the server.
    let place: String
    let definition: ServerDefinition
    /// Prints a line, as hooks do.
    let print: @Sendable (String) -> Void
    /// The name of its database in agent.yaml.
    let name: DatabaseName
    private let origin: HookOrigin?
    private let directories: AgentDirectories
    private let environment: [String: String]
    /// Why it is given, where no execution gives it.
    private var cause = "by hand"

    /// - Parameters:
    ///   - database: the database whose server it is.
    ///   - name: the name of the database in agent.yaml.
    ///   - origin: on whose behalf; `nil` if an operator runs it manually.
    ///   - directories: where the agent keeps its state.
    ///   - environment: the variables of the agent.
    ///   - print: prints a line.
    /// - Throws: ``PortError/Code/rejected`` when agent.yaml does not say how, or a connection string cannot be read.
    package init(
        on database: DatabaseDefinition,
        named name: DatabaseName,
        for origin: HookOrigin?,
        knowing directories: AgentDirectories,
        environment: [String: String],
        print: @escaping @Sendable (String) -> Void
    ) throws(PortError) {
        guard let definition = database.server else {
            let message =
                "databases.\(name).server is missing: add it, with the commands that stop and start the server"
            throw PortError(.rejected, message)
        }
        place = try database.place.connectionString(of: name, in: environment)
        self.definition = definition
        self.name = name
        self.origin = origin
        self.directories = directories
        self.environment = environment
        self.print = print
    }

    var isManual: Bool { origin == nil }
    var isLosslessRollback: Bool { origin?.isLossless == true }
    /// When it was requested, and by whom, for display.
    var reason: String { "\(SystemTime().wall) \(origin.map { "by \($0.execution)" } ?? cause)" }

    /// The same operation, requested by the agent itself.
    func because(_ cause: String) -> ServerOperation {
        var operation = self
        operation.cause = cause
        return operation
    }

    func files(within limit: Duration? = nil) -> ServerFiles { ServerFiles(definition, within: limit, report: print) }

    /// The servers that this one follows, or that follow it.
    ///
    /// - Throws: ``PortError/Code/rejected`` when agent.yaml does not name them.
    func others() throws(PortError) -> ConnectionString {
        guard let source = definition.source else {
            let message =
                "databases.\(name).server does not say where the other server is: set source_dsn_file there"
            throw PortError(.rejected, message)
        }
        let text = try source.connectionString(of: name, in: environment)
        do throws(PostgresFailure) { return try ConnectionString(text) } catch {
            throw PortError(.rejected, "databases.\(name).server.\(definition.sourceKey): \(error.message)")
        }
    }

    /// The one that accepts writes now.
    func newestSource() throws(PostgresFailure) -> ReplicationSource {
        let others: ConnectionString
        do throws(PortError) { others = try self.others() } catch { throw PostgresFailure(.unusable, error.message) }
        return try ReplicationSource.newest(of: others, within: Self.timeLimit)
    }

    // MARK: Conditions

    /// Whether an agent of this host holds the write lease of the application whose data the server has.
    func holdsLease() throws(PortError) -> Bool {
        try LeaseRecord.read(directories.leaseFile(definition.application)).map { $0.end > SystemTime().instant }
            ?? false
    }

    /// A request that waited a long time may be stale: nothing is done under an epoch that has ended (rule S3).
    func requireCurrentEpoch() throws(PortError) { try origin?.requireCurrentEpoch(in: directories) }

    /// Refuses a server whose data is not in the directory that agent.yaml names, which would otherwise show only after
    /// it was stopped. A server that does not respond quickly, or does not permit the query, passes.
    ///
    /// - Throws: ``PortError/Code/rejected`` where they are elsewhere.
    package func requireOwnData() throws(PortError) {
        if let mistake = definition.mistakenData(of: place, named: name) { throw PortError(.rejected, mistake) }
    }

    // MARK: Probing

    func probe() throws(PostgresFailure) -> ReplicationState {
        try ReplicationState(of: place, within: Self.timeLimit)
    }

    /// Whether that server's WAL arrives here. Where the WAL does not reach back far enough, the connection ends as
    /// soon as it has begun.
    func isFollowing(_ primary: ReplicationSource) async -> Bool {
        guard let standby = standby(of: primary) else { return false }
        await Pace().pause()
        // This holds however far away the source is: probing it takes longer than its refusal.
        guard let source = try? ReplicationSource(at: primary.place, within: Self.timeLimit),
            !source.lacks(writesOf: standby)
        else { return false }
        return self.standby(of: primary)?.receiver?.process == standby.receiver?.process
    }

    /// This server, if that one's WAL arrives here at the moment.
    private func standby(of primary: ReplicationSource) -> ReplicationState.Standby? {
        guard case .standby(let standby)? = try? probe(), standby.system == primary.system,
            let receiver = standby.receiver, receiver.status == "streaming", receiver.source == primary.address,
            // The source may have been replaced in turn.
            let timeline = receiver.timeline, timeline >= primary.timeline
        else { return nil }
        return standby
    }

    /// Waits for the server that accepts writes, which may be about to be promoted.
    ///
    /// - Parameter isSettled: whether its files must show its timeline too.
    /// - Returns: that server.
    /// - Throws: ``PortError/Code/rejected`` where waiting does not help.
    func primary(isSettled: Bool = false) async throws(PortError) -> ReplicationSource {
        var pace = Pace()
        while true {
            var status =
                "waiting for the source's first checkpoint since its promotion; with the role pg_checkpoint the agent could request one"
            do throws(PostgresFailure) {
                let primary = try newestSource()
                guard isSettled else { return primary }
                if try primary.settle(within: Self.maxCheckpoint) { return primary }
            } catch {
                guard error.isTransient else { throw PortError(.rejected, "the source: \(error.message)") }
                status = "waiting for the source: \(error.message)\((try? others())?.noteOnAddress ?? "")"
            }
            if pace.isDue { print(status) }
            await pace.pause()
        }
    }

    /// Waits until this server follows that one.
    ///
    /// - Parameters:
    ///   - primary: the server to follow.
    ///   - confirm: throws where that will never happen.
    /// - Returns: whether it follows; false where the source no longer has the WAL that this server needs.
    /// - Throws: what `confirm` throws.
    func waitUntilFollowing(
        _ primary: ReplicationSource,
        confirm: () async throws(PortError) -> Void = {}
    ) async throws(PortError) -> Bool {
        let files = files()
        // An archive may need long for a segment.
        let hasArchive = await files.setting("restore_command") != ""
        let segmentBytes = hasArchive ? nil : (try? await files.control())?.segmentBytes
        var pace = Pace()
        var halt: (place: LogPosition, since: Instant)?
        var (absence, lastConnection) = (Instant?.none, SystemTime().instant)
        while await !isFollowing(primary) {
            try await confirm()
            let (now, place) = (SystemTime().instant, place(of: files, segmentBytes))
            if place != halt?.place { halt = place.map { ($0, now) } }
            if let halt, now - halt.since >= Self.maxReplicationPause {
                guard (try? primary.hasWAL(from: halt.place, within: Self.timeLimit)) != false else { return false }
                try await requireNothingLost(by: primary)
            }
            if pace.isDue {
                // One that cannot be asked may well have its connection.
                let isCut = if case .standby(let standby)? = try? probe() { !standby.isReceiving } else { false }
                if !isCut { lastConnection = now }
                let isWaiting = now - lastConnection > Self.staleConnectionTimeout
                try await files.provideSlot(at: primary.place, isWaiting: isWaiting)
                let problem = await files.problem.map { "; its log says: \($0)" } ?? ""
                print("waiting for this server to follow the source: \(progress)\(problem)")
                absence = (try? await files.isRunning()) == false ? absence ?? now : nil
                if let absence, now - absence >= Self.maxAbsence {
                    throw PortError(.rejected, "the server does not run: its log says why")
                }
            }
            await pace.pause()
        }
        return true
    }

    /// Tests whether the server can log in to that one. What only the agent can read is handed on to it.
    ///
    /// - Returns: the source, with the connection string for the server.
    /// - Throws: why it cannot log in.
    func admitted(to source: ReplicationSource) async throws(PortError) -> ReplicationSource {
        var (primary, since) = (source, Instant?.none)
        while let refusal = await files().refusal(by: primary.place) {
            if primary.place == source.place {
                primary.place = try await files().handOn(source)
                if primary.place != source.place { continue }
            }
            // A source that does not answer is waited for.
            if (try? newestSource()) != nil { since = since ?? SystemTime().instant }
            guard since.map({ SystemTime().instant - $0 < Self.maxRefusalTime }) ?? true else {
                throw PortError(
                    .rejected,
                    "this server cannot log in to the source as databases.\(name).server.\(definition.sourceKey) says, "
                        + "though the agent can: \(refusal)"
                )
            }
            await Pace().pause()
        }
        return primary
    }

    /// Prints why the operation counts as not done.
    func reportNotDone() {
        do throws(PostgresFailure) { print("not done: \(try probe().role)") } catch {
            print("not done: \(error.message)")
        }
    }

    func reportFollowing(_ primary: ReplicationSource) {
        print("::output timeline=\(primary.timeline)")
        print("follows the source on timeline \(primary.timeline)")
    }

    /// How far it has received the WAL, if it lacks more. A server that takes no connections yet shows which segment it
    /// waits for.
    private func place(of files: ServerFiles, _ segmentBytes: UInt64?) -> LogPosition? {
        guard let state = try? probe() else {
            return segmentBytes.flatMap { bytes in
                ServerProcesses(data: files.data).awaitedSegment
                    .flatMap { WALArchive.Segment($0, segmentBytes: bytes) }
                    .map { LogPosition(bytes: $0.number * bytes) }
            }
        }
        guard case .standby(let standby) = state, standby.hasAsked else { return nil }
        return standby.received
    }

    /// Whether the source was restored without a new timeline, and has since written past this standby.
    func isOvertaken(by source: ReplicationSource) async -> Bool {
        guard let control = try? await files().control(), control.timeline == source.timeline,
            case .standby(let standby)? = try? probe(), let replayed = standby.replayed
        else { return false }
        let contradicts = try? source.contradicts(
            replayed: replayed,
            after: control.redo,
            segmentBytes: control.segmentBytes,
            within: Self.timeLimit
        )
        return contradicts == true
    }

    private func requireNothingLost(by primary: ReplicationSource) async throws(PortError) {
        guard case .standby(let standby)? = try? probe(),
            let source = try? ReplicationSource(at: primary.place, within: Self.timeLimit),
            await isOvertaken(by: source) || source.lacks(writesOf: standby)
        else { return }
        let remedy = "to go on without them: holdfast-agent database rejoin \(name)"
        throw PortError(.rejected, "the source lacks writes that this server has; \(remedy)")
    }

    private var progress: String {
        do throws(PostgresFailure) {
            switch try probe() {
            case .primary: return "it takes writes; was another one started?"
            case .fenced(let fenced): return "it is fenced (\(fenced.reason)); was another one started?"
            case .standby(let standby):
                guard let received = standby.received, let replayed = standby.replayed else {
                    return "it has received nothing yet"
                }
                return "received up to \(received), \(replayed.gap(to: received)) bytes of it not applied yet"
            }
        } catch {
            return error.message
        }
    }

    /// How long one probe may take.
    static let timeLimit = Duration.seconds(10)
    /// A standby tries every 5 s (`wal_retrieve_retry_interval`), and may have an archive to get its WAL from.
    private static let maxReplicationPause = Duration.seconds(10)
    /// The supervisor of the server may be about to start it again.
    private static let maxAbsence = Duration.seconds(30)
    /// Its connections may all be in use for a moment.
    private static let maxRefusalTime = Duration.seconds(15)
    /// A source notices after 60 s that a standby is gone (`wal_sender_timeout`).
    private static let staleConnectionTimeout = Duration.seconds(70)
    /// A fence also asks where the data are, and must not be held up by that.
    private static let shortTimeout = Duration.milliseconds(500)
    private static let maxCheckpoint = Duration.seconds(600)
}

extension ReplicationSource {
    /// A source sends only what is on its disk. If a standby has more, the source was restored since, and may have gone
    /// on differently.
    fileprivate func lacks(writesOf standby: ReplicationState.Standby) -> Bool {
        timeline == standby.timeline && standby.received.map { $0 > end } ?? false
    }
}
