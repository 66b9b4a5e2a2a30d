import Domain

/// What can be restored from one set of backups in one region.
package struct BackupSetView: Hashable, Codable, Sendable {
    /// A successful restore.
    package struct Test: Hashable, Codable, Sendable {
        /// The backup that was restored; `nil` if the step did not record it.
        package var backup: String?
        /// When it was restored.
        package var at: Timestamp
        package var execution: ExecutionID

        package init(backup: String?, at time: Timestamp, execution: ExecutionID) {
            (self.backup, at, self.execution) = (backup, time, execution)
        }
    }

    /// A span of time.
    package struct Period: Hashable, Codable, Sendable {
        /// Its start.
        package var from: Timestamp
        /// Its end.
        package var until: Timestamp
    }

    package var application: ApplicationID
    package var region: RegionID
    /// The name of the set in agent.yaml.
    package var name: BackupName
    /// The agent that has listed them; `nil` if none has.
    package var agent: AgentID?
    /// When they were listed.
    package var listedAt: Timestamp?
    /// Why their check does not pass.
    package var problem: String?
    /// The recovery points, oldest first.
    package var points: [RecoveryPoint] = []
    /// How many more there are between the oldest and the next.
    package var omitted: Int = 0
    /// The periods that can be restored to any second, oldest first; `nil` without a continuous log.
    package private(set) var ranges: [Period]?
    /// The periods between the ranges that the log does not cover; `nil` without a continuous log.
    package private(set) var gaps: [Period]?
    /// The periods that only omitted recovery points may cover; `nil` without a continuous log.
    package private(set) var unknown: [Period]?
    /// The newest backups that are no recovery points, oldest first; `nil` if there are none.
    package var skipped: [SkippedBackup]?
    /// The last test of the set, and that of each listed backup; newest first.
    package var tests: [Test] = []

    package init(application: ApplicationID, region: RegionID, name: BackupName) {
        (self.application, self.region, self.name) = (application, region, name)
    }

    /// Sets the recovery points, and the periods that follow from them.
    package mutating func show(_ list: RecoveryPointList) {
        (points, omitted) = (list.points, list.omitted)
        let continued: [RecoveryPoint] = points.filter { $0.until != nil }
        guard let oldest = points.first, let first = continued.first else {
            (ranges, gaps, unknown) = (nil, nil, nil)
            return
        }
        // The omitted backups are older than this, and their log ends where that of a later backup ends.
        let horizon: Timestamp? = omitted > 0 ? points.dropFirst().first?.time ?? oldest.time : nil
        var (covered, lost, unlisted): ([Period], [Period], [Period]) = ([], [], [])
        if horizon != nil, oldest.time < first.time { unlisted.append(Period(from: oldest.time, until: first.time)) }
        var (start, furthest): (Timestamp, RecoveryPoint) = (first.time, first)
        for point in continued {
            if point.time > furthest.latest {
                covered.append(Period(from: start, until: furthest.latest))
                let between = Period(from: furthest.latest, until: point.time)
                // An omitted backup may continue on another branch of the history.
                let isKnown: Bool = horizon.map { $0 <= between.from && furthest.lineage == point.lineage } ?? true
                if isKnown { lost.append(between) } else { unlisted.append(between) }
                start = point.time
            }
            if point.latest >= furthest.latest { furthest = point }
        }
        (ranges, gaps, unknown) = (covered + [Period(from: start, until: furthest.latest)], lost, unlisted)
    }
}

/// What a scenario would restore from one set of backups.
package struct PlannedRestoreView: Hashable, Codable, Sendable {
    /// The name of the set in agent.yaml.
    package var name: BackupName
    /// The backup that it starts from; `nil` if only the agent knows.
    package var backup: String?
    /// The restored data has every write before this time; `nil` if that is unknown.
    package var reaches: Timestamp?
    /// From then until now, plus the preparation; `nil` if that is unknown, or if production does not change.
    package var loss: Duration?
    /// For how long production will go on taking writes, by the last drill; `nil` if it takes none, or that is unknown.
    package var preparation: Duration?
    /// Whether the restored copy replaces the production data.
    package var replacesProduction: Bool
    /// The backups that are nearer to the target but are not restored, oldest first; `nil` if there are none.
    package var skipped: [SkippedBackup]?
    /// Why the backup that it starts from is suspect; `nil` if it is not.
    package var doubt: String?
    /// The only part that it restores, as `file:PATH`, `table:NAME` or `service:NAME`; `nil` for everything.
    package var part: String?

    package init(name: BackupName, replacesProduction: Bool) {
        (self.name, self.replacesProduction) = (name, replacesProduction)
    }

    /// What it skips or doubts, one line each.
    package var warnings: [String] {
        let doubts: [String] = doubt.map { ["\(name): \(backup ?? "the backup") is suspect: \($0)"] } ?? []
        return doubts + (skipped ?? []).reversed().map { "\(name): \($0.backup) is skipped: \($0.reason)" }
    }

    package var summary: String {
        let point = reaches.map { "to \($0)" } ?? "to an unknown recovery point"
        let only: RestorePart? = part.flatMap { RestorePart(rawValue: $0) }
        let what = "\(only.map { "only \($0)" } ?? name.rawValue) \(point)\(backup.map { ", from \($0)" } ?? "")"
        guard replacesProduction else { return "\(what), beside the original" }
        let extent: String? = loss.map {
            preparation == nil ? " (\($0.roundedText) so far)" : " (about \($0.roundedText) by the switch)"
        }
        let losing: String = "\(only == nil ? "production" : "it") loses every later write\(extent ?? "")"
        guard case .service? = only else { return "\(what); \(losing)" }
        return "\(what); \(losing), also in the volumes that it shares, whose other users restart"
    }
}
