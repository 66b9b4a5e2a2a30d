import Domain

/// An agent's checks: when each runs next, and its status.
struct CheckSchedule: Sendable {
    typealias CheckKey = AgentMachine.CheckKey

    private let agent: AgentID
    private let region: RegionID
    private let staggers: Bool
    private var checks: SortedDictionary<CheckKey, RunningCheck> = [:]
    private var observerRole = ObserverRole()

    private static let maxFirstWait: Duration = .seconds(10)

    init(for settings: AgentSettings) {
        (agent, region, staggers) = (settings.id, settings.region, settings.staggersChecks)
    }

    var count: Int { checks.count }

    func reports(at now: Instant) -> [CheckReport] { checks.values.compactMap { $0.report(at: now) } }

    /// Unchanged checks keep their status and their schedule.
    mutating func replace(with assignment: [AssignedCheck], at now: Instant) {
        let old: SortedDictionary<CheckKey, RunningCheck> = checks
        checks = [:]
        for (index, assigned) in assignment.prefix(AgentReport.mostChecks).enumerated() {
            let key = CheckKey(assigned)
            // Staggered starts keep the load even.
            let period: Duration = period(of: assigned)
            let wait: Duration =
                period > Self.maxFirstWait ? firstWait(of: key, period) : period * index / max(1, assignment.count)
            let known: RunningCheck? = old[key].flatMap { $0.assigned == assigned ? $0 : nil }
            checks[key] = known ?? RunningCheck(assigned, due: staggers ? now + wait : now)
        }
    }

    /// An agent that becomes an observer probes other regions at the checks' full rate from then on.
    mutating func take(_ ack: ReportAck, at now: Instant) {
        guard observerRole.take(ack, at: now) else { return }
        let count: Int = checks.count
        for (index, key) in checks.keys.enumerated() where key.subject != region {
            checks.change(key) { check in check.due = min(check.due, now + check.assigned.every * index / count) }
        }
    }

    /// When the next check starts, or the limit if that is earlier. Batching lets a check start slightly late.
    func nextStart(before limit: Instant, batching: Bool) -> Instant {
        let checks: [RunningCheck] = checks.values
        var next: Instant = limit
        for index in checks.indices where !checks[index].isRunning && checks[index].due < next {
            next = min(next, checks[index].due + (batching ? checks[index].assigned.every / 50 : .zero))
        }
        return next
    }

    /// Marks the checks that are due as running, and returns them.
    mutating func startDue(at now: Instant) -> [(key: CheckKey, check: AssignedCheck)] {
        dueChecks(at: now).map { key, assigned in
            let period: Duration = period(of: assigned)
            checks.change(key) { check in
                check.isRunning = true
                // Runs missed because the last one was slow are skipped: consecutive results must span some time.
                let next: Instant = check.due + period
                check.due = next > now ? next : now + period
            }
            return (key, assigned)
        }
    }

    /// - Returns: whether the check's status changed.
    mutating func take(_ observation: Observation, of key: CheckKey, at now: Instant) -> Bool {
        let hasChanged: Bool? = checks.change(key) { check in
            check.isRunning = false
            return check.hysteresis.take(observation, at: now)
        }
        return hasChanged == true
    }

    private func dueChecks(at now: Instant) -> [(CheckKey, AssignedCheck)] {
        let (keys, checks): ([CheckKey], [RunningCheck]) = (checks.keys, checks.values)
        return keys.indices.filter { !checks[$0].isRunning && checks[$0].due <= now }.map {
            (keys[$0], checks[$0].assigned)
        }
    }

    /// The check's interval on this agent.
    private func period(of assigned: AssignedCheck) -> Duration {
        assigned.subject == region ? assigned.every : assigned.every * observerRole.turns
    }

    /// Operators want the first result of an hourly check soon. But it may be expensive, and thousands of agents get it
    /// at once, so each adds its own jitter. A check that observers run more often can wait a full interval.
    private func firstWait(of key: CheckKey, _ period: Duration) -> Duration {
        let share: UInt64 = "\(agent) \(key.application) \(key.check) \(key.subject)".fingerprint % 1000
        let isShared: Bool = key.subject != region && observerRole.turns > 1
        return (isShared ? period : Self.maxFirstWait) * Int(share) / 1000
    }
}

/// An assigned check with its schedule and current status.
private struct RunningCheck: Sendable {
    var assigned: AssignedCheck
    var hysteresis: CheckHysteresis
    var due: Instant
    var isRunning = false

    init(_ assigned: AssignedCheck, due: Instant) {
        self.assigned = assigned
        self.due = due
        hysteresis = CheckHysteresis(downAfter: assigned.downAfter, upAfter: assigned.upAfter)
    }

    /// The check's part of a report; `nil` before the first result.
    func report(at now: Instant) -> CheckReport? {
        guard let latest = hysteresis.latest, let at = hysteresis.latestAt else { return nil }
        return CheckReport(
            application: assigned.application,
            check: assigned.check,
            subject: assigned.subject,
            status: hysteresis.status,
            latest: latest,
            age: now - at,
            badFor: hysteresis.badSince.map { now - $0 },
            hasBeenUp: hysteresis.hasBeenUp
        )
    }
}
