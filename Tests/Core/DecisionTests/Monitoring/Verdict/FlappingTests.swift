import Decision
import Domain
import Testing

@testable import LeaseFixtures

/// Evidence that comes and goes: it moves nothing, it is not paged about at every turn, and it is not passed over in silence.
///
/// `confirm` is 4 s, `recover` 20 s.
struct FlappingTests {
    private let east = VerdictBench.east
    private let west = VerdictBench.west
    private let eu = VerdictBench.eu

    /// At rest until 10 s.
    private func healthy() -> VerdictBench {
        var bench = VerdictBench()
        bench.run(to: 10)
        return bench
    }

    /// What the results `F F P` again and again look like: bad for two seconds, then one good result that is not yet `up`.
    private func flap(_ bench: inout VerdictBench, to end: Int, seenFrom regions: [RegionID]) {
        for second in Int(bench.now)..<end {
            let cycle = second % 3
            let visibility: AgentConduct.Visibility =
                cycle == 2 ? .recovering : .down(since: Double(second - cycle + 1))
            for region in regions { bench.see(visibility, of: east, from: region) }
            bench.run(to: Double(second + 1))
        }
    }

    @Test func aRegionSeenFlappingFromOutsideIsUnknownAndNothingWorse() {
        var bench = healthy()
        flap(&bench, to: 60, seenFrom: [west, eu])
        #expect(bench.history == ["1.0 healthy", "31.0 unknown"])
    }

    @Test func localChecksThatFlapDegradeTheRegion() {
        var bench = healthy()
        flap(&bench, to: 60, seenFrom: [east])
        #expect(bench.history == ["1.0 healthy", "31.0 degraded"])
    }

    @Test func aFlappingRegionIsHealthyAgainAfterRecover() {
        var bench = healthy()
        flap(&bench, to: 40, seenFrom: [west, eu])
        for region in [west, eu] { bench.see(.up, of: east, from: region) }
        bench.run(to: 60.75)
        #expect(bench.judge.standing == .unknown)
        bench.run(to: 61)
        #expect(bench.judge.standing == .healthy)
    }

    @Test func aDegradedRegionIsNotHealthyBecauseItsFenceClosesForTheMove() {
        var bench = healthy()
        bench.see(.down(since: 10), of: east, from: east)
        bench.run(to: 15)
        #expect(bench.judge.standing == .degraded)
        bench.subject.hasOpenProposal = true
        bench.change(east, first: 1) { $0.isFenced = true }
        bench.run(to: 60)
        #expect(bench.judge.standing == .degraded)
        bench.see(.up, of: east, from: east)
        bench.run(to: 90)
        #expect(bench.judge.standing == .healthy)
    }

    /// It sees the failures behind the fence only, and so goes on with the move.
    @Test func anotherProcessFindsARegionDegradedThatIsBeingLeft() {
        var bench = VerdictBench(standing: .degraded)
        bench.subject.hasOpenProposal = true
        bench.see(.down(since: 0), of: east, from: east)
        bench.change(east) { $0.isFenced = true }
        bench.run(to: 10)
        #expect(bench.judge.proven == .degraded)
    }

    /// Otherwise a release would be rolled back once more because of objects that are missing.
    @Test func aCheckOnItsWayUpIsNoReasonForARepair() throws {
        var bench = VerdictBench(agentsEach: 1)
        bench.run(to: 10)
        let errors = CheckDefinition(id: "errors", uses: "http", isCritical: true)
        bench.plan.checks.append(errors)
        let id = try #require(bench.agents(of: east).first)
        var report = AgentConduct(visibilities: [east: .down(since: 10)]).report(at: 11, checks: [bench.plan.checks[0]])
        report.checks += AgentConduct(visibilities: [east: .recovering]).report(at: 11, checks: [errors]).checks
        bench.silence(east)
        let plan = bench.plan
        bench.agents[id]?.take(report, as: "c1", at: .at(11)) { plan.isFresh($0) }
        bench.run(to: 11)
        #expect(bench.judge.assessment?.verdict == .degraded)
        #expect(bench.judge.assessment?.failingChecks == ["api"])
    }

    @Test func briefFailureAndItsRecoveryChangeNoVerdict() {
        var bench = healthy()
        for visibility: AgentConduct.Visibility in [.down(since: 10), .down(since: 10), .recovering, .recovering, .up] {
            for region in [east, west, eu] { bench.see(visibility, of: east, from: region) }
            bench.run(to: bench.now + 1)
        }
        bench.run(to: 60)
        #expect(bench.history == ["1.0 healthy"])
    }

    /// Agents that come and go while the region is unreachable: neither row of the table ever stands for `confirm`.
    @Test func rowsThatTakeTurnsAreNotSilence() {
        var bench = healthy()
        for second in 10..<60 {
            let isDown = second % 6 < 3
            bench.see(isDown ? .down(since: Double(second - second % 6)) : .up, of: east, from: east)
            for region in [west, eu] {
                bench.see(isDown ? .recovering : .down(since: Double(second - second % 6 + 3)), of: east, from: region)
            }
            bench.run(to: Double(second + 1))
        }
        #expect(bench.history == ["1.0 healthy", "31.0 degraded"])
    }

    /// A vantage region that sees the silent region up now and then: one page, not one at every turn.
    @Test func isolatedAndUnknownDoNotTakeTurns() {
        var bench = healthy()
        bench.silence(east)
        bench.run(to: 20)
        for second in 20..<80 {
            for region in [west, eu] { bench.see(second % 3 == 0 ? .up : .undecided, of: east, from: region) }
            bench.run(to: Double(second + 1))
        }
        #expect(bench.history == ["1.0 healthy", "15.0 isolated", "21.0 unknown"])
        for region in [west, eu] { bench.see(.up, of: east, from: region) }
        bench.run(to: 84.75)
        #expect(bench.judge.standing == .unknown)
        bench.run(to: 85)
        #expect(bench.judge.standing == .isolated, "an up-vote that stays for confirm counts")
    }
}
