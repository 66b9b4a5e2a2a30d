import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast drill`.
struct DrillCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drill",
        abstract: "Tests that the backups can be restored; lists and runs other drills.",
        discussion: """
            A drill tests one of the plan's recovery procedures while everything is healthy. If the procedure moves \
            the application to another region, the drill also moves it back.
            """,
        subcommands: [DrillRestoreCommand.self, DrillListCommand.self, DrillDueCommand.self, DrillRunCommand.self],
        defaultSubcommand: DrillRestoreCommand.self
    )
}

/// `holdfast drill list`.
private struct DrillListCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Shows the result of each drill's last run, and when the next one is due.",
        discussion: """
            If a drill is due but cannot start, the NEXT column shows why, such as an unhealthy region.
            """
    )

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var onlyReads: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let views = try await connection.cluster(in: environment).ask(.drills)
        try output.show(views, in: environment, as: DrillText.lines(views, environment.times))
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        try await session.applyPlan()
        try await run(in: session.environment)
    }
}

/// `holdfast drill due`.
private struct DrillDueCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "due",
        abstract: "Shows overdue drills; ends with exit code 1 if there are any.",
        discussion: """
            Use it in your monitoring. The column NEXT shows what keeps a drill from starting.
            """
    )

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var onlyReads: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let views = try await connection.cluster(in: environment).ask(.drills).filter(\.isOverdue)
        try output.show(views, in: environment, as: DrillText.overdue(views, environment.times))
        guard !views.isEmpty else { return }
        let names = views.map { "\($0.drill) of \($0.application)" }.joined(separator: ", ")
        var failure = CommandFailure(.failed, "overdue: \(names)")
        failure.isShown = true
        throw failure
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        try await session.applyPlan()
        try await run(in: session.environment)
    }
}

/// `holdfast drill run`.
private struct DrillRunCommand: MutatingCommand, StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Runs a drill now and shows its progress; ends with exit code 1 if it failed.",
        discussion: """
            A drill uses the defaults of its scenario's inputs: --input only sets the outputs of manual steps. The \
            drill fails if its verification fails, or if it misses the RTO or the RPO. A cluster starts it only while \
            the application is healthy and no other drill or recovery of it is running.

            Drills that do not move the application give way to real events. Holdfast cancels them if the active \
            region becomes unhealthy, a recovery or a change of region starts, or you freeze or pause the application.

            A drill that moves the application to another region and back needs a cluster, and interrupts writes both \
            times. The command shows only the outbound move. The application returns automatically after the time set \
            by the drill's stay key, or sooner with holdfast failback.
            """
    )

    @Argument(help: "The application, or a plan file.") var application: ApplicationID
    @Argument(help: "The drill, as in holdfast drill list.") var drill: DrillID
    @Option(help: "The reason, for the journal.") var reason: String = StandaloneRun.noReason

    @Flag(inversion: .prefixedNo, help: "Show the drill until it ends. --no-follow needs a cluster.")
    var follow = true

    @OptionGroup var detail: DetailOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions
    @OptionGroup(title: "Standalone") var answers: RunOptions
    @OptionGroup(title: "Standalone") var inputs: InputOptions
    @Option(
        name: .customLong("override"),
        help: ArgumentHelp(
            "Findings to accept, or, standalone only, readiness. Other gates do not affect a drill.",
            valueName: "gates"
        )
    )
    var overrides: [OverrideArgument] = []

    var request: OperatorCommand {
        let accepted: [FindingPattern] = overrides.flatMap(\.gates).acceptedFindings
        return .drill(drill, application: application, reason: reason, accepting: accepted.isEmpty ? nil : accepted)
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        guard !answers.isUsed, inputs.values.isEmpty,
            !overrides.flatMap(\.gates).contains(where: GateOverride.gates.contains)
        else { throw .standaloneOnly }
        let cluster = try connection.cluster(in: environment)
        let answer = try await cluster.send(request)
        if case .move(let move) = answer.body {
            guard follow else { return try output.confirm(answer, in: environment) }
            try await output.follow(
                move,
                repeatedBy: "holdfast drill run \(application) \(drill)",
                answer,
                isVerbose: detail.verbose,
                from: cluster,
                in: environment
            )
            guard output.output == .text else { return }
            return environment.print(StyledText("it moves back automatically; see holdfast drill list", .faint))
        }
        guard case .execution(let begun, _, _) = answer.body else { throw .otherVersion }
        guard follow else { return try output.confirm(answer, in: environment) }
        try await ExecutionFollower(
            cluster,
            isSilent: output.output == .json,
            isVerbose: detail.verbose,
            in: environment
        ).report(begun.id)
    }

    var subject: ApplicationID? { application }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        if let gate = overrides.flatMap(\.gates).first(where: { $0 != .readiness && GateOverride.gates.contains($0) }) {
            throw CommandFailure(.usage, "--override \(gate.rawValue) does not apply to a drill; remove it")
        }
        try await StandaloneRun(
            session: session,
            job: .drill(drill),
            options: answers,
            reason: reason,
            inputs: inputs.values,
            overrides: overrides.flatMap(\.gates),
            isVerbose: detail.verbose
        ).run(follow: follow)
    }
}
