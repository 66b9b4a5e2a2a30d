import Domain

extension Condition {
    /// Why a valid condition is unlikely to do what its author meant.
    func pitfalls(in scenario: Scenario) -> [String] {
        groups.flatMap { group in
            group.compactMap {
                $0.placeholder ?? $0.impossibleValue(in: scenario) ?? $0.missingOutput(in: scenario, beside: group)
            }
        }
    }
}

extension Condition.Term {
    fileprivate var placeholder: String? {
        switch test {
        case .holds, .holdsNot: nil
        case .equals(let text), .differs(let text):
            text.contains("{{")
                ? "\"\(text)\" is compared literally, without filling in placeholders; write the value itself" : nil
        }
    }

    /// Inputs are compared in their canonical form.
    fileprivate func impossibleValue(in scenario: Scenario) -> String? {
        guard case .input(let name) = path, let input = scenario.inputs?.first(where: { $0.id.rawValue == name })
        else { return nil }
        switch test {
        case .holds, .holdsNot: return nil
        case .equals(let text), .differs(let text):
            let value: String? = input.normalised(text)
            guard value != text, input.choices?.contains(where: { input.normalised($0) == text }) != true else {
                return nil
            }
            return "inputs.\(name) is never \"\(text)\"; " + (value.map { "write \"\($0)\"" } ?? "it is \(input.rule)")
        }
    }

    fileprivate func missingOutput(in scenario: Scenario, beside group: [Condition.Term]) -> String? {
        guard case .output(let step, let name) = path, holds(for: ""),
            scenario.runbook.first(where: { $0.id == step })?.onFailure == .continue,
            !group.contains(where: { $0.path == .ending(step, .succeeded) || $0.path == .ending(step, .failed) })
        else { return nil }
        return
            "if \(step) fails, it has no output \(name), and the test of that is true; add: and steps.\(step).succeeded"
    }
}
