import Decision
import Domain
import OperatorAPI
import Testing

/// `holdfast ready` reports the protection that a move would cost, or has cost.
@Suite struct ProtectionTests {
    private func notes(of cluster: Cluster) throws -> [String] {
        cluster.run(for: .seconds(10))
        return try cluster.readiness().notes
    }

    private func findings(of cluster: Cluster) throws -> [String] {
        cluster.run(for: .seconds(10))
        return try cluster.readiness().obstacles.compactMap(\.finding?.id.rawValue)
    }

    @Test func aCheckNoteIsShownOnceAndBlocksNothing() throws {
        let cluster = Cluster.withPostgres()
        let pages = cluster.pages.count
        cluster.checkNotes["b"] = ["the replica lacks deletion protection"]
        #expect(try notes(of: cluster).count { $0.contains("deletion protection") } == 1)
        #expect(try cluster.readiness().isReady && cluster.pages.count == pages)
        cluster.checkNotes = [:]
        #expect(try !notes(of: cluster).joined().contains("deletion protection"))
    }

    @Test func aTargetThatWouldNotArchiveIsReportedBeforehand() throws {
        let cluster = Cluster.withPostgres()
        cluster.logs["a"]?[.archiving] = 1
        cluster.logs["b"]?[.archiving] = 0
        #expect(try findings(of: cluster) == ["archiving-stops:main"])
    }

    @Test(arguments: [true, false]) func lostSynchronousReplicationIsReportedUntilRestored(wasSynchronous: Bool) throws
    {
        let cluster = Cluster.withPostgres(isSynchronous: wasSynchronous)
        _ = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: nil, reason: "patch")))
        cluster.run(for: .seconds(10))
        cluster.logs = ["a": [.received: 5200, .timeline: 2], "b": [.end: 5200, .timeline: 2, .synchronous: 0]]
        #expect(try findings(of: cluster).contains("synchronous-lapsed:main") == wasSynchronous)
        cluster.logs["b"]?[.synchronous] = 1
        #expect(try findings(of: cluster) == [])
    }
}
