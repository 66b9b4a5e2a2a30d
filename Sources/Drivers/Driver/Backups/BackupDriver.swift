import Domain
import Ports

/// One set of backups of agent.yaml. A driver reports facts and moves data: ``BackupSet`` derives the check from that,
/// and ``RestoreWorkflow`` restores and drills. `DriverFactory` chooses the implementation.
package protocol BackupDriver: Restorer, Sendable {
    /// Its name in agent.yaml.
    var name: BackupName { get }

    /// `nil` unless Holdfast takes these backups itself.
    var taker: (any BackupTaker)? { get }

    /// Everything that may be a backup.
    ///
    /// - Throws: ``PortError/Code/damaged`` if their storage is known to be missing. Other errors say nothing about them.
    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing

    /// Reads a backup that was listed as unread, and returns it with its condition and all else that this has shown.
    ///
    /// - Throws: ``PortError/Code/damaged`` if it cannot be restored. Other errors mean that it could not find out.
    func inspect(_ backup: BackupFacts, checksRepository: Bool) async throws(PortError) -> BackupFacts

    /// `nil` if production is not on this host, or cannot be profiled. It only reads production, and takes two minutes at most.
    func profileProduction() async throws(PortError) -> DataProfile?

    /// Why a restore, or a test of one, would fail; `nil` if no reason is known. It changes nothing.
    func restoreDefect() async -> String?

    /// Why a test would fail although a restore would not; `nil` if no reason is known.
    func testDefect() async -> String?

    /// Why a restored copy could not replace the original; `nil` if no reason is known. It changes nothing.
    func switchDefect() async -> String?

    /// Whether the original is a replica, which ``switchDefect()`` refuses only until its promotion.
    func isReplica() async -> Bool

    /// Why that part cannot be restored alone; `nil` if no reason is known. It changes nothing.
    func defect(ofRestoring part: RestorePart) async -> String?
}

extension BackupDriver {
    package var taker: (any BackupTaker)? { nil }
    package func testDefect() async -> String? { nil }

    package func profileProduction() async throws(PortError) -> DataProfile? { nil }
    package func switchDefect() async -> String? { nil }
    package func isReplica() async -> Bool { false }
    package func defect(ofRestoring part: RestorePart) async -> String? { refusal(of: part) }

    /// For a kind of part that the driver does not know.
    package func refusal(of part: RestorePart) -> String {
        "the backups \(name) cannot restore one \(part.kind); restore a copy with --restore-only, and take it from there"
    }

    /// For a copy that no step of the plan switches to. An operator still can, so the defect counts against a drill. It
    /// does not count against a copy from which data is only read.
    package func reportSwitchDefect(_ defect: String, _ context: StepContext) async {
        if await isReplica() { return context.print("a switch is not tested on a replica") }
        let evidence: String = "a switch would fail: \(defect)"
        guard context.isTest || context.isDrill else { return context.print("warning: \(evidence)") }
        let remedy: String = "this matters unless you never switch to these backups on this host"
        context.report(RecoveryFinding(.serverMisconfigured, name.rawValue, evidence, remedy: remedy))
    }
}

package struct ListingRequest: Sendable {
    /// How long the listing may take.
    package var limit: Duration
    /// Only the check reports notes and the location.
    package var isForCheck: Bool
    /// The ``DataProfile/lineage`` that production had when it was last profiled.
    package var lineage: String?
    /// The loss that the check allows.
    package var maxLoss: Duration?
    /// Whether this host may take backups now. Behind a fence, that needs a valid lease.
    package var mayTakeBackups: Bool = false

    package init(limit: Duration = .seconds(3600), isForCheck: Bool = false, lineage: String? = nil) {
        (self.limit, self.isForCheck, self.lineage) = (limit, isForCheck, lineage)
    }
}

extension Duration {
    /// Rounded for display: a duration of days needs no seconds.
    package var rough: String {
        let seconds = wholeMilliseconds / 1000
        let unit: Int64 = seconds >= 2 * 86_400 ? 3600 : seconds >= 2 * 3600 ? 60 : 1
        return Duration.seconds(seconds / unit * unit).text
    }
}

extension Int64 {
    /// For display.
    package var asSize: String { ByteText.atLeast(UInt64(clamping: self)) }
}
