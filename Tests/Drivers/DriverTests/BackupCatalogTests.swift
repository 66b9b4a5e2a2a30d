import Domain
import Ports
import Testing

@testable import Driver

/// 2026-11-23 12:00 UTC.
let now = Timestamp(milliseconds: 1_795_435_200_000)

func ago(_ hours: Double) -> Timestamp { now + .seconds(-hours * 3600) }

/// `DATE` in the name stands for the time at which it was written.
func file(_ name: String, _ hours: Double, bytes: UInt64 = 1000, _ condition: BackupFacts.Condition = .intact)
    -> BackupFacts
{
    let path = name.replacing("DATE", with: ago(hours).description.prefix(16))
    var facts = BackupFacts(file: path, created: nil, modified: ago(hours), bytes: bytes)
    facts.condition = condition
    return facts
}

func catalog(_ backups: [BackupFacts], _ history: BackupHistory = BackupHistory()) -> BackupCatalog {
    var listing = BackupListing(backups)
    (listing.subject, listing.filterSetting) = ("shop", "names")
    return BackupCatalog(listing, history: history, at: now, in: .zero)
}

struct BackupCatalogTests {
    private let good = [file("shop-DATE.sql", 26), file("shop-DATE.sql", 2)]

    private func problems(_ catalog: BackupCatalog, _ limits: BackupLimits = BackupLimits()) -> [String] {
        BackupJudgement(of: catalog, named: "main", by: limits).problems
    }

    private func latest(_ catalog: BackupCatalog) -> String? { try? catalog.select(RestoreOptions()).entry.facts.name }

    @Test(arguments: [nil, "production", "staging"]) func otherDataIsNotRestoredUnasked(own: String?) {
        var (backups, history) = (good, BackupHistory())
        (backups[1].identity, history.identity) = ("production", own)
        let found = catalog(backups, history)
        #expect(latest(found) == backups[own == "staging" ? 0 : 1].name)
        #expect(problems(found).contains { $0.contains("other data") } == (own == "staging"))
    }

    @Test(arguments: [
        ("missing /full/1", 0.0, "old"), ("missing /full/1", 4, "old"), ("missing /first/1", 0, "full"),
        ("missing /second/1", 0, "first"), ("bad checksum", 0, "old"), ("bad checksum", 4, "first"),
    ])
    func failedIncrementalImplicatesTheBackupsThatShareTheFile(failure: String, oldLoss: Double, expected: String) {
        var chain = [("old", 4.0), ("full", 3), ("first", 2), ("second", 1)].map { name, age in
            BackupFacts(RecoveryPoint(backup: name, time: ago(age), bytes: 1000), condition: .intact)
        }
        for index in chain.indices { chain[index].point.until = ago(index == 0 ? oldLoss : 0) }
        (chain[2].dependencies, chain[3].dependencies) = (["full"], ["full", "first"])
        var history = BackupHistory()
        history.recordRestore(of: chain[3], failure: failure)
        #expect(latest(catalog(chain, history)) == expected)
        history.recordRestore(of: chain[3], failure: nil)
        #expect(catalog(chain, history).skipped.isEmpty)
    }

    @Test(arguments: [
        (file("shop-DATE.sql", 1, bytes: 0), "is empty"), (file("shop-DATE.sql", 1, bytes: 499), "those before it"),
        (file("shop-DATE.sql", -24), "in the future"), (file("shop-DATE.sql", 1, .damaged("cut")), "restored: cut"),
        (file("shop-DATE.sql", 1, .unrecognized("no dump")), "restored: no dump"),
    ])
    func badNewestBackupIsSkippedAndFailsTheCheck(bad: BackupFacts, problem: String) {
        let all = catalog(good + [bad])
        #expect(latest(all) == good[1].name && all.skipped.map(\.backup) == [bad.name])
        #expect(problems(all).map { $0.contains(problem) } == [true], "\(problems(all))")
    }

    @Test(arguments: [
        file("shop-staging-DATE.sql", 1), file("shop2-DATE.sql", 1), file("staging/shop-DATE.sql", 1),
        file("shop-DATE-test.sql", 1), file("blog-DATE.sql", 1, .damaged("cut")), file("scratch.sql", 1),
        file("shop-DATE.sql.sha256", 1, .unrecognized("")), file("shop-DATE.sql", 0, .unfinished("", settles: now)),
        file("shop-2026-10-01-0300.sql", 0.1), file("shop-2026-11-23-0700.sql", 0.1),
    ])
    func intruderNeitherBecomesLatestNorFailsTheCheck(intruder: BackupFacts) {
        let all = catalog(good + [intruder])
        #expect(latest(all) == good[1].name && problems(all) == [])
    }

