import Decision
import Domain
import OperatorAPI
import Testing

/// Point-in-time recovery must not end with a move unnoticed.
@Suite struct ArchivingTests {
    private static func cluster(source: WALArchiving?, target: WALArchiving?) -> Cluster {
        let cluster = Cluster.withPostgres()
        cluster.logs["a"]?[.archiving] = source.map { Double($0.rawValue) }
        cluster.logs["b"]?[.archiving] = target.map { Double($0.rawValue) }
        cluster.run(for: .seconds(2))
        return cluster
    }

    @Test(arguments: [.off, .noCommand, .failing, .missingProgram] as [WALArchiving])
    func aDryRunWarnsOfATargetThatWouldNotArchive(target: WALArchiving) throws {
        let answer = try Self.cluster(source: .on, target: target).failOver("holdfast failover app --dry-run")
        let warning = "database main archives WAL in a, but would not in b: \(try #require(target.defect))"
        #expect(answer.outcome == .done && answer.message.contains(warning), "\(answer.message)")
    }

    @Test func switchoverThatWouldLeaveAGapInTheArchiveIsRefused() throws {
        let move = MoveRequest(kind: .switchover, application: "app", target: nil, reason: "patch")
        let answer = try #require(Self.cluster(source: .failing, target: .on).ask(.move(move)))
        #expect(answer.outcome == .refused && answer.message.contains("a gap in the archive"))
    }

    /// Older agents do not report it.
    @Test(
        arguments: [(.on, .on), (.off, .off), (.noCommand, .off), (.on, nil), (nil, .off)]
            as [(WALArchiving?, WALArchiving?)]
    )
    func nothingIsSaidWhereAMoveChangesNothing(source: WALArchiving?, target: WALArchiving?) throws {
        let cluster = Self.cluster(source: source, target: target)
        #expect(try !cluster.failOver("holdfast failover app --dry-run").message.contains("archive"))
        #expect(cluster.briefing?.need == .nothing)
    }

    @Test func afterAMoveTheLapseIsReportedUntilItIsRepaired() throws {
        let cluster = Self.cluster(source: .on, target: .off)
        var move = MoveRequest(kind: .switchover, application: "app", target: nil, reason: "patch")
        #expect(cluster.ask(.move(move))?.outcome == .refused)
        move.overrides = [try #require(GateOverride(rawValue: "archiving-stops:main"))]
        _ = cluster.ask(.move(move))
        cluster.run(for: .seconds(10))
        let lapse = "database main archives no WAL in b, where app is active: archive_mode is off"
        let end = try #require(cluster.pages.last { $0.title.contains("runs in b") })
        #expect(end.details.contains { $0.hasPrefix(lapse) })
        // The rejoin has copied the settings of the new primary.
        cluster.logs = [
            "a": [.received: 5200, .timeline: 2, .archiving: 0], "b": [.end: 5200, .timeline: 2, .archiving: 0],
        ]
        cluster.run(for: .seconds(10))
        #expect(cluster.briefing?.wrong.contains { $0.hasPrefix(lapse) } == true)
        for region in ["a", "b"] as [RegionID] { cluster.logs[region]?[.archiving] = 1 }
        cluster.run(for: .seconds(2))
        #expect(cluster.briefing?.need == .nothing)
    }
}
