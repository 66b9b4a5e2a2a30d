import Domain

/// Decides when a server that does not answer is restarted, and when it counts as lost (safety contract, 3.11).
struct RestartPolicy: Sendable {
    /// From a server's first failed probe until it answers again.
    private struct Outage {
        var fault: ServerFault?
        /// A failed start removes the evidence of a crash from damaged files.
        var hasCrashed: Bool = false
        var attempts: Int = 0
        var lastAttempt: Instant?
        var runningSince: Instant?
    }

    private var outage = Outage()
    /// When the recent outages ended that needed a restart.
    private var recoveries: [Instant] = []

    /// `nil` if nothing on its host explains why it does not answer.
    var fault: ServerFault? { outage.fault }

    /// - Returns: whether a restart has brought it back.
    mutating func noteAnswer(at now: Instant) -> Bool {
        defer { outage = Outage() }
        if outage.attempts > 0 { recoveries = recoveries.suffix(Self.maxRecoveries - 1) + [now] }
        return outage.attempts > 0
    }

    /// It may hang. The application fails with it, which must not cause a failover before a restart was tried.
    mutating func noteStall() { outage.fault = fault ?? .recovering }

    /// Its files were damaged while it ran, so its end is a crash.
    mutating func noteDamage() { outage.hasCrashed = true }

    /// Its postmaster has already made the attempts that a restart would.
    mutating func noteCrashLoop() { outage.attempts = max(outage.attempts, Self.maxAttempts) }

    /// A restart would lose commits.
    mutating func noteLoss() { outage.fault = .lost }

    /// Takes one sample, in which a hung server counts as crashed.
    ///
    /// - Returns: whether to restart it now.
    mutating func handle(_ condition: LocalServer.Condition, mayRestart: Bool, at now: Instant) -> Bool {
        switch condition {
        case .notPrimary: self = RestartPolicy()
        case .stopped: outage = Outage(fault: .stopped)
        case .starting, .running:
            let since: Instant = outage.runningSince ?? now
            outage.runningSince = since
            // A server that cannot start runs for a moment each time that something tries.
            if fault == nil || now - since >= Self.minUptime {
                outage.fault = condition == .starting ? .recovering : nil
            }
        case .unreadable where !outage.hasCrashed: outage.runningSince = nil
        case .crashed, .unreadable:
            outage.runningSince = nil
            // After a clean shutdown, whatever happens to the files is the administrator's work.
            guard fault != .stopped else { return false }
            outage.hasCrashed = true
            return mayRestart && beginAttempt(at: now)
        }
        return false
    }

    private mutating func beginAttempt(at now: Instant) -> Bool {
        let sinceAttempt: Duration = outage.lastAttempt.map { now - $0 } ?? .zero
        if fault == .lost {
            guard sinceAttempt >= Self.retryInterval else { return false }
        } else if outage.attempts >= Self.maxAttempts || sinceAttempt >= Self.retryInterval
            || recoveries.count(where: { now - $0 < Self.crashLoopWindow }) >= Self.maxRecoveries
        {
            (outage.fault, outage.lastAttempt) = (.lost, now)
            return false
        } else {
            outage.fault = .recovering
        }
        outage.attempts += 1
        outage.lastAttempt = now
        return true
    }

    /// A service manager that has not noticed the crash yet ignores the first start.
    private static let maxAttempts: Int = 3
    /// While the failover is held, a lost server is started this often. An attempt that fails this late is the last before that.
    private static let retryInterval: Duration = .seconds(30)
    private static let minUptime: Duration = .seconds(5)
    private static let maxRecoveries: Int = 3
    private static let crashLoopWindow: Duration = .seconds(600)
}
