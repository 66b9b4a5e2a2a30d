import Domain

extension ExecutionPass {
    /// Stops what runs and lets nothing more start.
    mutating func abort(by operatorName: OperatorName?, reason: String) {
        guard !state.isAborting else { return refuse("\(state.phase.text); it ends when nothing runs any more") }
        record(.execution(.aborted(execution: header.id, by: operatorName, reason: reason)))
        for step in execution.watches.keys.sorted() {
            if let watch = execution.watches[step], watch.isExternal { stop(watch) }
        }
    }

    mutating func endAbortWhenQuiet(reason: String) {
        guard !state.steps.contains(where: \.isRunning) else { return }
        let doubts = state.steps.filter(\.isInDoubt).map(\.step.id)
        end(.aborted, reason: doubts.isEmpty ? reason : "\(reason); in doubt: \(doubts.text)")
    }

    /// Ends at once when the epoch has advanced. The new epoch's execution inspects the actual state itself, and this
    /// one's in-flight requests are rejected by their epoch (rule S3).
    mutating func preempt(to epoch: Epoch) {
        guard epoch > header.epoch else { return }
        endAtOnce("epoch \(epoch) took over from epoch \(header.epoch)")
    }

    /// Stops running attempts without waiting for their responses: their results stay in doubt.
    mutating func endAtOnce(_ reason: String) {
        if !state.isAborting { record(.execution(.aborted(execution: header.id, by: nil, reason: reason))) }
        for step in execution.watches.keys.sorted() {
            guard let watch = execution.watches[step], watch.isExternal else { continue }
            emit(.stop(watch.request.key))
            conclude(watch, with: .inDoubt(reason: "\(reason) while it ran"))
        }
    }

    /// Retries a step, or a compensation while the runbook is being undone, with a fresh retry budget.
    mutating func retry(_ step: StepID, by operatorName: OperatorName, reason: String) {
        forEachPart(of: step) { $0.retryPart($1, by: operatorName, reason: reason) }
    }

    private mutating func retryPart(_ step: StepID, by operatorName: OperatorName, reason: String) {
        guard let (progress, track) = meant(step, verb: "tried again") else { return }
        switch track.stage {
        case .failed, .inDoubt, .betweenTries:
            if case .compensating = state.phase, !state.isCompensationMeant(of: progress) {
                return refuse("\(state.phase.text), so \(step) is not retried; skip it, or abort")
            }
            execution.rateLimits[step] = nil
            record(.execution(.stepRetried(execution: header.id, step: step, by: operatorName, reason: reason)))
        case .waiting, .running, .succeeded, .passedOver, .skipped:
            refuse("step \(step) is \(track.stage.name); only one that failed or is in doubt can be retried")
        }
    }

    /// Marks a step as done, or a compensation during rollback. The step must already have been reached: otherwise its
    /// dependents would overtake its dependencies, even an approval.
    mutating func skip(_ step: StepID, by operatorName: OperatorName, reason: String) {
        forEachPart(of: step) { $0.skipPart($1, by: operatorName, reason: reason) }
    }

    private mutating func skipPart(_ step: StepID, by operatorName: OperatorName, reason: String) {
        guard let (progress, track) = meant(step, verb: "skipped") else { return }
        switch track.stage {
        case .waiting, .betweenTries, .failed, .inDoubt:
            if case .compensating = state.phase, !state.isCompensationMeant(of: progress), !progress.isInDoubt {
                return refuse("\(state.phase.text), and step \(step) has nothing to undo")
            }
            if state.phase == .forward, track.stage == .waiting {
                return refuse("step \(step) has not begun; one that failed or is in doubt can be skipped")
            }
            record(.execution(.stepSkipped(execution: header.id, step: step, by: operatorName, reason: reason)))
        case .running:
            if let watch = execution.watches[step], case .waiting = watch.mode {
                conclude(watch, with: .interrupted(reason: "skipped"))
                return record(
                    .execution(.stepSkipped(execution: header.id, step: step, by: operatorName, reason: reason))
                )
            }
            let question = progress.openQuestion.map { "approve or reject \($0.id)" }
            refuse("step \(step) is running; \(question ?? "wait for it, or abort the execution")")
        case .succeeded, .passedOver, .skipped:
            refuse("step \(step) is \(track.stage.name); there is nothing to skip")
        }
    }

