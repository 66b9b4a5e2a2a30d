import Domain
import Foundation
import Ports
import StoreSQLite
import Testing

@testable import StoreEtcd
@testable import StoreFixtures

/// A single controller moves its store into etcd (safety contract, 3.1 rule 8).
struct EtcdMoveTests {
    private let settings: EtcdSettings
    private let cluster = "move-\(UUID().uuidString)"
    private static let terms = LeaseTerms(ttl: .seconds(77), fenceTimeout: .seconds(3))
    private static let left = HandOver([
        .init(application: "shop", guardian: AgentProcess(agent: "db1", process: 3), epoch: 2, report: 9, terms: terms)
    ])

    init() async throws {
        let server = try EtcdServer.shared.get()
        try await server.waitUntilReady()
        settings = try server.longTimeoutSettings()
    }

    /// A controller that has moved its application, and stopped by plan. Returns its journal.
    @discardableResult
    private func serve(in directory: StoreDirectory) async throws -> [JournalRecord] {
        let store = try SQLiteCoordinationStore(directory, controller: "c1")
        var scene = try await Scene(store)
        for step: Scene.Step in [.open(1), .vote(1), .commit(1), .freeze("shop", until: nil)] {
            try await scene.take(step)
        }
        try await scene.append((1...250).map { .noted("\($0)") })
        try await store.raiseLeaseTerms(to: Self.terms)
        try await store.leave(Self.left, by: scene.process)
        let journal = try await store.records(after: 0, limit: 1000)
        try await store.close()
        return journal
    }

    private func move(_ directory: StoreDirectory, crashesBeforeTheEnd: Bool = false) async throws {
        let single = try #require(try SingleStore(directory, controller: "c1"))
        let etcd = try EtcdRestore(settings, cluster: cluster)
        defer { etcd.close() }
        try await etcd.moveIn(single.state, endingAt: single.end) { position throws(PortError) in
            try single.entries(after: position, limit: 120)
        }
        if !crashesBeforeTheEnd { try single.becomeCopy() }
    }

    @Test(arguments: [false, true])
    func nothingThatALeaseRestsOnIsLost(crashesFirst: Bool) async throws {
        try await withDirectory { directory in
            let journal = try await serve(in: directory)
            if crashesFirst { try await move(directory, crashesBeforeTheEnd: true) }
            try await move(directory)
            #expect(try SingleStore(directory, controller: "c1") == nil)
            let refusal = #expect(throws: PortError.self) { try SQLiteCoordinationStore(directory, controller: "c1") }
            #expect(refusal?.code == .rejected)
            let copy = try SQLiteJournalCopy(directory, controller: "c1")
            try await withEtcdStores(2, settings, cluster: cluster, controllers: ["c1"], copies: [copy]) {
                stores throws in
                let registration = try await stores[0].register("c1", at: .somewhere)
                #expect(registration.process.process == 2)
                #expect(registration.handOver == Self.left)
                #expect(registration.longestTerms == Self.terms)
                #expect(registration.snapshot.applications["shop"]?.assignment.epoch == 2)
                #expect(try await stores[0].campaign(registration.process) == 2)
                #expect(try await stores[1].records(after: 0, limit: 1000) == journal)
            }
            try await copy.close()
        }
    }

    @Test func aClusterThatIsInEtcdIsNotWrittenOver() async throws {
        try await withDirectory { directory in
            try await serve(in: directory)
            try await withEtcdStores(1, settings, cluster: cluster, controllers: ["c1"]) { stores throws in
                let journal = try await Scene(stores[0]).journal
                let error = await #expect(throws: PortError.self) { try await move(directory) }
                #expect(error?.message.contains("has other data") == true)
                #expect(try await stores[0].records(after: 0, limit: 1000) == journal)
            }
            try await SQLiteCoordinationStore(directory, controller: "c1").close()
        }
    }

    /// It may have granted leases of which etcd knows nothing, without a single record.
    @Test func aStoreThatWasUsedAfterAnUnfinishedMoveIsRefused() async throws {
        try await withDirectory { directory in
            try await serve(in: directory)
            try await move(directory, crashesBeforeTheEnd: true)
            let store = try SQLiteCoordinationStore(directory, controller: "c1")
            _ = try await store.register("c1", at: .somewhere)
            try await store.close()
            let refusal = await #expect(throws: PortError.self) { try await move(directory) }
            #expect(refusal?.code == .rejected)
        }
    }
}
