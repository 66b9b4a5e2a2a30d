import Domain
import OperatorAPI
import Runbook

/// When executions asked to be woken.
struct ExecutionWakes: Sendable {
    fileprivate(set) var wakes: [ExecutionID: Instant] = [:]
}

// Executions: starting them, feeding them events, and dispatching their effects.
extension Recovery {
    @discardableResult
    mutating func start(
        _ scenario: Scenario,
        for application: ApplicationID,
        from source: RegionID,
        to target: RegionID,
        epoch: Epoch,
        kind: ExecutionHeader.Kind,
        drill: DrillID? = nil,
        order: Attribution? = nil,
        preparing: FailoverCause? = nil,
        prepared: [PreparedStep]? = nil,
        inputs: [String: String]? = nil,
        lossBound: Duration? = nil,
        lastHealthy: Timestamp? = nil,
        overrides: [GateOverride]? = nil,
        findings: [RecoveryFinding] = [],
        isRestoreOnly: Bool = false
    ) -> ExecutionID? {
        if kind != .drill { endDrill(of: application, because: "\(scenario.id) has to run for real") }
        guard let state = cluster.applications[application] else { return nil }
        var header = ExecutionHeader(
            id: state.executionID(state.executionCount + 1),
            application: application,
            scenario: scenario.id,
            planVersion: state.planVersion,
            kind: kind,
            drill: drill ?? preparing?.drill,
            order: order,
            epoch: epoch,
            source: source,
            target: target,
            incident: cluster.openIncident(about: .region(source, application))?.id,
            runbook: scenario.runbook,
            endpoints: state.endpoints(from: source, to: target),
            preparing: preparing,
            prepared: prepared
        )
        // Commands and lint have validated them.
        header.inputs = try? scenario.inputs?.publicValues(
            from: inputs ?? (order ?? preparing?.operatorRequest)?.inputs ?? [:]
        )
        if let secret = scenario.inputs?.secrets, !secret.isEmpty { header.secretInputs = secret }
        let occasion = RestoreOccasion(
            runbook: header.runbook,
            scope: header.scope,
            overrides: overrides ?? order?.overrides ?? [],
            limit: state.plan.lossLimit(of: scenario.id, accepting: order?.acceptedLoss),
            isRestoreOnly: isRestoreOnly,
            move: header.isMove ? (source: source, target: target) : nil
        )
        header.runbook = gates.pinningRecoveryPoints(occasion, state)
        header.lossBound = lossBound
        header.findings = findings.isEmpty ? nil : findings
        // An execution that finishes a move counts from the same time as the first one.
        let first: Execution? = header.isMove && preparing == nil ? cluster.presentMove(of: state) : nil
        header.lastHealthy = lastHealthy ?? first?.state.header.lastHealthy
        // A lost journal numbers executions from 1 again, while their copies still exist.
        let suffix: String =
            (settings.isStandalone ? "-\(String(now.wall.milliseconds, radix: 36))" : "")
            + (header.restoredPart == nil ? "" : RestorePart.copySuffix)
        if !suffix.isEmpty { header.runbook = header.runbook.namingCopies("\(header.id)\(suffix)") }
        if source == target { header.runbook = header.runbook.confirmingRejoins }
        var (execution, outcome) = Execution.start(
            header,
            hookAgents: monitoring.hookAgents(for: application),
            hasSecrets: secrets(of: header) != nil,
            at: now
        )
        execution.isStandalone = settings.isStandalone
        adopt(execution, outcome)
        return header.id
    }

    // MARK: Advancing

    mutating func advance(_ id: ExecutionID, _ event: Execution.Event) {
        guard isLeader, var execution = cluster.executions[id], execution.ending == nil else { return }
        notePresent(of: &execution)
        let outcome = execution.handle(validatingOutputs(of: event, in: execution.state), at: now)
        adopt(execution, outcome)
    }

