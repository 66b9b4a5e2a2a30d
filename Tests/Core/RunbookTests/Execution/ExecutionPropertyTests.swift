import Domain
import Testing

@testable import Runbook

@Suite("Executions under chance")
struct ExecutionPropertyTests {
    /// One failing seed can be run alone by making it the only one here.
    static let seeds: Range<UInt64> = 0..<800

    @Test func randomRunsKeepTheRulesAndEndOrWaitForAnOperator() {
        var endings: [String: Int] = [:]
        var (performs, crashes) = (0, 0)
        for seed in Self.seeds {
            var run = RandomRun(seed: seed)
            run.play()
            endings[run.execution.ending?.rawValue ?? "open", default: 0] += 1
            (performs, crashes) = (performs + run.performs, crashes + run.crashes)
            guard let violation = run.violations.first else { continue }
            Issue.record("seed \(seed): \(violation)\n\(run.trace.suffix(60).joined(separator: "\n"))")
            return
        }
        // Random runs prove nothing unless they reach these cases.
        for outcome in ["succeeded", "succeededWithFailures", "failed", "compensated", "aborted"] {
            #expect(endings[outcome, default: 0] >= 8, "\(endings)")
        }
        #expect(performs > 2000 && crashes > 800, "\(performs) performs, \(crashes) crashes")
    }

    @Test func equalSeedsGiveEqualRuns() {
        for seed in UInt64(0)..<20 {
            var (first, second) = (RandomRun(seed: seed), RandomRun(seed: seed))
            first.play()
            second.play()
            #expect(first.trace == second.trace)
        }
    }
}
