import AgentFile
import AgentState
import Domain
import Host
import Ports

/// What this host remembers of taking one set of backups.
struct TakeRecord: Hashable, Codable, Sendable {
    /// Its ``BackupAuthor/id`` without a fence.
    var id: String = String(UInt64.random(in: 1 << 60 ... .max), radix: 16)
    /// The ``BackupAuthor/authorities`` of its last attempt, which link a new CA to the one before.
    var authorities: [String]?
    /// The start of its last complete backup, and the data that was in production then.
    var takenAt: Timestamp?
    var generation: DataGeneration?
    /// How long that backup took.
    var took: Duration?
    /// The ``BackupTaker/places`` of the last attempt.
    var places: [String]?
    /// Set from the start of an attempt until one succeeds, so that a killed attempt is repeated.
    var retryAt: Timestamp?
    /// The data of the last attempt. A backup of other data does not wait for ``retryAt``.
    var attempted: DataGeneration?
    var attempts: Int = 0
    var failure: String?
    var maintainedAt: Timestamp?
    /// Since when a locked repository has prevented retention.
    var postponedAt: Timestamp?
    /// The last subset of the copies' data that was read without an error, and when.
    var readSubset: Int?
    var readAt: Timestamp?
    /// When the server's log is archived next, and why the last attempt failed.
    var logDueAt: Timestamp?
    var logFailure: String?
}

extension AgentDirectories {
    /// Exists while a backup has stopped services.
    package func stoppedServices(of backup: BackupName) -> String { "\(restores)/\(backup).stopped" }
    /// Exists while a backup has frozen processes.
    package func frozenProcesses(of backup: BackupName) -> String { "\(restores)/\(backup).frozen" }
}

/// Changes whenever other data goes into production: with a move, a switch or an undo.
struct DataGeneration: Hashable, Codable, Sendable {
    var epoch: UInt64
    /// The restored copy that is in production.
    var copy: String?
}

/// Whether this host may take a backup, and whether one is due. It reads only local files, but may block on the disk.
package struct TakeSchedule: Sendable {
    package let name: BackupName
    package let definition: TakeDefinition
    package let places: [String]
    private let directories: AgentDirectories
    private var records: BackupRecords { BackupRecords(of: name, in: directories) }

    package init(
        _ name: BackupName,
        _ definition: TakeDefinition,
        places: [String] = [],
        in directories: AgentDirectories
    ) {
        (self.name, self.definition, self.directories) = (name, definition, directories)
        self.places = places
    }

    /// Whether `backup take --if-due` has work.
    package func isDue(at now: Timestamp, comparingPlaces: Bool = true) -> Bool {
        isBackupDue(at: now, comparingPlaces: comparingPlaces) || isLogDue(at: now) || areLocksDue(at: now)
    }

    /// Whether this host's last backup began before that time.
    package func precedes(_ time: Timestamp) -> Bool { records.take.takenAt.map { $0 < time } ?? false }

    private func areLocksDue(at now: Timestamp) -> Bool {
        guard definition.every != nil, let due = records.protection.dueAt else { return false }
        // The clock may have been set back.
        return (due <= now || due - now > ProtectionWorkflow.maxInterval) && (try? generation()) != nil
    }

    /// The log is archived even while backups fail, because it continues the last good one.
    func isLogDue(at now: Timestamp) -> Bool {
        guard let interval = definition.logEvery?.value, let due = records.take.logDueAt else { return false }
        // The clock may have been set back.
        return (due <= now || due - now > interval) && (try? generation()) != nil
    }

    /// A backup, or the rest of an attempt that has failed.
    func isBackupDue(at now: Timestamp, comparingPlaces: Bool = true) -> Bool {
        let hasStoppedServices: Bool = [directories.stoppedServices(of: name), directories.frozenProcesses(of: name)]
            .contains { TextFile.read($0) != nil }
        guard definition.every != nil || hasStoppedServices, let generation = try? generation() else { return false }
        if FinalBackup(of: name, in: directories).isHolding(at: now) { return false }
        if hasStoppedServices { return true }
        let record: TakeRecord = records.take
        if comparingPlaces, hasNewPlace(since: record) { return true }
        guard let retry = record.retryAt else { return needsBackup(record, of: generation, at: now) }
        guard record.attempted == generation else { return true }
        if let last = ServiceStops(of: name, in: directories).lastRetry, last <= now,
            let next = definition.due(after: last), now < next
        {
            return false
        }
        // The clock may have been set back.
        return retry <= now || retry - now > Self.maxRetryDelay
    }

    /// Why no backup becomes due until an operator acts. A switch that is still running does not count.
    package var obstacle: String? {
        guard definition.every != nil, incompleteSwitch(among: restoredCopies) != nil else { return nil }
        if let application = definition.application, directories.activeEpoch(of: application) == nil { return nil }
        // It may have ended since the ledger was read.
        return ledger.isChanging ? nil : incompleteSwitch(among: restoredCopies)
    }

    /// The active region now reports on these backups.
    package func forgetFailure() throws(PortError) {
        var record: TakeRecord = records.take
        guard record.retryAt != nil || record.logFailure != nil else { return }
        (record.retryAt, record.attempts, record.failure, record.logFailure) = (nil, 0, nil, nil)
        try records.store(record)
    }

    /// Making a copy the main repository adds none. That precedes a restore, when production may be damaged.
    func hasNewPlace(since record: TakeRecord) -> Bool { !Set(places).isSubset(of: record.places ?? places) }

    func needsBackup(_ record: TakeRecord, of generation: DataGeneration, at now: Timestamp) -> Bool {
        guard let last = record.takenAt, record.generation == generation, last <= now else { return true }
        return definition.due(after: last).map { $0 <= now } ?? false
    }

    /// A failing copy must not delay the next backup.
    func retryTime(after record: TakeRecord, at now: Timestamp) -> Timestamp {
        let longest: Duration = min((definition.every?.value ?? Self.maxRetryDelay) / 4, Self.maxRetryDelay)
        let retry: Timestamp = now + min(.seconds(15 << min(record.attempts, 10)), longest)
        guard let next = record.takenAt.flatMap(definition.due), next > now else { return retry }
        return min(retry, next)
    }

    /// - Throws: ``PortError/Code/rejected`` if this host's data is not known to be production's.
    func generation() throws(PortError) -> DataGeneration {
        let copies: [RestoreRecord] = restoredCopies
        if let problem = incompleteSwitch(among: copies) { throw PortError(.rejected, problem) }
        // One file or table does not make it other data.
        let copy: String? = copies.filter { $0.phase.displacesOriginal && $0.copy?.part == nil }.lastSwitched?.name
        guard let application = definition.application else { return DataGeneration(epoch: 0, copy: copy) }
        guard let epoch = directories.activeEpoch(of: application) else {
            throw PortError(
                .rejected,
                "\(application) is not active on this host; take the backup in the active region"
            )
        }
        return DataGeneration(epoch: epoch.rawValue, copy: copy)
    }

    private var ledger: RestoreLedger { RestoreLedger(of: name, in: directories) }

    /// A ledger that cannot be read also prevents every switch.
    private var restoredCopies: [RestoreRecord] { (try? ledger.records()) ?? [] }

    private func incompleteSwitch(among copies: [RestoreRecord]) -> String? {
        copies.compactMap { $0.incompleteSwitch(of: name) }.first
    }

    private static let maxRetryDelay: Duration = .seconds(1800)
}
