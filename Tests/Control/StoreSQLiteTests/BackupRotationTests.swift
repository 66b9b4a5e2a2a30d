import Domain
import Foundation
import JournalFormat
import StoreSQLite
import Testing

@testable import StoreFixtures

/// The backups that a controller takes by itself.
struct BackupRotationTests {
    @Test func theLastBackupOfEachOfSevenDaysStays() async throws {
        try await withDirectory { directory in
            let store = try SQLiteCoordinationStore(directory, controller: "c1")
            let scene = try await Scene(store)
            let folder = "\(directory)/backups"
            var rotation = BackupRotation(folder, cluster: "acme")
            let start = try #require(Timestamp("2026-03-01T00:00:00.000Z"))
            try await scene.append((1...1500).map { .noted("\($0)") })
            try await rotation.renew(from: store, at: start)
            let others = ["mine.backup", "other-2020-01-01T000000.000Z.backup"]
            for name in others { try "".write(toFile: "\(folder)/\(name)", atomically: false, encoding: .utf8) }
            for half in 1...17 {
                try await scene.append([.noted("later")])
                try await rotation.renew(from: store, at: start + .seconds(half * 43_200))
            }
            // Nothing has happened since.
            try await rotation.renew(from: store, at: start + .seconds(30 * 86_400))

            let kept = (3...9).map { "acme-2026-03-0\($0)T120000.000Z.backup" }
            #expect(try FileManager.default.contentsOfDirectory(atPath: folder).sorted() == kept + others)
            #expect(try RestoredJournal(backup: "\(folder)/\(kept[6])").backupEnd.position == 1519)
            try await store.close()
        }
    }
}
