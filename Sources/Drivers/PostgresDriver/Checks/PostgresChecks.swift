import Driver
import AgentFile
import Domain
import Host
import PostgreSQL

/// The checks `postgres` and `postgres.replication` over SQL, for any PostgreSQL server that the agent can log in to.
package struct PostgresChecks: Sendable {
    fileprivate let database: ConfiguredDatabase
    private let sampler: ReplicationSampler
    private let audit: ConfigurationAudit
    fileprivate let workload: WorkloadWatch
    /// A managed service archives WAL by itself, and promotes with its own privileges.
    private var isManaged: Bool { database.definition.isManaged }

    /// Patroni promotes, and sets the slots and synchronous standbys, by itself.
    private var hasClusterManager: Bool { database.definition.patroni != nil }

    package init(_ database: ConfiguredDatabase) {
        self.database = database
        sampler = ReplicationSampler(database)
        audit = ConfigurationAudit(database)
        workload = WorkloadWatch(database)
    }

    /// Whether a server responds and accepts writes, and how close it is to its limits.
    package func observeServer(for check: AssignedCheck) async -> Observation {
        let writes = check.with["writes"] != .flag(false)
        let limit = check.timeout
        return await observe { place throws(PostgresFailure) in
            try ServerState(trying: place, writes: writes, within: limit)
        } judge: { state, took in
            self.sampler.countTestWrite(state)
            return self.judge(state, by: check, took)
        }
    }

    /// How far a standby is behind, and whether a primary's standbys follow it.
    package func observeReplication(for check: AssignedCheck) async -> Observation {
        let limit = check.timeout
        let start: ContinuousClock.Instant = .now
        let seen: Observation = await observe { place throws(PostgresFailure) in
            try ReplicationState(of: place, within: limit)
        } judge: { state, took in
            switch state {
            case .primary(let primary):
                var observation: Observation = primary.observation(took, testWrites: self.sampler.testWrites)
                observation.addLineage(
                    system: primary.system,
                    directory: self.sampler.localDirectory(primary.directory)
                )
                return self.adding(primary.archive, to: observation)
            case .standby(let standby):
                var observation: Observation = self.judge(standby, by: check, took)
                observation.addLineage(
                    system: standby.system,
                    directory: self.sampler.localDirectory(standby.directory)
                )
                if standby.needsStandby, !self.isManaged, !self.hasClusterManager {
                    observation.findings = [self.synchronousFinding(in: check.subject)]
                }
                return self.adding(standby.archive, to: observation)
            case .fenced(let fenced): return fenced.observation(took)
            }
        }
        if !seen.figures.isEmpty { await audit.catchUp(within: limit * 0.7 - (.now - start)) }
        return audit.annotate(seen, in: check.subject)
    }

    private func synchronousFinding(in region: RegionID) -> RecoveryFinding {
        RecoveryFinding(
            .serverMisconfigured,
            "\(database.name).synchronous_standby_names",
            "once promoted, database \(database.name) in \(region) acknowledges no commit until it has a standby",
            remedy: "clear synchronous_standby_names there, unless another standby will follow it"
        )
    }

    private func adding(_ archive: ArchiveSettings, to seen: Observation) -> Observation {
        guard !isManaged else { return seen }
        var observation = seen
        let state = sampler.archiving(by: archive)
        observation.figures[ReplicationFigure.archiving.rawValue] = Double(state.rawValue)
        return observation
    }

    private func observe<State: Sendable>(
        _ work: @escaping @Sendable (String) throws(PostgresFailure) -> State,
        judge: (State, Duration) -> Observation
    ) async -> Observation {
        let start = ContinuousClock.now
        let seen = await database.probe(work)
        let took = ContinuousClock.now - start
        switch seen {
        case .success(let state): return judge(state, took)
        case .failure(let failure):
            // The server is alive. Connected clients are served, and other new clients would get no connection either.
            if failure.hasNoConnectionLeft {
                var observation = Observation(outcome: .passed, summary: "", took: took)
                observation.serverFault = .blocked
                return observation.warning("no connection is left for others: \(failure.message)")
            }
            guard !failure.isOurs else { return Observation(outcome: .notRun, summary: failure.message, took: took) }
            let stopped = sampler.commandToStart.map {
                let cause: String? = sampler.obstacleToStart.map { ", and \($0)" }
                return "its server does not run\(cause ?? ""); on its host: \($0)"
            }
            return Observation(outcome: .failed, summary: stopped ?? failure.message, took: took)
        }
    }

    private func judge(_ state: ServerState, by check: AssignedCheck, _ took: Duration) -> Observation {
        let problems = state.problems(by: check)
        let (outcome, summary): (Observation.Outcome, String) =
            if !problems.isEmpty {
                (.failed, problems.joined(separator: "; "))
            } else if let unknown = state.unknown(to: check) {
                (.notRun, unknown)
            } else {
                (.passed, state.warning(by: check) ?? state.summary)
            }
        var observation = Observation(outcome: outcome, summary: summary, took: took, figures: state.figures)
        if outcome == .passed, let contention = state.contention {
            observation.serverFault = .blocked
            observation.summary += "; \(contention)"
        }
        return observation
    }

    private func judge(_ standby: ReplicationState.Standby, by check: AssignedCheck, _ took: Duration) -> Observation {
        let (lag, timeline) = sampler.lag(of: standby, probeTook: took)
        let stop = sampler.stoppedStream(of: standby)
        // The lag that was seen counts even if its replay is blocked.
        let figures: [String: Double] = standby.figures(timeline, lag, isStopped: stop != nil)
        if let blocker = standby.blocker, lag == nil || !sampler.mayPrepare {
            let (outcome, mark): (Observation.Outcome, String) =
                sampler.mayPrepare ? (.passed, "warning: ") : (.failed, "it cannot be promoted: ")
            return Observation(outcome: outcome, summary: mark + blocker, took: took, figures: figures)
        }
        guard let lag else {
            let summary: String =
                "the standby cannot determine its replication lag" + (stop?.cause.map { "; \($0)" } ?? "")
            return Observation(outcome: .notRun, summary: summary, took: took, figures: figures)
        }
        let isTooOld: Bool = check.isExceeded("fail_above", by: lag.behind)
        let isOld: Bool = check.isExceeded("warn_above", by: lag.behind)
        let problems =
            [standby.blocker, stop?.cause ?? standby.sourceProblem].compactMap { $0 }
            + (hasClusterManager ? [] : standby.slots.compactMap(\.standbyProblem))
            + (standby.mayBePromoted || isManaged || hasClusterManager
                ? [] : ["postgres.promote would fail: \(ReplicationState.Standby.missingRight)"])
        let warning = isOld || standby.receiver == nil || !problems.isEmpty ? "warning: " : ""
        return Observation(
            outcome: isTooOld ? .failed : .passed,
            summary: (isTooOld ? "" : warning) + ([standby.summary(lag)] + problems).joined(separator: "; "),
            took: took,
            figures: figures
        )
    }

    /// Describes the database by a test write. Controllers wait for a changed description when they move its
    /// application, and each change costs a message, so the same state always has the same text.
    package func describe(for application: ApplicationID?) async -> DatabaseDescription {
        var description = DatabaseDescription(name: database.name, application: application)
        let seen = await database.probe { place throws(PostgresFailure) in
            try ServerState(trying: place, writes: true, within: Self.maxWriteTime)
        }
        if sampler.isOnThisHost, !isManaged {
            // A server that refuses the agent's login, or has no free connection, is alive.
            let isUp: Bool =
                if case .failure(let failure) = seen { failure.isOurs || failure.hasNoConnectionLeft } else { true }
            description.member = DatabaseMember(role: .undeclared, isUp: isUp)
        }
        switch seen {
        case .success(let state):
            sampler.countTestWrite(state)
            description.reason = state.refusalOfWrites
            description.takesWrites = description.reason == nil
            if description.reason == nil { description.clients = await workload.activityOfPrimary() }
        case .failure(let failure) where !failure.isOurs:
            (description.takesWrites, description.reason) = (false, failure.message)
            description.startCommand = sampler.commandToStart
        case .failure: break
        }
        return description
    }

    /// Call this every few seconds: the check `postgres.replication` reports what it has found.
    package func diagnoseReplication() async {
        await sampler.diagnoseStream()
        await audit.refresh()
    }

    /// Customers do not wait longer either.
    private static let maxWriteTime = Duration.seconds(5)
}

