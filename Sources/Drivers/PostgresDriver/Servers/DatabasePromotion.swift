import Driver
import AgentFile
import AgentState
import Domain
import Ports
import PostgreSQL

/// Promotes the standby of this host, and prints its results as hooks do.
package struct DatabasePromotion: DatabaseWork {
    private let promotion: Promotion
    /// `nil` if agent.yaml does not say how to restart the server.
    private let preparation: StandbyPreparation?
    /// For a rollback, where agent.yaml says how to restart the server.
    private let oldPrimary: ServerOperation?
    private let request: PromotionRequest
    private let place: String
    private let address: String?
    private let end: LogPosition?
    private let source: String?
    private let context: StepContext

    /// `end` is the end of its source's WAL, where that is known: the standby first waits until it has everything.
    ///
    /// - Throws: ``PortError/Code/rejected`` when its connection string cannot be read.
    package init(of database: ConfiguredDatabase, after end: LogPosition?, context: StepContext) throws(PortError) {
        let place: String = try database.place()
        let request = PromotionRequest(database.name, context)
        // When a region is lost, its writes end with its lease, regardless of what the server reports. A spare's source
        // is under the same lease.
        let isPlanned = end != nil || context.origin?.isInPlace == true
        let source: String? = isPlanned ? database.source : nil
        let files = database.definition.server.map { ServerFiles($0, context: context) }
        let limit: PromotionLimit? = PromotionLimit(database.environment)
        let note: @Sendable () throws(PostgresFailure) -> Void = { () throws(PostgresFailure) in
            if let source { try Self.requireFenced(source, of: place) }
            if !request.wasMade { try limit?.requireMet(by: place) }
            do throws(PortError) {
                try files?.requireDiskSpaceForTimeline()
                try request.note()
            } catch { throw PostgresFailure(.unfit, error.message) }
            // After the note, so that a retry accepts a promotion by hand.
            if let source, end == nil { try Self.requireMostAdvanced(among: source, at: place, named: database.name) }
        }
        let preparation = files.map { StandbyPreparation($0, at: place) }
        promotion = Promotion(at: place, after: end, note: note, help: preparation?.help, report: context.print)
        self.preparation = preparation
        oldPrimary = request.isRollback && files != nil ? try ServerOperation(on: database, context: context) : nil
        self.request = request
        self.place = place
        address = database.definition.address
        self.end = end
        self.source = source
        self.context = context
    }

    /// - Throws: ``PortError/Code/rejected``, with the reason why the server does not accept writes, and will not.
    package func run() async throws(PortError) {
        if let oldPrimary { try await DatabaseUnfence(oldPrimary, isAlone: true).restoreOldPrimary() }
        try await rejecting {
            let wasRequested = request.wasMade || request.isRollback ? true : try await waitForCurrentPrimary()
            report(try await promotion.run(wasRequested: wasRequested))
        }
        context.output("summary", await preparation?.summary)
    }

    /// Whether it is done; `nil` if that is unknown. Without a recorded request it counts as not done, unless an
    /// operator asks manually.
    package func isDone() async -> Bool? {
        await context.inspect {
            let isFenced = (try? oldPrimary?.files().fence) != nil
            guard request.acceptsPrimary || isCurrentPrimary == true, !isFenced, let outcome = try promotion.outcome()
            else {
                let role = try? ReplicationState(of: place, within: Self.shortTimeout).role
                context.print("not done: \(role ?? "the server does not answer")")
                return false
            }
            report(outcome)
            return true
        }
    }

    /// Waits until the other servers show whether this one is the primary: one that was just fenced may still be
    /// starting.
    private func waitForCurrentPrimary() async throws(PostgresFailure) -> Bool {
        try await context.poll(.server) { () async throws(PostgresFailure) -> Polled<Bool> in
            if let isCurrentPrimary { return .done(isCurrentPrimary) }
            return .pending("waiting for the other servers, to learn whether one of them is the primary")
        }
    }

    /// Whether it was promoted under the same epoch in place of the server that is fenced now, and no other was
    /// promoted since; `nil` while another server does not answer.
    private var isCurrentPrimary: Bool? {
        guard let end, let source, request.wasMadeInEpoch,
            case .primary(let own)? = try? ReplicationState(of: place, within: Self.shortTimeout), own.end >= end,
            let timeline = own.timeline, let others = try? ConnectionString(source).servers
        else { return false }
        var isCertain = true
        for other in others {
            guard let state = try? ReplicationState(of: other.text, within: Self.shortTimeout),
                let latest = state.timeline
            else {
                isCertain = false
                continue
            }
            // Two servers that were promoted independently may have the same one.
            guard latest < timeline || latest == timeline && state.hasNothingOfItsOwn else { return false }
        }
        return isCertain ? true : nil
    }

    /// `at_least` is the output of a fence. If that fenced another server than this one's source, the source still
    /// accepts writes, which would be lost.
    private static func requireFenced(_ source: String, of place: String) throws(PostgresFailure) {
        for other in try ConnectionString(source).servers {
            guard case .primary(let primary)? = try? ReplicationState(of: other.text, within: shortTimeout),
                case .standby(let standby)? = try? ReplicationState(of: place, within: shortTimeout),
                // A server on an earlier timeline was replaced, and is not fenced yet.
                primary.timeline ?? 0 >= standby.timeline ?? 0
            else { continue }
            let message = "the standby is not promoted: its source still takes writes; fence the source first"
            throw PostgresFailure(.unfit, message)
        }
    }

    /// Without `at_least` a spare is promoted with what it has. Another standby may have confirmed writes that it lacks.
    private static func requireMostAdvanced(
        among others: String,
        at place: String,
        named name: DatabaseName
    ) throws(PostgresFailure) {
        for other in try ConnectionString(others).servers {
            guard case .standby(let ahead)? = try? ReplicationState(of: other.text, within: shortTimeout),
                case .standby(let own)? = try? ReplicationState(of: place, within: shortTimeout),
                own.system == ahead.system, let end = ahead.received, let received = own.received, end > received
            else { continue }
            let message = """
                the standby is not promoted: another standby has \(received.gap(to: end)) bytes of WAL that it lacks; abort, and \
                fail over to that one, or give those writes up: holdfast-agent database promote \(name), then retry
                """
            // One that is connected may still catch up.
            throw PostgresFailure(own.isReceiving ? .late : .unfit, message)
        }
    }

    /// A source that was stopped may not even refuse the connection.
    private static let shortTimeout = Duration.seconds(3)

    private func report(_ outcome: Promotion.Outcome) {
        context.output("received", outcome.received)
        context.output("timeline", outcome.timeline)
        context.output("lsn", outcome.position)
        context.output("address", address)
        let place = outcome.timeline.map { " on timeline \($0)" } ?? ""
        context.print("takes writes\(place), WAL at \(outcome.position)")
    }
}

