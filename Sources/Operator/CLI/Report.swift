import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast report`.
struct ReportCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report",
        abstract: "Prints the report of an incident, ready to be completed for the review.",
        discussion: """
            It has the summary, the impact, the timeline, each step of the recovery with the last lines that it printed, and what \
            was slow or failed. The cause and the actions are yours to write. It is Markdown, or with --html one page that needs \
            no other file:

            holdfast report INC-3 --html > INC-3.html

            With --invitation it is a proposal for the time of the review, as a calendar's file for the contacts of the plan.
            """
    )

    @Argument(help: "The incident, such as INC-1; holdfast incidents list --all lists them.") var incident: IncidentID
    @Flag(help: "Write HTML.") var html = false
    @Flag(help: "Write an invitation to the review (iCalendar).") var invitation = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        let view = try await cluster.ask(.incident(incident))
        let form: ReportForm = invitation ? .invitation : html ? .html : .markdown
        try write(try await form.text(of: view, from: cluster, at: environment.now), environment)
    }

    private func write(_ text: String, _ environment: CommandEnvironment) throws(CommandFailure) {
        switch output.output {
        case .text: environment.terminal.write(text)
        case .json: environment.terminal.write(try JSONText.text(of: ["document": text]) + "\n")
        }
    }
}
