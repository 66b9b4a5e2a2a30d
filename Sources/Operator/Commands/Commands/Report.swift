import ArgumentParser
import Domain
import OperatorAPI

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

/// What can be written about an incident, by its media type.
enum ReportForm: String, CaseIterable {
    case markdown = "text/markdown"
    case html = "text/html"
    case invitation = "text/calendar"

    func text(of incident: IncidentView, from cluster: Cluster, at now: Timestamp) async throws(CommandFailure)
        -> String
    {
        guard self == .invitation else {
            let document = try await IncidentReport(of: incident, from: cluster, at: now).document
            return self == .html ? document.html : document.markdown
        }
        var contacts: [Contact] = []
        for application in incident.applications {
            contacts += try await cluster.ask(.plan(of: application)).plan.communications.contacts
        }
        return ReviewInvitation(incident: incident, contacts: contacts, now: now).text
    }
}

extension IncidentReport {
    /// Asks the controllers for all that belongs to the incident.
    init(of view: IncidentView, from cluster: Cluster, at now: Timestamp) async throws(CommandFailure) {
        let end = view.resolvedAt ?? now
        let executions = try await cluster.ask(.executions).filter { execution in
            guard let start = execution.startedAt, view.applications.contains(execution.application) else {
                return false
            }
            return execution.incident.map { $0 == view.id }
                ?? (execution.kind != .drill && view.openedAt <= start && start <= end)
        }
        var printed: [ExecutionID: [OutputLine]] = [:]
        for execution in executions {
            printed[execution.id] = try await cluster.ask(.execution(execution.id, outputFrom: 0)).output
        }
        var histories: [ObjectivesHistoryView] = []
        for application in view.applications {
            histories.append(try await cluster.ask(.objectivesHistory(application)))
        }
        let status = try await cluster.ask(.status)
        let actions = try await cluster.ask(.followUps(includeDone: true)).actions.filter { $0.incident == view.id }
        self.init(
            incident: view,
            executions: executions.sorted { ($0.startedAt?.milliseconds ?? 0) < ($1.startedAt?.milliseconds ?? 0) },
            output: printed,
            histories: histories,
            applications: status.applications.filter { view.applications.contains($0.application) },
            actions: actions
        )
    }
}
