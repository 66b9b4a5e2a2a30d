import BackupStorage
import Domain
import Driver
import PostgreSQL
import Testing

@testable import PostgresDriver

/// Which clusters and timelines are taken for production's.
struct LineageTests {
    private static func at(_ seconds: Int) -> Timestamp { Timestamp(milliseconds: Int64(seconds) * 1000) }

    /// A cluster is named by the time of its `initdb`.
    private func base(_ time: Int, of cluster: UInt64 = 1, on timeline: Int = 1, segment: UInt64 = 1) -> Backup {
        var backup = Backup(name: "b\(time)", begin: Self.at(time), end: Self.at(time), bytes: 1)
        backup.log = .init(timeline: timeline, start: LogPosition(bytes: segment << 24))
        (backup.system, backup.condition) = (cluster << 32, .intact)
        return backup
    }

    /// Each digit is the timeline of the next archived segment. Timeline 2 forks in segment 2.
    private func wal(_ order: String) -> ArchivedWAL {
        var (wal, next) = (ArchivedWAL(), [1: UInt64(1), 2: 2])
        for (time, timeline) in order.compactMap(\.wholeNumberValue).enumerated() {
            let file = StoredFile(key: "", name: "", bytes: 1, modified: Self.at(100 + time))
            wal.segments[.init(timeline: timeline, number: next[timeline, default: 0])] = file
            next[timeline]? += 1
            if timeline == 2, wal.histories.isEmpty { wal.histories[2] = (file, TimelineHistory("1\t0/2000100\tx\n")) }
        }
        return wal
    }

    /// For each backup: the timeline that it reaches, `?` for a doubt, or `x` if it is foreign.
    private func verdicts(_ backups: [Backup], _ wal: ArchivedWAL?, live: Lineage?, recorded: Lineage? = nil) -> String
    {
        var inventory = BackupInventory(backups: backups, wal: wal)
        inventory.trace(live: live, recorded: recorded)
        return inventory.backups.map { backup in
            guard backup.isOfProduction else { return backup.doubt == nil ? "x" : "?" }
            return inventory.facts(of: backup, archivedWithin: .zero).point.lineage?.lastPathPart ?? ""
        }.joined()
    }

    @Test(
        arguments: [
            ("1122", nil, 1, "2"), ("1212", nil, 1, "2"), ("1221", nil, 1, "?"), ("121212", nil, 1, "?"),
            ("1221", .runningPrimary, 1, "1"), ("1221", .formerPrimary, 1, "1"), ("1221", .standby, 1, "?"),
            ("1122", .runningPrimary, 1, "?"), ("1122", .formerPrimary, 1, "2"), ("1122", .standby, 1, "2"),
            ("1221", .runningPrimary, 2, "2"), ("1221", .standby, 2, "2"), ("11122", .formerPrimary, 1, "?"),
        ] as [(String, Lineage.Witness?, Int, String)]
    )
    func restoresFollowTheTimelineOfProduction(order: String, witness: Lineage.Witness?, own: Int, expected: String) {
        let live = witness.map { Lineage(system: 1 << 32, timeline: own, witness: $0) }
        #expect(verdicts([base(10)], wal(order), live: live) == expected)
    }

    @Test(
        arguments: [
            (3, .formerPrimary, "22"), (3, .standby, "22"), (3, .runningPrimary, "??"),
            // An undone switch, and a return to the old primary.
            (2, .formerPrimary, "1x"), (1, .runningPrimary, "1x"),
        ] as [(UInt64, Lineage.Witness, String)]
    )
    func aLaterEpochOutweighsTheFormerPrimarysWAL(epoch: UInt64, witness: Lineage.Witness, expected: String) {
        var backups = [base(10), base(102, on: 2, segment: 3)]
        backups[0].author = BackupAuthor(id: "shop", epoch: 2)
        backups[1].author = BackupAuthor(id: "shop", epoch: epoch)
        let live = Lineage(system: 1 << 32, timeline: 1, witness: witness)
        #expect(verdicts(backups, wal("12211"), live: live) == expected)
    }

    @Test(arguments: [
        // The former primary returns before or after a lost repository has caught up.
        ("1122", true, 50, 2), ("11122", true, 50, 2), ("1212", false, 50, 2), ("122", false, 50, 2),
        // A restore has abandoned that time, or a lagging standby has missed it.
        ("11122", false, 50, 1), ("111122", true, 102, 1),
    ])
    func lateWALDoesNotHideTheWritesAfterAFailover(order: String, hasPartial: Bool, target: Int, expected: Int) throws {
        var inventory = BackupInventory(backups: [base(10)], wal: wal(order))
        if hasPartial { inventory.wal?.noteIfPartial("000000010000000000000002.partial.gz") }
        inventory.trace(live: Lineage(system: 1 << 32, timeline: 2, witness: .standby), recorded: nil)
        let replay = try WALReplay(of: base(10), to: .time(Self.at(target)), in: inventory.logs[1 << 32])
        #expect(replay?.timeline == expected)
    }

    @Test func aTimelineWithoutItsHistoryIsNotIgnored() {
        var inventory = BackupInventory(backups: [base(10)], wal: wal("122"))
        inventory.wal?.histories = [:]
        inventory.trace(live: nil, recorded: nil)
        #expect(inventory.facts(of: base(10), archivedWithin: .zero).problem?.contains("00000002.history") == true)
    }

    @Test func backupsOfTestServersAndDeposedPrimariesAreForeign() {
        let backups = [base(10), base(200, segment: 3), base(300, on: 2, segment: 3)]
        #expect(verdicts(backups, wal("12211"), live: nil, recorded: Lineage(recorded: "\(1 << 32):1")) == "11x")
        #expect(verdicts(backups, wal("12211"), live: nil, recorded: Lineage(recorded: "\(1 << 32):2")) == "2x2")
    }

    @Test(
        arguments: [
            ([1, 2], 1, nil, "1x"), ([1, 2], nil, 1, "1x"), ([2, 2], 1, 1, "xx"), ([1, 2, 1], nil, nil, "???"),
            // A placeholder, a replacement after a loss, and an upgrade.
            ([2, 2], 1, nil, "11"), ([1, 1], 50, 1, "11"), ([1, 1], 50, 50, "11"), ([1, 15], 15, 1, "1?"),
            ([1, 15], 15, 15, "11"), ([1, 15], nil, nil, "11"),
        ] as [([UInt64], UInt64?, UInt64?, String)]
    )
    func onlyAConcurrentClusterIsForeign(clusters: [UInt64], live: UInt64?, recorded: UInt64?, expected: String) {
        let backups = clusters.enumerated().map { base(10 + $0 * 10, of: $1) }
        let server = live.map { Lineage(system: $0 << 32, timeline: 1, witness: .runningPrimary) }
        let profile = Lineage(recorded: recorded.map { "\($0 << 32):1" })
        #expect(verdicts(backups, nil, live: server, recorded: profile) == expected)
    }
}
