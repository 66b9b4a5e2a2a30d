import ArgumentParser
import Domain
import OperatorAPI

/// `holdfast drill`.
struct DrillCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drill",
        abstract: "Lists drills, shows overdue ones, and runs one now.",
        discussion: """
            A drill runs a scenario while all is well. Where the scenario moves the application, the drill also moves \
            it back. Without a subcommand it lists the drills.
            """,
        subcommands: [DrillListCommand.self, DrillDueCommand.self, DrillRunCommand.self],
        defaultSubcommand: DrillListCommand.self
    )
}

/// `holdfast drill list`, and `holdfast drill` alone.
private struct DrillListCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Shows the result of each drill's last run, and when the next one is due.",
        discussion: """
            The column NEXT shows what a due drill waits for, such as a region that is not healthy.
            """
    )

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let views = try await connection.cluster(in: environment).ask(.drills)
        try output.show(views, in: environment, as: DrillText.lines(views, environment.times))
    }
}

/// `holdfast drill due`.
private struct DrillDueCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "due",
        abstract: "Shows overdue drills; ends with exit code 1 if there are any.",
        discussion: """
            Use it in your monitoring. The column NEXT shows what keeps a drill from starting.
            """
    )

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let views = try await connection.cluster(in: environment).ask(.drills).filter(\.isOverdue)
        try output.show(views, in: environment, as: DrillText.overdue(views, environment.times))
        guard !views.isEmpty else { return }
        let names = views.map { "\($0.drill) of \($0.application)" }.joined(separator: ", ")
        var failure = CommandFailure(.failed, "overdue: \(names)")
        failure.isShown = true
        throw failure
    }
}

/// `holdfast drill run`.
private struct DrillRunCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Runs a drill now and shows its progress; ends with exit code 1 if it failed.",
        discussion: """
            Use it after a change of what the drill tries. It is refused unless the application is well and nothing \
            else is under way. If its scenario moves nothing, it needs no break for customers, and it ends at once \
            when a recovery, a move or a freeze is wanted.

            If its scenario moves the application, customers cannot write during both moves. The command follows the \
            first one. The application moves back by itself when the drill's stay is over, or sooner with holdfast \
            failback.
            """
    )

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @Argument(help: "The drill, as in holdfast drill list.") var drill: DrillID
    @Option(help: "The reason, for the journal.") var reason = "no reason given"

    @Flag(inversion: .prefixedNo, help: "Show the drill until it ends.")
    var follow = true

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var order: OperatorCommand { .drill(drill, application: application, reason: reason) }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        let answer = try await cluster.send(order)
        if case .move(let move) = answer.body {
            guard follow else { return try output.confirm(answer, in: environment) }
            try await output.follow(move, orderedAs: .switchover, answer, from: cluster, in: environment)
            guard output.output == .text else { return }
            return environment.print(StyledText("it moves back by itself; see holdfast drill list", .faint))
        }
        guard case .execution(let begun, _, _) = answer.body else { throw .otherVersion }
        guard follow else { return try output.confirm(answer, in: environment) }
        try await ExecutionFollower(cluster, isSilent: output.output == .json, in: environment).report(begun.id)
    }
}

/// Drills as lines.
enum DrillText {
    static func lines(_ drills: [DrillView], _ times: TimeText) -> [StyledText] {
        guard !drills.isEmpty else { return [StyledText("no plan has drills", .faint)] }
        let changes = drills.flatMap { drill in
            (drill.changes ?? []).map { StyledText("\(drill.drill): \($0)", .faint) }
        }
        return table(drills, times).lines() + changes
    }

    static func overdue(_ drills: [DrillView], _ times: TimeText) -> [StyledText] {
        drills.isEmpty ? [StyledText("no drill is overdue", .faint)] : table(drills, times).lines()
    }

    private static func table(_ drills: [DrillView], _ times: TimeText) -> Table {
        var table = Table("APPLICATION", "DRILL", "SCENARIO", "EVERY", "LAST", "RESULT", "TOOK", "NEXT")
        for drill in drills {
            table.add(
                StyledText(drill.application.rawValue),
                StyledText(drill.drill.rawValue, .strong),
                StyledText(drill.scenario.rawValue),
                StyledText(drill.every.text),
                drill.last.map { StyledText(times.both($0.beganAt)) } ?? StyledText("never", .faint),
                result(of: drill),
                StyledText(drill.last.map { TimeText.short($0.took) } ?? "–"),
                next(drill, times)
            )
        }
        return table
    }

    static func result(of drill: DrillView) -> StyledText {
        guard let last = drill.last else { return StyledText("–") }
        return (last.outcome?.text ?? StyledText("running", .accent)) + StyledText(" (\(last.execution))", .faint)
    }

    /// When the next one is due, or what keeps a due one from starting.
    static func next(_ drill: DrillView, _ times: TimeText) -> StyledText {
        if let region = drill.away { return StyledText("in \(region), moves back", .accent) }
        let overdue = drill.isOverdue ? StyledText("overdue; ", .bad) : StyledText()
        guard drill.dueAt <= times.now else { return overdue + StyledText(times.relative(drill.dueAt)) }
        let reasons = drill.obstacles.joined(separator: "; ")
        return overdue + (reasons.isEmpty ? StyledText("now") : StyledText("waits: \(reasons)", .warning))
    }
}
