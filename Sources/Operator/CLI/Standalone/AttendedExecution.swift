import Client
import Domain
import OperatorAPI
import Reports
import Runbook

/// Shows the progress of a standalone execution, and gets the decisions that it waits for from the options or the terminal.
struct AttendedExecution {
    private let id: ExecutionID
    private let session: StandaloneSession
    private let acceptedLoss: Duration?
    private var answers: GivenAnswers
    private var block: LiveBlock

    init(_ id: ExecutionID, in session: StandaloneSession, answers: GivenAnswers, acceptedLoss: Duration? = nil) {
        (self.id, self.session, self.answers, self.acceptedLoss) = (id, session, answers, acceptedLoss)
        block = LiveBlock(session.environment)
    }

    /// Continues an earlier run. A step between two attempts gets its decision first, because it would start at once.
    mutating func resume(_ execution: Execution) async {
        await session.engine.startAgents()
        for progress in execution.state.steps where !execution.state.isAborting {
            guard case .betweenTries = progress.currentStage, let command = givenDecision(about: progress) else {
                continue
            }
            await send(command)
        }
        await session.engine.resume(id)
    }

    /// Returns when the execution has ended, or waits for a decision that no one is there to make.
    mutating func follow(isVerbose: Bool = false) async throws(CommandFailure) -> Execution {
        var log = FollowLog(isInProgress: false, showsWaits: false, isVerbose: isVerbose)
        var next: Int = 0
        var missed: Set<StepID> = []
        defer { block.clear() }
        while true {
            // After a failed commit, the controller starts again from the journal.
            guard let execution = try await session.state().lastExecution, execution.isLive || execution.ending != nil
            else {
                throw CommandFailure(
                    .failed,
                    "the journal in \(session.paths.journal) cannot be written; check the free disk space"
                )
            }
            let progress: ExecutionProgress = try await session.cluster.ask(.execution(id, outputFrom: next))
            next = progress.nextOutput
            if session.output.output == .text {
                block.show(
                    ExecutionText.lines(progress.view, isVerbose: isVerbose),
                    below: log.take(progress.view, progress.output)
                )
            }
            for step in answers.missedSkips(in: execution.state) where missed.insert(step).inserted {
                block.clear()
                session.environment.warn(
                    "--skip: \(step) was interrupted and is safe to repeat, so it has started again"
                )
            }
            guard execution.ending == nil else { return execution }
            if let command = try await nextCommand(for: execution) {
                await send(command)
            } else if execution.view(at: session.environment.time.now).state == .waitingForPerson {
                if let question = execution.state.steps.firstNonNil(\.openQuestion) { show(question) }
                return execution
            } else {
                // Each poll costs time for every step, so a long runbook is polled less often.
                for _ in 0...min(execution.state.steps.count / 100, 9) { try await session.pause() }
            }
        }
    }

    /// A refusal does not end the run: the question may have timed out while the operator was typing.
    private mutating func send(_ command: OperatorCommand) async {
        do throws(CommandFailure) { _ = try await session.cluster.send(command) } catch {
            block.clear()
            session.environment.warn(error.message)
        }
    }

    private mutating func givenDecision(about progress: StepProgress) -> OperatorCommand? {
        guard let decision = answers.takeDecision(about: progress) else { return nil }
        return command(to: decision, progress.step.id, reason: answers.reason(for: "--\(decision.rawValue)"))
    }

    private mutating func nextCommand(for execution: Execution) async throws(CommandFailure) -> OperatorCommand? {
        guard !execution.state.isAborting else { return nil }
        let halts: [Execution.Halt] = execution.halts
        for progress in execution.state.steps {
            let step: StepID = progress.step.id
            if let question = progress.openQuestion, answers.takeApproval(of: step) {
                return .answer(
                    question.id,
                    isApproved: true,
                    reason: answers.reason(for: "--approve"),
                    inputs: answers.outputs(of: step)
                )
            }
            if progress.isRunning, answers.takeSkip(ofWait: step) {
                return command(to: .skip, step, reason: answers.reason(for: "--skip"))
            }
            if halts.contains(where: { $0.step.id == step }), let given = givenDecision(about: progress) {
                return given
            }
        }
        guard let prompts = Prompts(session) else { return nil }
        if let halt = halts.first { return try await ask(about: halt, prompts) }
        for progress in execution.state.steps {
            if let question = progress.openQuestion { return try await ask(question, of: progress.step, prompts) }
        }
        return nil
    }

    private mutating func ask(about halt: Execution.Halt, _ prompts: Prompts) async throws(CommandFailure)
        -> OperatorCommand
    {
        block.clear()
        let prompt: String =
            halt.isInDoubt
            ? "Check whether \(halt.step.id) has taken effect. If it has, skip it" : "\(halt.step.id) has failed"
        let choices: [GivenAnswers.Decision] = halt.mayTryAgain ? [.retry, .skip, .abort] : [.skip, .abort]
        return command(to: try await prompts.choice(prompt, of: choices), halt.step.id, reason: Self.atTerminal)
    }

    private mutating func ask(_ question: Question, of step: Step, _ prompts: Prompts) async throws(CommandFailure)
        -> OperatorCommand
    {
        show(question)
        guard try await prompts.confirms(question.checklist == nil ? "Approve?" : "Done?") else {
            return .answer(question.id, isApproved: false, reason: Self.atTerminal)
        }
        let inputs: [ScenarioInput] = question.inputs ?? []
        let valid: [String: String] = answers.outputs(of: step.id).filter { name, _ in
            inputs.contains { $0.id.rawValue == name }
        }
        return .answer(
            question.id,
            isApproved: true,
            reason: Self.atTerminal,
            inputs: try await prompts.values(of: inputs, given: valid)
        )
    }

    private mutating func show(_ question: Question) {
        block.clear()
        session.print([StyledText()] + StyledText.lines(of: question.text).map(\.verbatim) + [StyledText()])
    }

    private func command(to decision: GivenAnswers.Decision, _ step: StepID, reason: String) -> OperatorCommand {
        switch decision {
        case .retry: .retry(id, step: step, reason: reason, acceptedLoss: acceptedLoss)
        case .skip: .skip(id, step: step, reason: reason, acceptedLoss: acceptedLoss)
        case .abort: .abort(id, reason: reason)
        }
    }

    private static let atTerminal: String = "at the terminal"
}
