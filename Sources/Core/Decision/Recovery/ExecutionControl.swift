import Domain
import OperatorAPI
import Runbook

// Operator commands on executions and questions.
extension Recovery {
    mutating func control(_ command: OperatorCommand, for request: RequestNumber, by name: OperatorName) {
        guard let (id, event) = command.executionEvent(by: name), var execution = cluster.executions[id] else {
            return answer(request, .usage, "there is no such execution")
        }
        let before = execution.state
        // The step may have succeeded while the operator was typing.
        if case .retryRequested(let step, _, _) = event, before.hasSucceeded(step) {
            return answer(request, .done, "step \(step) has succeeded already")
        }
        if let loss = command.acceptedLoss, let first = before.header.order?.acceptedLoss, loss < first {
            let problem: String = "\(id) began with --accept-loss \(first.text), which cannot be lowered"
            return answer(request, .refused, "\(problem); remove the option, or abort \(id) and start again")
        }
        notePresent(of: &execution)
        let result = execution.handle(event, at: now)
        if case .skipRequested(let step, _, _) = event, result.refusal == nil,
            let danger = danger(ofSkipping: step, of: before)
        {
            return answer(request, .refused, danger)
        }
        if result.refusal == nil, let loss = command.acceptedLoss { acceptedLosses[id] = loss }
        if let refusal = adopt(execution, result) { return answer(request, .refused, refusal) }
        answer(
            request,
            .done,
            "execution \(id) has received the command\(consequence(of: command, for: before.header))"
        )
    }

    /// A consequence of the command that the operator may not expect.
    private func consequence(of command: OperatorCommand, for header: ExecutionHeader) -> String {
        guard let state = cluster.applications[header.application], state.assignment.epoch == header.epoch
        else {
            return ""
        }
        if case .abort = command, header.isMove, !state.assignment.isActivated {
            let finishing = "; customers are not served until the move is finished: \(state.finishingMove)"
            if let rollback = gates.rollback(to: header.source, state) { return "\(finishing); or \(rollback.offer)" }
            // An old primary has to rejoin the new one first.
            guard gates.databasesWithoutSource(in: header.source, state).isEmpty else { return finishing }
            return
                "\(finishing); or roll back: holdfast switchover \(header.application) --to \(header.source) --reason …"
        }
        if case .retry = command, header.preparing != nil {
            return "; when all its steps have succeeded, the move begins\(state.fenceClause)"
        }
        switch command {
        case .retry, .skip: return "; to follow it: holdfast executions follow \(header.id)"
        case _: return ""
        }
    }

    /// Whether the given values are valid. If not, it answers the request. A dry run needs no secrets.
    mutating func accepts(
        _ given: [String: String]?,
        as inputs: [ScenarioInput]?,
        isDryRun: Bool = false,
        for request: RequestNumber
    ) -> Bool {
        do throws(InvalidInputs) {
            let inputs: [ScenarioInput] = inputs ?? []
            try inputs.requireNoPassword(in: given ?? [:])
            _ = try isDryRun ? inputs.publicValues(from: given ?? [:]) : inputs.values(from: given ?? [:])
            return true
        } catch {
            answer(request, .usage, error.message)
            return false
        }
    }

    mutating func decide(
        _ id: QuestionID,
        isApproved: Bool,
        reason: String,
        inputs: [String: String]?,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard let question = cluster.questions[id]?.question else {
            return answer(request, .usage, "there is no open question \(id); see holdfast status")
        }
        guard !isApproved || accepts(inputs, as: question.inputs, for: request) else { return }
        let next: String
        switch question.subject {
        case .scenario:
            record(.question(.answered(question: id, isApproved: isApproved, by: name, reason: reason)))
            next = "holdfast status --watch"
        case .announcement:
            record(.question(.answered(question: id, isApproved: isApproved, by: name, reason: reason)))
            next = "holdfast incidents"
        case .drill:
            record(.question(.answered(question: id, isApproved: isApproved, by: name, reason: reason)))
            next = "holdfast drill list"
        case .step(let execution, _):
            if isApproved, let header = cluster.executions[execution]?.state.header {
                holdSecrets(among: inputs, as: question.inputs, of: header.scenario, header.application)
            }
            let recorded: [String: String]? = inputs.map((question.inputs ?? []).withoutSecrets)
            advance(
                execution,
                .answered(id, isApproved: isApproved, by: name, reason: reason, inputs: isApproved ? recorded : nil)
            )
            next = "holdfast executions follow \(execution)"
        }
        answer(request, .done, isApproved ? "\(id) is approved; watch it: \(next)" : "\(id) is rejected")
    }
}

