import Domain
import Foundation
import InMemoryPorts
import StoreSQLite

extension InMemoryCoordinationStore {
    convenience init(members: ControllerID...) {
        self.init(controllerSet: ControllerSetDescription(version: 1, members: members))
    }
}

/// Runs a test with an empty directory that is gone afterwards.
func withDirectory<Answer>(_ test: (StoreDirectory) async throws -> Answer) async throws -> Answer {
    let path = FileManager.default.temporaryDirectory.path + "/holdfast-store-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: path) }
    return try await test(StoreDirectory(path))
}
