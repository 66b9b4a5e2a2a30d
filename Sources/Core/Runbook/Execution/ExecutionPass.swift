import Domain

/// The processing of one event by an execution: the evolving state, and the resulting records and effects.
///
/// It runs to a fixed point: every part reads the durable state and does whatever is missing, so it does not matter
/// whether an earlier part ran just now or before a crash.
struct ExecutionPass {
    var execution: Execution
    let now: Moment
    var outcome = Execution.Outcome()

    init(_ execution: Execution, at now: Moment) {
        self.execution = execution
        self.now = now
    }

    var state: ExecutionState { execution.state }
    var header: ExecutionHeader { execution.state.header }

    mutating func take(_ event: Execution.Event) {
        guard execution.ending == nil else { return refuseIfAsked(event) }
        if !execution.isLive { resume() }
        switch event {
        case .resumed: break
        case .woke: wake()
        case .ended(let key, let result): takeResult(result, of: key)
        case .inspected(let key, let inspection): takeInspection(inspection, of: key)
        case .answered(let question, let isApproved, let operatorName, let reason, let inputs):
            takeAnswer(to: question, isApproved: isApproved, by: operatorName, reason: reason, inputs: inputs)
        case .abortRequested(let operatorName, let reason): abort(by: operatorName, reason: reason)
        case .retryRequested(let step, let operatorName, let reason): retry(step, by: operatorName, reason: reason)
        case .skipRequested(let step, let operatorName, let reason): skip(step, by: operatorName, reason: reason)
        case .superseded(let epoch): preempt(to: epoch)
        case .gatesSeen(let denial): endPreparation(denial)
        case .preempted(let reason): endAtOnce(reason)
        }
        goOn()
        scheduleWakeUp()
    }

    /// Adds a record and applies it to the state.
    mutating func record(_ event: JournalEvent) {
        outcome.records.append(event)
        execution.apply(event, at: now.wall)
    }

    mutating func emit(_ effect: Execution.Effect) { outcome.effects.append(effect) }

    private mutating func refuseIfAsked(_ event: Execution.Event) {
        switch event {
        case .abortRequested, .retryRequested, .skipRequested, .answered:
            outcome.refusal = "execution \(header.id) has ended; see holdfast executions show \(header.id)"
        case .resumed, .woke, .ended, .inspected, .superseded, .gatesSeen, .preempted: break
        }
    }

    private mutating func wake() {
        execution.wakesAt = nil
        for step in execution.watches.keys.sorted() { checkTime(of: step) }
    }

    /// Requests a wake-up for the earliest deadline, unless one is already requested.
    private mutating func scheduleWakeUp() {
        guard execution.ending == nil else { return }
        let instants =
            execution.watches.values.map(\.nextInstant) + state.upcoming.compactMap(beginsAt)
            + [execution.writesAwaitedUntil, execution.clientsAwaitedUntil].compactMap { deadline in
                deadline.map { min($0, now.instant + Self.writeCheckInterval) }
            }
        guard let next = instants.min(), next != execution.wakesAt else { return }
        execution.wakesAt = next
        // Inserted first, so a caller that answers an effect synchronously does not mistake this for newer than the
        // wake-up that its answer requests.
        outcome.effects.insert(.wakeAt(next), at: 0)
    }
}

extension ExecutionPass {
    /// Begins an attempt of a step, or of its compensation: its condition, its parameters, the record, and then the
    /// effect.
    mutating func begin(_ next: UpcomingTry) {
        guard let index = state.index(of: next.step) else { return }
        let (progress, isCompensation) = (state.steps[index], next.isCompensation)
        execution.nextTries[progress.step.id] = nil
        let attempt = progress.attempt + 1
        do {
            if !isCompensation, let unmet = try unmetCondition(of: progress) {
                return record(.execution(.stepPassedOver(execution: header.id, step: progress.step.id, reason: unmet)))
            }
            var request = try makeStepRequest(of: progress, attempt: attempt, isCompensation: isCompensation)
            request.onlyAgent = state.requiredAgent(for: progress.step)
            let agent = execution.hookAgents.agent(for: request.action, only: request.onlyAgent)
            if agent == nil, !isCompensation, let own = request.onlyAgent, isDoneByOthers(progress, request.action) {
                let absence = "\(own) is not connected"
                return record(
                    .execution(.stepSkipped(execution: header.id, step: progress.step.id, by: nil, reason: absence))
                )
            }
            let asksForSecrets: Bool = awaitsSecrets(request.action)
            (request.agent, request.ledger) = asksForSecrets ? (nil, nil) : (agent?.id, agent?.ledger)
            record(
                .execution(
                    .stepStarted(
                        execution: header.id,
                        step: progress.step.id,
                        attempt: attempt,
                        isCompensation: isCompensation,
                        agent: request.agent,
                        ledger: request.ledger
                    )
                )
            )
            let deadline = now.instant.advanced(by: request.timeout)
            if asksForSecrets { return askForSecrets(request) }
            if request.isApproval { return ask(request, deadline: deadline) }
            if request.action.uses.kind == .wait { return beginWait(request, startedAt: now.wall) }
            execution.watches[progress.step.id] = Watch(request: request, mode: .performing, deadline: deadline)
            self.emit(.perform(request))
        } catch {
            // It never began, so there is an end without a start and nothing to inspect after a crash.
            end(index, attempt, isCompensation, with: .refused(reason: error.reason))
        }
    }

