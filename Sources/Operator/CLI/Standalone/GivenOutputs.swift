import Client
import Domain
import Runbook

/// The values of `--input` that are outputs of manual steps. An output is named `STEP.NAME`, or just `NAME`.
struct GivenOutputs {
    private struct Assignment {
        let key: String
        let step: StepID
        let name: String
        let value: String
    }

    private var assignments: [Assignment] = []

    init() {}

    /// - Parameters:
    ///   - inputs: the values of `--input`.
    ///   - declared: the names of the scenario's inputs, which take precedence.
    ///   - runbook: the steps.
    /// - Throws: if a value is invalid, or another takes its place.
    init(_ inputs: [String: String], declared: [String], runbook: [Step]) throws(CommandFailure) {
        let given: [String: String] = inputs.filter { !declared.contains($0.key) }
        for step in runbook where step.action.asksOperator {
            for name in step.outputs {
                let key: String = given["\(step.id).\(name)"] == nil ? name : "\(step.id).\(name)"
                guard let value = given[key] else { continue }
                let input = ScenarioInput(id: InputID(name))
                guard !value.isEmpty, input.normalised(value) != nil else {
                    throw CommandFailure(.usage, "--input \(key) needs a value: \(input.rule)")
                }
                assignments.append(Assignment(key: key, step: step.id, name: name, value: value))
            }
        }
        if let both = assignments.first(where: { given[$0.name] != nil && !uses($0.name) }) {
            throw CommandFailure(.usage, "--input \(both.name) and \(both.key) name the same output; remove one")
        }
    }

    func uses(_ key: String) -> Bool { assignments.contains { $0.key == key } }

    func values(of step: StepID) -> [String: String] {
        Dictionary(assignments.filter { $0.step == step }.map { ($0.name, $0.value) }) { $1 }
    }

    /// Why a value comes too late for its step; `nil` if none does.
    func conflict(with execution: ExecutionState, approving approved: Set<StepID>) -> String? {
        func recorded(_ step: StepID) -> [String: String]? {
            execution.steps.first { $0.step.id == step }?.finalOutputs
        }
        for given in assignments {
            guard let outputs = recorded(given.step), outputs[given.name] != given.value else { continue }
            let open: [StepID] = assignments.filter { other in
                other.key == given.key && recorded(other.step).map { $0[other.name] == other.value } != false
            }.map(\.step)
            // Several steps may have an output of this name. The value is for the one that is being confirmed.
            if !approved.contains(given.step), open.contains(where: approved.contains) { continue }
            let hint: String = open.first.map { " (for \($0), write \($0).\(given.name))" } ?? ""
            return "--input \(given.key): \(given.step) has finished without this value\(hint)"
        }
        return nil
    }
}

extension StepProgress {
    /// `nil` while an answer can still set them, or if the step is not needed.
    fileprivate var finalOutputs: [String: String]? {
        switch forward.stage {
        case .succeeded, .skipped: return outputs
        case .running:
            guard case .answered(true, _, _, let inputs)? = approval else { return nil }
            return inputs
        case .waiting, .betweenTries, .failed, .inDoubt, .passedOver: return nil
        }
    }
}