    /// For a step that runs on every agent, its name in the plan selects every part that has failed or is in doubt.
    private mutating func forEachPart(of step: StepID, _ steer: (inout ExecutionPass, StepID) -> Void) {
        let (parts, seen) = (state.parts(of: step), outcome.records.count)
        let flawed = parts.filter { progress in
            switch progress.track(isCompensation: state.isCompensationMeant(of: progress)).stage {
            case .betweenTries, .failed, .inDoubt: true
            case .waiting, .running, .succeeded, .passedOver, .skipped: false
            }
        }
        let named = (flawed.isEmpty ? parts : flawed).map(\.step.id)
        for part in named.isEmpty ? [step] : named { steer(&self, part) }
        if outcome.records.count > seen { outcome.refusal = nil }
    }

    private mutating func meant(_ step: StepID, verb: String) -> (StepProgress, Track)? {
        guard let progress = state.progress(of: step) else {
            refuse("execution \(header.id) has no step \(step); its steps are \(state.steps.map(\.step.id).text)")
            return nil
        }
        guard !state.isAborting else {
            refuse("\(state.phase.text), so that \(step) cannot be \(verb)")
            return nil
        }
        return (progress, progress.track(isCompensation: state.isCompensationMeant(of: progress)))
    }

    private mutating func refuse(_ reason: String) { outcome.refusal = reason }
}

extension ExecutionPass {
    /// Asks the question of an `approval` or `manual` step. The question's ID is derived from the attempt's key, so
    /// asking again after a crash asks the same question.
    mutating func ask(_ request: StepRequest, deadline: Instant) {
        let key = request.key
        var question = Question(
            id: key.question,
            application: header.application,
            subject: .step(key.execution, key.step),
            text: request.action.with["question"]?.scalarText ?? "May \(header.scenario) go on at \(key.step)?",
            incident: header.incident
        )
        if request.action.uses.kind == .manual {
            let arguments = StepArguments(request.action.with)
            (question.text, question.checklist) = (
                "Manual step \(key.step): \(arguments.manualTask)", arguments.list("checklist")
            )
        }
        if !request.outputs.isEmpty, !request.isCompensation {
            question.inputs = request.outputs.map { ScenarioInput(id: InputID($0)) }
        }
        execution.watches[key.step] = Watch(request: request, mode: .asking, deadline: deadline)
        record(.question(.asked(question)))
        self.emit(.ask(question))
    }

    mutating func takeAnswer(
        to id: QuestionID,
        isApproved: Bool,
        by operatorName: OperatorName,
        reason: String,
        inputs: [String: String]?
    ) {
        guard let index = state.index(ofQuestion: id), state.steps[index].isRunning else {
            outcome.refusal = "question \(id) is not open; see holdfast executions show \(header.id)"
            return
        }
        record(
            .question(.answered(question: id, isApproved: isApproved, by: operatorName, reason: reason, inputs: inputs))
        )
    }

    /// Ends the approval steps that have their answer, and those whose answer no longer matters.
    mutating func concludeApprovals() {
        for step in execution.watches.keys.sorted() {
            guard let watch = execution.watches[step], watch.mode == .asking else { continue }
            if !watch.request.isApproval, execution.hasSecrets {
                conclude(watch, with: .interrupted(reason: "it waited for its secret inputs"))
                continue
            }
            switch state.progress(of: step)?.approval {
            case .answered(let isApproved, let operatorName, let reason, let inputs)?:
                let message = "\(isApproved ? "approved" : "rejected") by \(operatorName): \(reason)"
                conclude(
                    watch,
                    with: isApproved && watch.request.isApproval
                        ? .succeeded(outputs: inputs, summary: message) : .refused(reason: message)
                )
            case .asked?, nil:
                guard !state.mayTryAgain(isCompensation: watch.request.isCompensation) else { continue }
                conclude(watch, with: .interrupted(reason: "the question no longer matters: \(state.phase.text)"))
            }
        }
    }

    /// Withdraws the questions whose step no longer waits for them.
    mutating func withdrawObsoleteQuestions() {
        for progress in state.steps {
            guard let question = progress.openQuestion, !progress.isRunning else { continue }
            record(
                .question(.withdrawn(question: question.id, reason: "step \(progress.step.id) no longer waits for it"))
            )
            emit(.withdraw(question.id))
        }
    }
}

extension HookKey {
    var question: QuestionID { QuestionID("\(execution)-\(step)-\(attempt)") }
}

extension ExecutionState.Phase {
    /// A human-readable clause.
    var text: String {
        switch self {
        case .forward: "the execution continues"
        case .compensating(let step): "the execution is being undone because \(step) failed"
        case .aborting(let operatorName, let reason): "the execution is being aborted\(operatorName.byline): \(reason)"
        case .ended(let outcome, let reason): "the execution has ended (\(outcome.rawValue)): \(reason)"
        }
    }
}
