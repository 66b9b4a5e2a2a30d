import Domain
import Glibc
import Ports

/// Restores one set of backups beside the original, and exchanges the two.
///
/// The process may be killed at any point. The same call is then made again, and must finish the work. Only
/// ``discard(_:_:)`` deletes data that has been in production. The caller holds a lock on the set of backups.
package protocol Restorer {
    /// Creates the copy and verifies it, without changing the original. It continues or replaces what an earlier call has left.
    ///
    /// - Throws: `PortError/worthless(_:)` if no retry can use the copy, and ``PortError/Code/damaged`` if the cause is
    ///   the backup itself: see `PortError/blamingBackup(inDrill:)`. Any other error fails only this attempt.
    func restore(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> RestoredCopy

    /// Whether an earlier attempt has left work that ``restore(_:_:)`` would continue; also if that cannot be found out.
    func canResume(_ context: StepContext) async -> Bool

    /// The copy as production would be after a switch; `nil` if it cannot be profiled, or is a block-level image.
    func profile(of copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> DataProfile?

    /// Why the application would not work after a switch, although the backup is sound. A retry asks again.
    func doubts(about copy: RestoredCopy, _ request: RestoreRequest, _ context: StepContext) async -> [String]

    /// Does as much of a switch as is possible without changing production. The copy is discarded afterwards.
    ///
    /// - Returns: whether a rehearsal took place, and passed.
    func rehearseSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> Bool

    /// Stops writes to the original, keeps it, and puts the copy in its place. A new region has no original.
    ///
    /// - Returns: outputs of the step; `kept` says where the original is.
    func switchOver(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String]

    /// Reverses a complete or interrupted switch, and keeps the copy with all that was written to it.
    ///
    /// - Returns: outputs of the step; `kept` says where the copy is.
    func undoSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String]

    /// Deletes whichever of the copy and the original is not in production. It must call
    /// ``StepContext/beginDeletion()`` after its checks, and before it deletes anything.
    ///
    /// - Parameters:
    ///   - copy: `nil` if its restore has not finished.
    ///   - context: names the copy.
    /// - Throws: why some of it remains.
    func discard(_ copy: RestoredCopy?, _ context: StepContext) async throws(PortError)
}

extension Restorer {
    package func canResume(_: StepContext) async -> Bool { false }
    package func profile(of _: RestoredCopy, _: StepContext) async throws(PortError) -> DataProfile? { nil }
    package func rehearseSwitch(to _: RestoredCopy, _: StepContext) async throws(PortError) -> Bool { false }
    package func doubts(about _: RestoredCopy, _: RestoreRequest, _: StepContext) async -> [String] { [] }
}

/// What to restore, and how to verify it.
package struct RestoreRequest: Hashable, Sendable {
    /// The selected backup, after its inspection.
    package var backup: BackupFacts
    package var target: RecoveryTarget
    package var selection: RecoveryTarget.Selection
    /// None may return NULL, false, 0 or no row.
    package var queries: [String]
    /// Whether the plan switches to such a copy.
    package var precedesSwitch: Bool = false
    /// The oldest recovery point that the loss gate has passed.
    package var notBefore: Timestamp?
    /// The only part to restore.
    package var part: RestorePart?
    /// Whether `latest` was requested, even if a retry has pinned the ``target`` to a time.
    package let acceptsNewer: Bool
    /// Why the catalog doubts the backup's size.
    var shrinkage: String?
    var isNewest: Bool = true
    /// The fingerprints of the differences from production for which newer backups are skipped.
    var knownFaults: Set<UInt64> = []
    var ignored: [String] = []

    package init(_ backup: BackupFacts, target: RecoveryTarget, selection: RecoveryTarget.Selection, queries: [String])
    {
        (self.backup, self.target, self.selection, self.queries) = (backup, target, selection, queries)
        acceptsNewer = target == .latest
    }

    /// Whether the set's `ignore` matches that table or directory.
    package func ignores(_ name: String) -> Bool { ignored.contains { fnmatch($0, name, 0) == 0 } }
}

extension StepContext {
    /// Whether it is the copy of a drill, which never goes into production.
    package var isTest: Bool { copy == Self.testCopy }

    /// No other copy can have a name that begins with an underscore.
    package static let testCopy: String = "_test"
}

/// A verified copy, as the agent records it between steps.
package struct RestoredCopy: Hashable, Codable, Sendable {
    /// A connection string without a password, or the path of restored files.
    package var connection: String
    /// What the driver needs for later steps, such as the identity of the copy.
    package var details: [String: String]
    /// What a drill reports as the backup and its recovery point, if the driver knows better than the listing.
    package var backup: String?
    package var reaches: Timestamp?
    /// Set if the driver has taken over the copy of another agent. It must satisfy ``RestoreRequest/notBefore``.
    package var adoptedPoint: Timestamp?
    /// What operators must know before they rely on it.
    package var warnings: [String]?
    /// What its restore has found. A retry that takes over the copy judges them again.
    package var findings: [RecoveryFinding]?
    /// Whether an operator has overridden the driver's doubts about it.
    package var hasAcceptedDoubts: Bool?
    /// The only part that it replaces. Its switch and its undo then change all or nothing, and throw
    /// ``PortError/Code/rejected`` only if production is as it was. A switch that has undone itself throws
    /// `PortError/worthless(_:)`.
    package var part: RestorePart?

    /// The end of a step's summary.
    var warningText: String { (warnings ?? []).isEmpty ? "" : "; warning: \((warnings ?? []).excerpt())" }

    mutating func accept(_ doubts: [String]) {
        if !doubts.isEmpty { (warnings, hasAcceptedDoubts) = (doubts + (warnings ?? []), true) }
    }

    package init(connection: String, details: [String: String] = [:]) {
        self.connection = connection
        self.details = details
    }
}

extension PortError {
    /// For the failure of a tool that reads a backup. A drill blames the backup if the tool reports damage. A recovery does
    /// not, because its retry would then need an override.
    package func blamingBackup(inDrill isDrill: Bool) -> PortError {
        guard isDrill, code == .rejected, Self.signsOfDamage.contains(where: { message.contains($0) }) else {
            return self
        }
        return PortError(.damaged, message)
    }

    /// These tools have the same exit code for faults of the host, the network and the storage service.
    private static let signsOfDamage: [String] = [
        // restic
        "Unknown blob", "not found in index", "not found in repository", "ciphertext verification failed",
        "wrong data returned",
        // tar and sha256sum
        "Skipping to next header", "invalid compressed data", "did NOT match",
        // pg_verifybackup
        "in the manifest", "checksum mismatch", "could not parse backup manifest",
        // pgBackRest
        "does not match expected checksum", "unable to open missing file", "unexpected eof in compressed data",
        "data error",
        "zst error", "lz4 error",
        // The statuses of an RDS instance
        "incompatible-restore", "restore-error",
    ]
}
