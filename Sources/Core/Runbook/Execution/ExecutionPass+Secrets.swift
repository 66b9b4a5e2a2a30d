import Domain

// Secret inputs are not in the journal, so a new leader has to ask for them. The attempt that asks is sent to no agent, and
// does not count as a failure: a change of leader must neither skip a step nor start a rollback.
extension ExecutionPass {
    /// A hook that is not passed a secret may still print it. An undo asks before it stops the application.
    func awaitsSecrets(_ action: Action) -> Bool {
        guard header.secretInputs != nil, !execution.hasSecrets else { return false }
        return action.agentStep == .hook || action.hook != nil && header.order?.undoes != nil
    }

    mutating func askForSecrets(_ request: StepRequest) {
        var request: StepRequest = request
        request.timeout = Self.maxWaitForSecrets
        let key: HookKey = request.key
        let names: String = (header.secretInputs ?? []).map(\.id.rawValue).joined(separator: ", ")
        var question = Question(
            id: key.question,
            application: header.application,
            subject: .step(key.execution, key.step),
            text: "Enter \(names) again to continue at \(key.step): secret inputs are not stored",
            incident: header.incident
        )
        question.inputs = header.secretInputs
        execution.watches[key.step] = Watch(request: request, mode: .asking, deadline: now.instant + request.timeout)
        if state.index(ofQuestion: question.id) == nil { record(.question(.asked(question))) }
        emit(.ask(question))
    }

    /// A week. The step's own timeout is meant for its hook.
    private static var maxWaitForSecrets: Duration { .seconds(604_800) }
}

extension Execution {
    /// Whether the attempt runs a command of the user's, and not one of the agent's own actions.
    package func runsHookStep(_ key: HookKey) -> Bool { action(of: key)?.agentStep == .hook }

    /// The attempt's parameters with the values of the secret inputs. A ``StepRequest`` has only their marks.
    package func hookParameters(of key: HookKey, revealing secrets: [String: String], at now: Moment) -> [String:
        String]?
    {
        var scope: TemplateScope = ExecutionPass(self, at: now).scope
        scope.inputs.merge(secrets) { $1 }
        return try? action(of: key)?.rendered(in: scope).hookParameters
    }

    private func action(of key: HookKey) -> Action? {
        state.progress(of: key.step).flatMap {
            $0.compensation.stage == .running ? $0.step.compensation : $0.step.action
        }
    }
}
