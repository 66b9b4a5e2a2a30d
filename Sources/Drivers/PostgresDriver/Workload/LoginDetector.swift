import Domain
import PostgreSQL

/// A failed login of a role that exists, or that had sessions.
struct RefusedLogin: Sendable {
    let role: String
    let entry: LogEntry
}

/// Finds clients that can no longer connect, because their logins are refused or no connection is left.
struct LoginDetector: Sendable {
    private struct Role: Sendable {
        var seenAt: Instant
        /// How many sessions it had before the refusals began.
        var sessions: Int = 0
        var refusals: Streak?
        var example: LogEntry?
        var followsReload: Bool = false
    }

    /// The roles that were working.
    private var roles: [String: Role] = [:]
    /// By the description of each limit that is reached.
    private var limits: [String: (reached: Streak, refusals: Streak?)] = [:]
    private var fullServer: Streak?
    private var firstReading: Instant?
    /// The roles that have been refused since about the first reading, so that none of their sessions was ever seen.
    private var lockedOut: [String: Role] = [:]

    /// - Parameters:
    ///   - log: new entries.
    ///   - known: the last sample before them.
    /// - Returns: the refusals, without those of agents and standbys.
    func refusals(in log: [LogEntry], after known: WorkloadSample) -> [RefusedLogin] {
        log.compactMap { entry in
            guard entry.mayBeRefusedLogin, !known.sessions.contains(where: { $0.pid == entry.pid }) else { return nil }
            let names: [String] = entry.role.map { [$0] } ?? entry.quotedNames
            let role: String? = names.first { name in
                let isOwn: Bool = name == known.observer.role || known.replicationRoles.contains(name)
                return roles[name] != nil || known.roles[name] != nil && !isOwn
            }
            return role.map { RefusedLogin(role: $0, entry: entry) }
        }
    }

    mutating func problems(in interval: SampleInterval, refusals: [RefusedLogin], writes: FailedWriteDetector)
        -> [WorkloadProblem]
    {
        let (sample, now): (WorkloadSample, Instant) = (interval.sample, interval.end)
        let pools: [String: [WorkloadSample.Pool]] = Dictionary(grouping: sample.pools, by: \.client.role)
        // Short sessions are rarely sampled, so their absence would prove nothing.
        for (name, own) in pools
        where own.contains(where: { $0.oldestAge > .seconds(2) }) && roles.count < Self.maxRoles {
            // `pg_rewind` has an ordinary session. An application whose role may also replicate is known by its writes.
            if roles[name] == nil, sample.replicationRoles.contains(name),
                !writes.writers.keys.contains(where: { $0.role == name })
            {
                continue
            }
            roles[name, default: Role(seenAt: now)].seenAt = now
        }
        count(refusals, at: now)
        var problems: [WorkloadProblem] = lockouts(in: interval, refusals: refusals, writes: writes)
        for (name, var role) in roles.sorted(by: { $0.key < $1.key }) {
            defer { roles[name] = role }
            let own: [WorkloadSample.Pool] = pools[name] ?? []
            let sessions: Int = own.reduce(0) { $0 + $1.count }
            if own.contains(where: { $0.newestAge < interval.length }) { role.refusals = nil }
            guard let streak = role.refusals else {
                if sessions > 0 { role.sessions = sessions }
                continue
            }
            if streak.since == now { role.followsReload = sample.reloadedAgo.map { $0 < .seconds(15) } ?? false }
            // Anyone can try the role's name. Its real clients are affected if they have lost sessions, or a rule has changed.
            let isServed: Bool = sessions >= role.sessions || own.contains { $0.idleFor < Streak.outageDelay }
            guard !isServed || role.followsReload || sample.roles[name] == 0 else { continue }
            problems += Self.problem(of: role, named: name)
        }
        let free: Int = sample.connectionLimit - sample.connections { _ in true }
        // An agent may get the connection that another has just closed.
        let isRefusing: Bool = free <= Self.agentConnections && interval.log.contains(where: \.mayBeRefusedLogin)
        if free > Self.agentConnections { fullServer = nil }
        fullServer.record(free <= 0 || isRefusing ? 1 : 0, at: now)
        return fullServerProblem(sample, holders: []) + limitProblems(in: interval, writes: writes) + problems
    }

    /// For a reading in which the server has refused the agent too.
    mutating func problems(
        in reading: WorkloadReading,
        refusedWith failure: PostgresFailure,
        after known: WorkloadSample?,
        at now: Instant
    ) -> [WorkloadProblem] {
        let answer = LogEntry(severity: .fatal, message: String(failure.message.split(separator: ":  ").last ?? ""))
        // The limit of the agent's own role or database is named, and matters only if clients share that database.
        if failure.hasNoConnectionLeft, answer.quotedNames.allSatisfy({ $0.hasPrefix("pg_") }) {
            fullServer.record(1, at: now)
            return fullServerProblem(known, holders: reading.connectionHolders)
        }
        if failure.hasNoConnectionLeft, let known, answer.quotedNames == [known.observer.database],
            known.connections(where: { $0.database == known.observer.database }) > 0
        {
            fullServer.record(1, at: now)
            return fullServerProblem(known, holders: reading.connectionHolders, database: known.observer.database)
        }
        let refused: [RefusedLogin] = known.map { refusals(in: reading.log, after: $0) } ?? []
        count(refused, at: now)
        return roles.sorted { $0.key < $1.key }.flatMap { Self.problem(of: $0.value, named: $0.key) }
    }