    /// The reason for passing a step over; `nil` if it is to run. Evaluated once: a step that has started continues.
    private func unmetCondition(of progress: StepProgress) throws(Unfit) -> String? {
        guard let text = progress.step.condition, progress.attempt == 0 else { return nil }
        do {
            return try Condition(text).holds(in: scope) ? nil : "its condition is false: \(text)"
        } catch {
            throw Unfit(reason: "its condition cannot be evaluated: \(error)")
        }
    }

    /// The rendered request for this attempt. The same state always yields the same request, so a new leader inspects
    /// exactly what the previous one sent.
    func makeStepRequest(of progress: StepProgress, attempt: Int, isCompensation: Bool) throws(Unfit) -> StepRequest {
        let action = isCompensation ? progress.step.compensation : progress.step.action
        guard let action else { throw Unfit(reason: "it has nothing that undoes it") }
        do {
            return StepRequest(
                key: HookKey(execution: header.id, step: progress.step.id, attempt: attempt),
                isCompensation: isCompensation,
                action: try action.rendered(in: scope),
                step: progress.step,
                header: header,
                agent: progress.agent,
                ledger: progress.ledger
            )
        } catch {
            throw Unfit(reason: "\(ExecutionState.unresolvedParameters): \(error)")
        }
    }

    var scope: TemplateScope {
        var scope = header.scope
        for progress in state.steps { scope.outputs[progress.step.id] = progress.outputs }
        scope.endings = Dictionary(grouping: state.steps, by: \.step.nameInPlan).compactMapValues { parts in
            let endings = parts.map(\.forward.stage.ending)
            return endings.contains(nil) ? nil : [.failed, .succeeded, .skipped].first(where: endings.contains)
        }
        return scope
    }
}

extension ExecutionHeader {
    /// What is known before any step has ended.
    package var scope: TemplateScope {
        var scope = TemplateScope(
            application: application,
            epoch: epoch,
            execution: id,
            source: region(source, as: .active),
            target: region(target, as: .standby)
        )
        scope.inputs = inputs ?? [:]
        for input in secretInputs ?? [] { scope.inputs[input.id.rawValue] = ScenarioInput.secretMark }
        return scope
    }

    private func region(_ id: RegionID, as role: PlannedRegion.Role) -> PlannedRegion {
        PlannedRegion(id: id, role: role, endpoints: endpoints[id] ?? [:])
    }
}

/// Why a step's request cannot be built.
struct Unfit: Error {
    let reason: String
}

extension StepRequest {
    var isApproval: Bool { action.asksOperator }
}

extension Stage {
    fileprivate var ending: TemplatePath.Ending? {
        switch self {
        case .succeeded: .succeeded
        case .failed: .failed
        case .passedOver, .skipped: .skipped
        case .waiting, .running, .betweenTries, .inDoubt: nil
        }
    }
}

extension ExecutionPass {
    /// Advances until nothing more can be done. It terminates because each round adds a record, and their number is
    /// finite.
    mutating func goOn() {
        var seen: Int
        repeat {
            seen = outcome.records.count
            concludeApprovals()
            concludeWaits()
            withdrawObsoleteQuestions()
            switch state.phase {
            case .forward: goForward()
            case .compensating(let step): compensateNext(because: step)
            case .aborting(_, let reason): endAbortWhenQuiet(reason: reason)
            case .ended: break
            }
        } while outcome.records.count > seen
        planNextTries()
    }

