import Domain

/// Whether anything calls `holdfast schedule run`. Only a heartbeat's service notices a timer that is missing or stopped.
package struct ScheduleStatus: Sendable {
    /// The backups that have `take.every`.
    private let backups: [BackupName]
    /// `nil` if there is no record of a run.
    private let lastRun: Timestamp?
    private let hasHeartbeat: Bool

    package init(backups: [BackupName], lastRun: Timestamp?, hasHeartbeat: Bool = false) {
        (self.backups, self.lastRun, self.hasHeartbeat) = (backups, lastRun, hasHeartbeat)
    }

    /// Which failures no one would hear of; `nil` if there are none.
    func silence(canPage: Bool) -> String? {
        guard !backups.isEmpty, !hasHeartbeat else { return nil }
        let failure: String = canPage ? "this host or its timer stopped" : "a backup failed, or this host stopped"
        return "no one would hear if \(failure): add heartbeat.url_file to the commands file"
    }

    /// Why these backups are not being taken; `nil` if the schedule runs, or has none to take.
    func warning(at now: Timestamp) -> String? {
        guard !backups.isEmpty else { return nil }
        let effect: String =
            "scheduled backups (\(backups.map(\.rawValue).joined(separator: ", "))) are not being taken"
        guard let lastRun else { return "\(effect): the schedule has not run on this host yet" }
        // A time in the future was recorded before the clock was set back.
        let isRecent: Bool = now - lastRun <= Self.maxPause && lastRun - now <= Self.maxPause
        return isRecent ? nil : "\(effect): the schedule last ran at \(lastRun.text)"
    }

    /// Five periods of the timer.
    private static let maxPause: Duration = .seconds(300)
}
