import Client
import Domain
import Runbook

/// What the command line has decided about the steps of a runbook.
struct GivenAnswers {
    enum Decision: String { case retry, skip, abort }

    /// The values of `--input` that are not outputs of manual steps.
    private(set) var scenarioInputs: [String: String] = [:]
    private var outputs: [StepID: [String: String]] = [:]
    private var approvals: Set<StepID> = []
    private var skippedWaits: Set<StepID> = []
    /// Each is about the attempt that the operator has seen, and no later one.
    private var decisions: [StepID: (attempt: Int, decision: Decision)] = [:]

    init() {}

    /// - Parameters:
    ///   - options: the steps by name.
    ///   - inputs: the values of `--input`. An output is named `STEP.NAME`, or just `NAME`.
    ///   - declared: the names of the scenario's inputs.
    ///   - runbook: the steps that will run.
    ///   - resumed: their execution, if it has begun earlier.
    /// - Throws: if an option names a step that it cannot apply to.
    init(_ options: RunOptions, inputs: [String: String], declared: [String], runbook: [Step], resumed: Execution?)
        throws(CommandFailure)
    {
        let asking: [Step] = runbook.filter { $0.action.asksOperator || $0.compensation?.asksOperator == true }
        scenarioInputs = inputs
        for step in asking {
            for name in step.outputs {
                for key in [name, "\(step.id).\(name)"] where inputs[key] != nil && !declared.contains(key) {
                    outputs[step.id, default: [:]][name] = inputs[key]
                    scenarioInputs[key] = nil
                }
            }
        }
        for step in options.approve.flatMap(\.names) {
            try Self.require(step, among: asking.map(\.id), "--approve", is: "an approval or a manual step")
            approvals.insert(step)
        }
        let begun: [StepProgress] = resumed?.state.steps.filter { $0.attempt > 0 } ?? []
        skippedWaits = Set(runbook.filter { $0.action.uses.kind == .wait }.map(\.id)).intersection(
            options.skip.flatMap(\.names)
        )
        for (steps, decision) in [(options.retry, Decision.retry), (options.skip, .skip)] {
            for step in steps.flatMap(\.names) {
                guard decisions[step]?.decision ?? decision == decision else {
                    throw CommandFailure(.usage, "\(step) is in both --retry and --skip; remove one")
                }
                if !skippedWaits.contains(step) {
                    try Self.require(
                        step,
                        among: begun.map(\.step.id),
                        "--\(decision.rawValue)",
                        is: "a step that an unfinished run has tried"
                    )
                }
                decisions[step] = begun.first { $0.step.id == step }.map { ($0.attempt, decision) }
            }
        }
    }

    private static func require(_ step: StepID, among steps: [StepID], _ option: String, is kind: String)
        throws(CommandFailure)
    {
        guard !steps.contains(step) else { return }
        let remedy: String = steps.isEmpty ? "remove it" : step.rawValue.remedy(among: steps.map(\.rawValue))
        throw CommandFailure(.usage, "\(option): \(step) is not \(kind); \(remedy)")
    }

    func outputs(of step: StepID) -> [String: String] { outputs[step] ?? [:] }

    /// Each answer is used once: confirming a step does not confirm its compensation.
    mutating func takeApproval(of step: StepID) -> Bool { approvals.remove(step) != nil }

    mutating func takeSkip(ofWait step: StepID) -> Bool { skippedWaits.remove(step) != nil }

    mutating func takeDecision(about progress: StepProgress) -> Decision? {
        decisions.removeValue(forKey: progress.step.id).flatMap { $0.attempt == progress.attempt ? $0.decision : nil }
    }
}