    private mutating func goForward() {
        let upcoming = state.upcoming
        if let next = upcoming.first(where: isDue) {
            begin(next)
        } else if state.hasDoneEveryStep {
            if !state.isPrepared { endWhenWritable() }
        } else if upcoming.isEmpty, !state.steps.contains(where: \.isRunning) {
            let waitsForOperator = state.isHalted || state.steps.contains(where: \.isInDoubt)
            if !waitsForOperator { endStuck() } else if state.endsWhenHalted { endFailedDrill() }
        }
    }

    func isDue(_ next: UpcomingTry) -> Bool { beginsAt(next).map { $0 <= now.instant } ?? false }

    /// When the attempt starts: after the backoff, and after waiting for an agent that may be reconnecting; `nil` if
    /// not scheduled yet.
    func beginsAt(_ next: UpcomingTry) -> Instant? {
        guard let progress = state.progress(of: next.step),
            let earliest = progress.trackBetweenTries == nil ? now.instant : execution.nextTries[next.step]
        else { return nil }
        return [earliest, awaitedUntil(next, of: progress), execution.rateLimits[next.step]?.endsAt]
            .compactMap(\.self).max()
    }

    /// A move has succeeded when customers can write in the target. Agents see that a few seconds later.
    private mutating func endWhenWritable() {
        let health: Execution.PendingHealth? = execution.pendingHealth
        let refusal: String? = execution.refusedWrites.map { "no write works in \(header.target): \($0)" }
        guard header.isMove, let fault = refusal ?? health?.reason else {
            execution.writesAwaitedUntil = nil
            return endWhenClientsCommit()
        }
        execution.clientsAwaitedUntil = nil
        let end = execution.writesAwaitedUntil ?? now.instant + (health?.timeout ?? Self.writeTimeout)
        execution.writesAwaitedUntil = end
        guard now.instant >= end else { return }
        self.end(.failed, reason: "every step is done, but \(fault)")
    }

    /// The agent's own write says nothing about the application's role, address or password.
    private mutating func endWhenClientsCommit() {
        switch execution.clients {
        case nil: endForward()
        case .committed: endForward(clientsCommitted: true)
        case .refused(let reason): end(.failed, reason: reason, clientsCommitted: false)
        case .awaited(let reason, let timeout):
            let end: Instant = execution.clientsAwaitedUntil ?? now.instant + timeout
            execution.clientsAwaitedUntil = end
            guard now.instant >= end else { return }
            let advice: String = "check that they run, connect to the new primary, and can log in there"
            self.end(.failed, reason: "every step is done, but \(reason): \(advice)", clientsCommitted: false)
        }
    }

    private static var writeTimeout: Duration { .seconds(20) }
    private static var writeCheckInterval: Duration { .seconds(1) }

    private mutating func endForward(clientsCommitted: Bool? = nil) {
        let isUnproven: Bool = state.steps.contains { $0.flaw != nil && $0.step.testsBackup }
        guard header.kind != .drill || !isUnproven else { return endFailedDrill() }
        let flaws = state.steps.compactMap(\.flaw)
        end(
            flaws.isEmpty ? .succeeded : .succeededWithFailures,
            reason: flaws.isEmpty ? "all steps completed" : flaws.joined(separator: "; "),
            clientsCommitted: clientsCommitted
        )
    }

    /// It stays open until the move is proposed or denied, so that no crash in between can lose the operator's request.
    private mutating func endPreparation(_ denial: String?) {
        guard state.isPrepared else { return }
        if let denial { end(.aborted, reason: denial) } else { endForward() }
    }

    /// A recovery waits for an operator to repair what failed. A drill ends: its result is known.
    private mutating func endFailedDrill() {
        end(.failed, reason: state.steps.compactMap(\.flaw).joined(separator: "; "))
    }

    /// A runbook that lint would have refused: a step needs itself, or a step that is not there.
    private mutating func endStuck() {
        let stuck = state.steps.filter { !$0.isDone }.map { "\($0.step.id) needs \($0.step.needs.text)" }
        end(.failed, reason: "these steps can never start: " + stuck.joined(separator: "; "))
    }

    mutating func end(_ outcome: ExecutionOutcome, reason: String, clientsCommitted: Bool? = nil) {
        execution.watches = [:]
        execution.nextTries = [:]
        record(
            .execution(
                .ended(execution: header.id, outcome: outcome, reason: reason, clientsCommitted: clientsCommitted)
            )
        )
    }

