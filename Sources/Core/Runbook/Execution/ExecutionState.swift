import Domain

/// Everything durable about an execution: the fold of its records.
package struct ExecutionState: Hashable, Sendable {
    /// The phase of the execution as a whole.
    package enum Phase: Hashable, Sendable {
        /// Steps start as their dependencies finish. Halts, but stays here, when a step failed with `on_failure: stop`
        /// or is in doubt: an operator retries it, skips it, or aborts. Goes to `compensating` when a step fails with
        /// `on_failure: compensate`, to `aborting`, to `ended`.
        case forward
        /// Nothing new starts but compensations, newest first, one at a time. Goes to `aborting` or `ended`.
        case compensating(because: StepID)
        /// Nothing new starts; running steps were asked to stop. Goes to `ended` when nothing runs any more.
        case aborting(by: OperatorName?, reason: String)
        /// Terminal.
        case ended(ExecutionOutcome, reason: String)
    }

    package let header: ExecutionHeader
    package internal(set) var phase = Phase.forward
    /// In the order of the runbook.
    package internal(set) var steps: [StepProgress]
    /// The positions in ``steps`` by ID, and by name in the plan. An imported runbook may have hundreds.
    private var positions: [StepID: [Int]] = [:]
    /// The steps that succeeded, oldest first.
    package internal(set) var succeeded: [StepID] = []
    package internal(set) var startedAt: Timestamp?
    package internal(set) var endedAt: Timestamp?
    /// Whether clients had committed in the target of a move when it ended; `nil` if none was awaited.
    package private(set) var clientsCommitted: Bool?

    init(header: ExecutionHeader) {
        self.header = header
        steps = header.runbook.map(StepProgress.init(step:))
        for (index, step) in header.runbook.enumerated() {
            for name in Set([step.id, step.nameInPlan]) { positions[name, default: []].append(index) }
        }
        for prepared in header.prepared ?? [] { take(prepared) }
    }

    package var hasDoneEveryStep: Bool { steps.allSatisfy(\.isDone) }

    package func progress(of step: StepID) -> StepProgress? { index(of: step).map { steps[$0] } }

    func index(of step: StepID) -> Int? { positions[step]?.first { steps[$0].step.id == step } }

    /// The step, or its per-agent parts if this is its name in the plan.
    func parts(of step: StepID) -> [StepProgress] { positions[step, default: []].map { steps[$0] } }

    /// Whether it ends, instead of waiting for an operator, when a step fails or is in doubt.
    var endsWhenHalted: Bool { header.kind == .drill && phase == .forward }

    /// The steps that this one needs and that are not done. A need that names no step is never done.
    func missingNeeds(of step: Step) -> [StepID] {
        step.needs.filter { need in
            let parts = parts(of: need)
            return parts.isEmpty || !parts.allSatisfy(\.isDone)
        }
    }

    /// Whether a failed attempt of a step, or of a compensation, may be followed by another.
    func mayTryAgain(isCompensation: Bool) -> Bool {
        switch phase {
        case .forward: !isCompensation
        case .compensating: isCompensation
        case .aborting, .ended: false
        }
    }

    /// Whether an operator's retry could succeed. An output that an earlier step has not given stays missing.
    func offersRetry(of progress: StepProgress) -> Bool {
        mayTryAgain(isCompensation: progress.isBeingUndone)
            && progress.forward.stage.reason?.hasPrefix(Self.unresolvedParameters) != true
    }

    static let unresolvedParameters: String = "its parameters cannot be resolved"

    /// Whether no other attempt follows if the one in progress fails.
    func isLastTry(of progress: StepProgress, isCompensation: Bool) -> Bool {
        !mayTryAgain(isCompensation: isCompensation)
            || progress.track(isCompensation: isCompensation).failures + 1 >= progress.step.retry.attempts
    }

    /// Whether the step is done and stays so.
    package func hasSucceeded(_ step: StepID) -> Bool {
        let parts = parts(of: step)
        return !parts.isEmpty
            && parts.allSatisfy { progress in
                guard case .succeeded = progress.forward.stage else { return false }
                return !isCompensationMeant(of: progress)
            }
    }

    /// Whether an operator's `retry` and `skip` of a step mean its compensation.
    func isCompensationMeant(of progress: StepProgress) -> Bool {
        guard case .compensating = phase, case .succeeded = progress.forward.stage else { return false }
        return progress.step.compensation != nil
    }

    /// Applies a record; records of other executions and other subjects are ignored.
    ///
    /// Live decisions and journal replay both go through here, so they cannot diverge.
    mutating func apply(_ event: JournalEvent, at time: Timestamp) {
        switch event {
        case .execution(let event):
            if event.execution == header.id { apply(event, at: time) }
        case .question(let event): apply(event)
        case .controllers, .agent, .plan, .freeze, .failover, .incident, .notification, .dns, .exposure, .followUp,
            .access:
            break
        }
    }

    private mutating func apply(_ event: ExecutionEvent, at time: Timestamp) {
        switch event {
        case .started: startedAt = time
        case .stepStarted(_, let step, let attempt, let isCompensation, let agent, let ledger):
            change(step) {
                $0.start(attempt, isCompensation: isCompensation, at: time)
                ($0.agent, $0.ledger) = (agent, ledger)
            }
        case .stepEnded(_, let step, let attempt, let isCompensation, let result, _):
            end(step, attempt: attempt, isCompensation: isCompensation, result: result, at: time)
        case .stepPassedOver(_, let step, let reason):
            change(step) { $0.forward.take(.passedOver(reason: reason), at: time) }
        case .stepSkipped(_, let step, let operatorName, let reason):
            takeSkipOrRetry(.skipped(by: operatorName, reason: reason), on: step, at: time)
        case .stepRetried(_, let step, _, _): takeSkipOrRetry(.retried, on: step, at: time)
        case .aborted(_, let operatorName, let reason): beginAbort(by: operatorName, reason: reason, at: time)
        case .ended(_, let outcome, let reason, let committed):
            phase = .ended(outcome, reason: reason)
            (endedAt, clientsCommitted) = (time, committed)
        }
    }

    private mutating func apply(_ event: QuestionEvent) {
        switch event {
        case .asked(let question):
            guard case .step(header.id, let step) = question.subject else { return }
            change(step) { $0.approval = .asked(question) }
        case .answered(let id, let isApproved, let operatorName, let reason, let inputs):
            guard let index = index(ofQuestion: id) else { return }
            steps[index].approval = .answered(
                isApproved: isApproved,
                by: operatorName,
                reason: reason,
                inputs: inputs ?? [:]
            )
        case .withdrawn(let id, _):
            if let index = index(ofQuestion: id) { steps[index].approval = nil }
        }
    }

    func index(ofQuestion id: QuestionID) -> Int? { steps.firstIndex { $0.openQuestion?.id == id } }

    private mutating func change(_ step: StepID, _ body: (inout StepProgress) -> Void) {
        guard let index = index(of: step) else { return }
        body(&steps[index])
    }

    private mutating func end(
        _ step: StepID,
        attempt: Int,
        isCompensation: Bool,
        result: StepResult,
        at time: Timestamp
    ) {
        guard let index = index(of: step) else { return }
        let isLast = isLastTry(of: steps[index], isCompensation: isCompensation)
        steps[index].end(attempt, isCompensation: isCompensation, result: result, isLast: isLast, at: time)
        guard !isCompensation else { return }
        switch steps[index].forward.stage {
        case .succeeded: succeeded.append(step)
        case .failed where steps[index].step.onFailure == .compensate && phase == .forward:
            phase = .compensating(because: step)
            cancelRetries(at: time)
        case .failed, .waiting, .running, .betweenTries, .inDoubt, .passedOver, .skipped: break
        }
    }

    private mutating func takeSkipOrRetry(
        _ fact: Stage.Fact,
        on step: StepID,
        at time: Timestamp
    ) {
        guard let index = index(of: step) else { return }
        steps[index].take(fact, isCompensation: isCompensationMeant(of: steps[index]), at: time)
    }

    private mutating func beginAbort(by operatorName: OperatorName?, reason: String, at time: Timestamp) {
        phase = .aborting(by: operatorName, reason: reason)
        cancelRetries(at: time)
    }

    private mutating func cancelRetries(at time: Timestamp) {
        for index in steps.indices {
            if !mayTryAgain(isCompensation: false) { steps[index].forward.take(.gaveUp, at: time) }
            if !mayTryAgain(isCompensation: true) { steps[index].compensation.take(.gaveUp, at: time) }
        }
    }
}

