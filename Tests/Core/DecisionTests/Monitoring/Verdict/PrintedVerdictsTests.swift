import Domain
import TestSupport
import Testing

@testable import Decision

@Suite struct PrintedVerdictsTests {
    @Test func theHandbookHasTheTableOfVerdicts() throws {
        let head = ["Agents of the region"] + VerdictRow.Vantage.allCases.map(words)
        let rows = VerdictRow.Agents.allCases.map { agents in
            [words(agents)] + VerdictRow.Vantage.allCases.map { "`\(VerdictRow(agents, $0).verdict.rawValue)`" }
        }
        try Golden(in: "deploy/handbook").check(
            table: head,
            rows,
            in: "safety-contract.md"
        )
    }

    private func words(_ agents: VerdictRow.Agents) -> String {
        switch agents {
        case .noneExpected: "none is expected"
        case .silent: "silent"
        case .critical: "critical"
        case .fenced: "reporting, and a guardian is fenced without a proposal"
        case .reporting: "reporting"
        }
    }

    private func words(_ vantage: VerdictRow.Vantage) -> String {
        switch vantage {
        case .up: "One vantage region votes up"
        case .down: "`Q` vote down, none up"
        case .undecided: "Neither"
        }
    }
}
