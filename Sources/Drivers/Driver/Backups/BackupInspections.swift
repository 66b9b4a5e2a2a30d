import Domain
import Host
import Ports

/// Remembers what reading a backup has shown, because that may take much longer than a check.
actor BackupInspections {
    typealias Inspection = @Sendable () async throws(PortError) -> BackupFacts

    private var results: [BackupHistory.Key: (facts: BackupFacts, expiry: Instant, listedDoubt: String?)] = [:]
    private var isBusy: Bool = false
    private let clock = SystemTime()

    /// The listed backups, with what is known about the unread ones. It forgets all others.
    func applied(to listed: [BackupFacts]) -> [BackupFacts] {
        let keys: Set<BackupHistory.Key> = Set(listed.filter { $0.condition == .unread }.map(\.key))
        results = results.filter { keys.contains($0.key) }
        // It may have been altered or repaired under the same name.
        for backup in listed where results[backup.key]?.listedDoubt != backup.doubt { results[backup.key] = nil }
        return listed.map { backup in
            guard var known = results[backup.key]?.facts else { return backup }
            // The log grows while the backup stays the same.
            known.point.until = backup.point.until
            // They depend on this host too, where an operator may have resolved them.
            known.findings = backup.findings
            return known
        }
    }

    /// Whether it is unread, or was read too long ago.
    func isDue(_ backup: BackupFacts) -> Bool {
        results[backup.key].map { $0.expiry <= clock.instant } ?? (backup.condition == .unread)
    }

    func read(_ backup: BackupFacts, by inspect: Inspection) async {
        var facts: BackupFacts = backup
        do throws(PortError) { facts = try await inspect() } catch {
            facts.condition = error.code == .damaged ? .damaged(error.message) : .unreadable(error.message)
        }
        results[backup.key] = (facts, clock.instant + Self.lifetime(of: facts), backup.doubt)
    }

    /// The same, but it returns false at the deadline. The inspection then continues for a later call.
    func read(_ backup: BackupFacts, until deadline: Instant, by inspect: @escaping Inspection) async -> Bool {
        while isDue(backup) {
            if !isBusy {
                isBusy = true
                Task {
                    await read(backup, by: inspect)
                    isBusy = false
                }
            }
            guard clock.instant < deadline, (try? await Task.sleep(for: .milliseconds(10))) != nil else { return false }
        }
        return true
    }

    /// Storage decays slowly, operators repair it within minutes, and an outage may end at any time.
    private static func lifetime(of backup: BackupFacts) -> Duration {
        switch backup.condition {
        case .intact: backup.problem == nil ? CommandLimits.day : .seconds(300)
        case .damaged, .unrecognized: .seconds(300)
        case .unread, .unreadable: .seconds(20)
        case .unfinished: .seconds(1)
        }
    }
}
