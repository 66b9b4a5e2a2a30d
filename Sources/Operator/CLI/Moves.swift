import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// A command that moves an application to another region.
protocol MoveCommand: RunnableCommand, OperatorCommandSource {
    static var kind: MoveRequest.Kind { get }
    var options: MoveOptions { get }
}

extension MoveCommand {
    var output: OutputOptions { options.output }
    var request: OperatorCommand { .move(move) }

    var move: MoveRequest {
        MoveRequest(
            kind: Self.kind,
            application: options.application,
            target: options.to,
            reason: options.reason.reason,
            acceptedLoss: options.acceptLoss?.duration,
            overrides: options.overrides.flatMap(\.gates),
            dryRun: options.dryRun,
            inputs: options.inputs.values,
            stoppedRegion: options.sourceStopped
        )
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        try await options.run(move, in: environment)
    }
}

/// `holdfast failover`.
struct FailoverCommand: MoveCommand {
    static let configuration = CommandConfiguration(
        commandName: "failover",
        abstract: "Moves an application away from a region that has failed.",
        discussion: """
            Use it when the active region has failed and the application was not moved automatically. Any data that \
            has not reached the new region is lost.

            To prevent split brain, Holdfast first waits until the old region can no longer write, or is confirmed to \
            be stopped. A plan with fencing: none skips this wait. Writes resume when the runbook has brought up the \
            new region.

            If the new region fails too, you can make the old primary writable again with --override old-primary. This \
            applies only until that server has rejoined as a standby. holdfast status shows the full command and its \
            risk.

            Run it with --dry-run first: it shows the steps, the possible data loss, and any safety checks that would \
            block the move. To undo: holdfast failback, when the old region is healthy.
            """
    )

    @OptionGroup var options: MoveOptions

    static let kind = MoveRequest.Kind.failover
}

/// `holdfast switchover`.
struct SwitchoverCommand: MoveCommand {
    static let configuration = CommandConfiguration(
        commandName: "switchover",
        abstract: "Moves an application between two healthy regions, for example for maintenance.",
        discussion: """
            Holdfast blocks writes in the old region, and they resume when the runbook has brought up the new one. \
            Runbook steps marked prepares: true run before this downtime begins. If one of them fails, the application \
            stays where it is.

            Run it with --dry-run first: it shows the steps, the possible data loss, and any safety checks that would \
            block the move.

            To undo: holdfast failback, or switchover again.
            """
    )

    @OptionGroup var options: MoveOptions

    static let kind = MoveRequest.Kind.switchover
}

/// `holdfast failback`.
struct FailbackCommand: MoveCommand {
    static let configuration = CommandConfiguration(
        commandName: "failback",
        abstract: "Moves an application back to its home region.",
        discussion: """
            Use it when the home region (role: active in the plan) is healthy again. Holdfast blocks writes in the \
            current region, and they resume when the runbook has brought up the home region. After a failover with \
            PostgreSQL, failback is refused until the old primary is a standby again.

            Run it with --dry-run first. To undo: holdfast switchover.
            """
    )

    @OptionGroup var options: MoveOptions

    static let kind = MoveRequest.Kind.failback
}

/// The options that all moves share, and the logic that submits and follows a move.
struct MoveOptions: ParsableArguments {
    @Argument(help: "The application, as in its plan.") var application: ApplicationID

    @Argument(help: .hidden) var others: [String] = []

    @Option(
        help:
            "The target region. By default, the home region for a failback; otherwise an eligible standby, preferring the newest data if any could be lost."
    )
    var to: RegionID?

    @OptionGroup var reason: ReasonOptions
    @OptionGroup var inputs: InputOptions

    @Option(help: "Accept losing up to this much recent data, such as 22m, even if that exceeds the RPO.")
    var acceptLoss: DurationArgument?

    @Option(
        name: .customLong("override"),
        help: ArgumentHelp(
            "Safety checks (gates) and findings to override, separated by commas.",
            valueName: "gates"
        )
    )
    var overrides: [OverrideArgument] = []

    @Option(
        help: ArgumentHelp(
            "Confirm that the old region's hosts and databases are stopped, when Holdfast cannot tell. If you are wrong, two regions accept writes.",
            valueName: "region"
        )
    )
    var sourceStopped: RegionID?

    @Flag(help: "Show what would happen and what would block it, and change nothing.")
    var dryRun = false

    @Flag(inversion: .prefixedNo, help: "Show the progress until the move ends.")
    var follow = true

    @OptionGroup var detail: DetailOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    /// A bare region name is ambiguous: it could be the source or the target.
    func validate() throws {
        guard let first = others.first else { return }
        throw ValidationError("\(first) is an unexpected argument; write --to REGION for the region to move to")
    }

    func run(_ request: MoveRequest, in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        let answer = try await send(request, to: cluster, in: environment)
        guard case .move(let move) = answer.body else { throw .otherVersion }
        if output.output == .text { environment.print(MoveText.lines(move)) }
        guard follow, !dryRun else { return try output.confirm(answer, in: environment) }
        try await output.follow(
            move,
            repeatedBy: request.commandLine(to: move.target),
            answer,
            isVerbose: detail.verbose,
            from: cluster,
            in: environment
        )
    }

