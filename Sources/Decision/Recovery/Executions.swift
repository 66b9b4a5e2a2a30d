import Domain
import OperatorAPI
import Runbook

/// When executions asked to be woken.
struct ExecutionWakes: Sendable {
    fileprivate(set) var wakes: [ExecutionID: Instant] = [:]
}

// Executions: starting them, telling them what happened, and dealing out what they order.
extension ControllerTurn {
    /// A recovery that moves nothing: the runbook repairs the region in place.
    mutating func startInPlace(_ scenario: Scenario, for state: ApplicationState) {
        let application = state.plan.application
        let region = state.assignment.region
        let denials = inPlaceDenials(scenario, state)
        if denials.map(\.gate) == [.mode] { return askToStart(scenario, state) }
        guard denials.isEmpty else { return }
        if let preparation = machine.cluster.openRecovery(of: application), !preparation.state.isAborting {
            advance(preparation.id, .abortRequested(by: nil, reason: "\(scenario.id) goes first"))
        }
        // What it has under way is stopped first.
        guard machine.cluster.openRecovery(of: application) == nil else { return }
        start(
            scenario,
            for: application,
            from: region,
            to: region,
            epoch: state.assignment.epoch,
            kind: .automatic
        )
    }

    private func inPlaceDenials(_ scenario: Scenario, _ state: ApplicationState) -> [Denial] {
        var denials: [Denial] = []
        if let freeze = machine.cluster.freeze(of: state.plan.application, at: now.wall) {
            denials.append(Denial(.freeze, "frozen by \(freeze.by): \(freeze.reason)"))
        }
        if scenario.mode == .approval, state.approved?.scenario != scenario.id {
            denials.append(Denial(.mode, "the plan asks for approval"))
        }
        if let open = machine.cluster.openRecovery(of: state.plan.application), open.state.header.preparing == nil {
            denials.append(Denial(.otherExecution, "execution \(open.id) is open"))
        }
        return denials
    }

    private mutating func askToStart(_ scenario: Scenario, _ state: ApplicationState) {
        let region = state.assignment.region
        put(
            .scenario(scenario.id, target: region),
            "\(region) is \(state.verdicts[region]?.rawValue ?? "not well"): run \(scenario.id)?",
            for: state
        )
    }

    @discardableResult
    mutating func start(
        _ scenario: Scenario,
        for application: ApplicationID,
        from source: RegionID,
        to target: RegionID,
        epoch: Epoch,
        kind: ExecutionHeader.Kind,
        drill: DrillID? = nil,
        order: OperatorOrder? = nil,
        preparing: FailoverCause? = nil,
        prepared: [PreparedStep]? = nil
    ) -> ExecutionID? {
        if kind != .drill { endDrill(of: application, because: "\(scenario.id) has to run for real") }
        guard let state = machine.cluster.applications[application] else { return nil }
        let header = ExecutionHeader(
            id: ExecutionID("\(application)-\(state.executionCount + 1)"),
            application: application,
            scenario: scenario.id,
            planVersion: state.planVersion,
            kind: kind,
            drill: drill ?? preparing?.drill,
            order: order,
            epoch: epoch,
            source: source,
            target: target,
            incident: machine.cluster.openIncident(about: .region(source, application))?.id,
            runbook: scenario.runbook,
            endpoints: state.plan.endpoints(of: [source, target]),
            preparing: preparing,
            prepared: prepared
        )
        let (execution, outcome) = Execution.start(header, hookAgents: hookAgents(for: application), at: now)
        adopt(execution, outcome)
        return header.id
    }

    // MARK: Going on

    mutating func advance(_ id: ExecutionID, _ event: Execution.Event) {
        guard machine.isLeader, var execution = machine.cluster.executions[id], execution.ending == nil else { return }
        notePresent(of: &execution)
        let outcome = execution.handle(event, at: now)
        adopt(execution, outcome)
    }

