import Domain
import Glibc
import Host
import Ports

/// Retention for a repository whose own host may not delete, run where there is a credential that may.
///
/// That host may be compromised, and can add snapshots with any tags, but change none. So each backup records the
/// retention that it was taken under, and is kept by that, and no recent one is deleted whatever others claim.
extension Restic {
    /// Deletes what has expired, and frees its space.
    ///
    /// - Returns: the names of those backups.
    package func prune(isDryRun: Bool) async throws(PortError) -> [String] {
        var status = stat()
        // Its server could not read the files that pruning writes.
        if let directory = definition.directory, stat("\(directory)/config", &status) == 0, status.st_uid != geteuid(),
            !isDryRun
        {
            let owner: String = Account(id: status.st_uid)?.name ?? "user \(status.st_uid)"
            throw PortError(.rejected, "\(directory) belongs to \(owner); run this command as that user")
        }
        let (all, isWhole): ([ResticBackup.Snapshot], Bool) = try await snapshots([], within: ResticTaker.listingLimit)
        guard isWhole else { throw PortError(.damaged, "some snapshots in \(self) cannot be read; run restic check") }
        let sets: [String?: [ResticBackup]] = Dictionary(grouping: all) { $0.value(of: "holdfast-set") }
            .mapValues(Self.backups)
        let now: Timestamp = SystemTime().wall
        var expired: [ResticBackup] = []
        let logs: Set<String> = Set(sets.keys.compactMap { $0.map { BackupName($0).log.rawValue } })
        for case (let name?, let backups) in sets where !logs.contains(name) {
            let names: Set<String> = ResticBackup.expired(among: backups, at: now)
            let log: [ResticBackup] = sets[BackupName(name).log.rawValue] ?? []
            expired += backups.filter { names.contains($0.name) }
            expired += ArchivedLog.unneeded(log, of: backups, without: names).filter { $0.isBeyondWindow(at: now) }
        }
        if !isDryRun {
            // If the newer backups are damaged, the older ones are needed.
            try await run(["check", "--quiet"], patience: Self.lockPatience)
            let ids: Set<String> = try await forget(
                expired,
                among: Array(sets.values.joined()),
                patience: Self.lockPatience
            )
            let left: [ResticBackup.Snapshot] = try await snapshots([], within: ResticTaker.listingLimit).found
            guard !left.contains(where: { ids.contains($0.id) }) else {
                throw PortError(.rejected, "this login may not delete from \(self); name it by a location that may")
            }
            try await run(["prune", "--quiet"], patience: Self.lockPatience)
        }
        return expired.map(\.name).sorted()
    }

    /// - Returns: the IDs of the snapshots that it has deleted.
    @discardableResult
    func forget(_ backups: [ResticBackup], among all: [ResticBackup], patience: Duration) async throws(PortError)
        -> Set<String>
    {
        let ids: [String] = ResticBackup.snapshots(onlyIn: backups, among: all)
        for batch in Self.batches(of: ids) { try await run(["forget", "--quiet"] + batch, patience: patience) }
        return Set(ids)
    }

    /// So many IDs fit on a command line.
    static func batches(of ids: [String]) -> [[String]] {
        stride(from: 0, to: ids.count, by: 500).map { Array(ids[$0...].prefix(500)) }
    }
}

extension ResticBackup {
    /// The fact that has the ``RetentionPolicy/fact`` of its set.
    static let retentionKey: String = "retention"

    /// The IDs of their snapshots, except those that another backup shares.
    static func snapshots(onlyIn backups: [ResticBackup], among all: [ResticBackup]) -> [String] {
        let names: Set<String> = Set(backups.map(\.name))
        let needed: Set<String> = Set(all.filter { !names.contains($0.name) }.flatMap(\.snapshots).map(\.id))
        return backups.flatMap(\.snapshots).map(\.id).unique.filter { !needed.contains($0) }
    }

    /// Those of one set that neither their own retention keeps, nor that of the newest.
    static func expired(among all: [ResticBackup], at now: Timestamp) -> Set<String> {
        let backups: [ResticBackup] = all.filter { $0.start <= now }
        let points: [RecoveryPoint] = backups.filter { $0.doubt == nil }.compactMap(\.point)
        let taken: [TakenBackup] = backups.map { backup in
            var entry = TakenBackup(name: backup.name, start: backup.start, author: backup.author)
            (entry.isMisdated, entry.isVerified) = (backup.isMisdated, backup.isVerified)
            return entry
        }
        guard let newest = backups.reversed().firstNonNil({ $0[retentionKey] }) else { return [] }
        func unkept(by fact: String) -> Set<String> {
            guard let policy = RetentionPolicy(fact: fact) else { return [] }
            return Set(taken.map(\.name)).subtracting(policy.reasonsToKeep(taken, usable: points, restoring: []).keys)
        }
        let byPolicy: [String: [ResticBackup]] = Dictionary(
            grouping: backups.filter { $0.isBeyondWindow(at: now) && $0.hasOneRetention }
        ) {
            $0[retentionKey] ?? newest
        }
        let expired: [String] = byPolicy.flatMap { fact, members in unkept(by: fact).intersection(members.map(\.name)) }
        return unkept(by: newest).intersection(expired)
    }

    /// A forged manifest may have joined it.
    private var hasOneRetention: Bool { Set(snapshots.compactMap { $0.value(of: Self.retentionKey) }).count <= 1 }

    /// Each snapshot counts, because a forged one may have taken the name of a recent backup.
    fileprivate func isBeyondWindow(at now: Timestamp) -> Bool {
        snapshots.allSatisfy { $0.role == .shared || $0.value(of: "start").flatMap { Timestamp($0) } == start }
            && now - start > Protection.window
    }
}
