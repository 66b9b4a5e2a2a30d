import Domain

// A standby's lag counts only if it descends from the active primary (safety contract, 3.2).
extension Monitoring {
    /// The leader journals the lineage of each active primary, for controllers that start after it is lost.
    mutating func recordLineages() {
        guard context.outcome.records.isEmpty, context.mayRecordNewestKinds else { return }
        for state in cluster.applications.values where context.outcome.records.count < Self.maxRecordsAtOnce {
            let region: RegionID = state.assignment.region
            for check in state.plan.gauges(of: .replicationLag).map(\.id) {
                guard let seen = seenLineage(by: check, state), seen != state.lineages[region]?[check] else { continue }
                record(.agent(.lineage(application: state.plan.application, region: region, check: check, seen)))
            }
        }
    }

    private static var maxRecordsAtOnce: Int { 50 }

    /// Of the server that took the active region's writes last. Of several at one time, the later timeline has replaced the other.
    private func seenLineage(by check: CheckID, _ state: ApplicationState) -> WALLineage? {
        let gauge = ReplicationView.Gauge(application: state.plan.application, check: check)
        let writers: [WriterSettings] = agents.all(in: state.assignment.region) {
            $0.replication.writers[gauge]?.lineage != nil
        }
        .compactMap { $0.replication.writers[gauge] }
        guard let latest = writers.map(\.seenAt).max() else { return nil }
        let age: Duration = (state.plan.check(check)?.maxResultAge ?? .zero) + state.plan.detection.silenceAfter
        return writers.filter { latest - $0.seenAt <= age }.compactMap(\.lineage).max {
            ($0.timeline, $0.history ?? 0, $0.system ?? 0) < ($1.timeline, $1.history ?? 0, $1.system ?? 0)
        }
    }

    /// Why the lag of a standby in that region says nothing about the active primary's writes; `nil` if it does.
    func lineageDoubt(in region: RegionID, by checks: [CheckID], _ state: ApplicationState) -> String? {
        guard region != state.assignment.region, !isPlanted(.anyLineageCounts) else { return nil }
        let ignored: Bystanders = bystanders(in: region, state.plan)
        return checks.firstNonNil { check in
            let own: [AgentView] = agents.all(in: region) {
                $0.isExpected(at: now.instant) && !ignored.contains($0.id, for: check)
            }
            let heard: [AgentView] = own.filter {
                $0.isHeard(within: state.plan.detection.silenceAfter, at: now.instant)
            }
            let gauge = ReplicationView.Gauge(application: state.plan.application, check: check)
            // As for the lag, the last report of a lost agent counts only if no other agent reports.
            let reported: [WALLineage] = heard.compactMap { $0.replication.followed[gauge] }
            let standbys: [WALLineage] = reported.isEmpty ? own.compactMap { $0.replication.followed[gauge] } : reported
            let rivals: [WALLineage] = heard.compactMap {
                $0.replication.primaries[gauge]?.isFenced == false ? $0.replication.writers[gauge]?.lineage : nil
            }
            return standbys.firstNonNil { doubt(about: $0, beside: rivals, by: check, in: region, state) }
                ?? own.firstNonNil { doubt(aboutWALOf: $0, gauge, state) }
        }
    }

    /// A standby that once ran as a primary without a promotion keeps its timeline, so only its position gives it away:
    /// it had WAL that the primary had not written yet. It can never stream again.
    private func doubt(aboutWALOf agent: AgentView, _ gauge: ReplicationView.Gauge, _ state: ApplicationState)
        -> String?
    {
        guard let log = agent.replication.received[gauge], log.position.bytes > 0,
            agent.report(of: gauge)?.latest.figure(.stopped) == 1
        else { return nil }
        let active: RegionID = state.assignment.region
        let isAhead: Bool = agents.all(in: [active]).compactMap { $0.replication.sources[gauge] }.contains { source in
            source.timeline == log.timeline
                && source.complete(with: LogPosition(bytes: log.position.bytes - 1)).flatMap(log.reached(by:))
                    == log.position
        }
        return isAhead
            ? "the standby in \(agent.region) does not follow the primary in \(active): it has WAL that the primary did not write"
            : nil
    }

    /// `rivals` are the primaries of the standby's own region.
    private func doubt(
        about standby: WALLineage,
        beside rivals: [WALLineage],
        by check: CheckID,
        in region: RegionID,
        _ state: ApplicationState
    ) -> String? {
        let active: RegionID = state.assignment.region
        guard let primary = seenLineage(by: check, state) ?? state.lineages[active]?[check] else {
            // A standalone run often begins after the primary is lost, and its operator vouches for the target.
            return settings.isStandalone
                ? nil
                : "check \(check) has not seen the primary in \(active), so it cannot tell whether \(region) follows it"
        }
        let isUnproven: Bool = standby.history == nil || primary.history == nil
        let difference: String? =
            standby.difference(from: primary)
            ?? (isUnproven && standby.timeline > 1 && rivals.contains { standby.difference(from: $0) == nil }
                ? "\(region) has a primary of its own on its timeline" : nil)
        return difference.map { "the standby in \(region) does not follow the primary in \(active): \($0)" }
    }
}
