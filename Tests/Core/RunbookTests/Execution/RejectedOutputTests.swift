import Domain
import Testing

@testable import Runbook

struct RejectedOutputTests {
    private func stage(rejecting rejected: String, _ keys: String = "") throws -> Stage {
        let step = try Step(script: "step a uses=hook outputs=ids attempts=3" + keys)
        var (execution, outcome) = Execution.start(ExecutionHeader.test([step]), at: .test(.zero))
        let key = try #require(outcome.requests.first?.key)
        let outputs = [HookValues.rejection(of: rejected): "is too long"]
        outcome = execution.handle(.ended(key, .succeeded(outputs: outputs, summary: "")), at: .test(.zero))
        return execution.state.steps[0].forward.stage
    }

    @Test func onlyADeclaredOutputHaltsItsStepWithoutRetry() throws {
        let reason = "the command succeeded, but its output ids is too long"
        #expect(try stage(rejecting: "other") == .succeeded(summary: ""))
        #expect(try stage(rejecting: "ids") == .failed(reason: reason))
        #expect(try stage(rejecting: "ids", " undo=hook on_failure=compensate") == .inDoubt(reason: reason))
    }
}
