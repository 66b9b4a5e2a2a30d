import Domain
import Testing

@testable import Simulation

/// Runs the real code through the faults that expose each planted bug, so that a change which breaks a clause fails the gate.
/// `deploy/dev/simulate` verifies that the same runs violate a rule without the clause.
struct ClauseTests {
    @Test(arguments: PlantedBug.allCases)
    func everyClauseHoldsUnderTheFaultsThatNeedIt(bug: PlantedBug) {
        let report = Simulation(.drawn(seed: bug.seed, for: bug), faults: [], span: bug.span).run()
        #expect(report.violation == nil, "trace it with: holdfast-simulate --bug \(bug) --control --trace")
    }
}
