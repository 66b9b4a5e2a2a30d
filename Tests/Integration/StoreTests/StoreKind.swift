import Domain
import Foundation
import InMemoryPorts
import Ports
import StoreSQLite
import Testing

@testable import StoreFixtures

/// The implementations of the port, each of which keeps the whole contract.
enum StoreKind: String, CaseIterable, Sendable {
    case inMemory
    case sqlite
    /// A real etcd, with keys of its own for every test.
    case etcd

    /// Runs a test on a new store whose controller set is `Scene.controller` alone.
    func withStore(_ test: (any CoordinationStore) async throws -> Void) async throws {
        switch self {
        case .inMemory: try await test(InMemoryCoordinationStore(members: Scene.controller))
        case .sqlite:
            try await withDirectory { directory in
                let store = try SQLiteCoordinationStore(directory, controller: Scene.controller)
                try await test(store)
                try await store.close()
            }
        case .etcd:
            try await EtcdServer.shared.withStore { try await test($0) }
        }
    }

    /// Runs a test on a new store in which an application is active.
    func withScene(_ steps: [Scene.Step] = [], _ test: (Scene) async throws -> Void) async throws {
        try await withStore { store in
            var scene = try await Scene(store)
            for step in steps { try await scene.take(step) }
            try await test(scene)
        }
    }
}