// A planned move has an execution for the steps that run before the old region is fenced, and one for the rest.
extension ExecutionState {
    /// Whether all steps before the fence are done, so that only the gates decide whether the move continues.
    package var isPrepared: Bool {
        header.preparing != nil && phase == .forward && hasDoneEveryStep
    }

    /// The steps that the move's execution inherits as done. Those that succeeded come first, in order of completion,
    /// because the newest is undone first.
    package var preparedSteps: [PreparedStep] {
        let others = steps.map(\.step.id).filter { !succeeded.contains($0) }
        return (succeeded + others).compactMap(progress).compactMap { progress in
            progress.preparedEnding.map {
                PreparedStep(step: progress.step.id, ending: $0, endedAt: progress.forward.since)
            }
        }
    }

    /// The steps that a runbook finishing this move inherits as done: a promoted database is not promoted again, nor is
    /// its source fenced again. `nil` if nothing was promoted.
    package func promotions(in runbook: [Step]) -> [PreparedStep]? {
        func isDone(_ action: DatabaseAction, by prepared: PreparedStep) -> Bool {
            guard let progress = progress(of: prepared.step), hasSucceeded(prepared.step),
                progress.compensation.stage == .waiting
            else { return false }
            return progress.step.action.databaseAction == action
                && runbook.contains { $0.id == prepared.step && $0.action == progress.step.action }
        }
        guard preparedSteps.contains(where: { isDone(.promote, by: $0) }) else { return nil }
        return preparedSteps.filter { isDone(.promote, by: $0) || isDone(.fence, by: $0) }
    }

