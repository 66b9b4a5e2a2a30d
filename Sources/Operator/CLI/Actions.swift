import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast actions`.
struct ActionsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "actions",
        abstract: "Lists post-incident action items, and which plans are due for a review.",
        discussion: """
            A reminder is sent once a week for each item that is due, until it is done. No one is paged.
            """,
        subcommands: [ActionsListCommand.self, ActionsAddCommand.self, ActionsDoneCommand.self],
        defaultSubcommand: ActionsListCommand.self
    )
}

/// `holdfast actions list`, and `holdfast actions` alone.
private struct ActionsListCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Lists open actions, and the reviews of plans.",
        discussion: """
            A plan's reviews key sets how often it should be reviewed. An outage or an infrastructure change brings \
            the deadline forward to a week after that event.
            """
    )

    @Flag(help: "Also list actions that are done.") var all = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let view = try await connection.cluster(in: environment).ask(.followUps(includeDone: all))
        try output.show(view, in: environment, as: FollowUpText.lines(view, environment.times))
    }
}

/// `holdfast actions add`.
private struct ActionsAddCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add",
        abstract: "Records an action item.",
        discussion: """
            If the action follows from an incident, name that incident, and its report will list the action.
            """
    )

    @Argument(help: "What is to be done.") var text: String
    @Option(help: "Who does it.") var owner: String
    @Option(help: "When it is due: in 14d, or on a day such as 2027-01-15.") var due: DueArgument
    @Option(help: "The incident that it follows from.") var incident: IncidentID?
    @Option(help: "The application, where there is no incident.") var application: ApplicationID?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let request = OperatorCommand.promise(
            text: text,
            owner: owner,
            due: due.time(after: environment.now),
            incident: incident,
            application: application
        )
        try output.confirm(try await connection.cluster(in: environment).send(request), in: environment)
    }
}

/// `holdfast actions done`.
private struct ActionsDoneCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "done",
        abstract: "Marks an action as done.",
        discussion: """
            To see completed actions, run holdfast actions --all.
            """
    )

    @Argument(help: "The action, such as A-1; holdfast actions lists them.") var action: ActionID
    @Option(help: "What was done, for the journal.") var reason = "done"
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .finishAction(action, reason: reason) }
}

/// A future time: a duration from now, or midnight UTC of a date.
enum DueArgument: ExpressibleByArgument {
    case duration(Duration)
    case day(Timestamp)

    init?(argument: String) {
        if let duration = DurationArgument(argument: argument)?.duration {
            self = .duration(duration)
        } else if let day = Timestamp("\(argument)T00:00:00.000Z") {
            self = .day(day)
        } else {
            return nil
        }
    }

    func time(after now: Timestamp) -> Timestamp {
        switch self {
        case .duration(let duration): now + duration
        case .day(let day): day
        }
    }
}
