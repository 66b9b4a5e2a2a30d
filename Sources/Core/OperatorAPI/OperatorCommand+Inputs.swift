extension OperatorCommand {
    /// The values that it gives to a scenario or a question. Other commands have none, and take none.
    package var inputs: [String: String] {
        get {
            if case .move(let request) = self { return request.inputs ?? [:] }
            if case .answer(_, _, _, let inputs) = self { return inputs ?? [:] }
            return RunRequest(self)?.inputs ?? [:]
        }
        set {
            guard newValue != inputs else { return }
            if case .move(var request) = self {
                request.inputs = newValue
                self = .move(request)
            } else if case .answer(let id, let isApproved, let reason, _) = self {
                self = .answer(id, isApproved: isApproved, reason: reason, inputs: newValue)
            } else if var request = RunRequest(self) {
                request.inputs = newValue
                self = request.command
            }
        }
    }
}