/// Lets a standby that is to take over apply everything that it has received. Customers wait for it.
actor StandbyPreparation {
    private let files: ServerFiles
    /// The connection string of the server.
    private let place: String
    /// The settings that were lower than at the source, with both values.
    private var raised: [String] = []
    private var endedSessions = 0

    init(_ files: ServerFiles, at place: String) {
        self.files = files
        self.place = place
    }

    /// What was done; `nil` if nothing was needed.
    var summary: String? {
        let settings = raised.isEmpty ? [] : ["restarted the standby to raise \(raised.joined(separator: ", "))"]
        let sessions = endedSessions == 0 ? [] : [Self.message(ofEnding: endedSessions)]
        return settings.isEmpty && sessions.isEmpty ? nil : (settings + sessions).joined(separator: "; ")
    }

    /// - Returns: whether the server was started again.
    func help(_ obstacle: Promotion.Obstacle) async throws(PostgresFailure) -> Bool {
        do throws(PortError) {
            switch obstacle {
            case .paused: return try await raiseSettings()
            case .heldUp:
                endSessions()
                return false
            case .late:
                for type in ServerProcesses(data: files.data).resumeRecovery() {
                    files.report("resumed the suspended \(type) process, which held up the promotion")
                }
                return false
            case .silent: return try await startAgain()
            }
        } catch {
            throw PostgresFailure(error.code == .unavailable ? .late : .unfit, error.message)
        }
    }

    /// A standby pauses when its source has raised settings that it has not, and shuts down when it is promoted like that
    /// (PostgreSQL 15, 27.4.3).
    private func raiseSettings() async throws(PortError) -> Bool {
        guard let least = try? await files.control().minSettings,
            let own = try? ReplayObstacles(of: place, within: ServerOperation.timeLimit).settings
        else { return false }
        let isLower = least.contains { name, value in own[name].map { $0 < value } ?? false }
        if isLower { try await restart(with: least) }
        return isLower
    }

    /// It may have shut down for that reason, or an earlier run was interrupted. Any other server stays as it is.
    private func startAgain() async throws(PortError) -> Bool {
        guard (try? await files.isRunning()) == false, let control = try? await files.control(),
            try files.isStandby(control), try !files.isFenced
        else { return false }
        try await restart(with: control.minSettings)
        return true
    }

    private func restart(with settings: [String: Int]) async throws(PortError) {
        let lock = try await files.lock()
        raised += try await files.raiseSettings(to: settings)
        try await files.restart()
        await files.unlock(lock)
    }

    /// A new `max_standby_streaming_delay` would not help: the replay rereads its settings only when it continues.
    private func endSessions() {
        guard let sessions = try? ReplayObstacles(of: place, within: ServerOperation.timeLimit).sessions,
            !sessions.isEmpty
        else { return }
        let count = ServerProcesses(data: files.data).end(sessions: sessions)
        endedSessions += count
        if count > 0 { files.report(Self.message(ofEnding: count)) }
    }

    private static func message(ofEnding count: Int) -> String {
        "ended \(count == 1 ? "1 session" : "\(count) sessions") that held up the replay"
    }
}