    /// Refreshes the execution's view of the agents, awaited checks and refused writes.
    func notePresent(of execution: inout Execution) {
        let header = execution.state.header
        execution.isStandalone = settings.isStandalone
        execution.hookAgents = monitoring.hookAgents(for: header.application)
        execution.hasSecrets = secrets(of: header) != nil
        execution.pendingHealth = monitoring.pendingHealth(after: header)
        execution.clients = clients(after: header)
        execution.checksPassedAt = [:]
        for check in execution.awaitedChecks {
            execution.checksPassedAt[check] = monitoring.passedAt(check, of: header.application, in: header.target)
        }
        execution.refusedWrites =
            header.isMove ? monitoring.refusedWrites(to: header.application, in: header.target, at: now.instant) : nil
    }

    mutating func wakeExecutions() {
        for (execution, instant) in executions.wakes.sorted(by: { $0.key < $1.key })
        where instant <= now.instant {
            executions.wakes[execution] = nil
            advance(execution, .woke)
        }
    }

    /// The records of the execution are already applied to it.
    @discardableResult
    mutating func adopt(_ execution: Execution, _ result: Execution.Outcome) -> String? {
        let records = result.records.map(printed.complete)
        context.record(records, of: execution)
        for effect in result.effects { carryOut(effect, of: execution) }
        if let ending = execution.ending, result.records.contains(where: \.endsExecution) {
            conclude(execution, ending)
        }
        return result.refusal
    }

    private mutating func carryOut(_ effect: Execution.Effect, of execution: Execution) {
        switch effect {
        case .perform(let request): perform(request)
        case .inspect(let request): inspect(request)
        case .stop(let key): stop(key)
        case .ask(let question): page(about: execution, question.text, details: [question.approval])
        case .withdraw: break
        case .wakeAt(let instant): executions.wakes[execution.id] = instant
        case .alert(let alert): note(alert, about: execution)
        }
    }