extension OperatorCommand {
    fileprivate var acceptedLoss: Duration? {
        switch self {
        case .retry(_, _, _, let loss), .skip(_, _, _, let loss): loss
        case _: nil
        }
    }

    fileprivate func executionEvent(by name: OperatorName) -> (ExecutionID, Execution.Event)? {
        let consent: String = acceptedLoss.map { " (accepts a loss of \($0.text))" } ?? ""
        if case .abort(let id, let reason) = self { return (id, .abortRequested(by: name, reason: reason)) }
        if case .retry(let id, let step, let reason, _) = self {
            return (id, .retryRequested(step, by: name, reason: reason + consent))
        }
        if case .skip(let id, let step, let reason, _) = self {
            return (id, .skipRequested(step, by: name, reason: reason + consent))
        }
        return nil
    }
}

// A server and its replacement in the same region are under the same lease. Only the old server's fence keeps both from
// taking writes at once, now or when its host returns. If an operator skips that fence, the old server's agent must get
// no more leases (rule S1).
extension Recovery {
    /// Why a step may not be skipped yet, if it is such a fence.
    private func danger(ofSkipping step: StepID, of state: ExecutionState) -> String? {
        let header = state.header
        guard state.phase == .forward, let hook = state.hookThatFencesForSuccessor(step),
            let plan = cluster.applications[header.application]?.plan, plan.fencing != .none
        else { return nil }
        guard !monitoring.hasUnenrolledAgents(in: header.source) else {
            return
                "an agent in \(header.source) has just connected, and may guard the old server: try again in a moment"
        }
        let leaseHolders = cluster.agents.filter { agent, enrolled in
            enrolled.region == header.source && monitoring.agents[agent]?.hello.map { $0.hooks.contains(hook) } ?? true
        }
        let undrained = leaseHolders.filter { !$0.value.isDrained }.keys.sorted().map {
            "holdfast agents drain \($0) --reason …"
        }
        guard undrained.isEmpty else {
            return """
                the old server may take writes beside its replacement, now or when its host is back: run \
                \(undrained.joined(separator: ", ")) first, so that it gets no lease until the server has rejoined
                """
        }
        if let agent = cluster.applications[header.application]?.failOpen.outstanding.first(where: {
            leaseHolders[$0] != nil
        }) {
            return
                "the fence of agent \(agent) may still be open: power off its host or make sure that it is down, then run holdfast agents confirm-stopped \(agent) --reason …"
        }
        guard context.isMajorityOnline else {
            return "too few controllers are connected: the others may not know that its agent is drained"
        }
        // The others hear of the drain when it is committed, and an overloaded one may go on repeating its last grant.
        let delay: Duration = QuorumWatch.doubt + LeaseRenewal.maxAge
        let rest =
            leaseHolders.keys.compactMap { monitoring.leases.drainedSince[$0] }
            .map { now.instant.duration(to: $0 + delay + maxHold(of: plan)) }.max() ?? .zero
        return rest > .zero
            ? "the last lease of its drained agent may last for \(rest.roundedText) more: skip the step after that"
            : nil
    }

    /// Why an agent may not get leases again yet.
    func danger(ofUndraining agent: AgentID) -> String? {
        guard cluster.agents[agent]?.mayHaveUnfencedServer == true else { return nil }
        return """
            a database on its host may take writes beside its replacement: run holdfast-agent database rejoin … there first, \
            then holdfast agents undrain \(agent) --rejoined --reason …
            """
    }

    /// A lease needs a majority, and a controller that shut down gracefully may have left the holder a longer grant.
    fileprivate func maxHold(of plan: Plan) -> Duration {
        let hasNoLastGrants = snapshot.controllerSet.isMajority {
            context.isOnline($0) && snapshot.handOvers[$0] == nil
        }
        return hasNoLastGrants
            ? plan.maxHold : max(plan.maxHold, snapshot.maxWaitForHandOver(of: plan.application))
    }
}
