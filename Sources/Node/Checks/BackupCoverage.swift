import Domain
import Host
import Synchronization

/// Finds scheduled backups that no `backup` check watches. An agent never sees a plan, only the checks that it runs.
package final class BackupCoverage: Sendable {
    /// It outlives a reload, which replaces the check runner but does not repeat the checks.
    package static let shared = BackupCoverage()

    /// By when the next check of each set must have started.
    private let deadlines: Mutex<[BackupName: Instant]> = Mutex([:])

    func recordCheck(of name: BackupName, every interval: Duration, at now: Instant = SystemTime().instant) {
        let patience: Duration = interval * 2 + Self.grace
        deadlines.withLock { $0[name] = now + patience }
    }

    /// `nil` if the set is watched, or has only just been configured.
    package func warning(about name: BackupName, at now: Instant = SystemTime().instant) -> String? {
        let deadline: Instant = deadlines.withLock { known in
            let limit: Instant = known[name] ?? now + Self.grace
            known[name] = limit
            return limit
        }
        guard deadline < now else { return nil }
        return "backups \(name): nobody is paged if a scheduled backup fails; add a backup check to the plan"
    }

    /// Time enough to connect to a controller and receive the checks.
    private static let grace: Duration = .seconds(300)
}
