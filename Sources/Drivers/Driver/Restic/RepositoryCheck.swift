import Domain
import Host
import Ports

/// Looks for missing and truncated files in a restic repository, and records the result for the catalog.
///
/// Snapshots share data, and restic does not say which of them need a lost file, so damage makes them all suspect.
actor RepositoryCheck {
    private let restic: Restic
    private let records: BackupRecords?
    private let clock = SystemTime()
    private var damage: BackupHistory.Damage?
    private var isRunning: Bool = false
    private var next: Instant?
    private var failure: String? = "restic check has not finished yet"

    init(of restic: Restic, records: BackupRecords?) {
        self.restic = restic
        self.records = records
    }

    /// Why the backups are suspect; `nil` if no damage is known. A record of another repository does not count.
    func doubt(given history: BackupHistory) -> String? {
        guard let known = damage ?? history.damage, known.repository == restic.description else { return nil }
        return known.reason
    }

    /// Starts a check if one is due, which continues after the deadline.
    ///
    /// - Returns: why the state of the repository is unknown.
    func refresh(until deadline: Instant) async -> String? {
        let now: Instant = clock.instant
        if !isRunning, (next ?? now) <= now {
            isRunning = true
            Task { await runAndReschedule() }
        }
        while isRunning, clock.instant < deadline, (try? await Task.sleep(for: .milliseconds(10))) != nil {}
        return failure
    }

    /// - Returns: the damage; `nil` if there is none.
    /// - Throws: if it could not find out. The previous result then stays.
    func run(trustingCache: Bool = true) async throws(PortError) -> String? {
        let records: BackupRecords? = self.records
        let history: BackupHistory = await DedicatedThread.run { records?.history ?? BackupHistory() }
        // The cache would hide damaged metadata that an earlier check has found.
        var reason: String? = try await findDamage(usesCache: trustingCache && doubt(given: history) == nil)
        // Without a lock, a concurrent prune can look like damage.
        if reason != nil { reason = try await findDamage(usesCache: false) }
        let repository: String = restic.description
        let found: BackupHistory.Damage? = reason.map { BackupHistory.Damage(repository: repository, reason: $0) }
        let isStored: Bool = await DedicatedThread.run { () -> Bool in
            (try? records?.update { $0.damage = found }) != nil
        }
        // Another process may find it repaired, and can clear only the stored result.
        damage = isStored ? nil : found
        return reason
    }

    /// Also downloads and verifies one of the ``subsets`` of the data, counted from 1. It records nothing.
    ///
    /// - Throws: if there is damage, or if it could not find out.
    func read(subset: Int) async throws(PortError) {
        let option: String = "--read-data-subset=\(subset)/\(Self.subsets)"
        // The second run rules out a concurrent prune.
        for _ in 1...2 {
            if try await findDamage(usesCache: false, options: [option]) == nil { return }
        }
        throw PortError(.unavailable, "restic check \(option) has found damage in \(restic); repair or replace it")
    }

    private func runAndReschedule() async {
        let start: Instant = clock.instant
        var pause: Duration = Self.retryInterval
        do throws(PortError) {
            if try await run() == nil { pause = Self.interval }
            failure = nil
        } catch {
            failure = error.message
        }
        // A large repository is being checked for a tenth of the time at most.
        let took: Duration = clock.instant - start
        next = clock.instant + max(pause, took * 10)
        isRunning = false
    }

    /// An exclusive lock would block the other region's backups.
    private func findDamage(usesCache: Bool, options: [String] = []) async throws(PortError) -> String? {
        let command: Command = restic.command(["check", "--quiet"] + options + (usesCache ? ["--with-cache"] : []))
        var tool: BackupTool = BackupTool(command, named: "restic check").limitingResticRetries
        let isUnreachable: @Sendable (String) -> Bool = tool.isHopeless
        // Older versions would go on to retry each tree of a lost pack for a minute.
        tool.isHopeless = { isUnreachable($0) || RepositoryCheck.namesLostPack($0) }
        do throws(PortError) {
            _ = try await tool.output(atMost: 0)
            return nil
        } catch {
            guard error.isResticDamage || Self.namesLostPack(error.message) else { throw error }
            return "restic check has found damage in \(restic); repair that repository, or use a copy"
        }
    }

    private static func namesLostPack(_ text: String) -> Bool {
        text.contains(#/pack [0-9a-f]+: (does not exist|unexpected file size)/#)
    }

    /// At one a day, a repository is downloaded about once a month.
    static let subsets: Int = 30
    private static let interval: Duration = .seconds(900)
    private static let retryInterval: Duration = .seconds(60)
}