/// A driver whose checks are those over SQL, unless it has its own.
package protocol SQLCheckedDriver: DatabaseDriver {
    var sql: PostgresChecks { get }
}

extension SQLCheckedDriver {
    package var database: ConfiguredDatabase { sql.database }
    package var definition: DatabaseDefinition { database.definition }
    package var name: DatabaseName { database.name }

    package func observeServer(for check: AssignedCheck) async -> Observation { await sql.observeServer(for: check) }

    package func observeReplication(for check: AssignedCheck) async -> Observation {
        await sql.observeReplication(for: check)
    }

    package func diagnoseReplication() async { await sql.diagnoseReplication() }

    package func symptoms(checkIsFailing: Bool, quotesLogs: Bool, clients: ClientProbe) async -> [Symptom] {
        await sql.workload.symptoms(
            checkIsFailing: checkIsFailing,
            quotesLogs: quotesLogs,
            clients: clients,
            at: SystemTime().instant
        )
    }

    package func describe(for application: ApplicationID?) async -> DatabaseDescription {
        await sql.describe(for: application)
    }
}

extension AssignedCheck {
    func duration(_ name: String) -> Duration? { with[name]?.scalarText.flatMap { Duration(text: $0) } }

    /// False if the check has no such limit.
    package func isExceeded(_ limit: String, by lag: Duration) -> Bool { duration(limit).map { lag > $0 } ?? false }
}

