import AgentFile
import Domain
import Ports

/// Writes one set of backups with the tool that owns their format. ``TakeWorkflow`` decides whether and when, and
/// ``RetentionPolicy`` what may be deleted. Any call may be cancelled or killed at any point.
package protocol BackupTaker: Sendable {
    var definition: TakeDefinition { get }

    /// The configured data and repositories, without secrets. A new one makes a backup due.
    var places: [String] { get }

    /// The set's own repository, if `restic check` should watch it.
    var checkedRepository: Restic? { get }

    /// The other repositories whose data `restic check` should read.
    var checkedCopies: [Restic] { get }

    /// Whether a repository would survive the loss of this host; `nil` if that is unknown.
    func isOffSite() async -> Bool?

    /// Where its repositories are, its own first; empty if that cannot be found out now.
    func storages() async -> [RepositoryStorage]

    /// The other repositories that could not serve a recovery now.
    func unusableCopies(within limit: Duration) async -> [RecoveryFinding]

    /// Whether the data on this host is a replica, which may lag. It throws if that cannot be found out.
    func isStandby() async throws(PortError) -> Bool

    /// Starts what an interrupted backup has left stopped. It needs no repository.
    func resumeProduction(_ context: StepContext) async throws(PortError)

    /// Throws while something that a backup has restarted does not work.
    func confirmProduction(_ context: StepContext) async throws(PortError)

    /// Creates the repositories that do not exist.
    func createRepositories(_ context: StepContext) async throws(PortError)

    /// The backups that Holdfast has taken, in all repositories that answer. It throws if the set's own does not.
    func inventory() async throws(PortError) -> [TakenBackup]

    /// Takes a backup into the set's own repository, and returns its name.
    ///
    /// It becomes a recovery point only if every program has succeeded, and `confirm` then returns.
    func take(as author: BackupAuthor, _ context: StepContext, confirm: Confirmation) async throws(PortError) -> String

    /// Saves what the server has logged since the last call into the set's own repository.
    ///
    /// - Returns: `false` if the server's log no longer continues the newest backup.
    func archiveLog(as author: BackupAuthor, _ context: StepContext, confirm: Confirmation) async throws(PortError)
        -> Bool

    /// Brings the other repositories up to date, and reads them back.
    func copy(as author: BackupAuthor, _ context: StepContext) async throws(PortError)

    /// Records in the repository that this backup has passed a drill. Other regions' retention must know.
    func markVerified(_ backup: String) async throws(PortError)

    /// Deletes these backups from all repositories. Maintenance also reclaims space. One that refuses deletions
    /// is left to `holdfast prune`.
    ///
    /// - Returns: `false` if another program has locked a repository. One in restic is awaited as long as `patience`.
    func expire(_ backups: [String], withMaintenance: Bool, patience: Duration, _ context: StepContext)
        async throws(PortError) -> Bool

    typealias Confirmation = @Sendable () throws(PortError) -> Void
}

extension BackupTaker {
    package func unusableCopies(within _: Duration) async -> [RecoveryFinding] { [] }
    package func resumeProduction(_: StepContext) async throws(PortError) {}
    package func confirmProduction(_: StepContext) async throws(PortError) {}
    package func archiveLog(as _: BackupAuthor, _: StepContext, confirm _: Confirmation) async throws(PortError) -> Bool
    {
        throw PortError(.rejected, "Holdfast archives no log for these backups; remove take.log_every")
    }

    func markVerified(_ backup: String, within limit: Duration) async throws(PortError) {
        let timeout = Precondition(every: limit) { () throws(PortError) in throw PortError(.unavailable, "timed out") }
        try await timeout.hold { () async throws(PortError) in try await self.markVerified(backup) }
    }
}

/// Who takes a backup. It is stored with the backup, so that a predecessor cannot add stale data after it.
package struct BackupAuthor: Hashable, Sendable {
    /// The application if the host has a fence, and otherwise a random name in the agent's state.
    package var id: String
    /// 0 without a fence.
    package var epoch: UInt64
    /// How often an operator has handed these backups to another author.
    package var takeovers: UInt32
    /// The name of its cluster; `nil` without a fence, and in the backups of 0.1.0.
    package var cluster: String?
    /// Fingerprints of the CAs that its cluster has had. Unlike the name, no other cluster has them.
    package var authorities: Set<String> = []

    package init(id: String, epoch: UInt64, takeovers: UInt32 = 0) {
        (self.id, self.epoch, self.takeovers) = (id, epoch, takeovers)
    }

    /// Unlike the time of a backup, this does not grow on a predecessor that is cut off.
    package var rank: (UInt32, UInt64) { (takeovers, epoch) }
}

/// A backup that Holdfast has taken, or what an interrupted attempt has left.
package struct TakenBackup: Hashable, Sendable {
    package var name: String
    /// Whether the driver's listing has that name, once it is complete.
    package var isListed: Bool = true
    package var start: Timestamp
    /// `nil` if it is incomplete.
    package var author: BackupAuthor?
    /// The name of the host that has taken it; `nil` if the repository itself refuses other data.
    package var host: String?
    /// See ``BackupHistory/identity``.
    package var identity: String?
    /// Whether every repository is known to have it.
    package var isCopied: Bool = true
    package var isVerified: Bool = false
    /// Whether its time contradicts the order of the backups.
    package var isMisdated: Bool = false
    /// All earlier backups whose files its restore reads.
    package var dependencies: [String] = []

    package init(name: String, start: Timestamp, author: BackupAuthor?) {
        (self.name, self.start, self.author) = (name, start, author)
    }
}
