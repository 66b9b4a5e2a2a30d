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
private struct NotifyTestCommand: MutatingCommand {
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

/// `holdfast notify preview`: works without a controller.
private struct NotifyPreviewCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "preview",
        abstract: "Shows who would be told what, and when, while customers are without the application.",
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

/// One message of an outage, as its plan has it.
struct PlannedMessage: Encodable {
    /// Since the beginning of the outage.
    let after: String
    let to: String
    let text: String

    static func all(of plan: Plan) -> [PlannedMessage] {
        let communications = plan.communications
        let staff =
            communications.staffChannels.map(\.id.rawValue) + (communications.onCall == nil ? [] : ["who is on call"])
        let everyone = staff.joined(separator: ", ")
        var timed: [(Duration, PlannedMessage)] = []
        if !staff.isEmpty {
            timed.append((.zero, PlannedMessage(after: "at once", to: everyone, text: "a page")))
            if let pause = communications.updates {
                let text = "how it stands, until it is over"
                let readers = communications.updatesTo?.map(\.rawValue).joined(separator: ", ") ?? everyone
                timed.append((pause, PlannedMessage(after: "every \(pause.text)", to: readers, text: text)))
            }
        }
        for step in communications.escalation {
            let names = step.to.map { name in communications.contacts.first { $0.id.rawValue == name }?.card ?? name }
            let text = "a page, if no one has acknowledged it"
            timed.append(
                (step.after, PlannedMessage(after: step.after.text, to: names.joined(separator: "; "), text: text))
            )
        }
        for announcement in communications.announcements {
            let limit = announcement.publishAfter.map { "; without an answer it is published after \($0.text)" } ?? ""
            let asked = announcement.needsApproval ? " (a person is asked before\(limit))" : ""
            let text = announcement.words(about: plan.application, isOver: false, downtime: announcement.after) + asked
            let after = announcement.after == .zero ? "at once" : announcement.after.text
            let to = "customers, by \(announcement.channel)"
            timed.append((announcement.after, PlannedMessage(after: after, to: to, text: text)))
        }
        let ends = communications.announcements.map { announcement in
            let text = announcement.over.replacing("{{application}}", with: plan.application.rawValue)
                .replacing("{{downtime}}", with: "the time that it took")
            return PlannedMessage(after: "at the end", to: "customers, by \(announcement.channel)", text: text)
        }
        let last = communications.postMortem == nil ? "that it is over" : "that it is over, with a summary"
        let end = staff.isEmpty ? [] : [PlannedMessage(after: "at the end", to: everyone, text: last)]
        let order = timed.enumerated().sorted { ($0.element.0, $0.offset) < ($1.element.0, $1.offset) }
        return order.map(\.element.1) + ends + end
    }
}
