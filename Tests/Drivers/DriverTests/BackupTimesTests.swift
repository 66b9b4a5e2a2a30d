import Domain
import Testing

@testable import Driver

struct BackupTimesTests {
    @Test(arguments: [
        "a-2026-11-23-1200.sql", "a_20261123_120000.dump", "a.20261123T120000Z.tar", "2026/11/23/12-00/a.sql",
        "a_2026-11-23_12h00m.Monday.sql.gz", "a-202611231200.sql", "a-1795435200.sql", "a 2026-11-23 12:00:00.sql",
    ])
    func datesAreReadInTheUsualSpellings(path: String) {
        let name = BackupFileName(path)
        #expect(name.date?.clock == now && name.series == ["a"])
    }

    @Test(arguments: [-12, -5, -3.5, 0, 1, 5.75, 14] as [Double])
    func restoreToATimeHasNoLaterDataInAnyZone(zone: Double) throws {
        let backups = [30.0, 8, 1].map { hours in
            var dump = file("shop-\(ago(hours - zone).description.prefix(16)).dump", hours)
            dump.file?.header = ago(hours - zone)
            return dump
        }
        for target in [7.9, 6, 4, 1.1] {
            let (entry, selection) = try catalog(backups).select(RestoreOptions(.time(ago(target))))
            #expect(entry.facts.name == backups[1].name && selection.reaches <= ago(8))
        }
    }

    @Test func backupsThatWereCopiedTogetherKeepTheirOrderAndAge() {
        let backups = [3.0, 5, 9, 50].map { file("shop-\(ago($0).description.prefix(16)).sql", 0.1 - $0 / 36_000) }
        #expect(catalog(backups).points.map(\.time) == [50, 9, 5, 3].map(ago))
    }

    @Test func slowBackupLosesFromItsStartAndIsSelectedByItsEnd() throws {
        let slow = BackupFacts(file: "b.tar", created: ago(3), modified: ago(1), bytes: 1000)
        let all = catalog([file("a.tar", 27), slow])
        #expect(try all.select(RestoreOptions()).selection.reaches == ago(3))
        #expect(try all.select(RestoreOptions(.time(ago(2)))).entry.facts.name == "a.tar")
    }

    @Test func overwrittenFileIsNotAsOldAsItsInode() {
        #expect(BackupFacts(file: "a.sql", created: ago(241), modified: ago(1), bytes: 1).point.time == ago(1))
    }
}
