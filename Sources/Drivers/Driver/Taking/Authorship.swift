import Domain
import Ports

/// Decides whether this host may add to a set of backups, and so expire them (safety contract, 3.16). It does no I/O.
///
/// A deposed primary, a replaced server that comes back, or a neighbour such as staging would otherwise make its own
/// data the newest recovery point.
struct Authorship {
    let name: BackupName
    /// This host's, without takeovers.
    let own: BackupAuthor
    /// Its ``BackupAuthor/id`` from before it had a fence.
    let formerID: String
    let host: String?
    /// Whether a copy from these backups is in production here.
    let hasRestored: Bool
    /// The ``BackupHistory/identity`` of what it has backed up so far.
    var identity: String?

    /// The author of the next backup.
    func author(after backups: [TakenBackup], by takeover: BackupTakeover?) throws(PortError) -> BackupAuthor {
        let complete: [(backup: TakenBackup, author: BackupAuthor)] = backups.sorted { $0.start > $1.start }
            .compactMap { backup in backup.author.map { (backup, $0) } }
        guard let (newest, last) = complete.max(by: { $0.author.rank < $1.author.rank }) else { return own }
        // An agent of an earlier release may have taken the newest.
        let peers: [(backup: TakenBackup, author: BackupAuthor)] = complete.filter {
            $0.author.takeovers == last.takeovers
        }
        let cluster: String? = peers.firstNonNil(\.author.cluster).flatMap {
            own.cluster == nil || $0 == own.cluster ? nil : $0
        }
        let known: Set<String> = Set(peers.flatMap(\.author.authorities))
        let isNamesake: Bool = !known.isEmpty && !own.authorities.isEmpty && known.isDisjoint(with: own.authorities)
        let isOwn: Bool = last.id == formerID || last.id == own.id && cluster == nil && !isNamesake
        var author: BackupAuthor = own
        author.takeovers = last.takeovers &+ (takeover == nil ? 0 : 1)
        if isOwn, last.epoch <= own.epoch { return author }
        var problem: String = cluster.map { "is of the cluster \($0)" } ?? "is another host's or plan's"
        if isNamesake, cluster == nil { problem = "is of a cluster with the same name, but another CA" }
        if isOwn { problem = "is of epoch \(last.epoch), not \(own.epoch)" }
        let command: String = "run holdfast-agent backup take \(name) --take-over"
        var remedy: String = "if that same data is now in production here, \(command)"
        // Many hosts have the same name.
        let hasTaken: Bool = peers.contains {
            $0.backup.host == host && (identity == nil || $0.backup.identity ?? identity == identity)
        }
        if !isOwn, !hasRestored, let other = newest.host, !hasTaken {
            if takeover == .ofReplica(host: other) { return author }
            problem += ", and this host has not restored it"
            remedy =
                takeover == nil
                ? "to replace \(other), restore its data here, and then \(command)"
                : "if this host has replaced \(other) in production, as its replica or under a new name, add --replica-of \(ShellText.word(other))"
        } else if takeover != nil {
            return author
        }
        throw PortError(
            .rejected,
            "the newest backup, \(newest.name), \(problem); other data needs its own repository; \(remedy)"
        )
    }
}

/// An operator's request to continue the backups of another author.
package enum BackupTakeover: Hashable, Sendable {
    /// This host has taken or restored them.
    case ofSameData
    /// The operator vouches that the data here is a replica of that host's.
    case ofReplica(host: String)
}