    /// What agents are and say now.
    private func notePresent(of execution: inout Execution) {
        let header = execution.state.header
        execution.hookAgents = hookAgents(for: header.application)
        execution.refusedWrites =
            header.isMove ? machine.refusedWrites(to: header.application, in: header.target, at: now.instant) : nil
    }

    mutating func wakeExecutions() {
        for (execution, instant) in machine.executions.wakes.sorted(by: { $0.key < $1.key })
        where instant <= now.instant {
            machine.executions.wakes[execution] = nil
            advance(execution, .woke)
        }
    }

    /// The records of the execution are already applied to it.
    @discardableResult
    mutating func adopt(_ execution: Execution, _ result: Execution.Outcome) -> String? {
        record(result.records.map(machine.printed.complete), of: execution)
        for effect in result.effects { carryOut(effect, of: execution) }
        if let ending = execution.ending, result.records.contains(where: \.endsExecution) {
            conclude(execution, ending)
        }
        return result.refusal
    }

    private mutating func carryOut(_ effect: Execution.Effect, of execution: Execution) {
        switch effect {
        case .perform(let order): perform(order)
        case .inspect(let order): inspect(order)
        case .stop(let key): stop(key)
        case .ask(let question): page(about: execution, question.text, details: ["holdfast approve \(question.id)"])
        case .withdraw: break
        case .wakeAt(let instant): machine.executions.wakes[execution.id] = instant
        case .alert(let alert): note(alert, about: execution)
        }
    }

    private mutating func note(_ alert: Execution.Alert, about execution: Execution) {
        if alert.needsPerson {
            let (id, step) = (execution.id, alert.step)
            let isLost = machine.cluster.applications[execution.state.header.application]?.lossSince != nil
            let orders = (alert.mayTryAgain ? ["retry \(id) \(step)"] : []) + ["skip \(id) \(step)", "abort \(id)"]
            page(
                about: execution,
                "\(id): \(step) needs a person\(isLost ? ", and customers cannot use the application until then" : "")",
                details: [alert.text] + placeDuringPreparation(execution.state.header)
                    + orders.map { "holdfast executions \($0) --reason …" }
            )
        } else if let incident = execution.state.header.incident {
            record(.incident(.noted(id: incident, text: "\(execution.id): \(alert.step): \(alert.text)", by: nil)))
        }
    }

    private mutating func page(about execution: Execution, _ title: String, details: [String]) {
        let header = execution.state.header
        guard header.kind == .drill, let drill = header.drill else {
            return raise(.execution(header.id, header.application), header.headline(title), details: details)
        }
        raise(.drill(drill, header.application), "drill \(drill): \(title)", details: details)
    }

    private mutating func conclude(_ execution: Execution, _ ending: ExecutionOutcome) {
        let header = execution.state.header
        machine.executions.wakes[execution.id] = nil
        if header.kind == .drill, let drill = header.drill { return conclude(drill, ending, of: execution) }
        if header.preparing != nil { return conclude(preparation: execution, ending) }
        switch ending {
        case .succeeded, .succeededWithFailures:
            for alike in executions(alike: header) {
                settle(.execution(alike, header.application), "\(execution.id) has ended")
            }
            let isWhole = ending == .succeeded
            notifyAbout(
                header,
                "\(header.application) runs in \(header.target) (\(execution.id), \(isWhole ? "succeeded" : "but some steps failed"))",
                details: (isWhole ? [] : [execution.state.endingReason]) + rest(ofDrillAfter: header)
            )
            settleDrill(endedBy: header)
        case .failed, .compensated, .aborted:
            raise(
                .execution(execution.id, header.application),
                header.headline("\(execution.id) ended: \(ending.rawValue)"),
                details: [execution.state.endingReason] + left(by: header) + rest(ofDrillAfter: header)
            )
        }
    }

