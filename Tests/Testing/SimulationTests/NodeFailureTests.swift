import Domain
import Testing

@testable import Simulation

/// `deploy/dev/simulate` runs all pairs, and waits for late pages.
@Suite("Node failures")
struct NodeFailureTests {
    @Test func everyNodeAndEveryKindHasAFailure() throws {
        let map = try #require(FailureRun.healthyMap())
        let failing = Set(FailureCase.singles.flatMap(\.faults).map(\.node))
        #expect(map.nodes.filter { $0.state != ($0.kind == .channel ? .unknown : .healthy) }.map(\.id) == [])
        #expect(map.nodes.filter { !failing.contains($0.id) }.map(\.id) == [])
        let kinds = Set(failing.map { String($0.rawValue.prefix { $0 != "/" }) })
        #expect(SystemMap.Kind.allCases.filter { !kinds.contains($0.rawValue) } == [.other])
    }

    @Test(arguments: FailureCase.singles + sampleOfPairs)
    func theCauseIsNamedAndItsRemedyRestoresReadiness(failure: FailureCase) {
        #expect(failure.run(awaitingLatePages: false).findings == [], "see: holdfast-simulate --failures \(failure)")
    }

    /// A region whose controller still answers is not lost, and what halts a move comes before what started it.
    @Test(arguments: [
        "host/a1:down+agent/a2:stopped", "host/b1:full+database/a/main:stopped",
        "database/a/main:stopped+dns/public:down",
    ])
    func pairsThatResembleAnotherFailureAreToldApart(name: String) throws {
        #expect(try #require(FailureCase.named(name)).run(awaitingLatePages: false).findings == [])
    }

    private static var sampleOfPairs: [FailureCase] {
        var random = SeededRandom(seed: 1, stream: .faults)
        return Array(FailureCase.pairs.shuffled(using: &random).prefix(6))
    }
}