extension ServerState {
    fileprivate var summary: String {
        let role = isStandby ? "standby" : writing == nil ? "primary" : "primary, takes writes"
        return connections.map { "\(role), \($0) of \(maxConnections) connections" } ?? role
    }

    /// Why clients may fail although the probe's write succeeds.
    fileprivate var contention: String? {
        guard !isStandby else { return nil }
        if blockedSessions > 0 { return "sessions wait for locks: see pg_blocking_pids() in pg_stat_activity" }
        return connections ?? 0 > maxConnections ? "only reserved connections are left" : nil
    }

    fileprivate func problems(by check: AssignedCheck) -> [String] {
        var problems: [String] = []
        if let fence {
            problems.append("the server is fenced (\(fence)) and takes no writes: \(ReplicationState.Fenced.remedy)")
        }
        if isReadOnly { problems.append("the server takes no writes: it is read-only") }
        if hasDiskSpace == false { problems.append("the server takes no writes: its disk is full") }
        if let waitingCommits, let longestWait, longestWait > check.duration("latency_above") ?? check.timeout {
            problems.append(
                "\(waitingCommits) commits wait for a synchronous standby, the oldest for \(longestWait.text): reconnect it, or clear synchronous_standby_names"
            )
        }
        if let limit = check.duration("latency_above"), (writing ?? connecting) > limit {
            problems.append(
                writing.map { "a write took \($0.roundedText)" } ?? "a connection took \(connecting.roundedText)"
            )
        }
        return problems
    }

    /// Warnings for operators. They must not cause a working server to be replaced, nor keep a standby from taking over.
    fileprivate func warning(by check: AssignedCheck) -> String? {
        var warnings: [String] = []
        if isDatabaseReadOnly {
            warnings.append(
                "new sessions of this database are read-only: ALTER DATABASE … RESET default_transaction_read_only"
            )
        }
        if let limit = check.with["connections_above"]?.scalarText.flatMap({ Int($0) }), let connections,
            connections * 100 > limit * maxConnections
        {
            warnings.append("\(connections) of \(maxConnections) connections are in use")
        }
        if let limit = check.duration("transaction_above"), let oldest = oldestTransaction, oldest > limit {
            warnings.append("a transaction has been open for \(oldest.roundedText)")
        }
        return warnings.isEmpty ? nil : "warning: " + warnings.joined(separator: "; ")
    }

    /// Why a limit of the check cannot be judged.
    fileprivate func unknown(to check: AssignedCheck) -> String? {
        let needsPrivileges = check.with["connections_above"] != nil || check.with["transaction_above"] != nil
        guard needsPrivileges, connections == nil else { return nil }
        return "the agent's role cannot see other connections: GRANT pg_monitor to it"
    }

    fileprivate var figures: [String: Double] {
        var figures = ["connect_ms": connecting.inMilliseconds, "writable": writing == nil ? 0 : 1]
        figures["write_ms"] = writing?.inMilliseconds
        figures["connections"] = connections.map { Double($0) }
        figures["connections_limit"] = Double(maxConnections)
        figures["waiting_commits"] = waitingCommits.map { Double($0) }
        figures["oldest_transaction_seconds"] = oldestTransaction.map { $0.inMilliseconds / 1000 }
        return figures
    }

    /// Why customers' writes fail; `nil` if they succeed.
    fileprivate var refusalOfWrites: String? {
        if let fence { return "it is fenced (\(fence))" }
        if isStandby { return "it is a standby" + (source.map { " of \($0)" } ?? "") }
        if isReadOnly { return "it is read-only" }
        if hasDiskSpace == false { return "its disk is full" }
        guard lacksSynchronousStandby || longestWait ?? .zero > Self.maxCommitTime else { return nil }
        return "its commits wait for a synchronous standby: start that, or correct synchronous_standby_names"
    }

    private static var maxCommitTime: Duration { .seconds(5) }
}

extension ReplicationState.Slot {
    /// A warning for operators; `nil` if the slot is in use.
    fileprivate var problem: String? {
        let slot = (isLogical ? "logical slot " : "slot ") + name
        if isLost {
            return
                "\(slot) has lost its WAL: its \(isLogical ? "reader has missed changes" : "standby needs a new copy")"
        }
        return isActive ? nil : "\(slot) is idle and keeps \(retainedBytes) bytes"
    }