    @Test(arguments: [
        ["shop-DATE.sql", "shop-DATE.sql.gz"], ["weekly/db_DATE.Sunday.sql", "daily/db_DATE.Monday.sql"],
        ["db-DATE-4711.sql", "db-DATE-98.sql"], ["db-DATE-3fa91bc.sql", "db-DATE-ffe0a11.sql"],
        ["DATE_v16.4.tar", "DATE_v16.5.tar"], ["db-a1b2c3d-DATE.sql", "db-ffe0a11-DATE.sql"],
        ["db.sql.1.gz", "db.sql.gz"], ["DATE/shop.dump", "DATE/shop.dump"], ["first.dump", "second.dump"],
        ["db-22-11-2026.sql", "db-23-11-2026.sql"], ["shop_backup_Sun.sql", "shop_backup_Mon.sql"],
    ])
    func namesOfOneJobFormOneSeries(names: [String]) {
        let all = catalog([file(names[0], 26), file(names[1], 2)])
        #expect(all.points.map(\.time) == [ago(26), ago(2)] && problems(all) == [])
    }

    @Test func undecidedSeriesAreSuspectUntilAHeaderDecides() {
        var backups = [file("prod-DATE.dump", 2), file("test-DATE.dump", 1)]
        #expect(latest(catalog(backups)) == nil && problems(catalog(backups))[0].contains("with names"))
        backups[0].origin = .production
        #expect(latest(catalog(backups)) == backups[0].name)
        (backups[0].origin, backups[1].origin) = (.unknown, .other("it is of test"))
        #expect(latest(catalog(backups)) == backups[0].name)
    }

    @Test func numberedDatabasesAreNotTakenForOneJob() {
        #expect(latest(catalog([file("DATE/tenant_1.sql", 2), file("DATE/tenant_2.sql", 1.9)])) == nil)
    }

    @Test func renamedJobFailsTheCheckUntilItIsChosen() {
        let all = catalog(good + [file("prod-DATE.sql", 1), file("prod-DATE.sql", 0)])
        #expect(problems(all).map { $0.contains("set names") } == [true])
    }

    @Test func overrideRestoresASuspectBackupButNoDamagedOne() throws {
        let (small, cut) = (file("shop-DATE.sql", 1, bytes: 1), file("shop-DATE.sql", 0.5, .damaged("cut")))
        let all = catalog(good + [small, cut])
        var options = RestoreOptions(.backup(small.name))
        #expect(#expect(throws: PortError.self) { try all.select(options) }?.message.contains("suspect-backup") == true)
        options.acceptsSuspect = true
        #expect(try all.select(options).entry.facts.name == small.name)
        options.target = .latest
        #expect(try all.select(options).entry.facts.name == good[1].name)
        options.target = .backup(cut.name)
        #expect(throws: PortError.self) { try all.select(options) }
    }

    @Test func overrideRollsASuspectBaseBackupForward() throws {
        var base = BackupFacts(RecoveryPoint(backup: "base", time: ago(9), until: ago(1)), condition: .intact)
        base.doubt = "two timelines follow it"
        var options = RestoreOptions(.time(ago(2)))
        #expect(throws: PortError.self) { try catalog([base]).select(options) }
        options.acceptsSuspect = true
        #expect(try catalog([base]).select(options).selection.reaches == ago(2))
    }

    @Test func runOfSmallBackupsNeverBecomesNormalEvenAfterGoodOnesExpire() {
        var (history, kept) = (BackupHistory(), [BackupFacts]())
        for day in 0..<40 {
            kept = kept.suffix(4) + [file("shop-DATE.sql", Double(40 - day) * 24, bytes: day < 3 ? 1000 : 20)]
            #expect(problems(catalog(kept, history)).isEmpty == (day < 3), "day \(day)")
            history.recordSizes(in: catalog(kept, history))
        }
    }

    @Test(arguments: [0, 20] as [UInt64])
    func verifiedSizeBecomesTheUsualOne(bytes: UInt64) throws {
        var (history, backups) = (BackupHistory(), good + [file("shop-DATE.sql", 1.5, bytes: bytes)])
        history.recordVerifiedSize(of: try catalog(backups).selectForTest().entry.facts)
        backups.append(file("shop-DATE.sql", 1, bytes: bytes))
        history.recordSizes(in: catalog(backups, history))
        #expect(catalog(backups, history).points.count == 4)
    }

    @Test func failedRestoreCountsUntilTheFileChanges() throws {
        var history = BackupHistory()
        history.recordRestore(of: good[1], failure: "it has no rows")
        #expect(latest(catalog(good, history)) == good[0].name)
        #expect(try catalog(good, history).selectForTest().entry.facts.name == good[1].name)
        #expect(latest(catalog([good[0], file(good[1].name, 1.9)], history)) == good[1].name)
    }

    @Test func scheduleAgeAndRetentionAreMeasured() {
        let daily = catalog([file("shop-DATE.sql", 50)] + good)
        #expect(problems(daily, BackupLimits(age: .seconds(26 * 3600), depth: .seconds(48 * 3600))) == [])
        #expect(problems(daily, BackupLimits(age: .seconds(3600))) == ["a restore would lose 2h, the limit is 1h"])
        #expect(problems(daily, BackupLimits(age: .seconds(24 * 3600))).map { $0.hasPrefix("just before") } == [true])
        #expect(problems(daily, BackupLimits(depth: .seconds(51 * 3600))).map { $0.contains("back only") } == [true])
        #expect(problems(catalog([])) == ["there is no backup"])
    }
}
