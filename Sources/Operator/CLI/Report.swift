import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast report`.
struct ReportCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "report",
        abstract: "Prints the report of a drill, a recovery or an incident.",
        discussion: """
            The report is Markdown, or with --html a self-contained web page:

            holdfast report shop-7 --html > shop-7.html

            The report of a drill or recovery is meant for auditors. It has the overall result, the measured RTO and \
            RPO against the objectives, what was verified and what was not, the steps, the trend over earlier drills, \
            and who started and approved it.

            The report of an incident is a draft for the post-mortem. It has a summary, the impact, the dependency \
            map, the timeline, each step of the recovery with the last lines that it printed, and what was slow or \
            failed. You fill in the cause and the action items. With --invitation, the command instead prints an \
            iCalendar file that invites the plan's contacts to the review.
            """
    )

    @Argument(
        help:
            "An execution such as shop-7 (holdfast executions), or an incident such as INC-1 (holdfast incidents list --all)."
    )
    var id: String
    @Flag(help: "Write HTML.") var html = false
    @Flag(help: "Write an execution as JUnit XML.") var junit: Bool = false
    @Flag(help: "Write an invitation to the review of an incident (iCalendar).") var invitation = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var onlyReads: Bool { true }

    func validate() throws {
        if junit, html { throw ValidationError("--junit and --html are different formats; remove one") }
        if invitation, html { throw ValidationError("--invitation and --html are different formats; remove one") }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        if try await namesIncident(in: cluster) {
            guard !junit else {
                throw CommandFailure(.usage, "--junit needs an execution, not \(id); see holdfast executions")
            }
            let view = try await cluster.ask(.incident(IncidentID(id)))
            let form: ReportForm = invitation ? .invitation : html ? .html : .markdown
            let text: String = try await form.text(of: view, from: cluster, at: environment.now)
            try write(text, orJSON: ["document": text], environment)
        } else {
            guard !invitation else {
                throw CommandFailure(
                    .usage,
                    "--invitation needs an incident, not \(id); see holdfast incidents list --all"
                )
            }
            let report: ExecutionReport = try await .fetch(ExecutionID(id), from: cluster, at: environment.now)
            let text: String = junit ? report.junit : html ? report.html : report.markdown
            try write(text, orJSON: report.view(with: text), environment)
        }
    }

    private func namesIncident(in cluster: Cluster) async throws(CommandFailure) -> Bool {
        guard id.lowercased().wholeMatch(of: /inc-\d+/) != nil else { return false }
        if id.hasPrefix("INC") { return true }
        // An application may be called inc.
        return try await !cluster.ask(.executions).contains { $0.id.rawValue == id }
    }

    private func write(_ text: String, orJSON view: some Encodable, _ environment: CommandEnvironment)
        throws(CommandFailure)
    {
        switch output.output {
        case .text: environment.terminal.write(text)
        case .json: environment.terminal.write(try JSONText.text(of: view) + "\n")
        }
    }
}