    /// It and those before it whose unfinished work is over with it: those of the same runbook in the same region, and for a move all
    /// other moves.
    private func executions(alike header: ExecutionHeader) -> [ExecutionID] {
        machine.cluster.executions.values.map(\.state.header)
            .filter {
                guard $0.application == header.application else { return false }
                return $0.scenario == header.scenario && $0.target == header.target || $0.isMove && header.isMove
            }
            .map(\.id).sorted()
    }

    /// The state that an unfinished move leaves behind, unless the next one is under way.
    private func left(by header: ExecutionHeader) -> [String] {
        guard let state = machine.cluster.applications[header.application], state.openProposal == nil,
            state.assignment.epoch == header.epoch, !state.assignment.isActivated
        else { return [] }
        return neverActivated(state)
    }

    // MARK: Kinds of steps

    private mutating func perform(_ order: StepOrder) {
        switch order.action.uses.kind {
        case .agent: performHook(order)
        case .activate: activate(order)
        case .controller, .approval, nil: self.order(.perform(order))
        }
    }

    private mutating func inspect(_ order: StepOrder) {
        switch order.action.uses.kind {
        case .agent: inspectHook(order)
        case .activate: inspectActivation(order)
        case .controller, .approval, nil: self.order(.inspect(order))
        }
    }

    private mutating func stop(_ key: HookKey) {
        if let agent = machine.hooks.agent(of: key) {
            order(.send(.hookStop(key), to: agent))
        } else {
            order(.stop(key))
        }
    }

    private mutating func activate(_ order: StepOrder) {
        let assignment = machine.cluster.applications[order.application]?.assignment
        guard assignment?.epoch == order.epoch else {
            let reason = "epoch \(order.epoch) is over; \(assignment?.epoch ?? 0) is committed"
            return advance(order.key.execution, .ended(order.key, .refused(reason: reason)))
        }
        if assignment?.isActivated == false {
            record(.failover(.epochActivated(application: order.application, epoch: order.epoch)))
        }
        let summary = "\(order.target) is active under epoch \(order.epoch); /active answers 200 there in a moment"
        advance(order.key.execution, .ended(order.key, .succeeded(outputs: [:], summary: summary)))
    }

    private mutating func inspectActivation(_ order: StepOrder) {
        let isDone = machine.cluster.applications[order.application]?.assignment.activatedEpoch == order.epoch
        let inspection: Execution.Inspection = isDone ? .done(outputs: [:], summary: "activated") : .notDone
        advance(order.key.execution, .inspected(order.key, inspection))
    }
}

extension JournalEvent {
    fileprivate var endsExecution: Bool {
        if case .execution(.ended) = self { true } else { false }
    }
}

extension Plan {
    fileprivate func endpoints(of ids: [RegionID]) -> [RegionID: [String: String]] {
        Dictionary(
            regions.filter { ids.contains($0.id) }.map { ($0.id, $0.endpoints) },
            uniquingKeysWith: { first, _ in first }
        )
    }
}

extension ExecutionState {
    var endingReason: String {
        if case .ended(_, let reason) = phase { reason } else { "" }
    }
}

// Operators' words on incidents, executions and questions.
extension ControllerTurn {
    mutating func changeIncident(_ command: OperatorCommand, for request: RequestNumber, by name: OperatorName) {
        guard let id = command.incident, let incident = machine.cluster.incidents[id] else {
            return answer(request, .usage, "there is no such incident")
        }
        // Many notes are written when there is time for them.
        if case .note(_, let text) = command {
            record(.incident(.noted(id: id, text: text, by: name)))
            return answer(request, .done, "incident \(id) is updated")
        }
        guard incident.resolvedAt == nil else { return answer(request, .refused, "incident \(id) is resolved") }
        if case .handOver(_, let person) = command {
            return handOver(incident, to: person, for: request, by: name)
        }
        if case .resolve(_, let reason) = command {
            machine.gathering.end(id)
            record(.incident(.resolved(id: id, by: name, reason: reason)))
            notifyOfEnd(of: incident, ["\(name): \(reason)"])
        } else {
            acknowledge(incident, by: name)
        }
        answer(request, .done, "incident \(id) is updated")
    }

