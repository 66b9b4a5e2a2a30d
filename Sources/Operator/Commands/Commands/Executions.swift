import ArgumentParser
import Domain
import OperatorAPI

/// `holdfast executions`.
struct ExecutionsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "executions",
        abstract: "Lists executions; shows, follows, aborts or repairs one.",
        discussion: """
            An execution is one run of a runbook. Without a subcommand it lists them.
            """,
        subcommands: [
            ExecutionsListCommand.self, ExecutionsShowCommand.self, ExecutionsFollowCommand.self,
            ExecutionsAbortCommand.self, ExecutionsRetryCommand.self, ExecutionsSkipCommand.self,
        ],
        defaultSubcommand: ExecutionsListCommand.self
    )
}

/// `holdfast executions list`, and `holdfast executions` alone.
private struct ExecutionsListCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Lists executions of runbooks.",
        discussion: """
            Use it to find the id of an execution that waits for you. The column WAITING FOR says what for.
            """
    )

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let views = try await connection.cluster(in: environment).ask(.executions)
        try output.show(views, in: environment, as: ExecutionText.lines(views))
    }
}

/// `holdfast executions show`.
private struct ExecutionsShowCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Shows the steps of an execution and the latest output of its hooks.",
        discussion: """
            Use it when a step has failed: it shows the reason of each step, and what the execution waits for.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let progress = try await connection.cluster(in: environment).ask(.execution(execution, outputFrom: 0))
        let space = progress.output.isEmpty ? [] : [StyledText()]
        let lines = ExecutionText.lines(progress.view) + space + progress.output.map(FollowLog.line)
        try output.show(progress, in: environment, as: lines)
    }
}

/// `holdfast executions follow`.
private struct ExecutionsFollowCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "follow",
        abstract: "Shows the progress of an execution until it ends; ends with exit code 1 if it failed.",
        discussion: """
            Ctrl-C stops watching only: the execution goes on. What hooks printed before is in holdfast executions show.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        let follower = ExecutionFollower(cluster, isSilent: output.output == .json, in: environment)
        try await follower.report(execution, isUnderWay: true)
    }
}

/// `holdfast executions abort`.
private struct ExecutionsAbortCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "abort",
        abstract: "Aborts an execution: stops running steps and starts no more.",
        discussion: """
            The application is not moved back. Where the execution only prepares a move, it stays where it is. If the step \
            activate has not run yet, no region is active and /active answers 503: finish the move with holdfast failover \
            and --to, or move the application elsewhere with holdfast switchover.

            An aborted execution cannot be resumed.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var order: OperatorCommand { .abort(execution, reason: reason.reason) }
}

/// `holdfast executions retry`.
private struct ExecutionsRetryCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "retry",
        abstract: "Retries a step that has failed or is in doubt.",
        discussion: """
            Remove the cause first. The step gets all its tries again, and the runbook goes on when it succeeds. If \
            the step is in doubt, look at the host first: it may have taken effect already.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @Argument(help: "The step's id in the runbook.") var step: StepID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var order: OperatorCommand { .retry(execution, step: step, reason: reason.reason) }
}

