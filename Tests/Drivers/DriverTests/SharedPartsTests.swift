import Domain
import Testing

@testable import Driver

/// Backups 1 and 2 share an image. Backup 3 has failed to save another, and is complete without it.
struct SharedPartsTests {
    private static func snapshot(_ id: String, _ role: String, of backup: Int, _ facts: [String] = [])
        -> ResticBackup.Snapshot
    {
        let start = Timestamp(milliseconds: Int64(backup) * 60_000)
        let tags: [String] = ["holdfast-\(role)", "backup=\(backup)", "start=\(start)", "end=\(start)"]
        return ResticBackup.Snapshot(id: id, paths: ["/\(id)"], tags: tags + facts, hostname: nil, tree: id)
    }

    private let all: [ResticBackup.Snapshot] = [
        snapshot("image", "shared", of: 1), snapshot("files1", "data", of: 1),
        snapshot("end1", "manifest", of: 1, ["parts=2", "trees=files1+image"]),
        snapshot("files2", "data", of: 2), snapshot("end2", "manifest", of: 2, ["parts=2", "trees=files2+image"]),
        snapshot("partial", "shared", of: 3), snapshot("files3", "data", of: 3),
        snapshot("end3", "manifest", of: 3, ["parts=1", "trees=files3"]),
    ]

    private func complete(without ids: [String] = []) -> [String] {
        Restic.backups(among: all.filter { !ids.contains($0.id) }).filter { $0.point != nil && $0.doubt == nil }.map(
            \.name
        )
    }

    @Test func backupIsCompleteOnlyWithItsSharedParts() {
        #expect(complete() == ["1", "2", "3"])
        #expect(complete(without: ["image"]) == ["3"])
        #expect(complete(without: ["files1", "end1"]) == ["2", "3"])
    }

    @Test(arguments: [
        (["1"], ["end1", "files1"]), (["1", "2"], ["end1", "end2", "files1", "files2", "image"]),
        (["3"], ["end3", "files3", "partial"]),
    ])
    func sharedPartIsDeletedWithItsLastBackup(expired: [String], deleted: [String]) {
        let backups: [ResticBackup] = Restic.backups(among: all)
        #expect(
            ResticBackup.snapshots(onlyIn: backups.filter { expired.contains($0.name) }, among: backups).sorted()
                == deleted
        )
    }

    @Test func copyOfALaterBackupBringsTheSharedPart() {
        let second: ResticBackup = Restic.backups(among: all)[1]
        #expect(second.snapshots(missingFrom: nil).map(\.id).sorted() == ["end2", "files2", "image"])
    }
}

struct SuccessorLogTests {
    @Test func latestIsNotRolledForwardToASkippedBackup() throws {
        let (first, second) = (Timestamp(milliseconds: 60_000), Timestamp(milliseconds: 120_000))
        var good = BackupFacts(RecoveryPoint(backup: "good", time: first, until: second), condition: .intact)
        var suspect = BackupFacts(RecoveryPoint(backup: "suspect", time: second), condition: .intact)
        (good.hasLogInSuccessor, suspect.doubt) = (true, "its mount was empty")
        let catalog = BackupCatalog(BackupListing([good, suspect]), history: BackupHistory(), at: second, in: .zero)
        #expect(catalog.points.map(\.latest) == [first])
        #expect(try catalog.select(RestoreOptions()).selection.reaches == first)
        #expect(
            try catalog.select(RestoreOptions(.time(first + .seconds(30)))).selection.reaches == first + .seconds(30)
        )
    }
}