    /// A denied move is still printed, because its denials explain the refusal.
    private func send(
        _ request: MoveRequest,
        to cluster: Cluster,
        in environment: CommandEnvironment
    ) async throws(CommandFailure) -> OperatorAnswer {
        do throws(CommandFailure) {
            return try await cluster.send(
                cluster.resolvingTimes(in: .move(request), now: environment.now),
                withSecretsFrom: environment
            )
        } catch {
            guard output.output == .text, case .move(let move) = error.view, !move.denials.isEmpty else { throw error }
            environment.print(MoveText.lines(move))
            throw CommandFailure(error.outcome, "the move was denied; nothing was changed")
        }
    }
}

extension MoveRequest {
    /// Without the values of the inputs, which may be secret.
    fileprivate func commandLine(to region: RegionID?) -> String {
        var words: [String] = ["holdfast", kind.rawValue, application.rawValue]
        if let region { words += ["--to", region.rawValue] }
        if let acceptedLoss { words += ["--accept-loss", acceptedLoss.text] }
        words += overrides.map { "--override \($0.rawValue)" }
        words += (inputs ?? [:]).keys.sorted().map { "--input \($0)=\(ScenarioInput.placeholder)" }
        return words.joined(separator: " ") + " --reason …"
    }
}

extension OutputOptions {
    /// Follows a started move until it ends, and throws if it failed.
    func follow(
        _ move: MoveView,
        repeatedBy retry: String,
        _ answer: OperatorAnswer,
        isVerbose: Bool,
        from cluster: Cluster,
        in environment: CommandEnvironment
    ) async throws(CommandFailure) {
        if output == .text { environment.print(StyledText(answer.message)) }
        let follower = MoveFollower(cluster, isSilent: output == .json, isVerbose: isVerbose, in: environment)
        let execution = try await follower.follow(move, repeatedBy: retry)
        if let failure = execution?.failure(isSilent: output == .json, in: environment) { throw failure }
        guard output == .json else { return }
        let view = execution.map { OperatorView.execution($0, output: [], nextOutput: 0) } ?? .move(move)
        try confirm(OperatorAnswer(.done, answer.message, body: view), in: environment)
    }
}

/// `holdfast approve`.
struct ApproveCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve",
        abstract: #"Answers "yes" to an open question of a runbook or scenario."#,
        discussion: """
            Approving starts a recovery that is waiting for permission (mode: approval in the plan), or continues a \
            runbook that is waiting at an approval step. This may move the application: read the question in holdfast \
            status first. An approval cannot be taken back; what it started can be aborted with holdfast executions \
            abort.

            Approving a manual runbook step confirms that you have done its work and checklist. Scheduled drills and \
            announcements to customers can also wait for approval.
            """
    )

    @Argument(help: "The question, such as Q-1; holdfast status lists the open ones.") var question: QuestionID
    @Option(help: "The reason, for the journal.") var reason = "no reason given"
    @OptionGroup var inputs: InputOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand {
        .answer(question, isApproved: true, reason: reason, inputs: inputs.values.isEmpty ? nil : inputs.values)
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster: Cluster = try connection.cluster(in: environment)
        try output.confirm(try await cluster.send(request, withSecretsFrom: environment), in: environment)
    }
}

/// `holdfast reject`.
struct RejectCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "reject",
        abstract: #"Answers "no" to an open question of a runbook or scenario."#,
        discussion: """
            If the question was whether to start a recovery, the recovery does not start; you can still start it later \
            with holdfast failover or holdfast run. If the question came from an approval or manual step in a runbook, \
            that step fails. This does not reverse a failover that is already under way.
            """
    )

    @Argument(help: "The question, such as Q-1; holdfast status lists the open ones.") var question: QuestionID
    @Option(help: "The reason, for the journal.") var reason = "no reason given"
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .answer(question, isApproved: false, reason: reason) }
}

/// `holdfast declare`.
struct DeclareCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "declare",
        abstract: "Declares where an application is active, after Holdfast's own data was restored.",
        discussion: """
            After its own state is restored, Holdfast cannot know which region is active. Find out which region took \
            the last writes and has the newest data, and name it here. The command moves no data. Once all earlier \
            write permissions have expired, Holdfast allows writes in that region and points DNS at it.

            If the application is paused or its plan has fencing: confirmed, hosts do not stop writing by themselves. \
            In that case, first stop every host and database whose agent is not reporting. Otherwise, two regions may \
            accept writes.

            If Holdfast only monitors the application (watch_only) and cannot block its writes, this just selects the \
            region to monitor.

            To undo: holdfast switchover.
            """
    )

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @Option(help: ArgumentHelp("The region in which it is active.", valueName: "region")) var active: RegionID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .declare(application: application, active: active, reason: reason.reason) }
}
