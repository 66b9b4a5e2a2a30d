import Domain
import OperatorAPI

extension Execution {
    /// The operator-facing view of the execution, as of now.
    package func view(at now: Moment) -> ExecutionView {
        let upcoming: [UpcomingTry] = state.upcoming
        return ExecutionView(
            header: state.header,
            state: viewState,
            outcome: ending,
            reason: state.phase == .forward ? nil : state.phase.reason,
            waitingFor: waitingFor(upcoming, at: now),
            startedAt: state.startedAt,
            endedAt: state.endedAt,
            took: state.startedAt.map { max((state.endedAt ?? now.wall) - $0, .zero) },
            steps: state.steps.map { view(of: $0, upcoming, at: now) },
            judgement: judgement
        )
    }

    /// A step that waits for an operator's decision.
    package struct Halt: Hashable, Sendable {
        package let step: Step
        package let reason: String
        /// It may have taken effect.
        package let isInDoubt: Bool
        package let mayTryAgain: Bool
    }

    /// The first step that waits for an operator.
    package var halt: Halt? { halts.first }

    package var halts: [Halt] { ending == nil ? state.steps.filter(needsIntervention).map(halt(at:)) : [] }

    private func halt(at progress: StepProgress) -> Halt {
        Halt(
            step: progress.step,
            reason: progress.compensation.stage.reason ?? progress.forward.stage.reason ?? "",
            isInDoubt: progress.isInDoubt,
            mayTryAgain: state.offersRetry(of: progress)
        )
    }

    private func needsIntervention(_ progress: StepProgress) -> Bool {
        (progress.isInDoubt || progress.isHalting && state.phase == .forward) && !state.endsWhenHalted
    }

    private var viewState: ExecutionView.State {
        switch state.phase {
        case .forward: isMoving || state.isPrepared || writesAwaitedUntil != nil ? .running : .waitingForPerson
        case .compensating: isMoving ? .compensating : .waitingForPerson
        case .aborting: .aborting
        case .ended: .ended
        }
    }

    /// Whether it progresses without an operator. An approval counts as waiting for an operator even if it has a
    /// timeout.
    private var isMoving: Bool {
        !state.upcoming.isEmpty || state.steps.contains { $0.isRunning && $0.openQuestion == nil }
    }

    /// One line for each step that is waited for, or that needs an operator.
    private func waitingFor(_ upcoming: [UpcomingTry], at now: Moment) -> [String] {
        guard ending == nil else { return [] }
        guard isLive || !isMoving else { return ["\(isStandalone ? "an operator" : "a controller") to resume it"] }
        guard !state.isPrepared else { return ["the gates to be checked again"] }
        if let refusedWrites, state.hasDoneEveryStep {
            return ["writes to work in \(state.header.target): \(refusedWrites)"]
        }
        if clientsAwaitedUntil != nil { return ["clients to commit in \(state.header.target)"] }
        return state.steps.compactMap { progress in
            if let text = movingText(of: progress, upcoming, at: now) {
                return "\(progress.isBeingUndone ? "undoing " : "")\(progress.step.id) \(text)"
            }
            guard needsIntervention(progress) else { return nil }
            if isStandalone { return "an operator: \(progress.step.id) \(choiceText(of: progress))" }
            let verb = state.offersRetry(of: progress) ? "retry" : "skip"
            let place = state.header.preparing == nil ? "" : ", and \(state.header.source) stays active"
            return "an operator: \(progress.step.id) \(choiceText(of: progress))\(place); "
                + "holdfast executions \(verb) \(id) \(progress.step.id) --reason …"
                + (verb == "retry" ? "; or skip it, or abort \(id)" : "; or abort \(id)")
                + (state.header.isMove && state.header.preparing == nil ? " (which does not roll back)" : "")
        }
    }