    /// Schedules the next attempt of every step in backoff, and clears the schedule of all others.
    private mutating func planNextTries() {
        for progress in state.steps {
            let id = progress.step.id
            if let track = progress.trackBetweenTries, execution.ending == nil {
                let wait = progress.step.retry.wait(afterFailures: track.failures)
                execution.nextTries[id] = execution.nextTries[id] ?? now.instant.advanced(by: wait)
            } else {
                execution.nextTries[id] = nil
            }
        }
    }
}

extension StepProgress {
    var trackBetweenTries: Track? {
        if case .betweenTries = compensation.stage { return compensation }
        if case .betweenTries = forward.stage { return forward }
        return nil
    }

    /// Why an execution with this step did not simply succeed.
    var flaw: String? {
        switch forward.stage {
        case .failed(let reason): "\(step.id) failed: \(reason)"
        case .inDoubt(let reason): "\(step.id) is in doubt: \(reason)"
        case .skipped(let operatorName, let reason): "\(step.id) was skipped\(operatorName.byline): \(reason)"
        case .waiting, .running, .betweenTries, .succeeded, .passedOver: nil
        }
    }
}

extension [StepID] {
    var text: String { map(\.rawValue).joined(separator: ", ") }
}

extension ExecutionPass {
    /// Rebuilds the volatile state: inspects every attempt that has a start but no end, repeats open questions, and
    /// repeats alerts that need an operator. Which effects ran before the crash is unknown, and all of these are safe
    /// to repeat.
    mutating func resume() {
        execution.isLive = true
        for index in state.steps.indices {
            resume(index, isCompensation: false)
            resume(index, isCompensation: true)
        }
    }

    private mutating func resume(_ index: Int, isCompensation: Bool) {
        let progress = state.steps[index]
        switch progress.track(isCompensation: isCompensation).stage {
        case .running: resumeTry(index, isCompensation: isCompensation)
        case .failed, .inDoubt:
            if alert(for: progress, isCompensation: isCompensation)?.needsIntervention == true {
                alert(index, isCompensation: isCompensation)
            }
        case .waiting, .betweenTries, .succeeded, .passedOver, .skipped: break
        }
    }

    private mutating func resumeTry(_ index: Int, isCompensation: Bool) {
        let progress = state.steps[index]
        do {
            let request = try makeStepRequest(of: progress, attempt: progress.attempt, isCompensation: isCompensation)
            let deadline = deadline(of: progress.track(isCompensation: isCompensation), request)
            if request.isApproval { return resumeQuestion(request, progress, deadline: deadline) }
            if progress.openQuestion != nil { return askForSecrets(request) }
            if request.action.uses.kind == .wait {
                return beginWait(request, startedAt: progress.track(isCompensation: isCompensation).since ?? now.wall)
            }
            if isPlanted(.interruptedStepsAreNotInspected) {
                return end(index, progress.attempt, isCompensation, with: .interrupted(reason: "it was under way"))
            }
            execution.watches[progress.step.id] = Watch(
                request: request,
                mode: .performing,
                deadline: deadline,
                doubt: .interrupted
            )
            beginInspection(at: progress.step.id)
            checkTime(of: progress.step.id)
        } catch {
            end(
                index,
                progress.attempt,
                isCompensation,
                with: .inDoubt(reason: "it cannot be inspected: \(error.reason)")
            )
        }
    }

    private mutating func resumeQuestion(_ request: StepRequest, _ progress: StepProgress, deadline: Instant) {
        switch progress.approval {
        case .asked(let question)?:
            execution.watches[progress.step.id] = Watch(request: request, mode: .asking, deadline: deadline)
            self.emit(.ask(question))
            checkTime(of: progress.step.id)
        case .answered?:
            execution.watches[progress.step.id] = Watch(request: request, mode: .asking, deadline: deadline)
        case nil: ask(request, deadline: deadline)
        }
    }

    /// The attempt's remaining time by the wall clock, which may have jumped, so it is clamped between zero and the
    /// full timeout. An aborting execution uses the shorter stop timeout.
    private func deadline(of track: Track, _ request: StepRequest) -> Instant {
        let longest =
            state.isAborting && !request.isApproval ? min(request.timeout, Watch.maxStopTime) : request.timeout
        // No one could answer between two standalone runs.
        if execution.isStandalone, request.isApproval { return now.instant + longest }
        let passed = track.since.map { max(.zero, now.wall - $0) } ?? .zero
        return now.instant.advanced(by: max(.zero, longest - passed))
    }
}
