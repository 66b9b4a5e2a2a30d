import Domain
import PostgreSQL

/// Finds writes that have stopped on the clients' side, where the server sees no failing statement.
///
/// An idle application looks the same. So it also takes evidence that clients are trying and failing, which began at about the
/// same time and persists.
struct ClientFailureDetector: Sendable {
    private struct Stop: Sendable {
        let database: String
        let at: Instant
        /// Counts the readings with evidence.
        var failures: Streak?
        var facts: [String] = []
        var entry: LogEntry?
        var isOutage: Bool = false
    }

    private var stop: Stop?
    /// The failed connections in the server's log, by signature.
    private var attempts: [String: Streak] = [:]

    var stoppedAt: Instant? { stop?.at }

    /// A cause that the server can see gets time to page first, since it is more specific.
    mutating func problems(in interval: SampleInterval, writes: FailedWriteDetector, hasOtherCause: Bool)
        -> [WorkloadProblem]
    {
        let now: Instant = interval.end
        let failed: [LogEntry] = interval.log.filter(\.isFailedConnection)
        attempts = attempts.filter { now - $0.value.last <= Self.maxRetryPause }
        for key in failed.map(\.signature) where attempts[key] != nil || attempts.count < Self.maxSignatures {
            attempts[key] = Streak(attempts[key], at: now)
        }
        stop = lastingStop(writes, at: now) ?? Self.latestStop(in: interval, writes)
        guard var current = stop else { return [] }
        defer { stop = current }
        let entry: LogEntry? = newFailure(among: failed, around: current, in: interval.sample, writes)
        let isFailing: Bool = entry != nil || !interval.failingClients.isEmpty
        if isFailing {
            let fact: [String] = entry == nil ? [] : ["the server keeps logging failed connections"]
            (current.facts, current.entry) = (Array(interval.failingClients.prefix(3)) + fact, entry)
            current.failures = Streak(current.failures, at: now)
        }
        guard let failures = current.failures else { return [] }
        let delay: Duration = Streak.outageDelay + (hasOtherCause ? .seconds(20) : .zero)
        if isFailing, failures.count >= 3, failures.length >= Self.minFailureTime, now - current.at >= delay {
            current.isOutage = true
        }
        let fact: String = "steady writes to database \(current.database) stopped \((now - current.at).roundedText) ago"
        return [
            WorkloadProblem(
                kind: .failingClients,
                impact: current.isOutage ? .outage : .context,
                facts: current.facts + [fact],
                entry: current.entry
            )
        ]
    }

    private func lastingStop(_ writes: FailedWriteDetector, at now: Instant) -> Stop? {
        guard let stop, let failures = stop.failures, let history = writes.history(of: stop.database),
            history.lastSuccess != nil, now - failures.last <= Self.maxRetryPause * (stop.isOutage ? 2 : 1)
        else { return nil }
        // A single write, such as an operator's, does not end an outage while clients keep failing.
        let isStillFailing: Bool = stop.isOutage && !history.isSteady && now - failures.last < .seconds(15)
        return history.lastSuccess == stop.at || isStillFailing ? stop : nil
    }

    private static func latestStop(in interval: SampleInterval, _ writes: FailedWriteDetector) -> Stop? {
        let stops: [Stop] = interval.sample.databases.keys.sorted().compactMap { name in
            guard let history = writes.history(of: name), history.isSustained, let last = history.lastSuccess,
                onset.contains(interval.end - last)
            else { return nil }
            return Stop(database: name, at: last)
        }
        return stops.max { $0.at < $1.at }
    }

    /// Scanners fail handshakes too, so a writer must have lost its sessions, unless OpenSSL blames a certificate.
    private func newFailure(
        among failed: [LogEntry],
        around stop: Stop,
        in sample: WorkloadSample,
        _ writes: FailedWriteDetector
    )
        -> LogEntry?
    {
        let writers: [WorkloadSample.Client] = writes.writers.keys.filter { $0.database == stop.database }
        let hasLostWriter: Bool =
            writers.isEmpty || writers.contains { writer in sample.connections { $0 == writer } == 0 }
        return failed.last { entry in
            guard let streak = attempts[entry.signature], stop.at - streak.since <= Self.maxLead else { return false }
            return hasLostWriter || ["certificate", "unknown ca"].contains { entry.message.contains($0) }
        }
    }

    /// When evidence may begin, after the last write. Pools commonly wait 30 s before they report a timeout.
    private static let onset: ClosedRange<Duration> = Duration.seconds(4)...Duration.seconds(45)
    /// Statistics arrive late, so failures can seem to precede the last write.
    private static let maxLead: Duration = .seconds(20)
    private static let minFailureTime: Duration = .seconds(16)
    private static let maxRetryPause: Duration = .seconds(35)
    private static let maxSignatures: Int = 100
}
