import Domain

/// A change that outlasts a runbook, and how to undo it. Shown to operators before they run or drill the runbook.
package struct LastingChange: Hashable, Sendable {
    package var what: String
    package var undoing: String
    /// Whether customers see the change until an operator undoes it.
    var staysForCustomers = false

    package var text: String { "\(what); \(undoing)" }
}

extension Scenario {
    /// The lasting changes of a runbook that moves nothing. The effects of its hooks are unknown.
    package var changes: [LastingChange] { runbook.compactMap(change) }

    private func change(by step: Step) -> LastingChange? {
        let name = step.action.agentStep.flatMap { step.action.with.text($0.subject.rawValue) } ?? ""
        func lasting(_ what: String, _ undoing: String) -> LastingChange {
            LastingChange(what: "\(step.id) \(what)", undoing: undoing, staysForCustomers: true)
        }
        switch step.action.agentStep {
        case .service(.rollback):
            guard !runbook.contains(where: { step.undoes($0) }) else { return nil }
            let what = "rolls \(name) back to an earlier version"
            guard let forward = runbook.first(where: { $0.undoes(step) }) else {
                return lasting(what, "to undo that: holdfast-agent service rollback \(name) --version NUMBER")
            }
            return LastingChange(what: "\(step.id) \(what)", undoing: "\(forward.id) rolls it forward again")
        case .service(.moveAlias):
            let alias = step.action.with.text("alias") ?? ""
            return lasting(
                "moves \(alias) to \(name)",
                "to undo that, move it back: holdfast-agent service move_alias SERVICE --alias \(alias)"
            )
        case .service(.restore):
            return lasting(
                "reverts objects of \(name)",
                "to undo that, restore them as they were just before: holdfast-agent service restore \(name) --since TIME"
            )
        case .parameterSet:
            return LastingChange(
                what: "\(step.id) sets \(name)",
                undoing: "to undo that: holdfast-agent parameter set \(name) VALUE"
            )
        case .database(_, .promote):
            return LastingChange(
                what: "\(step.id) lets \(name) take the writes",
                undoing: "that is final: the old server can only rejoin"
            )
        case .service, .database, .hook, .backupTest, nil: return nil
        }
    }
}

extension Step {
    /// Whether it rolls the same service forward to the version that the other one has left.
    fileprivate func undoes(_ other: Step) -> Bool {
        action.agentStep == .service(.rollback) && other.action.agentStep == .service(.rollback) && condition == nil
            && action.with["service"] == other.action.with["service"]
            && action.with["region"] == other.action.with["region"]
            && action.with.text("version")?.filter { $0 != " " } == "{{steps.\(other.id).outputs.left}}"
    }
}

extension Plan {
    /// What a drill changes.
    package func changes(of drill: Drill) -> [LastingChange] {
        guard let scenario = scenario(drill.scenario) else { return [] }
        guard scenario.movesRegion else { return scenario.changes }
        let move = LastingChange(
            what: "it moves \(application) to another region, and customers cannot write meanwhile",
            undoing: "after \((drill.stay ?? Drill.usualStay).text) it moves back in the same way"
        )
        let rejoins = scenario.runbook.filter { $0.action.databaseAction == .rejoin }.map { step in
            LastingChange(
                what: "\(step.id) makes the old database a standby",
                undoing: "on RDS that is a new replica: delete the stopped old instance afterwards"
            )
        }
        var others = scenario
        others.runbook.removeAll { if case .service? = $0.action.agentStep { false } else { true } }
        return [move] + rejoins + others.changes
    }
}
