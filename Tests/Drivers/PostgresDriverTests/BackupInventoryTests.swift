import Domain
import Testing

@testable import Driver
@testable import PostgresDriver

/// How backups are assessed by age and size.
struct BackupInventoryTests {
    /// Minutes.
    private static let now = 100_000

    private static func time(_ ago: Int) -> Timestamp { Timestamp(milliseconds: Int64(now - ago) * 60_000) }

    /// One that was begun so many minutes ago.
    private func backup(_ begun: Int, took: Int = 1, bytes: Int64 = 1_000_000) -> Backup {
        Backup(
            name: "b\(begun)",
            begin: Self.time(begun),
            end: Self.time(begun - took),
            bytes: bytes,
            condition: .intact
        )
    }

    private func judge(_ inventory: BackupInventory, _ limits: BackupLimits) -> BackupJudgement {
        let listing = inventory.listing(of: inventory.backups.map { inventory.facts(of: $0, archivedWithin: .zero) })
        var history = BackupHistory()
        history.minSizePercent = limits.size
        let catalog = BackupCatalog(listing, history: history, at: Self.time(0), in: .zero)
        return BackupJudgement(of: catalog, named: "main", by: limits)
    }

    private func problems(_ inventory: BackupInventory, _ limits: BackupLimits) -> [String] {
        judge(inventory, limits).problems
    }

    private func makeInventory(_ backups: [Backup], _ log: BackupInventory.Log? = nil) -> BackupInventory {
        var inventory = BackupInventory(backups: backups)
        guard var log else { return inventory }
        for index in backups.indices {
            inventory.backups[index].log = .init(timeline: 1, start: LogPosition(bytes: 1))
            log.ends[backups[index].name] = log.reaches
        }
        (inventory.wal, inventory.logs) = (ArchivedWAL(), [nil: log])
        return inventory
    }

    @Test func aNewerFileOfAnotherKindHidesNoLoss() {
        var notes = backup(1)
        notes.condition = .unrecognized("it is text")
        #expect(judge(makeInventory([backup(10), notes]), BackupLimits()).figures["backup_loss_seconds"] == 600)
    }

    @Test func restoreLosesEverythingSinceTheNewestBackupBegan() {
        let limits = BackupLimits(age: .seconds(15 * 60))
        #expect(problems(makeInventory([backup(15, took: 14)]), limits).isEmpty)
        #expect(
            problems(makeInventory([backup(16, took: 14)]), limits) == ["a restore would lose 16m, the limit is 15m"]
        )
    }

    @Test func archivedWALReducesTheDataLoss() {
        let limits = BackupLimits(age: .seconds(15 * 60))
        let old = backup(600)
        #expect(problems(makeInventory([old], .init(reaches: Self.time(5), oldest: old)), limits).isEmpty)
        #expect(judge(makeInventory([old], .init(reaches: Self.time(5))), limits).figures["backup_loss_seconds"] == 300)
        let torn = BackupInventory.Log(reaches: Self.time(90), oldest: nil, gap: "000000010000000000000005")
        #expect(
            problems(makeInventory([old], torn), limits)
                == ["a restore would lose 1h30m, the limit is 15m; the WAL archive lacks 000000010000000000000005"]
        )
        #expect(problems(makeInventory([old], .init()), limits).first?.hasSuffix("follows the newest backup") == true)
    }

    /// The backup spans segments 2 and 3. An archive that has not reached them yet has no gap.
    @Test(arguments: [([3, 4], true), ([2, 4], true), ([2, 3, 4], false), ([1], false), ([2], false)])
    func gapDuringTheNewestBackupFailsTheCheck(archived: [Int], fails: Bool) {
        var base = backup(5)
        base.log = .init(timeline: 1, start: LogPosition(bytes: 0x200028), end: LogPosition(bytes: 0x300100))
        let segments = Set(archived.map { WALArchive.Segment(timeline: 1, number: UInt64($0)) })
        let archive = WALArchive(segments, [:], segmentBytes: 1 << 20)
        var inventory = BackupInventory(backups: [base], wal: ArchivedWAL())
        inventory.logs = [nil: BackupInventory.Log(archive, after: [base]) { _, _ in Self.time(1) }]
        #expect(problems(inventory, BackupLimits()).map { $0.contains("written during b5") } == (fails ? [true] : []))
    }

    @Test func folderOfWholeDumpsIsNotTakenForOneDump() {
        #expect(BackupLayout.areDumpData(["3345.dat.gz", "3346.dat", "blobs.toc", "SHA256SUMS"]))
        for names in [[], ["1.dat"], ["2330.dat"], ["20261123.dat.gz"], ["3345.dat", "shop.dump"]] {
            #expect(!BackupLayout.areDumpData(names))
        }
    }

    /// Rule C7: backups every 15 minutes for an objective of 15 minutes have no margin.
    @Test func backupsThatAreTooRareFailTheCheckAtAnyTime() {
        let limits = BackupLimits(age: .seconds(15 * 60))
        let tight = makeInventory([backup(47, took: 2), backup(32, took: 2), backup(17, took: 2), backup(2, took: 1)])
        #expect(
            problems(tight, limits)
                == ["just before the next backup is complete a restore would lose 16m, the limit is 15m"]
        )
        let late = makeInventory([backup(60), backup(20), backup(10), backup(2)])
        #expect(problems(late, limits).isEmpty, "one was, once")
    }

    @Test func muchSmallerBackupFailsTheCheck() {
        let before = [backup(400, bytes: 90_000_000), backup(300, bytes: 100_000_000), backup(200, bytes: 110_000_000)]
        #expect(problems(makeInventory(before + [backup(1, bytes: 50_000_000)]), BackupLimits()).isEmpty)
        #expect(
            problems(makeInventory(before + [backup(1, bytes: 49_000_000)]), BackupLimits())
                == ["b1 is suspect: it has 49.0 MB, those before it 100.0 MB"]
        )
        #expect(problems(makeInventory(before + [backup(1, bytes: 49_000_000)]), BackupLimits(size: 40)).isEmpty)
        #expect(
            problems(makeInventory([backup(1, bytes: 0)]), BackupLimits()) == [
                "b1 is suspect: it is empty", "there is no usable backup",
            ]
        )
    }

    @Test func restoresMustReachBackAsFarAsThePlanSays() {
        let (week, limits) = (7 * 24 * 60, BackupLimits(depth: .seconds(7 * 86_400)))
        let (old, young) = (backup(week + 1, took: 1), backup(week))
        #expect(problems(makeInventory([old, young]), limits).isEmpty)
        #expect(problems(makeInventory([young]), limits) == ["restores reach back only 6d23h, not 7d"])
        // The old backup's WAL has a gap.
        let log = BackupInventory.Log(reaches: Self.time(1), oldest: young, gap: "00000001000000000000000A")
        #expect(
            problems(makeInventory([old, young], log), limits)
                == ["restores reach back only 6d23h, not 7d: the WAL archive lacks 00000001000000000000000A"]
        )
        #expect(
            problems(makeInventory([old], .init()), limits) == [
                "no restore to an earlier time is possible: no archived WAL follows the newest backup"
            ]
        )
    }

    @Test func noBackupAlwaysFailsTheCheck() {
        #expect(problems(makeInventory([]), BackupLimits()) == ["there is no backup"])
        var begun = makeInventory([backup(1)])
        begun.backups[0].condition = .unfinished("it grows", settles: nil)
        #expect(problems(begun, BackupLimits()) == ["there is no backup; b1 is ignored: it grows"])
    }
}
