import AgentFile
import Domain
import Driver
import Glibc
import Host
import Ports
import PostgreSQL
import Synchronization

/// Explains why a server of this host does not answer its checks, and restarts a primary that has crashed or hangs, or a standby
/// that has crashed, if the plan asks for that (safety contract, 3.11).
///
/// Checks pass their results through ``annotate(_:of:)``. Each failure makes one ``examine(mayRestart:report:)`` due, which may take
/// longer than a check.
package final class ServerSupervisor: DatabaseSupervisor {
    private struct State {
        var policy = RestartPolicy()
        /// Its faults are not reported: a standby that is down is no reason for a move.
        var standbyPolicy = RestartPolicy()
        var hangs = HangDetector()
        var crashes = CrashLoopDetector()
        /// The check that has it supervised.
        var check: AssignedCheck?
        var isRestartDue: Bool = false
        var isExamining: Bool = false
        /// Whether its postmaster was visible while it answered; `nil` until it has answered.
        var isVisible: Bool?
        /// Whether its last failed check timed out, so that something may be listening.
        var hasTimedOut: Bool = false
        /// Since when an examination has been waiting for its files.
        var readingSince: Instant?
        /// Since when every probe has been refused because it cannot read its files.
        var unreadableSince: Instant?
        var startFailure: String?
        var shutdownWaitsFor: [String] = []
        var restartedAt: Timestamp?
        /// The mark of the halt for which the end of the WAL is to be read.
        var unreadHalt: UInt64?
        var finalWAL: (halt: UInt64, figures: [ReplicationFigure: Double])?
        var flushed: FlushedWAL?
        /// Set while a start would drop commits.
        var walDamage: String?

        /// Its WAL may rightly end elsewhere after a restore, a rejoin or an administrator's work.
        mutating func forgetWAL(ifReleased local: LocalServer) {
            if local.condition == .notPrimary || local.condition == .stopped { (flushed, walDamage) = (nil, nil) }
        }

        /// A wrong path in agent.yaml, or another process namespace, hides a server that runs.
        func canSee(_ local: LocalServer) -> Bool {
            isVisible == true || !local.processes.isEmpty
                || !hasTimedOut && (local.condition != .unreadable || policy.fault != nil)
        }
    }

    package var name: DatabaseName { database.name }
    package var application: ApplicationID { server.application }
    private let server: ServerDefinition
    private let database: ConfiguredDatabase
    private let canRestart: Bool
    private let clock = SystemTime()
    private let state = Mutex(State())

    /// `nil` unless agent.yaml says how to start its server.
    ///
    /// - Parameters:
    ///   - database: the database.
    ///   - fenced: the applications whose fences on this host hold whether or not the server runs.
    package init?(_ database: ConfiguredDatabase, fenced: Set<ApplicationID>) {
        guard let server = database.definition.server else { return nil }
        self.database = database
        self.server = server
        canRestart = fenced.contains(server.application)
    }

    private var files: ServerFiles { ServerFiles(server, within: Self.programTimeout) }

    // MARK: Checks

    package func annotate(_ observation: Observation, of check: AssignedCheck) async -> Observation {
        // Only an answer has figures of its own. The clients of a hung server use up its connections, so that is examined.
        let isExhausted: Bool =
            observation.serverFault == .blocked && observation.figures["writable"] == nil
            && state.withLock { $0.check != nil }
        let hasAnswered: Bool = !observation.figures.isEmpty && !isExhausted
        // A server whose writes hang may still answer other checks.
        if hasAnswered, state.withLock({ $0.check?.check ?? check.check }) == check.check { await noteAnswer() }
        guard state.withLock({ $0.isVisible }) != false else { return observation }
        let isSilent: Bool = observation.outcome == .failed && !hasAnswered
        if isSilent { state.withLock { $0.hasTimedOut = observation.took > check.timeout / 2 } }
        if check.uses.kind?.readsReplication == true {
            if hasAnswered { state.withLock { $0.flushed = FlushedWAL(observation) } }
            return isSilent ? await addingHalt(to: observation) : observation
        }
        return state.withLock { state in
            guard canRestart, check.with[CheckKind.superviseParameter] == .flag(true) else {
                if state.check?.check == check.check, state.check?.application == check.application {
                    state.check = nil
                }
                return observation
            }
            (state.check, state.isRestartDue) = (check, isSilent || isExhausted)
            return adding(state, to: observation, isSilent: isSilent || isExhausted && isDiskHung(state))
        }
    }

    private func noteAnswer() async {
        var isVisible: Bool = state.withLock { $0.isVisible == true }
        if !isVisible { isVisible = await DedicatedThread.run { !ServerProcesses(data: self.files.data).isEmpty } }
        state.withLock { state in
            if state.policy.noteAnswer(at: clock.instant) { state.restartedAt = clock.wall }
            if state.standbyPolicy.noteAnswer(at: clock.instant) { state.restartedAt = clock.wall }
            (state.isVisible, state.hangs, state.startFailure, state.finalWAL) = (isVisible, HangDetector(), nil, nil)
            (state.crashes, state.unreadableSince) = (CrashLoopDetector(), nil)
            if state.walDamage.take() != nil { state.flushed = nil }
        }
    }

    private func adding(_ state: State, to observation: Observation, isSilent: Bool) -> Observation {
        var result: Observation = observation
        result.isSupervised = true
        if let time = state.restartedAt, clock.wall - time < .seconds(86_400) {
            result.notes = [
                "database \(name) crashed or hung, and its agent restarted it at \(time.text): see the server's log"
            ]
        }
        guard isSilent, let fault = isDiskHung(state) ? .lost : state.policy.fault else { return result }
        (result.outcome, result.serverFault) = (.failed, fault)
        result.summary =
            switch fault {
            case .blocked: observation.summary
            case .recovering: "its server is starting, or recovering from a crash or a stall"
            case .lost where isDiskHung(state): "its server does not answer, nor does the disk with its data"
            case .stopped where !state.shutdownWaitsFor.isEmpty:
                "it is shutting down, and waits for these processes: \(state.shutdownWaitsFor.joined(separator: ", "))"
            case .stopped: "it was shut down, so it is not restarted; \(observation.summary)"
            case .lost:
                state.walDamage
                    ?? "its server has failed, and restarting it did not help: \(state.startFailure ?? "it exits again, and its log says why")"
            }
        return result
    }

    private func isDiskHung(_ state: State) -> Bool {
        state.policy.fault != .stopped
            && state.readingSince.map { clock.instant - $0 > HangDetector.minDiskStall } == true
    }

    /// Controllers order these facts by the time of the probe, so they are read again for each.
    private func addingHalt(to observation: Observation) async -> Observation {
        let began: Instant = clock.instant
        let local: LocalServer = await DedicatedThread.run { LocalServer(self.files) }
        var figures: [ReplicationFigure: Double] = local.isStandby ? [.standby: 1] : [:]
        state.withLock { state in
            state.forgetWAL(ifReleased: local)
            guard let mark = local.haltMark, state.canSee(local) else { return }
            if let known = state.finalWAL, known.halt == mark {
                figures = known.figures
            } else if local.processes.isEmpty {
                state.unreadHalt = mark
            }
            figures[.halted] = Double(mark)
        }
        var result: Observation = observation
        if let damage = state.withLock({ $0.walDamage }) { result.summary = damage }
        result.took += clock.instant - began
        for (figure, value) in figures { result.figures[figure.rawValue] = value }
        return result
    }

    // MARK: Recovery

    package var isDue: Bool { state.withLock { !$0.isExamining && ($0.isRestartDue || $0.unreadHalt != nil) } }

    package func examine(mayRestart: @Sendable () -> Bool, report: @Sendable (String) -> Void) async {
        guard !state.withLock({ exchange(&$0.isExamining, with: true) }) else { return }
        defer { state.withLock { $0.isExamining = false } }
        if let check = state.withLock({ exchange(&$0.isRestartDue, with: false) ? $0.check : nil }) {
            await recover(by: check, mayRestart: mayRestart, report: report)
        }
        // Reading the WAL must not delay a restart.
        let halt: UInt64? = state.withLock { state in
            let halt: UInt64? = state.unreadHalt.take()
            return state.check != nil && [nil, .recovering].contains(state.policy.fault) ? nil : halt
        }
        if let halt { await readFinalWAL(of: halt) }
    }

    private func recover(by check: AssignedCheck, mayRestart: () -> Bool, report: (String) -> Void) async {
        var local: LocalServer = await sample()
        guard state.withLock({ $0.canSee(local) }) else { return }
        await restartIfCrashedStandby(local, report: report)
        var condition: LocalServer.Condition = local.condition
        var isLooping: Bool = false
        if let postmaster = local.postmaster, [.starting, .running].contains(condition) {
            let timeout: Duration = check.duration("hang_timeout") ?? Self.defaultHangTimeout
            guard let found = await probe(local, postmaster, within: max(timeout, check.timeout)) else { return }
            // An administrator may have begun to stop it meanwhile.
            local = await sample()
            let isSame: Bool = local.postmaster?.pid == postmaster.pid && local.condition == condition
            isLooping = isSame && state.withLock { $0.crashes.isLooping }
            condition = isLooping ? .crashed : isSame ? found : local.condition
        }
        let isAllowed: Bool = mayRestart()
        let restarts: Bool = state.withLock { state in
            if local.isDamaged, local.condition == .running { state.policy.noteDamage() }
            if isLooping {
                state.policy.noteCrashLoop()
                state.startFailure = "\(Self.crashLoop), and its log says why"
            }
            return state.policy.handle(condition, mayRestart: isAllowed && state.check != nil, at: clock.instant)
        }
        // Only a server without processes has a final WAL position, by which the loss of its failover is known.
        let isAbandoned: Bool = isLooping && isAllowed && state.withLock { $0.check != nil && $0.policy.fault == .lost }
        guard restarts || isAbandoned else { return }
        let stall: String = state.withLock {
            $0.unreadableSince.take() == nil ? "it hangs" : "it cannot read its files"
        }
        let isDamaged: Bool = await findWALDamage()
        if isDamaged {
            state.withLock { $0.policy.noteLoss() }
        } else {
            report(isLooping ? Self.crashLoop : local.postmaster == nil ? "it has crashed" : stall)
        }
        do throws(PortError) {
            // The sessions of a dead postmaster would keep a new one from starting.
            try await ServerProcesses(data: files.data).kill(local.processes)
            if restarts, !isDamaged, mayRestart() { try await files.start() }
        } catch {
            // A start that has definitely failed need not wait for the next check.
            state.withLock { ($0.startFailure, $0.isRestartDue) = (error.message, true) }
        }
    }

    private func restartIfCrashedStandby(_ local: LocalServer, report: (String) -> Void) async {
        let restarts: Bool = state.withLock { state in
            let condition: LocalServer.Condition = local.standbyCondition ?? .notPrimary
            return state.standbyPolicy.handle(condition, mayRestart: state.check != nil, at: clock.instant)
        }
        guard restarts else { return }
        // Under the lock, no rejoin, restore or promotion can begin to change its files. A full disk may not allow one.
        let lock: FileLock? = try? await files.lock()
        let latest: LocalServer = await DedicatedThread.run { [holdsLock = lock != nil] in
            LocalServer(self.files, holdsLock: holdsLock)
        }
        await withDiscardingTaskGroup { group in
            defer { group.cancelAll() }
            // Its recovery may take minutes, for which a promotion must not wait.
            group.addTask { [files] in
                while await DedicatedThread.run({ LocalServer(files).postmaster == nil }), !Task.isCancelled {
                    try? await Task.sleep(for: .milliseconds(50))
                }
                if let lock { await files.unlock(lock) }
            }
            guard latest.standbyCondition == .crashed else { return }
            report("the standby has crashed")
            do throws(PortError) {
                try await ServerProcesses(data: files.data).kill(latest.processes)
                try await files.start()
            } catch {
                report("the standby does not start: \(error.message)")
            }
        }
    }

    /// - Returns: whether WAL that the server had flushed is provably gone.
    private func findWALDamage() async -> Bool {
        guard let flushed = state.withLock({ $0.flushed }) else { return false }
        state.withLock { $0.readingSince = clock.instant }
        let segment: String? = await flushed.damagedSegment(in: files)
        let damage: String? = segment.map {
            "its WAL segment \($0) is missing or damaged: a start would drop commits that a standby may have"
        }
        state.withLock { ($0.walDamage, $0.readingSince) = (damage, nil) }
        return damage != nil
    }

    private func sample() async -> LocalServer {
        state.withLock { $0.readingSince = clock.instant }
        defer { state.withLock { $0.readingSince = nil } }
        let local: LocalServer = await DedicatedThread.run { LocalServer(self.files) }
        state.withLock { state in
            state.crashes.sample(local)
            state.forgetWAL(ifReleased: local)
            state.shutdownWaitsFor = local.shutdownWaitsFor
        }
        return local
    }

    /// Gives a running server more time to answer than a check does.
    ///
    /// - Returns: `crashed` if it hangs or has lost its files, and `starting` while it may; `nil` if it answers, or cannot be asked.
    private func probe(_ local: LocalServer, _ postmaster: ProcessEntry, within timeout: Duration) async -> LocalServer
        .Condition?
    {
        HangDetector.ping(postmaster)
        try? await Task.sleep(for: Self.signalDelay)
        state.withLock { state in
            state.hangs.sample(local, at: clock.instant)
            if state.hangs.hasStalls { state.policy.noteStall() }
        }
        let writes: Bool = state.withLock { $0.check?.with["writes"] != .flag(false) }
        let result: Result<ServerState, PostgresFailure> = await database.probe { place throws(PostgresFailure) in
            try ServerState(of: place, writes: writes, within: timeout + Self.signalDelay)
        }
        guard case .failure(let failure) = result, !failure.isOurs || failure.hasNoConnectionLeft else {
            if case .success = result { await noteAnswer() }
            return nil
        }
        let unreadableSince: Instant? = state.withLock { state in
            state.unreadableSince = failure.isOfSharedFile ? state.unreadableSince ?? clock.instant : nil
            return state.unreadableSince
        }
        if let unreadableSince { return clock.instant - unreadableSince >= timeout ? .crashed : .starting }
        let hung: Set<pid_t> = state.withLock { state in
            state.hangs.sample(local, at: clock.instant)
            return state.hangs.hung(for: timeout, at: clock.instant)
        }
        if failure.hasNoConnectionLeft {
            // Its clients may be served, so a process that only one of them needs is no evidence.
            let isHung: Bool = local.processes.contains {
                hung.contains($0.pid) && ($0.waitsForWAL || ["walwriter", "checkpointer"].contains($0.backendType))
            }
            if state.withLock({ !$0.hangs.hasStalls }) { await noteAnswer() }
            return isHung ? .crashed : nil
        }
        // 57P03: it is in crash recovery.
        let isRecovering: Bool = failure.kind == .refused(state: "57P03")
        if hung.contains(postmaster.pid) || !hung.isEmpty && (failure.kind == .late || isRecovering) { return .crashed }
        return isRecovering || state.withLock({ $0.hangs.hasStalls }) ? .starting : local.condition
    }

    private func readFinalWAL(of halt: UInt64) async {
        var figures: [ReplicationFigure: Double] = [:]
        // The end of damaged WAL would understate the loss.
        if await !findWALDamage(), let control = try? await files.control(), let end = await files.walEnd(control) {
            figures = [.finalEnd: Double(end.bytes), .timeline: Double(control.timeline)]
        }
        state.withLock { ($0.finalWAL, $0.unreadHalt) = ((halt, figures), nil) }
    }

    private static let crashLoop: String = "its crash recovery keeps failing"
    private static let defaultHangTimeout: Duration = .seconds(6)
    private static let signalDelay: Duration = .milliseconds(50)
    private static let programTimeout: Duration = .seconds(30)
}

extension LeaseHolderStatus {
    /// A fail-open fence is not enough: a server that was stopped in order to fence its region must stay stopped (safety contract, 3.9).
    package func mayRestartServers(at now: Instant) -> Bool {
        [activeUntil, leaseEnd].allSatisfy { $0 ?? .boot > now }
    }
}