    /// Tells the person, if a plan says how, and those who were paged.
    private mutating func handOver(
        _ incident: Incident,
        to person: OperatorName,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        if let refusal = machine.refusalOfNewRecords { return answer(request, .refused, refusal) }
        record(.incident(.handedOver(id: incident.id, to: person, by: name)))
        let own = channels(to: person, in: incident)
        let title = "\(person) leads the work on: \(incident.headline)"
        let people = (own + channelsWithPage(about: incident)).unique
        notify(.note, incident.subject, incident.id, title, ["\(name) has handed it over"], to: people)
        let advice = own.isEmpty ? "; tell \(person) yourself: the plan has no such contact" : ""
        answer(request, .done, "\(person) leads the work on incident \(incident.id)\(advice)")
    }

    mutating func steer(_ command: OperatorCommand, for request: RequestNumber, by name: OperatorName) {
        guard let (id, event) = command.executionOrder(by: name), var execution = machine.cluster.executions[id] else {
            return answer(request, .usage, "there is no such execution")
        }
        let before = execution.state
        // It may have succeeded by itself while the person typed.
        if case .retryRequested(let step, _, _) = event, before.hasSucceeded(step) {
            return answer(request, .done, "step \(step) has succeeded already")
        }
        notePresent(of: &execution)
        let result = execution.handle(event, at: now)
        if case .skipRequested(let step, _, _) = event, result.refusal == nil,
            let danger = danger(ofSkipping: step, of: before)
        {
            return answer(request, .refused, danger)
        }
        if let refusal = adopt(execution, result) { return answer(request, .refused, refusal) }
        answer(request, .done, "execution \(id) has received the order\(consequence(of: command, for: before.header))")
    }

    /// What a person may not expect of an order.
    private func consequence(of command: OperatorCommand, for header: ExecutionHeader) -> String {
        guard let state = machine.cluster.applications[header.application], state.assignment.epoch == header.epoch
        else {
            return ""
        }
        if case .abort = command, header.isMove, !state.assignment.isActivated {
            let finishing = "; customers are not served until the move is finished: \(state.finishingMove)"
            // A database that the move has fenced can be promoted again only when it has followed another.
            guard machine.databasesWithoutSource(in: header.source, state).isEmpty else { return finishing }
            return
                "\(finishing); or go back: holdfast switchover \(header.application) --to \(header.source) --reason …"
        }
        if case .retry = command, header.preparing != nil {
            return "; when all its steps have succeeded, the move begins, and \(header.source) is fenced"
        }
        switch command {
        case .retry, .skip: return "; watch it: holdfast executions follow \(header.id)"
        case _: return ""
        }
    }

    mutating func settle(
        _ id: QuestionID,
        isApproved: Bool,
        reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard let question = machine.cluster.questions[id]?.question else {
            return answer(request, .usage, "there is no open question \(id); see holdfast status")
        }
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
            advance(execution, .answered(id, isApproved: isApproved, by: name, reason: reason))
            next = "holdfast executions follow \(execution)"
        }
        answer(request, .done, isApproved ? "\(id) is approved; watch it: \(next)" : "\(id) is rejected")
    }
}

extension OperatorCommand {
    fileprivate var incident: IncidentID? {
        if case .acknowledge(let id) = self { return id }
        if case .note(let id, _) = self { return id }
        if case .resolve(let id, _) = self { return id }
        if case .handOver(let id, _) = self { return id }
        return nil
    }

    fileprivate func executionOrder(by name: OperatorName) -> (ExecutionID, Execution.Event)? {
        if case .abort(let id, let reason) = self { return (id, .abortRequested(by: name, reason: reason)) }
        if case .retry(let id, let step, let reason) = self {
            return (id, .retryRequested(step, by: name, reason: reason))
        }
        if case .skip(let id, let step, let reason) = self {
            return (id, .skipRequested(step, by: name, reason: reason))
        }
        return nil
    }
}
