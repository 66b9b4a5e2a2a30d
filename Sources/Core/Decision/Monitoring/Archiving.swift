import Domain

// Point-in-time recovery ends with a move to a server that archives no WAL.
extension Monitoring {
    /// Databases whose archive a move would interrupt. A standby does not archive what its source has failed to.
    func archivingStops(of state: ApplicationState, movingTo target: RegionID) -> [RecoveryFinding] {
        let active = state.assignment.region
        return state.plan.gauges(of: .replicationLag).compactMap { check in
            guard let own = archiving(by: check, in: active, state), own.isWanted else { return nil }
            guard let defect = archiving(by: check, in: target, state)?.defect else {
                return own.defect.map {
                    RecoveryFinding(
                        .archivingStops,
                        check.databaseSubject,
                        "a move would leave a gap in the archive of \(check.databaseText), which lacks WAL from \(active): \($0)",
                        remedy: "repair archiving first, or take a base backup after the move"
                    )
                }
            }
            return RecoveryFinding(
                .archivingStops,
                check.databaseSubject,
                "\(check.databaseText) archives WAL in \(active), but would not in \(target): \(defect)",
                remedy: "configure archiving there as in \(active)"
            )
        }
    }

    /// Databases of the active region that archive no WAL, although they are set up to or their predecessors did.
    func archivingLapses(of state: ApplicationState) -> [RecoveryFinding] {
        let active = state.assignment.region
        return state.plan.gauges(of: .replicationLag).compactMap { check in
            guard let own = archiving(by: check, in: active, state), let defect = own.defect else { return nil }
            let gauge = ReplicationView.Gauge(application: state.plan.application, check: check.id)
            let isElsewhere = state.plan.targets(from: active).contains { region in
                archiving(by: check, in: region, state)?.isWanted == true || archivedLately(gauge, in: region)
            }
            guard own.isWanted || isElsewhere else { return nil }
            return RecoveryFinding(
                .archivingLapsed,
                check.databaseSubject,
                "\(check.databaseText) archives no WAL in \(active), where \(state.plan.application) is active: \(defect)",
                remedy: "repair archiving, and take a new base backup"
            )
        }
    }

    /// Only the agent on the server's host can find that a program is missing, so a defect counts first.
    private func archiving(by check: CheckDefinition, in region: RegionID, _ state: ApplicationState) -> WALArchiving? {
        let gauge = ReplicationView.Gauge(application: state.plan.application, check: check.id)
        let heard = agents.all(in: region) { $0.isHeard(within: state.plan.detection.silenceAfter, at: now.instant) }
        let seen = heard.compactMap { $0.report(of: gauge)?.latest.archiving }
        return seen.first { $0 != .on } ?? seen.first
    }

    /// A rejoin replaces the `ALTER SYSTEM` settings of an old primary, so its current ones may not show it any more.
    private func archivedLately(_ gauge: ReplicationView.Gauge, in region: RegionID) -> Bool {
        agents.all(in: [region]).contains { agent in
            agent.replication.writers[gauge].map {
                $0.archiving?.isWanted == true && now.instant - $0.seenAt < Self.settingsRememberedFor
            } ?? false
        }
    }

    /// Operators may have turned a setting off on purpose.
    static var settingsRememberedFor: Duration { .day }
}

extension WALArchiving {
    /// Whether someone has set it up.
    fileprivate var isWanted: Bool {
        switch self {
        case .on, .failing, .missingProgram: true
        case .off, .noCommand: false
        }
    }
}

extension CheckDefinition {
    var databaseSubject: String { with["database"]?.scalarText ?? id.rawValue }
    var databaseText: String { with["database"]?.scalarText.map { "database \($0)" } ?? "the database of \(id)" }
}
