import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast executions`.
struct ExecutionsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "executions",
        abstract: "Lists executions; shows, follows, aborts, repairs or undoes one.",
        discussion: """
            An execution is one run of a runbook, the list of steps in a recovery or drill.
            """,
        subcommands: [
            ExecutionsListCommand.self, ExecutionsShowCommand.self, ExecutionsFollowCommand.self,
            ExecutionsAbortCommand.self, ExecutionsRetryCommand.self, ExecutionsSkipCommand.self,
            ExecutionsUndoCommand.self,
        ],
        defaultSubcommand: ExecutionsListCommand.self
    )
}

/// `holdfast executions list`, and `holdfast executions` alone.
private struct ExecutionsListCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Lists executions of runbooks.",
        discussion: """
            Use it to find a run's ID. If a run is blocked, the column WAITING FOR shows why.
            """
    )

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var onlyReads: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let views = try await connection.cluster(in: environment).ask(.executions)
        try output.show(views, in: environment, as: ExecutionText.lines(views))
    }
}

/// `holdfast executions show`.
private struct ExecutionsShowCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Shows the steps of an execution and the latest output of its hooks.",
        discussion: """
            Use it when a step has failed: it shows why, and what the execution is waiting for.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @OptionGroup var detail: DetailOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var onlyReads: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let progress = try await connection.cluster(in: environment).ask(.execution(execution, outputFrom: 0))
        let space = progress.output.isEmpty ? [] : [StyledText()]
        let printed: [StyledText] = progress.output.map { FollowLog.line(detail.verbose ? $0 : $0.readable) }
        let lines = ExecutionText.lines(progress.view, isVerbose: detail.verbose) + space + printed
        try output.show(progress, in: environment, as: lines)
    }
}

/// `holdfast executions follow`.
private struct ExecutionsFollowCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "follow",
        abstract: "Shows the progress of an execution until it ends; ends with exit code 1 if it failed.",
        discussion: """
            Ctrl-C stops watching only: the execution continues. For earlier script output, use holdfast executions \
            show.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @OptionGroup var detail: DetailOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        let follower = ExecutionFollower(
            cluster,
            isSilent: output.output == .json,
            isVerbose: detail.verbose,
            in: environment
        )
        try await follower.report(execution, isInProgress: true)
    }
}

/// `holdfast executions abort`.
private struct ExecutionsAbortCommand: MutatingCommand, StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "abort",
        abstract: "Aborts an execution: stops running steps and starts no more.",
        discussion: """
            Aborting does not reverse a failover or switchover. The exception is a planned move that is still running \
            its preparatory steps (prepares: true): the application then stays where it is.

            Aborting in the middle of a move can leave no region serving customers. Until the runbook's activate step \
            has run, load balancers get 503 from the agents' /active endpoint. In a cluster, the command prints how to \
            finish such a move and, if possible, how to roll it back.

            An aborted execution cannot be resumed.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var request: OperatorCommand { .abort(execution, reason: reason.reason) }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        try await session.applyPlan()
        await session.engine.startAgents()
        if let open = try await session.state().openExecution, open.id == execution, open.state.isAborting {
            await session.engine.resume(execution)
        } else {
            _ = try await session.cluster.send(request)
        }
        var attended = AttendedExecution(execution, in: session, answers: GivenAnswers())
        let view: ExecutionView = try await attended.follow().view(at: session.environment.time.now)
        let unfinished: String? = try await session.state().unfinishedMove.map {
            "; the move to \($0.target) is not finished, and running \($0.scenario) again repeats its steps"
        }
        try output.confirm(
            OperatorAnswer(.done, ExecutionText.ending(view).plain + (unfinished ?? "")),
            in: session.environment
        )
    }
}

/// `holdfast executions retry`.
private struct ExecutionsRetryCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "retry",
        abstract: "Retries a step that has failed or is in doubt.",
        discussion: """
            Fix the cause first. The step's retry count is reset, and the runbook continues if it succeeds. If the \
            step is in doubt (Holdfast does not know its result), check the host first: it may have taken effect \
            already.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @Argument(help: "The step's id in the runbook.") var step: StepID
    @OptionGroup var reason: ReasonOptions
    @Option(help: "Accept that a promotion or an undo loses up to this much recent data, such as 22m.")
    var acceptLoss: DurationArgument?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand {
        .retry(execution, step: step, reason: reason.reason, acceptedLoss: acceptLoss?.duration)
    }
}

/// `holdfast executions skip`.
private struct ExecutionsSkipCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "skip",
        abstract: "Skips a step that has failed or is in doubt, and goes on.",
        discussion: """
            Use it after you have done the step's work by hand, or if it is not needed. The steps after it run as if \
            it had succeeded. A skipped step cannot be run later. You can also skip a running wait step, to end the \
            wait early.

            To skip the step that stops writes on an old primary, you may first have to take that host out of service \
            with holdfast agents drain.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @Argument(help: "The step's id in the runbook.") var step: StepID
    @OptionGroup var reason: ReasonOptions
    @Option(help: "Accept that a promotion or an undo loses up to this much recent data, such as 22m.")
    var acceptLoss: DurationArgument?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand {
        .skip(execution, step: step, reason: reason.reason, acceptedLoss: acceptLoss?.duration)
    }
}
