import Domain
import Driver
import Host
import Ports

/// Compares the WAL in `pgbackrest.copies` with that in the set's own repository.
struct PgBackRestCopyCheck {
    let name: BackupName
    let own: BackupInventory
    let primary: Lineage
    let maxLoss: Duration?

    /// A copy that cannot be read does not fail the check: its region may be lost.
    func review(_ repository: PgBackRestRepository, within limit: Duration, into listing: inout BackupListing) async {
        let label: String = "repo\(repository.number)"
        var inventory: BackupInventory
        do throws(BackupFault) { inventory = try await repository.scan(within: limit) } catch {
            let evidence: String = "backups \(name): \(label) was not checked: \(error.message)"
            return listing.findings.append(
                RecoveryFinding(.copyUnusable, "\(name)/\(label)", evidence, remedy: "check its storage")
            )
        }
        inventory.trace(live: primary, recorded: nil)
        let remedy: String = "run holdfast-agent backup take \(name)"
        guard let newest = inventory.backups.last(where: { $0.condition == .intact && $0.isOfProduction }) else {
            let evidence: String = "backups \(name): \(label) has no usable backup"
            return listing.findings.append(RecoveryFinding(.copyUnusable, "\(name)/\(label)", evidence, remedy: remedy))
        }
        guard let segment = overdueSegment(after: newest, in: inventory) else { return }
        listing.problems.append(
            "\(label) lacks WAL segment \(segment); make sure that archive_command writes to it, then \(remedy)"
        )
    }

    /// The segment at which a restore from the copy would stop, if that is a gap or loses too much.
    private func overdueSegment(after backup: Backup, in inventory: BackupInventory) -> String? {
        guard let start = backup.log, let log = inventory.logs[backup.system], let archive = log.archive,
            let wal = own.wal
        else { return nil }
        let run: WALArchive.Run = archive.run(from: start)
        let last: WALArchive.Segment = run.last ?? archive.segment(at: start)
        let later: [WALArchive.Segment] = wal.segments.keys.filter { $0.timeline == primary.timeline && $0 > last }
        let now: Timestamp = SystemTime().wall
        guard let next = later.min(), let file = wal.segments[next], now - file.modified > Self.maxDelay else {
            return nil
        }
        if let missing = run.missing { return archive.name(of: missing) }
        let reaches: Timestamp = log.ends[backup.name] ?? backup.end
        let loss: Duration = now - reaches
        return loss > (maxLoss ?? Self.maxDelay) ? archive.name(of: next) : nil
    }

    /// A segment does not reach all repositories at once, and parallel pushes finish in any order.
    private static let maxDelay: Duration = .seconds(60)
}
