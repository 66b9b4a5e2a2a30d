import Domain
import Runbook

/// One set of backups in a region that the application has left (safety contract, 3.6).
///
/// The jobs there may go on backing up its old data under new dates. So a backup, or its WAL, reaches beyond the move only
/// if the active region has listed it too.
struct DeposedBackups {
    fileprivate let deposedAt: Timestamp
    fileprivate let own: [RecoveryPoint]
    fileprivate let active: [RecoveryPoint]
    /// When the active region has listed its backups.
    fileprivate let listedAt: Timestamp?

    /// The backup with the most of the active region's writes, cut to those; `nil` if none has any.
    var bestConfirmed: RecoveryPoint? {
        try? RecoveryTarget.latest.select(from: own.compactMap(confirmed)).point
    }

    /// The backups that an agent would prefer to that one.
    var unconfirmed: [RecoveryPoint] {
        guard let best = bestConfirmed else { return [] }
        return own.filter { confirmed($0) == nil && ($0.latest, $0.time) > (best.latest, best.time) }
    }

    /// One of those that is too new for the active region's last listing.
    var awaited: RecoveryPoint? {
        listedAt.flatMap { listed in unconfirmed.last { ($0.ended ?? $0.time) + Self.listingDelay > listed } }
    }

    /// The time that a restore certainly reaches, if that is less than its dates say. Only `backup.restore` can be held
    /// to one backup; hooks take the newest.
    fileprivate func shortenedReach(isByHooks: Bool) -> Timestamp? {
        guard let newest = try? RecoveryTarget.latest.select(from: own).point else { return nil }
        let reach: Timestamp = (isByHooks ? confirmed(newest) : bestConfirmed)?.latest ?? deposedAt
        return reach < newest.latest ? reach : nil
    }

    private func confirmed(_ point: RecoveryPoint) -> RecoveryPoint? {
        guard point.latest > deposedAt, let current = try? RecoveryTarget.latest.select(from: active).point,
            current.latest > deposedAt
        else { return nil }
        if let lineage = point.lineage, let production = current.lineage { return lineage == production ? point : nil }
        // Copying may change a backup's name or its date. Both regions' jobs may use the same names, or start together.
        let twin: RecoveryPoint? = active.last {
            ($0.backup == point.backup || $0.time == point.time)
                && ($0.bytes == point.bytes || $0.bytes == nil || point.bytes == nil)
        }
        // The WAL of either region may continue a backup from before the move.
        guard let twin, min(twin.time, point.time) > deposedAt || point.until != nil && twin.until == point.until
        else { return nil }
        var confirmed: RecoveryPoint = point
        confirmed.time = min(twin.time, point.time)
        return confirmed
    }

    /// An agent may take a younger file for unfinished.
    private static let listingDelay: Duration = .seconds(60)
}

extension Monitoring {
    /// `nil` if the application has not left the region, or no agent lists these backups there.
    func deposedBackups(_ name: BackupName, in target: RegionID, beside source: RegionID, _ state: ApplicationState)
        -> DeposedBackups?
    {
        guard target != source, let deposedAt = state.cold.deposedAt[target],
            let own = result(of: name, in: target, state.plan)?.report.latest.recoveryPoints
                ?? lastListing(of: name, in: target, state.plan)?.list
        else { return nil }
        let active: ReplicationView.Listing? = lastListing(of: name, in: source, state.plan)
        return DeposedBackups(
            deposedAt: deposedAt,
            own: own.points,
            active: active?.list.points ?? [],
            listedAt: active.map { now.wall + ($0.takenAt - now.instant) }
        )
    }

    /// The set that a move to a deposed region restores least of, if any reaches less far than its dates say.
    func deposedReach(in target: RegionID, by scenario: Scenario?, _ state: ApplicationState)
        -> (name: BackupName, time: Timestamp)?
    {
        guard let scenario, state.cold.deposedAt[target] != nil else { return nil }
        let builtIn: [BackupName] = scenario.runbook.filter { $0.action.backupAction == .restore }
            .compactMap(\.action.backup)
        let names: [BackupName] = state.plan.coldGauges(for: scenario).compactMap(\.backup)
        let reaches: [(name: BackupName, time: Timestamp)] = names.compactMap { name in
            deposedBackups(name, in: target, beside: state.assignment.region, state)?
                .shortenedReach(isByHooks: !builtIn.contains(name)).map { (name: name, time: $0) }
        }
        return reaches.min { $0.time < $1.time }
    }

    /// Also from an agent that has since been lost with its region.
    private func lastListing(of name: BackupName, in region: RegionID, _ plan: Plan) -> ReplicationView.Listing? {
        guard let planned = plan.region(region) else { return nil }
        let listings: [ReplicationView.Listing] = plan.checks.filter { $0.backup == name }.flatMap { check in
            let gauge = ReplicationView.Gauge(application: plan.application, check: check.id)
            return agentsInService(in: site(of: check, for: planned)).compactMap { $0.replication.listings[gauge] }
        }
        return listings.max { $0.takenAt < $1.takenAt }
    }
}
