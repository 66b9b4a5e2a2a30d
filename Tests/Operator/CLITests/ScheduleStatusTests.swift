import Domain
import Testing

@testable import CLI

@Suite struct ScheduleStatusTests {
    private let now = Timestamp(milliseconds: 1_800_000_000_000)

    @Test(arguments: [0, 60, 300, -300])
    func aRecentRunDrawsNoWarning(secondsAgo: Int64) {
        #expect(status(secondsAgo: secondsAgo).warning(at: now) == nil)
    }

    /// A negative age means that the clock was set back, and the schedule has not run since.
    @Test(arguments: [301, 86_400, -301])
    func aStoppedScheduleIsReportedWithItsLastRun(secondsAgo: Int64) {
        let warning = status(secondsAgo: secondsAgo).warning(at: now)
        #expect(
            warning?.hasPrefix("scheduled backups (main, files) are not being taken: the schedule last ran at") == true
        )
    }

    @Test func aScheduleThatNeverRanIsReportedOnlyIfItHasBackups() {
        #expect(ScheduleStatus(backups: ["main"], lastRun: nil).warning(at: now)?.hasSuffix("on this host yet") == true)
        #expect(ScheduleStatus(backups: [], lastRun: nil).warning(at: now) == nil)
    }

    private func status(secondsAgo: Int64) -> ScheduleStatus {
        ScheduleStatus(
            backups: ["main", "files"],
            lastRun: Timestamp(milliseconds: now.milliseconds - secondsAgo * 1000)
        )
    }
}
