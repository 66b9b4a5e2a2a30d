import Domain
import Testing

@testable import Driver

/// Safety contract, 3.16: only a refused deletion counts as protection, and forged snapshots expire no recent backup.
struct ProtectionTests {
    private func isProtected(_ repositories: Protection...) -> Bool? {
        let named = Dictionary(uniqueKeysWithValues: repositories.enumerated().map { ("\($0)", $1) }).mapValues {
            var filled = $0; filled.filledAt = now; return filled
        }
        return ProtectionRecord(repositories: named).isProtected(at: now, maxAge: .seconds(48 * 3600))
    }

    @Test func onlyARecentRefusalCountsAsProtection() {
        let (exposed, unknown) = (
            Protection(verdict: .exposed, testedAt: now), Protection(verdict: .unknown, testedAt: now)
        )
        #expect(isProtected() == nil && isProtected(exposed, unknown) == nil && isProtected(exposed) == false)
        #expect(isProtected(Protection(verdict: .overwritable, testedAt: now)) == false)
        #expect(isProtected(exposed, Protection(verdict: .appendOnly, testedAt: ago(47))) == true)
        #expect(isProtected(Protection(verdict: .appendOnly, testedAt: ago(49))) == nil)
        #expect(isProtected(Protection(verdict: .appendOnly, testedAt: ago(-1))) == nil)
    }

    @Test func anEmptyCopyOrALocalServerProtectsNothing() {
        func verdict(_ name: String, filledAt: Timestamp?) -> Bool? {
            ProtectionRecord(repositories: [name: Protection(verdict: .appendOnly, testedAt: now, filledAt: filledAt)])
                .isProtected(at: now, maxAge: .seconds(3600))
        }
        #expect(verdict("rest:http://a/", filledAt: now) == true && verdict("rest:http://a/", filledAt: nil) == nil)
        #expect(verdict("rest:http://127.0.0.1:8000/", filledAt: now) == false)
    }

    @Test func objectLockCountsOnlyWhileEverythingIsLocked() {
        func locked(_ locks: Protection.Locks?) -> Bool? {
            isProtected(Protection(verdict: .objectLock, testedAt: now, locks: locks))
        }
        #expect(locked(.init(until: ago(-400), since: ago(1))) == true)
        #expect(locked(nil) == nil && locked(.init(until: ago(-400), since: ago(49))) == nil)
    }

    private static let week = "604800+172800+0+0+0+0"
    private static let hour = "3600+172800+0+0+0+0"

    private func backup(_ days: Double, named: String? = nil, keeping retention: String = week) -> [ResticBackup
        .Snapshot]
    {
        let name = named ?? "\(days)"
        let common = ["backup=\(name)", "start=\(ago(days * 24))"]
        let facts = ["holdfast-manifest", "parts=1", "end=\(ago(days * 24))", "retention=\(retention)"]
        return [["holdfast-data"], facts].map {
            ResticBackup.Snapshot(id: "\(days)\($0[0])", paths: [$0[0]], tags: common + $0, hostname: nil, tree: nil)
        }
    }

    private func expired(_ backups: [[ResticBackup.Snapshot]]) -> [Double] {
        ResticBackup.expired(among: Restic.backups(among: backups.flatMap(\.self)), at: now).compactMap { Double($0) }
            .sorted()
    }

    private var daily: [[ResticBackup.Snapshot]] { (1...17).map { backup(Double($0)) } }

    @Test func pruningKeepsTwoWeeksWhateverTheRetention() { #expect(expired(daily) == [15, 16, 17]) }

    @Test func forgedBackupsExpireNothingMore() {
        let future = (1...30).map { backup(-Double($0), keeping: Self.hour) }
        #expect(expired(future + daily) == [15, 16, 17])
        #expect(expired([backup(40, named: "3.0")] + daily) == [15, 16, 17])
        let forged = [backup(21, keeping: Self.hour)[1]]
        #expect(expired([forged, backup(21, keeping: "all")] + daily) == [15, 16, 17])
        let kept = [backup(20, keeping: "604800+172800+0+30+0+0"), backup(21, keeping: "all")]
        #expect(expired(kept + daily + [backup(0, keeping: Self.hour)]) == [15, 16, 17])
    }

    @Test func aLongerRetentionAppliesToEarlierBackups() {
        #expect(expired(daily + [backup(0, keeping: "all")]).isEmpty)
    }
}
