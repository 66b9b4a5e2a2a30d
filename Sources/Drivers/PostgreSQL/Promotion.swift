import Domain

/// Promotes a standby (PostgreSQL 15, 27.2.2 and 9.27.4).
///
/// A server that was not a standby before the request cannot replace another: it lacks the other's writes. A server
/// that received the request and is no longer a standby is done, however often the request is repeated.
package struct Promotion: Sendable {
    /// A server that is not a standby and has taken a write.
    package struct Outcome: Hashable, Sendable {
        /// Where its WAL ends.
        package var position: LogPosition
        package var timeline: Int?
        /// The WAL that it had received from its source; `nil` if it was not a standby.
        package var received: LogPosition?
    }

    /// What it must be before the promotion is requested.
    package enum Subject: Hashable, Sendable {
        /// A standby.
        case standby
        /// A fenced server that was not replaced.
        case fenced
    }

    /// Why a standby does not apply what it has received.
    package enum Obstacle: Hashable, Sendable {
        /// Its replay is paused: by an operator, or because settings are lower than at its source.
        case paused
        /// Its replay makes no progress, for example because sessions block it.
        case heldUp
        /// It is still in recovery some seconds after the request.
        case late
        /// It does not answer.
        case silent
    }

    /// Returns whether the server was restarted, and so has lost the promotion request.
    package typealias Help = @Sendable (Obstacle) async throws(PostgresFailure) -> Bool

    private let subject: Subject
    private let place: String
    private let end: LogPosition?
    private let note: @Sendable () throws(PostgresFailure) -> Void
    private let help: Help?
    private let report: @Sendable (String) -> Void

    /// - Parameters:
    ///   - subject: what the server must be; any other is refused.
    ///   - place: the connection string of the server.
    ///   - end: the end of its source's WAL, if known: the request is delayed until the server has all of it.
    ///   - note: stores the request for later runs, and throws if it is no longer allowed. It is called before each
    ///     request, including repeated ones.
    ///   - help: helps a standby that does not apply what it has received; `nil` if that is not possible.
    ///   - report: receives a line every few seconds that says what is being waited for.
    package init(
        of subject: Subject = .standby,
        at place: String,
        after end: LogPosition? = nil,
        note: @escaping @Sendable () throws(PostgresFailure) -> Void,
        help: Help? = nil,
        report: @escaping @Sendable (String) -> Void
    ) {
        self.subject = subject
        self.place = place
        self.end = end
        self.note = note
        self.help = help
        self.report = report
    }

    /// Runs until it is done. A caller that cannot wait that long ends the process. That leaves nothing half done: the
    /// server completes a requested promotion by itself.
    ///
    /// - Parameter wasRequested: whether this promotion was requested before.
    /// - Returns: the state of the server afterwards.
    /// - Throws: failures that waiting does not fix.
    package func run(wasRequested: Bool) async throws(PostgresFailure) -> Outcome {
        var isRequested = wasRequested
        var (received, replayed) = (LogPosition?.none, LogPosition?.none)
        var requestedAt: ContinuousClock.Instant?
        var reportedAt: ContinuousClock.Instant?
        while true {
            try PostgresFailure.requireCurrentEpoch()
            var status = "waiting for the server to take writes"
            var isPromoting: Bool = false
            do throws(PostgresFailure) {
                switch try probe() {
                case .primary(let primary):
                    guard isRequested else { throw Self.noStandby }
                    try requireWrites()
                    return Outcome(position: primary.end, timeline: primary.timeline, received: received)
                case .standby(let standby):
                    guard subject == .standby else { throw Self.notFenced }
                    // After a restart it reads again what it has, and shows only how far that has come.
                    received = [received, standby.received].compactMap { $0 }.max()
                    if let end, received.map({ $0 < end }) ?? true {
                        status = "waiting for the rest of the source's WAL, up to \(end)"
                    } else if standby.isPaused, try await isRestarted(because: .paused) {
                        requestedAt = nil
                    } else {
                        if requestedAt != nil, standby.isStuck(at: replayed) { _ = try await help?(.heldUp) }
                        if let requestedAt, .now - requestedAt > Self.reportInterval { _ = try await help?(.late) }
                        replayed = standby.replayed
                        // The request also resumes a paused replay.
                        let blocker = requestedAt == nil ? nil : standby.blocker
                        status = blocker ?? standby.progress ?? status
                        isRequested = true
                        let extent: String = received.map { " that has everything up to \($0)" } ?? ""
                        try requestPromotion(againAfter: &requestedAt, "promoting a standby\(extent)")
                        isPromoting = true
                    }
                case .fenced(let fenced):
                    guard subject == .fenced else { throw fenced.refusal }
                    isRequested = true
                    try requestPromotion(againAfter: &requestedAt, "removing the fence of \(fenced.reason)")
                    isPromoting = true
                }
            } catch {
                guard error.isTransient else { throw error }
                status = "waiting for the server: \(error.message)"
                if error.kind == .unreachable, Self.isTime(since: reportedAt, for: Self.reportInterval),
                    try await isRestarted(because: .silent)
                {
                    requestedAt = nil
                }
            }
            if Self.isTime(since: reportedAt, for: Self.reportInterval) {
                report(status)
                reportedAt = .now
            }
            let nextProbe: ContinuousClock.Instant = .now + Self.probeInterval
            if isPromoting, await leavesRecovery(before: nextProbe) { continue }
            try? await Task.sleep(until: nextProbe)
        }
    }

    /// Clients wait for this moment, so it is polled on one connection: a full probe is too expensive for that, and `pg_promote`
    /// itself checks only every 100 ms.
    private func leavesRecovery(before deadline: ContinuousClock.Instant) async -> Bool {
        guard let connection = try? PostgresConnection(place, until: .now + Self.timeLimit, isUrgent: true) else {
            return false
        }
        while let row = try? connection.simpleQuery("SELECT pg_is_in_recovery() AS standby").first {
            guard row.flag("standby") else { return true }
            guard .now < deadline else { break }
            try? await Task.sleep(for: Self.recoveryPollInterval)
        }
        return false
    }

    /// A server that would shut down when it is promoted is restarted first.
    private func isRestarted(because obstacle: Obstacle) async throws(PostgresFailure) -> Bool {
        guard subject == .standby, let help else { return false }
        try note()
        return try await help(obstacle)
    }

    /// The result of an earlier run: `nil` if the server is still a standby. Otherwise it takes a write, like that of
    /// the check `postgres`.
    ///
    /// - Throws: why that is unknown.
    package func outcome() throws(PostgresFailure) -> Outcome? {
        guard case .primary(let primary) = try probe() else { return nil }
        try requireWrites()
        return Outcome(position: primary.end, timeline: primary.timeline)
    }

    private func probe() throws(PostgresFailure) -> ReplicationState {
        try ReplicationState(of: place, within: Self.timeLimit)
    }

    /// A restarted server has lost the request.
    private func requestPromotion(
        againAfter last: inout ContinuousClock.Instant?,
        _ introduction: String
    ) throws(PostgresFailure) {
        guard Self.isTime(since: last, for: Self.requestInterval) else { return }
        try note()
        if last == nil { report(introduction) }
        last = .now
        // The server stops receiving at once, and accepts writes when it has applied everything that it has.
        let connection = try PostgresConnection(place, until: .now + Self.timeLimit, isUrgent: true)
        do throws(PostgresFailure) { _ = try connection.simpleQuery("SELECT pg_promote(wait => false)") } catch {
            switch error.kind {
            // It was promoted since the last probe.
            case .refused(state: Self.notInPrerequisiteState): return
            case .refused(state: Self.insufficientPrivilege):
                throw PostgresFailure(error.kind, ReplicationState.Standby.missingRight)
            case .refused, .unusable, .notAsked, .unreachable, .late, .unfit: throw error
            }
        }
    }

    private func requireWrites() throws(PostgresFailure) {
        let state = try ServerState(of: place, writes: true, within: Self.timeLimit)
        guard state.writing == nil else { return }
        throw PostgresFailure(
            .unfit,
            "the server follows no other, but takes no writes: default_transaction_read_only is on"
        )
    }

    private static func isTime(since last: ContinuousClock.Instant?, for pause: Duration) -> Bool {
        last.map { .now - $0 >= pause } ?? true
    }

    private static var noStandby: PostgresFailure {
        let message = """
            the server is not a standby, and takes writes already. If another server is the primary, this one lacks its \
            writes: rejoin it to that one
            """
        return PostgresFailure(.unfit, message)
    }

    private static var notFenced: PostgresFailure {
        PostgresFailure(
            .unfit,
            "the server was not fenced, but is a standby: use postgres.promote to have it take writes"
        )
    }

    /// How long one probe may take.
    private static var timeLimit: Duration { .seconds(10) }
    private static var requestInterval: Duration { .seconds(10) }
    private static var reportInterval: Duration { .seconds(2) }
    private static var probeInterval: Duration { .milliseconds(100) }
    private static var recoveryPollInterval: Duration { .milliseconds(3) }
    private static var notInPrerequisiteState: String { "55000" }
    private static var insufficientPrivilege: String { "42501" }
}

