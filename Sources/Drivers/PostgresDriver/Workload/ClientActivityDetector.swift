import Domain
import PostgreSQL

/// Finds out whether the clients of a primary commit, and which are refused (safety contract, 3.20).
struct ClientActivityDetector: Sendable {
    private struct Database: Sendable {
        /// The committed changes of its tables at their last scan.
        var counts: [String: Int]
        var hasCommitted: Bool = false
        /// The readings that have shown commits.
        var commits: Streak?
    }

    private var databases: [String: Database] = [:]
    /// When each role was last refused.
    private var refusals: [String: Instant] = [:]

    mutating func activity(in interval: SampleInterval, refusals new: [RefusedLogin], writes: FailedWriteDetector)
        -> ClientActivity
    {
        let (sample, now): (WorkloadSample, Instant) = (interval.sample, interval.end)
        countCommits(in: sample, at: now)
        for refusal in new { refusals[refusal.role] = now }
        refusals = refusals.filter { now - $0.value <= Self.refusalRetention }
        let refused: [String: Instant] = refusals.filter { role, time in
            now - time <= Self.maxBackoff && sample.connections { $0.role == role } == 0
        }
        let steady: [String: Database] = databases.filter { _, database in
            database.commits.map { $0.count >= 3 && $0.length >= Self.minSteadyTime } ?? false
        }
        return ClientActivity(
            committed: Array(databases.filter(\.value.hasCommitted).keys),
            steady: Array(steady.keys),
            writers: writes.writers.keys.map(\.role),
            refused: Array(refused.keys),
            suspect: Array(refusals.keys)
        )
    }

    /// A database's own counters include catalogs and rollbacks, and may be from an earlier time as a primary.
    private mutating func countCommits(in sample: WorkloadSample, at now: Instant) {
        databases = databases.filter { sample.databases[$0.key] != nil }
        for (name, current) in sample.databases {
            let counts: [String: Int]? =
                current.tables?.tables.mapValues(\.committed) ?? (current.changedRows == 0 ? [:] : nil)
            guard var database = databases.removeValue(forKey: name) ?? counts.map({ Database(counts: $0) }) else {
                continue
            }
            // ANALYZE resets a table's count.
            let hasGrown: Bool = counts?.contains { $0.value > 0 && $0.value != database.counts[$0.key] } == true
            (database.counts, database.hasCommitted) = (counts ?? database.counts, database.hasCommitted || hasGrown)
            database.commits.record(hasGrown ? 1 : 0, at: now, pause: Self.maxPause)
            databases[name] = database
        }
    }

    /// One reading may be missed.
    private static let maxPause: Duration = .seconds(12)
    /// Longer than a burst that falls into several readings.
    private static let minSteadyTime: Duration = .seconds(9)
    /// PgBouncer tries again after 15 s (`server_login_retry`).
    private static let maxBackoff: Duration = .seconds(17)
    private static let refusalRetention: Duration = .seconds(600)
}
