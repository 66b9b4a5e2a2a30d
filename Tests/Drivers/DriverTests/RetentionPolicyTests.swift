import AgentFile
import ConfigurationFile
import Domain
import TestSupport
import Testing

@testable import Driver

/// Safety contract, 3.16. Backups are named by the hour at which they start, and take half an hour.
struct RetentionPolicyTests {
    private static let daily = Array(stride(from: 0, through: 240, by: 24))

    /// Hour 0 is midnight on Monday, 26 January 2026.
    private func time(_ hour: Int) -> Timestamp { Timestamp(milliseconds: 1_769_385_600_000) + .seconds(hour * 3600) }

    private func take(_ text: String) throws -> TakeDefinition {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        try scratch.write("take.yaml", text)
        return try ConfigurationFile.read(TakeDefinition.self, from: scratch.file("take.yaml"))
    }

    private func kept(
        _ retention: String = "within: 1d",
        of hours: [Int] = daily,
        unusable: [Int] = [],
        restoring: Set<String> = [],
        wipedAt: Int = .max,
        change: (inout TakenBackup) -> Void = { _ in }
    ) throws -> [Int] {
        var backups = hours.map {
            TakenBackup(name: "\($0)", start: time($0), author: BackupAuthor(id: "shop", epoch: 1))
        }
        for index in backups.indices { change(&backups[index]) }
        let usable = hours.filter { !unusable.contains($0) }.map { hour in
            var point = RecoveryPoint(backup: "\(hour)", time: time(hour))
            point.ended = point.time + .seconds(1800)
            point.bytes = hour < wipedAt ? 1000 : 499
            return point
        }
        let policy = try #require(RetentionPolicy(try take("{every: 1d, retention: {\(retention)}}")))
        return policy.reasonsToKeep(backups, usable: usable, restoring: restoring).keys.compactMap { Int($0) }.sorted()
    }

    @Test func periodKeepsABackupThatEndedBeforeItsStart() throws {
        #expect(try kept() == [192, 216, 240])
        #expect(try kept("within: 23h") == [216, 240])
    }

    @Test func hourlyKeepsThatManyHoursWithBackups() throws {
        #expect(try kept("hourly: 3", of: [0, 1, 2, 5, 6]) == [2, 5, 6])
    }

    @Test func aRecordedPolicyIsReadBackUnchanged() throws {
        let policy = try #require(
            RetentionPolicy(try take("{retention: {within: 1h, hourly: 2, daily: 3, weekly: 4, monthly: 5}}"))
        )
        #expect(policy.fact == "3600+172800+2+3+4+5" && RetentionPolicy(fact: policy.fact)?.fact == policy.fact)
    }

    @Test func calendarKeepsTheLastOfEachDayWeekAndMonth() throws {
        #expect(try kept("daily: 2", of: [1, 2, 25, 26, 98, 99]) == [26, 99])
        #expect(try kept("weekly: 2") == [144, 240])
        #expect(try kept("monthly: 2") == [120, 240])
    }

    @Test func suspectBackupsNeverDisplaceUsableOnes() throws {
        #expect(try kept(unusable: Array(Self.daily.dropFirst(4))) == Array(Self.daily.dropFirst()))
        #expect(try kept(unusable: Self.daily) == Self.daily)
    }

    @Test func suspectBackupsStayUntilUsableOnesCoverThePeriod() throws {
        #expect(try kept("within: 7d", of: [0, 24, 48], unusable: [0]) == [0, 24, 48])
        #expect(try kept("within: 23h", of: [0, 24, 48], unusable: [0]) == [24, 48])
    }

    @Test func lastBackupBeforeAWipeStaysThirtyDaysLonger() throws {
        #expect(try kept(wipedAt: 50) == [48, 192, 216, 240])
        #expect(try kept(of: [48, 744, 768, 792], wipedAt: 50) == [48, 744, 768, 792])
        #expect(try kept(of: [48, 768, 792, 816], wipedAt: 50) == [768, 792, 816])
    }

    @Test func jumpOfTheClockExpiresOnlyTwoDays() throws {
        #expect(try kept("within: 7d", of: Self.daily + [9000]) == Self.daily.dropFirst(4) + [9000])
    }

    @Test func lastVerifiedBackupStaysWithItsChain() throws {
        let hours = try kept {
            $0.isVerified = ["0", "72"].contains($0.name)
            $0.dependencies = ["72": ["48"], "48": ["24"]][$0.name] ?? []
        }
        #expect(hours == [24, 48, 72, 192, 216, 240])
    }

    @Test func uncopiedBackupsStayAndDisplaceNothing() throws {
        let hours = try kept { $0.isCopied = !["0", "240"].contains($0.name) }
        #expect(hours == [0, 168, 192, 216, 240])
    }

    @Test func backupOfAnInterruptedRestoreStays() throws {
        #expect(try kept(restoring: ["24"]) == [24, 192, 216, 240])
    }

    @Test(arguments: [(2, 3), (3, 27), (4, 27), (15, 27)])
    func dailyBackupIsDueAtTheNextWindow(last: Int, next: Int) throws {
        #expect(try take(#"{every: 1d, window: "03:00-05:00"}"#).due(after: time(last)) == time(next))
    }
}