extension ReplicationState.Fenced {
    fileprivate var refusal: PostgresFailure {
        let message =
            "the server is fenced (\(reason)) and is not a standby: first rejoin it to the server that takes writes"
        return PostgresFailure(.unfit, message)
    }
}

extension ReplicationState.Standby {
    /// What to do where the agents' role may not promote it. Rights to functions are those of one database.
    package static let missingRight = """
        the agents' role may not promote it: on the primary, in the same database, GRANT EXECUTE ON FUNCTION \
        pg_promote(boolean, integer) TO that role
        """

    /// Whether it has applied nothing since it was seen at that position, although it has more.
    fileprivate func isStuck(at position: LogPosition?) -> Bool {
        guard let position, let replayed, let received else { return false }
        return replayed == position && replayed < received
    }

    fileprivate var progress: String? {
        guard let received, let replayed, replayed < received else { return nil }
        return "replaying the received WAL: \(replayed.gap(to: received)) bytes left"
    }
}

/// What can keep a standby from applying the WAL that it has received.
package struct ReplayObstacles: Hashable, Sendable {
    /// The sessions that its replay waits for, by the process ids that the server knows.
    package let sessions: [Int32]
    /// The settings in force that need a restart, by name: some must not be lower than at its source.
    package let settings: [String: Int]

    /// - Parameters:
    ///   - place: the connection string.
    ///   - limit: how long the whole probe may take.
    /// - Throws: why they are unknown.
    package init(of place: String, within limit: Duration) throws(PostgresFailure) {
        let connection = try PostgresConnection(place, until: .now + limit)
        sessions = try connection.simpleQuery(Self.sessionsQuery).compactMap { row in
            row.number("pid").flatMap { Int32(exactly: $0) }
        }
        settings = try connection.settings(Self.settingsQuery)
    }

    /// The replay waits for locks on what it changes, for snapshots that still need what it removes, or for pages that are in use. A
    /// snapshot taken while it waits needs nothing of that, so only older ones count (PostgreSQL 15, 27.4.2).
    private static let sessionsQuery = """
        SELECT session.pid FROM pg_stat_activity AS session, pg_stat_activity AS replay, pg_stat_activity AS own
        WHERE session.backend_type = 'client backend' AND replay.backend_type = 'startup' AND own.pid = pg_backend_pid()
            AND session.pid <> own.pid AND CASE
                WHEN replay.wait_event_type = 'Lock' THEN EXISTS (SELECT FROM pg_locks AS wanted
                    JOIN pg_locks AS held USING (locktype, database, relation)
                    WHERE wanted.pid = replay.pid AND NOT wanted.granted AND held.pid = session.pid AND held.granted)
                WHEN replay.wait_event = 'RecoveryConflictSnapshot' THEN age(session.backend_xmin) > age(own.backend_xmin)
                ELSE session.xact_start IS NOT NULL
                    AND (replay.wait_event_type LIKE 'Buffer%' OR replay.wait_event LIKE 'RecoveryConflict%') END
        """

    private static let settingsQuery =
        "SELECT name, setting FROM pg_settings WHERE context = 'postmaster' AND vartype = 'integer'"
}
