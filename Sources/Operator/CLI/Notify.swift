import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast notify`.
struct NotifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "notify",
        abstract: "Tests notification channels, and shows who is notified of what.",
        discussion: """
            A channel is a destination for notifications, such as PagerDuty or Slack. It is defined in the plan.
            """,
        subcommands: [NotifyTestCommand.self, NotifyPreviewCommand.self]
    )
}

/// `holdfast notify test`.
private struct NotifyTestCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract: "Sends a page over one channel, marked as a test.",
        discussion: """
            It alerts everyone whom a real page on that channel would alert, and resolves automatically a minute \
            later. Nothing is sent to customer-facing channels: for Statuspage and Mastodon the command only checks \
            access, and it refuses to test the others.
            """
    )

    @Argument(help: "The channel, as under communications.channels in the plan.") var channel: ChannelID
    @Option(help: "The application; needed if several plans define this channel differently.") var application:
        ApplicationID?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .testChannel(channel, application: application) }
}

/// `holdfast notify preview`: works without a controller.
private struct NotifyPreviewCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "preview",
        abstract: "Shows who would be notified of what, and when, during an outage.",
        discussion: """
            It reads the plan's file, and sends nothing. It needs no controller.
            """
    )

    @Argument(help: "The plan's file (YAML).") var file: String
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let findings = try PlanFindings(file: file)
        guard let plan = findings.plan, !findings.hasErrors else {
            throw CommandFailure(.failed, "\(file) has errors:\n\(findings.errors)")
        }
        let messages = PlannedMessage.all(of: plan)
        var table = Table("AFTER", "WHO", "WHAT")
        for message in messages {
            let text = StyledText.lines(of: message.text)
            table.add(lines: [[StyledText(message.after)], [StyledText(message.to)], text])
        }
        try output.show(messages, in: environment, as: table.lines())
    }
}
