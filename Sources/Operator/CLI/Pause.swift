import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast pause`.
struct PauseCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause",
        abstract: "Suspends failovers, and keeps writes working while Holdfast is down.",
        discussion: """
            Normally, hosts block writes when they lose contact with Holdfast's controllers. A pause suspends that. \
            Once the agents have confirmed the pause, you may stop or upgrade any part of Holdfast without \
            interrupting writes. No failover, runbook or drill starts, and the alerts that maintenance causes are \
            muted. An outage still pages. A host that reboots during the pause blocks writes until its agent reaches \
            the controllers.

            The command waits until the agents confirm the pause. To undo: holdfast resume.
            """
    )

    @Argument(help: "The application; by default all.") var application: ApplicationID?
    @OptionGroup var reason: ReasonOptions
    @Option(
        name: .customLong("for"),
        help: "How long you expect it to last; by default 4h. After that, alerts are unmuted and reminders begin."
    )
    var duration: DurationArgument?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand {
        .pause(application: application, reason: reason.reason, duration: duration?.duration)
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        try await run(on: application, pausing: true, in: environment)
    }
}

/// `holdfast resume`.
struct ResumeCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume",
        abstract: "Ends a pause, and waits until every host has resumed.",
        discussion: """
            If the active region has failed meanwhile, an automatic failover may start at once. Hosts go back to \
            blocking writes when they lose contact with the controllers, unless the plan has fencing: confirmed.
            """
    )

    @Argument(help: "The application; by default all.") var application: ApplicationID?
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .resume(application: application, reason: reason.reason) }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        try await run(on: application, pausing: false, in: environment)
    }
}

extension MutatingCommand {
    fileprivate func run(on application: ApplicationID?, pausing: Bool, in environment: CommandEnvironment)
        async throws(CommandFailure)
    {
        let cluster: Cluster = try connection.cluster(in: environment)
        let answer: OperatorAnswer = try await cluster.send(request)
        try await cluster.awaitFences(of: application, paused: pausing, in: environment)
        try output.confirm(answer, in: environment)
    }
}
