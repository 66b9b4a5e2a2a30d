import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast incidents`.
struct IncidentsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "incidents",
        abstract: "Lists incidents; shows, acknowledges, comments on or resolves one.",
        discussion: """
            An incident is a problem that operators were notified of. Without a subcommand it lists the open ones.
            """,
        subcommands: [
            IncidentsListCommand.self, IncidentsShowCommand.self, IncidentsAckCommand.self, IncidentsNoteCommand.self,
            IncidentsHandOverCommand.self, IncidentsResolveCommand.self,
        ],
        defaultSubcommand: IncidentsListCommand.self
    )
}

/// `holdfast incidents list`, and `holdfast incidents` alone.
private struct IncidentsListCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Lists open incidents.",
        discussion: """
            Incidents are resolved automatically when the problem clears.
            """
    )

    @Flag(help: "Also list resolved incidents.") var all = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let views = try await connection.cluster(in: environment).ask(.incidents(includeResolved: all))
        try output.show(views, in: environment, as: IncidentText.lines(views, environment.times))
    }
}

/// `holdfast incidents show`.
private struct IncidentsShowCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Shows an incident's timeline.",
        discussion: """
            The timeline has what Holdfast did, and the notes of operators.
            """
    )

    @Argument(help: "The incident, such as INC-1; holdfast incidents lists them.") var incident: IncidentID
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let view = try await connection.cluster(in: environment).ask(.incident(incident))
        try output.show(view, in: environment, as: IncidentText.lines(view, environment.times))
    }
}

/// `holdfast incidents ack`.
private struct IncidentsAckCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "ack",
        abstract: "Acknowledges an incident: others see that you are working on it.",
        discussion: """
            This stops escalation to further contacts, and makes you the incident commander if there is none. Any \
            recovery continues, and the incident stays open until the problem clears.
            """
    )

    @Argument(help: "The incident, such as INC-1; holdfast incidents lists them.") var incident: IncidentID
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .acknowledge(incident) }
}

/// `holdfast incidents note`.
private struct IncidentsNoteCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "note",
        abstract: "Adds a note to an incident's timeline.",
        discussion: """
            Write down what you find and do, for the others who work on it and for the review afterwards.
            """
    )

    @Argument(help: "The incident, such as INC-1; holdfast incidents lists them.") var incident: IncidentID
    @Argument(help: "The text of the note.") var text: String
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .note(incident, text: text) }
}

/// `holdfast incidents hand-over`.
private struct IncidentsHandOverCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "hand-over",
        abstract: "Hands an incident over to another incident commander.",
        discussion: """
            The commander leads the work on an incident. Initially, that is whoever acknowledged it first.
            """
    )

    @Argument(help: "The incident, such as INC-1; holdfast incidents lists them.") var incident: IncidentID
    @Argument(help: "Who leads from now on, by the name in the person's certificate.") var person: OperatorName
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .handOver(incident, to: person) }
}

/// `holdfast incidents resolve`.
private struct IncidentsResolveCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "resolve",
        abstract: "Resolves an incident by hand.",
        discussion: """
            Use it for an incident that stays open although it needs no more attention.
            """
    )

    @Argument(help: "The incident, such as INC-1; holdfast incidents lists them.") var incident: IncidentID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .resolve(incident, reason: reason.reason) }
}