    mutating func take(_ prepared: PreparedStep) {
        guard let index = index(of: prepared.step) else { return }
        steps[index].forward = Track(doneAs: Stage(prepared.ending), at: prepared.endedAt)
        guard case .succeeded(let outputs, _) = prepared.ending else { return }
        steps[index].outputs = outputs
        succeeded.append(prepared.step)
    }
}

extension StepProgress {
    fileprivate mutating func start(_ attempt: Int, isCompensation: Bool, at time: Timestamp) {
        self.attempt = max(self.attempt, attempt)
        approval = nil
        take(.started, isCompensation: isCompensation, at: time)
    }

    fileprivate mutating func end(
        _ attempt: Int,
        isCompensation: Bool,
        result: StepResult,
        isLast: Bool,
        at time: Timestamp
    ) {
        self.attempt = max(self.attempt, attempt)
        if !isCompensation, case .succeeded(let outputs, _) = result { self.outputs = outputs }
        take(Stage.Fact(result, isLast: isLast), isCompensation: isCompensation, at: time)
    }

    fileprivate var preparedEnding: PreparedStep.Ending? {
        switch forward.stage {
        case .succeeded(let summary): .succeeded(outputs: outputs, summary: summary)
        case .failed(let reason): .failed(reason: reason)
        case .passedOver(let reason): .passedOver(reason: reason)
        case .skipped(let operatorName, let reason): .skipped(by: operatorName, reason: reason)
        case .waiting, .running, .betweenTries, .inDoubt: nil
        }
    }
}

extension Stage.Fact {
    fileprivate init(_ result: StepResult, isLast: Bool) {
        switch result {
        case .succeeded(_, let summary): self = .succeeded(summary: summary)
        case .failed(let reason): self = isLast ? .failedForGood(reason: reason) : .failed(reason: reason)
        case .refused(let reason): self = .failedForGood(reason: reason)
        case .inDoubt(let reason): self = .fellInDoubt(reason: reason)
        case .interrupted: self = .interrupted
        }
    }
}

extension [Step] {
    /// The runbook with the prepared steps as they ran, each agent's part separately, even if the agents have changed
    /// since.
    package func takingOver(_ preparation: ExecutionState) -> [Step] {
        flatMap { step in
            let parts = preparation.steps.map(\.step).filter { $0.nameInPlan == step.id }
            return parts.isEmpty ? [step] : parts
        }
    }
}

extension Stage {
    fileprivate init(_ ending: PreparedStep.Ending) {
        switch ending {
        case .succeeded(_, let summary):
            self = .succeeded(summary: "done earlier" + (summary.isEmpty ? "" : ": \(summary)"))
        case .failed(let reason): self = .failed(reason: reason)
        case .passedOver(let reason): self = .passedOver(reason: reason)
        case .skipped(let operatorName, let reason): self = .skipped(by: operatorName, reason: reason)
        }
    }
}
