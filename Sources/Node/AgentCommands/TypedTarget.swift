import Domain
import Driver
import Ports
import TimeZones

extension BackupOptions {
    /// Reads a restore target, with its time in any absolute spelling. A backup that is named like a time comes first.
    func target(_ text: String?) async throws(PortError) -> RecoveryTarget {
        let target: RecoveryTarget = text.map { RecoveryTarget($0) } ?? .latest
        guard case .backup(let name) = target, let reading = TypedTime.read(name, now: nil) else { return target }
        // The restore reports why the backups cannot be listed, unless it has already finished.
        guard let listing = try? await load().driver.list(ListingRequest()),
            !listing.backups.contains(where: { $0.name == name })
        else { return target }
        switch reading {
        case .success(let time): return .time(time)
        case .failure(let problem): throw PortError(.rejected, "\"\(name)\" is not a backup, and \(problem.message)")
        }
    }
}
