import Domain
import PostgreSQL

/// Turns the readings of one server into symptoms. It has no clock and does no I/O.
struct WorkloadDetector: Sendable {
    private let name: DatabaseName
    private var last: (sample: WorkloadSample, at: Instant)?
    private var wasDown: Bool = false
    private var writes = FailedWriteDetector()
    private var stalls = StallDetector()
    private var logins = LoginDetector()
    private var clients = ClientFailureDetector()
    private var activities = ClientActivityDetector()
    private var crashes = CrashDetector()
    private var wal = WALProgressDetector()
    private var evidence = WorkloadEvidence()
    private var problems: [WorkloadProblem] = []
    /// The problem that has paged for each impact, and when it was last seen.
    private var paging: [Symptom.Impact: (problem: WorkloadProblem, summary: String, at: Instant)] = [:]

    /// What the clients do; `nil` unless the last reading has found a primary that takes writes.
    private(set) var activity: ClientActivity?
    /// When the server was last found to be a standby, or fenced.
    private(set) var closedAt: Instant?

    init(of name: DatabaseName) { self.name = name }

    /// Whether a problem may be about to page.
    var isSuspicious: Bool { problems.contains { $0.impact == .context } }

    /// When steady writes stopped, for as long as readings should include ``WorkloadReading/failingClients``.
    var writesStoppedAt: Instant? { problems.contains { $0.kind == .unavailable } ? nil : clients.stoppedAt }

    mutating func handle(_ reading: WorkloadReading, at now: Instant) {
        evidence.record(reading, at: now)
        var retention: Duration = Self.recoveryTime
        activity = nil
        switch reading.sample {
        case .success(let sample): problems = problems(in: sample, reading, at: now)
        case .failure(let failure):
            problems = [WorkloadProblem(kind: .unavailable, impact: .context, facts: [failure.message])]
            if case .refused = failure.kind, failure.isOurs, last?.sample.isStandby != true,
                last?.sample.isFenced != true
            {
                problems += logins.problems(in: reading, refusedWith: failure, after: last?.sample, at: now)
            }
            wasDown = !failure.isOurs && failure.kind != .late
            // Not being able to ask is no sign of recovery.
            if !wasDown { retention = Self.maxBlindTime }
        }
        if last?.sample.isFenced == false { problems += crashes.problems(in: reading.log, at: now) }
        problems.sort { $0.kind < $1.kind }
        paging = paging.filter { now - $0.value.at < retention }
        for impact in [Symptom.Impact.outage, .risk] {
            guard var problem = problems.first(where: { $0.impact == impact }) else { continue }
            if problem.kind == .logins, let cause = problems.first(where: { $0.kind == .connections }) {
                problem = cause
            }
            paging[impact] = (problem, paging[impact]?.summary ?? problem.summary, now)
        }
    }

    private mutating func problems(in sample: WorkloadSample, _ reading: WorkloadReading, at now: Instant)
        -> [WorkloadProblem]
    {
        // What clients suffer during a restart is not counted.
        let previous: (sample: WorkloadSample, at: Instant)? =
            !wasDown && last?.sample.start == sample.start ? last : nil
        if previous == nil { (stalls, wal) = (StallDetector(), WALProgressDetector()) }
        (last, wasDown) = ((sample, now), false)
        let interval = SampleInterval(
            previous: previous?.sample ?? sample,
            sample: sample,
            log: previous == nil ? [] : reading.log,
            hasLog: reading.hasLog,
            failingClients: reading.failingClients,
            length: now - (previous?.at ?? now),
            end: now
        )
        var found: [WorkloadProblem] = wal.problems(in: interval)
        guard !sample.isStandby, !sample.isFenced else {
            (writes, stalls, logins) = (FailedWriteDetector(), StallDetector(), LoginDetector())
            (clients, activities, closedAt) = (ClientFailureDetector(), ClientActivityDetector(), now)
            return sample.isFenced ? [] : found
        }
        let refusals: [RefusedLogin] = logins.refusals(in: interval.log, after: interval.previous)
        found += writes.problems(in: interval, refusals: refusals)
        found += stalls.problems(in: sample, writes: writes, at: now)
        found += logins.problems(in: interval, refusals: refusals, writes: writes)
        if sample.databases.values.contains(where: { $0.tables?.isFenced == true }) {
            (activities, closedAt) = (ClientActivityDetector(), now)
        } else {
            activity = activities.activity(in: interval, refusals: refusals, writes: writes)
        }
        let hasOtherCause: Bool = found.contains { $0.kind < .failingClients }
        return found + clients.problems(in: interval, writes: writes, hasOtherCause: hasOtherCause)
    }

    /// At most one for each impact, the worst first.
    func symptoms(checkIsFailing: Bool, quotesLogs: Bool, at now: Instant) -> [Symptom] {
        func symptom(_ problem: WorkloadProblem, _ impact: Symptom.Impact, _ summary: String) -> Symptom {
            // A cause may have been noticed later than its effect.
            let cause: WorkloadProblem? = problems.first { $0.kind < problem.kind && impact == .outage }
            let lines: [String] = evidence.lines(for: problem, cause: cause, quotesLogs: quotesLogs, at: now)
            return Symptom(.database(name), impact, summary: summary, evidence: lines)
        }
        let paged: [Symptom] = Symptom.Impact.allCases.compactMap { impact in
            paging[impact].map { symptom($0.problem, impact, $0.summary) }
        }
        guard paging[.outage] == nil else { return paged }
        if let early = problems.first(where: { $0.impact == .context }) {
            return paged + [symptom(early, .context, early.summary)]
        }
        guard checkIsFailing, last?.sample.isStandby == false, last?.sample.isFenced == false else { return paged }
        let general = WorkloadProblem(kind: .failingCheck, impact: .context)
        return paged + [symptom(general, .context, general.summary)].filter { !$0.evidence.isEmpty }
    }

    /// One sample between two retries must not resolve an incident.
    private static let recoveryTime: Duration = .seconds(8)
    private static let maxBlindTime: Duration = .seconds(300)
}
