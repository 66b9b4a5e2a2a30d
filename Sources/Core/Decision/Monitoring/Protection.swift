import Domain
import OperatorAPI

// The findings and notes in agents' reports, and those that follow from comparing the reports of two regions.
extension Monitoring {
    /// What the databases on both sides say against a move. The last report of a silent agent still counts: a lost
    /// primary's findings are those that a failover must name.
    func findings(ofMoveTo target: RegionID, _ state: ApplicationState) -> [RecoveryFinding] {
        let reported: [RecoveryFinding] = [state.assignment.region, target].flatMap { region in
            reportedFindings(in: region, state) { !$0.isAboutBackups } + unguardedMembers(in: region, state.plan)
        }
        return (reported + archivingStops(of: state, movingTo: target)).unique.bounded
    }

    /// Where the data is less protected than intended, wherever the application goes.
    func findingsAboutProtection(of state: ApplicationState) -> [RecoveryFinding] {
        let active: RegionID = state.assignment.region
        // Without a standby, a failing backup check is an obstacle of its own.
        let failing: [CheckReport] =
            state.plan.isSingleSite || settings.isStandalone ? [] : failingBackupChecks(in: active, state)
        let lapses: [RecoveryFinding] = failing.map {
            RecoveryFinding(
                .backupsFailing,
                $0.check.rawValue,
                $0.failureText,
                remedy: "see holdfast recovery-points \(state.plan.application)"
            )
        }
        return reportedFindings(in: active, state, where: \.isAboutBackups) + lapses + archivingLapses(of: state)
            + synchronousLapses(of: state)
    }

    func checkNotes(of state: ApplicationState) -> [String] {
        state.plan.regions.flatMap { currentReports(in: $0.id, state) }.flatMap { $0.latest.notes ?? [] }.unique
    }

    /// Backup jobs do not move with the primary.
    func backupLapses(of state: ApplicationState, movingTo target: RegionID?) -> [String] {
        target.map { failingBackupChecks(in: $0, state).map(\.failureText) } ?? []
    }

    private func failingBackupChecks(in region: RegionID, _ state: ApplicationState) -> [CheckReport] {
        let checks: [CheckID] = state.plan.checks.filter { $0.backup != nil }.map(\.id)
        guard !checks.isEmpty else { return [] }
        let failing: [CheckReport] = currentReports(in: region, state).filter { $0.status == .down }
        return checks.compactMap { check in failing.first { $0.check == check } }
    }

    private func reportedFindings(
        in region: RegionID,
        _ state: ApplicationState,
        where counts: (CheckDefinition) -> Bool
    ) -> [RecoveryFinding] {
        // A working member may lead tomorrow, so its findings count.
        let lost: [MemberView] = memberViews(in: region, state.plan).filter { !$0.isWorking }
        let ignored: Bystanders = lost.isEmpty ? Bystanders() : bystanders(in: region, state.plan)
        return agents.all(in: region) { $0.isExpected(at: now.instant) }
            .filter { agent in !ignored.contains(agent.id) || !lost.contains { $0.agent == agent.id } }
            .flatMap { $0.reports(on: state.plan.application, subject: region) }
            .filter { $0.latest.findings != nil && state.plan.check($0.check).map(counts) == true }
            .flatMap { $0.latest.findings ?? [] }
    }

    /// Not reported beforehand: with that setting, a promoted server commits nothing until it has a standby.
    private func synchronousLapses(of state: ApplicationState) -> [RecoveryFinding] {
        let active: RegionID = state.assignment.region
        return state.plan.gauges(of: .replicationLag).compactMap { check in
            let gauge: ReplicationView.Gauge = .init(application: state.plan.application, check: check.id)
            let previous: AgentView? = agents.all(in: state.plan.targets(from: active)).first { agent in
                agent.replication.writers[gauge].map {
                    $0.isSynchronous && now.instant - $0.seenAt < Self.settingsRememberedFor
                } ?? false
            }
            guard let previous,
                currentReports(in: active, state)
                    .contains(where: { $0.check == check.id && $0.latest.figure(.synchronous) == 0 })
            else { return nil }
            return RecoveryFinding(
                .synchronousLapsed,
                check.databaseSubject,
                "\(check.databaseText) replicated synchronously in \(previous.region), but does not in \(active)",
                remedy: "if the old primary has rejoined and that lasts, set synchronous_standby_names there"
            )
        }
    }

    private func currentReports(in region: RegionID, _ state: ApplicationState) -> [CheckReport] {
        agents.all(in: region) { $0.isHeard(within: state.plan.detection.silenceAfter, at: now.instant) }
            .flatMap { $0.reports(on: state.plan.application, subject: region) }
    }
}

extension CheckReport {
    fileprivate var failureText: String { "the backups in \(subject) fail the check \(check): \(latest.summary)" }
}