    private mutating func note(_ alert: Execution.Alert, about execution: Execution) {
        if alert.needsIntervention {
            let (id, step) = (execution.id, alert.step)
            let commands = (alert.mayTryAgain ? ["retry \(id) \(step)"] : []) + ["skip \(id) \(step)", "abort \(id)"]
            page(
                about: execution,
                "\(id): \(step) needs an operator",
                details: [alert.text] + placeDuringPreparation(execution.state.header)
                    + commands.map { "holdfast executions \($0) --reason …" }
            )
        } else if let incident = execution.state.header.incident {
            record(.incident(.noted(incident, ["\(execution.id): \(alert.step): \(alert.text)"])))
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
        executions.wakes[execution.id] = nil
        acceptedLosses[execution.id] = nil
        if header.kind == .drill, let drill = header.drill { return conclude(drill, ending, of: execution) }
        if header.preparing != nil { return conclude(preparation: execution, ending) }
        if header.isPartial { return settle(.execution(header.id, header.application), "\(header.id) has ended") }
        let repairs: [String] = promiseRepairs(after: header)
        switch ending {
        case .succeeded, .succeededWithFailures:
            for alike in executions(alike: header) {
                settle(.execution(alike, header.application), "\(execution.id) has ended")
            }
            let (isWhole, summary) = (ending == .succeeded, promisePostMortem(after: header))
            let archiving: [RecoveryFinding]? =
                header.isMove ? cluster.applications[header.application].map(monitoring.archivingLapses) : nil
            let lapses: [String] = (archiving ?? []).map(\.evidence) + repairs
            let isRefuted: Bool = cluster.executions[header.id]?.judgement?.verification.status == .refuted
            let result: String =
                isRefuted ? "but its verification did not pass" : isWhole ? "succeeded" : "but some steps failed"
            notifyAbout(
                header,
                "\(header.application) runs in \(header.target) (\(execution.id), \(result))",
                details: (isWhole ? [] : [execution.state.endingReason]) + lapses + rest(ofDrillAfter: header)
                    + summary
            )
            reportDrill(after: header)
        case .failed, .compensated, .aborted:
            let cause: FailoverCause? = cluster.applications[header.application].flatMap {
                $0.openProposal?.cause ?? $0.movedBy
            }
            let outcome: String =
                cause?.operatorRequest?.undoes == header.id
                ? "took too long, and is rolled back to \(header.source)" : "ended: \(ending.rawValue)"
            raise(
                .execution(execution.id, header.application),
                header.headline("\(execution.id) \(outcome)"),
                details: [execution.state.endingReason] + left(by: header) + repairs + rest(ofDrillAfter: header)
            )
        }
    }

    /// Resolves the incidents of moves that completed every step and lacked only working writes.
    mutating func settleMovesWithoutWrites(of application: ApplicationID, to region: RegionID) {
        for subject in cluster.openIncidents.map(\.subject) {
            guard case .execution(let id, application) = subject, let move = cluster.executions[id]?.state,
                move.header.isMove, move.header.target == region, move.hasDoneEveryStep
            else { continue }
            if awaitsClients(of: move) { continue }
            settle(subject, "writes work in \(region)")
        }
    }

    /// The executions whose unfinished work this one completes: itself, those of the same scenario and target, and for
    /// a move all other moves.
    private func executions(alike header: ExecutionHeader) -> [ExecutionID] {
        cluster.executions.values.map(\.state.header)
            .filter {
                guard $0.application == header.application else { return false }
                return $0.scenario == header.scenario && $0.target == header.target || $0.isMove && header.isMove
            }
            .map(\.id).sorted()
    }

    /// The state that an unfinished move leaves behind, unless the next one is under way.
    private func left(by header: ExecutionHeader) -> [String] {
        guard let state = cluster.applications[header.application], state.openProposal == nil,
            state.assignment.epoch == header.epoch, !state.assignment.isActivated
        else { return [] }
        return neverActivated(state)
    }

    // MARK: Kinds of steps

    private mutating func perform(_ request: StepRequest) {
        switch request.action.uses.kind {
        case .agent: performHook(request)
        case .activate: activate(request)
        case .controller, .approval, .manual, .wait, nil: emit(.perform(request))
        }
    }

    private mutating func inspect(_ request: StepRequest) {
        switch request.action.uses.kind {
        case .agent: inspectHook(request)
        case .activate: inspectActivation(request)
        case .controller, .approval, .manual, .wait, nil: emit(.inspect(request))
        }
    }

    private mutating func stop(_ key: HookKey) {
        if let agent = hooks.agent(of: key) {
            emit(.send(.hookStop(key), to: agent))
        } else {
            emit(.stop(key))
        }
    }

    private mutating func activate(_ request: StepRequest) {
        let assignment = cluster.applications[request.application]?.assignment
        guard assignment?.epoch == request.epoch else {
            let reason = "epoch \(request.epoch) is over; \(assignment?.epoch ?? 0) is committed"
            return advance(request.key.execution, .ended(request.key, .refused(reason: reason)))
        }
        if assignment?.isActivated == false {
            record(.failover(.epochActivated(application: request.application, epoch: request.epoch)))
        }
        let endpoint: String = settings.isStandalone ? "" : "; /active answers 200 there in a moment"
        let summary = "\(request.target) is active under epoch \(request.epoch)\(endpoint)"
        advance(request.key.execution, .ended(request.key, .succeeded(outputs: [:], summary: summary)))
    }

    private mutating func inspectActivation(_ request: StepRequest) {
        let isDone = cluster.applications[request.application]?.assignment.activatedEpoch == request.epoch
        let inspection: Execution.Inspection = isDone ? .done(outputs: [:], summary: "activated") : .notDone
        advance(request.key.execution, .inspected(request.key, inspection))
    }
}

extension JournalEvent {
    fileprivate var endsExecution: Bool {
        if case .execution(.ended) = self { true } else { false }
    }
}

extension ExecutionState {
    var endingReason: String {
        if case .ended(_, let reason) = phase { reason } else { "" }
    }
}
