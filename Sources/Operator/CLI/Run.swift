import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast run`.
struct RunCommand: StandaloneCommand, OperatorCommandSource {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Runs a scenario now, such as a rollback or a restore.",
        discussion: """
            A scenario is a recovery procedure in the plan. Start one manually when customers see a problem that no \
            health check has detected. It starts at once, even with mode: approval in the plan, but still waits at \
            approval steps. Run it with --dry-run first, to see what it changes and how to undo that.

            After a manual run, health checks cannot trigger the same scenario until the plan's cool_down period has \
            passed. A run with --restore-only does not count.

            The dry run of a restore shows how much data would be lost. If that exceeds the scenario's RPO (by default \
            the plan's), you must pass --accept-loss. holdfast restore is shorter, and asks before it replaces anything.

            In a cluster, this command refuses a scenario that moves the application to another region. Use holdfast \
            failover or holdfast switchover for that.

            With a plan file, it runs any scenario standalone, without a cluster: holdfast run shop.yaml restore. The \
            commands that its steps run are defined in shop.commands.yaml. After an interruption, the same command \
            resumes the run.
            """
    )

    struct MoveTarget: ParsableArguments {
        @Option(
            help: ArgumentHelp(
                "Standalone only: the target region. By default an unfinished move's target, the home region for the scenario failback, or else an eligible standby.",
                valueName: "region"
            )
        )
        var to: RegionID?
        @Option(
            help: ArgumentHelp(
                "Standalone only: confirm that this region, which the application is leaving, is stopped.",
                valueName: "region"
            )
        )
        var sourceStopped: RegionID?
    }

    @Argument(help: "The application, or a plan file.") var application: ApplicationID
    @Argument(help: "The scenario, as in its plan.") var scenario: ScenarioID
    @Option(help: "The reason, for the journal; required with a cluster.") var reason: String?
    @OptionGroup var inputs: InputOptions

    @Option(help: "Accept losing up to this much recent data, such as 22m, even if that exceeds the RPO.")
    var acceptLoss: DurationArgument?

    @Option(
        name: .customLong("override"),
        help: ArgumentHelp(
            "Safety checks (gates) and findings to override, separated by commas. target-health and old-primary apply only to a change of region.",
            valueName: "gates"
        )
    )
    var overrides: [OverrideArgument] = []

    @Flag(help: "Restore and verify a copy, print how to connect to it, and leave production as it is.")
    var restoreOnly: Bool = false

    @Flag(help: "Show what would happen and what would block it, and change nothing.")
    var dryRun = false

    @Flag(inversion: .prefixedNo, help: "Show the progress until it ends. --no-follow needs a cluster.")
    var follow = true

    @OptionGroup var detail: DetailOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions
    @OptionGroup(title: "Standalone") var answers: RunOptions
    @OptionGroup(title: "Standalone") var move: MoveTarget

    var request: OperatorCommand {
        var run = RunRequest(scenario, application: application, reason: reason ?? "", dryRun: dryRun)
        (run.inputs, run.restoreOnly) = (inputs.values, restoreOnly)
        (run.acceptedLoss, run.overrides) = (acceptLoss?.duration, overrides.flatMap(\.gates))
        return run.command
    }

    func validate() throws { try reason.map(ReasonOptions.validate) }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        guard !answers.isUsed, move.to == nil, move.sourceStopped == nil else { throw .standaloneOnly }
        guard reason != nil else {
            throw CommandFailure(
                .usage,
                "add --reason … for the cluster's journal, or name a plan file to run standalone"
            )
        }
        try await output.run(
            request,
            on: connection.cluster(in: environment),
            following: follow,
            isVerbose: detail.verbose,
            in: environment
        )
    }

    var subject: ApplicationID? { application }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        let run = StandaloneRun(
            session: session,
            job: .scenario(scenario, restoreOnly: restoreOnly),
            options: answers,
            reason: reason ?? StandaloneRun.noReason,
            inputs: inputs.values,
            acceptedLoss: acceptLoss?.duration,
            overrides: overrides.flatMap(\.gates),
            target: move.to,
            stoppedRegion: move.sourceStopped,
            isDryRun: dryRun,
            isVerbose: detail.verbose
        )
        try await run.run(follow: follow)
    }
}

/// `holdfast executions undo`.
struct ExecutionsUndoCommand: StandaloneCommand, OperatorCommandSource {
    static let configuration = CommandConfiguration(
        commandName: "undo",
        abstract: "Undoes a restore: puts back the data that an execution has replaced.",
        discussion: """
            This reruns the restore's runbook, stopping and starting the application in the same way, but swaps the \
            original data back in. Anything written since the restore disappears from production, and remains only in \
            the restored copy. If that loss exceeds the scenario's RPO (by default the plan's), you must pass \
            --accept-loss.

            If the same data was restored several times, you can undo only the latest restore. It must have used a \
            backup.switch step, and the application must not have changed region since it began. Run the command with \
            --dry-run first.
            """
    )

    @Argument(help: "The execution, such as shop-1; holdfast executions lists them.") var execution: ExecutionID
    @OptionGroup var reason: ReasonOptions

    @Option(help: "Accept losing up to this much recent data, such as 22m, even if that exceeds the RPO.")
    var acceptLoss: DurationArgument?

    @Flag(help: "Show what would happen and what would block it, and change nothing.")
    var dryRun: Bool = false

    @Flag(inversion: .prefixedNo, help: "Show the progress until it ends. --no-follow needs a cluster.")
    var follow: Bool = true

    @OptionGroup var detail: DetailOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions
    @OptionGroup(title: "Standalone") var answers: RunOptions

    var request: OperatorCommand {
        .undo(execution, reason: reason.reason, dryRun: dryRun, acceptedLoss: acceptLoss?.duration)
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        guard !answers.isUsed else { throw .standaloneOnly }
        try await output.run(
            request,
            on: connection.cluster(in: environment),
            following: follow,
            isVerbose: detail.verbose,
            in: environment
        )
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        try await StandaloneRun(
            session: session,
            job: .undo(execution),
            options: answers,
            reason: reason.reason,
            acceptedLoss: acceptLoss?.duration,
            isDryRun: dryRun,
            isVerbose: detail.verbose
        ).run(follow: follow)
    }
}

extension OutputOptions {
    /// Starts a runbook that moves nothing, or prints its dry run. `review` may change the command before it is sent.
    func run(
        _ command: OperatorCommand,
        on cluster: Cluster,
        following follow: Bool,
        isVerbose: Bool,
        in environment: CommandEnvironment,
        review: (OperatorCommand) async throws(CommandFailure) -> OperatorCommand = { $0 }
    ) async throws(CommandFailure) {
        let follower = ExecutionFollower(cluster, isSilent: output == .json, isVerbose: isVerbose, in: environment)
        let unseen: UnseenRun? = RunRequest(command).flatMap { UnseenRun(of: $0.application, in: environment) }
        if follow, let earlier = try await unseen?.execution(repeatedBy: command, on: cluster, at: environment.now) {
            environment.warn(
                "this command has already started \(earlier.id) and was interrupted, so it only shows that run; to start another, repeat it afterwards"
            )
            return try await follower.report(earlier.id, isInProgress: true)
        }
        let answer: OperatorAnswer
        do throws(CommandFailure) {
            answer = try await cluster.send(
                review(cluster.resolvingTimes(in: command, now: environment.now)),
                withSecretsFrom: environment
            )
        } catch {
            if case .run(let view) = error.view, view.restores != nil, output == .text {
                environment.print(RunText.lines(view))
            }
            throw error
        }
        if case .run(let view) = answer.body, output == .text { environment.print(RunText.lines(view)) }
        guard follow, case .execution(let begun, _, _) = answer.body else {
            return try confirm(answer, in: environment)
        }
        if output == .text { environment.print(StyledText(answer.message)) }
        do throws(CommandFailure) { try await follower.report(begun.id) } catch {
            if !error.isShown { unseen?.remember(begun, startedBy: command) }
            throw error
        }
    }
}