    private func movingText(of progress: StepProgress, _ upcoming: [UpcomingTry], at now: Moment) -> String? {
        if progress.isRunning { return runningText(of: progress) }
        guard let next = upcoming.first(where: { $0.step == progress.step.id }) else { return nil }
        let throttling: String? = rateLimits[next.step].flatMap { now.instant <= $0.endsAt ? $0.reason : nil }
        guard let reason = progress.trackBetweenTries?.stage.reason ?? throttling else { return "to reach an agent" }
        let wait = ExecutionPass(self, at: now).beginsAt(next).map { max(.zero, $0 - now.instant).roundedText }
        return "to be retried\(wait.map { " in \($0)" } ?? ""), after: \(reason)"
    }

    private func runningText(of progress: StepProgress) -> String {
        if let question = progress.openQuestion {
            return isStandalone ? "to be approved" : "to be approved: \(question.approval)"
        }
        guard let watch = watches[progress.step.id] else { return "to be inspected" }
        let seen = watch.lastSeen.map { ": \($0)" } ?? ""
        return switch watch.mode {
        case .performing, .asking: progress.attempt > 1 ? "to finish (attempt \(progress.attempt))" : "to finish"
        case .waiting: "to finish (\(watch.waitCondition))"
        case .inspecting, .pausing: "to be inspected\(seen)"
        }
    }

    private func choiceText(of progress: StepProgress) -> String {
        for case .inDoubt(let reason) in [progress.forward.stage, progress.compensation.stage] {
            return "is in doubt (\(reason))"
        }
        guard case .failed(let reason) = progress.forward.stage else { return "" }
        return "failed (\(reason))"
    }

    private func view(of progress: StepProgress, _ upcoming: [UpcomingTry], at now: Moment) -> StepView {
        let undo = progress.compensation.stage
        return StepView(
            id: progress.step.id,
            uses: progress.step.action.uses.name,
            needs: progress.step.needs,
            state: progress.forward.stage.view,
            attempt: progress.attempt,
            since: progress.forward.since,
            took: progress.forward.took(at: now.wall),
            reason: reason(of: progress, upcoming, at: now),
            question: isStandalone ? nil : progress.openQuestion?.id,
            outputs: progress.outputs,
            compensation: undo == .waiting ? nil : undo.view,
            compensationReason: undo.reason
        )
    }

    private func reason(of progress: StepProgress, _ upcoming: [UpcomingTry], at now: Moment) -> String? {
        switch progress.forward.stage {
        case .waiting, .running, .betweenTries:
            watches[progress.step.id]?.mode == .performing
                ? nil : movingText(of: progress, upcoming, at: now).map { "waiting \($0)" } ?? waitText(of: progress)
        case .succeeded, .failed, .inDoubt, .passedOver, .skipped: progress.forward.stage.reason
        }
    }

    private func waitText(of progress: StepProgress) -> String {
        guard state.phase == .forward else { return "no further steps start: \(state.phase.text)" }
        let missing = state.missingNeeds(of: progress.step)
        guard missing.isEmpty else { return "needs \(missing.text)" }
        return "no further steps start: \(state.steps.filter(\.isHalting).map(\.step.id).text) failed or in doubt"
    }
}

extension StepProgress {
    var isBeingUndone: Bool {
        switch compensation.stage {
        case .running, .betweenTries: true
        case .waiting, .succeeded, .failed, .inDoubt, .passedOver, .skipped: false
        }
    }
}

extension ExecutionState.Phase {
    var reason: String? {
        switch self {
        case .forward: nil
        case .compensating(let step): "\(step) failed"
        case .aborting(_, let reason), .ended(_, let reason): reason
        }
    }
}

extension Stage {
    var reason: String? {
        switch self {
        case .waiting, .running: nil
        case .succeeded(let summary): summary
        case .betweenTries(let reason), .failed(let reason), .inDoubt(let reason), .passedOver(let reason): reason
        case .skipped(let operatorName, let reason): "skipped\(operatorName.byline): \(reason)"
        }
    }
}
