import Domain
import Testing

@testable import Runbook

/// Steps that were done before the fence, in the execution of the move.
struct PreparedStepTests {
    private func header(_ steps: [String], prepared: [PreparedStep]) throws -> ExecutionHeader {
        var header = ExecutionHeader.test(try steps.map { try Step(script: $0) })
        header.prepared = prepared
        return header
    }

    @Test func preparedStepsAreNotRepeatedButStillUndone() throws {
        let header = try header(
            [
                "step a uses=hook undo=hook undo.version={{steps.a.outputs.version}}",
                "step b uses=hook needs=a undo=hook",
                "step c uses=hook needs=b on_failure=compensate",
            ],
            prepared: [
                PreparedStep(step: "a", ending: .succeeded(outputs: ["version": "7"], summary: ""), endedAt: nil),
                PreparedStep(step: "b", ending: .succeeded(outputs: [:], summary: "done"), endedAt: nil),
            ]
        )
        var (execution, outcome) = Execution.start(header, at: .test(.zero))
        var seen: [String] = []
        while let request = outcome.requests.first {
            seen.append(
                "\(request.isCompensation ? "undo " : "")\(request.key.step) \(request.action.with["version"]?.scalarText ?? "")"
            )
            let result: Execution.TryResult =
                request.isCompensation ? .succeeded(outputs: [:], summary: "") : .failed(reason: "no")
            outcome = execution.handle(.ended(request.key, result), at: .test(.zero))
        }
        #expect(seen == ["c ", "undo b ", "undo a 7"])
        #expect(execution.ending == .compensated)
    }

    /// An agent that has come since was not there to do its part.
    @Test func eachAgentsPartIsTakenOverAsItRan() throws {
        let restart = Step(
            id: "restart",
            action: Action(uses: "hook", with: ["region": "west", "hook": "restart", "everywhere": true]),
            prepares: true
        )
        func agents(_ names: AgentID...) -> [HookAgent] {
            names.map { HookAgent(id: $0, region: "west", hooks: ["restart"], ledger: nil) }
        }
        var first = ExecutionHeader.test([restart])
        first.preparing = .switchover(Attribution(by: "ann", reason: "works"))
        var (preparation, outcome) = Execution.start(first, hookAgents: agents("w1", "w2"), at: .test(.zero))
        for request in outcome.requests {
            outcome = preparation.handle(.ended(request.key, .succeeded(outputs: [:], summary: "")), at: .test(.zero))
        }
        #expect(preparation.state.isPrepared && preparation.ending == nil, "the gates decide")
        _ = preparation.handle(.gatesSeen(denial: nil), at: .test(.zero))
        #expect(preparation.ending == .succeeded)

        let last = Step(id: "last", action: Action(uses: "activate"), needs: ["restart"])
        var second = ExecutionHeader.test([restart, last].takingOver(preparation.state))
        second.prepared = preparation.state.preparedSteps
        let (move, begun) = Execution.start(second, hookAgents: agents("w1", "w2", "w3"), at: .test(.zero))
        #expect(move.state.steps.map(\.step.id) == ["restart.w1", "restart.w2", "last"])
        #expect(begun.requests.map(\.key.step) == ["last"])
    }
}
