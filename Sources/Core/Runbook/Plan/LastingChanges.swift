import Domain

extension Scenario {
    /// The lasting changes of a runbook that moves nothing. The effects of its hooks are unknown.
    package var changes: [LastingChange] { runbook.compactMap(change) }

    private func change(by step: Step) -> LastingChange? {
        guard var change = step.action.uses.kind?.entry.lastingChange?(StepArguments(step.action.with)),
            !runbook.contains(where: { step.undoes($0) })
        else { return nil }
        change.what = "\(step.id) \(change.what)"
        guard let forward = runbook.first(where: { $0.undoes(step) }) else { return change }
        return LastingChange(what: change.what, undoing: "\(forward.id) rolls it forward again")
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
        if let region = drill.rehearses {
            return [
                LastingChange(what: "it builds \(region) beside production", undoing: "its teardown steps remove that")
            ]
        }
        guard scenario.movesRegion else { return scenario.changes }
        let move = LastingChange(
            what: "it moves \(application) to another region, and customers cannot write meanwhile",
            undoing: "after \((drill.stay ?? Drill.defaultStay).text) it moves back in the same way"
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
