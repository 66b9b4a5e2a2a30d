import Domain

/// Whether anything calls `holdfast schedule run`. Nothing pages when the timer is missing or stopped.
package struct ScheduleStatus: Sendable {
    /// The backups that have `take.every`.
    private let backups: [BackupName]
    /// `nil` if there is no record of a run.
    private let lastRun: Timestamp?

    package init(backups: [BackupName], lastRun: Timestamp?) { (self.backups, self.lastRun) = (backups, lastRun) }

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
