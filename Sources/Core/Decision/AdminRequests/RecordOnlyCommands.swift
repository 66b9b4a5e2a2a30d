import Domain

// Commands that only write to the journal: freezes, drains and follow-ups.
extension AdminRequests {
    mutating func freeze(
        _ application: ApplicationID?,
        reason: String,
        duration: Duration?,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        if let application, cluster.applications[application] == nil {
            return answer(request, .usage, "there is no plan for \(application)")
        }
        let until = duration.map { now.wall + $0 }
        record(.freeze(.frozen(application: application, by: name, reason: reason, until: until)))
        answer(
            request,
            .done,
            "\(application?.rawValue ?? "everything") is frozen\(until.map { " until \($0)" } ?? "")"
        )
    }

    mutating func unfreeze(
        _ application: ApplicationID?,
        reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard cluster.storedFreeze(of: application) != nil else {
            return answer(request, .usage, "\(application?.rawValue ?? "everything") is not frozen")
        }
        record(.freeze(.unfrozen(application: application, by: name, reason: reason)))
        answer(request, .done, "\(application?.rawValue ?? "everything") is no longer frozen")
    }

    mutating func drain(
        _ agent: AgentID,
        isDrained: Bool,
        reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard cluster.agents[agent] != nil else {
            return answer(request, .usage, "there is no agent \(agent)")
        }
        let consequence = isDrained ? consequence(ofDraining: agent).map { "; \($0)" } : nil
        record(.agent(.drained(agent: agent, isDrained: isDrained, by: name, reason: reason)))
        dispatch(monitoring: .drainsChanged)
        answer(request, .done, "agent \(agent) is \(isDrained ? "drained" : "back in use")\(consequence ?? "")")
    }

    /// Its fence closes, which turns customers away from its host; `nil` where no customers are.
    private func consequence(ofDraining agent: AgentID) -> String? {
        guard let view = monitoring.agents[agent], view.isConnected else {
            guard cluster.applications.values.contains(where: { $0.failOpen.outstanding.contains(agent) }) else {
                return nil
            }
            return
                "its fail-open fence stays open until it reports; if its host and database are stopped: holdfast agents confirm-stopped \(agent) --reason …"
        }
        let served = cluster.applications.filter { application, state in
            state.assignment.region == view.region && view.isOpen(for: application, at: now.instant)
        }.map(\.key)
        guard !served.isEmpty else { return nil }
        let others = monitoring.agents.all(in: view.region) { $0.id != agent && $0.isConnected && !$0.isDrained }
        let lost = served.filter { application in !others.contains { $0.isOpen(for: application, at: now.instant) } }
        let remedy = "to undo: holdfast agents undrain \(agent) --reason …"
        return lost.isEmpty
            ? "when its lease ends, its fence closes, and customers of \(served.map(\.rawValue).joined(separator: ", ")) cannot use its host; \(remedy)"
            : "no other host in \(view.region) serves \(lost.map(\.rawValue).joined(separator: ", ")): customers are turned away when its lease ends; \(remedy)"
    }

    // MARK: Follow-ups

    mutating func promise(
        _ text: String,
        _ owner: String,
        _ due: Timestamp,
        _ incident: IncidentID?,
        _ application: ApplicationID?,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        let about = incident.flatMap { cluster.incidents[$0] }
        guard incident == nil || about != nil else { return answer(request, .usage, "there is no such incident") }
        guard application.map({ cluster.applications[$0] != nil }) ?? true else {
            return answer(request, .usage, "there is no such application")
        }
        let action = PromisedAction(
            id: cluster.nextAction,
            text: text,
            owner: owner,
            due: due,
            application: application ?? about?.applications.first,
            incident: incident
        )
        record(.followUp(.promised(action, by: name)))
        answer(request, .done, "\(action.id) is noted; reminders are sent from \(due.text) on")
    }

    mutating func finish(_ id: ActionID, _ reason: String, for request: RequestNumber, by name: OperatorName) {
        guard let action = cluster.actions[id]?.action else {
            return answer(request, .usage, "there is no action \(id); see holdfast actions --all")
        }
        if action.doneBy == nil { record(.followUp(.done(action: id, by: name, reason: reason))) }
        answer(request, .done, "\(id) is done")
    }

    mutating func review(
        _ application: ApplicationID,
        _ reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard let state = cluster.applications[application] else {
            return answer(request, .usage, "there is no plan for \(application)")
        }
        let version = state.planVersion
        record(.followUp(.reviewed(application: application, version: version, by: name, reason: reason)))
        let next = state.plan.reviews.map { "; the next review is due at \(now.wall + $0)" } ?? ""
        answer(request, .done, "version \(version) of the plan of \(application) is reviewed\(next)")
    }
}