    /// Slots stay on a replaced server, and keep its WAL although nothing reads it.
    fileprivate var standbyProblem: String? {
        guard !isCopied else { return nil }
        return problem.map { "\($0): run SELECT pg_drop_replication_slot('\(name)') there unless it is still needed" }
    }
}

extension ReplicationState.Primary {
    fileprivate func observation(_ took: Duration, testWrites: Int) -> Observation {
        let problems = slots.compactMap(\.problem)
        let place = timeline.map { " on timeline \($0)" } ?? ""
        let summary = "primary\(place) at \(end), \(standbys) standbys stream"
        var observation = Observation(
            outcome: .passed,
            summary: (problems.isEmpty ? "" : "warning: ") + ([summary] + problems).joined(separator: "; "),
            took: took,
            figures: figures(idleSlots: problems.count, testWrites: testWrites)
        )
        let stranded: [RecoveryFinding] = slots.filter { $0.isLogical && !$0.isCopied }.map {
            RecoveryFinding(
                .replicationStops,
                $0.name,
                "no standby has logical slot \($0.name), so after a move its reader receives nothing",
                remedy: "use a failover slot (PostgreSQL 17 and later), or plan to recreate it"
            )
        }
        observation.findings = stranded.isEmpty ? nil : stranded
        return observation
    }

    private func figures(idleSlots: Int, testWrites: Int) -> [String: Double] {
        var figures = ["standbys": Double(standbys), "idle_slots": Double(idleSlots)]
        figures["retained_bytes"] = Double(slots.map(\.retainedBytes).max() ?? 0)
        figures[ReplicationFigure.end.rawValue] = Double(end.bytes)
        figures[ReplicationFigure.timeline.rawValue] = timeline.map { Double($0) }
        figures[ReplicationFigure.fork.rawValue] = fork.map { Double($0.bytes) }
        figures[ReplicationFigure.transactions.rawValue] = transactions
        figures[ReplicationFigure.testWrites.rawValue] = Double(testWrites)
        figures[ReplicationFigure.synchronous.rawValue] = isSynchronous ? 1 : 0
        return figures
    }
}

extension ReplicationState.Fenced {
    /// Whether another server accepts writes, or is to take them, only the controllers know.
    fileprivate static let remedy = """
        rejoin it to the server that takes writes; if there is none, finish or roll back the move (see holdfast status), or \
        unfence it where no move is open
        """

    /// Like a primary, it follows no other server. This must be visible before a promotion.
    fileprivate func observation(_ took: Duration) -> Observation {
        var figures = [ReplicationFigure.fenced.rawValue: 1.0]
        figures[ReplicationFigure.end.rawValue] = end.map { Double($0.bytes) }
        figures[ReplicationFigure.timeline.rawValue] = timeline.map { Double($0) }
        let place = end.map { " at \($0)" } ?? ""
        return Observation(
            outcome: .passed,
            summary: "warning: fenced (\(reason))\(place), follows no server: \(Self.remedy)",
            took: took,
            figures: figures
        )
    }
}

extension ReplicationState.Standby {
    /// Its position in its source's WAL, so that others can compute what it lacks.
    fileprivate func figures(_ timeline: Int?, _ lag: ReplicationLag?, isStopped: Bool) -> [String: Double] {
        var figures = isStopped ? [ReplicationFigure.stopped.rawValue: 1.0] : [:]
        figures[ReplicationFigure.received.rawValue] = received.map { Double($0.bytes) }
        figures[ReplicationFigure.timeline.rawValue] = [timeline, self.timeline].compactMap(\.self).max().map {
            Double($0)
        }
        if !isPaused, !isDelayed { figures[ReplicationFigure.replayed.rawValue] = replayed.map { Double($0.bytes) } }
        figures[ReplicationFigure.lag.rawValue] = lag.map { $0.behind.inMilliseconds / 1000 }
        figures[ReplicationFigure.gap.rawValue] = lag?.gapBytes.map { Double($0) }
        return figures
    }

    fileprivate func summary(_ lag: ReplicationLag) -> String {
        let gap = lag.gapBytes.map { $0 == 0 ? "" : ", at least \($0) bytes" } ?? ""
        let behind = "at most \(lag.behind.roundedText) behind\(gap)"
        guard let receiver else { return "standby, receives nothing, \(behind)" }
        let timeline = receiver.timeline.map { " on timeline \($0)" } ?? ""
        return "standby, \(receiver.status) from \(receiver.source)\(timeline), \(behind)"
    }

    /// What may be wrong at a source that sends nothing. Only the source knows whether it has the slot.
    fileprivate var sourceProblem: String? {
        guard !isReceiving, let neededSlot else { return nil }
        return """
            if its source is up, it may lack replication slot \(neededSlot): run \
            SELECT pg_create_physical_replication_slot('\(neededSlot)') there
            """
    }
}
