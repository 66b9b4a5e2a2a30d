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
            Normally, hosts block writes when they lose contact with Holdfast's controllers. Once their agents have \
            confirmed a pause, they keep accepting writes, so you can stop or upgrade any part of Holdfast. The \
            exception is a host that reboots: it blocks writes until its agent reaches the controllers. No failover, \
            runbook or drill starts during a pause.

            Alerts that maintenance causes are muted, but an outage of the application still pages you.

            Stop nothing until the command has succeeded. It fails if the agents have not confirmed the pause within \
            30 seconds. To undo: holdfast resume.
            """
    )

    @Argument(help: "The application; by default all.") var application: ApplicationID?
    @OptionGroup var reason: ReasonOptions
    @Option(
        name: .customLong("for"),
        help: "How long to mute alerts; by default 4h. The pause itself lasts until holdfast resume."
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
        abstract: "Ends a pause, and waits up to 30 seconds for the agents to confirm it.",
        discussion: """
            If the active region has failed meanwhile, an automatic failover may start at once. Hosts go back to \
            blocking writes when they lose contact with the controllers, if the plan has fencing: lease (the default).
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
