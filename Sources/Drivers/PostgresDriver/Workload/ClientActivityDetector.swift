import Domain
import PostgreSQL

/// Finds out whether the clients of a primary commit, and which are refused (safety contract, 3.20).
struct ClientActivityDetector: Sendable {
    /// The committed changes of each database's tables at their last scan.
    private var committed: [String: [String: Int]] = [:]
    private var hasCommitted: Bool = false
    /// The readings that have shown commits.
    private var commits: Streak?
    /// When each role was last refused.
    private var refusals: [String: Instant] = [:]

    mutating func activity(in interval: SampleInterval, refusals new: [RefusedLogin], writes: FailedWriteDetector)
        -> ClientActivity
    {
        let (sample, now): (WorkloadSample, Instant) = (interval.sample, interval.end)
        let isCommitting: Bool = countCommits(in: sample)
        hasCommitted = hasCommitted || isCommitting
        commits.record(isCommitting ? 1 : 0, at: now, pause: Self.maxPause)
        for refusal in new { refusals[refusal.role] = now }
        refusals = refusals.filter { now - $0.value <= Self.refusalRetention }
        let refused: [String: Instant] = refusals.filter { role, time in
            now - time <= Self.maxBackoff && sample.connections { $0.role == role } == 0
        }
        return ClientActivity(
            hasCommitted: hasCommitted,
            isSteady: commits.map { $0.count >= 3 && $0.length >= Self.minSteadyTime } ?? false,
            writers: writes.writers.keys.map(\.role),
            refused: Array(refused.keys),
            suspect: Array(refusals.keys)
        )
    }

    /// A database's own counters include catalogs and rollbacks, and may be from an earlier time as a primary.
    private mutating func countCommits(in sample: WorkloadSample) -> Bool {
        committed = committed.filter { sample.databases[$0.key] != nil }
        var hasGrown: Bool = false
        for (name, database) in sample.databases where database.tables != nil || database.changedRows == 0 {
            let counts: [String: Int] = database.tables?.tables.mapValues(\.committed) ?? [:]
            guard let earlier = committed.updateValue(counts, forKey: name) else { continue }
            // ANALYZE resets a table's count.
            hasGrown = hasGrown || counts.contains { $0.value > 0 && $0.value != earlier[$0.key] }
        }
        return hasGrown
    }

    /// One reading may be missed.
    private static let maxPause: Duration = .seconds(12)
    /// Longer than a burst that falls into several readings.
    private static let minSteadyTime: Duration = .seconds(9)
    /// PgBouncer tries again after 15 s (`server_login_retry`).
    private static let maxBackoff: Duration = .seconds(17)
    private static let refusalRetention: Duration = .seconds(600)
}
