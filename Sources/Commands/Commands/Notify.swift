import ArgumentParser
import Domain
import OperatorAPI

/// `holdfast notify`.
struct NotifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "notify",
        abstract: "Tests the channels by which people are told, and shows who is told what.",
        discussion: """
            A channel is one way to tell people, such as PagerDuty or Slack. It stands in the plan.
            """,
        subcommands: [NotifyTestCommand.self, NotifyPreviewCommand.self]
    )
}

/// `holdfast notify test`.
private struct NotifyTestCommand: OrderCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract: "Sends a page over one channel, marked as a test.",
        discussion: """
            It wakes the people that a real page would wake. The page ends by itself a minute later. Nothing else happens.
            """
    )

    @Argument(help: "The channel, as under communications.channels in the plan.") var channel: ChannelID
    @Option(help: "The application whose plan has it; needed where plans differ.") var application: ApplicationID?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var order: OperatorCommand { .testChannel(channel, application: application) }
}
