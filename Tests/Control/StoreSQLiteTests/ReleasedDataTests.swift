import Domain
import Foundation
import JournalFormat
import StoreSQLite
import TestSupport
import Testing

@testable import StoreFixtures

/// What every release has written opens whole.
@Suite struct ReleasedDataTests {
    private static let released = Golden(below: "Released").folder

    @Test(arguments: [("1", 34), ("2", 281), ("3", 47), ("4", 118), ("5", 72)])
    func aControllersDataOpenWhole(format: String, records: Int) async throws {
        try await withDirectory { directory in
            let file = Self.released.appending(path: "\(format)/coordination.sqlite").path
            try FileManager.default.copyItem(atPath: file, toPath: directory.path + "/coordination.sqlite")
            let store = try SQLiteCoordinationStore(directory, controller: "c1")
            let found = try await store.records(after: 0, limit: 1000)
            #expect(found.map(\.position.rawValue) == Array(1...UInt64(records)))
            let registration = try await store.register("c1", at: .somewhere)
            #expect(registration.snapshot.applications.isEmpty == false)
            try await store.close()
        }
    }

    @Test(arguments: [
        "1/control-plane", "2/control-plane", "2/restored", "3/control-plane", "4/control-plane", "5/control-plane",
        "5/held",
    ])
    func aBackupOpensWhole(name: String) throws {
        var count: UInt64 = 0
        let path = Self.released.appending(path: "\(name).backup").path
        let (header, end) = try BackupFile.read(path) { _ in count += 1 }
        #expect(count > 0 && end.position.rawValue == count && header?.head.position == end.position)
    }
}