/// `holdfast executions skip`.
private struct ExecutionsSkipCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "skip",
        abstract: "Skips a step that has failed or is in doubt, and goes on.",
        discussion: """
            Use it after you have done the step's work by hand, or if it is not needed. The steps after it run as if \
            it had succeeded. A skipped step cannot be run later.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @Argument(help: "The step's id in the runbook.") var step: StepID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var order: OperatorCommand { .skip(execution, step: step, reason: reason.reason) }
}

/// Executions as lines.
enum ExecutionText {
    static func lines(_ executions: [ExecutionView]) -> [StyledText] {
        executions.isEmpty ? [StyledText("no executions", .faint)] : table(executions).lines()
    }

    static func table(_ executions: [ExecutionView]) -> Table {
        var table = Table("EXECUTION", "STATE", "SCENARIO", "MOVE", "STEPS", "TOOK", "WAITING FOR")
        for execution in executions {
            let done = execution.steps.count { $0.state.isGood }
            table.add(
                StyledText(execution.id.rawValue),
                state(of: execution),
                StyledText("\(execution.scenario) (\(execution.occasion))"),
                StyledText(move(of: execution)),
                StyledText("\(done)/\(execution.steps.count)"),
                StyledText(execution.took.map(TimeText.short) ?? "–"),
                StyledText(execution.waitingFor.joined(separator: "; "))
            )
        }
        return table
    }

    /// One execution as a small tree of its steps.
    static func lines(_ execution: ExecutionView) -> [StyledText] {
        let steps = execution.steps
        let names = steps.map(\.id.rawValue.count).max() ?? 0
        let kinds = steps.map(\.uses.count).max() ?? 0
        var lines = [heading(execution)]
        for (index, step) in steps.enumerated() {
            let isLast = index == steps.count - 1
            let name = StyledText(step.id.rawValue).padded(to: names)
            let kind = StyledText(step.uses, .faint).padded(to: kinds)
            let branch = StyledText(isLast ? "└─ " : "├─ ", .faint) + step.state.mark + " "
            let ending = ending(of: step)
            lines.append(branch + name + "  " + (ending.isEmpty ? StyledText(step.uses, .faint) : kind + "  " + ending))
            if let undoing = step.undoing { lines.append(StyledText(isLast ? "     ↩ " : "│    ↩ ", .faint) + undoing) }
        }
        return lines + footing(execution)
    }

    /// The result of an ended execution, in one line.
    static func ending(_ execution: ExecutionView) -> StyledText {
        let took = execution.took.map { " in \(TimeText.short($0))" } ?? ""
        let reason = execution.reason.flatMap { $0.isEmpty ? nil : ": \($0)" } ?? ""
        let next =
            execution.isPreparation == true && execution.isGood ? "; the move itself begins: holdfast status" : ""
        return StyledText("\(execution.id) ") + state(of: execution) + StyledText(took + reason + next)
    }

    private static func heading(_ execution: ExecutionView) -> StyledText {
        let what = "\(execution.application) · \(execution.scenario) (\(execution.occasion))"
        let took = execution.took.map { " · \(TimeText.short($0))" } ?? ""
        return StyledText(execution.id.rawValue, .strong)
            + StyledText(" · \(what) · \(move(of: execution)) · epoch \(execution.epoch) · ", .faint)
            + state(of: execution) + StyledText(took, .faint)
    }

    private static func footing(_ execution: ExecutionView) -> [StyledText] {
        let reason = execution.reason.flatMap { $0.isEmpty ? nil : [StyledText($0)] } ?? []
        return reason + execution.waitingFor.map { StyledText("waiting for ", .faint) + StyledText($0) }
    }

    private static func ending(of step: StepView) -> StyledText {
        guard step.state == .waiting else { return step.details.isEmpty ? step.state.text : step.details }
        let needs = step.needs.map(\.rawValue).joined(separator: ", ")
        return step.details.isEmpty ? StyledText(needs.isEmpty ? "" : "after \(needs)", .faint) : step.details
    }

    static func move(of execution: ExecutionView) -> String {
        execution.source == execution.target
            ? "in \(execution.source)" : "\(execution.source) → \(execution.target)"
    }

    static func state(of execution: ExecutionView) -> StyledText {
        execution.outcome?.text ?? openState(of: execution)
    }

    private static func openState(of execution: ExecutionView) -> StyledText {
        switch execution.state {
        case .running: StyledText("running", .accent)
        case .waitingForPerson: StyledText("waiting for a person", .warning)
        case .compensating: StyledText("being undone", .warning)
        case .aborting: StyledText("being aborted", .warning)
        case .ended: StyledText("ended")
        }
    }
}

extension ExecutionOutcome {
    var text: StyledText {
        switch self {
        case .succeeded: StyledText("succeeded", .good)
        case .succeededWithFailures: StyledText("succeeded with failures", .warning)
        case .failed: StyledText("failed", .bad)
        case .compensated: StyledText("undone", .bad)
        case .aborted: StyledText("aborted", .bad)
        }
    }
}

extension StepView.State {
    /// Whether the step is done, or need not be.
    var isGood: Bool {
        switch self {
        case .succeeded, .passedOver, .skipped: true
        case .waiting, .running, .betweenTries, .failed, .inDoubt: false
        }
    }
}

extension StepView.State {
    /// The state in one character.
    var mark: StyledText {
        switch self {
        case .waiting: StyledText("○", .faint)
        case .running: StyledText("●", .accent)
        case .betweenTries: StyledText("↻", .warning)
        case .succeeded: StyledText("✓", .good)
        case .failed: StyledText("✗", .bad)
        case .inDoubt: StyledText("?", .bad)
        case .passedOver: StyledText("–", .faint)
        case .skipped: StyledText("»", .warning)
        }
    }

    var text: StyledText {
        switch self {
        case .waiting: StyledText("waiting", .faint)
        case .running: StyledText("running", .accent)
        case .betweenTries: StyledText("waiting for the next try", .warning)
        case .succeeded: StyledText("succeeded", .good)
        case .failed: StyledText("failed", .bad)
        case .inDoubt: StyledText("in doubt", .bad)
        case .passedOver: StyledText("passed over", .faint)
        case .skipped: StyledText("skipped", .warning)
        }
    }
}

extension StepView {
    /// What follows a step's name and state: tries, time, reason, and its question's command.
    var details: StyledText {
        var details: [StyledText] = []
        if attempt > 1 { details.append(StyledText("try \(attempt)")) }
        if let took, took >= .milliseconds(100) { details.append(StyledText(TimeText.short(took), .faint)) }
        if let reason, !reason.isEmpty { details.append(StyledText(reason)) }
        let answer = question.map { "holdfast approve \($0)" }
        // The reason of an approval step names the command itself.
        if let answer, !(reason?.contains(answer) ?? false) { details.append(StyledText(answer, .accent)) }
        return details.joined(", ")
    }

    /// How far its undoing is; `nil` where nothing is undone.
    var undoing: StyledText? {
        compensation.map { state in
            let why = compensationReason.flatMap { $0.isEmpty ? nil : StyledText(": \($0)") } ?? ""
            return StyledText("undo ") + state.text + why
        }
    }
}