    /// A bad rule often takes effect with a reboot or a promotion, when there is no history to compare with.
    private mutating func lockouts(in interval: SampleInterval, refusals: [RefusedLogin], writes: FailedWriteDetector)
        -> [WorkloadProblem]
    {
        let (sample, now, start): (WorkloadSample, Instant, Instant) = (
            interval.sample, interval.end, firstReading ?? interval.end
        )
        firstReading = start
        // Scanners try the one name that every server has.
        let byRole: [String: [RefusedLogin]] = Dictionary(grouping: refusals, by: \.role).filter {
            $0.key != "postgres"
        }
        for name in byRole.keys where now - start < Self.startupTime && lockedOut[name] == nil {
            lockedOut[name] = Role(seenAt: now)
        }
        for (name, var role) in lockedOut {
            role.refusals.record(byRole[name]?.count ?? 0, at: now)
            role.example = byRole[name]?.last?.entry ?? role.example
            // Beside a working client, it is more likely a forgotten one.
            let isInUse: Bool = (role.example?.database.map { [$0] } ?? Array(sample.databases.keys)).contains { used in
                writes.continues(in: used, after: start) || sample.pools.contains { $0.client.database == used }
            }
            lockedOut[name] = isInUse || role.refusals == nil || roles[name] != nil ? nil : role
        }
        return lockedOut.sorted { $0.key < $1.key }.flatMap { Self.problem(of: $0.value, named: $0.key) }
    }

    private mutating func count(_ refusals: [RefusedLogin], at now: Instant) {
        let byRole: [String: [RefusedLogin]] = Dictionary(grouping: refusals, by: \.role)
        for (name, var role) in roles {
            role.refusals.record(byRole[name]?.count ?? 0, at: now)
            role.example = byRole[name]?.last?.entry ?? role.example
            roles[name] = role.refusals != nil || now - role.seenAt < Self.roleRetention ? role : nil
        }
    }

    private static func problem(of role: Role, named name: String) -> [WorkloadProblem] {
        guard let streak = role.refusals, streak.count > 1 else { return [] }
        let fact: String = "role \(name) has been refused \(streak.count) times since its last login"
        return [
            WorkloadProblem(
                kind: .logins,
                impact: streak.isPersistent ? .outage : .context,
                facts: [fact],
                entry: role.example
            )
        ]
    }

    private func fullServerProblem(_ sample: WorkloadSample?, holders: [String], database: String? = nil)
        -> [WorkloadProblem]
    {
        guard let fullServer else { return [] }
        let limit: String = sample.map { " (\($0.connectionLimit) without reserved slots)" } ?? ""
        let sampled: [String] = sample?.pools.prefix(3).map { "last sample: \($0.text)" } ?? []
        let fact: String =
            database.map { "database \($0) has reached its CONNECTION LIMIT" }
            ?? "the server has reached max_connections\(limit)"
        let facts: [String] = [fact] + holders + sampled
        return [WorkloadProblem(kind: .connections, impact: fullServer.isPersistent ? .outage : .context, facts: facts)]
    }

    /// A pool that is exactly as large as its limit is healthy, so a client must also be refused or missing.
    private mutating func limitProblems(in interval: SampleInterval, writes: FailedWriteDetector) -> [WorkloadProblem] {
        let (sample, now): (WorkloadSample, Instant) = (interval.sample, interval.end)
        let earlier: [String: (reached: Streak, refusals: Streak?)] = limits
        let refused: [LogEntry] = interval.log.filter(\.mayBeRefusedLogin)
        var problems: [WorkloadProblem] = []
        limits = [:]
        func judge(_ noun: String, _ name: String, limit: Int, by field: KeyPath<WorkloadSample.Client, String>) {
            guard limit >= 0, sample.connections(where: { $0[keyPath: field] == name }) >= limit else { return }
            let fact: String =
                limit > 0
                ? "\(noun) \(name) has reached its CONNECTION LIMIT of \(limit)"
                : "\(noun) \(name) allows no logins: check \(noun == "role" ? "LOGIN, VALID UNTIL" : "ALLOW_CONNECTIONS") and CONNECTION LIMIT"
            let reached = Streak(earlier[fact]?.reached, at: now)
            let writers: [WorkloadSample.Client] = writes.writers.keys.filter { $0[keyPath: field] == name }
            // A wrong password comes with a detail.
            let own: [LogEntry] = refused.filter {
                $0.detail == nil && $0.quotedNames == [name] && $0.role != sample.observer.role
            }
            var refusals: Streak? = earlier[fact]?.refusals
            refusals.record(limit > 0 || !writers.isEmpty ? own.count : 0, at: now)
            limits[fact] = (reached, refusals)
            let hasLostWriter: Bool =
                !interval.hasLog && reached.isLasting
                && writers.contains { writer in
                    sample.connections { $0 == writer } == 0
                        && writes.hasStopped(writer.database, around: reached.since, now: now)
                }
            guard hasLostWriter || refusals != nil else { return }
            problems.append(
                WorkloadProblem(
                    kind: limit > 0 ? .connections : .logins,
                    impact: hasLostWriter || refusals?.isPersistent == true ? .outage : .context,
                    facts: [fact] + sample.pools.filter { $0.client[keyPath: field] == name }.prefix(3).map(\.text)
                )
            )
        }
        for (name, limit) in sample.roles.sorted(by: { $0.key < $1.key }) {
            judge("role", name, limit: limit, by: \.role)
        }
        for (name, database) in sample.databases.sorted(by: { $0.key < $1.key }) {
            judge("database", name, limit: database.connectionLimit ?? -1, by: \.database)
        }
        return problems
    }

    private static let roleRetention: Duration = .seconds(600)
    /// Within it, an application that starts with its host has tried to connect.
    private static let startupTime: Duration = .seconds(120)
    private static let maxRoles: Int = 1000
    /// As many as the agents of a region use at once.
    private static let agentConnections: Int = 4
}
